import { expect, test } from 'vitest'
import { createCheckResolver } from '../../../src/app/server/check-resolver.ts'

test.each([
  ['well', true],
  ['silent', false],
] as const)(
  'beside an upstream server that is %s, a denial counts: %s',
  async (state, expected) => {
    const denying = { resolve: () => Promise.resolve([]), isDenied: () => Promise.resolve(true) }
    const servers = [{ server: '127.0.0.2', state, tookMs: 1, answers: 1, errors: 0, silences: 0 }]
    const resolver = createCheckResolver(denying, () => Promise.resolve({ servers }))
    expect(await resolver.isDenied('db.test')).toBe(expected)
  },
)

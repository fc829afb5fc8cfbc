import { expect, test } from 'vitest'
import type { ForwardRouteJson } from '../../../src/api/dns.ts'
import { createCheckResolver } from '../../../src/app/server/check-resolver.ts'
import type { UpstreamFailure } from '../../../src/core/dns/forward/upstream-failure.ts'

const DENYING = { resolve: () => Promise.resolve([]), isDenied: () => Promise.resolve(true) }

type State = UpstreamFailure | 'up'

function createRoute(suffix: string, preferred: State[], fallbacks: State[]): ForwardRouteJson {
  const all = [...preferred, ...fallbacks].map((state, i) => ({
    server: `127.0.0.${i + 2}`,
    state,
  }))
  const servers = all.map(({ server }) => server)
  const down = all.flatMap(({ server, state }) =>
    state === 'up' ? [] : { server, failure: state },
  )
  return { suffix, servers, preferred: servers.slice(0, preferred.length), down }
}

test.each<[State[], State[], boolean]>([
  [['up'], ['up'], true],
  [['up'], ['silent'], true],
  [['silent'], [], true],
  [['silent'], ['silent'], true],
  [['looping'], ['up'], true],
  [['silent'], ['up'], false],
  [['up', 'silent'], [], false],
  [['looping'], ['silent', 'up'], false],
])(
  'with preferred servers %j and fallbacks %j, a denial counts: %s',
  async (preferred, fallbacks, expected) => {
    const routes = [createRoute('.', ['up'], []), createRoute('vpn.test.', preferred, fallbacks)]
    const resolver = createCheckResolver(DENYING, () => Promise.resolve({ routes }))
    expect(await resolver.isDenied('db.test')).toBe(expected)
  },
)

test('no denial counts while the state of the routes is unknown', async () => {
  const resolver = createCheckResolver(DENYING, () => Promise.reject(new Error('no workers')))
  expect(await resolver.isDenied('db.test')).toBe(false)
})

import { expect, test } from 'vitest'
import { findRefusal, printRisks, tryPreview } from '../../../src/app/cli/risks.ts'
import { CairnError } from '../../../src/kernel/errors.ts'

test('a failed preview is a warning, and stops only a change with --safe', async () => {
  const error = new CairnError('unavailable', 'still loading')
  const lines: string[] = []
  const output = { write: expect.unreachable, writeStderr: (line: string) => void lines.push(line) }
  printRisks(output, await tryPreview(false, Promise.reject(error)))
  expect(lines.join()).toContain('could not find the risks: still loading')
  await expect(tryPreview(true, Promise.reject(error))).rejects.toBe(error)
})

const DOWN = { kind: 'no_healthy_instance', name: 'a.nacos' } as const
const UNKNOWN = {
  risks: [],
  unobservedNames: 1,
  unknownUses: [{ name: 'b.nacos', reason: 'member c did not answer' }],
}

test.each([
  ['a risk', { risks: [DOWN] }, '', /puts a.nacos at risk.* add --accept a.nacos$/],
  ['an accepted risk', { risks: [DOWN] }, 'a.nacos', /^none$/],
  ['an unknown use', UNKNOWN, '', /b.nacos.*member c did not answer.* add --accept b.nacos$/],
  ['an accepted unknown use', UNKNOWN, 'b.nacos', /^none$/],
  ['one of two names', { ...UNKNOWN, risks: [DOWN] }, 'b.nacos', /add --accept a.nacos$/],
  ['a hidden risk', { risks: [DOWN], unlistedRisks: 1 }, 'a.nacos', /1 risk.*omit --safe$/],
  ['a hidden unknown use', { ...UNKNOWN, unobservedNames: 2 }, 'b.nacos', /1 name.*omit --safe$/],
  ['a report without risks', {}, 'a.nacos', /read permission.*omit --safe$/],
])('the refusal for %s gives the way on', (_, report, accepted, expected) => {
  expect(findRefusal(report, new Set([accepted]))?.message ?? 'none').toMatch(expected)
})

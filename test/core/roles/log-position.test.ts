import { expect, test } from 'vitest'
import { parseGtidSet } from '../../../src/adapters/probes/log-positions.ts'
import type { LogPosition } from '../../../src/core/health/check.ts'
import { intersect, isBeyond } from '../../../src/core/roles/log-position.ts'
import {
  decodeRoleMessage,
  encodeRoleMessage,
  encodeSharedResult,
} from '../../../src/core/roles/role-messages.ts'
import { instance } from '../registry/build.ts'

const parse = (set: string): LogPosition => parseGtidSet(set) ?? {}

/** Every set of the numbers 1 to 6 that has 1, because a leading gap counts as filled. */
const SETS = Array.from({ length: 32 }, (_, bits) =>
  [1, 2, 3, 4, 5, 6].filter((number) => number === 1 || (bits >> (number - 2)) & 1),
)
const positionOf = (numbers: readonly number[]): LogPosition => parse(`a:${numbers.join(':')}`)

test('positions compare as the sets of their numbers do', () => {
  for (const [a, b] of SETS.flatMap((one) => SETS.map((other) => [one, other] as const))) {
    const common = a.filter((number) => b.includes(number))
    expect(isBeyond(positionOf(a), positionOf(b))).toBe(common.length < a.length)
    const found = intersect(positionOf(a), positionOf(b))
    expect(isBeyond(found, positionOf(common)) || isBeyond(positionOf(common), found)).toBe(false)
  }
})

test.each([
  ['a:1-43:1000001', 'a:1-14:1000001', true],
  ['a:1-14:1000001', 'a:1-43:1000001', false],
  ['a:1-44', 'a:1-43:1000001', true],
  ['a:1-40', 'a:11-40', false],
  ['a:1-40:tag:1', 'a:1-40', true],
])('%s is beyond %s: %s', (a, b, expected) => {
  expect(isBeyond(parse(a), parse(b))).toBe(expected)
})

const WITH_GAPS = parse('a:1-43:1000001,b:1-5')

test.each([
  ['this version', { position: WITH_GAPS }],
  ['0.12.0', { position: { a: 1_000_001, b: 5 }, positionIntervals: { a: WITH_GAPS['a'] } }],
])('a member reads the gaps that a member of %s sends', (_, properties) => {
  const times = { startedAt: 1, since: 1, expiresAt: 9 }
  const seen = { role: 'primary', hasFailed: false, ...times, ...properties } as const
  const text = encodeSharedResult({ service: 's', key: instance(1).key, isHealthy: true, seen })
  const header = { boot: 1, sequence: 1, now: 1, digest: 0, recipient: 0, sentAt: 1, barrierAt: 1 }
  const { results } = decodeRoleMessage(encodeRoleMessage(header, [text]), 1)
  expect(results[0]?.seen?.position).toEqual(WITH_GAPS)
})

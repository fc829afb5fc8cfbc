import { expect, test } from 'vitest'
import {
  parseServerFaults,
  findCrashFaults,
  findDiskFaults,
  findUpstreamFaults,
} from '../../../src/core/problems/server-faults.ts'
import { createProblem } from '../../../src/core/problems/problems.ts'

const MIB = 2 ** 20

test.each([
  [0, 100, false, 'disk_full'],
  [5_000, 9_000, true, 'disk_full'],
  [900, 50_000, false, 'disk_low'],
  [2_000, 50_000, false, undefined],
  [400, 500, false, undefined],
  [0, 0, false, undefined],
])('%i of %i MiB free, with a failed write %s, gives %s', (free, total, hasFailedWrite, code) => {
  const disk = { path: '/data', freeBytes: free * MIB, totalBytes: total * MIB, hasFailedWrite }
  expect(findDiskFaults(disk)[0]?.code).toBe(code)
})

test('three crashes are a loop until the first is 15 minutes old', () => {
  expect(findCrashFaults([0, 1, 2], 899_999)).toMatchObject([{ code: 'crash_loop', detail: '3' }])
  expect(findCrashFaults([0, 1, 2], 900_000)).toEqual([])
})

test('an upstream has one fault, which is grave if one of its routes has no other server', () => {
  const down = [{ server: 'x', failure: 'unreachable' as const }]
  const outside = { suffix: '.', servers: ['x', 'y'], down }
  const corp = { suffix: 'corp.', servers: ['x'], down }
  expect(findUpstreamFaults({ routes: [outside] })).toEqual([
    { code: 'upstream_down', subject: 'x', detail: 'unreachable' },
  ])
  expect(findUpstreamFaults({ routes: [outside, corp] })).toEqual([
    { code: 'forwarding_down', subject: 'x', detail: 'unreachable for corp' },
  ])
})

test('a resolv.conf that has never named a server is a fault', () => {
  expect(findUpstreamFaults({ routes: [], emptyResolvConf: '/run/resolv.conf' })).toMatchObject([
    { code: 'forwarding_down', subject: '/run/resolv.conf' },
  ])
})

test("the domains of a forwarding loop reach another member's advice as a field", () => {
  const down = [{ server: 'x', failure: 'looping' }] as const
  const sent = findUpstreamFaults({ routes: [{ suffix: 'corp.', servers: ['x'], down }] })
  const [fault] = parseServerFaults(JSON.parse(JSON.stringify(sent)))
  const { advice } = createProblem('forwarding_down', { ...fault, detail: 'reworded' })
  expect(advice).toContain('local=/corp/')
})

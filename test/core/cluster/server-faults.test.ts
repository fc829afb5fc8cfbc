import { expect, test } from 'vitest'
import {
  findCrashFaults,
  findDiskFaults,
  findUpstreamFaults,
} from '../../../src/core/cluster/server-faults.ts'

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

test.each([
  ['well', 'upstream_down'],
  ['unused', 'upstream_down'],
  ['looping', 'forwarding_down'],
])('a silent upstream beside one that is %s gives %s', (state, code) => {
  const servers = [
    { server: 'x', state: 'silent' },
    { server: 'y', state },
  ]
  expect(findUpstreamFaults({ routes: [{ servers: ['x', 'y'] }], servers })).toMatchObject([
    { code, subject: 'x' },
  ])
})

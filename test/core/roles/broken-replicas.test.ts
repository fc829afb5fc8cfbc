import { expect, test } from 'vitest'
import { PASSED, type ProbeResult } from '../../../src/core/health/check.ts'
import { BrokenReplicas } from '../../../src/core/roles/broken-replicas.ts'
import { updateCheckedRole, type RoleCandidate } from '../../../src/core/roles/checked-role.ts'
import { instance } from '../registry/build.ts'

type Script = (second: number) => Partial<ProbeResult>

const at = (log: number) => ({ replication: { position: { log } } })
const STREAMING = { isReplicating: true, isApplying: true }
const DETACHED = { isReplicating: false }

/** Returns the obstacles that are reported in two minutes in which the primary keeps writing. */
function watch(script: Script, primaryAt: (second: number) => string = () => 'p'): string {
  const replicas = new BrokenReplicas()
  const reported = new Set<string>()
  let servers: readonly RoleCandidate[] = []
  for (let second = 0; second < 120; second++) {
    const now = second * 1_000
    const times = { startedAt: now, now, intervalMs: 1_000, timeoutMs: 1_000 }
    const results = [
      { role: 'primary', ...at(second + 1) },
      { role: 'replica', ...at(1), ...script(second) },
    ] as const
    const before = servers
    servers = results.map((result, index) => ({
      key: instance(index).key,
      address: index === 0 ? primaryAt(second) : 'r',
      seen: updateCheckedRole(before[index]?.seen, { ...PASSED, lineage: '1', ...result }, times),
    }))
    replicas.review(primaryAt(second) === '' ? undefined : servers[0], servers, now)
    for (const { obstacle } of replicas.list()) reported.add(obstacle)
  }
  return [...reported].join()
}

test.each<[string, string, Script]>([
  ['has no connection', 'detached', () => DETACHED],
  ['keeps failing to log in', 'detached', (second) => ({ isReplicating: second % 5 === 0 })],
  ['has stopped its applier', 'applier_stopped', () => ({ ...STREAMING, isApplying: false })],
  ['has another identifier', 'unrelated', () => ({ ...STREAMING, lineage: '2' })],
  ['is delayed', '', () => STREAMING],
  ['is delayed and hides its status', '', () => ({})],
  ['reconnects now and then', '', (second) => ({ isReplicating: second % 40 > 20 })],
  ['restores from an archive', '', (second) => ({ ...DETACHED, ...at(second < 9 ? 1 : 8) })],
])('a replica that %s is reported as %j', (_, expected, script) => {
  expect(watch(script)).toBe(expected)
})

test('a replica is not reported without a primary, and gets time to follow a new one', () => {
  const primaries = ['p', '', '', 'q', 'p']
  expect(
    watch(
      () => DETACHED,
      (second) => primaries[Math.floor(second / 25)] ?? '',
    ),
  ).toBe('')
})

import { expect, test } from 'vitest'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { refOf, specOf } from '../../sim/cluster/simulation.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { STORE, type RoleSimulation } from '../../sim/roles/simulation.ts'
import { toWrite } from '../grants.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { OWN } from '../rules/operator.ts'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'

const ABSENT_MS = 50_000

function cutOff(sim: RoleSimulation, { name }: SimHost): void {
  for (const other of ['a', 'b', 'c', STORE]) sim.cut(name, other, ABSENT_MS)
}

/** Returns the distinct values that `read` yields within a minute. */
async function watch(
  sim: RoleSimulation,
  read: () => readonly unknown[],
): Promise<readonly unknown[]> {
  const values = new Set<unknown>()
  for (let step = 0; step < 240; step++) {
    for (const value of read()) values.add(value)
    await sim.pass(250)
  }
  return [...values]
}

const ABSENCES: Readonly<Record<string, typeof cutOff>> = {
  cut: cutOff,
  pause: (_sim, host) => host.pause(ABSENT_MS),
  'frozen clock': (_sim, host) => host.freeze(ABSENT_MS),
  'one-way cut': (sim, { name }) => {
    for (const other of ['a', 'b', 'c', STORE]) sim.network.cut(name, other, ABSENT_MS)
  },
}

test.each([2, 3].flatMap((size) => Object.keys(ABSENCES).map((kind) => [size, kind] as const)))(
  'of %i servers, an owner that returns from a %s revives no dead host',
  async (size, kind) => {
    const { sim, owner, peers, health } = await startCheckedCluster(size, '5m', 40_000)
    ABSENCES[kind]?.(sim, owner)
    sim.setState(sim.databases[0], 'stopped')
    await sim.pass(ABSENT_MS)
    // A member that cannot notice its absence adopts nothing, and needs its own first checks.
    const dueAt = sim.clock.now() + (kind === 'frozen clock' ? 25_000 : 5_000)
    expect(await watch(sim, () => health(sim.clock.now() < dueAt ? peers : sim.hosts))).toEqual([
      false,
    ])
  },
)

test('an owner that returns from a cut drops no host that only it could not reach', async () => {
  const { sim, owner, peers, health } = await startCheckedCluster(3, '15s', 40_000)
  cutOff(sim, owner)
  sim.cut(owner.name, sim.databases[0].instance.ip, ABSENT_MS)
  await sim.pass(ABSENT_MS)
  expect(health([owner])).toEqual([false])
  expect(await watch(sim, () => health(peers))).toEqual([true])
  expect(health()).toEqual([true])
})

function speaks({ member }: SimHost): unknown {
  return member?.cluster?.state.may('speak_for_cluster')
}

test('the survivor of two servers keeps its majority, and informs the other', async () => {
  const { sim, owner, peers, health } = await startCheckedCluster(2, '30s', 40_000)
  owner.kill(false)
  sim.setState(sim.databases[0], 'stopped')
  expect(await watch(sim, () => peers.map(speaks))).toEqual([true])
  void owner.start()
  await sim.pass(1_500)
  expect(await watch(sim, health)).toEqual([false])
})

test.each<[string, (sim: RoleSimulation) => unknown]>([
  ['the other reaches the store too', (sim) => sim.cut('a', 'b', 90_000)],
  ['the other still hears it', (sim) => sim.network.cut('b', 'a', 90_000)],
  ['it lacks the store', (sim) => [sim.hosts[1]?.kill(false), sim.cut('a', STORE, 90_000)]],
])('one of two servers is no majority if %s', async (_, strike) => {
  const { sim } = await startCheckedCluster(2, '30s', 20_000)
  strike(sim)
  await sim.pass(12_000)
  expect(await watch(sim, () => sim.hosts.slice(0, 1).map(speaks))).toEqual([false])
})

test("two servers without a link keep each other's instances, until one of them stops", async () => {
  const { sim } = await startCheckedCluster(2, '30s', 80_000)
  const [a, b] = sim.hosts as [SimHost, SimHost]
  const ref = refOf(1)
  const connection = connectionId('0_10.0.0.1_1')
  b.open(connection)
  void b.member?.connections.register(toWrite(ref), connection, [specOf(1)])
  void b.member?.naming.register(toWrite(ref), specOf(2))
  await sim.pass(1_000)
  const health = () =>
    a.member &&
    findService(a.member.registry.snapshot, ref)?.instances.list.map((each) => each.healthy)
  sim.cut('a', 'b', 900_000)
  await sim.pass(150_000)
  expect(health()).toEqual([true, true])
  b.kill(false)
  await sim.pass(90_000)
  expect(health() ?? []).toEqual([])
})

test.for([
  ['begun', false],
  ['ended', true],
  ['begun and ended', true],
] as const)(
  'a host rule that was %s during a cut applies to an instance behind the cut',
  async ([change, isEnabled]) => {
    const { sim } = await startCheckedCluster(3, '30s', 20_000)
    const [a, b] = sim.hosts as [SimHost, SimHost]
    const ref = refOf(1)
    const spec = specOf(1)
    const connection = connectionId('0_10.0.0.1_1')
    const admin = internalGrant({ action: 'drain_hosts' })
    if (change !== 'ended') cutOff(sim, b)
    void a.member?.hostDrains.begin(admin, { host: spec.ip, keeps: true, allowsEmpty: true })
    await sim.pass(8_000)
    if (change === 'ended') cutOff(sim, b)
    if (change !== 'begun') void a.member?.hostDrains.end(admin, spec.ip, OWN)
    await sim.pass(8_000)
    b.open(connection)
    void b.member?.connections.register(toWrite(ref), connection, [spec])
    const read = ({ member }: SimHost): unknown =>
      member && findService(member.registry.snapshot, ref)?.instances.list[0]?.enabled
    expect(read(b)).toBe(change !== 'ended')
    await sim.pass(ABSENT_MS)
    expect(sim.hosts.map(read)).toEqual([isEnabled, isEnabled, isEnabled])
  },
)

test.for([20_000, 90_000])(
  'a host rule that begins %i ms into a cut applies to an older instance behind the cut',
  async (delayMs) => {
    const { sim } = await startCheckedCluster(3, '30s', 20_000)
    const [a, b] = sim.hosts as [SimHost, SimHost]
    const ref = refOf(1)
    const spec = specOf(1)
    const connection = connectionId('0_10.0.0.1_1')
    b.open(connection)
    void b.member?.connections.register(toWrite(ref), connection, [spec])
    await sim.pass(5_000)
    for (const other of ['a', 'c', STORE]) sim.cut(b.name, other, delayMs + 20_000)
    await sim.pass(delayMs)
    const admin = internalGrant({ action: 'drain_hosts' })
    void a.member?.hostDrains.begin(admin, { host: spec.ip, keeps: true, allowsEmpty: true })
    await sim.pass(ABSENT_MS + 20_000)
    const read = ({ member }: SimHost): unknown =>
      member && findService(member.registry.snapshot, ref)?.instances.list[0]?.enabled
    expect(sim.hosts.map(read)).toEqual([false, false, false])
    // An operator's exception outlasts the next cut.
    void a.member?.hostDrains.endAt(toWrite(ref), keyOfSpec(spec), OWN)
    await sim.pass(5_000)
    for (const other of ['a', 'c', STORE]) sim.cut(b.name, other, 110_000)
    await sim.pass(160_000)
    expect(sim.hosts.map(read)).toEqual([true, true, true])
  },
)

import type { Engine } from '../../../src/engine/engine.ts'
import { expect, test } from 'vitest'
import { PASSED } from '../../../src/core/health/check.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { listHealthyAnswer } from '../../../src/core/risks/service-view.ts'
import { ref } from '../../core/registry/build.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { startCheckedCluster } from '../health/checked-cluster.ts'
import { follow, release } from './release.ts'

const WEB = ref('web')
const REFUSED = { outcome: 'failed', error: 'refused' } as const
const [OLD, NEW, NEWER] = ['10.1.0.1:80', '10.1.0.2:80', '10.1.0.3:80']

function answerOf({ member }: SimHost) {
  const service = member && findService(member.registry.snapshot, WEB)
  return service ? listHealthyAnswer(service, undefined) : []
}

/** Starts a cluster in which `table` serves. The addresses in `working` pass their checks. */
async function start(table: object, working: readonly string[], size = 3) {
  const cluster = await startCheckedCluster(size)
  const { sim, force } = cluster
  const [a, b = a, c = a] = sim.hosts as [SimHost, SimHost?, SimHost?]
  for (const address of working) force(sim.hosts, PASSED, address)
  const first = follow(release(a.member, WEB, table))
  await sim.pass(10_000)
  expect(first.state).toBe('done')
  const served = (host = c) => answerOf(host).map(({ ip, port }) => `${ip}:${port}`)
  const stored = () => findService((c.member as Engine).registry.snapshot, WEB)
  return { ...cluster, a, b, c, served, stored }
}

test('a release switches once its new instance has passed, which then needs no first check', async () => {
  const { sim, a, force, served } = await start({ instances: [OLD] }, [OLD])
  const restore = force(sim.hosts, REFUSED, NEW)
  const next = follow(release(a.member, WEB, { instances: [NEW] }))
  await sim.pass(5_000)
  expect([next.state, served()]).toEqual(['waiting', [OLD]])
  restore()
  force(sim.hosts, PASSED, NEW)
  for (let ms = 0; ms < 3_000; ms += 10) {
    await sim.pass(10)
    expect(served()).toHaveLength(1)
  }
  expect([next.state, served()]).toEqual(['done', [NEW]])
})

test('a release that times out ends on time, and has stored nothing', async () => {
  const { sim, a, force, stored } = await start({ instances: [OLD] }, [OLD])
  const before = stored()
  force(sim.hosts, REFUSED, NEW)
  const table = { instances: [NEW], check: { type: 'http' } }
  const next = follow(release(a.member, WEB, table, { timeoutMs: 4_000 }))
  await sim.pass(4_200)
  expect(next.state).toBe('not_ready')
  expect(stored()).toBe(before)
})

test('a release whose client has left never switches', async () => {
  const { sim, a, force, served } = await start({ instances: [OLD] }, [OLD])
  const restore = force(sim.hosts, REFUSED, NEW)
  let hasLeft = false
  follow(release(a.member, WEB, { instances: [NEW] }, { hasLeft: () => hasLeft }))
  await sim.pass(2_500)
  hasLeft = true
  restore()
  force(sim.hosts, PASSED, NEW)
  await sim.pass(10_000)
  expect([served(), a.member?.releases.waiting]).toEqual([[OLD], 0])
})

test('a waiting release does not undo a newer one that another member has made', async () => {
  const { sim, a, b, force, served } = await start({ instances: [OLD] }, [OLD, NEWER])
  const restore = force(sim.hosts, REFUSED, NEW)
  const older = follow(release(a.member, WEB, { instances: [NEW] }))
  await sim.pass(1_500)
  const newer = follow(release(b.member, WEB, { instances: [NEWER] }))
  await sim.pass(3_000)
  restore()
  force(sim.hosts, PASSED, NEW)
  await sim.pass(5_000)
  expect([older.state, newer.state, served()]).toEqual(['superseded', 'done', [NEWER]])
})

const addresses = (block: number, count: number) =>
  Array.from({ length: count }, (_, i) => `10.${block}.0.${i + 1}:80`)
const labelled = (all: readonly string[], v: string) =>
  all.map((address) => ({ address, metadata: { v } }))

test('a large release adds new instances before their route, and then completes', async () => {
  const [blue, green] = [addresses(2, 60), addresses(3, 60)]
  const table = { instances: labelled(blue, '1'), route: 'v=1' }
  const { sim, a, served } = await start(table, [...blue, ...green])
  const next = follow(release(a.member, WEB, { instances: labelled(green, '2'), route: 'v=2' }))
  await sim.pass(10_000)
  expect([next.state, served().toSorted()]).toEqual(['done', green.toSorted()])
})

test.each([1, 2, 3])(
  'a member that dies after write %i of a large switch leaves the name its instances',
  async (writes) => {
    const [blue, green] = [addresses(2, 110), addresses(3, 110)]
    const table = { route: 'v=1', instances: labelled(blue, '1') }
    const { sim, a, c, served } = await start(table, [...blue, ...green])
    const sizes: number[] = []
    c.member?.registry.onCommit(() => void sizes.push(served().length))
    const next = { route: 'v=2', instances: labelled(green, '2') }
    follow(release(a.member, WEB, next))
    for (let ms = 0; sizes.length < writes && ms < 10_000; ms++) await sim.pass(1)
    a.kill(false)
    await sim.pass(20_000)
    expect(sizes.length).toBeGreaterThanOrEqual(writes)
    expect(sizes).not.toContain(0)

    const repeated = follow(release(c.member, WEB, next))
    await sim.pass(10_000)
    expect([repeated.state, served().toSorted()]).toEqual(['done', green.toSorted()])
  },
)

test('a server that dies right after a switch still knows which instance has failed', async () => {
  const [dead, blue, green] = addresses(2, 3) as [string, string, string]
  const instances = [...labelled([dead, blue], '1'), ...labelled([green], '2')]
  const table = { instances, check: { type: 'tcp', interval: '1m' } }
  const { sim, a, force, served } = await start({ ...table, route: 'v=2' }, [dead, blue, green], 1)
  force(sim.hosts, REFUSED, dead)
  follow(release(a.member, WEB, { ...table, route: 'v=1' }))
  for (let ms = 0; served().includes(green) && ms < 10_000; ms++) await sim.pass(1)
  a.kill(false)
  void a.start()
  for (let ms = 0; !a.isStarted && ms < 10_000; ms++) await sim.pass(1)
  expect(served()).toEqual([blue])
})

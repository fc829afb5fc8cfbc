import { assert, expect, test } from 'vitest'
import { SimRandom } from '../random.ts'
import { ClusterSimulation } from './simulation.ts'
import { instanceAt } from './view.ts'

// Random schedules reach these situations in fewer than one of 500 seeds.

/** Starts three members and one gRPC client, which is connected to `holder`. */
async function start() {
  const sim = new ClusterSimulation({ size: 3, wallErrorMs: 0 }, new SimRandom(1))
  const hosts = [...sim.hosts.values()]
  for (const host of hosts) sim.start(host)
  await sim.runUntil(12_000)
  const client = sim.clients.find(({ kind }) => kind === 'grpc')
  assert(client)
  client.up()
  await sim.runUntil(40_000)
  const holder = hosts.find(({ name }) => name === client.connection?.to)
  assert(holder)
  const others = hosts.filter((host) => host !== holder)
  const isolateHolder = (ms: number) => {
    for (const { name } of others) {
      sim.network.cut(name, holder.name, ms)
      sim.network.cut(holder.name, name, ms)
    }
  }
  /** Runs for `ms`, and returns each connection with which the others listed the instance. */
  const watchOthers = async (ms: number) => {
    const seen = new Set()
    await sim.runUntil(sim.clock.now() + ms, () => {
      for (const host of others) {
        const instance = instanceAt(host, client.ref, client.key)
        seen.add(instance?.healthy === true ? instance.connection : 'not healthy')
      }
    })
    return [...seen]
  }
  return { sim, client, holder, others, isolateHolder, watchOthers }
}

test('an update keeps the connection that an unreachable member holds', async () => {
  const { client, others, isolateHolder, watchOthers } = await start()
  const [other] = others
  assert(other)
  isolateHolder(30_000)
  await watchOthers(12_000)
  client.amendAt(other)
  expect(await watchOthers(60_000)).toEqual([client.connection?.id])
  expect(instanceAt(other, client.ref, client.key)?.metadata.has('amended')).toBe(true)
})

test('an update through the member that a client has left keeps its new connection', async () => {
  const { sim, client, holder, isolateHolder, watchOthers } = await start()
  isolateHolder(4_000)
  // The member does not see the old connection close.
  sim.network.cut(client.id, holder.name, 4_000)
  client.move()
  await watchOthers(3_500)
  expect(client.ackedBy).not.toBe(holder.name)
  client.amendAt(holder)
  expect(await watchOthers(60_000)).toEqual([client.connection?.id])
  expect(instanceAt(holder, client.ref, client.key)?.metadata.has('amended')).toBe(true)
})

import { assert, expect, test } from 'vitest'
import { SimRandom } from '../random.ts'
import { ClusterSimulation } from './simulation.ts'
import { instanceAt } from './view.ts'

/** Lets two clients share an address. The first one's member pauses, and the second deregisters. */
async function leaveDuringPause(pauseMs: number) {
  const sim = new ClusterSimulation({ size: 3, wallErrorMs: 0, addresses: 1 }, new SimRandom(1))
  const hosts = [...sim.hosts.values()]
  const [paused, ...running] = hosts
  const [, first, second] = sim.clients
  assert(paused && first && second)
  const pass = (ms: number) => sim.runUntil(sim.clock.now() + ms)
  for (const host of hosts) sim.start(host)
  await pass(60_000)
  for (const { name } of running) sim.network.cut(first.id, name, 600_000)
  sim.network.cut(second.id, paused.name, 600_000)
  for (const client of [first, second]) {
    client.up()
    await pass(40_000)
  }
  const listed = () => running.map((host) => instanceAt(host, first.ref, first.key)?.connection)
  expect(first.ackedBy).toBe(paused.name)
  expect(listed()).toEqual([second.connection?.id, second.connection?.id])
  paused.pause(pauseMs)
  second.down()
  await pass(5_000)
  expect(listed()).toEqual([undefined, undefined])
  const expectReturnWithin = async (ms: number): Promise<void> => {
    await pass(ms)
    assert(first.connection)
    expect(listed()).toEqual([first.connection.id, first.connection.id])
  }
  return { sim, expectReturnWithin }
}

test('an address that only a paused member knows returns when its client moves', async () => {
  const { sim, expectReturnWithin } = await leaveDuringPause(120_000)
  sim.network.heal()
  await expectReturnWithin(20_000)
})

test('an address that only a paused member knows returns when that member resumes', async () => {
  const { expectReturnWithin } = await leaveDuringPause(6_000)
  await expectReturnWithin(20_000)
})

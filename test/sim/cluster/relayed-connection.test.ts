import { assert, expect, test } from 'vitest'
import { keyOfSpec } from '../../../src/engine/naming/instance-builder.ts'
import type { ConnectionId } from '../../../src/core/registry/ids.ts'
import { toWrite } from '../../engine/grants.ts'
import { SimRandom } from '../random.ts'
import { ClusterSimulation, refOf, specOf } from './simulation.ts'
import { instanceAt } from './view.ts'

test('an old connection reaches a member that is cut from its holder', async () => {
  const sim = new ClusterSimulation({ size: 3, wallErrorMs: 0 }, new SimRandom(1))
  const [holder, relay, absent] = sim.hosts.values()
  assert(holder && relay && absent)
  for (const host of sim.hosts.values()) sim.start(host)
  await sim.runUntil(70_000)
  for (const peer of [holder, relay]) {
    const ms = peer === relay ? 100_000 : 600_000
    sim.network.cut(peer.name, absent.name, ms)
    sim.network.cut(absent.name, peer.name, ms)
  }
  const [ref, spec, connection] = [refOf(0), specOf(0), '1_127.0.0.1_1' as ConnectionId]
  holder.open(connection)
  for (let at = 75_000; at < 190_000; at += 5_000)
    sim.clock.at(at, () => holder.isActive(connection))
  await holder.member?.connections.register(toWrite(ref), connection, [spec])
  await sim.runUntil(169_000)
  expect(instanceAt(absent, ref, keyOfSpec(spec))).toBeUndefined()
  await sim.runUntil(182_000)
  expect(instanceAt(absent, ref, keyOfSpec(spec))?.healthy).toBe(true)
})

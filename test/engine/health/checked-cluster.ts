import { ZoneTable } from '../../../src/core/dns/compile/zone-table.ts'
import { createTable } from '../../../src/core/dns/table/memory.ts'
import { tableSettings } from '../../core/dns/answer/fixture.ts'
import type { ProbeResult } from '../../../src/core/health/check.ts'
import type { SimHost } from '../../sim/cluster/host.ts'
import { SimRandom } from '../../sim/random.ts'
import { RoleSimulation, SERVICE } from '../../sim/roles/simulation.ts'

interface CheckedCluster {
  readonly sim: RoleSimulation
  readonly owner: SimHost
  readonly peers: readonly SimHost[]
  /** Returns the distinct health values of the first host on some members, by default on all. */
  readonly health: (hosts?: readonly SimHost[]) => readonly unknown[]
  /**
   * Gives some members' checks of an address a result, until the returned function is called. The
   * default is the address of the first host.
   */
  readonly force: (hosts: readonly SimHost[], finding: ProbeResult, address?: string) => () => void
}

/** Starts members and a service with three healthy hosts and no role route. */
export async function startCheckedCluster(
  size: number,
  interval = '1s',
  runMs = 5_000,
): Promise<CheckedCluster> {
  const sim = new RoleSimulation(size, new SimRandom(1))
  for (const database of sim.databases) sim.setState(database, 'replica')
  for (const host of sim.hosts)
    host.createDnsTable = () => new ZoneTable(createTable(1 << 22, 1, 2), tableSettings())
  await sim.start(new Map(), interval)
  await sim.pass(runMs)
  const owner = sim.hosts.find(
    ({ member }) => member?.cluster?.membership.isOwner(SERVICE) !== false,
  ) as SimHost
  const [{ instance, address }] = sim.databases
  return {
    sim,
    owner,
    peers: sim.hosts.filter((host) => host !== owner),
    health: (hosts = sim.hosts) => [
      ...new Set(hosts.map(({ member }) => member?.registry.find(SERVICE, instance.key)?.healthy)),
    ],
    force(hosts, finding, forced = address) {
      let isForced = true
      for (const targets of hosts.flatMap(({ prober }) => prober?.targets ?? [])) {
        const get = targets.get.bind(targets)
        targets.get = (what) => (isForced && what === forced ? { afterMs: 1, finding } : get(what))
      }
      return () => void (isForced = false)
    },
  }
}

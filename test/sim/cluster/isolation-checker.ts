import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import { NOT_CHECKED, type InvariantResult, type Reach } from './view.ts'
import type { ClusterSimulation } from './simulation.ts'

/** Seconds for a member to notice that its clients are reachable again. */
const SETTLED = 45
/** Missing this many hosts may make a member suspect isolation, since a third may just be late. */
const HOSTS = 2

/**
 * Checks that members consider themselves isolated, and so retain expired instances, only with
 * cause.
 */
export class IsolationChecker {
  /** When a member last considered itself isolated, in seconds. */
  at: number = Number.NEGATIVE_INFINITY
  #heardSince: number | undefined
  /** When each member last lacked a direct link to a peer, in seconds. */
  readonly #cutAt = new Map<string, number>()

  update(sim: ClusterSimulation, reachOf: (client: ClusterClient) => Reach, now: number): void {
    const { clients, hosts } = sim
    for (const { name } of hosts.values()) {
      // Messages relayed by a third member arrive, but that does not count as reaching the peer.
      const isCut = [...hosts.keys()].some((other) => other !== name && sim.isCut(name, other))
      if (isCut) this.#cutAt.set(name, now)
    }
    const silent = clients.filter((client) => {
      const { bad, dead } = reachOf(client)
      const host = hosts.get(client.connection?.to ?? client.server)
      // It has not noticed yet that its member answers no more.
      const isStuck = client.wants && host?.member !== undefined && !host.isAwake
      return bad > 0 || dead > 0 || client.brokeAt !== undefined || isStuck
    })
    this.#heardSince = silent.length < HOSTS ? (this.#heardSince ?? now) : undefined
  }

  /** Checks one member. `linked` is the seconds for which it has been fully connected. */
  check({ name, member }: SimHost, linked: number, now: number): InvariantResult {
    const isCutOff = member?.health.isIsolated === true
    if (isCutOff) this.at = now
    const heard = now - (this.#heardSince ?? now)
    const reaches = now - (this.#cutAt.get(name) ?? Number.NEGATIVE_INFINITY)
    if (Math.min(linked, heard, reaches) <= SETTLED) return NOT_CHECKED
    return {
      isReal: true,
      wrong: isCutOff ? `${name} wrongly considers itself isolated` : undefined,
    }
  }
}

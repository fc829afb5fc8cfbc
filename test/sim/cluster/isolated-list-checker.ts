import type { MemberName } from '../../../src/core/cluster/ids.ts'
import { findService, type ServiceRef } from '../../../src/core/registry/state.ts'
import type { SimHost } from './host.ts'
import { NOT_CHECKED, type InvariantResult } from './view.ts'
import type { ClusterSimulation } from './simulation.ts'

/** Seconds of prior connectivity needed to have received several heartbeats per client. */
const LINKED = 12
/** Seconds for messages in flight at the partition to arrive. */
const CUT = 3
/** With fewer unresponsive hosts, a member assumes that the hosts themselves are down. */
const HOSTS = 3

interface Linked {
  readonly boot: number
  readonly seconds: number
  readonly at: number
}

interface Alone {
  readonly boot: number
  readonly wasLinked: boolean
  seconds: number
  listed: readonly ServiceRef[]
}

/** Checks that a fully isolated member empties no instance list. */
export class IsolatedListChecker {
  readonly #sim: ClusterSimulation
  /** How long each member was fully connected, and until when. */
  readonly #linked = new Map<MemberName, Linked>()
  readonly #alone = new Map<MemberName, Alone>()

  constructor(sim: ClusterSimulation) {
    this.#sim = sim
  }

  /** Reports a list that was emptied. `linked` is the seconds of full connectivity. */
  check(host: SimHost, linked: number): InvariantResult {
    const { name, boot } = host
    const now = this.#sim.clock.now()
    if (!this.#isAlone(name)) {
      this.#alone.delete(name)
      this.#linked.set(name, { boot, seconds: linked, at: now })
      return NOT_CHECKED
    }
    const before = this.#linked.get(name)
    const wasLinked = before?.boot === boot && now - before.at < 2_000 && before.seconds >= LINKED
    const alone = this.#alone.get(name) ?? { boot, wasLinked, seconds: 0, listed: [] }
    this.#alone.set(name, alone)
    // Instances restored from disk are not evidence of live clients.
    if (!alone.wasLinked || alone.boot !== boot) return NOT_CHECKED
    if (++alone.seconds === CUT) alone.listed = this.#listedBy(host)
    const lost = alone.listed.find((ref) => countAt(host, ref) === 0)
    const text = `${name} has been isolated for ${alone.seconds} s and lists no instance of`
    return { isReal: alone.listed.length > 0, wrong: lost && `${text} ${lost.name}` }
  }

  #isAlone(name: MemberName): boolean {
    const { network, names, clients } = this.#sim
    // The store is never cut off, so one of two servers still hears its witness.
    if (!network.hasCuts || names.length === 2) return false
    const all = [...names.filter((other) => other !== name), ...clients.map(({ id }) => id)]
    return all.every((other) => network.isCut(other, name))
  }

  #listedBy(host: SimHost): readonly ServiceRef[] {
    const { clients, clock } = this.#sim
    const living = clients.filter(({ wants, ref, key, registeredAt }) => {
      const service = host.member && findService(host.member.registry.snapshot, ref)
      const isKnown = registeredAt !== undefined && clock.now() - registeredAt > LINKED * 1_000
      return wants && isKnown && service?.instances.get(key)?.healthy === true
    })
    return living.length < HOSTS ? [] : living.map(({ ref }) => ref)
  }
}

function countAt({ member }: SimHost, ref: ServiceRef): number {
  return (member && findService(member.registry.snapshot, ref)?.instances.size) ?? 0
}

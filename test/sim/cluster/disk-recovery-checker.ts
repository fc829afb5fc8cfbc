import type { MemberName } from '../../../src/core/cluster/ids.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import {
  describe,
  instanceAt,
  lifeOf,
  NOT_CHECKED,
  type InvariantResult,
  type MemberCheckState,
} from './view.ts'

/** Seconds after which a listed instance is on disk. */
const WRITTEN = 3
/** Seconds for clients to return when there is no peer and heartbeat age counts from startup. */
const KEPT = 25
/** Seconds within which all members have restarted. */
const STARTED = 60

/** Seconds of connectivity after which a member has its peers' state. */
const LINKED = 10

interface Known {
  readonly clients: readonly ClusterClient[]
  /** When all were down, last; s. */
  readonly outage: number
  readonly view: MemberCheckState
  readonly now: number
}

/** Checks that after a full outage each member lists the instances on its disk. */
export class DiskRecoveryChecker {
  /** Living clients that a member lists, and since when. */
  readonly #listed = new Map<MemberName, ReadonlyMap<string, number>>()
  readonly #readyAt = new Map<MemberName, number>()
  /** The instances that each killed member has on disk. */
  readonly #due = new Map<MemberName, ReadonlySet<string>>()

  killed({ name }: SimHost, losesDisk: boolean, now: number): void {
    const listed = [...(this.#listed.get(name) ?? [])]
    const written = listed.filter(([, since]) => now - since >= WRITTEN).map(([life]) => life)
    if (losesDisk) this.#due.delete(name)
    else if (this.#readyAt.has(name)) this.#due.set(name, new Set(written))
    this.#listed.delete(name)
    this.#readyAt.delete(name)
  }

  /** Reports a client that the member should have restored but does not list. */
  check(host: SimHost, { clients, outage, view, now }: Known): InvariantResult {
    const { name } = host
    const readyAt = this.#readyAt.get(name) ?? now
    this.#readyAt.set(name, readyAt)
    const before = this.#listed.get(name)
    const living = clients.filter(({ wants, registeredAt }) => wants && registeredAt !== undefined)
    const there = living.filter(({ ref, key }) => instanceAt(host, ref, key) !== undefined)
    const listed = new Set(there.map(lifeOf))
    // While isolated, the member may list an earlier registration.
    const known = [...listed].filter((life) => view.good >= LINKED || before?.has(life) === true)
    this.#listed.set(name, new Map(known.map((life) => [life, before?.get(life) ?? now])))
    // A client may reach only a member that is partitioned from this one.
    if (view.mayMiss || now - readyAt > KEPT || readyAt - outage > STARTED) return NOT_CHECKED
    const due = living.filter((client) => this.#due.get(name)?.has(lifeOf(client)))
    const lost = due.find((client) => !listed.has(lifeOf(client)))
    const wrong = lost && `${name} had ${describe(lost)} on disk but does not list it`
    return { isReal: due.length > 0, wrong }
  }
}

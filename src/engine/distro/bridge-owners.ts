import { ownerOf } from '../../core/cluster/owner-of.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import { asObject, parseJson, asString, asStrings } from '../../kernel/json.ts'
import { ignore } from '../../kernel/errors.ts'
import type { BridgeOwnership, BridgeAnnouncement } from '../bridge/bridges.ts'
import type { EngineClock } from '../ports.ts'
import type { Distro } from './distro.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { Membership } from '../cluster/membership.ts'

const TOPIC = 'bridges'
/** How often members exchange bridge state. They also exchange it after each change. */
const EXCHANGE_MS = 5_000

interface BridgeOwnersDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly membership: Pick<Membership, 'living' | 'members'>
  readonly distro: Pick<Distro, 'isReady'>
  readonly queries: Pick<ClusterQueries, 'self' | 'others' | 'query' | 'handle'>
}

const NO_BRIDGES: BridgeAnnouncement = { bridges: [], resting: [], given: [] }

/** Assigns each bridge to one live member that has it configured. */
export class BridgeOwners implements BridgeOwnership {
  readonly #deps: BridgeOwnersDeps
  /** This member's bridge state, or undefined until the settings are loaded. */
  #local: BridgeAnnouncement | undefined
  /**
   * The bridge state of each peer. A peer with unknown state is assumed to have every bridge
   * configured.
   */
  readonly #peers = new Map<string, BridgeAnnouncement>()
  /**
   * Members that were reported as not alive and have not announced their bridges again. They are
   * not assigned bridges, because they may have restarted.
   */
  readonly #suspected = new Set<string>()
  #exchangeAt = 0
  onAnnouncement: () => void = ignore

  constructor(deps: BridgeOwnersDeps) {
    this.#deps = deps
  }

  get isReady(): boolean {
    return this.#deps.distro.isReady
  }

  ownerOf(bridge: BridgeName): string {
    const { living } = this.#deps.membership
    const eligible = living.filter((member) => this.#isEligible(member, bridge))
    // If no member is eligible, one must still remove the imported instances.
    return ownerOf(`bridge\n${bridge}`, eligible.length === 0 ? living : eligible)
  }

  isOwner(bridge: BridgeName): boolean {
    return this.ownerOf(bridge) === this.#deps.queries.self
  }

  hasOwner(bridge: BridgeName): boolean {
    return this.#isEligible(this.ownerOf(bridge), bridge)
  }

  isExportComplete(bridge: BridgeName): boolean {
    const exported = this.#stateOf(this.ownerOf(bridge))?.given ?? []
    return this.hasOwner(bridge) && exported.includes(bridge)
  }

  isUnconfigured(bridge: BridgeName): boolean {
    const { self, others } = this.#deps.queries
    return [self, ...others].every((member) => {
      return this.#stateOf(member)?.bridges.includes(bridge) === false
    })
  }

  update(local: BridgeAnnouncement, hasImports: boolean): void {
    const { clock, queries, membership } = this.#deps
    if (this.#local === undefined) queries.handle(TOPIC, (payload) => this.#onQuery(payload))
    const hasChanged = JSON.stringify(local) !== JSON.stringify(this.#local ?? NO_BRIDGES)
    this.#local = local
    if (!hasChanged && local.bridges.length === 0 && !hasImports) return
    for (const { name, state } of membership.members)
      if (state !== 'alive') this.#suspected.add(name)
    if (!hasChanged && clock.now() < this.#exchangeAt) return
    this.#exchangeAt = clock.now() + EXCHANGE_MS
    void this.#exchange()
  }

  #stateOf(member: string): BridgeAnnouncement | undefined {
    return member === this.#deps.queries.self
      ? (this.#local ?? NO_BRIDGES)
      : this.#peers.get(member)
  }

  #isEligible(member: string, bridge: BridgeName): boolean {
    if (this.#suspected.has(member)) return false
    const { bridges = [bridge], resting = [] } = this.#stateOf(member) ?? {}
    return bridges.includes(bridge) && !resting.includes(bridge)
  }

  /** This member's encoded bridge state, used for both queries and replies. */
  get #payload(): string {
    return JSON.stringify({ member: this.#deps.queries.self, ...this.#local })
  }

  #onQuery(payload: string): string {
    this.#recordPeer(...parseAnnouncement(payload))
    this.onAnnouncement()
    return this.#payload
  }

  /** Exchanges bridge state with all peers. Never rejects. */
  async #exchange(): Promise<void> {
    const before = new Map(this.#peers)
    const result = await this.#deps.queries.query(TOPIC, this.#payload).catch(() => undefined)
    for (const [member, state] of result?.answers.map(parseAnnouncement) ?? []) {
      // Replies are collected together, so a peer's query received meanwhile may be newer.
      if (this.#peers.get(member) === before.get(member)) this.#recordPeer(member, state)
    }
  }

  #recordPeer(member: string, state: BridgeAnnouncement): void {
    this.#peers.set(member, state)
    this.#suspected.delete(member)
  }
}

function parseAnnouncement(payload: string): readonly [member: string, state: BridgeAnnouncement] {
  const { member, bridges, resting, given } = asObject(parseJson(payload))
  const state = {
    bridges: asStrings(bridges),
    resting: asStrings(resting),
    given: asStrings(given),
  }
  return [asString(member), state]
}

import { DENIAL_REASONS, type DenialReason } from '../../core/auth/denial-reason.ts'
import { asObject } from '../../kernel/json.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import { ignore } from '../../kernel/errors.ts'
import { canonicalHost } from '../../kernel/address.ts'
import { evictOldest } from '../../kernel/evict-oldest.ts'
import type { EngineClock } from '../ports.ts'
import type { AccessLogPeers } from './access-log.ts'
import type { Action } from './actions.ts'

const ENTRIES_MAX = 10_000
/**
 * How long a denied heartbeat stays relevant. Clients send heartbeats every 5 s, so an older entry
 * means that the client stopped.
 */
const FRESH_MS = 30_000
const TOPIC = 'refused-heartbeats'

interface Address {
  readonly ip: string
  readonly port: number
}

/** A service reference with plain, unvalidated strings. */
type ServiceNames = Readonly<Record<keyof ServiceRef, string>>

/** Returns why an instance's heartbeats are denied, or undefined if they are not. */
type DenialLookup = (address: Address) => DenialReason | undefined

/**
 * Tracks heartbeats and registrations denied in the last 30 s. They explain why an instance misses
 * heartbeats although its client is running.
 */
export class DeniedHeartbeats {
  readonly #clock: Pick<EngineClock, 'now'>
  readonly #peers: AccessLogPeers | undefined
  /** Denials by service and address, ordered from oldest to newest. */
  readonly #denials = new Map<string, { readonly why: DenialReason; readonly at: number }>()

  /** `peers` is undefined on a standalone server. */
  constructor(clock: Pick<EngineClock, 'now'>, peers?: AccessLogPeers) {
    this.#clock = clock
    this.#peers = peers
    peers?.handle(TOPIC, (service) =>
      JSON.stringify(Object.fromEntries(this.#localDenials(service))),
    )
  }

  /**
   * Records a denied heartbeat or registration of ephemeral instances. Other actions are ignored.
   */
  record(action: Action, why: DenialReason): void {
    if (action.action !== 'write' || action.alive === undefined) return
    const at = this.#clock.now()
    for (const address of action.alive) {
      if (address.kind !== 'ephemeral') continue
      const key = serviceKeyOf(action.service) + addressKeyOf(address)
      this.#denials.delete(key)
      this.#denials.set(key, { why, at })
    }
    evictOldest(this.#denials, ENTRIES_MAX)
  }

  /**
   * Returns why this member recently denied the instance's heartbeat, or undefined if it did not.
   */
  find(service: ServiceNames, address: Address): DenialReason | undefined {
    return this.#recentReason(serviceKeyOf(service) + addressKeyOf(address))
  }

  /**
   * Collects a service's recent denials from all members, because a client may send heartbeats to
   * any of them.
   */
  async queryCluster(service: ServiceNames): Promise<DenialLookup> {
    const name = serviceKeyOf(service)
    // If the query fails, local denials are still returned.
    const others = await this.#peers?.query(TOPIC, name).catch(ignore)
    const all = new Map([
      ...(others?.answers ?? []).flatMap(parseReply),
      ...this.#localDenials(name),
    ])
    return (address) => all.get(addressKeyOf(address))
  }

  *#localDenials(service: string): Iterable<readonly [address: string, why: DenialReason]> {
    for (const key of this.#denials.keys()) {
      const why = key.startsWith(service) ? this.#recentReason(key) : undefined
      if (why !== undefined) yield [key.slice(service.length), why]
    }
  }

  #recentReason(key: string): DenialReason | undefined {
    const denial = this.#denials.get(key)
    return denial !== undefined && this.#clock.now() - denial.at < FRESH_MS ? denial.why : undefined
  }
}

function serviceKeyOf({ namespace, group, name }: ServiceNames): string {
  return `${namespace}\n${group}\n${name}\n`
}

/** Returns a canonical key for an address, since an IP address has several textual forms. */
function addressKeyOf({ ip, port }: Address): string {
  return `${canonicalHost(ip)} ${port}`
}

/** Parses a peer's reply, skipping unknown reasons that a newer version may send. */
function parseReply(text: string): readonly (readonly [address: string, why: DenialReason])[] {
  const json = asObject(JSON.parse(text))
  return Object.entries(json).flatMap(([address, why]) => (isReason(why) ? [[address, why]] : []))
}

function isReason(why: unknown): why is DenialReason {
  return typeof why === 'string' && Object.hasOwn(DENIAL_REASONS, why)
}

import { endpointKeyOf } from './keys.ts'
import type { Instance } from './transport.ts'

/**
 * For this long after a reconnect, cached instances stay in use even if the server no longer lists
 * them. The server may have restarted, and the instances may not have registered again yet.
 */
const RECONNECT_GRACE_MS = 15_000

/** The client's cached instance list for one service. */
export class ServiceCache {
  #list: readonly Instance[] | undefined
  /**
   * The timestamp that the server gave the cached list, used to ignore lists that arrive out of
   * order. It is reset on reconnect, because timestamps are comparable only within one connection.
   */
  #listTimestamp = -Infinity
  #connectedAt = -Infinity
  /** Instances that were listed before the connection was lost and have not been listed since. */
  #unconfirmed: readonly Instance[] = []

  /**
   * Returns the service's instances. Shortly after a reconnect, these include previously cached
   * instances that the server has not listed again. Returns undefined if no list has been received
   * yet.
   */
  list(now: number): readonly Instance[] | undefined {
    if (this.#list === undefined || now >= this.#connectedAt + RECONNECT_GRACE_MS) return this.#list
    return this.#unconfirmed.length === 0 ? this.#list : [...this.#list, ...this.#unconfirmed]
  }

  /**
   * Called when the connection is lost. Keeps all instances currently in use, including those that
   * the server has not confirmed, so that none expires while the client is disconnected.
   */
  onDisconnect(now: number): void {
    this.#list = this.list(now)
    this.#unconfirmed = []
  }

  /**
   * Called on a new connection. Starts a period (`RECONNECT_GRACE_MS`) in which cached instances
   * stay in use even if the server does not list them, because the server may have restarted with
   * an empty registry.
   */
  onReconnect(now: number): void {
    this.#unconfirmed = this.list(now) ?? []
    this.#listTimestamp = -Infinity
    if (this.#list !== undefined) this.#connectedAt = now
  }

  /**
   * Returns the end of the grace period that follows a reconnect. At that time, cached instances
   * that the server has not listed again are dropped. Returns undefined if there are no such
   * instances or the period is over.
   */
  graceEndsAt(now: number): number | undefined {
    const until = this.#connectedAt + RECONNECT_GRACE_MS
    return this.#unconfirmed.length > 0 && now < until ? until : undefined
  }

  /** Stores a list from the server, unless it is older than the cached one. */
  update(list: readonly Instance[], timestamp: number): void {
    if (timestamp < this.#listTimestamp) return
    const seen = new Set(list.map(endpointKeyOf))
    // A routed list omits a superseded primary, which must get no writes in the grace period.
    const hasPrimary = list.some(isHealthyPrimary)
    this.#unconfirmed = this.#unconfirmed.filter(
      (instance) =>
        !seen.has(endpointKeyOf(instance)) && !(hasPrimary && isHealthyPrimary(instance)),
    )
    this.#listTimestamp = timestamp
    this.#list = list
  }
}

function isHealthyPrimary({ healthy, metadata }: Instance): boolean {
  return healthy && metadata['cairn.role'] === 'primary'
}

/** Returns true if two instance lists are equal, ignoring order. */
export function isSameList(list: readonly Instance[], other: readonly Instance[]): boolean {
  return list.length === other.length && fingerprintOf(list) === fingerprintOf(other)
}

function fingerprintOf(list: readonly Instance[]): string {
  const texts = list.map(({ metadata, ...rest }) => {
    const pairs = Object.entries(metadata).toSorted(([a], [b]) => (a < b ? -1 : 1))
    return JSON.stringify([
      rest.ip,
      rest.port,
      rest.cluster,
      rest.weight,
      rest.healthy,
      rest.enabled,
      pairs,
    ])
  })
  return texts.toSorted().join('\n')
}

import type { RemoteInstance } from '../../core/bridge/remote-instance.ts'

/** How often a list with roles is requested again, because a push can be lost unnoticed. */
const ROLE_REFETCH_MS = 2_000
/** How long the roles in a list are valid. */
const ROLE_EXPIRY_MS = 5_000

const UNCONFIRMED = 'the remote registry has not confirmed the roles in time'

/** Tracks how long a bridge may trust the roles of one remote service. */
export class SourceRoutes {
  #hasRoles = false
  #listedAt = -Infinity

  /** When the roles of the last list expire. Infinite if it has none. */
  get expiresAt(): number {
    return this.#hasRoles ? this.#listedAt + ROLE_EXPIRY_MS : Infinity
  }

  /** The longest interval at which the list must be requested. */
  get refetchMs(): number {
    return this.#hasRoles ? ROLE_REFETCH_MS : Infinity
  }

  recordList(listed: readonly RemoteInstance[], now: number): void {
    this.#listedAt = now
    this.#hasRoles = listed.some(({ verdict }) => verdict?.byRole !== undefined)
  }

  /** Returns why the names that route by role return nothing, if the bridge is the cause. */
  errorAt(now: number): string | undefined {
    return now >= this.expiresAt ? UNCONFIRMED : undefined
  }
}

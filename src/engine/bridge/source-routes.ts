import type { RemoteInstance } from '../../core/bridge/remote-instance.ts'
import type { Metadata } from '../../core/registry/instance.ts'
import { routingOf, type Routing } from '../../core/registry/routing.ts'
import { INSTANCE_STATUS } from '../../core/routing/instance-status.ts'
import { OWN_NAME, type SourceVerdict } from '../../core/routing/source-verdict.ts'

/** How often a list with roles is requested again, because a push can be lost unnoticed. */
const ROLE_REFETCH_MS = 2_000
/** How long the roles in a list are valid. */
const ROLE_EXPIRY_MS = 5_000
/** Minimum interval between reads of a service's routes from Cairn 0.3, which pushes none. */
const OLD_REFETCH_MS = 5_000
/** That interval is at least this time for each tracked service. */
const OLD_REFETCH_EACH_MS = 50

const TOO_OLD =
  'the service routes by role, but the remote Cairn is too old to report roles, ' +
  'so those names return nothing here: upgrade it to 0.4.0 or later'
const UNCONFIRMED = 'the remote registry has not confirmed the roles in time'

const NO_ROLE: SourceVerdict = {
  names: { [OWN_NAME]: INSTANCE_STATUS.NO_ROLE },
  byRole: [OWN_NAME],
}

/** Tracks what a bridge knows about the routes and roles of one remote service. */
export class SourceRoutes {
  /** The service's routing, if the remote registry is a Cairn that may send no verdicts. */
  #routing: Routing | undefined
  #hasRoles = false
  #lacksVerdicts = false
  #listedAt = -Infinity

  /** When the roles of the last list expire. Infinite if it has none. */
  get expiresAt(): number {
    return this.#hasRoles ? this.#listedAt + ROLE_EXPIRY_MS : Infinity
  }

  /** Records the service's metadata in a remote Cairn. Undefined stands for another registry. */
  setMetadata(metadata: Metadata | undefined): void {
    this.#routing = metadata && routingOf({ metadata })
  }

  /** Records a list, and returns it with the verdicts that an older Cairn cannot give. */
  accept(listed: readonly RemoteInstance[], now: number): readonly RemoteInstance[] {
    this.#listedAt = now
    this.#hasRoles = listed.some(({ verdict }) => verdict?.byRole !== undefined)
    this.#lacksVerdicts = listed.some(({ verdict }) => verdict === undefined)
    if (!this.#lacksVerdicts || this.#routing?.route.isByRole !== true) return listed
    return listed.map((instance) => ({ ...instance, verdict: instance.verdict ?? NO_ROLE }))
  }

  /** Returns the longest interval at which the list must be requested, among `count` services. */
  refetchMs(count: number): number {
    if (this.#hasRoles) return ROLE_REFETCH_MS
    if (!this.#lacksVerdicts || this.#routing === undefined) return Infinity
    return Math.max(OLD_REFETCH_MS, count * OLD_REFETCH_EACH_MS)
  }

  /** Returns why the names that route by role return nothing, if the bridge is the cause. */
  errorAt(now: number): string | undefined {
    if (this.#lacksVerdicts && this.#routing?.usesRoles === true) return TOO_OLD
    return now >= this.expiresAt ? UNCONFIRMED : undefined
  }
}

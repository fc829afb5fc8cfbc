import type { Millis } from '../../kernel/brand.ts'
import { instanceKey, type BridgeName, type InstanceKey } from '../registry/ids.ts'
import { isSameInstance, type Instance } from '../registry/instance.ts'
import { instanceAddress } from './address.ts'
import { REREGISTER_GRACE_MS } from './initial-import.ts'
import {
  toImportedInstance,
  ORIGIN_KEY,
  type BridgePlace,
  type ImportedInstance,
  type RemoteInstance,
} from './remote-instance.ts'
import { withoutSourceRole } from '../routing/source-verdict.ts'

/**
 * An imported instance that the remote registry no longer lists is removed after at most this time,
 * even if it still passes health checks.
 */
const MISSING_MAX_MS = 600_000

/** The local and remote state of one imported service, as input for `planImport`. */
export interface ImportState {
  readonly bridge: BridgeName
  readonly place: BridgePlace
  /** All local instances of the service, including imported ones. */
  readonly local: readonly Instance[]
  /** The local instances whose client has closed its connection or stopped its heartbeats. */
  readonly ended: ReadonlySet<InstanceKey>
  /**
   * The latest instance list from the remote registry. Undefined if none has arrived since the
   * connection was established.
   */
  readonly remote: readonly RemoteInstance[] | undefined
  /**
   * Imported instances that the remote registry has listed since the connection was established.
   */
  readonly confirmed: ReadonlySet<InstanceKey>
  /**
   * Imported instances absent from the latest remote list, with the time at which each went
   * missing.
   */
  readonly missing: ReadonlyMap<InstanceKey, Millis>
  /**
   * True if the remote registry appears to have kept its instances while it was disconnected, so
   * its lists can be trusted to be complete. See `InitialImport`.
   */
  readonly areListsComplete: boolean
  /** True if `remote` is too old to tell the instances' roles. */
  readonly areRolesStale?: boolean
  /** Addresses (see `instanceAddress`) that this server has exported to the remote registry. */
  readonly exported: ReadonlySet<string>
  /**
   * Time at which this service's updates from the remote registry became unavailable. Undefined
   * while its instance list is up to date.
   */
  readonly unreachableSince: Millis | undefined
  readonly now: Millis
  readonly keepMs: Millis
  /** How many more instances may be imported. */
  readonly capacity: number
}

/**
 * The changes to apply for an imported service, and the state to pass to the next reconciliation.
 */
export interface ReconcilePlan {
  readonly puts: readonly ImportedInstance[]
  readonly removals: readonly InstanceKey[]
  readonly confirmed: ReadonlySet<InstanceKey>
  readonly missing: ReadonlyMap<InstanceKey, Millis>
  /** Number of instances skipped because the import limit is reached. */
  readonly skipped: number
}

/**
 * Compares a service's full remote list with its local instances and returns the changes to apply.
 */
export function planImport(state: ImportState): ReconcilePlan {
  const { bridge, place, local, remote, exported, capacity } = state
  const shadowed = findShadowed(state)
  const imported = local.filter(({ copiedFrom }) => copiedFrom === bridge)
  const copies = new Map(imported.map((instance) => [instance.key, instance]))
  const desired = new Map<InstanceKey, ImportedInstance>()
  for (const instance of remote ?? []) {
    const address = instanceAddress(instance)
    if (instance.metadata.has(ORIGIN_KEY) || shadowed.has(address) || exported.has(address))
      continue
    const copy = toImportedInstance(instance, bridge, place)
    desired.set(
      instanceKey('ephemeral', instance.ip, instance.port, instance.cluster),
      state.areRolesStale === true ? withoutSourceRole(copy) : copy,
    )
  }
  const removals: InstanceKey[] = []
  const unconfirmed: Instance[] = []
  const missing = new Map<InstanceKey, Millis>()
  for (const [key, copy] of copies) {
    if (desired.has(key)) continue
    const since = state.missing.get(key) ?? state.now
    if (shadowed.has(instanceAddress(copy)) || shouldRemove(copy, since, state)) {
      removals.push(key)
      continue
    }
    unconfirmed.push(copy)
    if (remote !== undefined || state.missing.has(key)) missing.set(key, since)
  }
  const fresh = [...desired].filter(([key]) => !copies.has(key)).map(([, copy]) => copy)
  const changed = [...desired].flatMap(([key, copy]) => {
    const before = copies.get(key)
    return before === undefined || isSameInstance(before, { ...before, ...CLEAR_DOWN, ...copy })
      ? []
      : [copy]
  })
  const added = fresh.slice(0, Math.max(0, capacity + removals.length))
  return {
    puts: [...changed, ...withdrawRoles(unconfirmed), ...added],
    removals,
    confirmed: remote === undefined ? state.confirmed : new Set(desired.keys()),
    missing,
    skipped: fresh.length - added.length,
  }
}

/** Returns the addresses at which a local instance prevents an import. */
function findShadowed({ bridge, local, remote = [], ended }: ImportState): ReadonlySet<string> {
  const moved = findLiveAddresses(ended.size === 0 ? [] : remote)
  return new Set(
    local
      .filter((instance) => hasPrecedence(instance, bridge))
      .filter((instance) => !ended.has(instance.key) || !moved.has(instanceAddress(instance)))
      .map(instanceAddress),
  )
}

/** Returns the addresses at which applications have a healthy registration in a remote list. */
export function findLiveAddresses(remote: readonly RemoteInstance[]): ReadonlySet<string> {
  const live = remote.filter(({ healthy, metadata }) => healthy && !metadata.has(ORIGIN_KEY))
  return new Set(live.map(instanceAddress))
}

/** Returns new versions, without a role, of the imported instances that still have one. */
export function withdrawRoles(copies: readonly Instance[]): readonly Instance[] {
  return copies.map(withoutSourceRole).filter((after, i) => after !== copies[i])
}

/**
 * Spread into an imported instance to clear its local health check result. That result is valid
 * only until the remote registry sends a new instance list.
 */
const CLEAR_DOWN = { down: undefined }

/** Returns true if there is enough evidence that an imported instance no longer exists. */
function shouldRemove(copy: Instance, missingSince: Millis, state: ImportState): boolean {
  const { remote, confirmed, unreachableSince, now, keepMs, areListsComplete } = state
  const isDead = copy.down === 'checks'
  if (remote === undefined) {
    return isDead && unreachableSince !== undefined && now - unreachableSince >= keepMs
  }
  const missingMs = now - missingSince
  if (confirmed.has(copy.key) || missingMs >= Math.min(MISSING_MAX_MS, keepMs)) return true
  // A reachable instance may have deregistered, or its client may not have re-registered yet.
  return (isDead || areListsComplete) && missingMs >= REREGISTER_GRACE_MS
}

/**
 * Returns true if the given instance takes precedence over an instance with the same address that
 * `bridge` would import. A locally registered instance does. Between two bridges, the one
 * whose name sorts first wins.
 */
function hasPrecedence({ copiedFrom }: Instance, bridge: BridgeName): boolean {
  return copiedFrom === undefined || copiedFrom < bridge
}

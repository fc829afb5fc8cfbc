import { summarizeAddresses } from '../../core/bridge/address.ts'
import {
  comparePersistent,
  hasRemoteCopies,
  mayFollow,
  persistentChanges,
  type PersistentChange,
  type PersistentComparison,
} from '../../core/bridge/persistent-changes.ts'
import type { RemoteInstance } from '../../core/bridge/remote-instance.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import { findService, type ServiceRef } from '../../core/registry/state.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { internalGrant, type Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Naming } from '../naming/naming.ts'
import type { Registry } from '../registry/registry.ts'

const MISSING =
  'copied from the remote registry, which no longer lists it; ' +
  'delete or disable it in Cairn, or register it again in either registry'
const OUTDATED =
  'its weight or enabled state differs in the remote registry; ' +
  'set the same values on both sides, or repeat the import'

export interface PersistentFollowerDeps {
  readonly registry: Registry
  /** Returns the naming operations, which are created after the bridges. */
  readonly naming: () => Pick<Naming, 'patch' | 'deregister'>
}

/**
 * Applies changes of one service's remote persistent instances to the local persistent instances
 * with the same address and cluster, which `cairn import nacos` creates. Only a difference between
 * two lists of one connection counts, so a remote registry that restarts empty deletes nothing.
 */
export class PersistentFollower {
  readonly #ref: ServiceRef
  readonly #deps: PersistentFollowerDeps
  /** The changes that are not stored yet. */
  readonly #pending = new Map<InstanceKey, PersistentChange>()
  #comparison: Omit<PersistentComparison, 'unmarked'> | undefined
  #isWriting = false
  #error: string | undefined

  constructor(ref: ServiceRef, deps: PersistentFollowerDeps) {
    this.#ref = ref
    this.#deps = deps
  }

  /** The reason that the last write failed. */
  get error(): string | undefined {
    return this.#error
  }

  get isPending(): boolean {
    return this.#pending.size > 0
  }

  /** Whether there is neither a copy to compare nor a change to store. */
  get isIdle(): boolean {
    return !this.isPending && !hasRemoteCopies(findService(this.#deps.registry.snapshot, this.#ref))
  }

  /** Whether a deregistration is not stored yet. */
  get isRemoving(): boolean {
    return this.#pending.values().some(({ patch }) => patch === undefined)
  }

  /** Queues the differences between two consecutive remote lists. */
  record(before: readonly RemoteInstance[], after: readonly RemoteInstance[]): void {
    for (const { key, patch } of persistentChanges(before, after)) {
      if (!this.#isFollowed(key)) continue
      this.#pending.set(key, {
        key,
        patch: patch && { ...this.#pending.get(key)?.patch, ...patch },
      })
    }
  }

  /** Finds the changes that were missed, and queues the marking of newly recognized copies. */
  compare(local: readonly Instance[], remote: readonly RemoteInstance[]): void {
    const { unmarked, missing, outdated } = comparePersistent(local, remote)
    const isSettled = ({ key }: Instance): boolean => !this.#pending.has(key)
    this.#comparison = { missing: missing.filter(isSettled), outdated: outdated.filter(isSettled) }
    // Any copied patch sets `home`.
    for (const { key } of unmarked) this.#pending.getOrInsert(key, { key, patch: {} })
  }

  /** Yields a message for the changes that an outage has hidden, or a restore has reverted. */
  *differences(): Iterable<string> {
    const { missing = [], outdated = [] } = this.#comparison ?? {}
    if (missing.length > 0) yield `${summarizeAddresses(missing)}: ${MISSING}`
    if (outdated.length > 0) yield `${summarizeAddresses(outdated)}: ${OUTDATED}`
  }

  /** Stores the queued changes. A change that fails stays queued. Never rejects. */
  async flush(): Promise<void> {
    if (this.#isWriting || !this.isPending) return
    this.#isWriting = true
    let failure: string | undefined
    for (const change of this.#pending.values()) {
      const { key, patch } = change
      // An owner can take over the instance while its change is queued.
      if (!this.#isFollowed(key)) {
        this.#pending.delete(key)
        continue
      }
      const naming = this.#deps.naming()
      const grant: Grant<WriteService> = internalGrant({ action: 'write', service: this.#ref })
      try {
        await (patch === undefined
          ? naming.deregister(grant, key)
          : naming.patch(grant, key, { ...patch, isCopied: true }))
        if (this.#pending.get(key) === change) this.#pending.delete(key)
      } catch (error) {
        failure = `cannot update a persistent instance: ${errorMessage(error)}`
      }
    }
    this.#error = failure
    this.#isWriting = false
  }

  #isFollowed(key: InstanceKey): boolean {
    const instance = this.#deps.registry.find(this.#ref, key)
    return instance !== undefined && mayFollow(instance)
  }
}

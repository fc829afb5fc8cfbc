import {
  isReconnection,
  type RegistryChange,
  type AppliedChange,
  type InstancePut,
} from '../../core/registry/changes.ts'
import type { InstanceKey } from '../../core/registry/ids.ts'
import type { Instance } from '../../core/registry/instance.ts'
import type { RolesChange } from '../../core/registry/roles.ts'
import {
  findService,
  serviceId,
  EMPTY_SNAPSHOT,
  type ServiceRef,
  type Snapshot,
} from '../../core/registry/state.ts'
import { applyChanges, applyRoles, type ApplyResult } from '../../core/registry/apply-changes.ts'
import type { WriteContext } from '../store/store-client.ts'
import type { ZonePublisher } from '../ports.ts'
import { RegistryLoad } from './registry-load.ts'

/** Called for every registry commit, after the snapshot and DNS are updated. */
export type CommitListener = (applied: readonly AppliedChange[]) => void

interface CommitSubscription {
  readonly listener: CommitListener
  readonly needsReconnections: boolean
}

type RolesListener = (change: RolesChange) => void

/** Holds the current registry snapshot. All changes go through `commit` or `commitRoles`. */
export class Registry {
  readonly load: RegistryLoad
  readonly #zones: ZonePublisher
  readonly #listeners: CommitSubscription[] = []
  readonly #roleListeners: RolesListener[] = []
  #snapshot: Snapshot = EMPTY_SNAPSHOT
  #context: WriteContext | undefined
  #view = (change: InstancePut): InstancePut => change

  constructor(zones: ZonePublisher) {
    this.#zones = zones
    this.load = new RegistryLoad(zones)
  }

  get snapshot(): Snapshot {
    return this.#snapshot
  }

  find(ref: ServiceRef, key: InstanceKey): Instance | undefined {
    return findService(this.#snapshot, ref)?.instances.get(key)
  }

  /**
   * The account and address of the client that caused the current commit. Available only while
   * commit listeners run, and undefined if unknown.
   */
  get writeContext(): WriteContext | undefined {
    return this.#context
  }

  /** True if DNS has no capacity for more services and instances. */
  get isDnsFull(): boolean {
    return this.#zones.isFull
  }

  /** Sets the function that applies the operators' rules to each instance that is committed. */
  setView(view: (change: InstancePut) => InstancePut): void {
    this.#view = view
  }

  /**
   * Adds a listener for all changes except reconnections (`isReconnection`). Listeners are called
   * in registration order.
   */
  onCommit(listener: CommitListener): void {
    this.#listeners.push({ listener, needsReconnections: false })
  }

  /** Like `onCommit`, for a listener that needs to know each instance's connection. */
  onAnyCommit(listener: CommitListener): void {
    this.#listeners.push({ listener, needsReconnections: true })
  }

  /**
   * Applies changes, publishes them to DNS and then notifies listeners. `check` receives the
   * proposed result and may throw to abort the commit. Does nothing if no change takes effect.
   */
  commit(
    changes: readonly RegistryChange[],
    check?: (step: ApplyResult) => void,
    context?: WriteContext,
  ): void {
    if (changes.length === 0) return
    const seen = changes.map((one) => (one.kind === 'instance_put' ? this.#view(one) : one))
    const step = applyChanges(this.#snapshot, seen)
    const { snapshot, applied } = step
    if (applied.length === 0) return
    check?.(step)
    this.#snapshot = snapshot
    this.load.publish(touchedBy(applied), snapshot)
    this.#context = context
    const visible = applied.some(isReconnection)
      ? applied.filter((change) => !isReconnection(change))
      : applied
    for (const { listener, needsReconnections } of this.#listeners) {
      if (needsReconnections) listener(applied)
      else if (visible.length > 0) listener(visible)
    }
    this.#context = undefined
  }

  /** Adds a listener for changes of roles, which commit listeners do not receive. */
  onRoles(listener: RolesListener): void {
    this.#roleListeners.push(listener)
  }

  /** Replaces this member's view of the roles of services, and publishes it to DNS. */
  commitRoles(changes: readonly RolesChange[]): void {
    if (changes.length === 0) return
    this.#snapshot = applyRoles(this.#snapshot, changes)
    this.load.publish(
      changes.map(({ ref }) => ref),
      this.#snapshot,
    )
    for (const change of changes) for (const listener of this.#roleListeners) listener(change)
  }
}

function touchedBy(applied: readonly AppliedChange[]): readonly ServiceRef[] {
  const first = applied[0]
  if (applied.length === 1 && first !== undefined) return [first.ref]
  const touched = new Map<string, ServiceRef>()
  let last: ServiceRef | undefined
  for (const { ref } of applied) {
    if (ref !== last) touched.set(serviceId(ref), ref)
    last = ref
  }
  return [...touched.values()]
}

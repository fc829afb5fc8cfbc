import { unreachable } from '../../kernel/assert.ts'
import type { RegistryChange, AppliedChange } from './changes.ts'
import { InstancesDraft, type Instances } from './instances.ts'
import type { RolesChange } from './roles.ts'
import {
  EMPTY_GROUP,
  EMPTY_NAMESPACE,
  emptyService,
  findService,
  groupedName,
  estimateServiceMemory,
  metadataLengthOf,
  type Namespace,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from './state.ts'

export interface ApplyResult {
  readonly snapshot: Snapshot
  /**
   * The changes that took effect. Those whose target did not exist are omitted. Each has the
   * service's own `ServiceRef`, which is the same object for as long as the service exists. Commit
   * listeners can use it as a map key, and keeping it retains nothing of the request.
   */
  readonly applied: readonly AppliedChange[]
}

/**
 * Applies changes and returns the next snapshot. The cost per service is a few map updates,
 * regardless of registry size. Consecutive changes to one service, as after a restart, copy its
 * instance list only once.
 */
export function applyChanges(before: Snapshot, changes: readonly RegistryChange[]): ApplyResult {
  const applied: AppliedChange[] = []
  let snapshot = before
  let draft: ServiceDraft | undefined
  for (const change of changes) {
    if (draft?.ref !== change.ref) {
      snapshot = replaceService(snapshot, draft)
      draft = new ServiceDraft(change.ref, findService(snapshot, change.ref))
    }
    const result = draft.apply(change)
    if (result !== undefined) applied.push(result)
  }
  snapshot = replaceService(snapshot, draft)
  return { snapshot: { ...snapshot, revision: before.revision + 1 }, applied }
}

/** Returns the next snapshot, with new roles for those of the services that exist. */
export function applyRoles(before: Snapshot, changes: readonly RolesChange[]): Snapshot {
  let snapshot = before
  for (const { ref, roles, isPrimaryKept, isPromotedDrained } of changes) {
    const service = findService(snapshot, ref)
    if (service === undefined) continue
    snapshot = putService(snapshot, service, {
      ...service,
      roles,
      isPrimaryKept,
      isPromotedDrained,
    })
  }
  return { ...snapshot, revision: before.revision + 1 }
}

/** A mutable draft of one service while changes are applied. */
class ServiceDraft {
  readonly ref: ServiceRef
  readonly before: RegistryService | undefined
  /**
   * The service as changed so far, or undefined if it does not exist. Changes to its instances are
   * kept separately in `#instances`.
   */
  #service: RegistryService | undefined
  #instances: InstancesDraft | undefined

  constructor(ref: ServiceRef, before: RegistryService | undefined) {
    this.ref = ref
    this.before = before
    this.#service = before
  }

  get after(): RegistryService | undefined {
    const instances = this.#instances?.finish()
    const service = this.#service
    if (service === undefined || instances === undefined) return service
    if (instances === service.instances) return service
    const yields = instances.size === 0 ? service.yields : allYield(instances)
    return { ...service, instances, yields }
  }

  /** Applies a change to the draft. Returns undefined if its target does not exist. */
  apply(change: RegistryChange): AppliedChange | undefined {
    switch (change.kind) {
      case 'service_put': {
        const { settings, declared } = change
        const existing = this.#service
        const service = existing ?? emptyService(this.ref)
        const yields = service.instances.size === 0 ? settings.yields : service.yields
        this.#service = { ...service, settings, declared, yields }
        return { ...change, ref: service.ref, before: existing?.settings }
      }
      case 'service_removed': {
        const existing = this.#service
        this.#service = undefined
        this.#instances = undefined
        return existing && { ...change, ref: existing.ref }
      }
      case 'instance_put': {
        this.#service ??= emptyService(this.ref)
        this.#instances ??= new InstancesDraft(this.#service.instances)
        return { ...change, ref: this.#service.ref, before: this.#instances.put(change.after) }
      }
      case 'instance_removed': {
        if (this.#service === undefined) return undefined
        this.#instances ??= new InstancesDraft(this.#service.instances)
        const before = this.#instances.remove(change.key)
        return before && { ...change, ref: this.#service.ref, before }
      }
      default:
        return unreachable(change)
    }
  }
}

/**
 * Returns true if every instance is marked to give up its DNS name to another service with a
 * colliding name (`Instance.yields`). Otherwise returns undefined.
 */
function allYield({ list }: Instances): true | undefined {
  return list.every((instance) => instance.yields === true) || undefined
}

function replaceService(snapshot: Snapshot, draft: ServiceDraft | undefined): Snapshot {
  if (draft === undefined) return snapshot
  const { before, after } = draft
  if (before === after) return snapshot
  if (after !== undefined) return putService(snapshot, before, after)
  return before === undefined ? snapshot : removeService(snapshot, before.ref)
}

function putService(
  snapshot: Snapshot,
  before: RegistryService | undefined,
  service: RegistryService,
): Snapshot {
  const { namespace, group, name } = service.ref
  const { groups, names } = snapshot.namespaces.get(namespace) ?? EMPTY_NAMESPACE
  const { services } = groups.get(group) ?? EMPTY_GROUP
  const newNamespace: Namespace = {
    groups: groups.set(group, { services: services.set(name, service) }),
    names: before === undefined ? names.with(groupedName(service.ref)) : names,
  }
  const delta = metadataLengthOf(service) - metadataLengthOf(before)
  return {
    ...snapshot,
    namespaces: snapshot.namespaces.set(namespace, newNamespace),
    metadataLength: snapshot.metadataLength + delta,
    memory: snapshot.memory + estimateServiceMemory(service) - estimateServiceMemory(before),
  }
}

/** Removes a service, along with its group and namespace if they become empty. */
function removeService(snapshot: Snapshot, ref: ServiceRef): Snapshot {
  const namespace = snapshot.namespaces.get(ref.namespace)
  const group = namespace?.groups.get(ref.group)
  const service = group?.services.get(ref.name)
  if (namespace === undefined || group === undefined || service === undefined) return snapshot
  const services = group.services.delete(ref.name)
  const groups =
    services.size === 0
      ? namespace.groups.delete(ref.group)
      : namespace.groups.set(ref.group, { services })
  const namespaces =
    groups.size === 0
      ? snapshot.namespaces.delete(ref.namespace)
      : snapshot.namespaces.set(ref.namespace, {
          groups,
          names: namespace.names.without(groupedName(ref)),
        })
  const metadataLength = snapshot.metadataLength - metadataLengthOf(service)
  const memory = snapshot.memory - estimateServiceMemory(service)
  return { ...snapshot, namespaces, metadataLength, memory }
}

export function byCodePoint(a: string, b: string): number {
  return a < b ? -1 : a > b ? 1 : 0
}

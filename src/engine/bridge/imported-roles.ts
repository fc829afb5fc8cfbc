import type { AppliedChange } from '../../core/registry/changes.ts'
import type { BridgeName } from '../../core/registry/ids.ts'
import { usesRoles } from '../../core/registry/routing.ts'
import { findService, serviceId, type ServiceRef } from '../../core/registry/state.ts'
import { verdictOf } from '../../core/routing/source-verdict.ts'
import type { ZonePublisher } from '../ports.ts'
import type { Registry } from '../registry/registry.ts'

/** How long DNS may answer from imported roles after a confirmation. */
const CONFIRMED_MS = 3_000

interface Deps {
  readonly registry: Registry
  readonly zones: Pick<ZonePublisher, 'confirmRoles'>
  /** Returns true if some member runs the bridge, and so withdraws roles that are out of date. */
  readonly isMaintained: (bridge: BridgeName) => boolean
}

/**
 * Renews the deadline after which DNS stops answering for imported names that route by role.
 * `RoleDriver` renews it for services that have a role route of their own.
 */
export class ImportedRoles {
  readonly #deps: Deps
  readonly #services = new Map<string, ServiceRef>()

  constructor(deps: Deps) {
    this.#deps = deps
    deps.registry.onCommit((changes) => {
      const refs = new Set(changes.filter(hasImportedRole).map(({ ref }) => ref))
      for (const ref of refs) this.#confirm(ref)
    })
  }

  /** Renews all deadlines. Call it every second. */
  renew(): void {
    for (const ref of this.#services.values()) this.#confirm(ref)
  }

  #confirm(ref: ServiceRef): void {
    const { registry, zones, isMaintained } = this.#deps
    const service = findService(registry.snapshot, ref)
    const bridges = (service?.instances.list ?? []).flatMap((instance) =>
      verdictOf(instance)?.byRole === undefined ? [] : (instance.copiedFrom ?? []),
    )
    if (bridges.length === 0) this.#services.delete(serviceId(ref))
    else this.#services.set(serviceId(ref), ref)
    if (service !== undefined && usesRoles(service.settings)) return
    const isConfirmed = bridges.length > 0 && new Set(bridges).values().every(isMaintained)
    zones.confirmRoles?.(ref, isConfirmed ? CONFIRMED_MS : 0)
  }
}

function hasImportedRole(change: AppliedChange): boolean {
  return change.kind === 'instance_put' && verdictOf(change.after)?.byRole !== undefined
}

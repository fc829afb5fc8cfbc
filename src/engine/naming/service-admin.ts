import { authorOf, type MaybePromise } from '../store/store-client.ts'
import type { RegistryChange } from '../../core/registry/changes.ts'
import type { CheckInput } from '../../core/registry/checkers/check-json.ts'
import {
  setCheck,
  updateNacosCluster,
  type CheckChange,
  type NacosClusterUpdate,
} from '../../core/registry/checkers/check-updates.ts'
import type { ClusterName } from '../../core/registry/ids.ts'
import {
  DEFAULT_SETTINGS,
  findService,
  type RegistryService,
  type ServiceRef,
  type ServiceSettings,
} from '../../core/registry/state.ts'
import { withImportedSettings } from '../../core/registry/import-marks.ts'
import type { ImportMode } from '../../core/registry/import-mode.ts'
import { applyChanges } from '../../core/registry/apply-changes.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { WriteService } from '../auth/actions.ts'
import { prepareDeletion, type DeletionDeps } from './service-deletion.ts'
import { withKeptMetadata } from '../../core/releases/kept-metadata.ts'
import type { NamingDecision } from './audited-write.ts'
import type { InstanceBuilder, InstanceSpec } from './instance-builder.ts'
import type { NameCollisions } from './name-collisions.ts'

/** A service's own settings, excluding checks, clusters and overrides. */
type ServiceFields = Omit<ServiceSettings, 'check' | 'clusters' | 'overrides'>

const NOTHING_BEFORE = { service: undefined, before: undefined }

export interface CheckRequest {
  /** Undefined for the check of the whole service. */
  readonly cluster: ClusterName | undefined
  /** Undefined to remove the check. */
  readonly input: CheckInput | undefined
  readonly isDryRun: boolean
}

interface ServiceAdminDeps extends DeletionDeps {
  readonly builder: InstanceBuilder
  readonly collisions: NameCollisions
  readonly statuses: () => { recordDeletion(ref: ServiceRef): boolean }
  readonly deletedNames: () => { recordDeletion(ref: ServiceRef, by: string | undefined): void }
}

/** Runs `decide`, checks the limits, and stores its changes. */
type Write = <Outcome>(
  grant: Grant<WriteService>,
  decide: () => NamingDecision<Outcome>,
) => MaybePromise<Outcome>

/** The use cases that create, configure and delete a service, as opposed to its instances. */
export class ServiceAdmin {
  readonly #deps: ServiceAdminDeps
  readonly #write: Write

  constructor(deps: ServiceAdminDeps, write: Write) {
    this.#deps = deps
    this.#write = write
  }

  createService(
    grant: Grant<WriteService>,
    fields: ServiceFields & Partial<ServiceSettings>,
    importMode?: ImportMode,
  ): MaybePromise<'created' | 'exists'> {
    const ref = grant.action.service
    return this.#write(grant, () => {
      if (this.#service(ref) !== undefined) return { outcome: 'exists' }
      const created = { clusters: DEFAULT_SETTINGS.clusters, ...fields }
      const settings = withImportedSettings(importMode, DEFAULT_SETTINGS, created)
      return { changes: [this.#declare(grant, settings)], outcome: 'created' }
    })
  }

  /** Creates a service together with persistent instances, in one write. */
  createWithInstances(
    grant: Grant<WriteService>,
    settings: ServiceSettings,
    specs: readonly InstanceSpec[],
  ): MaybePromise<'created' | 'exists'> {
    const ref = grant.action.service
    return this.#write(grant, () => {
      if (this.#service(ref) !== undefined) return { outcome: 'exists' }
      const puts = specs.map((spec): RegistryChange => {
        const after = this.#deps.builder.register(grant, NOTHING_BEFORE, spec)
        return { kind: 'instance_put', ref, after, reason: 'registered' }
      })
      return { changes: [this.#declare(grant, settings), ...puts], outcome: 'created' }
    })
  }

  /** Updates the given settings of a service. Nothing changes if `check` throws. */
  updateService(
    grant: Grant<WriteService>,
    fields: Partial<ServiceFields>,
    check?: (before: ServiceSettings) => void,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.updateSettings(grant, (before) => {
      check?.(before)
      return { ...before, ...fields }
    })
  }

  /** Updates a service for Nacos' API, which cannot remove every key (`withKeptMetadata`). */
  replaceService(
    grant: Grant<WriteService>,
    fields: ServiceFields,
    importMode?: ImportMode,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.updateSettings(grant, (before) => {
      const after = { ...before, ...fields, metadata: withKeptMetadata(before, fields.metadata) }
      return withImportedSettings(importMode, before, after)
    })
  }

  /** Sets a cluster's health check settings, creating the cluster if necessary. */
  updateCluster(
    grant: Grant<WriteService>,
    cluster: ClusterName,
    fields: NacosClusterUpdate,
    importMode?: ImportMode,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.updateSettings(grant, (before) =>
      withImportedSettings(
        importMode,
        before,
        updateNacosCluster(before, cluster, fields),
        cluster,
      ),
    )
  }

  /**
   * Sets or removes the health check of a service or of one of its clusters. Setting a check
   * creates the service if necessary. A dry run fails like the real write, but stores nothing.
   */
  setCheck(
    grant: Grant<WriteService>,
    { cluster, input, isDryRun }: CheckRequest,
    check?: (before: ServiceSettings) => void,
  ): MaybePromise<CheckChange & { readonly isChanged: boolean }> {
    const ref = grant.action.service
    return this.#write(grant, () => {
      const before = this.#service(ref)?.settings ?? DEFAULT_SETTINGS
      check?.(before)
      const change = setCheck(before, cluster, input)
      const outcome = { ...change, isChanged: change.settings !== before }
      if (!outcome.isChanged) return { outcome }
      const changes = [this.#declare(grant, change.settings)]
      if (!isDryRun) return { changes, outcome }
      this.#deps.builder.check(ref, applyChanges(this.#deps.registry.snapshot, changes))
      return { outcome }
    })
  }

  /**
   * Replaces a service's settings with the result of `change`. Nothing changes if `change` throws.
   */
  updateSettings(
    grant: Grant<WriteService>,
    change: (before: ServiceSettings) => ServiceSettings,
  ): MaybePromise<'updated' | 'not_found'> {
    return this.#write(grant, () => {
      const before = this.#service(grant.action.service)
      if (before === undefined) return { outcome: 'not_found' }
      return { changes: [this.#declare(grant, change(before.settings))], outcome: 'updated' }
    })
  }

  /**
   * Deletes a service. A service with instances is not deleted, which is safer and matches Nacos
   * 2.x. Closed instances do not count. Deleting a service that has vanished ends its outage.
   */
  async deleteService(grant: Grant<WriteService>): Promise<'deleted' | 'not_found' | 'not_empty'> {
    const ref = grant.action.service
    await prepareDeletion(this.#deps, grant)
    return this.#write(grant, () => {
      const service = this.#service(ref)
      if (service === undefined) {
        if (!this.#deps.statuses().recordDeletion(ref)) return { outcome: 'not_found' }
        this.#deps.deletedNames().recordDeletion(ref, authorOf(grant))
        return { outcome: 'deleted' }
      }
      if (service.instances.size > 0) return { outcome: 'not_empty' }
      return { changes: [{ kind: 'service_removed', ref }], outcome: 'deleted' }
    })
  }

  #declare(grant: Grant<WriteService>, fields: ServiceSettings): RegistryChange {
    this.#deps.collisions.checkExtraNames(grant, fields)
    const settings = {
      ...fields,
      isImplicit: undefined,
      yields: this.#deps.collisions.mustYield(grant),
    }
    return { kind: 'service_put', ref: grant.action.service, settings, declared: true }
  }

  #service(ref: ServiceRef): RegistryService | undefined {
    return findService(this.#deps.registry.snapshot, ref)
  }
}

import { removal } from '../../core/registry/changes.ts'
import { isClosed } from '../../core/registry/instance.ts'
import { findService } from '../../core/registry/state.ts'
import type { WriteService } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import { registryEntriesOf } from '../registry/registry-entries.ts'
import type { Registry } from '../registry/registry.ts'
import type { MaybePromise, StoreClient } from '../store/store-client.ts'
import type { NamingCluster } from './cluster-port.ts'

export interface DeletionDeps {
  readonly registry: Registry
  readonly durable: StoreClient
  readonly cluster: NamingCluster | undefined
}

/**
 * Removes a service's instances if all are closed. In a cluster, then stores a record for an empty
 * service that a registration created, because etcd reports no event for deleting a missing key.
 */
export function prepareDeletion(
  { registry, durable, cluster }: DeletionDeps,
  grant: Grant<WriteService>,
): MaybePromise<void> {
  registry.load.checkFinished()
  const ref = grant.action.service
  const instances = findService(registry.snapshot, ref)?.instances.list ?? []
  if (instances.length > 0 && instances.every(isClosed)) {
    cluster?.checkReady()
    const removals = instances.map(({ key }) => removal(ref, key))
    registry.commit(removals, undefined, grant)
  }
  if (cluster === undefined) return undefined
  return durable.write(grant, () => {
    const service = findService(registry.snapshot, ref)
    if (service === undefined || service.declared || service.instances.size > 0) {
      return { changes: [], outcome: undefined }
    }
    const settings = { ...service.settings, yields: service.yields }
    const change = { kind: 'service_put', ref, settings, declared: true } as const
    return { changes: registryEntriesOf([change], durable), outcome: undefined }
  })
}

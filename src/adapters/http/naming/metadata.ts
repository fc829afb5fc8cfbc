import { updatedJson } from '../../../core/nacos/encode-catalog.ts'
import {
  batchInstanceKeys,
  mergeMetadata,
  parseMetadataBatch,
  removeMetadataKeys,
  type InstanceUpdater,
} from '../../../core/nacos/parse-batch.ts'
import type { Instance, Metadata } from '../../../core/registry/instance.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import type { MaybePromise } from '../../../engine/store/store-client.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { writesService } from '../auth-actions.ts'
import type { NamingApiVersion } from './api-version.ts'

/**
 * Returns the endpoints that change the metadata of many instances at once. PUT adds or replaces
 * keys, and DELETE removes them.
 */
export function batchMetadataEndpoints(
  { naming, limits }: HttpDeps,
  { wrap }: NamingApiVersion,
): readonly AnyEndpoint[] {
  const change = (
    method: 'PUT' | 'DELETE',
    amendOf: (metadata: Metadata) => InstanceUpdater,
  ): AnyEndpoint =>
    endpoint({
      route: `${method} /instance/metadata/batch`,
      parse: ({ params }) => parseMetadataBatch(params, limits.metadata),
      access: writesService,
      handle(batch, grant) {
        const amend = (service: RegistryService | undefined): MaybePromise<readonly Instance[]> =>
          naming.patchMany(grant, batchInstanceKeys(service, batch), amendOf(batch.metadata))
        const changed =
          batch.named === undefined && batch.kind !== 'ephemeral'
            ? naming.afterSync(grant, amend)
            : naming.withTargets(grant, batch.named ?? [], amend)
        return mapMaybePromise(changed, (instances) => wrap(updatedJson(instances)))
      },
    })
  return [
    change('PUT', (metadata) => mergeMetadata(metadata, limits.metadata)),
    change('DELETE', removeMetadataKeys),
  ]
}

import { isSplitWeight } from '../../../core/routing/routed-list.ts'
import { isClientLibrary, isStrictUpdater } from '../../../core/nacos/user-agent.ts'
import { hostJson } from '../../../core/nacos/encode-instance.ts'
import {
  resolveCluster,
  findInstance,
  findTwin,
  resolveInstanceKey,
} from '../../../core/nacos/find-instance.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { type Instance, isClosed } from '../../../core/registry/instance.ts'
import {
  parseInstanceUpdate,
  twinPatchOf,
  type InstanceUpdater,
} from '../../../core/nacos/parse-batch.ts'
import {
  parseInstance,
  parseInstanceAddress,
  parseInstanceQuery,
  type InstanceAddress,
  type ParsedInstance,
} from '../../../core/nacos/parse-instance.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { defaultInstanceKind } from '../../../core/nacos/switches.ts'
import * as texts from '../../../core/nacos/error-messages.ts'
import { DEFAULT_CLUSTER, instanceKey } from '../../../core/registry/ids.ts'
import { parseImportMode } from '../../../core/nacos/parse-import.ts'
import { groupedName, type RegistryService, type ServiceRef } from '../../../core/registry/state.ts'
import type { WriteService } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { MaybePromise } from '../../../engine/store/store-client.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { HttpReply } from '../messages/send.ts'
import { keepsAlive, readsService, writesService } from '../auth-actions.ts'
import { NAMING_V1, type NamingApiVersion } from './api-version.ts'
import { withoutDrains } from '../../../core/registry/rules/apply-rules.ts'
import { listedInstance } from '../../../core/routing/listed-instances.ts'

export function registerEndpoint(
  { naming, limits, switches }: HttpDeps,
  { success }: NamingApiVersion,
): AnyEndpoint {
  return endpoint({
    route: 'POST /instance',
    parse(request) {
      const { params } = request
      const ref = parseServiceRef(params)
      return {
        ref,
        instance: parseInstance(params, limits.metadata, defaultInstanceKind(switches.current)),
        isFromLibrary: isClientLibrary(request.agent, request.header('client-version')),
        importMode: parseImportMode(params),
      }
    },
    access: ({ ref, instance }) => keepsAlive(ref, instance),
    handle: ({ instance, isFromLibrary, importMode }, grant) =>
      mapMaybePromise(
        naming.register(grant, instance, { isFromLibrary, importMode }),
        () => success,
      ),
  })
}

/** Returns the endpoint that deregisters an instance. An unknown instance is not an error. */
export function deregisterEndpoint(
  { naming, switches }: HttpDeps,
  { success }: NamingApiVersion,
): AnyEndpoint {
  return endpoint({
    route: 'DELETE /instance',
    parse: ({ params }) => ({
      ...parseInstanceAddress(params, defaultInstanceKind(switches.current)),
      // Nacos has no such parameter, and ignores it.
      isByOwnUnit: optionalParam(params, 'ownUnit') === 'true',
    }),
    access: writesService,
    handle: (address, grant) =>
      naming.withTargets(grant, [address], (service) => {
        const key = resolveInstanceKey(service, address)
        return mapMaybePromise(naming.deregister(grant, key, address.isByOwnUnit), () => success)
      }),
  })
}

/**
 * Returns the endpoint that updates an instance; omitted fields stay unchanged. `route` is the HTTP
 * method and path to serve. `method` only selects how the parameters are parsed: as in a Nacos v2
 * PUT or PATCH request.
 */
export function updateInstanceEndpoint(
  { naming, overrides, limits }: HttpDeps,
  route: AnyEndpoint['route'],
  method: 'PUT' | 'PATCH',
  { success, failure }: Pick<NamingApiVersion, 'success' | 'failure'>,
): AnyEndpoint {
  const noInstance = failure(21003, texts.INSTANCE_NOT_FOUND, 404)
  return endpoint({
    route,
    parse: ({ params }) => ({
      ...parseInstanceAddress(params),
      amendment: parseInstanceUpdate(params, limits.metadata, method),
    }),
    access: writesService,
    handle: (input, grant) =>
      naming.withTargets(grant, [input], (service) => {
        const { ref } = input
        if (service === undefined) return failure(21004, missingForUpdate(ref))
        const existing = findInstance(service, input, resolveCluster(service, input))
        if (existing === undefined) return noInstance
        const changed = patchAddress({ naming, overrides }, grant, { service, existing }, input)
        return mapMaybePromise(changed, ({ length }) => (length === 0 ? noInstance : success))
      }),
  })
}

/** Updates an instance, and the other entry of its address if there is one. */
function patchAddress(
  { naming, overrides }: Pick<HttpDeps, 'naming' | 'overrides'>,
  grant: Grant<WriteService>,
  { service, existing }: { readonly service: RegistryService; readonly existing: Instance },
  request: InstanceAddress & { readonly amendment: InstanceUpdater },
): MaybePromise<readonly Instance[]> {
  const update: InstanceUpdater = (before) => {
    const { weight, ...rest } = request.amendment(before)
    return weight === undefined || isSplitWeight(service, existing, weight)
      ? rest
      : { ...rest, weight }
  }
  const twin = findTwin(service, request, existing)
  const twinPatch = twin && twinPatchOf(update, withoutDrains(existing), withoutDrains(twin))
  const patchOwn = (): MaybePromise<readonly Instance[]> =>
    naming.patchMany(grant, [existing.key], update)
  if (twin === undefined || twinPatch === undefined) return patchOwn()
  // A declared entry outlives the application's process, so only a rule can return it afterwards.
  const isStopHook = twinPatch.enabled === false || twinPatch.weight === 0
  const patchTwin = async (): Promise<unknown> =>
    isStopHook && twin.kind === 'persistent'
      ? overrides.set(grant, [twin.key], { makePatch: () => twinPatch, isStopHook })
      : naming.patchMany(grant, [twin.key], () => twinPatch)
  // The application's own entry goes first, because it needs no quorum.
  return Promise.resolve(patchOwn()).then(async (changed) => {
    await patchTwin()
    return changed
  })
}

function missingForUpdate(ref: ServiceRef): string {
  return texts.serviceMissingForUpdate(ref.namespace, groupedName(ref))
}

/**
 * Returns the Nacos v1 endpoint that partially updates an instance. It responds with the same 404
 * error whether the service or the instance is missing.
 */
export function patchInstanceEndpoint(deps: HttpDeps): AnyEndpoint {
  const noInstance = NAMING_V1.failure(20004, texts.NO_MATCHED_IP, 404)
  return updateInstanceEndpoint(deps, 'PATCH /instance', 'PATCH', {
    ...NAMING_V1,
    failure: () => noInstance,
  })
}

/**
 * Returns the Nacos v1 endpoint that updates an instance with PUT. If the instance does not exist,
 * it is registered, unless the caller is the Java or Node client; those clients expect an error.
 */
export function putInstanceEndpoint({
  naming,
  overrides,
  limits,
  switches,
}: HttpDeps): AnyEndpoint {
  return endpoint({
    route: 'PUT /instance',
    parse({ params, agent }) {
      const defaultKind = defaultInstanceKind(switches.current)
      return {
        ...parseInstanceAddress(params, defaultKind),
        amendment: parseInstanceUpdate(params, limits.metadata, 'PUT'),
        instance: parseInstance(params, limits.metadata, defaultKind),
        isStrict: isStrictUpdater(agent),
      }
    },
    access: writesService,
    handle: (input, grant) =>
      naming.withTargets(grant, [input], (service) => {
        const { ref, instance, isStrict } = input
        const existing = findInstance(service, input, resolveCluster(service, input))
        if (service !== undefined && existing !== undefined) {
          const changed = patchAddress({ naming, overrides }, grant, { service, existing }, input)
          return mapMaybePromise(changed, ({ length }) =>
            length === 0 ? instanceMissing(ref, instance) : NAMING_V1.success,
          )
        }
        if (!isStrict)
          return mapMaybePromise(naming.register(grant, instance), () => NAMING_V1.success)
        return service === undefined
          ? NAMING_V1.failure(21004, missingForUpdate(ref))
          : instanceMissing(ref, instance)
      }),
  })
}

function instanceMissing(ref: ServiceRef, instance: ParsedInstance): HttpReply {
  const key = instanceKey(instance.kind, instance.ip, instance.port, instance.cluster)
  const host = hostJson({ ...instance, key }, groupedName(ref), instance.healthy)
  return NAMING_V1.failure(21003, texts.instanceMissingForUpdate(host))
}

export function getInstanceEndpoint(
  { naming }: HttpDeps,
  { wrap, failure, instance }: NamingApiVersion,
): AnyEndpoint {
  return endpoint({
    route: 'GET /instance',
    parse: ({ params }) => parseInstanceQuery(params),
    access: readsService,
    handle(address, grant) {
      const { ref, cluster = DEFAULT_CLUSTER } = address
      const service = naming.find(grant)
      const existing = findInstance(service, address, cluster)
      if (service !== undefined && existing !== undefined && !isClosed(existing)) {
        return wrap(instance(ref, listedInstance(service, existing)))
      }
      const isEmpty = service === undefined
      const message = isEmpty ? texts.noIps(cluster, groupedName(ref)) : texts.NO_MATCHED_IP
      return failure(20004, message, 404)
    },
  })
}

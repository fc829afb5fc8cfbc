import { booleanParam, optionalParam, withMultipartFields } from '../../../core/nacos/params.ts'
import { parseInstance } from '../../../core/nacos/parse-instance.ts'
import { parseMetadata, type MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { NO_METADATA } from '../../../core/registry/instance.ts'
import { CHANGES_PER_WRITE_MAX } from '../../../core/store/write.ts'
import type { InstanceSpec } from '../../../engine/naming/instance-builder.ts'
import { canonicalHost, splitHostAndPort } from '../../../kernel/address.ts'
import { invalid } from '../../../kernel/errors.ts'
import { writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { AnyEndpoint } from '../endpoint.ts'
import { guardedEndpoint, guardToJson, parseRelease } from './guard.ts'
import { parseCheckEdit, reportCheckUpdate } from './health-checks.ts'
import { jsonReply } from './json-replies.ts'
import { parseThreshold } from './routing.ts'

/** A new service and its instances must fit in one write. */
const ADDRESSES_MAX = CHANGES_PER_WRITE_MAX / 2

/** Returns the endpoint behind `cairn service set`, which changes several keys in one write. */
export function policyEndpoint(deps: HttpDeps): AnyEndpoint {
  const { guardedChanges, limits } = deps
  return guardedEndpoint(deps, {
    route: 'PUT /service/policy',
    parse(http) {
      const { params } = http
      const metadata = optionalParam(params, 'metadata')
      const threshold = optionalParam(params, 'protectThreshold')
      const isCreation = booleanParam(params, 'create', false)
      const addresses = optionalParam(params, 'addresses')
      if (addresses !== '' && !isCreation) throw invalid('"addresses" requires create=true')
      return {
        ref: parseServiceRef(params),
        metadata: metadata === '' ? NO_METADATA : parseMetadata(metadata, limits.metadata),
        check: parseCheckEdit(params),
        protectThreshold: threshold === '' ? undefined : parseThreshold(threshold),
        isCreation,
        instances: parseAddresses(addresses, limits.metadata),
        begin: parseRelease(http),
      }
    },
    access: writesService,
    async handle({ begin, isCreation, instances, ...fields }, grant) {
      const policy = { ...fields, limits: limits.metadata }
      const edit = isCreation
        ? guardedChanges.ofServiceCreation(grant, policy, instances)
        : guardedChanges.ofPolicy(policy)
      const result = await guardedChanges.editService(grant, begin('other'), edit)
      const { isChanged, check: update } = result.outcome
      return jsonReply({
        changed: isChanged,
        checkUpdate: policy.check && reportCheckUpdate(deps, grant, policy.check.cluster, update),
        ...guardToJson(deps, grant, result),
      })
    },
  })
}

/** Parses `HOST:PORT,…` into pending persistent instances. A repeated address counts once. */
function parseAddresses(text: string, limits: MetadataLimits): readonly InstanceSpec[] {
  const addresses = text === '' ? [] : text.split(',', ADDRESSES_MAX + 1)
  if (addresses.length > ADDRESSES_MAX) {
    throw invalid(`a new service can have at most ${ADDRESSES_MAX} addresses: add the others later`)
  }
  const specs = new Map<string, InstanceSpec>()
  for (const address of addresses) {
    const { host = '', port } = splitHostAndPort(address.trim()) ?? {}
    if (port === undefined) throw invalid('each address must have the form HOST:PORT')
    const params = withMultipartFields(new Map(), Object.entries({ ip: host, port: `${port}` }))
    const spec = parseInstance(params, limits, 'persistent')
    specs.set(`${canonicalHost(host)} ${port}`, { ...spec, pending: true })
  }
  return [...specs.values()]
}

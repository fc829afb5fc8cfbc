import { ALL_CONFIGS } from '../../../core/config/search.ts'
import { capacityJson } from '../../../core/nacos/encode-namespace.ts'
import { optionalParam, parseInteger, type RequestParams } from '../../../core/nacos/params.ts'
import { parseTenant } from '../../../core/nacos/parse-config.ts'
import { PUBLIC_NAMESPACE, type NamespaceId } from '../../../core/registry/ids.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { endpoint, mapMaybePromise, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { admin } from '../auth-actions.ts'
import type { ConfigApiVersion } from './api-version.ts'

interface QuotaScope {
  readonly namespace: NamespaceId
  /** The config group, or an empty string for the whole namespace. */
  readonly group: string
}

const QUOTA_MAX = 10_000_000

/**
 * Returns the Nacos capacity endpoints. GET reports the config quota and usage of a namespace, or
 * of a group in the public namespace. POST sets a namespace's quota.
 */
export function capacityEndpoints(
  { configs, namespaces }: HttpDeps,
  path: `/${string}`,
  api: ConfigApiVersion,
): readonly AnyEndpoint[] {
  const get = endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseQuotaScope(params, api),
    access: ({ namespace }) => ({ action: 'list_configs', namespace }),
    async handle({ namespace, group }, grant) {
      const capacity = configs.capacity(grant, namespace)
      if (group === '') {
        return api.report(null, capacityJson(capacity, api.dialect.namespace, namespace))
      }
      const page = { pageNo: 1, pageSize: 1 }
      const { total } = await configs.search(grant, { ...ALL_CONFIGS, group: [group] }, page)
      const data = capacityJson({ ...capacity, configs: total }, api.dialect.group, group)
      return api.report(null, data)
    },
  })
  const set = endpoint({
    route: `POST ${path}`,
    parse: ({ params }) => {
      const { namespace, group } = parseQuotaScope(params, api)
      if (group !== '') throw invalid('group quotas are not supported: specify a namespace')
      return { namespace, rules: parseQuota(params) }
    },
    access: admin,
    handle: ({ namespace, rules }, grant) =>
      mapMaybePromise(namespaces.setRules(grant, namespace, rules), (outcome) => {
        if (outcome === 'updated') return api.report(`updated the quota of ${namespace}`, 'true')
        throw new CairnError('not_found', `namespace ${namespace} does not exist`)
      }),
  })
  return [get, set]
}

/**
 * Parses the namespace or group of a capacity request. As in Nacos, the namespace takes precedence.
 */
function parseQuotaScope(params: RequestParams, { dialect }: ConfigApiVersion): QuotaScope {
  const namespace = optionalParam(params, dialect.namespace)
  const group = optionalParam(params, dialect.group)
  if (namespace !== '') return { namespace: parseTenant(namespace), group: '' }
  if (group !== '' || params.has(dialect.namespace)) return { namespace: PUBLIC_NAMESPACE, group }
  throw invalid(
    `The parameter ${dialect.group} and ${dialect.namespace} cannot be empty at the same time`,
  )
}

function parseQuota(params: RequestParams) {
  const quota = optionalParam(params, 'quota')
  const maxSize = optionalParam(params, 'maxSize')
  if (quota === '' && maxSize === '') throw invalid('quota or maxSize is required')
  return {
    ...(quota === '' ? {} : { configsMax: parseLimit(quota) }),
    ...(maxSize === '' ? {} : { contentBytesMax: parseLimit(maxSize) }),
  }
}

function parseLimit(text: string): number {
  const value = parseInteger(text)
  if (value >= 1 && value <= QUOTA_MAX) return value
  throw invalid(`quota must be between 1 and ${QUOTA_MAX}`)
}

import { ALL_CONFIGS, slicePage } from '../../../core/config/search.ts'
import type { VersionId } from '../../../core/config/ids.ts'
import type { ConfigRef, ConfigHistoryEntry } from '../../../core/config/state.ts'
import { pageJson } from '../../../core/nacos/encode-config.ts'
import { historyPairJson, displayedRelease } from '../../../core/nacos/encode-history.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseConfigRef, parseTenant } from '../../../core/nacos/parse-config.ts'
import { parsePageParams, parseVersionId } from '../../../core/nacos/parse-search.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadConfig } from '../../../engine/auth/actions.ts'
import type { ConfigStore } from '../../../engine/config/store.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpReply } from '../messages/send.ts'
import { readsConfig, seesConfigs } from '../auth-actions.ts'
import { configListItems } from './search.ts'
import type { ConfigApiVersion } from './api-version.ts'

/** Maximum number of configs in an unpaginated response. */
const UNPAGED_MAX = 10_000

/** Returns the endpoint that lists one page of a config's history, without contents. */
export function historyListEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => ({
      config: parseConfigRef(params, api.dialect),
      page: parsePageParams(params, 100),
    }),
    access: readsConfig,
    async handle({ page }, grant) {
      const { total, items } = slicePage(await configs.history(grant), page)
      const rows = items.map((version) => api.historyEntry({ version, content: undefined }))
      return api.wrap(pageJson(total, page, rows))
    },
  })
}

/** Returns the endpoint that reads one history entry with its content. */
export function historyEntryEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseEntry(params, 'nid', api),
    access: readsConfig,
    handle: async ({ id }, grant) => {
      return entryReply(configs, grant, api, await configs.version(grant, id))
    },
  })
}

function parseEntry(
  params: RequestParams,
  name: 'id' | 'nid',
  { dialect }: ConfigApiVersion,
): { readonly id: VersionId; readonly config: ConfigRef } {
  return { id: parseVersionId(params, name, dialect), config: parseConfigRef(params, dialect) }
}

/**
 * Returns the endpoint that reads one history entry with the content before and after the change.
 */
export function historyPairEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseEntry(params, 'nid', api),
    access: readsConfig,
    async handle({ id }, grant) {
      const version = await configs.version(grant, id)
      if (version === undefined) return api.missingEntry
      const { before, after } = version
      const old = before === undefined ? '' : await configs.contentOf(grant, before)
      const current = after === undefined ? '' : await configs.contentOf(grant, after)
      // The content was deleted in the meantime.
      if (old === undefined || current === undefined) return api.missingEntry
      return api.wrap(historyPairJson(version, old, current))
    },
  })
}

/**
 * Returns the endpoint that reads a config's latest history entry. As in Nacos, `id` is the
 * config's ID.
 */
export function latestHistoryEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseEntry(params, 'id', api),
    access: readsConfig,
    async handle({ id }, grant) {
      if (configs.find(grant)?.id !== id) return api.missingEntry
      const [latest] = await configs.history(grant)
      return entryReply(configs, grant, api, latest)
    },
  })
}

/** Returns the endpoint that lists all configs of a namespace without pagination. */
export function namespaceConfigsEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseTenant(optionalParam(params, api.dialect.namespace)),
    access: (namespace) => seesConfigs({ namespace }),
    async handle(_namespace, grant) {
      const page = { pageNo: 1, pageSize: UNPAGED_MAX }
      const { total, items } = await configs.search(grant, ALL_CONFIGS, page)
      if (total > UNPAGED_MAX) {
        const message = `${total} configs exceed the limit of ${UNPAGED_MAX}: use the paged search`
        throw new CairnError('too_large', message)
      }
      return api.wrap(`[${configListItems(items, api).join(',')}]`)
    },
  })
}

async function entryReply(
  configs: ConfigStore,
  grant: Grant<ReadConfig>,
  api: ConfigApiVersion,
  version: ConfigHistoryEntry | undefined,
): Promise<HttpReply> {
  const release = version && displayedRelease(version)
  if (version === undefined || release === undefined) return api.missingEntry
  const content = await configs.contentOf(grant, release)
  // The content was deleted in the meantime.
  if (content === undefined) return api.missingEntry
  return api.wrap(api.historyEntry({ version, content }))
}

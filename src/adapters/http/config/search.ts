import { configSearchItemJson, pageJson } from '../../../core/nacos/encode-config.ts'
import type { ConfigParamNames } from '../../../core/nacos/parse-config.ts'
import { parseConfigSearch } from '../../../core/nacos/parse-search.ts'
import type { ConfigStore } from '../../../engine/config/store.ts'
import type { Config } from '../../../core/config/state.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import { rawJsonReply } from '../messages/send.ts'
import { seesConfigs } from '../auth-actions.ts'
import type { ConfigApiVersion } from './api-version.ts'
import { encodeRows } from '../../../core/nacos/encode-rows.ts'

/**
 * Returns the Nacos config search endpoint (`search=accurate` or `search=blur`). Each result
 * includes the config's content, because clients rely on it.
 */
export function searchConfigsEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  dialect: ConfigParamNames,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    isBare: true,
    parse: ({ params }) => parseConfigSearch(params, dialect),
    access: seesConfigs,
    async handle({ criteria, page }, grant) {
      const { total, items } = await configs.search(grant, criteria, page)
      // The contents have their own limit. Check the rest before reading them.
      encodeRows(items, (each) => (each.formal ? configSearchItemJson(each, each.formal, '') : ''))
      const served = await configs.readAll(grant, items)
      const rows = served.map(({ config, release, content }) =>
        configSearchItemJson(config, release, content),
      )
      return rawJsonReply(pageJson(total, page, rows))
    },
  })
}

/** Returns the v3 config search endpoint, whose results omit contents. */
export function searchReleasesEndpoint(
  configs: ConfigStore,
  path: `/${string}`,
  api: ConfigApiVersion,
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}`,
    parse: ({ params }) => parseConfigSearch(params, api.dialect),
    access: seesConfigs,
    async handle({ criteria, page }, grant) {
      const { total, items } = await configs.search(grant, criteria, page)
      return api.wrap(pageJson(total, page, configListItems(items, api)))
    },
  })
}

/** Serializes configs as list items, skipping those without a formal release. */
export function configListItems(
  configs: readonly Config[],
  api: ConfigApiVersion,
): readonly string[] {
  const rows = encodeRows(configs, (each) => (each.formal ? api.listItem(each, each.formal) : ''))
  return rows.filter((row) => row !== '')
}

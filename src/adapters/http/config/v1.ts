import { BETA } from '../../../core/config/state.ts'
import { betaJson, catalogJson, configJson } from '../../../core/nacos/encode-config.ts'
import { optionalParam, parseFlag, type RequestParams } from '../../../core/nacos/params.ts'
import { parseChannel, parseConfigRef } from '../../../core/nacos/parse-config.ts'
import type { ConfigStore } from '../../../engine/config/store.ts'
import { SharedBodies } from '../../responses/shared-body.ts'
import { dispatchByParams, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { rawJsonReply, sharedReply, textReply } from '../messages/send.ts'
import { readsConfig } from '../auth-actions.ts'
import {
  cloneConfigsEndpoint,
  exportConfigsEndpoint,
  importConfigsEndpoint,
  removeConfigsEndpoint,
} from './import-export.ts'
import { historyListEndpoint, historyEntryEndpoint } from './history.ts'
import { contentHeaders, readConfigEndpoint, readReleaseEndpoint } from './read.ts'
import { searchConfigsEndpoint } from './search.ts'
import { CONFIG_V1 } from './api-version.ts'
import { publishConfigEndpoint, removeConfigEndpoint } from './write.ts'

const PATH = '/configs'

const MISSING = rawJsonReply('config data not exist\n', 404)

/**
 * Returns the v1 config endpoints. In v1 one path serves several operations, selected by
 * parameters.
 */
export function configEndpointsV1(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    getEndpoint(deps),
    postEndpoint(deps),
    deleteEndpoint(deps),
    catalogEndpoint(deps.configs),
    historyEndpoint(deps),
  ]
}

function hasFlag(
  params: RequestParams,
  flag: 'beta' | 'clone' | 'import' | 'export' | 'exportV2',
): boolean {
  return parseFlag(optionalParam(params, flag), false)
}

function getEndpoint(deps: HttpDeps): AnyEndpoint {
  const { configs } = deps
  const bodies = new SharedBodies()
  // Always served as plain text, so that a browser never renders a config as a page of this origin.
  const content = readConfigEndpoint(deps, PATH, CONFIG_V1, (served) => {
    if (served === undefined) return MISSING
    const body = bodies.get(served.release, () => served.content)
    return { ...sharedReply(textReply, body), headers: contentHeaders(served) }
  })
  const all = readReleaseEndpoint(configs, PATH, CONFIG_V1, parseChannel, (served) => {
    return rawJsonReply(
      served === undefined ? '' : configJson(served.config, served.release, served.content),
    )
  })
  const beta = readReleaseEndpoint(
    configs,
    PATH,
    CONFIG_V1,
    () => BETA,
    (served) => {
      const release = served?.config.beta
      const data = served && release ? betaJson(served.config, release, served.content) : 'null'
      return CONFIG_V1.report('query beta ok', data)
    },
  )
  const search = searchConfigsEndpoint(configs, PATH, CONFIG_V1.dialect)
  const exported = exportConfigsEndpoint(deps, `GET ${PATH}`, CONFIG_V1)
  return dispatchByParams(
    `GET ${PATH}`,
    [
      [(params) => optionalParam(params, 'show') === 'all', all],
      [(params) => /^(?:accurate|blur)$/.test(optionalParam(params, 'search')), search],
      [(params) => hasFlag(params, 'export') || hasFlag(params, 'exportV2'), exported],
      [(params) => hasFlag(params, 'beta'), beta],
    ],
    content,
  )
}

function postEndpoint(deps: HttpDeps): AnyEndpoint {
  const { configs, limits } = deps
  const publish = publishConfigEndpoint(configs, PATH, CONFIG_V1, limits.bodyBytesMax)
  const clone = cloneConfigsEndpoint(deps, PATH, CONFIG_V1)
  const importArchive = importConfigsEndpoint(deps, PATH, CONFIG_V1)
  return dispatchByParams(
    `POST ${PATH}`,
    [
      [(params) => hasFlag(params, 'clone'), clone],
      [(params) => hasFlag(params, 'import'), importArchive],
    ],
    publish,
    limits.bodyBytesMax,
  )
}

function deleteEndpoint(deps: HttpDeps): AnyEndpoint {
  const single = removeConfigEndpoint(deps.configs, PATH, CONFIG_V1)
  const beta = removeConfigEndpoint(deps.configs, PATH, CONFIG_V1, true)
  const many = removeConfigsEndpoint(deps, PATH, CONFIG_V1)
  return dispatchByParams(
    `DELETE ${PATH}`,
    [
      [(params) => optionalParam(params, 'delType') === 'ids', many],
      [(params) => hasFlag(params, 'beta'), beta],
    ],
    single,
  )
}

function catalogEndpoint(configs: ConfigStore): AnyEndpoint {
  return endpoint({
    route: `GET ${PATH}/catalog`,
    parse: ({ params }) => ({ config: parseConfigRef(params) }),
    access: readsConfig,
    handle(_input, grant) {
      const config = configs.find(grant)
      const exists = config?.formal !== undefined
      return CONFIG_V1.report(null, exists ? catalogJson(config, config.formal) : 'null')
    },
  })
}

/**
 * Returns the v1 history endpoint, which reads one entry if `nid` is given and lists the history
 * otherwise.
 */
function historyEndpoint({ configs }: HttpDeps): AnyEndpoint {
  const list = historyListEndpoint(configs, '/history', CONFIG_V1)
  const entry = historyEntryEndpoint(configs, '/history', CONFIG_V1)
  return dispatchByParams('GET /history', [[(params) => params.has('nid'), entry]], list)
}

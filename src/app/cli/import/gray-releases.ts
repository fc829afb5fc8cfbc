import { CairnError } from '../../../kernel/errors.ts'
import { asObject, asString, isObject } from '../../../kernel/json.ts'
import { fetchAllPages } from '../../remote/api-client.ts'
import type { RemoteConfigName } from '../../remote/nacos-forms.ts'
import { NacosV1, type NacosReadApi } from '../../remote/nacos-http.ts'
import {
  undefinedIfNotFound,
  type NacosHttpReader,
  type NacosQueryParams,
} from '../../remote/nacos-session.ts'
import type { ImportReport } from './report.ts'
import type { RawEnvelope, RawConfigChange, RawBeta } from '../../remote/nacos-responses.ts'

/** The largest page of a config's history that Nacos returns. */
const HISTORY_PAGE_SIZE = 500
const TAG_PREFIX = 'tag_'
/** The gray name of the beta release, which has a query of its own. */
const BETA_NAME = 'beta'

export type GrayReporter = (name: RemoteConfigName) => Promise<void>

/** The requests about one config, in the API version of its server. */
interface GrayQueries {
  beta(): Promise<unknown>
  historyPage(page: NacosQueryParams): Promise<unknown>
  grayNameOf(entry: RawConfigChange): Promise<unknown>
}

/** Returns a function that warns about each running gray release of a config. */
export function createGrayReporter(
  api: NacosReadApi,
  server: NacosHttpReader,
  report: ImportReport,
): GrayReporter {
  return async (name) => {
    const { tenant, group, dataId } = name
    const queries = api instanceof NacosV1 ? queriesV1(server, name) : queriesV3(server, name)
    for (const [kind, find] of [
      ['beta', findBeta],
      ['tagged', findOthers],
    ] as const) {
      try {
        for (const release of await find(queries)) {
          const advice = 'Promote or stop it in Nacos before its clients move'
          report.warn(`config ${tenant}/${group}/${dataId} has ${release}. ${advice}`)
        }
      } catch (error) {
        if (!(error instanceof CairnError)) throw error
        report.warn(`cannot list all ${kind} releases of namespace ${tenant || 'public'}`)
      }
    }
  }
}

async function findBeta(queries: GrayQueries): Promise<readonly string[]> {
  const { data } = asObject<RawEnvelope>(await queries.beta().catch(undefinedIfNotFound))
  if (!isObject(data)) return []
  const ips = asString(asObject<RawBeta>(data).betaIps)
  return [`a beta release${ips && ` for ${ips}`}`]
}

/**
 * Describes every gray release but the beta, if its latest history entry is not a deletion. Nacos
 * has no route that lists these releases, but records their changes from version 2.5 on.
 */
async function findOthers(queries: GrayQueries): Promise<readonly string[]> {
  const newestFirst: readonly RawConfigChange[] = await fetchAllPages((pageNo) =>
    queries.historyPage({ pageNo, pageSize: HISTORY_PAGE_SIZE }).catch(undefinedIfNotFound),
  )
  const operations = new Map<string, string>()
  for (const entry of newestFirst.filter(({ publishType }) => publishType === 'gray')) {
    const grayName = asString(await queries.grayNameOf(entry))
    if (!operations.has(grayName)) operations.set(grayName, asString(entry.opType).trim())
  }
  return [...operations]
    .filter(([grayName, operation]) => grayName !== BETA_NAME && operation !== 'D')
    .map(([grayName]) => describeRelease(grayName))
}

/** Since Nacos 3.2.2, a release for clients with certain labels can have any name. */
function describeRelease(grayName: string): string {
  if (grayName.startsWith(TAG_PREFIX))
    return `a release for the tag ${grayName.slice(TAG_PREFIX.length)}`
  return grayName === '' ? 'a gray release' : `the gray release ${grayName}`
}

function queriesV1(server: NacosHttpReader, name: RemoteConfigName): GrayQueries {
  return {
    beta: () => server.read('/v1/cs/configs', { ...name, beta: 'true' }),
    historyPage: (page) => server.read('/v1/cs/history', { ...name, ...page, search: 'accurate' }),
    grayNameOf: ({ grayName }) => Promise.resolve(grayName),
  }
}

function queriesV3(server: NacosHttpReader, name: RemoteConfigName): GrayQueries {
  const query = { namespaceId: name.tenant || 'public', groupName: name.group, dataId: name.dataId }
  const data = async (path: string, more: NacosQueryParams): Promise<unknown> =>
    asObject<RawEnvelope>(await server.read(`/v3/admin/cs/${path}`, { ...query, ...more })).data
  return {
    beta: () => server.read('/v3/admin/cs/config/beta', query),
    historyPage: (page) => data('history/list', page),
    grayNameOf: async ({ id }) =>
      asObject<RawConfigChange>(await data('history', { nid: String(id) })).grayName,
  }
}

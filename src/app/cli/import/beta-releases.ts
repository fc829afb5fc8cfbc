import { CairnError } from '../../../kernel/errors.ts'
import { asObject, asString, isObject } from '../../../kernel/json.ts'
import type { RemoteConfigName } from '../../remote/nacos-forms.ts'
import {
  NacosV1,
  undefinedIfNotFound,
  type NacosHttpReader,
  type NacosReadApi,
} from '../../remote/nacos-http.ts'
import type { ImportReport } from './report.ts'

export type BetaReporter = (name: RemoteConfigName) => Promise<void>

/** Returns a function that warns if a config has a beta release. Nacos cannot list tagged ones. */
export function createBetaReporter(
  api: NacosReadApi,
  server: NacosHttpReader,
  report: ImportReport,
): BetaReporter {
  return async ({ tenant, group, dataId }) => {
    const v3Query = { namespaceId: tenant || 'public', groupName: group, dataId }
    const request =
      api instanceof NacosV1
        ? server.read('/v1/cs/configs', { tenant, group, dataId, beta: 'true' })
        : server.read('/v3/admin/cs/config/beta', v3Query)
    try {
      const { data } = asObject(await request.catch(undefinedIfNotFound))
      if (!isObject(data)) return
      const clients = asString(data['betaIps']) && ` for ${asString(data['betaIps'])}`
      report.warn(
        `config ${tenant}/${group}/${dataId} has a beta release${clients}. ` +
          'Promote or stop it in Nacos before its clients move',
      )
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      report.warn(`cannot list all beta releases of namespace ${tenant || 'public'}`)
    }
  }
}

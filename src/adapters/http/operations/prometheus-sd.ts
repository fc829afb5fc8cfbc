import {
  targetJson,
  labeledTargetJson,
  addMetadataLabels,
} from '../../../core/nacos/encode-prometheus-sd.ts'
import type { ParamName } from '../../../core/nacos/param-names.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import type {
  ScrapeTarget,
  ScrapeTargetsQuery,
} from '../../../engine/queries/prometheus-targets.ts'
import { millis } from '../../../kernel/brand.ts'
import { basicCredentials } from '../credentials.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import type { ApiRequest } from '../messages/request.ts'
import { rawJsonReply } from '../messages/send.ts'
import { listsNamespaces } from '../auth-actions.ts'

type TargetDeps = Pick<HttpDeps, 'targets' | 'clock'>

/** Number of targets serialized per event-loop iteration. A batch takes a few milliseconds. */
const TARGETS_PER_TICK = 1_000

/** Returns the Nacos-compatible endpoints for Prometheus HTTP service discovery (`http_sd`). */
export function nacosTargetEndpoints(deps: TargetDeps): readonly AnyEndpoint[] {
  const base = '/nacos/prometheus'
  return [
    listTargets(deps, `GET ${base}`, () => ALL_TARGETS, 'nacos'),
    listTargets(deps, `GET ${base}/namespaceId/:name`, parsePathFilter, 'nacos'),
    listTargets(deps, `GET ${base}/namespaceId/:name/service/:name`, parsePathFilter, 'nacos'),
  ]
}

/**
 * Returns Cairn's own Prometheus service discovery endpoint, which adds `__meta_cairn_*` labels.
 */
export function cairnTargetEndpoint(deps: TargetDeps): AnyEndpoint {
  return listTargets(deps, 'GET /targets', ({ params }) => parseQueryFilter(params), 'cairn')
}

const ALL_TARGETS: ScrapeTargetsQuery = { namespace: undefined, group: undefined, name: undefined }

function listTargets(
  { targets, clock }: TargetDeps,
  route: AnyEndpoint['route'],
  parse: (request: ApiRequest) => ScrapeTargetsQuery,
  dialect: 'nacos' | 'cairn',
): AnyEndpoint {
  const toJson = dialect === 'nacos' ? nacosTargetJson : cairnTargetJson
  return endpoint({
    route,
    parse,
    access: listsNamespaces,
    // Basic authentication is the only kind that Prometheus configurations for Nacos use.
    credentials: basicCredentials,
    async handle(query, grant) {
      // Nacos knows no aliases, and returns an empty list for an unknown namespace.
      const namespace =
        dialect === 'nacos'
          ? query.namespace
          : query.namespace && targets.findNamespace(grant, query.namespace)
      const matches = await targets.list(grant, { ...query, namespace })
      const rows: string[] = []
      for (let at = 0; at < matches.length; at += TARGETS_PER_TICK) {
        if (at > 0) await new Promise<void>((resolve) => clock.after(millis(0), resolve))
        rows.push(...matches.slice(at, at + TARGETS_PER_TICK).map(toJson))
      }
      return rawJsonReply(`[${rows.join(',')}]`)
    },
  })
}

/** Parses the filter from a path of the form `…/namespaceId/ID/service/NAME`. */
function parsePathFilter({ path }: ApiRequest): ScrapeTargetsQuery {
  // The router has rejected invalid percent-encoding.
  const [, , , , id = '', , name] = path.split('/').map(decodeURIComponent)
  return { ...ALL_TARGETS, namespace: parseNamespaceId(id), name }
}

function parseQueryFilter(params: RequestParams): ScrapeTargetsQuery {
  const read = (name: ParamName): string | undefined => optionalParam(params, name) || undefined
  const id = read('namespaceId')
  return {
    namespace: id === undefined ? undefined : parseNamespaceId(id),
    group: read('groupName'),
    name: read('serviceName'),
  }
}

function nacosTargetJson({ instance }: ScrapeTarget): string {
  return targetJson(instance)
}

function cairnTargetJson({ ref, instance, state }: ScrapeTarget): string {
  const { ip, port, cluster, weight, metadata } = instance
  const fields = {
    namespace: ref.namespace,
    group: ref.group,
    service: ref.name,
    cluster,
    state,
    weight: String(weight),
  }
  const labels = Object.entries(fields).map(([name, value]): [string, string] => {
    return [`__meta_cairn_${name}`, value]
  })
  const all = addMetadataLabels(new Map(labels), '__meta_cairn_metadata_', metadata)
  return labeledTargetJson(ip, port, all)
}

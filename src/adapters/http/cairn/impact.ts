import type { ImpactResponse, InstanceEditJson } from '../../../api/services.ts'
import { parseInstanceUpdate } from '../../../core/nacos/parse-batch.ts'
import { booleanParam, optionalParam, withMultipartFields } from '../../../core/nacos/params.ts'
import { parseMetadata } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import type { Instance } from '../../../core/registry/instance.ts'
import { canonicalHostOf } from '../../../core/registry/instances.ts'
import { withoutOverride } from '../../../core/registry/override.ts'
import type { IntendedChange, Impact } from '../../../core/routing/impact.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { serviceNotFound } from '../../../core/registry/not-found.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asString, parseJson } from '../../../kernel/json.ts'
import { readsService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { jsonReply } from './json-replies.ts'
import { parseDecision } from './canary.ts'

/** As many as PUT /service/weights changes at once. */
const EDITS_MAX = 100

/** Returns the endpoint that says what a change would mean for DNS, and stores nothing. */
export function impactEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /service/impact',
    parse({ params }) {
      const metadata = optionalParam(params, 'metadata')
      const edit = parseEdits(optionalParam(params, 'instances') || '[]', deps)
      return {
        ref: parseServiceRef(params),
        metadata: metadata === '' ? undefined : parseMetadata(metadata, deps.limits.metadata),
        canary: optionalParam(params, 'decision') === '' ? undefined : parseDecision(params),
        edit: booleanParam(params, 'all', false) ? disable : edit,
      }
    },
    access: readsService,
    async handle(change, grant) {
      const names = await deps.serviceDetails.impact(grant, change)
      if (names === undefined) throw serviceNotFound()
      return jsonReply(impactToJson(names, deps.dns().zone))
    },
  })
}

export function impactToJson(
  { namesAtRisk, namesOnZeroShare, sitesAtRisk }: Impact<string>,
  zone: string,
): ImpactResponse {
  const qualify = (name: string): string => `${name}.${zone}`
  const sites = sitesAtRisk.map(({ name, site, reason }) => ({ name: qualify(name), site, reason }))
  return {
    namesAtRisk: namesAtRisk.map(qualify),
    namesOnZeroShare: namesOnZeroShare.length === 0 ? undefined : namesOnZeroShare.map(qualify),
    sitesAtRisk: sites.length === 0 ? undefined : sites,
  }
}

function disable(instance: Instance): Instance {
  return { ...instance, enabled: false }
}

function parseEdits(text: string, { limits }: HttpDeps): IntendedChange['edit'] {
  const list = parseJson(text)
  if (!Array.isArray(list) || list.length > EDITS_MAX) {
    throw invalid(`instances must be a JSON list of at most ${EDITS_MAX} objects`)
  }
  const edits = list.map((item: unknown) => {
    const { ip, port, cluster, isEphemeral, reset, weight, enabled, metadata } =
      asObject<InstanceEditJson>(item)
    if (asString(ip) === '' || typeof port !== 'number')
      throw invalid('each of instances needs ip and port')
    const values = Object.entries({ weight, enabled, metadata }).filter(
      ([, value]) => value !== undefined,
    )
    const params = withMultipartFields(
      new Map(),
      values.map(([name, value]) => [name, JSON.stringify(value)] as const),
    )
    const patch =
      reset === true ? withoutOverride : parseInstanceUpdate(params, limits.metadata, 'PUT')
    return { address: `${canonicalHost(asString(ip))} ${port}`, cluster, isEphemeral, patch }
  })
  const byAddress = Map.groupBy(edits, ({ address }) => address)
  return (instance) => {
    const edit = byAddress
      .get(`${canonicalHostOf(instance)} ${instance.port}`)
      ?.find(
        ({ cluster = instance.cluster, isEphemeral }) =>
          cluster === instance.cluster && isEphemeral !== (instance.kind === 'persistent'),
      )
    return edit === undefined ? instance : { ...instance, ...edit.patch(instance) }
  }
}

import type { ServiceImpactJson, InstanceEditJson } from '../../../api/services.ts'
import { parseInstanceUpdate } from '../../../core/nacos/parse-batch.ts'
import {
  booleanParam,
  optionalParam,
  withMultipartFields,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseMetadata, type MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { type Instance, NO_METADATA } from '../../../core/registry/instance.ts'
import { canonicalHostOf } from '../../../core/registry/instances.ts'
import {
  type IntendedChange,
  applyIntent,
  disable,
  reset,
  undrain,
  withValues,
} from '../../../core/routing/impact.ts'
import { canonicalHost } from '../../../kernel/address.ts'
import { serviceNotFound } from '../../../core/registry/not-found.ts'
import { invalid } from '../../../kernel/errors.ts'
import { asObject, asString, parseJson } from '../../../kernel/json.ts'
import { readsService, admin, listsNamespaces } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { jsonReply } from './json-replies.ts'
import { parseDecision } from './canary.ts'
import { risksToJson } from './risk-replies.ts'
import { instanceKey, parseHost } from '../../../core/registry/ids.ts'
import { HOST_LABEL } from '../../../core/registry/rules/rule.ts'
import { parseTenant } from '../../../core/nacos/parse-config.ts'
import { emptyService } from '../../../core/registry/state.ts'
import { parseCheckEdit } from './health-checks.ts'
import { setCheck } from '../../../core/registry/checkers/check-updates.ts'
import { parseInstance } from '../../../core/nacos/parse-instance.ts'
import { PENDING_HEALTH } from '../../../core/health/health-precedence.ts'
import { millis } from '../../../kernel/brand.ts'
import { parseGuard, parseGuardOptions } from './guard.ts'
import type { Impact } from '../../../core/risks/service-impact.ts'

/** As many as PUT /service/weights changes at once. */
const EDITS_MAX = 100

const NO_IMPACT: Impact<string> = { namesAtRisk: [], namesOnZeroShare: [], sitesAtRisk: [] }

/** Returns the endpoints that say what a change would mean for DNS, and store nothing. */
export function impactEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const host = apiEndpoint({
    route: 'POST /host/impact',
    parse: (http) => ({
      ip: parseHost(requiredParam(http.params, 'ip')),
      isUndrain: booleanParam(http.params, 'undrain', false),
      begin: parseGuard(http),
    }),
    access: listsNamespaces,
    async handle({ ip, isUndrain, begin }, grant) {
      const request = begin(isUndrain ? 'way_out' : 'drain_host')
      const edit = isUndrain ? (one: Instance) => undrain(one, HOST_LABEL) : disable
      const report = await deps.guardedChanges.previewHostEdit(grant, request, ip, edit)
      return jsonReply(risksToJson(report))
    },
  })
  const namespace = apiEndpoint({
    route: 'POST /namespace/impact',
    parse: ({ params }) => ({
      id: parseTenant(optionalParam(params, 'namespaceId')),
      alias: optionalParam(params, 'alias').toLowerCase() || undefined,
      options: parseGuardOptions(params),
    }),
    access: admin,
    async handle({ id, alias, options }, grant) {
      const query = deps.changeRisks.createQuery({ ...options, kind: 'other' })
      return jsonReply(
        risksToJson(await deps.changeRisks.ofNamespaceAlias(grant, query, id, alias)),
      )
    },
  })
  return [serviceImpactEndpoint(deps), host, namespace]
}

function serviceImpactEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /service/impact',
    parse({ params }) {
      const metadata = optionalParam(params, 'metadata')
      const { edit, added } = parseEdits(optionalParam(params, 'instances') || '[]', deps)
      const isRemoval = booleanParam(params, 'remove', false)
      return {
        ref: parseServiceRef(params),
        metadata: metadata === '' ? undefined : parseMetadata(metadata, deps.limits.metadata),
        canary: optionalParam(params, 'decision') === '' ? undefined : parseDecision(params),
        edit: booleanParam(params, 'all', false) || isRemoval ? disable : edit,
        editSettings: parseSettingsEdit(params),
        options: parseGuardOptions(params),
        added,
        isRemoval,
      }
    },
    access: readsService,
    async handle({ ref, isRemoval, options, ...intended }, grant) {
      const added = intended.added?.map((one) => deps.naming.withRules(grant, one))
      const change = { ...intended, added }
      const names = await deps.serviceDetails.impact(grant, { ...change, editSettings: undefined })
      if (names === undefined && !change.added?.length && !isRemoval) throw serviceNotFound()
      // A new service leaves its name to the service that has it.
      const service = deps.naming.find(grant) ?? { ...emptyService(ref), yields: true }
      const after = isRemoval ? undefined : applyIntent(service, change)
      const kind = isRemoval ? 'delete_service' : 'other'
      const query = deps.changeRisks.createQuery({ ...options, kind })
      const report = await deps.changeRisks.ofServices(grant, query, [{ ref, after }])
      return jsonReply({
        ...impactToJson(names ?? NO_IMPACT, deps.dns().zone),
        ...risksToJson(report),
      })
    },
  })
}

function parseSettingsEdit(params: RequestParams): IntendedChange['editSettings'] {
  const edit = parseCheckEdit(params)
  // No stored password takes part, because the caller may only be a reader.
  const input = edit?.input && { ...edit.input, hasPassword: true }
  return edit && ((settings) => setCheck(settings, edit.cluster, input).settings)
}

export function impactToJson(
  { namesAtRisk, namesOnZeroShare, sitesAtRisk }: Impact<string>,
  zone: string,
): ServiceImpactJson {
  const qualify = (name: string): string => `${name}.${zone}`
  const sites = sitesAtRisk.map(({ name, site, reason }) => ({ name: qualify(name), site, reason }))
  return {
    namesAtRisk: namesAtRisk.map(qualify),
    namesOnZeroShare: namesOnZeroShare.length === 0 ? undefined : namesOnZeroShare.map(qualify),
    sitesAtRisk: sites.length === 0 ? undefined : sites,
  }
}

export function parseEdits(
  text: string,
  { limits }: HttpDeps,
): Pick<IntendedChange, 'edit' | 'added'> {
  const list = parseJson(text)
  if (!Array.isArray(list) || list.length > EDITS_MAX) {
    throw invalid(`instances must be a JSON list of at most ${EDITS_MAX} objects`)
  }
  const edits = list.map((item: unknown) => parseEdit(item, limits.metadata))
  const byAddress = Map.groupBy(edits, ({ address }) => address)
  const edit = (instance: Instance): Instance =>
    byAddress
      .get(`${canonicalHostOf(instance)} ${instance.port}`)
      ?.find(
        ({ cluster = instance.cluster, isEphemeral }) =>
          cluster === instance.cluster && isEphemeral !== (instance.kind === 'persistent'),
      )
      ?.apply(instance) ?? instance
  return { edit, added: edits.flatMap(({ added }) => added ?? []) }
}

interface InstanceEdit {
  readonly address: string
  readonly cluster: unknown
  readonly isEphemeral: unknown
  readonly apply: (instance: Instance) => Instance
  readonly added?: Instance
}

function parseEdit(item: unknown, limits: MetadataLimits): InstanceEdit {
  const json = asObject<InstanceEditJson>(item)
  const { ip, port, cluster, isEphemeral, weight, enabled, metadata } = json
  if (asString(ip) === '' || typeof port !== 'number')
    throw invalid('each of instances needs ip and port')
  const address = `${canonicalHost(asString(ip))} ${port}`
  const fields = Object.entries({ weight, enabled, metadata, port }).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, JSON.stringify(value)] as const],
  )
  fields.push(['ip', asString(ip)], ['clusterName', asString(cluster)])
  const params = withMultipartFields(new Map(), fields)
  if (json.register === true) {
    const spec = parseInstance(params, limits, isEphemeral === true ? 'ephemeral' : 'persistent')
    const key = instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
    const health = json.pending === true ? PENDING_HEALTH : {}
    return {
      address,
      cluster: spec.cluster,
      isEphemeral: isEphemeral === true,
      apply: (before) => withValues(before, { ...spec, healthy: before.healthy }),
      added: { ...spec, ...health, key, since: millis(0), drain: undefined },
    }
  }
  const patch = json.reset === true ? reset : parseInstanceUpdate(params, limits, 'PUT')
  const apply = (instance: Instance): Instance => {
    const undrained =
      json.undrain === true ? undrain(instance, asString(json.owner) || undefined) : instance
    const base = json.replaceMetadata === true ? { ...undrained, metadata: NO_METADATA } : undrained
    return withValues(undrained, { ...base, ...patch(base) })
  }
  return { address, cluster, isEphemeral, apply }
}

import type { ServiceDefinition } from '../../../core/definitions/definition.ts'
import { exportDefinition } from '../../../core/definitions/export-definition.ts'
import { parseDefinition } from '../../../core/definitions/parse-definition.ts'
import type { DefinitionRequest } from '../../../core/definitions/plan.ts'
import {
  booleanParam,
  optionalParam,
  requiredParam,
  type RequestParams,
  withMultipartFields,
} from '../../../core/nacos/params.ts'
import type { MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { countJsonValues } from '../../../core/nacos/json.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { groupedName, serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseJson, asObjects, asString } from '../../../kernel/json.ts'
import { readsService, writesService, listsNamespaces } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { jsonReply } from './json-replies.ts'
import { noServiceError } from './instance-params.ts'
import { readMemory, rolloutToJson, roundToJson, toLastMemory } from './rollout-replies.ts'
import type { NameLabel } from '../../../core/definitions/traffic-shift.ts'
import { extraNameRef } from '../../../core/dns/compile/name-claims.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { risksToJson } from './risk-replies.ts'
import type { Projection } from '../../../engine/definitions/definitions.ts'
import type { DefinitionChangeJson } from '../../../api/risks.ts'
import { millis } from '../../../kernel/brand.ts'

/** A definition is parsed and compared on the main thread, so its size is limited. */
const BODY_BYTES_MAX = 4 * 1_024 * 1_024
const VALUES_MAX = 100_000
const SLICE_MS = 4
const SERVICES_MAX = 1_000

/** Returns the endpoints behind `cairn apply` and `cairn export`. */
export function definitionEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    exportEndpoint(deps),
    applyEndpoint(deps, 'PUT'),
    applyEndpoint(deps, 'DELETE'),
    impactEndpoint(deps),
    trialEndpoint(deps),
  ]
}

function exportEndpoint({ naming }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /service/definition',
    parse: ({ params }) => ({ ref: parseServiceRef(params), owner: optionalOwner(params) }),
    access: readsService,
    handle({ owner }, grant) {
      const service = naming.find(grant)
      if (service === undefined) throw noServiceError()
      return jsonReply(exportDefinition(service, owner))
    },
  })
}

function applyEndpoint(deps: HttpDeps, method: 'PUT' | 'DELETE'): AnyEndpoint {
  const { definitions, naming, serviceQueries, audit, limits } = deps
  const isPut = method === 'PUT'
  return apiEndpoint({
    route: `${method} /service/definition` as const,
    ...(isPut ? { bytesMax: Math.min(BODY_BYTES_MAX, limits.bodyBytesMax) } : {}),
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      isDryRun: booleanParam(params, 'dryRun', false),
      isForReader: booleanParam(params, 'readOnly', false),
      isByOwnUnit: booleanParam(params, 'ownUnit', false),
      ...(isPut ? parsePut(params) : parseDelete(params)),
    }),
    access: (input) => (input.isDryRun && input.isForReader ? readsService : writesService)(input),
    async handle({ ref, isDryRun, text, ...options }, grant) {
      // Parse only after authorization, because a large definition takes milliseconds.
      const definition = text === undefined ? undefined : readDefinition(text, limits.metadata)
      const mayRead = grant.may({ verb: 'read', subject: 'naming', ...ref })
      if (!mayRead && isDryRun && options.isPrune) {
        throw new CairnError('permission_denied', 'a dry run that prunes requires read permission')
      }
      const request = { ...options, definition, limits: limits.metadata, isWriteOnly: !mayRead }
      const writer = grant.toWrite(ref)
      if (!isDryRun && writer === undefined)
        throw new CairnError('permission_denied', 'you may no longer write the service')
      const { differences, notes, movedNames, leftUnhealthy } = await (writer && !isDryRun
        ? definitions.apply(writer, request)
        : definitions.preview(grant, request))
      const isChanged = differences.length > 0
      if (isChanged && !isDryRun) {
        void audit.log(
          grant,
          'service_applied',
          `${ref.namespace}/${ref.group}/${ref.name}`,
          'done',
        )
      }
      const service = naming.find(grant)
      const name =
        service === undefined ? serviceQueries.nameOf(ref) : serviceQueries.describe(service).dns
      return jsonReply({
        namespace: ref.namespace,
        service: groupedName(ref),
        dns: `${name}.${deps.dns().zone}`,
        changed: isChanged,
        changes: mayRead ? differences : differences.map(({ from: _from, ...change }) => change),
        notes,
        movedNames: movedNames.length > 0 ? movedNames : undefined,
        leftUnhealthy:
          leftUnhealthy.length > 0
            ? leftUnhealthy.map(({ ip, port }) => formatAddress(ip, port))
            : undefined,
      })
    },
  })
}

/** Returns the endpoint that computes the risks of applying several definitions together. */
function impactEndpoint(deps: HttpDeps): AnyEndpoint {
  const { definitions, changeRisks, limits, clock } = deps
  return apiEndpoint({
    route: 'POST /definitions/impact',
    // Each definition is JSON within JSON.
    bytesMax: Math.min(2 * BODY_BYTES_MAX, limits.bodyBytesMax),
    parse: ({ params }) => ({
      list: requiredParam(params, 'definitions'),
      owner: optionalOwner(params),
      isPrune: booleanParam(params, 'prune', false),
      isForce: booleanParam(params, 'force', false),
      isRollout: booleanParam(params, 'wait', false),
      accepted: parseAccepted(params),
    }),
    access: listsNamespaces,
    async handle({ list, isRollout, accepted, ...options }, grant) {
      const items = countJsonValues(list) > VALUES_MAX ? undefined : parseJson(list)
      if (!Array.isArray(items) || items.length > SERVICES_MAX)
        throw invalid(`definitions must be a JSON list of at most ${SERVICES_MAX} objects`)
      const changes: Projection[] = []
      const seen = new Set<string>()
      let resumedAt = clock.wall()
      for (const item of asObjects<DefinitionChangeJson>(items)) {
        const fields = (['namespaceId', 'serviceName'] as const).map(
          (key) => [key, asString(item[key])] as const,
        )
        const ref = parseServiceRef(withMultipartFields(new Map(), fields))
        // Each item holds copies of its service, which may be large.
        if (seen.has(serviceId(ref))) throw invalid(`definitions lists ${ref.name} more than once`)
        seen.add(serviceId(ref))
        const text = asString(item.definition)
        const definition = text === '' ? undefined : readDefinition(text, limits.metadata)
        const step = isRollout && definition ? 'switch' : undefined
        const request = { ...options, definition, step, limits: limits.metadata } as const
        const isAccepted = (label: NameLabel): boolean => accepted.has(nameOf(deps, ref, label))
        const rollout = { isAccepted, startingKeys: undefined }
        changes.push(definitions.project(grant, ref, request, rollout))
        if (Math.abs(clock.wall() - resumedAt) < SLICE_MS) continue
        await new Promise<void>((resolve) => void clock.after(millis(0), resolve))
        resumedAt = clock.wall()
      }
      const settled = changes.map(({ ref, settled: after }) => ({ ref, after }))
      const undecided = changes
        .flatMap(({ after, isPreparable }) => (isPreparable ? (after?.instances.list ?? []) : []))
        .filter(({ pending, failure }) => pending === true && failure === undefined)
      return jsonReply({
        ...risksToJson(await changeRisks.ofServices(grant, changes, settled)),
        preparable: changes.flatMap(({ isPreparable }, i) => (isPreparable ? i : [])),
        undecidedInstances: undecided.length,
        rollouts: isRollout ? changes.flatMap(rolloutToJson) : undefined,
      })
    },
  })
}

/** Returns the endpoint that runs one round of a rollout's trials. */
function trialEndpoint(deps: HttpDeps): AnyEndpoint {
  const { rollouts, audit, limits } = deps
  return apiEndpoint({
    route: 'POST /service/definition/check/test',
    // The memory can list each instance twice.
    bytesMax: Math.min(2 * BODY_BYTES_MAX, limits.bodyBytesMax),
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      ...parsePut(params),
      accepted: parseAccepted(params),
      memoryText: optionalParam(params, 'memory'),
      isLast: booleanParam(params, 'last', false),
    }),
    access: writesService,
    async handle({ ref, text = '', accepted, memoryText, isLast, ...options }, grant) {
      if (!grant.may({ verb: 'read', subject: 'naming', ...ref }))
        throw new CairnError('permission_denied', 'a trial also requires read permission')
      const definition = readDefinition(text, limits.metadata)
      const request = { ...options, definition, step: 'switch', limits: limits.metadata } as const
      const given = memoryText === '' ? undefined : readMemory(memoryText)
      const memory = isLast ? toLastMemory(given) : given
      const isAccepted = (label: NameLabel): boolean => accepted.has(nameOf(deps, ref, label))
      const round = await rollouts.tryRound(grant, request, isAccepted, memory)
      // An unsaved check can run any query with the stored password, and leaves no history entry.
      const unsaved = round.candidates.flatMap((it) => (it.hasUnsavedCheck && it.check) || [])
      for (const checker of new Set(unsaved.map((check) => check.checker))) {
        const subject = `${ref.namespace}/${ref.group}/${ref.name}`
        const details = checker.type === 'MYSQL' ? { query: checker.command } : {}
        void audit.log(grant, 'check_tested', subject, 'done', details)
      }
      return jsonReply(roundToJson(round, (label) => nameOf(deps, ref, label)))
    },
  })
}

/** Returns a name of a service as a risk spells it, in lower case. */
function nameOf(deps: HttpDeps, ref: ServiceRef, label: NameLabel): string {
  const named = label === undefined ? ref : extraNameRef(ref, label)
  return `${deps.serviceQueries.nameOf(named)}.${deps.dns().zone}`.toLowerCase().replace(/\.$/, '')
}

function parseAccepted(params: RequestParams): ReadonlySet<string> {
  return new Set(optionalParam(params, 'accept').toLowerCase().split(','))
}

type ApplyParams = Omit<DefinitionRequest, 'definition' | 'limits'> & {
  readonly text: string | undefined
}

function parsePut(params: RequestParams): ApplyParams {
  const owner = optionalOwner(params)
  const isPrune = booleanParam(params, 'prune', false)
  const isForce = booleanParam(params, 'force', false)
  const text = requiredParam(params, 'definition')
  if (isPrune && owner === undefined) throw invalid('prune=true requires the "owner" parameter')
  const step = optionalParam(params, 'step') || undefined
  if (step !== undefined && step !== 'prepare' && step !== 'check' && step !== 'switch')
    throw invalid('step must be prepare, check or switch')
  return { text, owner, isPrune, isForce, step }
}

function parseDelete(params: RequestParams): ApplyParams {
  const owner = parseOwner(requiredParam(params, 'owner'))
  return { text: undefined, owner, isPrune: true, isForce: false }
}

function readDefinition(text: string, limits: MetadataLimits): ServiceDefinition {
  if (countJsonValues(text) > VALUES_MAX) {
    throw new CairnError('too_large', `a definition must not have more than ${VALUES_MAX} values`)
  }
  const { definition, errors } = parseDefinition(parseJson(text) ?? null, limits)
  const [error] = errors
  if (error === undefined) return definition
  throw invalid(`${error.path.join('.').slice(0, 200) || 'definition'}: ${error.message}`)
}

function optionalOwner(params: RequestParams): string | undefined {
  const text = optionalParam(params, 'owner')
  return text === '' ? undefined : parseOwner(text)
}

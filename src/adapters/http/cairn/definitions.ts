import type { DefinitionResponse } from '../../../api/definitions.ts'
import { parseNamespaceId } from '../../../core/registry/ids.ts'
import { estimateServiceMemory } from '../../../core/registry/state.ts'
import type { DefinitionChangeJson } from '../../../api/risks.ts'
import { exportDefinition } from '../../../core/releases/export-definition.ts'
import {
  booleanParam,
  optionalParam,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { invalid, type CairnError } from '../../../kernel/errors.ts'
import { asObjects, asString, asStrings } from '../../../kernel/json.ts'
import { listsNamespaces, readsService, seesServices, writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import {
  DEFINITION_BYTES_MAX,
  optionalOwner,
  parseBoundedJson,
  toTarget,
  toTargets,
} from './definition-params.ts'
import { parseGuard, parseRelease } from './guard.ts'
import { noServiceError } from './instance-params.ts'
import { jsonReply } from './json-replies.ts'
import { release, releaseEndpoint } from './release.ts'
import { risksToJson } from './risk-replies.ts'

/** The estimated memory of the services in one response of an export, about 1,000 instances. */
const EXPORT_SIZE_MAX = 1_000_000

/** Returns the endpoints behind `cairn apply`, `cairn unit` and `cairn export`. */
export function definitionEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [
    exportEndpoint(deps),
    exportManyEndpoint(deps),
    applyEndpoint(deps, 'PUT'),
    applyEndpoint(deps, 'DELETE'),
    releaseEndpoint(deps),
    impactEndpoint(deps),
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

/**
 * Returns the endpoint that exports the first services of a list. A response ends after a few
 * milliseconds of work, so that a large export holds up nothing else.
 */
function exportManyEndpoint({ serviceQueries }: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /definitions/export',
    parse: ({ params }) => ({
      namespace: parseNamespaceId(optionalParam(params, 'namespaceId')),
      names: asStrings(parseBoundedJson(requiredParam(params, 'services'))),
      owner: optionalOwner(params),
    }),
    access: seesServices,
    handle({ names, owner }, grant) {
      const find = serviceQueries.createFinder(grant)
      const definitions: (DefinitionResponse | null)[] = []
      let size = 0
      for (const name of names) {
        if (size >= EXPORT_SIZE_MAX) break
        const found = find(name)
        definitions.push(found ? exportDefinition(found, owner) : null)
        size += found ? estimateServiceMemory(found) : 0
      }
      return jsonReply({ definitions })
    },
  })
}

/** Returns the endpoint that releases one service, or prunes it. */
function applyEndpoint(deps: HttpDeps, method: 'PUT' | 'DELETE'): AnyEndpoint {
  const isPut = method === 'PUT'
  return apiEndpoint({
    route: `${method} /service/definition` as const,
    ...(isPut ? { bytesMax: Math.min(DEFINITION_BYTES_MAX, deps.limits.bodyBytesMax) } : {}),
    parse: (http) => ({
      ref: parseServiceRef(http.params),
      isDryRun: booleanParam(http.params, 'dryRun', false),
      isForReader: booleanParam(http.params, 'readOnly', false),
      isByOwnUnit: booleanParam(http.params, 'ownUnit', false),
      begin: parseRelease(http),
      ...(isPut ? parsePut(http.params) : parseDelete(http.params)),
    }),
    access: (input) => (input.isDryRun && input.isForReader ? readsService : writesService)(input),
    async handle({ ref, text, isPrune, isDryRun, begin, owner, isForce, isByOwnUnit }, grant) {
      const json = text === undefined ? undefined : (parseBoundedJson(text) ?? null)
      const target = toTarget(deps, grant, { ref, json, isPrune }, { owner, isForce, isByOwnUnit })
      const request = { ...begin(isByOwnUnit ? 'way_out' : 'other'), isDryRun, size: text?.length }
      const { services, ...rest } = await release(deps, grant, [target], request)
      if (services[0] === undefined) throw noServiceError()
      return jsonReply({ ...rest, ...services[0] })
    },
  })
}

/** Returns the endpoint that computes the risks of applying several definitions together. */
function impactEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /definitions/impact',
    // Each definition is JSON within JSON.
    bytesMax: Math.min(2 * DEFINITION_BYTES_MAX, deps.limits.bodyBytesMax),
    parse: (http) => ({
      list: requiredParam(http.params, 'definitions'),
      owner: optionalOwner(http.params),
      isPrune: booleanParam(http.params, 'prune', false),
      isForce: booleanParam(http.params, 'force', false),
      isStaged: booleanParam(http.params, 'wait', false),
      begin: parseGuard(http),
    }),
    access: listsNamespaces,
    async handle({ list, isPrune, isStaged, begin, ...options }, grant) {
      if (isStaged) throw stagingError()
      const parsed = parseBoundedJson(list)
      const items = asObjects<DefinitionChangeJson>(parsed).map((item) => {
        const { namespaceId, serviceName } = item
        const text = asString(item.definition)
        const definition = text === '' ? undefined : (parseBoundedJson(text) ?? null)
        return {
          namespaceId,
          serviceName,
          definition,
          prune: isPrune && options.owner !== undefined,
        }
      })
      const targets = await toTargets(deps, grant, Array.isArray(parsed) && items, options)
      const change = deps.guardedChanges.ofDefinitions<typeof grant.action>(targets, true)
      const report = await deps.releases.preview(grant, change, begin('other'))
      return jsonReply(risksToJson(report))
    },
  })
}

interface ApplyParams {
  readonly text: string | undefined
  readonly owner: string | undefined
  readonly isPrune: boolean
  readonly isForce: boolean
}

function parsePut(params: RequestParams): ApplyParams {
  const owner = optionalOwner(params)
  const isPrune = booleanParam(params, 'prune', false)
  const isForce = booleanParam(params, 'force', false)
  const text = requiredParam(params, 'definition')
  if (isPrune && owner === undefined) throw invalid('prune=true requires the "owner" parameter')
  if (optionalParam(params, 'step') !== '') throw stagingError()
  return { text, owner, isPrune, isForce }
}

function parseDelete(params: RequestParams): ApplyParams {
  const owner = parseOwner(requiredParam(params, 'owner'))
  return { text: undefined, owner, isPrune: true, isForce: false }
}

/** Ignoring a step that only prepares a release would make the whole change at once. */
function stagingError(): CairnError {
  return invalid(
    'the server now runs a release itself, and stages nothing: upgrade the cairn command, or ' +
      'send the whole definition without "step" and "wait"',
  )
}

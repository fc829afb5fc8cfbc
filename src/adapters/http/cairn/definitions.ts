import type { ServiceDefinition } from '../../../core/definitions/definition.ts'
import { exportDefinition } from '../../../core/definitions/export-definition.ts'
import { parseDefinition } from '../../../core/definitions/parse-definition.ts'
import type { DefinitionRequest } from '../../../core/definitions/plan.ts'
import {
  booleanParam,
  optionalParam,
  requiredParam,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import type { MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { countJsonValues } from '../../../core/nacos/json.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { groupedName } from '../../../core/registry/state.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { parseJson } from '../../../kernel/json.ts'
import { readsService, writesService } from '../auth-actions.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint } from '../endpoint.ts'
import { jsonReply } from './json-replies.ts'
import { noServiceError } from './instance-params.ts'

/** A definition is parsed and compared on the main thread, so its size is limited. */
const BODY_BYTES_MAX = 4 * 1_024 * 1_024
const VALUES_MAX = 100_000

/** Returns the endpoints behind `cairn apply` and `cairn export`. */
export function definitionEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  return [exportEndpoint(deps), applyEndpoint(deps, 'PUT'), applyEndpoint(deps, 'DELETE')]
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
    route: `${method} /service/definition`,
    ...(isPut ? { bytesMax: Math.min(BODY_BYTES_MAX, limits.bodyBytesMax) } : {}),
    parse: ({ params }) => ({
      ref: parseServiceRef(params),
      isDryRun: booleanParam(params, 'dryRun', false),
      isByOwnUnit: booleanParam(params, 'ownUnit', false),
      ...(isPut ? parsePut(params) : parseDelete(params)),
    }),
    access: writesService,
    async handle({ ref, isDryRun, text, ...options }, grant) {
      // Parse only after authorization, because a large definition takes milliseconds.
      const definition = text === undefined ? undefined : readDefinition(text, limits.metadata)
      const mayRead = grant.may({ verb: 'read', subject: 'naming', ...ref })
      if (!mayRead && isDryRun && options.isPrune) {
        throw new CairnError('permission_denied', 'a dry run that prunes requires read permission')
      }
      const request = { ...options, definition, limits: limits.metadata, isWriteOnly: !mayRead }
      const { differences, notes, movedNames } = await definitions[isDryRun ? 'preview' : 'apply'](
        grant,
        request,
      )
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
      })
    },
  })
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
  return { text, owner, isPrune, isForce }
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

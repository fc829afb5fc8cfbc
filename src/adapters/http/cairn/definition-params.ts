/** Parses definitions. That takes milliseconds for a large one, so it follows the authorization. */
import type { ReleasedServiceJson } from '../../../api/definitions.ts'
import type { ServiceDefinition } from '../../../core/releases/definition.ts'
import { parseDefinition } from '../../../core/releases/parse-definition.ts'
import type { DefinitionRequest } from '../../../core/releases/plan.ts'
import { countJsonValues } from '../../../core/nacos/json.ts'
import {
  optionalParam,
  withMultipartFields,
  type RequestParams,
} from '../../../core/nacos/params.ts'
import type { MetadataLimits } from '../../../core/nacos/parse-metadata.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import { parseOwner } from '../../../core/registry/owners.ts'
import { serviceId, type ServiceRef } from '../../../core/registry/state.ts'
import type { Action } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { DefinitionTarget } from '../../../engine/releases/definition-change.ts'
import { millis } from '../../../kernel/brand.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { asObject, asString, isObject, parseJson } from '../../../kernel/json.ts'
import type { HttpDeps } from '../dependencies.ts'

/** Definitions are parsed and compared on the main thread, so their size is limited. */
export const DEFINITION_BYTES_MAX: number = 4 * 1_024 * 1_024
const VALUES_MAX = 400_000
const SERVICES_MAX = 10_000
/** How long parsing may hold the main thread. Adapters may not import the engine's pacer. */
const SLICE_MS = 4

export type SharedOptions = Pick<
  DefinitionRequest,
  'owner' | 'isForce' | 'isByOwnUnit' | 'removesUnlisted'
>

export function optionalOwner(params: RequestParams): string | undefined {
  const text = optionalParam(params, 'owner')
  return text === '' ? undefined : parseOwner(text)
}

/** Parses JSON that a client has sent. Returns undefined if it is invalid. */
export function parseBoundedJson(text: string): unknown {
  if (countJsonValues(text) <= VALUES_MAX) return parseJson(text)
  throw new CairnError('too_large', `a request must not have more than ${VALUES_MAX} JSON values`)
}

/** Returns what to plan for one service. `json` is undefined if the owner no longer lists it. */
export function toTarget(
  { limits }: HttpDeps,
  grant: Grant<Action>,
  { ref, json, isPrune }: { ref: ServiceRef; json: unknown; isPrune: boolean | undefined },
  options: SharedOptions,
): DefinitionTarget {
  if (json === undefined && options.owner === undefined)
    throw invalid('pruning a service requires the "owner" parameter')
  const definition = json === undefined ? undefined : readDefinition(json, limits.metadata)
  // A table without instances does not claim to be complete.
  const hasInstances = isObject(json) && 'instances' in json
  const request = {
    ...options,
    definition,
    isPrune: definition === undefined || (isPrune ?? (hasInstances ? undefined : false)),
    limits: limits.metadata,
    isWriteOnly: !grant.may({ verb: 'read', subject: 'naming', ...ref }),
  }
  return { ref, request }
}

/** Reads a list of services, and lets other requests run meanwhile. */
export async function toTargets(
  deps: HttpDeps,
  grant: Grant<Action>,
  items: unknown,
  options: SharedOptions,
): Promise<readonly DefinitionTarget[]> {
  const { clock } = deps
  if (!Array.isArray(items) || items.length > SERVICES_MAX)
    throw invalid(`the services must be a JSON list of at most ${SERVICES_MAX} objects`)
  const targets = new Map<string, DefinitionTarget>()
  let resumedAt = clock.wall()
  for (const item of items) {
    const {
      namespaceId,
      serviceName,
      definition: json,
      prune,
      removeUnlisted,
    } = asObject<ReleasedServiceJson>(item)
    const ref = parseServiceRef(
      withMultipartFields(new Map(), [
        ['namespaceId', asString(namespaceId)],
        ['serviceName', asString(serviceName)],
      ]),
    )
    if (targets.has(serviceId(ref))) throw invalid(`the service ${ref.name} is listed twice`)
    if (prune !== undefined && typeof prune !== 'boolean')
      throw invalid('prune must be true or false')
    const own = { ...options, removesUnlisted: removeUnlisted === true }
    targets.set(serviceId(ref), toTarget(deps, grant, { ref, json, isPrune: prune }, own))
    if (Math.abs(clock.wall() - resumedAt) < SLICE_MS) continue
    await new Promise<void>((resolve) => void clock.after(millis(0), resolve))
    resumedAt = clock.wall()
  }
  return [...targets.values()]
}

function readDefinition(json: unknown, limits: MetadataLimits): ServiceDefinition {
  const { definition, errors } = parseDefinition(json, limits)
  const [error] = errors
  if (error === undefined) return definition
  throw invalid(`${error.path.join('.').slice(0, 200) || 'definition'}: ${error.message}`)
}

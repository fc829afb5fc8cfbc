/** The route behind `cairn apply`, which releases any number of services together. */
import { Readable } from 'node:stream'
import type {
  ChangeErrorJson,
  ReleaseBody,
  ReleaseEventJson,
  ReleaseResponse,
  ServicePlanJson,
} from '../../../api/definitions.ts'
import { DefinitionsError } from '../../../core/releases/release-errors.ts'
import { booleanParam } from '../../../core/nacos/params.ts'
import { groupedName, type RegistryService } from '../../../core/registry/state.ts'
import { listZeroShareNames, sortAdditions } from '../../../core/releases/awaited.ts'
import { nameOfInstance } from '../../../core/releases/plan.ts'
import { RefusalError } from '../../../core/risks/refusal.ts'
import type { Action, ListNamespaces, WriteServices } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { DefinitionTarget } from '../../../engine/releases/definition-change.ts'
import type { DefinitionForecast } from '../../../engine/releases/definitions.ts'
import type { ReleaseRequest } from '../../../engine/releases/releases.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { asObject, asStrings } from '../../../kernel/json.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint, type RouteReply } from '../endpoint.ts'
import { DetailedError, INTERNAL_ERROR } from '../errors.ts'
import {
  DEFINITION_BYTES_MAX,
  optionalOwner,
  parseBoundedJson,
  toTargets,
} from './definition-params.ts'
import { guardToJson, parseRelease, refusalToJson, toAcceptedNames } from './guard.ts'
import { jsonReply } from './json-replies.ts'
import { progressToJson, trialsToJson } from './trial-replies.ts'

const ROUTE = 'PUT /definitions'
const HIDDEN_REMOVALS_NOTE =
  'the change also removes what the definition omits; listing that requires read permission'

export function releaseEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: ROUTE,
    bytesMax: Math.min(2 * DEFINITION_BYTES_MAX, deps.limits.bodyBytesMax),
    parse: (http) => ({
      text: http.text(),
      begin: parseRelease(http),
      owner: optionalOwner(http.params),
      isForce: booleanParam(http.params, 'force', false),
      isDryRun: booleanParam(http.params, 'dryRun', false),
      hasProgress: booleanParam(http.params, 'progress', false),
    }),
    access: ({ isDryRun }): ListNamespaces | WriteServices => ({
      action: isDryRun ? 'list_namespaces' : 'write_services',
    }),
    async handle({ text, begin, isDryRun, hasProgress, ...options }, grant) {
      const given = begin('other')
      const body = asObject<ReleaseBody>(parseBoundedJson(text))
      const accepted = given.accepted.union(toAcceptedNames(asStrings(body.accept)))
      const targets = await toTargets(deps, grant, body.services, options)
      const run = (onProgress?: ReleaseRequest['onProgress']): Promise<ReleaseResponse> =>
        release(deps, grant, targets, {
          ...given,
          accepted,
          onProgress,
          isDryRun,
          size: text.length,
        })
      return hasProgress ? replyWithProgress(deps, grant, run) : jsonReply(await run())
    },
  })
}

/** Applies definitions, or only plans them. An error has the plans, and what was applied. */
export async function release<W extends Action>(
  deps: HttpDeps,
  grant: Grant<W>,
  targets: readonly DefinitionTarget[],
  request: ReleaseRequest & { readonly isDryRun: boolean },
): Promise<ReleaseResponse> {
  const { guardedChanges, releases, dnsBarrier, freeTimes } = deps
  const change = guardedChanges.ofDefinitions<W>(targets, request.isDryRun)
  const toJson = (plans: readonly DefinitionForecast[]): readonly ServicePlanJson[] => {
    const written = new Set(change.written)
    return plans.map((plan) => planToJson(deps, grant, plan, written.has(plan)))
  }
  try {
    const result = request.isDryRun
      ? { report: await releases.preview(grant, change, request) }
      : await releases.run(grant, change, request)
    if (change.written.length > 0) await dnsBarrier.whenAllPublished()
    if (change.written.length > 0) await freeTimes.settle()
    const services = toJson(change.plans)
    const changed = services.some((service) => service.changed)
    return { changed, services, ...guardToJson(deps, grant, result) }
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    const applied = toJson(change.written)
    const isPlanned = error instanceof RefusalError || error.reason === 'unlisted'
    throw new DetailedError(applied.length > 0 ? asPartial(error) : error, {
      ...(error instanceof RefusalError && refusalToJson(deps, grant, error)),
      ...(error instanceof DefinitionsError && { errors: errorsToJson(error) }),
      ...(isPlanned && { services: toJson(change.plans) }),
      ...(applied.length > 0 && { applied }),
    })
  }
}

/** Without its reason, no client takes the error to mean that nothing was changed. */
function asPartial({ code, message }: CairnError): CairnError {
  const cause = code === 'late' ? 'the server was too slow' : message.replace(/; nothing was.*/, '')
  const advice = 'only a part was applied; repeat the request to complete it'
  return new CairnError(code === 'late' ? 'timeout' : code, `${advice}. The cause: ${cause}`)
}

function errorsToJson({ errors }: DefinitionsError): ChangeErrorJson['errors'] {
  return errors.map(({ position, error }) => ({ position, message: error.message.trim() }))
}

/**
 * A plan that is not written can be asked for again and again. So it hides its removals from a
 * caller who may only write the service, or they would list all that an owner has applied.
 */
function planToJson(
  deps: HttpDeps,
  grant: Grant<Action>,
  { ref, before, after, plan, notes, movedNames, leftUnhealthy }: DefinitionForecast,
  isWritten: boolean,
): ServicePlanJson {
  const { serviceQueries, naming, freeTimes } = deps
  const mayRead = grant.may({ verb: 'read', subject: 'naming', ...ref })
  const { differences, unlisted } = plan
  const shown = differences.filter(({ action }) => mayRead || isWritten || action !== 'remove')
  const writer = grant.toWrite(ref)
  const service = writer === undefined ? before : naming.find(writer)
  const name = service ? serviceQueries.describe(service).dns : serviceQueries.nameOf(ref)
  const addresses = leftUnhealthy.map(({ ip, port }) => formatAddress(ip, port))
  const isChanged = differences.length > 0
  return {
    namespace: ref.namespace,
    service: groupedName(ref),
    dns: `${name}.${deps.dns().zone}`,
    changed: isChanged,
    changes: mayRead ? shown : shown.map(({ from: _from, ...change }) => change),
    notes: shown.length < differences.length ? [...notes, HIDDEN_REMOVALS_NOTE] : notes,
    movedNames: movedNames.length > 0 ? movedNames : undefined,
    leftUnhealthy: addresses.length > 0 ? addresses : undefined,
    clearInMs: freeTimes.clearInMs(ref),
    ...(mayRead && after && awaitedToJson(before, after)),
    unlisted: unlisted.length > 0 ? (mayRead ? unlisted : []) : undefined,
  }
}

function awaitedToJson(
  before: RegistryService | undefined,
  after: RegistryService,
): Pick<ServicePlanJson, 'addedToTraffic' | 'addedAtZeroShare' | 'zeroShareNames'> {
  const { inTraffic, onTrial } = sortAdditions(before, after)
  const labels = listZeroShareNames(after)
  return {
    addedToTraffic: inTraffic.length > 0 ? inTraffic.map(nameOfInstance) : undefined,
    addedAtZeroShare: onTrial.length > 0 ? onTrial.map(nameOfInstance) : undefined,
    zeroShareNames: labels.length > 0 ? labels : undefined,
  }
}

/**
 * Responds like any route if the release needs no wait. Otherwise the response begins with the
 * wait, and has one JSON object per line. Its status is then 200, so the last line tells how it
 * ended.
 */
function replyWithProgress(
  deps: HttpDeps,
  grant: Grant<Action>,
  run: (onProgress: ReleaseRequest['onProgress']) => Promise<ReleaseResponse>,
): Promise<RouteReply<typeof ROUTE>> {
  const reply = Promise.withResolvers<RouteReply<typeof ROUTE>>()
  let body: Readable | undefined
  const send = (event: ReleaseEventJson): void => void body?.push(`${JSON.stringify(event)}\n`)
  const end = (event: ReleaseEventJson): void => {
    send(event)
    body?.push(null)
  }
  const ended = run((trials, leftMs) => {
    if (body === undefined) {
      body = new Readable({ read: () => undefined })
      // `x-accel-buffering` stops nginx from holding the lines back.
      const headers = { 'cache-control': 'no-store', 'x-accel-buffering': 'no' }
      reply.resolve({ status: 200, type: 'application/x-ndjson', body, headers })
    }
    // A client that does not read gets no further progress.
    if (body.readableLength > 0) return
    send({ progress: progressToJson(trialsToJson(deps, grant, trials), leftMs) })
  })
  ended.then(
    (result) => (body === undefined ? reply.resolve(jsonReply(result)) : end({ result })),
    (error: unknown) => {
      if (body === undefined) return reply.reject(error)
      if (!(error instanceof DetailedError)) deps.onError(error, ROUTE)
      const { code, message, reason } = error instanceof DetailedError ? error : INTERNAL_ERROR
      end({
        error: { code, message, reason, ...(error instanceof DetailedError && error.details) },
      })
    },
  )
  return reply.promise
}

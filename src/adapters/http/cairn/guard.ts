/** What all routes share whose changes the guard judges: their parameters, and their refusals. */
import type { ChangeErrorJson } from '../../../api/definitions.ts'
import type { GuardJson } from '../../../api/risks.ts'
import { NotReadyError } from '../../../core/releases/release-errors.ts'
import { booleanParam, optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import type { ChangeKind, GuardOptions } from '../../../core/risks/exceptions.ts'
import { RefusalError } from '../../../core/risks/refusal.ts'
import type { Action } from '../../../engine/auth/actions.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { Released, ReleaseRequest } from '../../../engine/releases/releases.ts'
import { ignore, invalid } from '../../../kernel/errors.ts'
import type { HttpDeps } from '../dependencies.ts'
import { apiEndpoint, type AnyEndpoint, type HttpEndpoint, type Responses } from '../endpoint.ts'
import { DetailedError } from '../errors.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { JsonReply } from '../messages/send.ts'
import { risksToJson } from './risk-replies.ts'
import { trialsToJson } from './trial-replies.ts'

const TIMEOUT_SECONDS = 60

export function parseGuardOptions(params: RequestParams): GuardOptions {
  return {
    accepted: toAcceptedNames(optionalParam(params, 'accept').split(',')),
    acceptsAll: booleanParam(params, 'acceptAll', false),
    isStrict: booleanParam(params, 'safe', false),
  }
}

/** Spells names as the guard compares them. */
export function toAcceptedNames(names: readonly string[]): ReadonlySet<string> {
  const spelled = names.map((name) => name.trim().toLowerCase().replace(/\.$/, ''))
  return new Set(spelled.filter((name) => name !== ''))
}

/** Returns the request for a change of that kind. Call it once the change begins. */
export type BeginChange = (kind: ChangeKind) => ReleaseRequest

/** Parses the guard's parameters of a change that never waits for a trial. */
export function parseGuard(http: ApiRequest, timeoutSeconds: number = 0): BeginChange {
  const options = parseGuardOptions(http.params)
  return (kind) => {
    // The change may wait for longer than an idle connection lasts.
    http.hold(ignore)
    return { ...options, kind, timeoutMs: timeoutSeconds * 1_000, hasLeft: () => http.hasLeft }
  }
}

/** Like `parseGuard`, for a change that may have to wait for its instances. */
export function parseRelease(http: ApiRequest): BeginChange {
  const text = optionalParam(http.params, 'timeout') || String(TIMEOUT_SECONDS)
  if (!/^\d{1,5}$/.test(text)) throw invalid('timeout must be a number of seconds below 100000')
  return parseGuard(http, Number(text))
}

/** Like `apiEndpoint`. A refusal has the risks and the trials in its body. */
export function guardedEndpoint<Route extends keyof Responses, Input, W extends Action>(
  deps: HttpDeps,
  spec: { readonly route: Route } & HttpEndpoint<Input, W, JsonReply<Responses[Route]>>,
): AnyEndpoint {
  const handle = async (input: Input, grant: Grant<W>): Promise<JsonReply<Responses[Route]>> => {
    try {
      return await spec.handle(input, grant)
    } catch (error) {
      if (!(error instanceof RefusalError)) throw error
      throw new DetailedError(error, refusalToJson(deps, grant, error))
    }
  }
  return apiEndpoint<Route, Input, W>({ ...spec, handle })
}

export function refusalToJson(
  deps: HttpDeps,
  grant: Grant<Action>,
  error: RefusalError,
): Omit<ChangeErrorJson, 'code' | 'message'> {
  const trials = error instanceof NotReadyError ? error.trials : []
  return guardToJson(deps, grant, { report: error.report, trials })
}

/** Returns the fields that the guard adds to a response. */
export function guardToJson(
  deps: HttpDeps,
  grant: Grant<Action>,
  { report, trials = [] }: Pick<Released<unknown>, 'report'> & Partial<Released<unknown>>,
): GuardJson {
  return {
    ...(report && risksToJson(report)),
    ...(trials.length > 0 && { trials: trialsToJson(deps, grant, trials) }),
  }
}

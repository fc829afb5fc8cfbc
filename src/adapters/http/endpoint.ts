import type { ApiResponses } from '../../api/routes.ts'
import type { SignInResponses } from '../../api/sign-in.ts'
import type { RequestParams } from '../../core/nacos/params.ts'
import type { Authorizer, Grant } from '../../engine/auth/authorizer.ts'
import type { Credentials } from '../../engine/auth/authenticator.ts'
import type {
  AdminAction,
  ReadOwnAccount,
  PublicAction,
  ReadMetrics,
  Action,
} from '../../engine/auth/actions.ts'
import type { DnsBarrier } from '../../engine/naming/dns-barrier.ts'
import { CairnError } from '../../kernel/errors.ts'
import { credentialsOf } from './credentials.ts'
import type { ApiRequest } from './messages/request.ts'
import type { HttpReply, JsonReply } from './messages/send.ts'
import { open } from './auth-actions.ts'

type Method = 'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

export type HttpResult<Reply = HttpReply> = Reply | Promise<Reply>

/** Defines one HTTP route: how its request is parsed, the action to authorize, and its handler. */
export interface HttpEndpoint<Input, W extends Action, Reply = HttpReply> {
  readonly route: `${Method} /${string}`
  /**
   * Maximum body size in bytes. Defaults to the limit for forms in the naming API (`maxFormBytes`).
   * If set, a request with a long body and an invalid token is rejected before the body is read,
   * unless the endpoint has `delayDenial`.
   */
  readonly bytesMax?: number
  /**
   * If true, the `username` and `password` parameters name the account being managed, not the
   * caller.
   */
  readonly isAboutAccounts?: boolean
  /** Extracts the caller's credentials. Defaults to the conventions of Nacos clients. */
  credentials?(request: ApiRequest): Credentials
  /** Content type of the file that the route returns. Absent if it returns text or JSON. */
  readonly file?: string
  /**
   * If true, the response is not wrapped in the Nacos `{code, message, data}` envelope that the
   * other routes of its API use.
   */
  readonly isBare?: boolean
  /** Checks the body length before the body is read, and throws to reject the request. */
  admit?(bytes: number): void
  parse(request: ApiRequest): Input
  access(input: NoInfer<Input>): W
  handle(input: NoInfer<Input>, grant: Grant<W>): HttpResult<Reply>
  /**
   * Waits before a permission denial is sent, because some clients retry immediately. Resolves to
   * true if the caller gained the permission during the wait.
   */
  delayDenial?(input: NoInfer<Input>, error: unknown): Promise<boolean>
  /** Message that replaces the reason in a permission-denied response. */
  readonly refusal?: string
}

/** A type-erased HTTP endpoint, so that all routes fit in one list. */
export interface AnyEndpoint {
  readonly route: `${Method} /${string}`
  readonly bytesMax: number | undefined
  /**
   * True if the endpoint waits before it sends a permission denial. Its requests are then never
   * denied before the body is read.
   */
  readonly delaysDenial?: boolean
  readonly admit?: ((bytes: number) => void) | undefined
  /**
   * The functions that parse this route's requests. A test runs them, and compares what they read
   * with the declared parameters.
   */
  readonly readers: readonly ((request: ApiRequest) => unknown)[]
  /** Content types of the files that the route may return. */
  readonly files: readonly string[]
  readonly isBare: boolean
  serve(request: ApiRequest, gates: EndpointGates): HttpResult
}

/** The parts of the engine that every request passes. */
interface EndpointGates {
  readonly access: Authorizer
  readonly dnsBarrier: DnsBarrier
}

export function endpoint<Input, W extends Action>(spec: HttpEndpoint<Input, W>): AnyEndpoint {
  const isRead = spec.route.startsWith('GET ')
  return {
    route: spec.route,
    bytesMax: spec.bytesMax,
    admit: spec.admit?.bind(spec),
    delaysDenial: spec.delayDenial !== undefined,
    readers: [spec.parse.bind(spec)],
    files: spec.file === undefined ? [] : [spec.file],
    isBare: spec.isBare === true,
    serve(request, { access, dnsBarrier }) {
      const input = spec.parse(request)
      const credentials =
        spec.credentials?.(request) ?? credentialsOf(request, spec.isAboutAccounts)
      const authorize = (): Grant<W> | Promise<Grant<W>> =>
        access.authorize(
          spec.access(input),
          request.address,
          credentials,
          request.sentAfter,
          request.isAbandoned,
        )
      const isImmediate = spec.delayDenial === undefined && spec.refusal === undefined
      const grant = isImmediate
        ? authorize()
        : authorizeWithDelay(
            authorize,
            async (error) => spec.delayDenial?.(input, error),
            spec.refusal,
          )
      const handle = (granted: Grant<W>): HttpResult => {
        const reply = spec.handle(input, granted)
        return isRead ? reply : dnsBarrier.hold(granted.action, reply)
      }
      return grant instanceof Promise ? grant.then(handle) : handle(grant)
    },
  }
}

export type Responses = ApiResponses & SignInResponses

/** The reply that `src/api` declares for a route. */
export type RouteReply<Route extends keyof Responses> = JsonReply<Responses[Route]>

/**
 * Defines a JSON route of Cairn's own API. The route determines the type of the response. `handle`
 * must declare a parameter, even an unused one, or TypeScript checks it before inferring the route.
 * A route that is a template needs `as const`, or the response is not checked at all.
 */
export function apiEndpoint<Route extends keyof Responses, Input, W extends Action>(
  spec: { readonly route: Route } & HttpEndpoint<Input, W, JsonReply<Responses[Route]>>,
): AnyEndpoint {
  return endpoint(spec)
}

async function authorizeWithDelay<T>(
  authorize: () => T | Promise<T>,
  delay: (error: unknown) => Promise<boolean | undefined>,
  denialMessage: string | undefined,
): Promise<T> {
  try {
    return await authorize()
  } catch (error) {
    if ((await delay(error)) === true) return authorize()
    const isDenied = error instanceof CairnError && error.code === 'permission_denied'
    throw isDenied && denialMessage !== undefined
      ? new CairnError(error.code, denialMessage)
      : error
  }
}

/**
 * Applies `toReply` to a value or to the result of a promise. A plain value is converted
 * synchronously.
 */
export function mapMaybePromise<Outcome, Reply extends HttpReply>(
  outcome: Outcome | Promise<Outcome>,
  toReply: (outcome: Outcome) => Reply,
): HttpResult<Reply> {
  return outcome instanceof Promise ? outcome.then(toReply) : toReply(outcome)
}

/**
 * The path and headers of a request, for handlers of routes without parameters. Parameters are
 * hidden because no test would notice those that are read outside an endpoint's `parse`
 * function.
 */
export type RequestHead = Pick<ApiRequest, 'path' | 'header'>

/**
 * Defines a parameterless GET route about the server itself. By default it needs no authentication.
 */
export function simpleGet(
  path: `/${string}`,
  handle: (request: RequestHead, grant: Grant<ServerAction>) => HttpResult,
  access: () => ServerAction = open,
): AnyEndpoint {
  return endpoint<ApiRequest, ServerAction>({
    route: `GET ${path}`,
    parse: (request) => request,
    access,
    handle,
  })
}

type ServerAction = PublicAction | AdminAction | ReadMetrics | ReadOwnAccount

/** A predicate on the request parameters, and the endpoint that handles matching requests. */
type Variant = readonly [matches: (params: RequestParams) => boolean, answers: AnyEndpoint]

/**
 * Combines several endpoints under one route. The first whose predicate matches the parameters
 * handles the request, or else the fallback.
 */
export function dispatchByParams(
  route: AnyEndpoint['route'],
  variants: readonly Variant[],
  fallback: AnyEndpoint,
  bytesMax?: number,
): AnyEndpoint {
  const all = [...variants.map(([, target]) => target), fallback]
  const choose = ({ params }: ApiRequest): AnyEndpoint => {
    return variants.find(([matches]) => matches(params))?.[1] ?? fallback
  }
  const readAll = (request: ApiRequest, read: (request: ApiRequest) => unknown): void => {
    for (const [matches] of variants) matches(request.params)
    read(request)
  }
  return {
    route,
    bytesMax,
    readers: all
      .flatMap(({ readers }) => readers)
      .map((read) => (request) => readAll(request, read)),
    files: all.flatMap(({ files }) => files),
    isBare: all.some(({ isBare }) => isBare),
    serve: (request, gates) => choose(request).serve(request, gates),
  }
}

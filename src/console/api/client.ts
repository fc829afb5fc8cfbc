import { signal } from '@preact/signals'
import type { GuardJson } from '../../api/risks.ts'
import type { ApiBodies } from '../../api/routes.ts'
import {
  splitRoute,
  type AnyRoute,
  type Params,
  type Responses,
  type StreamRoute,
} from './routes.ts'
import { sessionSecret } from './session.ts'
import { isWrite, watchWrite } from './writes.ts'
import { decodeErrorValues, REASON_HEADER, VALUES_HEADER } from '../../kernel/error-reasons.ts'
import type { Callable, Exact } from '../../api/sent-params.ts'
import { encodeParams } from '../../kernel/encode-params.ts'

/** A failed API request, with the HTTP status and the server's error message. */
export class ApiRequestError extends Error {
  /** The HTTP status, or 0 if no response arrived. */
  readonly status: number
  /** An `ErrorReason`, possibly of another release. */
  readonly reason: string | undefined
  readonly values: readonly string[]
  /** The `code` of an error in the format of Nacos' v2 and v3 APIs. */
  readonly nacosCode: number | undefined
  /** The risks and trials for which the server's guard has refused a change. */
  readonly refusal: GuardJson | undefined

  constructor(status: number, message: string, detail: Partial<ApiRequestError> = {}) {
    super(message)
    this.nacosCode = detail.nacosCode
    this.refusal = detail.refusal
    this.reason = detail.reason
    this.values = detail.values ?? []
    this.status = status
  }
}

/** A write has got no response, so the server may or may not have made the change. */
export class UnansweredWriteError extends ApiRequestError {}

/** Returns true if the server rejected a write because its parameter `expected` did not match. */
export function isStaleWrite(error: unknown): boolean {
  return error instanceof ApiRequestError && error.reason === 'stale_write'
}

/** True once the session has ended, which makes the console prompt for the password. */
export const isSignedOut = signal(false)

let checkSession = async (): Promise<void> => {}

/**
 * Sets the function that runs before a 403 is reported. A browser without a session gets 403, not
 * 401, after somebody has enabled authentication.
 */
export function onPermissionDenied(check: () => Promise<void>): void {
  checkSession = check
}

/** Returns the URL of a route relative to the page, which may be served at the context path. */
export function relativeUrl(route: string): string {
  const isAtContextPath = document.querySelector('meta[name="at-context-path"]') !== null
  return isAtContextPath ? route.replace(/^nacos\//, '') : route
}

/** Builds a URL relative to the page, so that the console works under any proxy path. */
export function buildApiUrl(route: AnyRoute, params: object = {}): string {
  const { path } = splitRoute(route)
  const text = encodeParams(params).toString()
  return text === '' ? path : `${path}?${text}`
}

/** Returns a URL that carries the session secret, for requests that cannot set a header. */
export function authorizedUrl<Route extends StreamRoute, Sent>(
  route: Route,
  params: Exact<Sent, Params<Route>>,
): string {
  return buildApiUrl(route, { ...params, sessionSecret: sessionSecret.value })
}

type RequestOptions = Pick<Init, 'headers' | 'signal'>

/** Sends a request with form-encoded parameters, and returns the parsed, unvalidated response. */
export async function callRoute<
  Route extends Exclude<keyof Responses, keyof ApiBodies>,
  Sent = object,
>(
  route: Callable<Route, Sent, Params<Route>>,
  params?: Exact<Sent, Params<Route>>,
  options: RequestOptions = {},
): Promise<Responses[Route]> {
  return awaitResult(route, params, sendForm(route, params, options))
}

function sendForm(
  route: AnyRoute,
  params: object | undefined,
  options: RequestOptions = {},
): Promise<Response> {
  const { method, path } = splitRoute(route)
  // Some proxies drop the body of a DELETE request.
  return method === 'GET' || method === 'DELETE'
    ? call(buildApiUrl(route, params), { ...options, method })
    : call(path, { ...options, method, body: encodeParams(params) })
}

export async function sendJson<Route extends keyof ApiBodies, Sent = object>(
  route: Route,
  value: ApiBodies[Route],
  query?: Exact<Sent, Params<Route>>,
): Promise<Responses[Route]> {
  const { method } = splitRoute(route)
  const headers = { 'content-type': 'application/json' }
  const body = JSON.stringify(value)
  return awaitResult(route, query, call(buildApiUrl(route, query), { method, headers, body }))
}

/** Uploads a file as a multipart form. */
export async function upload<Route extends Extract<keyof Responses, `POST ${string}`>, Sent>(
  route: Route,
  params: Exact<Sent, Params<Route>>,
  file: File,
): Promise<Responses[Route]> {
  const body = new FormData()
  body.set('file', file)
  return awaitResult(route, params, call(buildApiUrl(route, params), { method: 'POST', body }))
}

/** Rejects with an `ApiRequestError` unless the server has the file. Bypasses caches. */
export async function probeFile(url: string): Promise<void> {
  await (await call(`${url}?at=${Date.now()}`, { method: 'GET' })).text()
}

/** Requests a file and saves it as a browser download. */
export async function download<Route extends StreamRoute, Sent>(
  route: Route,
  params: Exact<Sent, Params<Route>>,
): Promise<void> {
  const response = await sendForm(route, params)
  const disposition = response.headers.get('content-disposition') ?? ''
  const href = URL.createObjectURL(await response.blob())
  const link = document.createElement('a')
  Object.assign(link, { href, download: /filename=(.+)/.exec(disposition)?.[1] ?? '' }).click()
  setTimeout(() => URL.revokeObjectURL(href), REVOKE_DELAY_MS)
}

/** How long a download's object URL stays valid, because the browser may start saving late. */
const REVOKE_DELAY_MS = 60_000

/** How far the server's clock is ahead of the browser's. */
let clockOffsetMs = 0
/**
 * A difference between the server's and the browser's clock is ignored up to this size, because the
 * `Date` header is accurate only to one second.
 */
const CLOCK_TOLERANCE_MS = 2_000
/** Responses slower than this are not used to estimate the clock offset. */
const ROUND_TRIP_MS_MAX = 500

function updateClockOffset({ headers }: Response, sentAt: number): void {
  const now = Date.now()
  if (now - sentAt > ROUND_TRIP_MS_MAX) return
  const ms = Date.parse(headers.get('date') ?? '') - now
  clockOffsetMs = Math.abs(ms) > CLOCK_TOLERANCE_MS ? ms : 0
}

/** Returns the estimated wall-clock time of the server, in ms since the epoch. */
export function serverNow(): number {
  return Date.now() + clockOffsetMs
}

const TRIES_MAX = 3
/**
 * Header that marks a request as coming from the console, even behind a proxy that rewrites the
 * host.
 */
const CONSOLE_HEADER = { 'cairn-console': '1' }

interface Init extends RequestInit {
  readonly headers?: Readonly<Record<string, string>>
}

async function call(url: string, init: Init, tries: number = TRIES_MAX): Promise<Response> {
  const sentAt = Date.now()
  const secret = sessionSecret.peek()
  let response: Response
  try {
    const headers = {
      ...init.headers,
      ...CONSOLE_HEADER,
      'cairn-session': secret ?? '',
    }
    response = await fetch(relativeUrl(url), { credentials: 'same-origin', ...init, headers })
  } catch {
    throw new ApiRequestError(0, '')
  }
  updateClockOffset(response, sentAt)
  if (response.ok) return response
  // The response to a request of an earlier session says nothing about the current one.
  const isOfSession = !url.startsWith('login') && secret === sessionSecret.peek()
  if (isOfSession && response.status === 401) isSignedOut.value = true
  if (isOfSession && response.status === 403 && url !== buildApiUrl('GET /me')) await checkSession()
  const status =
    response.status === 403 && isOfSession && isSignedOut.peek() ? 401 : response.status
  const body = await response.text()
  const { message, nacosCode } = parseErrorBody(body)
  const reason = response.headers.get(REASON_HEADER) ?? undefined
  const values = decodeErrorValues(response.headers.get(VALUES_HEADER))
  // The server has not processed a request that was queued while its process was paused.
  if (tries > 1 && reason === 'late') return call(url, init, tries - 1)
  const isRefusal = reason === 'at_risk' || reason === 'not_ready'
  const refusal: GuardJson | undefined = isRefusal ? JSON.parse(body) : undefined
  throw new ApiRequestError(status, message, { reason, values, nacosCode, refusal })
}

/** Returns the parsed response. Reports a write that is slow, or that gets no response. */
async function awaitResult<Result>(
  route: AnyRoute,
  params: object | undefined,
  request: Promise<Response>,
): Promise<Result> {
  const result = request.then(parseResponse<Result>)
  if (!isWrite(route, params)) return result
  return watchWrite(result).catch((error: unknown) => {
    const isUnanswered = error instanceof ApiRequestError && error.status === 0
    throw isUnanswered ? new UnansweredWriteError(0, '') : error
  })
}

async function parseResponse<Result>(response: Response): Promise<Result> {
  const text = await response.text()
  // The Nacos API responds to some writes with plain text.
  const isJson = response.headers.get('content-type')?.startsWith('application/json') === true
  const result: Result = isJson ? JSON.parse(text) : text
  return result
}

/** Parses the body of an error response in any of the API formats. */
function parseErrorBody(text: string): Pick<ApiRequestError, 'message' | 'nacosCode'> {
  try {
    const { code, message, data }: { code?: unknown; message?: string; data?: unknown } =
      JSON.parse(text)
    return {
      message: typeof data === 'string' && data !== '' ? data : (message ?? text),
      nacosCode: typeof code === 'number' ? code : undefined,
    }
  } catch {
    return { message: text.trim(), nacosCode: undefined }
  }
}

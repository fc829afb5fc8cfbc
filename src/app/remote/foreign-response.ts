import { CairnError } from '../../kernel/errors.ts'
import { asObject, asString, parseJson } from '../../kernel/json.ts'
import { displayUrl } from './server-url.ts'
import type { RawEnvelope, RawMissingRoute } from './nacos-responses.ts'
import type { RemoteResponse } from './http-client.ts'

const CHECK_URL = 'Check the server URL, including its path, and the proxy in front of Cairn'

const ADVICE_BY_STATUS: Readonly<Record<number, string>> = {
  401: 'A proxy requires its own authentication',
  407: 'A proxy requires its own authentication',
  413: 'The request exceeds the body size limit of a proxy',
  502: 'A proxy cannot reach Cairn',
  503: 'A proxy cannot reach Cairn',
  504: 'A proxy timed out waiting for Cairn',
}

/** Routes that always describe a missing resource in JSON. */
const JSON_ROUTES = /\/cairn\/v1\/|\/nacos\/v3\/admin\//

/** The server is Cairn, but its version predates the requested route. */
export class MissingRouteError extends CairnError {
  constructor(path: string) {
    super('not_found', `the server is too old for this command (it has no ${path}); upgrade it`)
  }
}

/** Describes a response that came from a proxy or another site instead of Cairn. */
export function describeForeignResponse(
  status: number,
  url: string | URL,
): Readonly<Record<'message' | 'advice', string>> {
  const message = `the response from ${displayUrl(url)} (HTTP ${status}) is not from Cairn`
  return { message, advice: ADVICE_BY_STATUS[status] ?? CHECK_URL }
}

export function foreignResponseError(status: number, url: string | URL): CairnError {
  const { message, advice } = describeForeignResponse(status, url)
  return new CairnError(status === 413 ? 'too_large' : 'unavailable', `${message}. ${advice}`)
}

/**
 * Throws if a response did not come from the requested Cairn route. Otherwise a proxy's 404 page
 * would be reported as a missing config, and its sign-in page as a successful write. Leaves the
 * body of a successful response unread.
 */
export async function rejectForeignResponse(
  response: RemoteResponse,
  url: string | URL,
): Promise<void> {
  const { status, headers } = response
  // The Nacos v1 API returns a config of type `html` with that content type.
  const isPage = /^text\/html/i.test(headers['content-type'] ?? '') && !('config-type' in headers)
  // Cairn itself responds 504 if a write to its store times out.
  const isProxyTimeout = status === 504 && !(await hasErrorCode(response))
  if (isPage || isProxyTimeout || [401, 407, 502].includes(status)) {
    response.discard()
    throw foreignResponseError(status, url)
  }
  if (status !== 404 || !JSON_ROUTES.test(new URL(url).pathname)) return
  const { code, path } = asObject<RawMissingRoute>(parseJson(await response.text()))
  if (code !== undefined) return
  if (path === undefined) throw foreignResponseError(status, url)
  // Cairn reports the path of an unknown route. An older version may lack a valid route.
  if (asString(path).startsWith('/cairn/v1/')) throw new MissingRouteError(asString(path))
  if (asString(path).startsWith('/nacos/v3/')) return
  throw new CairnError('unavailable', `${displayUrl(url)} does not exist. ${CHECK_URL}`)
}

/** Returns true if the body is JSON with a `code`, as in Cairn's errors. */
async function hasErrorCode(response: RemoteResponse): Promise<boolean> {
  return asObject<RawEnvelope>(parseJson(await response.text())).code !== undefined
}

import { urlPathOf } from './messages/request.ts'

export const NACOS_CONTEXT_PATH = '/nacos'

/** The first path segments of the routes at the server's root. */
const ROOT_SEGMENTS = /^\/(?:assets|cairn|livez|login|metrics|nacos|openapi\.json|readyz)(?:\/|$)/
/** The first path segments of the routes below `/nacos`. */
const NACOS_SEGMENTS = /^\/(?:v[123]|actuator|index\.html|next|prometheus|serverlist)(?:\/|$)/

/**
 * Normalizes a context path to a leading slash and no trailing slash. Returns undefined if the path
 * is invalid or would hide one of the server's routes.
 */
export function parseContextPath(text: string): string | undefined {
  const segments = text.split('/').filter((segment) => segment !== '')
  const path = `/${segments.join('/')}`
  if (path === NACOS_CONTEXT_PATH) return path
  const isValid = segments.every((segment) => /^[\w~-][\w.~-]*$/.test(segment))
  return isValid && !ROOT_SEGMENTS.test(path) ? path : undefined
}

/**
 * Maps a request URL to the URL of its route. The Nacos API is served below `contextPath` as well
 * as `/nacos`. The routes at the root are also served below both paths, so that the console and the
 * CLI work through a proxy that forwards only the context path. `/nacos/nacos/…` is not a route,
 * because it would bypass a proxy's deny rules for the Nacos API.
 */
export function resolveContextPath(url: string, contextPath: string): string {
  // Nearly all requests are for the Nacos API at its usual path.
  if (url.startsWith('/nacos/v')) return url
  const path = urlPathOf(url)
  if (/^\/nacos\/nacos(?:\/|$)/.test(path)) return url
  const queryAt = url.indexOf('?')
  const query = queryAt === -1 ? '' : url.slice(queryAt)
  const prefix = [NACOS_CONTEXT_PATH, contextPath].find((base) => path.startsWith(`${base}/`))
  if (prefix === undefined) {
    const isNacosRoute = contextPath === '/' && NACOS_SEGMENTS.test(path)
    return isNacosRoute ? NACOS_CONTEXT_PATH + path + query : url
  }
  const rest = path.slice(prefix.length)
  return (ROOT_SEGMENTS.test(rest) ? rest : NACOS_CONTEXT_PATH + rest) + query
}

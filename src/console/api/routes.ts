import type { ApiResponses } from '../../api/routes.ts'
import type { SignInResponses } from '../../api/sign-in.ts'

export interface NacosNamespace {
  readonly namespace: string
  readonly namespaceShowName: string
  readonly namespaceDesc: string
}

/**
 * The writes that the console sends to the Nacos API. It does not read their responses. No change
 * of a service or an instance belongs here, because that API has no guard.
 */
type NacosWrite =
  | `${'POST' | 'PUT' | 'DELETE'} /nacos/v3/admin/core/namespace`
  | 'POST /nacos/v3/admin/cs/config'
  | `DELETE /nacos/v3/admin/cs/config${'' | '/beta'}`

/** The response of each route that the console can call. */
export interface Responses extends ApiResponses, SignInResponses, Record<NacosWrite, unknown> {
  'GET /nacos/v3/admin/core/namespace': { readonly data: NacosNamespace }
  /** Lists only the explicitly created namespaces. */
  'GET /nacos/v3/admin/core/namespace/list': { readonly data: readonly NacosNamespace[] }
}

/** The routes that return a file or an event stream. */
export type StreamRoute = 'GET /backup' | 'GET /events' | 'POST /configs/export'

export type AnyRoute = keyof Responses | StreamRoute

/** Returns the method of a route, and its path relative to the page. */
export function splitRoute(route: AnyRoute): { method: string; path: string } {
  const [method = '', path = ''] = route.split(' /')
  return { method, path: /^(?:nacos|login)\b/.test(path) ? path : `cairn/v1/${path}` }
}

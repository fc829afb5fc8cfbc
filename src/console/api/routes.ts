import type { ApiRoutes, PartOfRoutes } from '../../api/routes.ts'
import type { SignInRoutes } from '../../api/sign-in.ts'
import type { ParamName } from '../../core/nacos/param-names.ts'
import type { ParamsIn } from '../../api/sent-params.ts'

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

/** Nacos' routes share one list of parameters. */
type NacosParams = { [Name in ParamName]?: string | number | boolean }

/** The routes that the console can call. */
interface Routes
  extends ApiRoutes, SignInRoutes, Record<NacosWrite, { params: NacosParams; response: unknown }> {
  'GET /nacos/v3/admin/core/namespace': {
    params: { namespaceId: string }
    response: { readonly data: NacosNamespace }
  }
  /** Lists only the explicitly created namespaces. */
  'GET /nacos/v3/admin/core/namespace/list': {
    response: { readonly data: readonly NacosNamespace[] }
  }
}

export type Responses = PartOfRoutes<Routes, 'response'>

/** The parameters of a route. Those that are undefined are omitted. */
export type Params<Route extends AnyRoute> = ParamsIn<Routes[Route]>

/** The routes that return a file or an event stream. */
export type StreamRoute = 'GET /backup' | 'GET /events' | 'POST /configs/export'

export type AnyRoute = keyof Responses | StreamRoute

/** Returns the method of a route, and its path relative to the page. */
export function splitRoute(route: AnyRoute): { method: string; path: string } {
  const [method = '', path = ''] = route.split(' /')
  return { method, path: /^(?:nacos|login)\b/.test(path) ? path : `cairn/v1/${path}` }
}

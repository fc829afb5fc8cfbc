import { ANONYMOUS } from '../../../core/auth/ids.ts'
import type { Account } from '../../../core/auth/state.ts'
import { pageJson } from '../../../core/nacos/encode-config.ts'
import { optionalParam, type RequestParams } from '../../../core/nacos/params.ts'
import { parsePageParams } from '../../../core/nacos/parse-search.ts'
import { slicePage } from '../../../core/config/search.ts'
import { matchesGlob, parseGlob } from '../../../kernel/glob.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { AdminAction } from '../../../engine/auth/actions.ts'
import { endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps } from '../dependencies.ts'
import { errorResultReply, resultReply } from '../messages/send.ts'
import { rawJsonReply, textReply, type HttpReply } from '../messages/send.ts'
import { admin } from '../auth-actions.ts'
import { encodeRows } from '../../../core/nacos/encode-rows.ts'

/** The differences between versions of the Nacos auth API. */
export interface AuthApiVersion {
  /** Path suffix of the paginated list endpoints. */
  readonly listSuffix: '' | '/list'
  /** Builds the response to a successful change. */
  success(message: string): HttpReply
  failure(message: string): HttpReply
  /** The response to creating the first administrator when one already exists. */
  readonly adminExists: HttpReply
  /** Builds a response from `data`, which is already serialized as JSON. */
  data(data: string): HttpReply
}

export const AUTH_V1: AuthApiVersion = {
  listSuffix: '',
  success: (message) => rawJsonReply(JSON.stringify({ code: 200, message: null, data: message })),
  failure: (message) => textReply(`caused: ${message};`, 400),
  adminExists: rawJsonReply('{"code":409,"message":null,"data":"have admin user cannot use it"}'),
  data: (data) => rawJsonReply(data),
}

export const AUTH_V3: AuthApiVersion = {
  listSuffix: '/list',
  success: (message) => resultReply(JSON.stringify(message)),
  // Nacos 3 responds with an empty 200 in this case, as if the request had succeeded.
  failure: (message) => errorResultReply(400, 20002, message),
  adminExists: rawJsonReply('{"code":409,"message":"have admin user cannot use it.","data":null}'),
  data: resultReply,
}

/**
 * Returns all accounts except the built-in anonymous account. It is hidden because user management
 * scripts would delete it as an unknown user.
 */
export function listLoginUsers(
  accounts: HttpDeps['accounts'],
  grant: Grant<AdminAction>,
): readonly Account[] {
  return accounts.list(grant).filter(({ name }) => name !== ANONYMOUS)
}

/** Returns an endpoint that responds with one page of the rows that `rowsOf` selects. */
export function listEndpoint(
  path: `/${string}`,
  version: AuthApiVersion,
  rowsOf: (params: RequestParams, grant: Grant<AdminAction>) => readonly object[],
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}${version.listSuffix}`,
    isAboutAccounts: true,
    parse: ({ params }) => params,
    access: admin,
    handle(params, grant) {
      const page = parsePageParams(params, 100)
      const { total, items } = slicePage(rowsOf(params, grant), page)
      const rows = encodeRows(items, (row) => JSON.stringify(row))
      return version.data(pageJson(total, page, rows))
    },
  })
}

/**
 * Returns a filter for the `username` or `role` parameter. An empty value matches everything. With
 * `search=blur`, `*` is a wildcard; otherwise the match is exact.
 */
export function nameFilter(
  params: RequestParams,
  name: 'username' | 'role',
): (text: string) => boolean {
  const value = optionalParam(params, name)
  if (value === '') return () => true
  if (optionalParam(params, 'search') !== 'blur') return (text) => text === value
  const pattern = parseGlob(value)
  return (text) => matchesGlob(text, pattern)
}

/** Returns the `GET …/search` endpoint, which lists the names that contain a substring. */
export function searchEndpoint(
  path: `/${string}`,
  version: AuthApiVersion,
  param: 'username' | 'role',
  namesOf: (grant: Grant<AdminAction>) => readonly string[],
): AnyEndpoint {
  return endpoint({
    route: `GET ${path}/search`,
    isAboutAccounts: true,
    parse: ({ params }) => optionalParam(params, param),
    access: admin,
    handle(part, grant) {
      const matches = [...new Set(namesOf(grant))].filter((name) => name.includes(part))
      return version.data(JSON.stringify(matches))
    },
  })
}

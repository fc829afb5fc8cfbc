import type { Me } from '../../../api/administration.ts'
import { ANONYMOUS } from '../../../core/auth/ids.ts'
import { splitConsoleToken } from '../../../core/auth/tokens.ts'
import { optionalParam } from '../../../core/nacos/params.ts'
import { parseServiceRef } from '../../../core/nacos/parse-service.ts'
import type { Grant } from '../../../engine/auth/authorizer.ts'
import type { ReadOwnAccount } from '../../../engine/auth/actions.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { SESSION_COOKIE, sessionTokenOf } from '../credentials.ts'
import { apiEndpoint, endpoint, type AnyEndpoint } from '../endpoint.ts'
import type { HttpDeps, SingleSignOn } from '../dependencies.ts'
import { CAIRN_ERRORS } from '../errors.ts'
import type { ApiRequest } from '../messages/request.ts'
import type { HttpReply } from '../messages/send.ts'
import { readsOwnAccount, open } from '../auth-actions.ts'
import { EMPTY_JSON_REPLY, jsonReply } from './json-replies.ts'
import { isExternal } from '../../../core/auth/external-users.ts'
import { exactly } from './exact-fields.ts'

/**
 * Returns the endpoints that start, renew and end a browser session. The session token is stored in
 * an HttpOnly cookie. The cookie has no `Path`, so behind a proxy it applies only below this
 * server's path. If the sign-in request has `session=console`, the token is split between the
 * cookie and the response body. This is because browsers send a cookie to every port of a host (RFC
 * 6265 §8.5).
 */
export function signInEndpoints(deps: HttpDeps): readonly AnyEndpoint[] {
  const signIn = apiEndpoint({
    route: 'POST /login',
    isAboutAccounts: true,
    parse: ({ params, agent, isSecure }) => ({
      username: optionalParam(params, 'username'),
      password: optionalParam(params, 'password'),
      isConsole: optionalParam(params, 'session') === 'console',
      ticket: optionalParam(params, 'ticket'),
      query: optionalParam(params, 'query'),
      program: agent,
      isSecure,
    }),
    access: open,
    async handle(input, { address, client }) {
      const { username, password, ticket, query, program, isSecure } = input
      const isSso = ticket !== ''
      const isConsole = isSso || input.isConsole
      const { token, ttlMs } = isSso
        ? await requireSso(deps).finish(ticket, query, address)
        : await deps.sessions
            .login(username, password, client, isConsole ? 'console' : 'browser')
            .catch(rewordDenial)
      // Signing in requires a valid password even if authentication is disabled.
      if (token === undefined) throw invalidCredentials()
      const credentials = { token, username: '', password: '', program, front: 'http' } as const
      const grant = await deps.access.authorize(readsOwnAccount(), address, credentials)
      void deps.audit.log(grant, 'signed_in', isSso ? 'sso' : 'password', 'done')
      const me = await describeCaller(deps, grant)
      if (!isConsole) return withCookie(jsonReply(me), token, isSecure)
      const [value, secret] = splitConsoleToken(token)
      const session = { secret, expiresInMs: ttlMs }
      return withCookie(jsonReply({ ...me, session }), value, isSecure)
    },
  })
  const renew = apiEndpoint({
    route: 'PUT /login',
    parse: parseSessionRequest,
    access: open,
    async handle({ token, isSecure }, { client }) {
      const renewed = await deps.sessions.renew(token, client)
      const [value] = splitConsoleToken(renewed.token ?? '')
      return withCookie(jsonReply({ expiresInMs: renewed.ttlMs }), value, isSecure)
    },
  })
  const signOut = endpoint({
    route: 'DELETE /login',
    parse: parseSessionRequest,
    access: open,
    async handle({ token, isSecure }) {
      const reply = await deps.sessions.logout(token).then(() => EMPTY_JSON_REPLY, signOutFailure)
      // Keep an empty cookie, so that other windows learn that they must sign in again.
      return withCookie(reply, '', isSecure)
    },
  })
  return [signIn, renew, signOut, beginSsoEndpoint(deps)]
}

function beginSsoEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'POST /login/sso',
    parse: ({ params }) => optionalParam(params, 'returnTo'),
    access: open,
    async handle(returnTo, { address }) {
      const sso = requireSso(deps)
      // A page at another address would not find its ticket again.
      if (returnTo !== sso.consoleUrl)
        throw invalid(`single sign-on returns only to ${sso.consoleUrl} (http.console_url)`)
      return jsonReply(await sso.begin(address))
    },
  })
}

function requireSso({ sso }: HttpDeps): SingleSignOn {
  if (sso !== undefined) return sso
  throw invalid('single sign-on is not configured on this server: see oidc.issuer')
}

function parseSessionRequest(request: ApiRequest): { token: string; isSecure: boolean } {
  return { token: sessionTokenOf(request) ?? '', isSecure: request.isSecure }
}

/**
 * Returns the error response for a session that could not be revoked. The browser drops its token
 * regardless.
 */
function signOutFailure(error: unknown): HttpReply {
  if (!(error instanceof CairnError)) throw error
  const warning = 'this browser is signed out, but the session could not be revoked on the server'
  return CAIRN_ERRORS.toReply(new CairnError(error.code, `${warning}: ${error.message}`))
}

function rewordDenial(error: unknown): never {
  const isDenial = error instanceof CairnError && error.code === 'permission_denied'
  throw isDenial ? invalidCredentials() : error
}

function invalidCredentials(): CairnError {
  return new CairnError('permission_denied', 'incorrect user name or password')
}

function withCookie<Reply extends HttpReply>(
  reply: Reply,
  value: string,
  isSecure: boolean,
): Reply {
  const secure = isSecure ? '; Secure' : ''
  const cookie = `${SESSION_COOKIE}=${value}; HttpOnly; SameSite=Strict${secure}`
  return { ...reply, headers: { 'set-cookie': cookie } }
}

/** Returns the endpoint that describes the current user, their permissions and this server. */
export function meEndpoint(deps: HttpDeps): AnyEndpoint {
  return apiEndpoint({
    route: 'GET /me',
    parse: ({ params }) => ({
      ref: optionalParam(params, 'serviceName') === '' ? undefined : parseServiceRef(params),
    }),
    access: readsOwnAccount,
    async handle({ ref }, grant) {
      const me = await describeCaller(deps, grant)
      if (ref === undefined) return jsonReply(me)
      const mayReadService = grant.may({ verb: 'read', subject: 'naming', ...ref })
      return jsonReply({ ...me, mayReadService })
    },
  })
}

async function describeCaller(deps: HttpDeps, grant: Grant<ReadOwnAccount>): Promise<Me> {
  const { zone, address, port } = deps.dns()
  return exactly({
    name: grant.account === ANONYMOUS ? null : grant.account,
    isOpen: deps.accounts.isOpen,
    isAdmin: grant.isAdmin,
    seesAllServices: deps.namespaceList.seesAllServices(grant),
    namespaces: await deps.namespaceList.list(grant),
    version: grant.isUnprivileged ? null : deps.version,
    server: deps.selfAddress(),
    members: deps.cluster.members().length,
    canSave: deps.canWrite(),
    zone,
    dns: { address, port },
    hasGrpc: deps.hasGrpc,
    clientAddress: grant.address,
    mayReadRecords: grant.mayAccessSomeRecords('read'),
    mayWriteRecords: grant.mayAccessSomeRecords('write'),
    maySeeCallers: deps.nameUses.maySeeAddresses(grant),
    ...(deps.sso !== undefined && { ssoUrl: deps.sso.consoleUrl }),
    ...(isExternal(deps.accounts.find(grant.account)) && { sso: true }),
  })
}

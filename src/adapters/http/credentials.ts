import { joinConsoleToken } from '../../core/auth/tokens.ts'
import type { Credentials } from '../../engine/auth/authenticator.ts'
import type { ApiRequest } from './messages/request.ts'

const BEARER = 'Bearer '

/** Name of the browser session cookie. Its value is an access token. */
export const SESSION_COOKIE = 'cairn'

/**
 * Extracts a request's credentials. A token may be in the `Authorization: Bearer` header, or in the
 * `accessToken` parameter or header. Without a token, uses the user name and password, which the
 * Node.js client sends with each request. The session cookie comes last, because browsers always
 * send it. Non-bearer `Authorization` values are ignored, because the old web console sends JSON
 * there alongside the token.
 */
export function credentialsOf(request: ApiRequest, isTokenOnly: boolean = false): Credentials {
  const authorization = request.header('authorization')
  const token = authorization.startsWith(BEARER) ? authorization.slice(BEARER.length) : ''
  const { params, agent: program } = request
  const front = 'http'
  const accessToken = token || (params.get('accessToken') ?? request.header('accesstoken'))
  const username = isTokenOnly ? '' : (params.get('username') ?? request.header('username'))
  if (accessToken === '' && username === '') {
    const cookie = sessionTokenOf(request)
    const hasSession = cookie !== undefined
    const hasAccessKey = Boolean(request.header('spas-accesskey') || params.get('ak'))
    return {
      program,
      front,
      token: cookie ?? '',
      username: '',
      password: '',
      hasSession,
      hasAccessKey,
    }
  }
  if (accessToken !== '') return { program, front, token: accessToken, username: '', password: '' }
  const password = params.get('password') ?? request.header('password')
  return { program, front, token: '', username, password }
}

/**
 * Extracts credentials, also accepting HTTP Basic authentication for tools that support nothing
 * else. Other routes ignore Basic, since it may be meant for a reverse proxy.
 */
export function basicCredentials(request: ApiRequest): Credentials {
  const [, encoded = ''] = /^Basic +([\w+/=]+)$/i.exec(request.header('authorization')) ?? []
  if (encoded === '') return credentialsOf(request)
  const [username = '', ...password] = Buffer.from(encoded, 'base64').toString().split(':')
  return {
    program: request.agent,
    front: 'http',
    token: '',
    username,
    password: password.join(':'),
  }
}

/**
 * Returns a browser's access token, or undefined if there is no session cookie. The token has two
 * parts: the cookie and a secret in the `cairn-session` header. Event streams and download links
 * cannot set headers, so they send the secret in the `sessionSecret` parameter.
 */
export function sessionTokenOf(request: ApiRequest): string | undefined {
  const cookie = sessionCookieOf(request.header('cookie'))
  if (cookie === undefined) return undefined
  const secret = request.header('cairn-session') || request.params.get('sessionSecret')
  return joinConsoleToken(cookie, secret ?? '')
}

/**
 * Returns the session cookie's value, which is empty after sign-out, or undefined if there is no
 * such cookie.
 */
function sessionCookieOf(header: string): string | undefined {
  if (header === '') return undefined
  const pairs = header.split(';').map((pair) => pair.trim())
  return pairs
    .find((pair) => pair.startsWith(`${SESSION_COOKIE}=`))
    ?.slice(SESSION_COOKIE.length + 1)
}

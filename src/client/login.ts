import { parseJsonObject } from '../core/nacos/json.ts'
import { toError } from '../kernel/errors.ts'
import type { TokenProvider } from './token-provider.ts'
import { NacosError } from './errors.ts'
import { sendNacosRequest, type NacosHttpResponse } from './http.ts'
import { RequestTimeout, untilAborted } from './timeouts.ts'
import type { ClientSettings } from './options.ts'
import type { NacosServerAddress } from './servers.ts'
import type { ClientRuntime } from './runtime.ts'

/**
 * A request was rejected because the login had failed, not for lack of a permission. The code is
 * `DENIED` if the server refused the login, and `UNREACHABLE` if the login got no verdict.
 */
export class LoginError extends NacosError {}

/** The login paths to try in order: that of Nacos 3, then those of earlier versions. */
export const LOGIN_PATHS: readonly string[] = [
  '/v3/auth/user/login',
  '/v1/auth/users/login',
  '/v1/auth/login',
]
/**
 * If a login request gets one of these HTTP statuses, the server does not support that login path,
 * and the next path is tried.
 */
export const UNSUPPORTED_STATUSES: ReadonlySet<number> = new Set([404, 405, 410, 501])
/**
 * The minimum time between login attempts. It applies after a failed login, and when the server
 * denies a request made with a new token.
 */
const RELOGIN_DELAY_MS = 5_000
/** A token is renewed when this fraction of its lifetime remains. */
const RENEW_FRACTION = 0.1

interface Token {
  readonly text: string | undefined
  readonly since: number
  readonly until: number
  /** The reason why the login failed, if it did. */
  readonly failure?: Error
}

/**
 * Logs in with a user name and password and renews the token before it expires. A failed login is
 * not an error by itself, because the server may not require one. If a request is then denied, its
 * error includes the login failure.
 */
export class PasswordLogin implements TokenProvider {
  readonly #settings: ClientSettings
  readonly #runtime: ClientRuntime
  #token: Token = { text: undefined, since: 0, until: 0 }
  #pendingLogin: Promise<Token> | undefined

  constructor(settings: ClientSettings, runtime: ClientRuntime) {
    this.#settings = settings
    this.#runtime = runtime
  }

  async run<T>(
    server: NacosServerAddress,
    signal: AbortSignal,
    request: (token: string | undefined) => Promise<T>,
  ): Promise<T> {
    const { login, key } = this.#settings
    if (login === undefined) return request(key)
    const token = await this.#get(server, signal)
    try {
      return await request(token.text)
    } catch (error) {
      if (!isDenied(error)) throw error
      const isNew = this.#runtime.now() - token.since < RELOGIN_DELAY_MS
      if (isNew || token.text === undefined) throw this.#explain(error, token)
    }
    // An older token was rejected, perhaps because the server restarted or the user was changed.
    if (this.#token === token) this.#token = { ...token, until: 0 }
    const renewed = await this.#get(server, signal)
    try {
      return await request(renewed.text)
    } catch (error) {
      throw isDenied(error) ? this.#explain(error, renewed) : error
    }
  }

  async #get(server: NacosServerAddress, signal: AbortSignal): Promise<Token> {
    if (this.#runtime.now() < this.#token.until) return this.#token
    // All requests share one login, which continues even if one of them is aborted.
    this.#pendingLogin ??= this.#logIn(server).then((token) => {
      this.#pendingLogin = undefined
      return (this.#token = token)
    })
    return untilAborted(this.#pendingLogin, signal)
  }

  /** Logs in and returns the token. Never rejects, because a failure is recorded in the result. */
  async #logIn(server: NacosServerAddress): Promise<Token> {
    const { timeout } = this.#settings
    const onTimeout = (): Error => new Error(`no response within ${timeout / 1_000} s`)
    try {
      const requestTimeout = new RequestTimeout(this.#runtime, timeout, onTimeout)
      return await requestTimeout.run((signal) => this.#requestToken(server, signal))
    } catch (error) {
      const failure = toError(error)
      const since = this.#runtime.now()
      return { text: undefined, since, until: since + RELOGIN_DELAY_MS, failure }
    }
  }

  async #requestToken(server: NacosServerAddress, signal: AbortSignal): Promise<Token> {
    const { login, httpTls } = this.#settings
    let response: NacosHttpResponse | undefined
    for (const path of LOGIN_PATHS) {
      const request = { method: 'POST', path, form: { ...login } } as const
      response = await sendNacosRequest(server, request, httpTls, signal)
      if (!UNSUPPORTED_STATUSES.has(response.status)) break
    }
    const fields = parseJsonObject(response?.text ?? '')
    const text = fields?.get('accessToken')
    if (typeof text !== 'string') {
      // A rate limit says nothing about this password: other clients' failures can cause it.
      const isOutage = [429, 502, 503, 504].includes(response?.status ?? 0)
      throw new NacosError(
        isOutage ? 'UNREACHABLE' : 'DENIED',
        describeLoginFailure(response?.status),
      )
    }
    const seconds = Number(fields?.get('tokenTtl')) || 60
    const since = this.#runtime.now()
    return { text, since, until: since + seconds * 1_000 * (1 - RENEW_FRACTION) }
  }

  #explain(error: NacosError, { failure }: Token): NacosError {
    const user = `user ${this.#settings.login?.username}`
    const details = { server: error.server, cause: failure ?? error }
    // After a failed login the server reports only an unknown user, so report the login failure
    // instead.
    if (failure === undefined) return new NacosError('DENIED', `${user}: ${error.message}`, details)
    // Applications give up on `DENIED`, so that code needs a login that the server has refused.
    const code = isDenied(failure) ? 'DENIED' : 'UNREACHABLE'
    return new LoginError(code, `${user} cannot log in: ${failure.message}`, details)
  }
}

export function describeLoginFailure(status: number | undefined): string {
  // Nacos 3.0 responds to a wrong password with an internal error.
  if (status === 500) return 'incorrect password, or an error in the server (HTTP 500)'
  const isWrong = status === 401 || status === 403
  const reason = isWrong ? 'incorrect user name or password' : 'the login was rejected'
  return `${reason} (HTTP ${status})`
}

export function isDenied(error: unknown): error is NacosError {
  return error instanceof NacosError && error.code === 'DENIED'
}

// The authorization code flow of OpenID Connect. The browser keeps a random ticket, from which the
// state, the nonce and the PKCE verifier are derived. So any member can finish a sign-in, and a
// code is useless without the ticket, which appears in no URL.
import { createHmac, randomBytes } from 'node:crypto'
import * as oidc from 'openid-client'
import type { VerifiedClaims } from '../../core/auth/external-users.ts'
import type { EngineClock } from '../../engine/ports.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'

const TIMEOUT_SECONDS = 8
/** How long the provider's metadata and keys, and the client secret, are reused. */
const DISCOVERY_TTL_MS = 60_000
const RETRY_MS = 1_000
const REASON_LENGTH_MAX = 200
/** Node's advice for an unknown CA, which names a flag that `cairn` does not have. */
const NODE_CA_ADVICE = /;[^;]*--use-system-ca.*/

export interface RelyingPartyOptions {
  readonly issuer: string
  readonly clientId: string
  readonly readSecret: () => string
  readonly scopes: readonly string[]
  readonly redirectUri: string
  /** The claims that are requested from UserInfo if the ID token lacks one. */
  readonly claims: readonly string[]
  /** True if `email_verified` matters. Okta, for example, sends it only in UserInfo. */
  readonly checksEmail: boolean
  readonly clock: Pick<EngineClock, 'now'>
}

export interface SignIn {
  readonly claims: VerifiedClaims
  /** Why UserInfo could not be read, if only `email_verified` was wanted from it. */
  readonly emailCheckFailure?: string
}

export class RelyingParty {
  readonly #options: RelyingPartyOptions
  #discovery: Promise<oidc.Configuration> | undefined
  #staleAt = 0

  constructor(options: RelyingPartyOptions) {
    this.#options = options
  }

  /** Returns the provider's sign-in URL and the ticket for `finish`. Throws `unavailable`. */
  async begin(): Promise<{ readonly url: string; readonly ticket: string }> {
    const { redirectUri, scopes } = this.#options
    const ticket = randomBytes(32).toString('base64url')
    const url = oidc.buildAuthorizationUrl(await this.#configuration(), {
      redirect_uri: redirectUri,
      scope: [...new Set(['openid', ...scopes])].join(' '),
      state: derive(ticket, 'state'),
      nonce: derive(ticket, 'nonce'),
      code_challenge: await oidc.calculatePKCECodeChallenge(derive(ticket, 'verifier')),
      code_challenge_method: 'S256',
    })
    return { url: url.href, ticket }
  }

  /** Redeems the code in the `query` with which the provider has sent the browser back. */
  async finish(ticket: string, query: string): Promise<SignIn> {
    const configuration = await this.#configuration()
    const url = new URL(this.#options.redirectUri)
    url.search = query
    try {
      const tokens = await oidc.authorizationCodeGrant(configuration, url, {
        expectedState: derive(ticket, 'state'),
        expectedNonce: derive(ticket, 'nonce'),
        pkceCodeVerifier: derive(ticket, 'verifier'),
      })
      const claims = tokens.claims()
      if (claims === undefined) throw new Error('the provider sent no ID token')
      return await this.#completeClaims(configuration, tokens.access_token, claims)
    } catch (error) {
      const message = `the sign-in with ${this.#options.issuer} failed: ${describeError(error)}`
      throw new CairnError('permission_denied', message)
    }
  }

  /**
   * Adds the claims that the ID token lacks from UserInfo. Without a user's name or groups, the
   * sign-in cannot go on. `email_verified` is different, because many providers never send it.
   */
  async #completeClaims(
    configuration: oidc.Configuration,
    accessToken: string,
    claims: VerifiedClaims,
  ): Promise<SignIn> {
    const lacksRequired = this.#options.claims.some((name) => claims[name] === undefined)
    const lacksVerified = this.#options.checksEmail && claims['email_verified'] === undefined
    const hasUserInfo = configuration.serverMetadata().userinfo_endpoint !== undefined
    if (!hasUserInfo || !(lacksRequired || lacksVerified)) return { claims }
    try {
      const userInfo = await oidc.fetchUserInfo(configuration, accessToken, claims.sub)
      // The ID token takes precedence, except that either source can mark the address as
      // unverified.
      const isUnverified = String(userInfo['email_verified']) === 'false'
      return { claims: { ...userInfo, ...claims, ...(isUnverified && { email_verified: false }) } }
    } catch (error) {
      const failure = `UserInfo failed: ${describeUserInfoError(error)}`
      if (lacksRequired) throw new CairnError('unavailable', failure)
      return { claims, emailCheckFailure: failure }
    }
  }

  #configuration(): Promise<oidc.Configuration> {
    if (this.#discovery === undefined || this.#options.clock.now() >= this.#staleAt)
      this.#discovery = this.#discover()
    return this.#discovery
  }

  async #discover(): Promise<oidc.Configuration> {
    const { issuer, clientId, readSecret, clock } = this.#options
    this.#staleAt = clock.now() + DISCOVERY_TTL_MS
    // The settings allow http only on loopback.
    // oxlint-disable-next-line typescript/no-deprecated
    const insecure = issuer.startsWith('http:') ? [oidc.allowInsecureRequests] : []
    try {
      const authentication = basicAuthentication(clientId, readSecret())
      return await oidc.discovery(new URL(issuer), clientId, undefined, authentication, {
        timeout: TIMEOUT_SECONDS,
        execute: [oidc.enableNonRepudiationChecks, ...insecure],
      })
    } catch (error) {
      this.#staleAt = clock.now() + RETRY_MS
      throw new CairnError('unavailable', `cannot use ${issuer}: ${describeError(error)}`)
    }
  }
}

/**
 * Returns `client_secret_basic`. The library's version also escapes `-`, `_`, `.` and `~`, which
 * fails with providers that do not decode the credentials, such as Glewlwyd.
 */
function basicAuthentication(clientId: string, secret: string): oidc.ClientAuth {
  const credentials = btoa(`${encodeURIComponent(clientId)}:${encodeURIComponent(secret)}`)
  return (_server, _client, _body, headers) => headers.set('authorization', `Basic ${credentials}`)
}

function derive(ticket: string, purpose: string): string {
  return createHmac('sha256', ticket).update(purpose).digest('base64url')
}

/** UserInfo takes the user's access token, so a refusal says nothing about Cairn's credentials. */
function describeUserInfoError(error: unknown): string {
  const isRefused = error instanceof oidc.WWWAuthenticateChallengeError
  return isRefused ? 'the provider refused the access token' : describeError(error)
}

/** Returns the most specific reason in an error. It contains no code or token. */
function describeError(error: unknown): string {
  if (error instanceof oidc.ResponseBodyError || error instanceof oidc.AuthorizationResponseError)
    return `the provider responded ${error.error.slice(0, REASON_LENGTH_MAX)}`
  if (error instanceof oidc.WWWAuthenticateChallengeError)
    return 'the provider refused Cairn: check oidc.client_id and oidc.client_secret_file'
  const cause = error instanceof Error && error.cause instanceof Error ? error.cause : error
  const reason = (errorMessage(cause) || errorMessage(error)).slice(0, REASON_LENGTH_MAX)
  return reason.replace(NODE_CA_ADVICE, '; for a private CA, set NODE_EXTRA_CA_CERTS on the server')
}

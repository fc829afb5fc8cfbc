import type { Me, SsoStartResponse } from './administration.ts'

/** The JSON response of each sign-in route. These routes are at the root, not below `/cairn/v1`. */
export interface SignInResponses {
  'POST /login': Me & { readonly session?: SessionResponse }
  'PUT /login': SessionResponse
  'DELETE /login': unknown
  'POST /login/sso': SsoStartResponse
}

/** The part of a login or renewal response that describes the session. */
export interface SessionResponse {
  /**
   * The secret that must accompany the session cookie. Present after a login, but not after a
   * renewal.
   */
  readonly secret?: string
  readonly expiresInMs: number
}

import type { Me, SsoStartResponse } from './administration.ts'
import type { PartOfRoutes } from './routes.ts'

/** The sign-in routes, in the form of `ApiRoutes`. They are at the root, not below `/cairn/v1`. */
export interface SignInRoutes {
  'POST /login': {
    params: {
      username?: string
      password?: string
      session?: 'console'
      ticket?: string
      query?: string
    }
    response: Me & { readonly session?: SessionResponse }
  }
  'PUT /login': { response: SessionResponse }
  'DELETE /login': { response: unknown }
  'POST /login/sso': { params: { returnTo?: string }; response: SsoStartResponse }
}

export type SignInResponses = PartOfRoutes<SignInRoutes, 'response'>

/** The part of a login or renewal response that describes the session. */
export interface SessionResponse {
  /**
   * The secret that must accompany the session cookie. Present after a login, but not after a
   * renewal.
   */
  readonly secret?: string
  readonly expiresInMs: number
}

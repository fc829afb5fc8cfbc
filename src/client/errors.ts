/**
 * The reason why a call failed.
 *
 * `UNREACHABLE`: no server could be reached.
 * `TIMEOUT`: the call took too long.
 * `DENIED`: the server denied access to this user.
 * `INVALID`: an argument or option is invalid.
 * `NO_INSTANCE`: the service has no available instance.
 * `CLOSED`: the client was closed.
 */
export type NacosErrorCode =
  | 'UNREACHABLE'
  | 'TIMEOUT'
  | 'DENIED'
  | 'INVALID'
  | 'NO_INSTANCE'
  | 'CLOSED'

export interface NacosErrorDetails {
  /** The server involved in the error, as `host:port`. */
  readonly server?: string | undefined
  /** The underlying error, such as a socket error. */
  readonly cause?: unknown
}

/**
 * The error with which client calls fail. An aborted call fails with its signal's reason instead.
 */
export class NacosError extends Error {
  readonly code: NacosErrorCode
  /** The server involved in the error, as `host:port`. */
  readonly server: string | undefined

  constructor(code: NacosErrorCode, message: string, { server, cause }: NacosErrorDetails = {}) {
    super(message, cause === undefined ? undefined : { cause })
    this.name = 'NacosError'
    this.code = code
    this.server = server
  }
}

/** Returns true if the server has refused a request, which has therefore changed nothing. */
export function isRejection(error: unknown): boolean {
  return error instanceof NacosError && (error.code === 'DENIED' || error.code === 'INVALID')
}

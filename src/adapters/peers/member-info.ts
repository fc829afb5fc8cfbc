import { asObject, parseJson } from '../../kernel/json.ts'

/**
 * The information that a member sends to its peers on connecting and whenever it changes. Only the
 * version and the port are required, so that a member can name a peer that is too old for it.
 */
export interface PeerInfo {
  readonly version: string
  /** The abbreviated Git commit, if the build knows it. */
  readonly commit?: string | undefined
  /** The member's HTTP API port, or 0 if it is not listening yet. */
  readonly http: number
  /** The member's `FEATURE_LEVEL`. */
  readonly features?: number | undefined
  /** A random number that identifies the member's process. */
  readonly process?: number
  /** True if the member cannot follow the durable store, and so must be sent no clients. */
  readonly isOutdated?: boolean
}

const VERSION_MAX = 50
const COMMIT = /^[\da-f]{7,64}$/

export function encodePeerInfo(info: PeerInfo): Buffer {
  return Buffer.from(JSON.stringify(info))
}

/**
 * Decodes a peer's info, or returns undefined if it is invalid. Unknown fields from later versions
 * are ignored.
 */
export function decodePeerInfo(bytes: Buffer): PeerInfo | undefined {
  const { version, http, commit, features, process, isOutdated } = asObject(
    parseJson(bytes.toString('utf8')),
  )
  const isPort = typeof http === 'number' && Number.isInteger(http) && http >= 0 && http <= 65_535
  if (typeof version !== 'string' || version.length > VERSION_MAX || !isPort) return undefined
  return {
    version,
    http,
    ...(typeof commit === 'string' && COMMIT.test(commit) ? { commit } : {}),
    ...(typeof features === 'number' ? { features } : {}),
    ...(typeof process === 'number' ? { process } : {}),
    ...(isOutdated === true ? { isOutdated } : {}),
  }
}

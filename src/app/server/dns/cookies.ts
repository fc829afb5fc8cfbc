import { randomBytes } from 'node:crypto'
import { RATE_TABLE_BYTES } from '../../../core/dns/rrl/rate-limiter.ts'
import { parseCookieSecret } from '../../../core/dns/cookie/cookies.ts'
import type { DnsWorkerPoolOptions } from '../../../adapters/dns/worker-pool.ts'
import type { Settings } from '../../settings/settings.ts'

type RateLimitData = DnsWorkerPoolOptions['shared']['gate']

/**
 * Builds the response rate limiting and cookie configuration for the DNS workers, which share one
 * rate table.
 */
export function createRateLimitData(
  { dns }: Settings,
  secrets: readonly Uint8Array[],
): RateLimitData {
  const seeds = randomBytes(8)
  return {
    settings: {
      rate: {
        perSecond: dns.rrlPerSecond,
        slip: dns.rrlSlip,
        seed: [seeds.readInt32LE(0), seeds.readInt32LE(4)],
      },
      // `NetworkFollower` supplies them.
      exempt: [],
      badCookie: dns.badCookie,
    },
    secrets,
    table: new SharedArrayBuffer(RATE_TABLE_BYTES),
  }
}

const SECRET_BYTES = 16

/** Holds the DNS cookie secrets, which come from the settings or are generated randomly. */
export class CookieSecrets {
  #current: readonly Uint8Array[]

  constructor(settings: Settings) {
    this.#current = loadSecrets(settings)
  }

  get current(): readonly Uint8Array[] {
    return this.#current
  }

  /**
   * Reloads the cookie secrets and returns those now valid. If the new list has only one secret,
   * the previous first secret is appended, so that cookies already issued stay valid for their
   * one-hour lifetime (RFC 9018 §5).
   */
  rotate(settings: Settings): readonly Uint8Array[] {
    const next = loadSecrets(settings)
    const [previous] = this.#current
    const [first] = next
    const isSingle = next.length === 1 && previous !== undefined && first !== undefined
    if (isSingle && Buffer.compare(first, previous) !== 0) next.push(previous)
    this.#current = next
    return next
  }
}

function loadSecrets({ dns }: Settings): Uint8Array[] {
  const configured = dns.cookieSecrets
    .map(parseCookieSecret)
    .filter((secret) => secret !== undefined)
  return configured.length > 0 ? configured : [Uint8Array.from(randomBytes(SECRET_BYTES))]
}

import { get as getHttp } from 'node:http'
import { get as getHttps } from 'node:https'
import type { EtcdTls } from './channel.ts'
import { ETCD_DEADLINE_MS } from './client.ts'

/** etcd's metrics take about 150 kB. */
const METRICS_LENGTH_MAX = 4 * 2 ** 20
const QUOTA = /^etcd_server_quota_backend_bytes (\S+)\n/m

/** How long a quota is cached. It changes only when etcd restarts. */
const CACHE_TTL_MS = 60_000

/** Caches the quota of each etcd member. */
export class QuotaCache {
  readonly #entries = new Map<string, { readonly bytes?: number; readonly at: number }>()

  /** Returns the quota in bytes. If the metrics are unavailable, returns the last known value. */
  async read(url: string, tls: EtcdTls): Promise<number | undefined> {
    const cached = this.#entries.get(url)
    const at = performance.now()
    if (cached !== undefined && at - cached.at < CACHE_TTL_MS) return cached.bytes
    const bytes = (await readQuota(url, tls)) ?? cached?.bytes
    this.#entries.set(url, bytes === undefined ? { at } : { bytes, at })
    return bytes
  }
}

/**
 * Reads an etcd member's quota in bytes from its metrics, because the status has no quota before
 * etcd 3.6. Returns undefined if the metrics are unavailable.
 */
function readQuota(url: string, tls: EtcdTls): Promise<number | undefined> {
  const get = url.startsWith('https:') ? getHttps : getHttp
  const options = { ...tls, agent: false, signal: AbortSignal.timeout(ETCD_DEADLINE_MS) }
  const { promise, resolve } = Promise.withResolvers<number | undefined>()
  let text = ''
  const request = get(new URL('/metrics', url), options, (response) => {
    response.setEncoding('utf8').on('data', (chunk: string) => {
      text += chunk
      if (text.length > METRICS_LENGTH_MAX) request.destroy()
    })
  })
  request.on('error', () => undefined)
  request.on('close', () => {
    const bytes = Number(QUOTA.exec(text)?.[1])
    resolve(bytes > 0 ? bytes : undefined)
  })
  return promise
}

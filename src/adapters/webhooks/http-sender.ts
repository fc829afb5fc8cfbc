import { Resolver } from 'node:dns/promises'
import type { RequestOptions } from 'node:http'
import { isIP } from 'node:net'
import type { WebhookResponse } from '../../core/notify/webhook-response.ts'
import type { WebhookRequest } from '../../core/notify/request.ts'
import type { Webhooks } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'

// An `import` would also load a second HTTP client.
const http = process.getBuiltinModule('node:http')
const https = process.getBuiltinModule('node:https')

/** Timeout for a whole webhook request, including name resolution and connecting. */
const TIMEOUT_MS = 10_000
/** Timeout for one DNS query for a webhook's host name. */
const RESOLVE_MS = 2_000
/** Maximum size of the status line and headers in a webhook's response. */
const HEAD_BYTES_MAX = 16_384
/** Maximum size of a webhook's response body. The rest is not read. */
const BODY_BYTES_MAX = 16_384

/** Returns the reason why the server may not connect to an address, or undefined if it may. */
export type WebhookEgressCheck = (
  address: string,
  networks: readonly string[],
) => string | undefined

/** Sends webhook notifications over HTTP, each on a new connection. */
export class HttpWebhookSender implements Webhooks {
  readonly sender: string
  readonly #checkEgress: WebhookEgressCheck
  /**
   * Queries DNS directly. `getaddrinfo` uses the thread pool, where slow lookups would block file
   * I/O.
   */
  readonly #resolver = new Resolver({ timeout: RESOLVE_MS, tries: 2 })

  constructor(sender: string, checkEgress: WebhookEgressCheck) {
    this.sender = sender
    this.#checkEgress = checkEgress
  }

  async post(request: WebhookRequest, networks: readonly string[]): Promise<WebhookResponse> {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    try {
      const { hostname } = new URL(request.url)
      const host = hostname.replaceAll(/^\[|\]$/g, '')
      const address = await this.#lookUp(host)
      if (address === undefined) return { status: 0, text: `cannot resolve ${host}` }
      // The name is resolved for every request, and the resolved address is checked.
      const denial = this.#checkEgress(address, networks)
      if (denial !== undefined) return { status: 0, text: `${address}: ${denial}` }
      return await send(request, address, signal)
    } catch (error) {
      const text = signal.aborted ? 'no response within 10 s' : errorMessage(error)
      return { status: 0, text: text || 'connection failed' }
    }
  }

  async #lookUp(host: string): Promise<string | undefined> {
    if (isIP(host) !== 0) return host
    // `localhost` is never resolved through DNS (RFC 6761).
    if (host === 'localhost') return '127.0.0.1'
    const [v4, v6] = await Promise.allSettled([
      this.#resolver.resolve4(host),
      this.#resolver.resolve6(host),
    ])
    const address = v4.status === 'fulfilled' ? v4.value[0] : undefined
    return address ?? (v6.status === 'fulfilled' ? v6.value[0] : undefined)
  }
}

/**
 * Posts a webhook request to `address` without following redirects. Rejects if no response arrives.
 */
function send(
  { url: text, headers, body }: WebhookRequest,
  address: string,
  signal: AbortSignal,
): Promise<WebhookResponse> {
  const url = new URL(text)
  const isEncrypted = url.protocol === 'https:'
  const host = url.hostname
  const options: RequestOptions = {
    method: 'POST',
    host: address,
    port: url.port || (isEncrypted ? 443 : 80),
    path: `${url.pathname}${url.search}`,
    headers: { ...headers, Host: url.host, 'Content-Length': Buffer.byteLength(body) },
    agent: false,
    maxHeaderSize: HEAD_BYTES_MAX,
    signal,
    ...(url.username === '' ? {} : { auth: basicAuthOf(url) }),
  }
  const { promise, resolve, reject } = Promise.withResolvers<WebhookResponse>()
  const outgoing = isEncrypted
    ? https.request({
        ...options,
        ...(isIP(address) && address !== host ? { servername: host } : {}),
      })
    : http.request(options)
  let hasResponse = false
  // Uses `on`, so that errors after the response are handled too.
  outgoing.on('error', (error) => {
    if (!hasResponse) reject(error)
  })
  // Node emits `upgrade` instead of `response` for status 101, so the request would otherwise hang.
  outgoing.once('upgrade', ({ statusCode = 0 }, socket) => {
    resolve({ status: statusCode, text: '' })
    socket.destroy()
  })
  outgoing.once('response', (response) => {
    hasResponse = true
    let received = ''
    const finish = (): void => {
      const retryAfterMs = parseRetryAfter(response.headers['retry-after'])
      resolve({ status: response.statusCode ?? 0, text: received, retryAfterMs })
      outgoing.destroy()
    }
    response.setEncoding('utf8')
    response.on('data', (chunk: string) => {
      received += chunk
      if (received.length >= BODY_BYTES_MAX) finish()
    })
    response.once('end', finish)
    // The status has arrived, so it counts even if the body is truncated.
    response.on('error', finish).once('close', finish)
  })
  outgoing.end(body)
  return promise
}

/**
 * Converts a `Retry-After` header, in seconds or as a date (RFC 9110 §10.2.3), to a delay in ms.
 * Returns undefined if the header is invalid or the time has passed.
 */
function parseRetryAfter(header = ''): number | undefined {
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - Date.now()
  return ms > 0 ? ms : undefined
}

function basicAuthOf({ username, password }: URL): string {
  return `${decodeURIComponent(username)}:${decodeURIComponent(password)}`
}

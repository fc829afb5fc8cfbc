import { once } from 'node:events'
import type { RequestOptions } from 'node:http'
import type { TcpNetConnectOpts } from 'node:net'
import type { WebhookResponse } from '../../core/notify/webhook-response.ts'
import type { WebhookRequest } from '../../core/notify/request.ts'
import type { Webhooks } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { fixedLookup, type HostResolver } from '../resolver/host-resolver.ts'

// An `import` would also load a second HTTP client.
const http = process.getBuiltinModule('node:http')
const https = process.getBuiltinModule('node:https')

/** Timeout for a whole webhook request, including name resolution and connecting. */
const TIMEOUT_MS = 10_000
/** Time that each address of a host name, except the last, has to accept the connection. */
const ATTEMPT_MS = 2_000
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
  readonly #resolver: Pick<HostResolver, 'resolve'>

  constructor(
    sender: string,
    checkEgress: WebhookEgressCheck,
    resolver: Pick<HostResolver, 'resolve'>,
  ) {
    this.sender = sender
    this.#checkEgress = checkEgress
    this.#resolver = resolver
  }

  async post(request: WebhookRequest, networks: readonly string[]): Promise<WebhookResponse> {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    try {
      const host = hostOf(new URL(request.url))
      const timedOut = once(signal, 'abort').then(() => [])
      // The name is resolved for every request, and each resolved address is checked.
      const candidates = await Promise.race([this.#resolver.resolve(host), timedOut])
      if (candidates.length === 0) return { status: 0, text: `cannot resolve ${host}` }
      const denials = candidates.map((address) => this.#checkEgress(address, networks))
      const addresses = candidates.filter((_, index) => denials[index] === undefined)
      if (addresses.length === 0) return { status: 0, text: `${candidates[0]}: ${denials[0]}` }
      return await send(request, addresses, signal)
    } catch (error) {
      const cause: unknown = error instanceof AggregateError ? error.errors[0] : error
      const text = signal.aborted ? 'no response within 10 s' : errorMessage(cause)
      return { status: 0, text: text || 'connection failed' }
    }
  }
}

function hostOf({ hostname }: URL): string {
  return hostname.replaceAll(/^\[|\]$/g, '')
}

/**
 * Posts a webhook request to the first of `addresses` that accepts the connection, without
 * following redirects. Rejects if no response arrives.
 */
function send(
  { url: text, headers, body }: WebhookRequest,
  addresses: readonly string[],
  signal: AbortSignal,
): Promise<WebhookResponse> {
  const url = new URL(text)
  const isEncrypted = url.protocol === 'https:'
  const options: RequestOptions &
    Pick<TcpNetConnectOpts, 'autoSelectFamily' | 'autoSelectFamilyAttemptTimeout'> = {
    method: 'POST',
    host: hostOf(url),
    lookup: fixedLookup(addresses),
    autoSelectFamily: true,
    autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
    port: url.port || (isEncrypted ? 443 : 80),
    path: `${url.pathname}${url.search}`,
    headers: { ...headers, Host: url.host, 'Content-Length': Buffer.byteLength(body) },
    agent: false,
    maxHeaderSize: HEAD_BYTES_MAX,
    signal,
    ...(url.username === '' ? {} : { auth: basicAuthOf(url) }),
  }
  const { promise, resolve, reject } = Promise.withResolvers<WebhookResponse>()
  const outgoing = (isEncrypted ? https : http).request(options)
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

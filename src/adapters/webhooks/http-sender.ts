import { once } from 'node:events'
import type { ClientRequest, OutgoingHttpHeaders, RequestOptions } from 'node:http'
import { isIP, type Socket, type TcpNetConnectOpts } from 'node:net'
import { connect } from 'node:tls'
import type { WebhookTransport } from '../../core/notify/webhook.ts'
import type { WebhookResponse } from '../../core/notify/webhook-response.ts'
import type { WebhookRequest } from '../../core/notify/request.ts'
import type { Webhooks } from '../../engine/ports.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { fixedLookup, type HostResolver } from '../resolver/host-resolver.ts'
import { basicAuthOf, openTunnel, proxyHeaders } from './http-proxy.ts'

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

/** Time allowed for resolving a target behind a proxy. An intranet may drop such DNS queries. */
const PROXIED_RESOLVE_MS = 4_000
/** A proxy may be in any network that is not blocked for all outgoing connections. */
const ALL_NETWORKS: readonly string[] = ['0.0.0.0/0', '::/0']

type ConnectionOptions = RequestOptions &
  Pick<TcpNetConnectOpts, 'autoSelectFamily' | 'autoSelectFamilyAttemptTimeout'>

interface PostOptions extends RequestOptions {
  readonly path: string
  readonly headers: OutgoingHttpHeaders
  readonly ca?: string
  readonly allowPartialTrustChain?: boolean
}

/** A host name has no address, or its lookup timed out. */
class ResolveError extends Error {}

/** Returns the reason why the server may not connect to an address, or undefined if it may. */
export type WebhookEgressCheck = (
  address: string,
  networks: readonly string[],
) => string | undefined

/** Sends webhook notifications over HTTP, each on a new connection. */
export class HttpWebhookSender implements Webhooks {
  readonly sender: string
  readonly consoleUrl: string | undefined
  readonly #checkEgress: WebhookEgressCheck
  readonly #resolver: Pick<HostResolver, 'resolve'>

  constructor(
    sender: string,
    checkEgress: WebhookEgressCheck,
    resolver: Pick<HostResolver, 'resolve'>,
    consoleUrl?: string,
  ) {
    this.consoleUrl = consoleUrl
    this.sender = sender
    this.#checkEgress = checkEgress
    this.#resolver = resolver
  }

  async post(
    request: WebhookRequest,
    networks: readonly string[],
    transport: WebhookTransport = {},
  ): Promise<WebhookResponse> {
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    try {
      const url = new URL(request.url)
      const { proxy = '', ca = '' } = transport
      const trust = ca === '' ? {} : { ca, allowPartialTrustChain: true }
      const options = { ...requestOptions(request, url), ...trust, signal }
      if (proxy !== '') {
        await this.#checkProxiedTarget(url, networks, transport)
        const proxyUrl = new URL(proxy)
        const connection = await this.#connectionTo(proxyUrl, ALL_NETWORKS, signal)
        return await sendThroughProxy(url, options, request.body, proxyUrl, connection)
      }
      const connection = await this.#connectionTo(url, networks, signal)
      const client = url.protocol === 'https:' ? https : http
      return await send(client.request({ ...options, ...connection }), request.body)
    } catch (error) {
      const cause: unknown = error instanceof AggregateError ? error.errors[0] : error
      const isTimeout = signal.aborted && !(error instanceof ResolveError)
      const text = isTimeout ? 'no response within 10 s' : errorMessage(cause)
      return { status: 0, text: text || 'connection failed' }
    }
  }

  /**
   * Returns the options for connecting to the first allowed address of a URL's host that accepts
   * the connection. The name is resolved for every request. Throws if no address is allowed.
   */
  async #connectionTo(
    url: URL,
    networks: readonly string[],
    signal: AbortSignal,
  ): Promise<ConnectionOptions> {
    const host = hostOf(url)
    const candidates = await this.#resolve(host, signal)
    if (candidates.length === 0) throw new ResolveError(`cannot resolve ${host}`)
    const denials = candidates.map((address) => this.#checkEgress(address, networks))
    const addresses = candidates.filter((_, index) => denials[index] === undefined)
    if (addresses.length === 0) throw new Error(`${candidates[0]}: ${denials[0]}`)
    return {
      host,
      port: url.port || (url.protocol === 'https:' ? 443 : 80),
      lookup: fixedLookup(addresses),
      autoSelectFamily: true,
      autoSelectFamilyAttemptTimeout: ATTEMPT_MS,
      agent: false,
      maxHeaderSize: HEAD_BYTES_MAX,
      signal,
    }
  }

  /**
   * Throws unless every address of the target is allowed. The proxy receives the host name, which
   * its own rules usually match, and may connect to any of the addresses.
   */
  async #checkProxiedTarget(
    url: URL,
    networks: readonly string[],
    { proxyResolves = false }: WebhookTransport,
  ): Promise<void> {
    const host = hostOf(url)
    const addresses = await this.#resolve(host, AbortSignal.timeout(PROXIED_RESOLVE_MS))
    if (addresses.length === 0 && !proxyResolves) {
      const advice = 'if only the proxy can resolve it, set proxy_resolves = true'
      throw new Error(`cannot resolve ${host} to check its addresses; ${advice}`)
    }
    for (const address of addresses) {
      const denial = this.#checkEgress(address, networks)
      if (denial !== undefined) throw new Error(`${address}: ${denial}`)
    }
  }

  /** Resolves a host name. Returns no addresses if `signal` aborts first. */
  #resolve(host: string, signal: AbortSignal): Promise<readonly string[]> {
    if (signal.aborted) return Promise.resolve([])
    return Promise.race([this.#resolver.resolve(host), once(signal, 'abort').then(() => [])])
  }
}

function hostOf({ hostname }: URL): string {
  return hostname.replaceAll(/^\[|\]$/g, '')
}

/** Returns the options of a webhook request that do not depend on how it is connected. */
function requestOptions({ headers, body }: WebhookRequest, url: URL): PostOptions {
  return {
    method: 'POST',
    path: `${url.pathname}${url.search}`,
    headers: { ...headers, Host: url.host, 'Content-Length': Buffer.byteLength(body) },
    maxHeaderSize: HEAD_BYTES_MAX,
    ...(url.username === '' ? {} : { auth: basicAuthOf(url) }),
  }
}

/** Sends an HTTP request in absolute form (RFC 9112 §3.2.2), or an HTTPS request in a tunnel. */
async function sendThroughProxy(
  url: URL,
  options: PostOptions,
  body: string,
  proxy: URL,
  connection: ConnectionOptions,
): Promise<WebhookResponse> {
  if (url.protocol === 'http:') {
    const path = url.origin + options.path
    const headers = { ...options.headers, ...proxyHeaders(proxy) }
    return send(http.request({ ...options, ...connection, path, headers }), body)
  }
  const socket = await openTunnel(url, proxy, connection)
  const host = hostOf(url)
  // SNI must not contain an IP address (RFC 6066 §3).
  const identity = { host, ...(isIP(host) === 0 ? { servername: host } : {}) }
  const trust = { ca: options.ca, allowPartialTrustChain: options.allowPartialTrustChain }
  try {
    const createConnection = (): Socket => connect({ ...identity, ...trust, socket })
    return await send(https.request({ ...options, createConnection }), body)
  } finally {
    socket.destroy()
  }
}

/** Sends a request's body, without following redirects. Rejects if no response arrives. */
function send(outgoing: ClientRequest, body: string): Promise<WebhookResponse> {
  const { promise, resolve, reject } = Promise.withResolvers<WebhookResponse>()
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

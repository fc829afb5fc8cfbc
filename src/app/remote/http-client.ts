/**
 * The HTTP client of the commands. It has the redirects and timeouts of `fetch`, which takes as
 * long to load and compile as the rest of a short command takes to run.
 */
import http, { type ClientRequest, type IncomingHttpHeaders, type IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { CairnError, toError } from '../../kernel/errors.ts'
import { asObject } from '../../kernel/json.ts'

const CONNECT_TIMEOUT_MS = 10_000
/** The longest silence before or during a response. */
const IDLE_TIMEOUT_MS = 300_000
const REDIRECTS_MAX = 20
const REDIRECT_STATUSES: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])

/** The error code of a connection that was not established in time. No request was sent. */
export const CONNECT_TIMEOUT = 'CONNECT_TIMEOUT'
/** The error code of a connection that the server closed in good order, but without a response. */
export const CONNECTION_CLOSED = 'CONNECTION_CLOSED'

export interface RemoteRequest {
  readonly method?: string
  /** The names are in lower case. */
  readonly headers?: Readonly<Record<string, string>>
  readonly body?: string | Uint8Array | URLSearchParams | undefined
  readonly signal?: AbortSignal | null
  readonly redirect?: 'manual'
  /** Gets each part of the response's body as it arrives. */
  readonly onChunk?: (chunk: Buffer) => void
  /** True for a write that a `late` refusal can leave half done, and that would then conflict. */
  readonly isUnrepeatable?: boolean
  /**
   * A probe opens its own connection, because the server may just have closed an idle one. Its
   * signal limits the time to connect.
   */
  readonly isProbe?: true
  /**
   * After a silence of `ms`, the request fails unless `url` responds within `ms` too. A fixed
   * timeout cannot tell a frozen server from one that is preparing a large response.
   */
  readonly liveness?: { readonly url: URL; readonly ms: number }
}

export class RemoteResponse {
  readonly url: URL
  readonly status: number
  readonly headers: IncomingHttpHeaders
  readonly #message: IncomingMessage
  readonly #onChunk: RemoteRequest['onChunk']
  #bytes: Promise<Uint8Array> | undefined

  constructor(url: URL, message: IncomingMessage, onChunk?: RemoteRequest['onChunk']) {
    this.#onChunk = onChunk
    this.url = url
    this.status = message.statusCode ?? 0
    this.headers = message.headers
    this.#message = message
  }

  get ok(): boolean {
    return this.status >= 200 && this.status < 300
  }

  /** Returns the chunks of the body. Until then, the response does not keep the process alive. */
  stream(): AsyncIterable<Buffer> {
    this.#message.socket.ref()
    return this.#message
  }

  /** Returns the whole body. May be called repeatedly. */
  bytes(): Promise<Uint8Array> {
    const pass = (chunk: Buffer): Buffer => {
      this.#onChunk?.(chunk)
      return chunk
    }
    this.#bytes ??= Array.fromAsync(this.stream(), pass).then((chunks) => Buffer.concat(chunks))
    return this.#bytes
  }

  async text(): Promise<string> {
    return new TextDecoder().decode(await this.bytes())
  }

  discard(): void {
    this.#message.destroy()
  }
}

/** Sends a request and follows redirects. Rejects with an I/O error or the signal's reason. */
export async function sendHttp(url: URL, init: RemoteRequest): Promise<RemoteResponse> {
  let target = url
  let request = init
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const response = new RemoteResponse(target, await exchange(target, request), init.onChunk)
    const { status, headers } = response
    const isFollowed = REDIRECT_STATUSES.has(status) && init.redirect !== 'manual'
    if (!isFollowed || headers.location === undefined) return response
    response.discard()
    const next = new URL(headers.location, target)
    request = redirectRequest(request, status, next.origin === target.origin)
    target = next
  }
  throw new Error('redirect count exceeded')
}

/** Returns the request that follows a redirect (RFC 9110 §15.4). No key goes to another origin. */
function redirectRequest(
  init: RemoteRequest,
  status: number,
  isSameOrigin: boolean,
): RemoteRequest {
  const headers = { ...init.headers }
  if (!isSameOrigin) delete headers['authorization']
  const becomesGet = status === 303 || (status < 303 && init.method === 'POST')
  if (!becomesGet) return { ...init, headers }
  delete headers['content-type']
  return { ...init, headers, method: 'GET', body: undefined }
}

async function exchange(url: URL, init: RemoteRequest): Promise<IncomingMessage> {
  const { method = 'GET', body, signal, isProbe } = init
  const transport = url.protocol === 'https:' ? await import('node:https') : http
  // The global agent's options have the proxy of `NODE_USE_ENV_PROXY`.
  const { options } = asObject(transport.globalAgent)
  const agent = isProbe && new transport.Agent({ ...asObject(options), keepAlive: false })
  signal?.throwIfAborted()
  const isForm = body instanceof URLSearchParams
  const content = isForm ? body.toString() : body
  const headers = {
    accept: '*/*',
    'accept-encoding': 'identity',
    'user-agent': 'cairn',
    ...(isForm && { 'content-type': 'application/x-www-form-urlencoded;charset=UTF-8' }),
    ...(content !== undefined && { 'content-length': Buffer.byteLength(content) }),
    ...init.headers,
  }
  return new Promise((resolve, reject) => {
    const request = transport.request(url, { method, headers, agent, timeout: IDLE_TIMEOUT_MS })
    let stream: ClientRequest | IncomingMessage = request
    const fail = (error: Error): void => {
      reject(error)
      stream.destroy(error)
    }
    const abort = (): void => fail(toError(signal?.reason))
    const timer = setTimeout(
      () => fail(codedError(CONNECT_TIMEOUT, 'the connection timed out')),
      isProbe ? IDLE_TIMEOUT_MS : CONNECT_TIMEOUT_MS,
    )
    signal?.addEventListener('abort', abort)
    onConnected(request, (socket) => {
      clearTimeout(timer)
      watchSilence(request, socket, init, fail)
      request.end(content)
    })
    request.on('response', (message) => {
      stream = message
      message.socket.unref()
      resolve(message)
    })
    request.on('error', (error) => {
      const isClosed = error.message === 'socket hang up'
      reject(isClosed ? codedError(CONNECTION_CLOSED, 'other side closed') : error)
    })
    request.on('close', () => {
      clearTimeout(timer)
      signal?.removeEventListener('abort', abort)
    })
  })
}

/** Calls `fail` if the server is silent for too long, before or during the response. */
function watchSilence(
  request: ClientRequest,
  socket: Socket,
  { liveness }: RemoteRequest,
  fail: (error: Error) => void,
): void {
  const stepMs = liveness?.ms ?? IDLE_TIMEOUT_MS
  const done = new AbortController()
  let silentMs = 0
  let bytesRead = socket.bytesRead
  // If a slow reader of the body has paused the socket, the server is not at fault.
  const isSilent = (): boolean => socket.bytesRead === bytesRead && !socket.isPaused()
  const judge = async (): Promise<void> => {
    silentMs = (isSilent() ? silentMs : 0) + stepMs
    bytesRead = socket.bytesRead
    if (isSilent() && silentMs >= IDLE_TIMEOUT_MS) return fail(new Error('the response timed out'))
    const isFrozen = isSilent() && liveness && !(await responds(liveness, done.signal))
    if (done.signal.aborted) return
    if (isFrozen && isSilent()) {
      fail(
        new CairnError('unavailable', `the server has not responded for ${(2 * stepMs) / 1_000} s`),
      )
    } else socket.setTimeout(stepMs)
  }
  const onIdle = (): void => void judge()
  socket.setTimeout(stepMs).on('timeout', onIdle)
  request.once('close', () => {
    socket.off('timeout', onIdle)
    done.abort()
  })
}

/** Returns true if a server reacts in any way. A server that is stopping refuses the connection. */
async function responds(
  { url, ms }: NonNullable<RemoteRequest['liveness']>,
  done: AbortSignal,
): Promise<boolean> {
  const timeout = AbortSignal.timeout(ms)
  const signal = AbortSignal.any([done, timeout])
  const message = await exchange(url, { signal, isProbe: true }).catch(() => undefined)
  message?.destroy()
  return message !== undefined || !timeout.aborted
}

/** Calls `send` after the handshakes. An earlier write would turn a TLS error into `EPROTO`. */
function onConnected(request: ClientRequest, send: (socket: Socket) => void): void {
  request.once('socket', (socket) => {
    const event = 'encrypted' in socket ? 'secureConnect' : 'connect'
    if (socket.connecting) socket.once(event, () => send(socket))
    else send(socket)
  })
}

function codedError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code })
}

// Single requests on the peer port: one line of JSON in each direction, over TLS with its own ALPN
// name. Unlike members' connections, they are open to hosts without a member's certificate, so the
// handler decides what each caller may ask.
import type { X509Certificate } from 'node:crypto'
import { connect, type ConnectionOptions, type TLSSocket } from 'node:tls'
import { CairnError, ERROR_CODES, errorMessage, systemErrorCode } from '../../kernel/errors.ts'
import { asObject, asString, parseJson, type JsonObject } from '../../kernel/json.ts'

export const REQUEST_PROTOCOL = 'cairn-requests/1'

const REQUEST_BYTES_MAX = 4_096
/** Time allowed for sending a request after the handshake, and for connecting. */
const REQUEST_MS = 3_000
/** Time allowed for a whole exchange. Admitting a member takes several etcd calls. */
const EXCHANGE_MS = 30_000
/**
 * Maximum number of open requests from one address, and in total. Callers with and without a
 * trusted certificate have separate totals, so strangers cannot displace members.
 */
const PER_ADDRESS_MAX = 4
const OPEN_MAX = 32

export interface RequestSender {
  readonly address: string
  /** The certificate whose private key the caller has proved to hold, if any. */
  readonly certificate: X509Certificate | undefined
  /** True if `certificate` is valid and signed by a trusted CA. */
  readonly isTrusted: boolean
}

/** Returns the reply to a request. The caller receives the message of a thrown `CairnError`. */
export type RequestHandler = (request: JsonObject, caller: RequestSender) => Promise<JsonObject>

/** Answers the requests on connections that have negotiated `REQUEST_PROTOCOL`. */
export class RequestServer {
  handler: RequestHandler | undefined
  readonly #open = new Map<TLSSocket, RequestSender>()

  /** Takes over a connection. Returns false if too many are open. */
  accept(socket: TLSSocket): boolean {
    const { remoteAddress: address = '', authorized: isTrusted } = socket
    const rivals = [...this.#open.values()].filter((other) => other.isTrusted === isTrusted)
    const own = rivals.filter((other) => other.address === address)
    if (rivals.length >= OPEN_MAX || own.length >= PER_ADDRESS_MAX) return false
    const caller = { address, isTrusted, certificate: socket.getPeerX509Certificate() }
    const deadline = setTimeout(() => socket.destroy(), EXCHANGE_MS).unref()
    this.#open.set(socket, caller)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => {
      clearTimeout(deadline)
      this.#open.delete(socket)
    })
    void this.#answer(socket, caller)
    return true
  }

  close(): void {
    for (const socket of this.#open.keys()) socket.destroy()
  }

  async #answer(socket: TLSSocket, caller: RequestSender): Promise<void> {
    const deadline = setTimeout(() => socket.destroy(), REQUEST_MS).unref()
    const request = await readMessage(socket, REQUEST_BYTES_MAX).catch(() => undefined)
    clearTimeout(deadline)
    if (request === undefined) return void socket.destroy()
    let reply: JsonObject
    try {
      if (this.handler === undefined) {
        throw new CairnError('unavailable', 'the server is starting, or has an etcd of its own')
      }
      reply = await this.handler(request, caller)
    } catch (error) {
      const code = error instanceof CairnError ? error.code : 'unavailable'
      reply = { error: { code, message: errorMessage(error) } }
    }
    socket.end(`${JSON.stringify(reply)}\n`, () => socket.destroy())
  }
}

/**
 * Sends one request and returns the reply. Throws the server's error, `unauthenticated` if the
 * server's certificate is not accepted, or `unavailable` if there is no reply.
 */
export async function sendRequest(
  target: ConnectionOptions & { readonly host: string; readonly port: number },
  request: JsonObject,
  replyBytesMax: number,
): Promise<JsonObject> {
  const socket = connect({ ...target, minVersion: 'TLSv1.3', ALPNProtocols: [REQUEST_PROTOCOL] })
  const giveUp = (): void => void socket.destroy(new Error('the connection timed out'))
  let deadline = setTimeout(giveUp, REQUEST_MS)
  // Nothing is sent before the server's certificate is verified.
  socket.once('secureConnect', () => {
    clearTimeout(deadline)
    deadline = setTimeout(giveUp, EXCHANGE_MS)
    socket.write(`${JSON.stringify(request)}\n`)
  })
  let reply: JsonObject
  try {
    reply = await readMessage(socket, replyBytesMax)
  } catch (error) {
    const isImpostor = target.rejectUnauthorized !== false && Boolean(socket.authorizationError)
    const message = `${target.host}, port ${target.port}: ${reasonOf(error)}`
    throw new CairnError(isImpostor ? 'unauthenticated' : 'unavailable', message)
  } finally {
    clearTimeout(deadline)
    socket.destroy()
  }
  if (reply['error'] === undefined) return reply
  const { code, message } = asObject(reply['error'])
  // The text may come from a server that is not verified yet, and is printed to a terminal.
  const text = asString(message).replaceAll(/\p{Cc}/gu, ' ')
  throw new CairnError(ERROR_CODES.find((known) => known === code) ?? 'unavailable', text)
}

function reasonOf(error: unknown): string {
  const code = systemErrorCode(error)
  if (code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL') {
    return 'this is no peer port of Cairn'
  }
  const isPlain =
    code === 'ERR_SSL_WRONG_VERSION_NUMBER' || code === 'ERR_SSL_PACKET_LENGTH_TOO_LONG'
  return isPlain ? 'this is no peer port, because it does not use TLS' : errorMessage(error)
}

/** Reads one line of JSON and discards whatever follows it. */
function readMessage(socket: TLSSocket, bytesMax: number): Promise<JsonObject> {
  const { promise, resolve, reject } = Promise.withResolvers<JsonObject>()
  const chunks: Buffer[] = []
  let bytes = 0
  const onData = (chunk: Buffer): void => {
    bytes += chunk.length
    if (bytes > bytesMax) return void socket.destroy(new Error('the message is too long'))
    const end = chunk.indexOf('\n')
    chunks.push(end < 0 ? chunk : chunk.subarray(0, end))
    if (end < 0) return
    socket.off('data', onData).pause()
    resolve(asObject(parseJson(Buffer.concat(chunks).toString('utf8'))))
  }
  socket.on('data', onData)
  socket.on('error', reject)
  socket.once('close', () => reject(new Error('the connection was closed')))
  return promise
}

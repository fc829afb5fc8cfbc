import type { Socket } from 'node:net'
import type { EngineClock, Telemetry } from '../../engine/ports.ts'
import { millis } from '../../kernel/brand.ts'
import { parseProxyHeader, type ProxiedClient } from './proxy-header.ts'
import { ProxyNetworks } from './proxy-networks.ts'

/** Time allowed for the whole header, however it is split into packets. */
const HEADER_MS = millis(5_000)
/** Minimum interval between two log events about rejected connections. */
const LOG_INTERVAL_MS = 60_000

export interface ProxyProtocolOptions {
  /** The name of the setting that lists `networks`, for the log. */
  readonly setting: string
  /** The addresses and networks of the proxies. */
  readonly networks: readonly string[]
  /** Maximum number of connections awaiting their header. At the limit, the oldest is closed. */
  readonly pendingMax: number
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly telemetry: Pick<Telemetry, 'event'>
}

/**
 * Reads the PROXY protocol header that precedes TLS and HTTP on connections from TCP proxies. A
 * listed proxy must send the header. If the header were optional, a proxy that omits it would seem
 * to work while letting its clients claim any address.
 */
export class ProxyProtocolReader implements Disposable {
  readonly #options: ProxyProtocolOptions
  readonly #proxies: ProxyNetworks
  /** Connections awaiting their header, oldest first. */
  readonly #pending = new Set<Socket>()
  #loggedAt = -Infinity

  constructor(options: ProxyProtocolOptions) {
    this.#options = options
    this.#proxies = new ProxyNetworks(options.networks)
  }

  /**
   * Calls `serve` once the socket's `remoteAddress` and `remotePort` are the client's, which is
   * immediately if the peer is not a listed proxy. Closes the socket if its header is invalid.
   */
  accept(socket: Socket, serve: () => void): void {
    if (!this.#proxies.has(socket.remoteAddress ?? '')) return serve()
    const [oldest] = this.#pending
    if (oldest !== undefined && this.#pending.size >= this.#options.pendingMax) {
      this.#reject(oldest, 'too many connections are waiting to send a PROXY header')
    }
    this.#pending.add(socket)
    this.#readHeader(socket, serve)
  }

  /** Closes the connections that await their header, so that shutdown does not wait for them. */
  [Symbol.dispose](): void {
    for (const socket of this.#pending) socket.destroy()
  }

  #readHeader(socket: Socket, serve: () => void): void {
    const timer = this.#options.clock.after(HEADER_MS, () => {
      this.#reject(socket, `no PROXY header arrived within ${HEADER_MS / 1_000} s`)
    })
    let received: Buffer = Buffer.alloc(0)
    // TCP health checks close the connection without sending anything.
    const onEnd = (): void => void socket.destroy()
    const finish = (): void => {
      timer[Symbol.dispose]()
      this.#pending.delete(socket)
      socket.off('readable', onReadable).off('end', onEnd).off('close', finish)
    }
    const onReadable = (): void => {
      const chunk: unknown = socket.read()
      if (!(chunk instanceof Buffer)) return
      received = Buffer.concat([received, chunk])
      const header = parseProxyHeader(received)
      if (header.kind === 'incomplete') return
      if (header.kind === 'invalid') return this.#reject(socket, header.reason)
      finish()
      if (received.length > header.length) socket.unshift(received.subarray(header.length))
      if (header.client !== undefined) setPeer(socket, header.client)
      // A stream leaves `readable` mode only in the tick after its listener is removed.
      process.nextTick(() => (socket.readable ? serve() : socket.destroy()))
    }
    socket.on('error', () => socket.destroy())
    socket.on('readable', onReadable).on('end', onEnd).on('close', finish)
  }

  #reject(socket: Socket, message: string): void {
    const { clock, setting, telemetry } = this.#options
    if (clock.now() - this.#loggedAt >= LOG_INTERVAL_MS) {
      this.#loggedAt = clock.now()
      const address = socket.remoteAddress ?? ''
      telemetry.event('warn', 'proxy_header_rejected', { setting, address, message })
    }
    this.#pending.delete(socket)
    socket.destroy()
  }
}

/** A socket with Node's internal `_handle`, which the public types omit. */
interface SocketInternals extends Pick<Socket, 'bytesRead'> {
  readonly _handle?: { getpeername?: (result: object) => number } | null
}

/** Makes a socket, and any TLS socket that later wraps it, report `client` as its peer. */
function setPeer(socket: Socket, { address, port }: ProxiedClient): void {
  Object.defineProperties(socket, {
    remoteAddress: { value: address },
    remotePort: { value: port },
  })
  // A TLS socket reads its peer from the TCP handle, not from the socket that it wraps.
  const { _handle: handle }: SocketInternals = socket
  if (handle === undefined || handle === null) return
  handle.getpeername = (result) => {
    Object.assign(result, { address, port, family: address.includes(':') ? 'IPv6' : 'IPv4' })
    return 0
  }
}

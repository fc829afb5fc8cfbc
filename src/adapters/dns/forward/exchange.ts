import { createSocket, type Socket as UdpSocket } from 'node:dgram'
import { connect } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { OutgoingQuery } from '../../../core/dns/forward/resolution.ts'
import type { UpstreamAddress } from '../../../core/dns/forward/upstream-address.ts'

/** Size of the length prefix before each DNS message over TCP (RFC 1035 §4.2.2). */
const TCP_PREFIX_BYTES = 2
const HEADER_BYTES = 12

/** Callbacks for one upstream query. Neither is called synchronously, or after `close()`. */
export interface ExchangeEvents {
  /** The bytes are valid only during the call. */
  readonly onPacket: (bytes: Uint8Array) => void
  readonly onError: () => void
}

export interface UpstreamExchange {
  close(): void
}

/** The forwarder's access to the network, which the UDP engine provides. */
export interface UpstreamIo {
  readonly send: (query: OutgoingQuery, events: ExchangeEvents) => UpstreamExchange
  /** Runs `work` as soon as no query is being answered. */
  readonly defer: (work: () => void) => void
}

/** Upstream UDP sockets whose readiness the UDP engine reports itself. */
export interface PolledSockets {
  /** Sends a query from a new random port. Returns the socket, or −1 if that is not possible. */
  open(upstream: UpstreamAddress, packet: Uint8Array): number
  /** Returns the next datagram, which is valid until the next call. */
  read(fd: number): Uint8Array | 'empty' | 'error'
  /** Passes the socket's further datagrams and errors to `events`. */
  attach(fd: number, events: ExchangeEvents): UpstreamExchange
  /** Ends the use of a socket that is not attached. */
  release(fd: number, upstream: UpstreamAddress): void
}

export const NODE_UPSTREAM_IO: UpstreamIo = {
  send: ({ transport, upstream, packet }, events) =>
    (transport === 'udp' ? queryOverUdp : queryOverTcp)(upstream, packet, events),
  // `queueMicrotask` would create an async resource for each call.
  defer: (work) => void Promise.resolve().then(work),
}

/**
 * Sends one query over UDP from a new socket, so that a spoofer must guess both port and ID each
 * time (RFC 5452 §9.2). The socket is connected, so the kernel drops packets from other sources and
 * a closed port is detected immediately.
 */
function queryOverUdp(
  { address, port }: UpstreamAddress,
  packet: Uint8Array,
  { onPacket, onError }: ExchangeEvents,
): UpstreamExchange {
  const host = withNamedZone(address)
  const family = address.includes(':') ? 6 : 4
  const socket: UdpSocket = createSocket({
    type: family === 6 ? 'udp6' : 'udp4',
    lookup: (literal, _options, done) => done(null, literal, family),
  })
  let isClosed = false
  const close = (): void => {
    if (isClosed) return
    isClosed = true
    socket.close()
  }
  const failOn = (error: Error | null): void => {
    // A failed bind is emitted from within `connect`.
    if (error !== null) queueMicrotask(() => isClosed || onError())
  }
  socket.on('error', failOn)
  socket.on('message', (message, from) => {
    // Check again, because a packet from another source can arrive between bind and connect.
    const isFromUpstream = from.port === port && withoutZone(from.address) === withoutZone(address)
    if (!isClosed && isFromUpstream) onPacket(message)
  })
  // Without a callback, `connect` emits its errors, and `send` drops them.
  socket.on('connect', () => {
    if (!isClosed) socket.send(packet, failOn)
  })
  socket.connect(port, host)
  return { close }
}

/**
 * Replaces a numeric IPv6 scope ID with the interface name, for example `fe80::1%2` with
 * `fe80::1%eth0`. systemd writes the numeric form, but Node accepts only names.
 */
function withNamedZone(address: string): string {
  const [, literal = '', index] = /^(.*%)(\d+)$/.exec(address) ?? []
  if (index === undefined) return address
  const match = Object.entries(networkInterfaces()).find(([, infos = []]) =>
    infos.some((info) => info.family === 'IPv6' && info.scopeid === Number(index)),
  )
  return match === undefined ? address : literal + match[0]
}

function withoutZone(address: string): string {
  const end = address.indexOf('%')
  return end < 0 ? address : address.slice(0, end)
}

/** Sends one query over a new TCP connection, which closes after the first response message. */
export function queryOverTcp(
  { address, port }: UpstreamAddress,
  packet: Uint8Array,
  { onPacket, onError }: ExchangeEvents,
): UpstreamExchange {
  const socket = connect({ host: withNamedZone(address), port })
  const framed = new Uint8Array(TCP_PREFIX_BYTES + packet.length)
  framed.set([packet.length >> 8, packet.length & 0xff])
  framed.set(packet, TCP_PREFIX_BYTES)
  socket.setNoDelay(true)
  socket.write(framed)
  const received = new TcpResponseReader()
  let isClosed = false
  const close = (): void => {
    isClosed = true
    socket.destroy()
  }
  const end = (): void => {
    if (isClosed) return
    close()
    onError()
  }
  socket.on('data', (chunk: Uint8Array) => {
    if (isClosed) return
    const message = received.push(chunk)
    if (message === 'more') return
    if (message !== 'wrong') onPacket(message)
    // If the exchange is still open, the message was not a valid response, and no other will be
    // read.
    end()
  })
  // Treat a close without a response as an error.
  socket.on('error', end)
  socket.on('end', end)
  return { close }
}

/**
 * Reads the first DNS message of a TCP stream. Buffers no more than its length prefix announces, at
 * most 64 KiB.
 */
export class TcpResponseReader {
  #buffer = new Uint8Array(TCP_PREFIX_BYTES)
  #filled = 0
  #hasLength = false

  /**
   * Adds received bytes. Returns the message once it is complete, `more` if bytes are still
   * missing, or `wrong` if the length prefix is shorter than a DNS header. Call again only if the
   * result was `more`.
   */
  push(chunk: Uint8Array): Uint8Array | 'more' | 'wrong' {
    const consumed = this.#fill(chunk)
    if (!this.#hasLength && this.#filled === TCP_PREFIX_BYTES) {
      const length = ((this.#buffer[0] ?? 0) << 8) | (this.#buffer[1] ?? 0)
      if (length < HEADER_BYTES) return 'wrong'
      this.#buffer = new Uint8Array(length)
      this.#filled = 0
      this.#hasLength = true
      this.#fill(chunk.subarray(consumed))
    }
    return this.#hasLength && this.#filled === this.#buffer.length ? this.#buffer : 'more'
  }

  #fill(chunk: Uint8Array): number {
    const part = chunk.subarray(0, this.#buffer.length - this.#filled)
    this.#buffer.set(part, this.#filled)
    this.#filled += part.length
    return part.length
  }
}

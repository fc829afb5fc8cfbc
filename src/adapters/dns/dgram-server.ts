import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { QueryHandler, type SingleQuery } from './query-handler.ts'
import { Backlog } from './backlog.ts'
import { setClient } from './client-address.ts'
import { CAN_SHARE_PORTS } from './listen.ts'
import { pauseUdp, udpDescriptor } from './node-handles.ts'
import { isReflectionPort, type UdpEngine, type UdpEngineDeps } from './udp-engine-interface.ts'

/**
 * Number of response slots in the output buffer, which are reused in rotation. A response that
 * waits to be sent is not overwritten until this many later ones have been written.
 */
const OUTPUT_SLOTS = 256
const OUTPUT_SLOT_BYTES = 4096
/** Number of responses between two checks of the sockets' send queues. */
const CHECK_EVERY = 32
/** Maximum query size. No real query is longer (RFC 6891). */
const QUERY_BYTES_MAX = 4096
/** Byte offset of the ARCOUNT field (number of additional records) in the DNS header. */
const ARCOUNT = 10
/**
 * Time limit for answering queued queries at shutdown, so that clients that keep sending cannot
 * delay it.
 */
const DRAIN_MAX_MS = 200

/**
 * DNS over UDP on `node:dgram`. Uses one socket per local address, because Node cannot choose a
 * response's source address, which must be the address that was queried (RFC 2181 §4.1).
 */
export class DgramServer implements UdpEngine {
  readonly canAnswerFromAny = false
  readonly #deps: UdpEngineDeps
  readonly #handler: QueryHandler
  /** The responder's output buffer, divided into `OUTPUT_SLOTS` slots. */
  readonly #output = new Uint8Array(OUTPUT_SLOTS * OUTPUT_SLOT_BYTES)
  readonly #sockets = new Map<string, Socket>()
  readonly #backlog: Backlog<SingleQuery>
  #slot = 0
  #answers = 0
  #hasBacklog = false
  #received = 0

  constructor(shared: UdpEngineDeps) {
    this.#deps = shared
    const responder = shared.createResponder(this.#output)
    this.#handler = new QueryHandler({ ...shared, responder, proto: 0 })
    this.#backlog = new Backlog<SingleQuery>({
      answer: (query) => this.#handler.answer(query),
      drop: (count) => shared.counters.add('drop_overload', count),
      onPause: () => shared.reader.recordPause(),
    })
  }

  async listen(address: string, port: number): Promise<number> {
    const type = address.includes(':') ? 'udp6' : 'udp4'
    const socket = createSocket({
      type,
      reusePort: CAN_SHARE_PORTS,
      ipv6Only: type === 'udp6',
      // Destinations are always IP addresses, and the default lookup would cost a tick per
      // response.
      lookup: (host, _options, done) => done(null, host, type === 'udp6' ? 6 : 4),
    })
    const endpoint = { kind: 'dgram', address, port } as const
    const { keeper } = this.#deps
    try {
      const fd = keeper?.open(endpoint)
      const bound = once(socket, 'listening')
      socket.bind(fd === undefined ? { port, address } : { fd })
      await bound
      if (fd === undefined) keeper?.keep(endpoint, udpDescriptor(socket))
    } catch (error) {
      socket.close()
      throw error
    }
    // Errors for single datagrams, such as an ICMP reply to a response.
    socket.on('error', () => this.#deps.counters.add('drop_send', 1))
    this.#setReceiveBuffer(socket)
    socket.on('message', (message, from) => this.#receive(address, message, from))
    this.#sockets.set(address, socket)
    return socket.address().port
  }

  get addresses(): readonly string[] {
    return [...this.#sockets.keys()]
  }

  /** Does nothing, because Node does not expose socket drops. Use `ss -u -m` to see them. */
  reportLosses(): void {}

  /** Keeps answering until an event-loop tick receives nothing or `DRAIN_MAX_MS` has passed. */
  async drain(): Promise<void> {
    const deadline = performance.now() + DRAIN_MAX_MS
    let before = -1
    while (this.#received !== before && performance.now() < deadline) {
      before = this.#received
      // The first tick may already be past its poll phase; the second one reads the sockets.
      await nextTurn()
      await nextTurn()
    }
  }

  pause(): void {
    for (const socket of this.#sockets.values()) pauseUdp(socket)
  }

  close(address: string): void {
    this.#sockets.get(address)?.close()
    this.#sockets.delete(address)
  }

  /**
   * Enlarges the receive buffer to absorb bursts. The kernel may grant less (net.core.rmem_max).
   */
  #setReceiveBuffer(socket: Socket): void {
    try {
      socket.setRecvBufferSize(this.#deps.settings.receiveBufferBytes)
    } catch {
      // The default size works too. Drops show up in the system's packet receive errors.
    }
  }

  #receive(address: string, message: Uint8Array, from: RemoteInfo): void {
    const { counters } = this.#deps
    this.#received++
    if (message.length < 12) {
      counters.add('drop_short', 1)
      return
    }
    if (isReflectionPort(from.port)) {
      counters.add('drop_source', 1)
      return
    }
    // Drop responses cheaply by testing the QR bit (RFC 1035 §4.1.1).
    if (((message[2] ?? 0) & 0x80) !== 0) {
      counters.add('drop_response', 1)
      return
    }
    const query = this.#toQuery(address, message, from)
    if (this.#backlog.isHolding(query.started)) this.#backlog.hold(query)
    else this.#handler.answer(query)
  }

  /**
   * Wraps a datagram as a query. `address` is the local address on which it arrived; the response
   * is sent from the same address.
   */
  #toQuery(address: string, message: Uint8Array, from: RemoteInfo): SingleQuery {
    const start = (): number => this.#slot * OUTPUT_SLOT_BYTES
    return {
      message: message.length > QUERY_BYTES_MAX ? markMalformed(message) : message,
      started: performance.now(),
      begin: (client) => {
        if (!this.#sockets.has(address)) return -1
        if (this.#isSendQueueFull()) {
          this.#deps.counters.add('drop_send', 1)
          return -1
        }
        setClient(client, from.address)
        return start()
      },
      end: (length) => {
        if (length <= 0) return
        const socket = this.#sockets.get(address)
        socket?.send(this.#output, start(), length, from.port, from.address, this.#onSent)
        this.#slot = (this.#slot + 1) % OUTPUT_SLOTS
      },
    }
  }

  readonly #onSent = (error: Error | null): void => {
    if (error !== null) this.#deps.counters.add('drop_send', 1)
  }

  /**
   * Returns whether so many responses are waiting to be sent that a new one could overwrite one of
   * them in the output buffer. Checking only every `CHECK_EVERY` responses is safe, because more
   * slots than that are kept free.
   */
  #isSendQueueFull(): boolean {
    if (++this.#answers % CHECK_EVERY === 0) {
      let waiting = 0
      for (const socket of this.#sockets.values()) waiting += socket.getSendQueueCount()
      this.#hasBacklog = waiting > OUTPUT_SLOTS / 2
    }
    return this.#hasBacklog
  }
}

/** Truncates an oversized query and sets an impossible ARCOUNT, so that it parses as malformed. */
function markMalformed(message: Uint8Array): Uint8Array {
  const start = message.slice(0, QUERY_BYTES_MAX)
  start.fill(0xff, ARCOUNT, ARCOUNT + 2)
  return start
}

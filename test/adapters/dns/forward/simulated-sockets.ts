import type {
  ExchangeEvents,
  PolledSockets,
  UpstreamExchange,
  UpstreamIo,
} from '../../../../src/adapters/dns/forward/exchange.ts'
import type { Upstream } from '../../../../src/core/dns/forward/upstream.ts'

interface SimulatedSocket {
  readonly exchange: UpstreamExchange
  events: ExchangeEvents
}

/** Presents simulated exchanges as sockets, and calls `onReady` when one has something to read. */
export class SimulatedSockets implements PolledSockets {
  readonly #send: UpstreamIo['send']
  readonly #onReady: (fd: number) => void
  readonly #sockets: SimulatedSocket[] = []
  #received: Uint8Array | 'error' = 'error'

  constructor(send: UpstreamIo['send'], onReady: (fd: number) => void) {
    this.#send = send
    this.#onReady = onReady
  }

  open(upstream: Upstream, packet: Uint8Array): number {
    const fd = this.#sockets.length
    const deliver = (received: Uint8Array | 'error'): void => {
      this.#received = received
      this.#onReady(fd)
    }
    const exchange = this.#send(
      { exchange: 0, transport: 'udp', upstream, packet },
      {
        onPacket: (bytes) => this.#sockets[fd]?.events.onPacket(bytes),
        onError: () => this.#sockets[fd]?.events.onError(),
      },
    )
    this.#sockets.push({ exchange, events: { onPacket: deliver, onError: () => deliver('error') } })
    return fd
  }

  read(): Uint8Array | 'error' {
    return this.#received
  }

  attach(fd: number, events: ExchangeEvents): UpstreamExchange {
    const socket = this.#sockets[fd]
    if (socket === undefined) throw new Error('no such socket')
    socket.events = events
    return socket.exchange
  }

  release(fd: number): void {
    this.#sockets[fd]?.exchange.close()
  }
}

import type { OutgoingQuery } from '../../../core/dns/forward/resolution.ts'
import type { UpstreamAddress } from '../../../core/dns/forward/upstream-address.ts'
import { SOCKADDR, SYS, type Libc, type NativeBlock } from '../../libc/libc.ts'
import {
  NODE_UPSTREAM_IO,
  type ExchangeEvents,
  type PolledSockets,
  type UpstreamExchange,
  type UpstreamIo,
} from '../forward/exchange.ts'
import type { DescriptorTable } from './descriptor-table.ts'
import { EventSet } from './event-set.ts'
import { listRenewingFamilies } from './port-self-test.ts'
import { putSocketAddress } from './socket.ts'
import { SpareSockets } from './spare-sockets.ts'

/** More than Cairn advertises, so that a response that is cut here counts as oversized. */
const DATAGRAM_BYTES = 4096
const READ_BYTES = BigInt(DATAGRAM_BYTES)
const SOCKET_TYPE = SYS.SOCK_DGRAM | SYS.SOCK_NONBLOCK | SYS.SOCK_CLOEXEC

/** An upstream's address, prepared for the system calls. */
interface Peer {
  readonly family: number
  readonly socketAddress: Uint8Array
  /** Undefined if the kernel would not give a kept socket a new random port. */
  readonly spares: SpareSockets | undefined
}

/**
 * The batched engine's sockets for upstream queries. Each query has its own connected socket with a
 * new random port (RFC 5452 §9.2). They are in the engine's `EventSet`, so waiting lookups do not
 * slow down other answers.
 */
export class UpstreamSockets implements UpstreamIo, PolledSockets {
  readonly events: EventSet
  /** Whether the engine keeps waiting for `events`. Otherwise, new queries use Node's sockets. */
  isPolled = false
  /** True if microtasks may be waiting. The engine must then yield, and reset this flag. */
  needsEventLoop = false
  readonly #libc: Libc
  readonly #descriptors: DescriptorTable
  readonly #exchanges = new Map<number, ExchangeEvents>()
  readonly #peers = new WeakMap<UpstreamAddress, Peer>()
  /** The families whose sockets are kept, and the kept sockets of each. */
  readonly #renewing: readonly number[]
  readonly #spares: readonly SpareSockets[]
  readonly #address: NativeBlock
  /** An address of the family AF_UNSPEC, with which `connect` releases a socket's port. */
  readonly #nowhere: bigint
  readonly #query: NativeBlock
  readonly #response: NativeBlock
  /** A view of `#response` for each length that has occurred. */
  readonly #responseViews = Array<Uint8Array | undefined>(DATAGRAM_BYTES + 1).fill(undefined)

  constructor(libc: Libc, descriptors: DescriptorTable) {
    this.#libc = libc
    this.#descriptors = descriptors
    this.events = new EventSet(libc, descriptors)
    this.#renewing = listRenewingFamilies(libc)
    this.#spares = this.#renewing.map(() => new SpareSockets())
    this.#address = libc.allocate(SOCKADDR.V6_SIZE)
    this.#nowhere = libc.allocate(SOCKADDR.V4_SIZE).address
    this.#query = libc.allocate(DATAGRAM_BYTES)
    this.#response = libc.allocate(DATAGRAM_BYTES)
  }

  get isIdle(): boolean {
    return this.#exchanges.size === 0
  }

  readonly send = (query: OutgoingQuery, events: ExchangeEvents): UpstreamExchange => {
    if (query.transport === 'tcp' || !this.#canReach(query.upstream)) {
      this.needsEventLoop = true
      return NODE_UPSTREAM_IO.send(query, events)
    }
    const fd = this.open(query.upstream, query.packet)
    if (fd >= 0) return this.attach(fd, events)
    let isClosed = false
    this.defer(() => isClosed || events.onError())
    return { close: () => void (isClosed = true) }
  }

  readonly defer = (work: () => void): void => {
    this.needsEventLoop = true
    NODE_UPSTREAM_IO.defer(work)
  }

  open(upstream: UpstreamAddress, packet: Uint8Array): number {
    if (!this.#canReach(upstream)) return -1
    const { functions } = this.#libc
    const { family, socketAddress, spares } = this.#peerOf(upstream)
    const spare = spares?.take()
    const fd = spare ?? functions.socket(family, SOCKET_TYPE, 0)
    if (fd < 0) return -1
    this.#descriptors.add(fd)
    copyOctets(socketAddress, this.#address.bytes)
    copyOctets(packet, this.#query.bytes)
    const isSent =
      functions.connect(fd, this.#address.address, socketAddress.length) === 0 &&
      functions.write(fd, this.#query.address, BigInt(packet.length)) >= 0 &&
      (spare !== undefined || this.events.add(fd))
    if (isSent) return fd
    this.#close(fd)
    return -1
  }

  read(fd: number): Uint8Array | 'empty' | 'error' {
    const { functions, errno } = this.#libc
    const length = functions.read(fd, this.#response.address, READ_BYTES)
    if (length >= 0)
      return (this.#responseViews[length] ??= this.#response.bytes.subarray(0, length))
    return errno() === SYS.EAGAIN || errno() === SYS.EINTR ? 'empty' : 'error'
  }

  attach(fd: number, events: ExchangeEvents): UpstreamExchange {
    // The receiver starts a timer, of which the engine's wait knows nothing.
    this.needsEventLoop = true
    this.#exchanges.set(fd, events)
    let isClosed = false
    const close = (): void => {
      if (isClosed) return
      isClosed = true
      this.#exchanges.delete(fd)
      this.#close(fd)
    }
    return { close }
  }

  release(fd: number, upstream: UpstreamAddress): void {
    if (this.#peerOf(upstream).spares?.add(fd) !== true) this.#close(fd)
  }

  /**
   * Handles a ready socket that is attached or spare. No batch may be in progress. An earlier
   * response may have closed the socket. A new one with its number is merely empty.
   */
  serve(fd: number): void {
    const events = this.#exchanges.get(fd)
    if (events === undefined) {
      if (this.#spares.some((spares) => spares.delete(fd))) this.#close(fd)
      return
    }
    this.needsEventLoop = true
    const packet = this.read(fd)
    if (packet === 'error') events.onError()
    else if (packet !== 'empty') events.onPacket(packet)
  }

  /**
   * Prepares the released sockets for further queries. Call this after each wait, once its events
   * are handled. `isComplete` says whether that wait reported every socket that was ready.
   */
  recycle(isComplete: boolean): void {
    for (const spares of this.#spares) {
      if (isComplete) spares.markChecked()
      spares.releasePorts(this.#disconnect)
    }
  }

  readonly #disconnect = (fd: number): boolean => {
    if (this.#libc.functions.connect(fd, this.#nowhere, SOCKADDR.V4_SIZE) === 0) return true
    this.#close(fd)
    return false
  }

  /** Node finds the interface of a link-local address. */
  #canReach({ address }: UpstreamAddress): boolean {
    return this.isPolled && !address.includes('%')
  }

  #peerOf(upstream: UpstreamAddress): Peer {
    const known = this.#peers.get(upstream)
    if (known !== undefined) return known
    const size = putSocketAddress(this.#address, upstream.address, upstream.port)
    const family = this.#address.view.getUint16(SOCKADDR.FAMILY, true)
    const spares = this.#spares[this.#renewing.indexOf(family)]
    const peer = { family, socketAddress: this.#address.bytes.slice(0, size), spares }
    this.#peers.set(upstream, peer)
    return peer
  }

  /** Closes a socket, which also removes it from the epoll set. */
  #close(fd: number): void {
    this.#descriptors.delete(fd)
    this.#libc.functions.close(fd)
  }
}

/** A loop is faster than `set` for so few octets. */
function copyOctets(source: Uint8Array, target: Uint8Array): void {
  for (let i = 0; i < source.length; i++) target[i] = source[i] ?? 0
}

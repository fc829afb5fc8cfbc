import type { OutgoingQuery } from '../../../core/dns/forward/resolution.ts'
import { EPOLL_EVENT, SOCKADDR, SYS, type Libc, type NativeBlock } from '../../libc/libc.ts'
import {
  NODE_UPSTREAM_IO,
  type ExchangeEvents,
  type UpstreamExchange,
  type UpstreamIo,
} from '../forward/exchange.ts'
import type { DescriptorTable } from './descriptor-table.ts'
import { putSocketAddress, SystemError } from './socket.ts'

/** Responses read in one pass: as many as the queries that a pass takes from one socket. */
const EVENTS_MAX = 256
/** More than Cairn advertises, so that a response that is cut here counts as truncated. */
const DATAGRAM_BYTES = 4096
const SOCKET_TYPE = SYS.SOCK_DGRAM | SYS.SOCK_NONBLOCK | SYS.SOCK_CLOEXEC

/**
 * The batched engine's sockets for upstream queries. Each query has its own connected socket with a
 * random port (RFC 5452 §9.2). The engine polls one epoll descriptor for all of them, so waiting
 * lookups do not slow down other answers.
 */
export class UpstreamSockets implements UpstreamIo {
  /** Readable while a socket has a response or an error. It stays open until the thread ends. */
  readonly fd: number
  /** Whether the engine keeps polling `fd`. Otherwise, new queries use Node's sockets. */
  isPolled = false
  /** True if microtasks may be waiting. The engine must then yield, and reset this flag. */
  needsEventLoop = false
  readonly #libc: Libc
  readonly #descriptors: DescriptorTable
  readonly #exchanges = new Map<number, ExchangeEvents>()
  readonly #peer: NativeBlock
  readonly #interest: NativeBlock
  readonly #ready: NativeBlock
  readonly #query: NativeBlock
  readonly #response: NativeBlock

  constructor(libc: Libc, descriptors: DescriptorTable) {
    this.#libc = libc
    this.#descriptors = descriptors
    this.fd = libc.functions.epoll_create1(SYS.EPOLL_CLOEXEC)
    if (this.fd < 0) throw new SystemError('epoll_create1', libc.errno())
    descriptors.add(this.fd)
    this.#peer = libc.allocate(SOCKADDR.V6_SIZE)
    this.#interest = libc.allocate(EPOLL_EVENT.SIZE)
    this.#interest.view.setUint32(EPOLL_EVENT.EVENTS, SYS.POLLIN, true)
    this.#ready = libc.allocate(EVENTS_MAX * EPOLL_EVENT.SIZE)
    this.#query = libc.allocate(DATAGRAM_BYTES)
    this.#response = libc.allocate(DATAGRAM_BYTES)
  }

  get isIdle(): boolean {
    return this.#exchanges.size === 0
  }

  readonly send = (query: OutgoingQuery, events: ExchangeEvents): UpstreamExchange => {
    // Node finds the interface of a link-local address.
    if (query.transport === 'tcp' || !this.isPolled || query.upstream.address.includes('%')) {
      this.needsEventLoop = true
      return NODE_UPSTREAM_IO.send(query, events)
    }
    const fd = this.#open(query)
    let isClosed = false
    if (fd === undefined) this.defer(() => isClosed || events.onError())
    else this.#exchanges.set(fd, events)
    return {
      close: () => {
        if (!isClosed && fd !== undefined) this.#close(fd)
        isClosed = true
      },
    }
  }

  readonly defer = (work: () => void): void => {
    this.needsEventLoop = true
    NODE_UPSTREAM_IO.defer(work)
  }

  /** Reads one datagram or error from each socket that is ready. No batch may be in progress. */
  serve(): void {
    const { functions, errno } = this.#libc
    const count = functions.epoll_wait(this.fd, this.#ready.address, EVENTS_MAX, 0)
    this.needsEventLoop = true
    for (let i = 0; i < count; i++) {
      const fd = this.#ready.view.getInt32(i * EPOLL_EVENT.SIZE + EPOLL_EVENT.FD, true)
      // An earlier response may have closed this socket. A new one with its number is merely empty.
      const events = this.#exchanges.get(fd)
      if (events === undefined) continue
      const length = Number(functions.recv(fd, this.#response.address, BigInt(DATAGRAM_BYTES), 0))
      if (length >= 0) events.onPacket(this.#response.bytes.subarray(0, length))
      else if (errno() !== SYS.EAGAIN && errno() !== SYS.EINTR) events.onError()
    }
  }

  /** Sends the query from a new socket. Returns undefined if a system call fails. */
  #open({ upstream: { address, port }, packet }: OutgoingQuery): number | undefined {
    const { functions } = this.#libc
    const size = putSocketAddress(this.#peer, address, port)
    this.#query.bytes.set(packet)
    const fd = functions.socket(this.#peer.view.getUint16(SOCKADDR.FAMILY, true), SOCKET_TYPE, 0)
    if (fd < 0) return undefined
    this.#descriptors.add(fd)
    this.#interest.view.setInt32(EPOLL_EVENT.FD, fd, true)
    const isSent =
      functions.connect(fd, this.#peer.address, size) === 0 &&
      functions.send(fd, this.#query.address, BigInt(packet.length), 0) >= 0n &&
      functions.epoll_ctl(this.fd, SYS.EPOLL_CTL_ADD, fd, this.#interest.address) === 0
    if (isSent) return fd
    this.#close(fd)
    return undefined
  }

  /** Closes a socket, which also removes it from the epoll set. */
  #close(fd: number): void {
    this.#exchanges.delete(fd)
    this.#descriptors.delete(fd)
    this.#libc.functions.close(fd)
  }
}

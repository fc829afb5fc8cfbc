import type { BatchSocket } from '../worker-data.ts'
import {
  EPOLL_EVENT,
  areBlocksIntact,
  CMSG,
  openLibc,
  SOCKADDR,
  SYS,
  type Libc,
} from '../../libc/libc.ts'
import { readLoopTimeout } from './event-set.ts'
import { BATCH_DATAGRAMS, ReceiveTable, STRIDE } from './receive-table.ts'
import { SendTable } from './send-table.ts'
import { NativeSockets } from './socket.ts'
import { errorMessage } from '../../../kernel/errors.ts'

const BUFFER_BYTES = 1 << 18
/** Timeout for a loopback datagram, which arrives immediately unless the host is busy. */
const WAIT_MS = 500
/**
 * Sizes of the test datagrams: the shortest message, a typical one, and one that nearly fills a
 * slot.
 */
const SIZES: readonly number[] = [12, 100, 4_000]
const ANSWER_BYTES = 100

/**
 * Tests the batch UDP engine by sending datagrams both ways over loopback in each available address
 * family, using the same buffers and system calls as the DNS workers. This catches wrong struct
 * offsets before they affect clients. Returns a description of the failure, or undefined on
 * success.
 */
export function selfTestBatchEngine(open: () => Libc = openLibc): string | undefined {
  try {
    const libc = open()
    if (readLoopTimeout(libc) < -1) return 'cannot read the event loop timeout'
    const sockets = new NativeSockets(libc)
    const hasIPv6 = canOpen(sockets, '::1')
    const isIPv6Only = hasIPv6 && !canOpen(sockets, '127.0.0.1')
    const failure = isIPv6Only ? undefined : testFamily(libc, '127.0.0.1')
    if (failure !== undefined) return `IPv4: ${failure}`
    if (!isEpollWorking(libc)) return 'cannot wait for sockets with epoll'
    if (!hasIPv6) return undefined
    const failure6 = testFamily(libc, '::1')
    return failure6 === undefined ? undefined : `IPv6: ${failure6}`
  } catch (error) {
    return errorMessage(error)
  }
}

/**
 * Checks the layout of epoll's events with two new sockets, which are writable at once, and that
 * libuv's own epoll descriptor can be watched.
 */
function isEpollWorking({ functions, allocate, loop }: Libc): boolean {
  const { address, view, bytes } = allocate(4 * EPOLL_EVENT.SIZE)
  const epoll = functions.epoll_create1(SYS.EPOLL_CLOEXEC)
  const fds = [0, 1].map(() => functions.socket(SYS.AF_INET, SYS.SOCK_DGRAM | SYS.SOCK_CLOEXEC, 0))
  for (const fd of fds) {
    view.setUint32(EPOLL_EVENT.EVENTS, SYS.POLLOUT, true)
    view.setInt32(EPOLL_EVENT.FD, fd, true)
    functions.epoll_ctl(epoll, SYS.EPOLL_CTL_ADD, fd, address)
  }
  bytes.fill(0)
  functions.epoll_wait(epoll, address, fds.length, 0)
  const loopFd = functions.uv_backend_fd(loop)
  const canNest = functions.epoll_ctl(epoll, SYS.EPOLL_CTL_ADD, loopFd, address) === 0
  for (const fd of [...fds, epoll]) functions.close(fd)
  return (
    canNest &&
    fds.every((_, i) => fds.includes(view.getInt32(i * EPOLL_EVENT.SIZE + EPOLL_EVENT.FD, true)))
  )
}

function canOpen(sockets: NativeSockets, address: string): boolean {
  try {
    sockets.close(sockets.open(address, 0, BUFFER_BYTES).fd)
    return true
  } catch {
    return false
  }
}

function testFamily(libc: Libc, address: string): string | undefined {
  const sockets = new NativeSockets(libc)
  const server = sockets.open(address, 0, BUFFER_BYTES, true)
  const client = sockets.open(address, 0, BUFFER_BYTES, false)
  // The loopback MTU may be smaller than the largest test datagram.
  for (const { fd, isV6 } of [server, client]) sockets.allowFragments(fd, isV6)
  try {
    return runRoundTrip(new RoundTrip(libc, server, client))
  } finally {
    sockets.close(server.fd)
    sockets.close(client.fd)
  }
}

function runRoundTrip(test: RoundTrip): string | undefined {
  return test.sendQueries() ?? test.checkQueries() ?? test.sendAnswers() ?? test.checkAnswers()
}

/**
 * Sends one batch from a client socket to a server socket and back. Each step returns a failure
 * message or undefined.
 */
class RoundTrip {
  readonly #libc: Libc
  readonly #server: BatchSocket
  readonly #client: BatchSocket
  readonly #received: ReceiveTable
  readonly #send: SendTable
  /**
   * Datagram buffers of the test's client socket. They hold the outgoing datagrams and their
   * destination address.
   */
  readonly #clientTable: ReceiveTable

  constructor(libc: Libc, server: BatchSocket, client: BatchSocket) {
    this.#libc = libc
    this.#server = server
    this.#client = client
    this.#received = new ReceiveTable(libc, server.isV6)
    this.#clientTable = new ReceiveTable(libc, server.isV6)
    this.#send = new SendTable(libc, true)
  }

  sendQueries(): string | undefined {
    this.#send.canSegment = false
    this.#send.begin()
    for (const [i, size] of SIZES.entries()) {
      this.#clientTable.slots.bytes.fill(i + 1, i * STRIDE, i * STRIDE + size)
      this.#putServer(i)
      this.#send.add(this.#clientTable, i, size, true)
    }
    return this.#sendAll(this.#client, this.#clientTable, 3)
  }

  checkQueries(): string | undefined {
    const count = this.#receive(this.#server, this.#received)
    if (count !== SIZES.length) return `${count} of 3 datagrams arrived`
    for (const [i, size] of SIZES.entries()) {
      const received = this.#received
      const at = i * STRIDE
      const bytes = received.slots.bytes.subarray(at, at + size)
      if (received.lengthOf(i) !== size || received.isTruncated(i)) return 'wrong datagram length'
      if (bytes.some((byte) => byte !== i + 1)) return 'a datagram was corrupted'
      if (received.portOf(i) !== this.#client.port) return 'wrong source port'
      if (received.prepareReplyInfo(i) === 0 || !this.#isLoopback(i))
        return 'wrong destination address'
    }
    return undefined
  }

  /**
   * Sends three equal-sized responses as one segmented message, or individually if segmentation
   * fails.
   */
  sendAnswers(): string | undefined {
    this.#send.canSegment = true
    this.#send.begin()
    for (const i of SIZES.keys()) {
      this.#send.output.fill(i + 11, i * STRIDE, i * STRIDE + ANSWER_BYTES)
      this.#send.add(this.#received, i, ANSWER_BYTES, false)
    }
    const failure = this.#sendAll(this.#server, this.#received, 1)
    if (failure === undefined) return undefined
    this.#send.split(this.#received, 0)
    return this.#sendSealed(this.#server, 3)
  }

  checkAnswers(): string | undefined {
    let count = 0
    while (count < SIZES.length) {
      const more = this.#receive(this.#client, this.#clientTable)
      for (let i = 0; i < more; i++) {
        const at = i * STRIDE
        const bytes = this.#clientTable.slots.bytes.subarray(at, at + ANSWER_BYTES)
        const isComplete = this.#clientTable.lengthOf(i) === ANSWER_BYTES
        if (!isComplete || bytes.some((byte) => byte !== count + i + 11))
          return 'a response was corrupted'
        if (this.#clientTable.portOf(i) !== this.#server.port)
          return 'a test response came from the wrong source port'
      }
      if (more === 0) return `${count} of 3 responses arrived`
      count += more
    }
    return areBlocksIntact() && this.#received.isIntact ? undefined : 'memory was overwritten'
  }

  #sendAll(from: BatchSocket, table: ReceiveTable, messages: number): string | undefined {
    this.#send.seal(table)
    return this.#sendSealed(from, messages)
  }

  #sendSealed(from: BatchSocket, messages: number): string | undefined {
    const { functions, errno } = this.#libc
    const address = this.#send.addressOf(0)
    const sent = functions.sendmmsg(from.fd, address, this.#send.count, SYS.MSG_DONTWAIT)
    if (sent === messages) return undefined
    return sent < 0
      ? `send failed: errno ${errno()}`
      : `only ${sent} of ${messages} test messages were sent`
  }

  #receive(on: BatchSocket, table: ReceiveTable): number {
    const { functions } = this.#libc
    table.expectInfo(on.hasInfo)
    const deadline = performance.now() + WAIT_MS
    do {
      const count = functions.recvmmsg(on.fd, table.address, BATCH_DATAGRAMS, SYS.MSG_DONTWAIT, 0n)
      if (count > 0) return count
      // Without descriptors, `poll` only sleeps.
      functions.poll(0n, 0n, 10)
    } while (performance.now() < deadline)
    return 0
  }

  #putServer(i: number): void {
    const { view, bytes } = this.#clientTable.names
    const at = this.#clientTable.nameAt(i)
    const { isV6, port } = this.#server
    view.setUint16(at + SOCKADDR.FAMILY, isV6 ? SYS.AF_INET6 : SYS.AF_INET, true)
    view.setUint16(at + SOCKADDR.PORT, port)
    if (isV6) bytes[at + SOCKADDR.V6_ADDRESS + 15] = 1
    else view.setUint32(at + SOCKADDR.V4_ADDRESS, 0x7f00_0001)
  }

  /** Returns whether datagram `i` reports the loopback address as its destination. */
  #isLoopback(i: number): boolean {
    const { view, bytes } = this.#received.controls
    const at = this.#received.controlAt(i) + CMSG.DATA
    if (!this.#server.isV6) return view.getUint32(at + 4) === 0x7f00_0001
    const address = bytes.subarray(at, at + 16)
    return address.every((byte, k) => byte === (k === 15 ? 1 : 0))
  }
}

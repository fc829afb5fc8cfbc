import { getSystemErrorName } from 'node:util'
import { parseIPv4, parseIPv6 } from '../../../kernel/ip.ts'
import type { BatchSocket } from '../worker-data.ts'
import { SOCKADDR, SYS, type NativeBlock, type Libc } from '../../libc/libc.ts'

/**
 * Size in bytes of the result of the `SO_MEMINFO` socket option. The result includes the socket's
 * drop counter (SK_MEMINFO_DROPS).
 */
const MEMINFO_BYTES = 36
const MEMINFO_DROPS = 32
/**
 * Size of a UDP socket's send buffer in bytes. It fits several batches of responses, because
 * responses are dropped when the buffer is full.
 */
const SEND_BUFFER_BYTES = 4 << 20

/** A failed system call. `code` is the errno name, as in Node's errors. */
export class SystemError extends Error {
  readonly code: string

  constructor(call: string, errno: number) {
    const code = getSystemErrorName(-errno)
    super(`${call}: ${code}`)
    this.code = code
  }
}

/** Opens and closes native UDP sockets for one thread. */
export class NativeSockets {
  readonly #libc: Libc
  readonly #floatingAddress: string | undefined
  /** Sockets on which IP fragmentation has been enabled. */
  readonly #fragmenting = new Set<number>()
  /** Scratch buffer for a socket address, an option value or the `SO_MEMINFO` result. */
  readonly #block: NativeBlock
  readonly #length: NativeBlock

  /** `floatingAddress` can be bound while the host does not have it. */
  constructor(libc: Libc, floatingAddress?: string) {
    this.#libc = libc
    this.#floatingAddress = floatingAddress
    this.#block = libc.allocate(64)
    this.#length = libc.allocate(8)
  }

  /**
   * Opens a bound, non-blocking UDP socket with SO_REUSEPORT. With `hasInfo`, it reports each
   * datagram's destination address. Throws a `SystemError`.
   */
  open(
    address: string,
    port: number,
    receiveBufferBytes: number,
    hasInfo: boolean = isWildcard(address),
  ): BatchSocket {
    const isV6 = address.includes(':')
    const { functions } = this.#libc
    const kind = SYS.SOCK_DGRAM | SYS.SOCK_NONBLOCK | SYS.SOCK_CLOEXEC
    const fd = functions.socket(isV6 ? SYS.AF_INET6 : SYS.AF_INET, kind, 0)
    if (fd < 0) throw this.#error('socket')
    try {
      this.#setOptions(fd, isV6, hasInfo)
      this.setBufferSizes(fd, receiveBufferBytes)
      if (port !== 0) this.#reusePort(fd)
      this.#bind(fd, address, port)
      // For port 0, enable sharing only after bind, or the kernel could pick a port that others
      // share.
      if (port === 0) this.#reusePort(fd)
      return { fd, address, port: this.#portOf(fd), isV6, hasInfo }
    } catch (error) {
      this.close(fd)
      throw error
    }
  }

  /** Returns a bound socket for Node, which cannot set IP_FREEBIND. Throws a `SystemError`. */
  openForNode(isTcp: boolean, address: string, port: number): number {
    const family = address.includes(':') ? SYS.AF_INET6 : SYS.AF_INET
    const kind = (isTcp ? SYS.SOCK_STREAM : SYS.SOCK_DGRAM) | SYS.SOCK_NONBLOCK | SYS.SOCK_CLOEXEC
    const fd = this.#libc.functions.socket(family, kind, 0)
    if (fd < 0) throw this.#error('socket')
    try {
      if (isTcp) this.#set(fd, SYS.SOL_SOCKET, SYS.SO_REUSEADDR, 1)
      this.#reusePort(fd)
      this.#bind(fd, address, port)
      return fd
    } catch (error) {
      this.close(fd)
      throw error
    }
  }

  close(fd: number): void {
    this.#fragmenting.delete(fd)
    this.#libc.functions.close(fd)
  }

  /**
   * Returns the number of datagrams dropped for lack of buffer space since the socket was opened.
   */
  dropsOf(fd: number): number {
    const { functions } = this.#libc
    const { address, view } = this.#block
    this.#length.view.setUint32(0, MEMINFO_BYTES, true)
    const length = this.#length.address
    const result = functions.getsockopt(fd, SYS.SOL_SOCKET, SYS.SO_MEMINFO, address, length)
    return result === 0 ? view.getUint32(MEMINFO_DROPS, true) : 0
  }

  #bind(fd: number, address: string, port: number): void {
    if (address === this.#floatingAddress) this.#set(fd, SYS.IPPROTO_IP, SYS.IP_FREEBIND, 1)
    const size = putSocketAddress(this.#block, address, port)
    if (this.#libc.functions.bind(fd, this.#block.address, size) !== 0) throw this.#error('bind')
  }

  #reusePort(fd: number): void {
    this.#set(fd, SYS.SOL_SOCKET, SYS.SO_REUSEPORT, 1)
  }

  /**
   * Enables IP fragmentation on a socket, which is needed when a response exceeds the interface
   * MTU. Fragmentation is initially off (RFC 9715 §3.1, R2), which also saves the kernel from
   * generating an IP ID per packet. Returns false if it was already enabled or cannot be enabled.
   */
  allowFragments(fd: number, isV6: boolean): boolean {
    if (this.#fragmenting.has(fd)) return false
    this.#fragmenting.add(fd)
    const [level, discover] = isV6
      ? [SYS.IPPROTO_IPV6, SYS.IPV6_MTU_DISCOVER]
      : [SYS.IPPROTO_IP, SYS.IP_MTU_DISCOVER]
    return this.#trySet(fd, level, discover, SYS.PMTUDISC_OMIT)
  }

  #setOptions(fd: number, isV6: boolean, hasInfo: boolean): void {
    if (isV6) this.#set(fd, SYS.IPPROTO_IPV6, SYS.IPV6_V6ONLY, 1)
    const [level, discover, info] = isV6
      ? [SYS.IPPROTO_IPV6, SYS.IPV6_MTU_DISCOVER, SYS.IPV6_RECVPKTINFO]
      : [SYS.IPPROTO_IP, SYS.IP_MTU_DISCOVER, SYS.IP_PKTINFO]
    this.#set(fd, level, discover, SYS.PMTUDISC_PROBE)
    if (hasInfo) this.#set(fd, level, info, 1)
  }

  /**
   * Enlarges the socket buffers to absorb bursts. Without CAP_NET_ADMIN, they are limited by
   * net.core.rmem_max and net.core.wmem_max.
   */
  setBufferSizes(fd: number, receiveBytes: number): void {
    if (!this.#trySet(fd, SYS.SOL_SOCKET, SYS.SO_RCVBUFFORCE, receiveBytes)) {
      this.#trySet(fd, SYS.SOL_SOCKET, SYS.SO_RCVBUF, receiveBytes)
    }
    if (!this.#trySet(fd, SYS.SOL_SOCKET, SYS.SO_SNDBUFFORCE, SEND_BUFFER_BYTES)) {
      this.#trySet(fd, SYS.SOL_SOCKET, SYS.SO_SNDBUF, SEND_BUFFER_BYTES)
    }
  }

  #set(fd: number, level: number, option: number, value: number): void {
    if (!this.#trySet(fd, level, option, value)) throw this.#error('setsockopt')
  }

  #trySet(fd: number, level: number, option: number, value: number): boolean {
    this.#block.view.setInt32(0, value, true)
    return this.#libc.functions.setsockopt(fd, level, option, this.#block.address, 4) === 0
  }

  #portOf(fd: number): number {
    this.#length.view.setUint32(0, SOCKADDR.V6_SIZE, true)
    const { functions } = this.#libc
    if (functions.getsockname(fd, this.#block.address, this.#length.address) !== 0) {
      throw this.#error('getsockname')
    }
    return this.#block.view.getUint16(SOCKADDR.PORT)
  }

  #error(call: string): SystemError {
    return new SystemError(call, this.#libc.errno())
  }
}

export function isWildcard(address: string): boolean {
  return address === '0.0.0.0' || address === '::'
}

/** Writes a sockaddr to the block and returns its size. */
export function putSocketAddress(
  { view, bytes }: NativeBlock,
  address: string,
  port: number,
): number {
  bytes.fill(0)
  view.setUint16(SOCKADDR.PORT, port)
  const v4 = parseIPv4(address)
  if (v4 !== undefined) {
    view.setUint16(SOCKADDR.FAMILY, SYS.AF_INET, true)
    view.setUint32(SOCKADDR.V4_ADDRESS, v4)
    return SOCKADDR.V4_SIZE
  }
  view.setUint16(SOCKADDR.FAMILY, SYS.AF_INET6, true)
  bytes.set(parseIPv6(address) ?? [], SOCKADDR.V6_ADDRESS)
  return SOCKADDR.V6_SIZE
}

import type * as Ffi from 'node:ffi'

/**
 * Signatures of all functions that Cairn calls through node:ffi. These and the ABI constants are
 * confined to this file. They follow the manual pages (recvmmsg(2), sendmmsg(2), poll(2),
 * socket(7), udp(7), ip(7), ipv6(7)) and libuv's loop API; `dlopen(null)` finds libc and libuv in
 * the running process.
 *
 * Memory safety rules (breaking each one has caused corruption or a hang):
 * - Pass only bigint addresses. An ArrayBuffer argument leaks a handle per call.
 * - Keep memory whose address was taken in `pinned` forever. The GC cannot see native uses.
 * - Never pass a callback to native code.
 * - Read errno immediately after the call, from this thread's own location.
 */

/** The type of a pointer argument. For `pointer`, Node would test for buffers in every call. */
const ADDRESS = 'uint64'

const SIGNATURES = {
  socket: { return: 'int32', arguments: ['int32', 'int32', 'int32'] },
  bind: { return: 'int32', arguments: ['int32', ADDRESS, 'uint32'] },
  accept4: { return: 'int32', arguments: ['int32', ADDRESS, ADDRESS, 'int32'] },
  getsockname: { return: 'int32', arguments: ['int32', ADDRESS, ADDRESS] },
  setsockopt: { return: 'int32', arguments: ['int32', 'int32', 'int32', ADDRESS, 'uint32'] },
  getsockopt: { return: 'int32', arguments: ['int32', 'int32', 'int32', ADDRESS, ADDRESS] },
  connect: { return: 'int32', arguments: ['int32', ADDRESS, 'uint32'] },
  send: { return: 'int64', arguments: ['int32', ADDRESS, 'uint64', 'int32'] },
  recv: { return: 'int64', arguments: ['int32', ADDRESS, 'uint64', 'int32'] },
  // No datagram's length exceeds 31 bits, and a 64-bit result would be allocated as a bigint.
  read: { return: 'int32', arguments: ['int32', ADDRESS, 'uint64'] },
  write: { return: 'int32', arguments: ['int32', ADDRESS, 'uint64'] },
  epoll_create1: { return: 'int32', arguments: ['int32'] },
  epoll_ctl: { return: 'int32', arguments: ['int32', 'int32', 'int32', ADDRESS] },
  epoll_wait: { return: 'int32', arguments: ['int32', ADDRESS, 'int32', 'int32'] },
  close: { return: 'int32', arguments: ['int32'] },
  fcntl: { return: 'int32', arguments: ['int32', 'int32', 'int32'] },
  poll: { return: 'int32', arguments: [ADDRESS, 'uint64', 'int32'] },
  madvise: { return: 'int32', arguments: [ADDRESS, 'uint64', 'int32'] },
  sched_setscheduler: { return: 'int32', arguments: ['int32', 'int32', ADDRESS] },
  recvmmsg: { return: 'int32', arguments: ['int32', ADDRESS, 'uint32', 'int32', ADDRESS] },
  sendmmsg: { return: 'int32', arguments: ['int32', ADDRESS, 'uint32', 'int32'] },
  __errno_location: { return: 'pointer', arguments: [] },
  uv_backend_fd: { return: 'int32', arguments: [ADDRESS] },
  uv_backend_timeout: { return: 'int32', arguments: [ADDRESS] },
  uv_update_time: { return: 'void', arguments: [ADDRESS] },
} as const

/**
 * Linux constants for x86-64 and arm64 (include/uapi, asm-generic), both LP64 and little-endian.
 */
export const SYS = {
  AF_UNIX: 1,
  AF_INET: 2,
  AF_INET6: 10,
  SOCK_STREAM: 1,
  SOCK_DGRAM: 2,
  SOCK_NONBLOCK: 0x800,
  SOCK_CLOEXEC: 0x8_0000,
  SOL_SOCKET: 1,
  SO_REUSEADDR: 2,
  SO_SNDBUF: 7,
  SO_RCVBUF: 8,
  SO_REUSEPORT: 15,
  SO_SNDTIMEO: 21,
  SO_SNDBUFFORCE: 32,
  SO_RCVBUFFORCE: 33,
  SO_MEMINFO: 55,
  SCM_RIGHTS: 1,
  F_DUPFD_CLOEXEC: 1030,
  IPPROTO_IP: 0,
  IP_PKTINFO: 8,
  IP_MTU_DISCOVER: 10,
  /** Allows binding an address that the host does not have. Also applies to IPv6 sockets. */
  IP_FREEBIND: 15,
  IPPROTO_IPV6: 41,
  IPV6_MTU_DISCOVER: 23,
  IPV6_V6ONLY: 26,
  IPV6_RECVPKTINFO: 49,
  IPV6_PKTINFO: 50,
  /** Never fragment, and ignore the path MTU estimate. */
  PMTUDISC_PROBE: 3,
  /**
   * Fragment by interface MTU only, because ICMP path MTU reports can be forged (RFC 8085 §3.2).
   */
  PMTUDISC_OMIT: 5,
  IPPROTO_TCP: 6,
  TCP_INFO: 11,
  SOL_UDP: 17,
  UDP_SEGMENT: 103,
  MADV_HUGEPAGE: 14,
  SCHED_RR: 2,
  /** Threads started by a real-time thread get normal scheduling. */
  SCHED_RESET_ON_FORK: 0x4000_0000,
  MSG_TRUNC: 0x20,
  MSG_DONTWAIT: 0x40,
  POLLIN: 1,
  POLLOUT: 4,
  EPOLL_CLOEXEC: 0x8_0000,
  EPOLL_CTL_ADD: 1,
  EPOLL_CTL_DEL: 2,
  EPERM: 1,
  EINTR: 4,
  EIO: 5,
  EAGAIN: 11,
  EINVAL: 22,
  EMSGSIZE: 90,
} as const

/** Field offsets of struct mmsghdr on 64-bit Linux: a struct msghdr followed by the byte count. */
export const MMSGHDR = {
  NAME: 0,
  NAME_LENGTH: 8,
  VECTOR: 16,
  VECTOR_COUNT: 24,
  CONTROL: 32,
  CONTROL_LENGTH: 40,
  FLAGS: 48,
  LENGTH: 56,
  SIZE: 64,
} as const

/** The offset of `tcpi_last_data_recv` in struct tcp_info, and the size up to that field's end. */
export const TCP_INFO = {
  STATE: 0,
  /** A listener reports its accept queue in `tcpi_unacked` and `tcpi_sacked`. */
  QUEUE_LENGTH: 24,
  QUEUE_CAPACITY: 28,
  LAST_DATA_RECEIVED: 52,
  SIZE: 56,
} as const

/** Field offsets and size of struct iovec. */
export const IOVEC = { BASE: 0, LENGTH: 8, SIZE: 16 } as const

/**
 * Field offsets of struct sockaddr_in, sockaddr_in6 and sockaddr_un. Ports and IP addresses are in
 * network byte order.
 */
export const SOCKADDR = {
  FAMILY: 0,
  PORT: 2,
  V4_ADDRESS: 4,
  V4_SIZE: 16,
  V6_ADDRESS: 8,
  V6_SCOPE: 24,
  V6_SIZE: 28,
  UNIX_PATH: 2,
  UNIX_PATH_MAX: 108,
} as const

/** Size of struct timeval, which begins with the seconds. */
export const TIMEVAL_BYTES = 16

/**
 * Field offsets of struct cmsghdr. The length includes the header, and the data is padded to 8
 * bytes.
 */
export const CMSG = { LENGTH: 0, LEVEL: 8, TYPE: 12, DATA: 16 } as const

/** Field offsets and size of struct epoll_event, which is packed only on x86-64. */
export const EPOLL_EVENT: Readonly<Record<'EVENTS' | 'FD' | 'SIZE', number>> =
  process.arch === 'x64' ? { EVENTS: 0, FD: 4, SIZE: 12 } : { EVENTS: 0, FD: 8, SIZE: 16 }

/**
 * Size of the canary area before and after each block of native memory. The area holds a known byte
 * pattern, so that an overrun can be detected.
 */
const CANARY_BYTES = 64
const CANARY = 0xa5

/**
 * A block of memory at a fixed address that can be passed to native code. Guard bytes on both sides
 * reveal overruns.
 */
export interface NativeBlock {
  readonly address: bigint
  readonly view: DataView
  readonly bytes: Uint8Array
  /** The block as 32-bit words in native (little-endian) byte order. */
  readonly words: Int32Array
}

/**
 * The libc and libuv functions as in their manual pages, with pointers passed as bigint addresses.
 */
interface LibcFunctions {
  readonly socket: (domain: number, type: number, protocol: number) => number
  readonly bind: (fd: number, address: bigint, length: number) => number
  readonly accept4: (fd: number, address: bigint, length: bigint, flags: number) => number
  readonly getsockname: (fd: number, address: bigint, length: bigint) => number
  readonly setsockopt: SocketOptionCall<number>
  readonly getsockopt: SocketOptionCall<bigint>
  readonly connect: (fd: number, address: bigint, length: number) => number
  readonly send: (fd: number, from: bigint, length: bigint, flags: number) => bigint
  readonly recv: (fd: number, to: bigint, length: bigint, flags: number) => bigint
  readonly read: (fd: number, to: bigint, length: bigint) => number
  readonly write: (fd: number, from: bigint, length: bigint) => number
  readonly epoll_create1: (flags: number) => number
  readonly epoll_ctl: (epoll: number, operation: number, fd: number, event: bigint) => number
  readonly epoll_wait: (epoll: number, events: bigint, n: number, ms: number) => number
  readonly close: (fd: number) => number
  readonly fcntl: (fd: number, command: number, argument: number) => number
  readonly poll: (fds: bigint, count: bigint, ms: number) => number
  readonly madvise: (address: bigint, length: bigint, advice: number) => number
  readonly sched_setscheduler: (thread: number, policy: number, parameter: bigint) => number
  readonly recvmmsg: (fd: number, to: bigint, n: number, flags: number, timeout: bigint) => number
  readonly sendmmsg: (fd: number, from: bigint, n: number, flags: number) => number
  readonly uv_backend_timeout: (loop: bigint) => number
  readonly uv_backend_fd: (loop: bigint) => number
  readonly uv_update_time: (loop: bigint) => void
}

type SocketOptionCall<Length> = (
  fd: number,
  level: number,
  option: number,
  value: bigint,
  length: Length,
) => number

export interface Libc {
  readonly functions: LibcFunctions
  /**
   * Allocates a zeroed block that is never freed. Use only for data that lives as long as the
   * thread.
   */
  readonly allocate: (size: number) => NativeBlock
  /** Returns the address of a shared buffer and keeps the buffer alive forever. */
  readonly addressOf: (buffer: SharedArrayBuffer) => bigint
  /** Returns the errno of this thread's last call. */
  readonly errno: () => number
  /** Address of this thread's libuv loop. */
  readonly loop: bigint
}

/**
 * References to all memory that this thread has passed to native code. They prevent garbage
 * collection, because the collector cannot see native pointers.
 */
const pinned: unknown[] = []
const canaries: Uint8Array[] = []

/**
 * Binds the native functions for this thread. Throws if the platform is unsupported or node:ffi is
 * missing or not permitted.
 */
export function openLibc(): Libc {
  if (process.platform !== 'linux' || (process.arch !== 'x64' && process.arch !== 'arm64')) {
    throw new Error(`it needs Linux on x64 or arm64, not ${process.platform} on ${process.arch}`)
  }
  const ffi = process.getBuiltinModule('node:ffi')
  if (ffi === undefined) throw new Error('this version of Node.js has no node:ffi')
  const library = ffi.dlopen(null, SIGNATURES)
  const errno = new DataView(ffi.toArrayBuffer(library.functions.__errno_location(), 4, false))
  pinned.push(library, errno)
  return {
    // Node's own object is a dictionary, in which V8 cannot treat a function as constant.
    functions: { ...library.functions },
    allocate: (size) => allocate(ffi, size),
    addressOf: (buffer) => {
      const view = new Uint8Array(buffer)
      pinned.push(view)
      return ffi.getRawPointer(view)
    },
    errno: () => errno.getInt32(0, true),
    loop: ffi.getCurrentEventLoop(),
  }
}

/** Binds glibc's malloc_trim(3). Returns undefined without node:ffi, or with another C library. */
export function openMallocTrim(): (() => void) | undefined {
  try {
    const signatures = { malloc_trim: { return: 'int32', arguments: ['uint64'] } } as const
    const library = process.getBuiltinModule('node:ffi').dlopen(null, signatures)
    return () => void library.functions.malloc_trim(0n)
  } catch {
    return undefined
  }
}

/** Returns whether the canaries around all of this thread's blocks are intact. */
export function areBlocksIntact(): boolean {
  return canaries.every((canary) => canary.every((byte) => byte === CANARY))
}

/** Returns the upper 32 bits of an address. */
export function addressHigh(address: bigint): number {
  return Number(BigInt.asIntN(32, address >> 32n))
}

export function addressLow(address: bigint): number {
  return Number(BigInt.asIntN(32, address))
}

/**
 * Allocates native memory that does not cross a 4 GiB boundary, so that all its addresses share
 * their upper 32 bits. A buffer that does cross one stays unused, and another is allocated.
 */
function allocate(ffi: typeof Ffi, size: number): NativeBlock {
  const end = CANARY_BYTES + ((size + 7) & ~7)
  for (;;) {
    const buffer = new ArrayBuffer(end + CANARY_BYTES)
    const address = ffi.getRawPointer(buffer) + BigInt(CANARY_BYTES)
    pinned.push(buffer)
    if (address >> 32n !== (address + BigInt(size)) >> 32n) continue
    for (const at of [0, end]) {
      canaries.push(new Uint8Array(buffer, at, CANARY_BYTES).fill(CANARY))
    }
    return {
      address,
      view: new DataView(buffer, CANARY_BYTES, size),
      bytes: new Uint8Array(buffer, CANARY_BYTES, size),
      words: new Int32Array(buffer, CANARY_BYTES, size >> 2),
    }
  }
}

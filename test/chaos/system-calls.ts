// The system calls that the fault `call` fails, and the work that may fail with them.

/** `dns` answers service names over UDP, and `http` reads over a new or open connection. */
export type Work = 'dns' | 'forwarding' | 'http'

interface SystemCall {
  readonly errors: readonly string[]
  readonly neededBy: readonly Work[]
  /** True if peers, checks and the store do not need the call, so that it excuses nothing. */
  readonly isHarmless?: true
  /** The errors that end the process if they hit the store (docs/internals/storage.md). */
  readonly fatal?: readonly string[]
}

/**
 * Node itself cannot run without `read`, `write`, `epoll_ctl`, `futex` and `mmap`, so those are
 * absent. The names are those of x86-64.
 */
export const SYSTEM_CALLS: Readonly<Record<string, SystemCall>> = {
  socket: { errors: ['EMFILE', 'EAFNOSUPPORT'], neededBy: ['forwarding'] },
  bind: { errors: ['EADDRINUSE'], neededBy: ['forwarding'] },
  connect: { errors: ['ENETUNREACH', 'EADDRNOTAVAIL', 'EPERM'], neededBy: ['forwarding'] },
  accept4: { errors: ['ENFILE', 'ENOBUFS'], neededBy: ['http'] },
  getsockname: { errors: ['ENOBUFS'], neededBy: ['forwarding'] },
  getpeername: { errors: ['ENOTCONN'], neededBy: ['forwarding', 'http'] },
  setsockopt: { errors: ['ENOBUFS'], neededBy: ['forwarding', 'http'] },
  sendto: { errors: ['ENOBUFS'], neededBy: ['forwarding'] },
  sendmsg: { errors: ['ENOBUFS', 'EPERM'], neededBy: ['forwarding'] },
  sendmmsg: { errors: ['ENOBUFS', 'EPERM'], neededBy: ['dns', 'forwarding'] },
  recvfrom: { errors: ['ENOMEM'], neededBy: ['forwarding'] },
  recvmsg: { errors: ['ENOMEM'], neededBy: ['forwarding'] },
  recvmmsg: { errors: ['ENOMEM'], neededBy: ['dns', 'forwarding'] },
  writev: { errors: ['EPIPE'], neededBy: ['http'] },
  openat: { errors: ['EMFILE', 'EIO'], neededBy: [] },
  statx: { errors: ['EIO'], neededBy: [], isHarmless: true },
  statfs: { errors: ['EIO'], neededBy: [], isHarmless: true },
  access: { errors: ['EIO'], neededBy: [], isHarmless: true },
  getdents64: { errors: ['EIO'], neededBy: [], isHarmless: true },
  pread64: { errors: ['EIO'], neededBy: [], fatal: ['EIO'] },
  pwrite64: { errors: ['ENOSPC', 'EDQUOT'], neededBy: [], fatal: ['EDQUOT'] },
  fsync: { errors: ['EIO'], neededBy: [], fatal: ['EIO'] },
  fdatasync: { errors: ['EIO'], neededBy: [], fatal: ['EIO'] },
}

export interface CallFailure {
  readonly call: string
  readonly error: string
}

export const CALL_FAILURES: readonly CallFailure[] = Object.entries(SYSTEM_CALLS).flatMap(
  ([call, { errors }]) => errors.map((error) => ({ call, error })),
)

export function isFatal({ call, error }: CallFailure): boolean {
  return SYSTEM_CALLS[call]?.fatal?.includes(error) ?? false
}

export function formatCall({ call, error }: CallFailure): string {
  return `${call}:${error}`
}

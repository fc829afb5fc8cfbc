import { EPOLL_EVENT, SYS, type Libc, type NativeBlock } from '../../libc/libc.ts'
import type { DescriptorTable } from './descriptor-table.ts'
import { SystemError } from './socket.ts'

/** Events taken in one pass: as many as the queries that a pass takes from one socket. */
export const EVENTS_MAX = 256

/**
 * One epoll set for a thread's listening sockets, its upstream sockets and libuv's own descriptor
 * (uv_backend_fd). With libuv's timeout (uv_backend_timeout), a wait therefore returns whenever
 * libuv itself would wake up. The set stays open until the thread ends.
 */
export class EventSet {
  /** Ready while Node's event loop has work. */
  readonly loopFd: number
  readonly #fd: number
  readonly #libc: Libc
  readonly #interest: NativeBlock
  readonly #ready: NativeBlock

  constructor(libc: Libc, descriptors: DescriptorTable) {
    this.#libc = libc
    this.#fd = libc.functions.epoll_create1(SYS.EPOLL_CLOEXEC)
    if (this.#fd < 0) throw new SystemError('epoll_create1', libc.errno())
    descriptors.add(this.#fd)
    this.#interest = libc.allocate(EPOLL_EVENT.SIZE)
    this.#interest.view.setUint32(EPOLL_EVENT.EVENTS, SYS.POLLIN, true)
    this.#ready = libc.allocate(EVENTS_MAX * EPOLL_EVENT.SIZE)
    this.loopFd = libc.functions.uv_backend_fd(libc.loop)
    if (!this.add(this.loopFd)) throw new SystemError('epoll_ctl', libc.errno())
  }

  /** Watches a descriptor for data and errors. Returns false if the system call fails. */
  add(fd: number): boolean {
    const { view, address } = this.#interest
    view.setInt32(EPOLL_EVENT.FD, fd, true)
    return this.#libc.functions.epoll_ctl(this.#fd, SYS.EPOLL_CTL_ADD, fd, address) === 0
  }

  /** Closing a socket removes it too, unless systemd holds a copy. */
  remove(fd: number): void {
    this.#libc.functions.epoll_ctl(this.#fd, SYS.EPOLL_CTL_DEL, fd, this.#interest.address)
  }

  /**
   * Sleeps until a descriptor is ready or `ms` have passed. Returns the number of ready
   * descriptors, or −1 if the call was interrupted.
   */
  wait(ms: number): number {
    return this.#libc.functions.epoll_wait(this.#fd, this.#ready.address, EVENTS_MAX, ms)
  }

  /** Returns the descriptor of event `i` of the last wait. */
  fdAt(i: number): number {
    return this.#ready.view.getInt32(i * EPOLL_EVENT.SIZE + EPOLL_EVENT.FD, true)
  }
}

/**
 * Returns how long this thread's event loop may sleep, in ms. −1 means indefinitely, and 0 means
 * that it has work, such as watchers to register.
 */
export function readLoopTimeout({ functions, loop }: Libc): number {
  functions.uv_update_time(loop)
  return functions.uv_backend_timeout(loop)
}

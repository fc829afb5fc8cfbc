import { POLLFD, SYS, type NativeBlock, type Libc } from '../../libc/libc.ts'

/** Maximum number of listening sockets in one poll, plus one for the upstream sockets. */
const SOCKETS_MAX = 1024 + 1

/**
 * Waits in a single `poll` call until a UDP socket is readable or this thread's libuv event loop
 * has work. The call includes libuv's descriptor (uv_backend_fd) and uses libuv's timeout
 * (uv_backend_timeout), so it returns whenever libuv itself would wake up. libuv reports a timeout
 * of 0 while it still has watchers to register.
 */
export class LoopWait {
  readonly #libc: Libc
  readonly #fds: NativeBlock
  #count = 1n
  #readyCount = 0

  constructor(libc: Libc) {
    this.#libc = libc
    this.#fds = libc.allocate((SOCKETS_MAX + 1) * POLLFD.SIZE)
    this.#put(0, libc.functions.uv_backend_fd(libc.loop))
  }

  /** Sets the sockets to wait for, at most `SOCKETS_MAX`. */
  watch(fds: readonly number[]): void {
    for (const [i, fd] of fds.entries()) this.#put(i + 1, fd)
    this.#count = BigInt(fds.length + 1)
  }

  /**
   * How long the event loop may sleep, in ms. −1 means indefinitely, and 0 means that it has work.
   */
  get loopMs(): number {
    const { functions, loop } = this.#libc
    functions.uv_update_time(loop)
    return functions.uv_backend_timeout(loop)
  }

  /** Sleeps until a descriptor is ready or `ms` have passed. −1 waits indefinitely. */
  wait(ms: number): void {
    const ready = this.#libc.functions.poll(this.#fds.address, this.#count, ms)
    // After an interrupted poll, the returned events are not valid.
    this.#readyCount = ready < 0 ? 0 : ready
  }

  /** Whether the last wait found work for the event loop. */
  get isLoopReady(): boolean {
    return this.#readyCount > 0 && this.#isReady(0)
  }

  /** Returns whether watched socket `i` is readable or has an error. */
  isReady(i: number): boolean {
    return this.#readyCount > 0 && this.#isReady(i + 1)
  }

  #isReady(i: number): boolean {
    return this.#fds.view.getInt16(i * POLLFD.SIZE + POLLFD.RETURNED, true) !== 0
  }

  #put(i: number, fd: number): void {
    this.#fds.view.setInt32(i * POLLFD.SIZE + POLLFD.FD, fd, true)
    this.#fds.view.setInt16(i * POLLFD.SIZE + POLLFD.EVENTS, SYS.POLLIN, true)
  }
}

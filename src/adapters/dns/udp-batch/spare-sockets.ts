/** The number of sockets that one thread keeps for each address family. */
const SPARES_MAX = 256

/**
 * The upstream sockets of one address family that are kept between queries, because a new port
 * costs less than a new socket. A socket is used again only after it has given up its port, and a
 * later wait has shown it to be empty. No datagram for the old port can then reach the next query.
 */
export class SpareSockets {
  /** Sockets that still have their port, so that the clients get their answers first. */
  readonly #finished: number[] = []
  /** Sockets without a port, which may hold a datagram or an error. */
  readonly #unchecked: number[] = []
  readonly #empty: number[] = []

  /** Keeps a socket whose query has ended. Returns false if there are enough. */
  add(fd: number): boolean {
    const count = this.#finished.length + this.#unchecked.length + this.#empty.length
    if (count < SPARES_MAX) this.#finished.push(fd)
    return count < SPARES_MAX
  }

  /** Returns an empty socket without a port, or undefined. */
  take(): number | undefined {
    return this.#empty.pop()
  }

  /** Forgets a socket that a wait has reported as ready. Returns false if it is not kept. */
  delete(fd: number): boolean {
    for (const list of [this.#finished, this.#unchecked, this.#empty]) {
      if (!list.includes(fd)) continue
      list.splice(list.indexOf(fd), 1)
      return true
    }
    return false
  }

  /** Call this after a wait has reported all ready sockets, and those have been deleted. */
  markChecked(): void {
    for (let fd = this.#unchecked.pop(); fd !== undefined; fd = this.#unchecked.pop())
      this.#empty.push(fd)
  }

  /** Takes the ports from the finished sockets. `disconnect` returns false if it has closed one. */
  releasePorts(disconnect: (fd: number) => boolean): void {
    for (let fd = this.#finished.pop(); fd !== undefined; fd = this.#finished.pop())
      if (disconnect(fd)) this.#unchecked.push(fd)
  }
}

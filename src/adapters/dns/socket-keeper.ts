import { openLibc, SYS, type Libc } from '../libc/libc.ts'
import { removeDescriptor, storeDescriptor } from '../systemd/descriptor-store.ts'
import type { Notify } from '../systemd/notify-socket.ts'
import { storedName } from './stored-sockets.ts'
import { NativeSockets, SystemError } from './udp-batch/socket.ts'
import type { BatchSocket, KeptSocket } from './worker-data.ts'

type Endpoint = Pick<KeptSocket, 'kind' | 'address' | 'port'>

export interface SocketKeeperOptions {
  readonly worker: number
  readonly floatingAddress?: string | undefined
  /** Access to the file descriptor store. Undefined unless systemd runs the server. */
  readonly systemd: { readonly libc: Libc; readonly notify: Notify } | undefined
  /** Called with all kept sockets, after one is opened and before one is closed. */
  readonly onChange: (sockets: readonly KeptSocket[]) => void
}

/**
 * Keeps the listening sockets of one worker open beyond the worker's life: for its replacement, and
 * in systemd's file descriptor store for the next process.
 *
 * The batch engine uses the kept descriptors directly and closes them itself. Node closes its
 * descriptors when a thread dies, so its sockets are kept as duplicates, and only under systemd.
 */
export class SocketKeeper {
  readonly #options: SocketKeeperOptions
  #sockets: readonly KeptSocket[] = []
  #native: NativeSockets | undefined
  #isLeavingStored = false

  constructor(options: SocketKeeperOptions) {
    this.#options = options
  }

  /** Takes over the sockets of a previous worker or process, which are already in the store. */
  adopt(sockets: readonly KeptSocket[]): void {
    this.#sockets = [...this.#sockets, ...sockets]
  }

  /**
   * Returns a descriptor for Node to own: that of a kept socket, or of a new socket on the floating
   * address. Returns undefined if Node must open the socket itself.
   */
  open(endpoint: Endpoint): number | undefined {
    const { kind, address, port } = endpoint
    const kept = this.#sockets.find((socket) => {
      return socket.kind === kind && socket.address === address && socket.port === port
    })
    if (kept !== undefined) return this.#duplicate(kept.fd)
    if (address !== this.#options.floatingAddress) return undefined
    this.#native ??= new NativeSockets(openLibc(), address)
    const fd = this.#native.openForNode(kind === 'tcp', address, port)
    this.keep(endpoint, fd)
    return fd
  }

  /** Keeps a socket that Node has opened. Ignores port 0, which differs at every start. */
  keep(endpoint: Endpoint, nodeFd: number): void {
    const fd = endpoint.port === 0 ? undefined : this.#duplicate(nodeFd)
    if (fd === undefined) return
    this.#update([...this.#sockets, { ...endpoint, fd, worker: this.#options.worker }])
  }

  /** Records the current sockets of the batch engine. */
  setBatchSockets(sockets: readonly BatchSocket[]): void {
    const { worker } = this.#options
    this.#update([
      ...this.#sockets.filter(({ kind }) => kind !== 'batch'),
      ...sockets.map(({ fd, address, port }): KeptSocket => {
        return { fd, worker, kind: 'batch', address, port }
      }),
    ])
  }

  /** Closes the duplicates of Node's sockets, except those that are still served. */
  retain(isServed: (endpoint: Endpoint) => boolean): void {
    const unused = this.#sockets.filter((socket) => socket.kind !== 'batch' && !isServed(socket))
    if (unused.length === 0) return
    this.#update(this.#sockets.filter((socket) => !unused.includes(socket)))
    for (const { fd } of unused) this.#options.systemd?.libc.functions.close(fd)
  }

  /** From now on, closing a socket leaves it in the store for the next process. */
  leaveStored(): void {
    this.#isLeavingStored = true
  }

  #update(sockets: readonly KeptSocket[]): void {
    const before = new Set(this.#sockets.map(storedName))
    this.#sockets = sockets
    this.#options.onChange(sockets)
    const notify = this.#options.systemd?.notify
    if (notify === undefined || this.#isLeavingStored) return
    for (const socket of sockets) {
      const name = storedName(socket)
      if (!before.delete(name)) storeDescriptor(notify, { fd: socket.fd, name })
    }
    for (const name of before) removeDescriptor(notify, name)
  }

  #duplicate(fd: number): number | undefined {
    const libc = this.#options.systemd?.libc
    if (libc === undefined) return undefined
    const duplicate = libc.functions.fcntl(fd, SYS.F_DUPFD_CLOEXEC, 0)
    if (duplicate < 0) throw new SystemError('fcntl', libc.errno())
    return duplicate
  }
}

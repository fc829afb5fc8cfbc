import type { Server, Socket } from 'node:net'
import { openLibc, SYS, TCP_INFO, type Libc, type NativeBlock } from './libc.ts'

const TCP_ESTABLISHED = 1

export interface TcpInfo {
  /** False once the client has closed the connection, even if its data is still unread. */
  readonly isEstablished: boolean
  /** How many ms ago the connection last received data. */
  readonly dataAgeMs: number
  /** The number of connections in a listener's accept queue. */
  readonly queueLength: number
  readonly queueCapacity: number
}

/** Asks the kernel about TCP sockets. */
export class TcpInfoReader {
  readonly libc: Libc
  readonly #info: NativeBlock
  readonly #length: NativeBlock

  private constructor(libc: Libc) {
    this.libc = libc
    this.#info = libc.allocate(TCP_INFO.SIZE)
    this.#length = libc.allocate(4)
  }

  /** Returns undefined on a platform other than Linux. */
  static open(): TcpInfoReader | undefined {
    try {
      return new TcpInfoReader(openLibc())
    } catch {
      return undefined
    }
  }

  /** Returns undefined if the descriptor is not that of an open TCP socket. */
  read(fd: number): TcpInfo | undefined {
    const { view, address } = this.#info
    const { getsockopt } = this.libc.functions
    this.#length.view.setUint32(0, TCP_INFO.SIZE, true)
    if (getsockopt(fd, SYS.IPPROTO_TCP, SYS.TCP_INFO, address, this.#length.address) !== 0)
      return undefined
    return {
      isEstablished: view.getUint8(TCP_INFO.STATE) === TCP_ESTABLISHED,
      dataAgeMs: view.getUint32(TCP_INFO.LAST_DATA_RECEIVED, true),
      queueLength: view.getUint32(TCP_INFO.QUEUE_LENGTH, true),
      queueCapacity: view.getUint32(TCP_INFO.QUEUE_CAPACITY, true),
    }
  }
}

/** Returns a socket's descriptor, for which Node has no public API, or -1 if it has none. */
export function descriptorOf(socket: Socket | Server): number {
  const fd: unknown = Reflect.get(Reflect.get(socket, '_handle') ?? {}, 'fd')
  return typeof fd === 'number' ? fd : -1
}

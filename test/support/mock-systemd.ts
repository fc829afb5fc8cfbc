import { randomUUID } from 'node:crypto'
import { closeSync } from 'node:fs'
import { CMSG, IOVEC, MMSGHDR, openLibc, SYS } from '../../src/adapters/libc/libc.ts'
import type { NamedDescriptor } from '../../src/adapters/systemd/descriptor-store.ts'
import type { StartOptions } from './server.ts'

const libc = openLibc()

/** Receives a server's notifications and keeps its stored descriptors, as systemd does. */
export class MockSystemd implements Disposable {
  /** The assignments received so far, such as `READY=1`. */
  readonly received: string[] = []
  #stored: readonly NamedDescriptor[] = []
  readonly #path = `@cairn-test-${randomUUID()}`
  readonly #socket = libc.functions.socket(SYS.AF_UNIX, SYS.SOCK_DGRAM | SYS.SOCK_CLOEXEC, 0)
  readonly #text = libc.allocate(4_096)
  readonly #control = libc.allocate(64)
  readonly #header = libc.allocate(MMSGHDR.SIZE)
  readonly #timer = setInterval(() => this.#receive(), 5)

  constructor() {
    const address = libc.allocate(2 + this.#path.length)
    address.view.setUint16(0, SYS.AF_UNIX, true)
    address.bytes.set(Buffer.from(this.#path.slice(1)), 3)
    if (libc.functions.bind(this.#socket, address.address, address.bytes.length) !== 0) {
      throw new Error(`bind: errno ${libc.errno()}`)
    }
    const vector = libc.allocate(IOVEC.SIZE)
    vector.view.setBigUint64(IOVEC.BASE, this.#text.address, true)
    vector.view.setUint32(IOVEC.LENGTH, this.#text.bytes.length, true)
    this.#header.view.setBigUint64(MMSGHDR.VECTOR, vector.address, true)
    this.#header.view.setUint32(MMSGHDR.VECTOR_COUNT, 1, true)
    this.#header.view.setBigUint64(MMSGHDR.CONTROL, this.#control.address, true)
  }

  /** The names in the file descriptor store, sorted. */
  get stored(): readonly string[] {
    this.#receive()
    return this.#stored.map(({ name }) => name).toSorted()
  }

  /** Returns the options that start a server with the stored descriptors. */
  options(flags: readonly string[], env: StartOptions['env'] = {}): StartOptions {
    this.#receive()
    return {
      flags,
      wrapper: ['sh', '-c', 'LISTEN_PID=$$ exec "$@"', 'sh'],
      descriptors: this.#stored.map(({ fd }) => fd),
      env: {
        NOTIFY_SOCKET: this.#path,
        LISTEN_FDS: String(this.#stored.length),
        LISTEN_FDNAMES: this.#stored.map(({ name }) => name).join(':'),
        ...env,
      },
    }
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
    for (const { fd } of [...this.#stored, { fd: this.#socket }]) closeSync(fd)
  }

  #receive(): void {
    const { address, view } = this.#header
    for (;;) {
      view.setUint32(MMSGHDR.CONTROL_LENGTH, this.#control.bytes.length, true)
      if (libc.functions.recvmmsg(this.#socket, address, 1, SYS.MSG_DONTWAIT, 0n) !== 1) return
      const bytes = this.#text.bytes.subarray(0, view.getUint32(MMSGHDR.LENGTH, true))
      const lines = new TextDecoder().decode(bytes).split('\n')
      this.received.push(...lines)
      const name = lines.find((line) => line.startsWith('FDNAME='))?.slice(7) ?? ''
      if (lines.includes('FDSTORE=1') && view.getUint32(MMSGHDR.CONTROL_LENGTH, true) > 0) {
        this.#stored = [...this.#stored, { name, fd: this.#control.view.getInt32(CMSG.DATA, true) }]
      } else if (lines.includes('FDSTOREREMOVE=1')) {
        for (const stored of this.#stored) if (stored.name === name) closeSync(stored.fd)
        this.#stored = this.#stored.filter((stored) => stored.name !== name)
      }
    }
  }
}

import { once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

/** Passes TCP connections on to a port on loopback, until a test cuts the link. */
export class Link implements Disposable {
  readonly #server = createServer((socket) => this.#pass(socket))
  readonly #sockets = new Set<Socket>()
  readonly #target: number
  #isCut = false

  private constructor(target: number) {
    this.#target = target
  }

  static async open(target: number): Promise<Link> {
    const link = new Link(target)
    await once(link.#server.listen(0, '127.0.0.1'), 'listening')
    return link
  }

  get address(): string {
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  /** Closes the present connections, and each new one until `mend`. */
  cut(): void {
    this.#isCut = true
    for (const socket of this.#sockets) socket.destroy()
  }

  mend(): void {
    this.#isCut = false
  }

  [Symbol.dispose](): void {
    this.cut()
    this.#server.close()
  }

  #pass(client: Socket): void {
    if (this.#isCut) {
      client.destroy()
      return
    }
    const server = connect(this.#target, '127.0.0.1')
    this.#pipe(client, server)
    this.#pipe(server, client)
  }

  #pipe(source: Socket, sink: Socket): void {
    this.#sockets.add(source)
    source.setNoDelay().pipe(sink)
    // Each error is followed by `close`.
    source.on('error', () => undefined)
    source.on('close', () => {
      this.#sockets.delete(source)
      sink.destroy()
    })
  }
}

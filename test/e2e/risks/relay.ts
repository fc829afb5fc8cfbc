/**
 * Passes the connections of one command on to a server. A command needs much longer to start than
 * to make its change, and that time varies. So a judge counts from the command's requests when it
 * draws the moment of a kill, or lets several commands begin together.
 */
import { EventEmitter, once } from 'node:events'
import { connect, createServer, type AddressInfo, type Socket } from 'node:net'

export class Relay implements Disposable {
  readonly #server = createServer((client) => void this.#pass(client))
  readonly #sockets = new Set<Socket>()
  readonly #events = new EventEmitter()
  readonly #connected = Promise.withResolvers<void>()
  readonly #port: number
  readonly #gate: Promise<unknown> | undefined
  #requests = 0

  private constructor(port: number, gate: Promise<unknown> | undefined) {
    this.#port = port
    this.#gate = gate
  }

  /** `port` is the server's. Nothing reaches it until `gate` has resolved. */
  static async start(port: number, gate?: Promise<unknown>): Promise<Relay> {
    const relay = new Relay(port, gate)
    await once(relay.#server.listen(0, '127.0.0.1'), 'listening')
    return relay
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  whenConnected(): Promise<void> {
    return this.#connected.promise
  }

  /** Resolves when the command has sent that many requests other than GET, which may be never. */
  async whenSent(requests: number): Promise<void> {
    while (this.#requests < requests) await once(this.#events, 'request')
  }

  [Symbol.dispose](): void {
    this.#server.close()
    for (const socket of this.#sockets) socket.destroy()
  }

  async #pass(client: Socket): Promise<void> {
    this.#track(client)
    this.#connected.resolve()
    await this.#gate
    const server = this.#track(connect(this.#port, '127.0.0.1'))
    client.pipe(server).pipe(client)
    client.on('data', (chunk: Buffer) => {
      if (!/^(?:PUT|POST|DELETE) /.test(chunk.toString('latin1', 0, 7))) return
      this.#requests++
      this.#events.emit('request')
    })
    client.on('error', () => server.destroy())
    server.on('error', () => client.destroy())
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket)
    // A kill resets the connection.
    return socket.setNoDelay().on('error', () => undefined)
  }
}

import { once } from 'node:events'
import { createServer, type Server, type Socket } from 'node:net'

const HEAD = 'HTTP/1.1 200 OK\r\ncontent-length: 0\r\n'
const KEEPING_RESPONSE = `${HEAD}\r\n`
const CLOSING_RESPONSE = `${HEAD}connection: close\r\n\r\n`

/** An instance that can crash or hang. */
export class Target implements Disposable {
  readonly ip: string
  readonly port: number
  /** Whether a connection stays open if its request asks for that. */
  readonly #keepsAlive: boolean
  readonly #sockets = new Set<Socket>()
  #server: Server | undefined
  /** The unanswered requests of an instance that hangs. */
  #unanswered: Socket[] | undefined

  constructor(ip: string, port: number, keepsAlive: boolean) {
    this.ip = ip
    this.port = port
    this.#keepsAlive = keepsAlive
  }

  async repair(): Promise<void> {
    for (const socket of this.#unanswered ?? []) socket.end(CLOSING_RESPONSE)
    this.#unanswered = undefined
    if (this.#server !== undefined) return
    this.#server = createServer((socket) => this.#serve(socket))
    await once(this.#server.listen(this.port, this.ip), 'listening')
  }

  hang(): void {
    this.#unanswered = []
  }

  /** Closes the port and all connections, as the kernel does for a process that is killed. */
  crash(): void {
    this.#server?.close()
    this.#server = undefined
    for (const socket of this.#sockets) socket.destroy()
  }

  [Symbol.dispose](): void {
    this.crash()
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('error', () => socket.destroy())
    socket.once('close', () => this.#sockets.delete(socket))
    socket.once('data', (request) => {
      if (this.#unanswered !== undefined) this.#unanswered.push(socket)
      else if (this.#keepsAlive && request.includes('keep-alive')) socket.write(KEEPING_RESPONSE)
      else socket.end(CLOSING_RESPONSE)
    })
  }
}

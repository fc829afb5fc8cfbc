import { connect, type Socket } from 'node:net'

/**
 * A keep-alive HTTP/1.1 connection with one request at a time. It is several times cheaper than
 * Node's client, so that the server under test is the bottleneck.
 */
export class HttpClient implements Disposable {
  readonly #socket: Socket
  #received = ''
  #pending: PromiseWithResolvers<boolean> | undefined

  constructor(port: number) {
    this.#socket = connect({ host: '127.0.0.1', port, noDelay: true }).setEncoding('latin1')
    this.#socket.on('data', (text: string) => this.#receive(text))
    this.#socket.on('error', (error) => this.#pending?.reject(error))
    this.#socket.on('close', () => this.#pending?.reject(new Error('the connection was closed')))
  }

  /** Resolves to true if the response has status 200. `form` must be ASCII. */
  request(method: string, path: string, form = ''): Promise<boolean> {
    const type = form === '' ? '' : 'content-type: application/x-www-form-urlencoded\r\n'
    const length = method === 'GET' ? '' : `content-length: ${form.length}\r\n`
    this.#socket.write(
      `${method} ${path} HTTP/1.1\r\nhost: 127.0.0.1\r\n${type}${length}\r\n${form}`,
    )
    this.#pending = Promise.withResolvers()
    return this.#pending.promise
  }

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }

  #receive(text: string): void {
    const response = (this.#received += text)
    const headEnd = response.indexOf('\r\n\r\n')
    const length = Number(/\r\ncontent-length: *(\d+)/i.exec(response)?.[1] ?? 0)
    if (headEnd < 0 || response.length < headEnd + 4 + length) return
    this.#received = ''
    this.#pending?.resolve(response.startsWith('HTTP/1.1 200'))
  }
}

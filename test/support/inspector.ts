/** Client for the Node inspector of a running server, used to inject faults. */
export class Inspector implements Disposable {
  readonly #socket: WebSocket
  readonly #waiting = new Map<number, (result: unknown) => void>()
  readonly #workers: string[] = []
  #id = 0

  private constructor(socket: WebSocket) {
    this.#socket = socket
    socket.addEventListener('message', ({ data }) => this.#receive(String(data)))
  }

  static async attach(port: number): Promise<Inspector> {
    const list = await (await fetch(`http://127.0.0.1:${port}/json/list`)).json()
    const [target] = list as { webSocketDebuggerUrl: string }[]
    const socket = new WebSocket(target?.webSocketDebuggerUrl ?? '')
    const opened = Promise.withResolvers<unknown>()
    socket.addEventListener('open', opened.resolve)
    socket.addEventListener('error', opened.reject)
    await opened.promise
    return new Inspector(socket)
  }

  /** Evaluates an expression in the main thread without waiting for the result. */
  start(expression: string): void {
    void this.#call('Runtime.evaluate', { expression })
  }

  /** Evaluates an expression in every DNS worker and returns the number of workers. */
  async inWorkers(expression: string): Promise<number> {
    await this.#call('NodeWorker.enable', { waitForDebuggerOnStart: false })
    // If the expression ends a worker, its replacement may attach before the loop is over.
    const workers = [...this.#workers]
    for (const sessionId of workers) {
      const message = JSON.stringify({ id: 1, method: 'Runtime.evaluate', params: { expression } })
      await this.#call('NodeWorker.sendMessageToWorker', { sessionId, message })
    }
    return workers.length
  }

  async #call(method: string, params: object): Promise<unknown> {
    const id = ++this.#id
    const answered = Promise.withResolvers<unknown>()
    this.#waiting.set(id, answered.resolve)
    this.#socket.send(JSON.stringify({ id, method, params }))
    return await answered.promise
  }

  #receive(text: string): void {
    const {
      id = 0,
      method,
      params,
    } = JSON.parse(text) as {
      id?: number
      method?: string
      params?: { sessionId?: string; workerInfo?: { url: string } }
    }
    this.#waiting.get(id)?.(undefined)
    const isDns = /\bdns[/-]worker\.[jt]s$/.test(params?.workerInfo?.url ?? '')
    if (method === 'NodeWorker.attachedToWorker' && isDns) {
      this.#workers.push(params?.sessionId ?? '')
    }
  }

  [Symbol.dispose](): void {
    this.#socket.close()
  }
}

import { encodeGrpcFrame } from '../../src/adapters/grpc/frame.ts'
import { RawGrpc } from '../hostile/raw-grpc.ts'
import { sleep } from '../process.ts'
import type { GrpcLoad, GrpcRequest } from './grpc-loads.ts'

const TIMEOUT_MS = 5_000
const PUSH_TIMEOUT_MS = 30_000
const TRIES = 20
/** Real clients check their connection at this interval. */
const HEALTH_CHECK_MS = 5_000

/** gRPC clients that take turns to send a load's requests. */
export class PacedClients implements Disposable {
  readonly #count: number
  readonly #clients: RawGrpc[] = []
  readonly #healthChecks: NodeJS.Timeout
  #sent = 0

  constructor(count: number) {
    this.#count = count
    let checked = 0
    this.#healthChecks = setInterval(() => {
      void this.#send(checked++ % count, ['HealthCheckRequest', {}])
    }, HEALTH_CHECK_MS / count)
  }

  async connect(port: number, prepare: GrpcLoad['prepare']): Promise<void> {
    for (let n = 0; n < this.#count; n++) {
      const client = RawGrpc.connect(port, '127.0.0.1', '127.0.0.1')
      client.acknowledgesPushes = true
      this.#clients.push(client)
      for (const request of prepare(n)) await this.#insist(n, request)
    }
  }

  /**
   * Sends requests at the load's rate, whether or not earlier ones have been answered. Returns the
   * number that succeeded.
   */
  async run(load: Pick<GrpcLoad, 'rate' | 'request'>, seconds: number): Promise<number> {
    const responses: Promise<boolean>[] = []
    for (const start = performance.now(); responses.length < load.rate * seconds; await sleep(1)) {
      const due = load.rate * Math.min(seconds, (performance.now() - start) / 1_000)
      for (; responses.length < due; this.#sent++) {
        const client = this.#sent % this.#count
        const turn = Math.floor(this.#sent / this.#count)
        responses.push(this.#send(client, load.request(client, turn)))
      }
    }
    return (await Promise.all(responses)).filter(Boolean).length
  }

  /** Gives an instance a new weight, and returns the milliseconds until every client has it. */
  async timePush(change: (weight: number) => GrpcRequest): Promise<number> {
    const weight = 2 + this.#sent++
    const expected = new RegExp(`"weight":${weight}\\b`)
    const waiting = new Set(this.#clients)
    for (const client of waiting) {
      client.onPush = (_type, body) => {
        if (expected.test(body)) waiting.delete(client)
      }
    }
    const start = performance.now()
    await this.#insist(0, change(weight))
    for (; waiting.size > 0; await sleep(1)) {
      if (performance.now() - start > PUSH_TIMEOUT_MS)
        throw new Error(`${waiting.size} clients got no push`)
    }
    return performance.now() - start
  }

  [Symbol.dispose](): void {
    clearInterval(this.#healthChecks)
    for (const client of this.#clients) void client.close()
  }

  /** Repeats a request, as real clients do, because it can overtake the connection's setup. */
  async #insist(client: number, request: GrpcRequest): Promise<void> {
    for (let tries = 1; !(await this.#send(client, request)); tries++) {
      if (tries === TRIES) throw new Error(`the server rejected a ${request[0]}`)
      await sleep(10 * tries)
    }
  }

  async #send(client: number, [type, body]: GrpcRequest): Promise<boolean> {
    const frame = encodeGrpcFrame(type, JSON.stringify(body))
    const response = await this.#clients[client]?.request(frame, TIMEOUT_MS)
    return response?.includes('"resultCode":200') === true
  }
}

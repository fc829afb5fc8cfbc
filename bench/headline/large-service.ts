import { deregister, host, of, register, subscribe } from '../../test/adapters/grpc/requests.ts'
import { Meter } from '../dns/meter.ts'
import type { BenchProcess } from '../process.ts'
import type { Contender, Turn } from './comparison.ts'
import type { GrpcLoad, GrpcRequest } from './grpc-loads.ts'
import { PacedClients } from './paced-clients.ts'

const SUBSCRIBERS = 20
const CHANGES_PER_SECOND = 100
/** Clients that each keep removing and registering one instance. */
const RESTARTING_CLIENTS = 20
/** The other instances are registered in batches, each of which must fit into one HTTP/2 frame. */
const BATCH_SIZE = 50

export const LARGE_SIZES: readonly number[] = [1_000, 5_000]

export function largeServiceRow(size: number): string {
  return `Change in a service of ${size.toLocaleString('en')} instances`
}

/** A large service in a rolling deployment on one server, with its subscribers. */
export class LargeService implements Contender, Disposable {
  readonly server: BenchProcess
  readonly #size: number
  readonly #name: string
  readonly #steady: PacedClients
  readonly #restarting = new PacedClients(RESTARTING_CLIENTS)
  readonly #subscribers = new PacedClients(SUBSCRIBERS)

  constructor(server: BenchProcess, size: number) {
    this.server = server
    this.#size = size
    this.#name = `bench.large.${size}`
    this.#steady = new PacedClients(size / BATCH_SIZE)
  }

  async connect(port: number): Promise<void> {
    await this.#steady.connect(port, (client) => [this.#registerBatch(client)])
    await this.#restarting.connect(port, () => [])
    await this.#subscribers.connect(port, () => [
      ['SubscribeServiceRequest', subscribe(this.#name)],
    ])
  }

  /** Measures the CPU time per change, and how soon marked changes reach all subscribers. */
  async measure(seconds: number): Promise<Turn> {
    const load: Pick<GrpcLoad, 'rate' | 'request'> = {
      rate: CHANGES_PER_SECOND,
      request: (client, turn) => {
        const build = turn % 2 === 0 ? register : deregister
        return ['InstanceRequest', build(this.#name, 0, { ip: `127.3.0.${client + 1}` })]
      },
    }
    const meter = new Meter(this.server.pid)
    const [succeeded, delaysMs] = await Promise.all([
      this.#restarting.run(load, seconds),
      this.#timePushes(seconds),
    ])
    const cpuMs = meter.stop().cpu.run / 1e6 / (succeeded + delaysMs.length)
    const delayRow = `Slowest push with ${this.#size.toLocaleString('en')} instances`
    return {
      figures: [
        { row: largeServiceRow(this.#size), value: cpuMs, unit: ' ms' },
        { row: delayRow, value: Math.max(...delaysMs), unit: ' ms' },
      ],
      failedShare: 1 - succeeded / (CHANGES_PER_SECOND * seconds),
    }
  }

  [Symbol.dispose](): void {
    for (const clients of [this.#subscribers, this.#restarting, this.#steady])
      clients[Symbol.dispose]()
  }

  #registerBatch(client: number): GrpcRequest {
    const instances = Array.from({ length: BATCH_SIZE }, (_, n) => {
      return host(0, { ip: `127.2.${client}.${n + 1}` })
    })
    return ['BatchInstanceRequest', of(this.#name, { type: 'batchRegisterInstance', instances })]
  }

  /** The last marked change follows the load, so that the turn includes all the load's pushes. */
  async #timePushes(seconds: number): Promise<readonly number[]> {
    const mark = (weight: number): GrpcRequest => {
      return ['InstanceRequest', register(this.#name, 0, { ip: '127.1.0.1', weight })]
    }
    const delaysMs: number[] = []
    const end = performance.now() + seconds * 1_000
    for (let isLast = false; !isLast;) {
      isLast = performance.now() >= end
      delaysMs.push(await this.#subscribers.timePush(mark))
    }
    return delaysMs
  }
}

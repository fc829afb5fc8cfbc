import { connect, type Socket } from 'node:net'
import { addressOf, nameService } from '../../../bench/dns/packets.ts'

/**
 * Parameters of the heartbeat load. Each instance sends one heartbeat per interval, evenly spread.
 * Requests are pipelined over a few connections because one host cannot run 100,000 clients, but
 * the server still parses and answers each.
 */

interface BeatPlan {
  readonly httpPort: number
  readonly services: number
  readonly perService: number
  readonly intervalMs: number
}

const CONNECTIONS = 32
/** Short ticks, because the query generator shares this core. */
const TICK_MS = 2
/** Pipelined requests per batch. The server closes a connection that sends more. */
const PIPELINED = 8
const OK = '"code":10200'

class Beats {
  readonly #requests: readonly string[]
  /** Connections with no outstanding responses. */
  readonly #free: Socket[] = []
  readonly #perMs: number
  #sent = 0
  #answered = 0
  readonly #startedAt = performance.now()

  constructor(plan: BeatPlan) {
    this.#requests = requestsOf(plan)
    this.#perMs = this.#requests.length / plan.intervalMs
    for (let i = 0; i < CONNECTIONS; i++) this.#open(plan.httpPort)
    setInterval(() => this.#tick(), TICK_MS)
  }

  #open(port: number): void {
    const socket = connect({ port, host: '127.0.0.1', noDelay: true })
    this.#free.push(socket)
    let rest = ''
    let answered = 0
    socket.on('data', (chunk) => {
      const parts = (rest + chunk.toString('latin1')).split(OK)
      this.#answered += parts.length - 1
      answered += parts.length - 1
      rest = parts.at(-1)?.slice(-OK.length) ?? ''
      if (answered % PIPELINED === 0 && parts.length > 1) this.#free.push(socket)
    })
  }

  /** Counts of sent and successful heartbeats. */
  get counts(): { readonly sent: number; readonly answered: number } {
    return { sent: this.#sent, answered: this.#answered }
  }

  #tick(): void {
    let due = Math.floor((performance.now() - this.#startedAt) * this.#perMs) - this.#sent
    for (; due >= PIPELINED; due -= PIPELINED) {
      const socket = this.#free.shift()
      if (socket === undefined) return
      const batch: string[] = []
      for (let i = 0; i < PIPELINED; i++) {
        batch.push(this.#requests[this.#sent++ % this.#requests.length] ?? '')
      }
      socket.write(batch.join(''))
    }
  }
}

function requestsOf({ services, perService }: BeatPlan): readonly string[] {
  const requests: string[] = []
  for (let service = 1; service <= services; service++) {
    const { service: name, group } = nameService(service)
    const grouped = encodeURIComponent(`${group}@@${name}`)
    for (let i = 0; i < perService; i++) {
      const path = `/nacos/v1/ns/instance/beat?serviceName=${grouped}&ip=${addressOf(service, i)}&port=8080`
      requests.push(`PUT ${path} HTTP/1.1\r\nhost: a\r\ncontent-length: 0\r\n\r\n`)
    }
  }
  return requests
}

const beats = new Beats(JSON.parse(process.argv[2] ?? '{}') as BeatPlan)
process.on('SIGTERM', () => {
  process.stdout.write(JSON.stringify(beats.counts))
  process.exit(0)
})

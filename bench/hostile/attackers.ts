import { connect, type Socket } from 'node:net'
import { setPriority } from 'node:os'
import { parentPort, workerData } from 'node:worker_threads'
import { query } from '../../test/core/dns/answer/fixture.ts'

/** Parameters of the worker thread that opens abusive connections. */
export interface Attack {
  readonly http: number
  readonly dns: number
  readonly connections: number
  readonly isUnreadLists: boolean
}

/**
 * Number of source addresses. Each opens up to the per-client limit; excess connections are closed.
 */
const ADDRESSES = 20
const REOPEN_MS = 200
/** Interval at which slow clients send. */
const DRIP_MS = 1_000
/** Header and body sizes just below the limits up to which the server buffers. */
const HEADER_BYTES = 60_000
const BODY_BYTES = 80_000

interface Kind {
  readonly port: 'http' | 'dns'
  /** Sent at once. */
  readonly bytes: Buffer
  /** Sent repeatedly, so that the connection never counts as idle. */
  readonly drip?: string
  readonly reads?: boolean
}

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n`
const LIST = get('/nacos/v1/ns/instance/list?serviceName=plain')
const EXPLAIN = get('/cairn/v1/dns/explain?name=plain.nacos&type=SRV')
const POST = 'POST /nacos/v1/ns/instance HTTP/1.1\r\nHost: 127.0.0.1\r\n'

const KINDS: readonly Kind[] = [
  { port: 'http', bytes: Buffer.from(LIST.repeat(900)) },
  { port: 'http', bytes: Buffer.from(EXPLAIN.repeat(700)), reads: true },
  { port: 'http', bytes: Buffer.from(get('/livez').repeat(1_500)), reads: true },
  { port: 'http', bytes: Buffer.from(`${POST}X: ${'x'.repeat(HEADER_BYTES)}`), drip: 'x' },
  {
    port: 'http',
    bytes: Buffer.from(`${POST}Content-Length: ${BODY_BYTES}\r\n\r\n${'a=1&'.repeat(19_000)}`),
    drip: 'a',
  },
  { port: 'dns', bytes: framed('_all.plain.nacos', 'A', 1_500) },
  { port: 'dns', bytes: framed('plain.nacos', 'SRV', 1_500) },
  { port: 'dns', bytes: Buffer.concat([Buffer.of(255, 255), Buffer.alloc(60_000)]), drip: 'x' },
]

function framed(name: string, type: 'A' | 'SRV', times: number): Buffer {
  const message = query(name, type)
  const one = Buffer.concat([Buffer.of(message.length >> 8, message.length & 255), message])
  return Buffer.concat(Array.from({ length: times }, () => one))
}

class Attacker {
  readonly #kind: Kind
  readonly #to: { readonly port: number; readonly localAddress: string }
  #socket: Socket | undefined

  constructor(number: number, attack: Attack) {
    this.#kind = KINDS[number % KINDS.length] ?? { port: 'http', bytes: Buffer.alloc(0) }
    const localAddress = `127.0.1.${1 + (Math.floor(number / KINDS.length) % ADDRESSES)}`
    this.#to = { port: attack[this.#kind.port], localAddress }
    this.#open()
  }

  drip(): void {
    if (this.#kind.drip !== undefined) this.#socket?.write(this.#kind.drip)
  }

  #open(): void {
    const socket = connect({ host: '127.0.0.1', ...this.#to }, () => socket.write(this.#kind.bytes))
    this.#socket = socket
    socket.on('error', () => undefined)
    socket.once('close', () => setTimeout(() => this.#open(), REOPEN_MS))
    if (this.#kind.reads === true) socket.resume()
    else socket.pause()
  }
}

/** Lowest thread priority, because real attackers do not use the server's CPU. */
const NICE = 19

if (parentPort !== null) {
  setPriority(NICE)
  const attack = workerData as Attack
  const all = Array.from(
    { length: attack.connections },
    (_, i) => new Attacker(attack.isUnreadLists ? 0 : i, attack),
  )
  setInterval(() => {
    for (const attacker of all) attacker.drip()
  }, DRIP_MS)
}

import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { createServer, type AddressInfo, type Server } from 'node:net'
import {
  answerTo,
  nameIn,
  questionEnd,
  type AnswerParts,
} from '../../../core/dns/forward/upstream-message.ts'

/** A query as received by the fake upstream. */
export interface ReceivedQuery {
  readonly packet: Uint8Array
  readonly name: string
  readonly type: number
  readonly id: number
  readonly port: number
  readonly via: 'udp' | 'tcp'
}

/** Sends one packet back to where the query came from. */
export type Reply = (bytes: Uint8Array) => void
export type Behaviour = (query: ReceivedQuery, reply: Reply) => void

/** Answers any name with one address, TTL 300. */
export const WELL_BEHAVED: Behaviour = ({ packet, name }, reply) => {
  reply(answerTo(packet, { answers: [`${name.toLowerCase()} 300 A 192.0.2.7`] }))
}

/** Returns a behaviour that answers every query with the given message parts. */
export function respondWith(parts: AnswerParts): Behaviour {
  return ({ packet }, reply) => reply(answerTo(packet, parts))
}

/** A scriptable name server on the loopback interface, over UDP and TCP. */
export class FakeUpstream implements AsyncDisposable {
  readonly heard: ReceivedQuery[] = []
  behaviour: Behaviour = WELL_BEHAVED
  readonly #udp: Socket
  readonly #tcp: Server
  #isClosed = false

  private constructor(udp: Socket, tcp: Server) {
    this.#udp = udp
    this.#tcp = tcp
    udp.on('message', (message, from) => this.#onDatagram(message, from))
    tcp.on('connection', (socket) => {
      socket.on('error', () => socket.destroy())
      socket.on('data', (bytes: Uint8Array) => {
        const packet = bytes.slice(2)
        this.#answer(packet, socket.remotePort ?? 0, 'tcp', (reply) => {
          socket.write(Uint8Array.of(reply.length >> 8, reply.length & 255, ...reply))
        })
      })
    })
  }

  static async start(port = 0): Promise<FakeUpstream> {
    for (let tries = 0; ; tries++) {
      const udp = createSocket('udp4')
      udp.bind(port, '127.0.0.1')
      await once(udp, 'listening')
      const tcp = createServer()
      tcp.listen(udp.address().port, '127.0.0.1')
      try {
        await once(tcp, 'listening')
        return new FakeUpstream(udp, tcp)
      } catch (error) {
        // Free for UDP, but not for TCP.
        udp.close()
        if (port !== 0 || tries === 9) throw error
      }
    }
  }

  get port(): number {
    return (this.#tcp.address() as AddressInfo).port
  }

  get address(): string {
    return `127.0.0.1:${this.port}`
  }

  /** The queried names in lower case, excluding loop-detection probes. */
  get names(): readonly string[] {
    return this.heard.filter(({ type }) => type !== 16).map(({ name }) => name.toLowerCase())
  }

  /**
   * Runs one client lookup, and records each of its questions once. The forwarder repeats a query
   * after 150 ms, and a busy host can pause either process for longer.
   */
  async withoutRetries<T>(lookUp: () => Promise<T>): Promise<T> {
    const from = this.heard.length
    const result = await lookUp()
    // A retry was sent before the answer, so the next poll reads it at the latest.
    await new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
    const queries = this.heard.splice(from)
    const byQuestion = new Map(queries.map((q) => [`${q.name.toLowerCase()} ${q.type}`, q]))
    this.heard.push(...byQuestion.values())
    return result
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#udp.close()
    this.#tcp.close()
    await Promise.all([once(this.#udp, 'close'), once(this.#tcp, 'close')])
  }

  #onDatagram(message: Uint8Array, from: RemoteInfo): void {
    this.#answer(message, from.port, 'udp', (reply) => {
      this.#udp.send(reply, from.port, from.address)
    })
  }

  #answer(packet: Uint8Array, port: number, via: ReceivedQuery['via'], reply: Reply): void {
    const view = new DataView(packet.buffer, packet.byteOffset)
    const type = view.getUint16(questionEnd(packet) - 4)
    const heard = { packet, name: nameIn(packet), type, id: view.getUint16(0), port, via }
    this.heard.push(heard)
    // Loop-detection probes get NXDOMAIN.
    if (type === 16) reply(answerTo(packet, { flags: 0x8183 }))
    else this.behaviour(heard, reply)
  }
}

import {
  decode,
  encode,
  RECURSION_DESIRED,
  type DecodedPacket,
  type OptAnswer,
  type RecordType,
} from 'dns-packet'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { connect } from 'node:net'

/** Maximum time to wait for a DNS response. */
const TIMEOUT_MS = 60_000
/** Interval for resending a query, as resolvers do, because a busy machine may drop datagrams. */
const RETRY_MS = 5_000

/** DNS test client that sends any number of concurrent queries over one UDP socket. */
export class DnsClient implements Disposable {
  readonly #port: number
  readonly #address: string
  readonly #socket: Socket
  readonly #waiting = new Map<number, (answer: DecodedPacket) => void>()
  #id = 0

  /** `source` is the address from which the queries come, which decides their site and views. */
  constructor(port: number, address: string = '127.0.0.1', source?: string) {
    this.#port = port
    this.#address = address
    this.#socket = createSocket(address.includes(':') ? 'udp6' : 'udp4')
    if (source !== undefined) this.#socket.bind(0, source)
    this.#socket.on('message', (message) => {
      const answer = decode(message)
      this.#waiting.get(answer.id ?? 0)?.(answer)
    })
    // Ignore a send error. The affected query times out.
    this.#socket.on('error', () => undefined)
  }

  /**
   * Sends a query, without retries if `timeoutMs` is given. `udpSize` is the advertised EDNS size,
   * or 0 for no EDNS.
   */
  async query(
    name: string,
    type: RecordType,
    timeoutMs?: number,
    udpSize: number = 0,
  ): Promise<DecodedPacket> {
    const id = (this.#id = (this.#id + 1) & 0xff_ff)
    const query = encode({
      type: 'query',
      id,
      flags: RECURSION_DESIRED,
      questions: [{ name, type }],
      additionals: udpSize === 0 ? [] : [optOf(udpSize)],
    })
    const answered = Promise.withResolvers<DecodedPacket>()
    const timer = setTimeout(
      () => answered.reject(new Error(`no response for ${name} ${type}`)),
      timeoutMs ?? TIMEOUT_MS,
    )
    this.#waiting.set(id, answered.resolve)
    const send = (): void => this.#socket.send(query, this.#port, this.#address)
    const again = timeoutMs === undefined ? setInterval(send, RETRY_MS) : undefined
    send()
    try {
      return await answered.promise
    } finally {
      clearTimeout(timer)
      clearInterval(again)
      this.#waiting.delete(id)
    }
  }

  /** Returns the A records of a name in the order of the answer. */
  async addresses(name: string): Promise<readonly string[]> {
    const { answers = [] } = await this.query(name, 'A')
    return answers.flatMap((record) => (record.type === 'A' ? [record.data] : []))
  }

  [Symbol.dispose](): void {
    this.#socket.close()
  }
}

function optOf(udpPayloadSize: number): OptAnswer {
  const plain = { extendedRcode: 0, ednsVersion: 0, flags: 0, flag_do: false, options: [] }
  return { type: 'OPT', name: '.', udpPayloadSize, ...plain }
}

/** Sends one query over a new TCP connection. */
export async function queryOverTcp(
  port: number,
  name: string,
  type: RecordType,
): Promise<DecodedPacket> {
  const flags = RECURSION_DESIRED
  const query = encode({ type: 'query', id: 7, flags, questions: [{ name, type }] })
  const socket = connect(port, '127.0.0.1')
  await once(socket, 'connect')
  socket.end(Buffer.concat([Buffer.from([query.length >> 8, query.length & 0xff]), query]))
  const chunks: Buffer[] = []
  for await (const chunk of socket) chunks.push(chunk as Buffer)
  return decode(Buffer.concat(chunks).subarray(2))
}

/** Returns the response code as dns-packet names it, such as `NXDOMAIN`. */
export function rcodeOf(answer: DecodedPacket): string {
  return (answer as DecodedPacket & { readonly rcode: string }).rcode
}

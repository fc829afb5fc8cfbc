import { connect, type Socket } from 'node:net'
import { Packet } from 'dns2'
import { formatAddress } from '../../../kernel/address.ts'
import { errorMessage } from '../../../kernel/errors.ts'

/** A member answers within milliseconds. A list must not wait much longer for a lost one. */
export const QUERY_TIMEOUT_MS = 2_000

export interface DnsServer {
  /** An IP address or a host name. */
  readonly host: string
  readonly port: number
}

/** A record, with only the fields that the watch reads. Names are in lower case. */
export interface DnsRecord {
  readonly name: string
  readonly ttl: number
  /** The address of an A or AAAA record, or the target of an SRV record. */
  readonly data: string
  readonly priority: number
  readonly weight: number
  readonly port: number
}

/** A definite answer. If `records` is empty, the name has no such records, or does not exist. */
export interface DnsAnswer {
  readonly records: readonly DnsRecord[]
  /** The A and AAAA records of the additional section. */
  readonly addresses: readonly DnsRecord[]
  readonly isUnknown: boolean
  readonly isAuthoritative: boolean
}

/** Why a query has no definite answer. */
export interface NoAnswer {
  readonly problem: string
  /** True if the connection failed, which says nothing about the name. */
  readonly isServerLost?: boolean
}

export type Ask = (name: string, type: 'A' | 'AAAA' | 'SRV') => Promise<DnsAnswer | NoAnswer>

/** One TCP connection to a DNS server, on which several queries can be under way. */
export class DnsConnection implements Disposable {
  /** Set once the connection has failed or was closed. Every query then gets this problem. */
  failure: NoAnswer | undefined
  /** True if the connection failed because the server stopped responding. */
  hasTimedOut: boolean = false
  readonly label: string
  readonly #socket: Socket
  readonly #waiting = new Map<number, (response: Packet | NoAnswer) => void>()
  #received = Buffer.alloc(0)
  #responses = 0
  #lastId = 0

  constructor({ host, port }: DnsServer) {
    this.label = formatAddress(host, port)
    this.#socket = connect({ host, port, noDelay: true })
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk))
    this.#socket.on('error', (error) => this.#fail(errorMessage(error) || 'cannot connect'))
    this.#socket.on('close', () => this.#fail('the connection was closed'))
  }

  /** Never rejects. */
  readonly ask: Ask = async (name, type) => {
    const response = this.failure ?? (await this.#exchange(name, Packet.TYPE[type]))
    return 'problem' in response ? response : readAnswer(response, Packet.TYPE[type])
  };

  [Symbol.dispose](): void {
    this.#socket.destroy()
  }

  /**
   * Silence can mean that the server is lost, or only that this name is slow, as a forwarded one
   * can be. To tell them apart, a silent server gets a query that it need not forward. Only if it
   * answers nothing at all has the connection failed.
   */
  async #exchange(name: string, type: number): Promise<Packet | NoAnswer> {
    const { promise, resolve } = Promise.withResolvers<Packet | NoAnswer>()
    const responsesBefore = this.#responses
    const isSilent = (): boolean => this.#responses === responsesBefore
    using _probe = setTimeout(() => {
      if (isSilent()) this.#send('localhost', Packet.TYPE.A, { rd: 0 })
    }, QUERY_TIMEOUT_MS / 2)
    using _timeout = setTimeout(() => {
      if (isSilent()) {
        this.hasTimedOut = true
        this.#fail('no response')
      }
      resolve({ problem: 'no response' })
    }, QUERY_TIMEOUT_MS)
    const id = this.#send(name, type, { rd: 1 })
    this.#waiting.set(id, resolve)
    return await promise.finally(() => this.#waiting.delete(id))
  }

  /** Sends a query, and returns its ID. `rd` is the flag that asks for recursion. */
  #send(name: string, type: number, { rd }: { readonly rd: 0 | 1 }): number {
    const id = (this.#lastId = (this.#lastId + 1) & 0xffff)
    const query = new Packet()
    Object.assign(query.header, { id, rd })
    query.questions.push(new Packet.Question(name, type, Packet.CLASS.IN))
    const message = query.toBuffer()
    this.#socket.write(Buffer.concat([Buffer.of(message.length >> 8, message.length), message]))
    return id
  }

  /** Splits the stream into messages, each of which follows its length (RFC 1035 §4.2.2). */
  #receive(chunk: Buffer): void {
    this.#received = Buffer.concat([this.#received, chunk])
    while (this.#received.length >= 2) {
      const end = 2 + this.#received.readUInt16BE(0)
      if (this.#received.length < end) return
      const message = this.#received.subarray(2, end)
      this.#received = this.#received.subarray(end)
      this.#responses++
      try {
        const response = Packet.parse(message)
        this.#waiting.get(response.header.id)?.(response)
      } catch {
        return this.#fail('the response is not DNS')
      }
    }
  }

  #fail(problem: string): void {
    this.failure ??= { problem, isServerLost: true }
    for (const resolve of this.#waiting.values()) resolve(this.failure)
    this.#socket.destroy()
  }
}

/** Anything short of a complete list, or of a statement that there is none, is no answer. */
function readAnswer(response: Packet, type: number): DnsAnswer | NoAnswer {
  const { header, answers, authorities, additionals, errors } = response
  const isUnknown = header.rcode === Packet.RCODE.NXDOMAIN
  if (header.rcode !== Packet.RCODE.NOERROR && !isUnknown) {
    const known = Object.entries(Packet.RCODE).find(([, code]) => code === header.rcode)
    return { problem: known?.[0] ?? `response code ${header.rcode}` }
  }
  if (header.tc === 1) return { problem: 'too many instances for a DNS answer of 64 KiB' }
  if (errors.length > 0) return { problem: 'the response is malformed' }
  const records = answers.filter((record) => record.type === type).map(toRecord)
  // Without an SOA, an empty response is a referral, or an alias that the server did not follow.
  const hasSoa = authorities.some((record) => record.type === Packet.TYPE.SOA)
  if (records.length === 0 && !isUnknown && !hasSoa) return { problem: 'the answer is incomplete' }
  const addresses = additionals.filter(({ address }) => address !== undefined).map(toRecord)
  return { records, addresses, isUnknown, isAuthoritative: header.aa === 1 }
}

function toRecord(record: Packet['answers'][number]): DnsRecord {
  const { name, ttl, address, target, priority = 0, weight = 0, port = 0 } = record
  const data = (address ?? target ?? '').toLowerCase()
  return { name: name.toLowerCase(), ttl, data, priority, weight, port }
}

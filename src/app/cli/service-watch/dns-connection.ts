import { connect, type Socket } from 'node:net'
import { Packet } from 'dns2'
import { ALIAS_QUERY_TYPE, OPTION } from '../../../core/dns/protocol.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { errorMessage } from '../../../kernel/errors.ts'
import { hasStaleMark } from '../doctor/dns-query.ts'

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
  /** The address of an A or AAAA record, or the target of an SRV record or an ALIAS. */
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
  /** Concerns only the name in the question, and not the target of its CNAME (RFC 6604 §2). */
  readonly isAuthoritative: boolean
  /** The name at which a chain of CNAMEs ends, if the name in the question has a CNAME. */
  readonly canonicalName?: string | undefined
  /** True if the server says that its data may be old (RFC 8914 §4.4). */
  readonly isStale?: boolean
}

/** Why a query has no definite answer. */
export interface NoAnswer {
  readonly problem: string
  /** True if the connection failed, which says nothing about the name. */
  readonly isServerLost?: boolean
}

const { A, AAAA, SRV } = Packet.TYPE
const QUERY_TYPES = { A, AAAA, SRV, ALIAS: ALIAS_QUERY_TYPE }

export type Ask = (name: string, type: keyof typeof QUERY_TYPES) => Promise<DnsAnswer | NoAnswer>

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
    const response = this.failure ?? (await this.#exchange(name, QUERY_TYPES[type]))
    return 'problem' in response ? response : readAnswer(response, QUERY_TYPES[type])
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
    // Only the response to a query with EDNS can have the mark of a stale answer.
    query.additionals.push(Packet.Resource.EDNS([]))
    const message =
      type === A || type === AAAA ? withProxyOption(query.toBuffer()) : query.toBuffer()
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
  const canonicalName = answers.findLast((record) => record.type === Packet.TYPE.CNAME)?.domain
  return {
    records,
    addresses,
    isUnknown,
    isAuthoritative: header.aa === 1,
    canonicalName: canonicalName?.toLowerCase(),
    isStale: hasStaleMark(response),
  }
}

function toRecord(record: Packet['answers'][number]): DnsRecord {
  const { name, type, ttl, address, target, priority = 0, weight = 0, port = 0 } = record
  const data = type === ALIAS_QUERY_TYPE ? readAliasTarget(record) : (address ?? target ?? '')
  return { name: name.toLowerCase(), ttl, data: data.toLowerCase(), priority, weight, port }
}

/** The library does not know this type, and leaves its uncompressed name as bytes. */
function readAliasTarget({ data }: Packet['answers'][number]): string {
  if (!Buffer.isBuffer(data)) return ''
  const labels: string[] = []
  for (let at = 0; (data[at] ?? 0) > 0; at += 1 + (data[at] ?? 0))
    labels.push(data.toString('latin1', at + 1, at + 1 + (data[at] ?? 0)))
  return labels.join('.')
}

/**
 * Adds `OPTION.PROXY` to a query that ends with an empty OPT record, because dns2 drops options
 * that it does not know. The last two octets of that record are the length of its options.
 */
function withProxyOption(query: Buffer): Buffer {
  const option = Buffer.alloc(4)
  option.writeUInt16BE(OPTION.PROXY)
  const marked = Buffer.concat([query, option])
  marked.writeUInt16BE(option.length, query.length - 2)
  return marked
}

/**
 * Sends DNS queries that dns2 encodes and decodes, so that a diagnosis does not share the server's
 * codec. The clients of dns2 are not used: its TCP client has no timeout and no IPv6, and its UDP
 * client cannot tell a closed port from a dropped packet.
 */
import { createSocket } from 'node:dgram'
import { on, once } from 'node:events'
import { connect, isIPv6 } from 'node:net'
import { Packet, type EdnsOption, type Resource } from 'dns2'
import { failureCause, TIMEOUT_MS } from './finding.ts'

/** A UDP query is repeated at this interval, so that one lost packet does not fail a check. */
const RESEND_MS = 1_000

export interface DnsAddress {
  /** An IP address. */
  readonly host: string
  readonly port: number
}

export interface DnsQuery {
  readonly name: string
  readonly type: 'A' | 'AAAA' | 'SOA' | 'SRV' | 'TXT'
  /** Sets the CD bit, which disables DNSSEC validation in a resolver. */
  readonly isCheckingDisabled?: boolean
}

export interface DnsResponse {
  /** The response code, such as `NOERROR`. Undefined if no response arrived. */
  readonly rcode: string | undefined
  /** The `failureCause` if no response arrived, otherwise ''. */
  readonly cause: string
  readonly isRecursive: boolean
  readonly isAuthoritative: boolean
  /** True if the resolver marks the answer as stale (RFC 8914 §4.4). */
  readonly isStale: boolean
  /** True if the server says that it refuses this client (RFC 8914 §4.19). */
  readonly isProhibited?: boolean
  /**
   * The answer records of the queried type, and CNAME records. An SRV's `data` is its port, and a
   * TXT record's strings are joined by spaces.
   */
  readonly records: readonly { readonly data: string; readonly ttl: number }[]
}

/** Sends a query over one transport. Never rejects. */
export async function queryDns(
  server: DnsAddress,
  { name, type, isCheckingDisabled = false }: DnsQuery,
  transport: 'udp' | 'tcp' = 'udp',
): Promise<DnsResponse> {
  const query = new Packet()
  Object.assign(query.header, { id: Packet.uuid(), rd: 1, cd: Number(isCheckingDisabled) })
  query.questions.push(new Packet.Question(name, Packet.TYPE[type], Packet.CLASS.IN))
  query.additionals.push(Packet.Resource.EDNS([]))
  try {
    const exchange = transport === 'udp' ? exchangeUdp : exchangeTcp
    const signal = AbortSignal.timeout(TIMEOUT_MS)
    const { header, answers, additionals } = await exchange(server, query, signal)
    const isStale = hasStaleMark({ additionals })
    const isProhibited = hasError({ additionals }, Packet.EDE.PROHIBITED)
    const [rcode = `RCODE${header.rcode}`] =
      Object.entries(Packet.RCODE).find(([, code]) => code === header.rcode) ?? []
    const types = new Set<number>([Packet.TYPE[type], Packet.TYPE.CNAME])
    const records = answers.filter((record) => types.has(record.type)).map(toRecord)
    const flags = { isRecursive: header.ra === 1, isAuthoritative: header.aa === 1, isStale }
    return { rcode, cause: '', ...flags, isProhibited, records }
  } catch (error) {
    const flags = { isRecursive: false, isAuthoritative: false, isStale: false }
    return { rcode: undefined, cause: failureCause(error), ...flags, records: [] }
  }
}

/** Returns the data of up to `count` consecutive answers. Stops at one without records. */
export async function sampleAnswers(
  server: DnsAddress,
  query: DnsQuery,
  count: number,
): Promise<readonly (readonly string[])[]> {
  const answers: (readonly string[])[] = []
  while (answers.length < count) {
    const response = await queryDns(server, query)
    if (!hasRecords(response)) break
    answers.push(response.records.map(({ data }) => data))
  }
  return answers
}

export function hasRecords({ records }: DnsResponse): boolean {
  return records.length > 0
}

/** Names an unsuccessful response, such as `NXDOMAIN` or `no records`. */
export function describeResponse({ rcode }: DnsResponse): string {
  return rcode === 'NOERROR' ? 'no records' : (rcode ?? 'no response')
}

export function hasStaleMark(packet: Pick<Packet, 'additionals'>): boolean {
  return hasError(packet, Packet.EDE.STALE_ANSWER)
}

/** Returns true if a response has the Extended DNS Error with that code. */
function hasError({ additionals }: Pick<Packet, 'additionals'>, code: number): boolean {
  const isError = (option: EdnsOption): boolean => 'infoCode' in option && option.infoCode === code
  return additionals.some(({ rdata = [] }) => rdata.some(isError))
}

function toRecord({
  address,
  domain,
  primary,
  port,
  data,
  ttl,
}: Resource): DnsResponse['records'][number] {
  if (Array.isArray(data)) return { data: data.join(' '), ttl }
  return { data: address ?? domain ?? primary ?? String(port ?? ''), ttl }
}

async function exchangeUdp(
  server: DnsAddress,
  query: Packet,
  signal: AbortSignal,
): Promise<Packet> {
  const socket = createSocket(isIPv6(server.host) ? 'udp6' : 'udp4')
  let resend: NodeJS.Timeout | undefined
  try {
    // A connected socket ignores other senders, and reports a closed port as ECONNREFUSED.
    socket.connect(server.port, server.host)
    await once(socket, 'connect', { signal })
    const send = (): void => socket.send(query.toBuffer())
    resend = setInterval(send, RESEND_MS)
    send()
    for await (const [message] of on(socket, 'message', { signal })) {
      const response = Buffer.isBuffer(message) ? Packet.parse(message) : undefined
      if (response?.header.id !== query.header.id) continue
      return response.header.tc === 1 ? await exchangeTcp(server, query, signal) : response
    }
    throw new Error('the socket was closed')
  } finally {
    clearInterval(resend)
    socket.close()
  }
}

async function exchangeTcp(
  server: DnsAddress,
  query: Packet,
  signal: AbortSignal,
): Promise<Packet> {
  // The empty listener covers errors after the response, when dns2 no longer listens.
  const socket = connect({ ...server, signal }).on('error', () => undefined)
  try {
    const message = query.toBuffer()
    socket.write(Buffer.concat([Buffer.of(message.length >> 8, message.length & 0xff), message]))
    return Packet.parse(await Packet.readStream(socket))
  } finally {
    socket.destroy()
  }
}

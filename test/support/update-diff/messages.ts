// The wire format of updates (RFC 2136) and signatures (RFC 8945), independent of Cairn's code.
import assert from 'node:assert/strict'
import { createHmac } from 'node:crypto'

export const TYPE = {
  A: 1,
  NS: 2,
  CNAME: 5,
  SOA: 6,
  PTR: 12,
  MX: 15,
  TXT: 16,
  AAAA: 28,
  SRV: 33,
  DNAME: 39,
  DS: 43,
  DHCID: 49,
  TSIG: 250,
  AXFR: 252,
  MAILB: 253,
  MAILA: 254,
  ANY: 255,
  CAA: 257,
  PRIVATE: 65_280,
} as const
export const CLASS = { IN: 1, CH: 3, NONE: 254, ANY: 255 } as const
const RCODES =
  'NOERROR FORMERR SERVFAIL NXDOMAIN NOTIMP REFUSED YXDOMAIN YXRRSET NXRRSET NOTAUTH NOTZONE'

/** The fields of RDATA. A string is an absolute domain name. */
export type Rdata = readonly (string | Buffer)[]

interface Question {
  readonly name: string
  readonly type: number
  readonly class: number
}

export interface ResourceRecord extends Question {
  readonly ttl: number
  readonly data: Rdata
}

export interface Update {
  readonly zones: readonly Question[]
  readonly prerequisites: readonly ResourceRecord[]
  readonly changes: readonly ResourceRecord[]
  readonly isCompressed?: boolean
  readonly hasEdns?: boolean
}

export interface Key {
  readonly name: string
  /** In base64. */
  readonly secret: string
}

export interface DnsResponse {
  readonly rcode: string
  readonly answers: readonly ResourceRecord[]
  readonly isSigned: boolean
}

const OPT: ResourceRecord = { name: '.', type: 41, class: 1_232, ttl: 0, data: [] }
const UPDATE_FLAGS = 5 << 11
const FUDGE_SECONDS = 300
/** The offset and the number of the names in each type's RDATA. */
const NAME_FIELDS: ReadonlyMap<number, readonly [offset: number, count: number]> = new Map([
  [TYPE.NS, [0, 1]],
  [TYPE.CNAME, [0, 1]],
  [TYPE.SOA, [0, 2]],
  [TYPE.PTR, [0, 1]],
  [TYPE.MX, [2, 1]],
  [TYPE.SRV, [6, 1]],
  [TYPE.DNAME, [0, 1]],
])

export function u16(...values: readonly number[]): Buffer {
  return Buffer.from(values.flatMap((value) => [value >> 8, value & 255]))
}

export function u32(...values: readonly number[]): Buffer {
  return u16(...values.flatMap((value) => [value >>> 16, value & 0xffff]))
}

/** Encodes texts, each after its length. */
export function counted(...texts: readonly string[]): Buffer {
  return Buffer.from(
    texts.map((text) => String.fromCharCode(text.length) + text).join(''),
    'latin1',
  )
}

export function encodeUpdate(id: number, update: Update): Buffer {
  const { zones, prerequisites, changes, isCompressed = false, hasEdns = false } = update
  const additional = hasEdns ? [OPT] : []
  const counts = [zones, prerequisites, changes, additional].map(({ length }) => length)
  let bytes = u16(id, UPDATE_FLAGS, ...counts)
  const offsets = new Map<string, number>()
  const append = (field: string | Buffer, mayCompress = isCompressed): void => {
    if (typeof field !== 'string') return void (bytes = Buffer.concat([bytes, field]))
    if (field === '.' || field === '') return append(Buffer.of(0))
    const offset = offsets.get(field)
    if (mayCompress && offset !== undefined) return append(u16(0xc000 | offset))
    offsets.set(field, bytes.length)
    const dot = field.indexOf('.')
    append(counted(field.slice(0, dot)))
    append(field.slice(dot + 1), mayCompress)
  }
  for (const zone of zones)
    for (const field of [zone.name, u16(zone.type, zone.class)]) append(field)
  for (const record of [...prerequisites, ...changes, ...additional]) {
    append(record.name)
    append(Buffer.concat([u16(record.type, record.class), u32(record.ttl), u16(0)]))
    const start = bytes.length
    // Only the types of RFC 1035 may have compressed RDATA (RFC 3597 §4).
    for (const field of record.data) append(field, isCompressed && record.type <= TYPE.TXT)
    bytes.writeUInt16BE(bytes.length - start, start - 2)
  }
  return bytes
}

export function encodeTransferRequest(id: number, zone: string): Buffer {
  return Buffer.concat([u16(id, 0, 1, 0, 0, 0), encodeName(zone), u16(TYPE.AXFR, CLASS.IN)])
}

export function sign(message: Buffer, key: Key): Buffer {
  const name = encodeName(key.name)
  const algorithm = encodeName('hmac-sha256.')
  const time = Buffer.concat([u16(0), u32(Math.floor(Date.now() / 1_000)), u16(FUDGE_SECONDS)])
  const mac = createHmac('sha256', Buffer.from(key.secret, 'base64'))
    .update(Buffer.concat([message, name, u16(CLASS.ANY), u32(0), algorithm, time, u16(0, 0)]))
    .digest()
  const id = message.readUInt16BE(0)
  const data = Buffer.concat([algorithm, time, u16(mac.length), mac, u16(id, 0, 0)])
  const header = Buffer.concat([name, u16(TYPE.TSIG, CLASS.ANY), u32(0), u16(data.length)])
  const signed = Buffer.concat([message, header, data])
  signed.writeUInt16BE(message.readUInt16BE(10) + 1, 10)
  return signed
}

function encodeName(name: string): Buffer {
  return counted(...name.split('.'))
}

export function decodeResponse(bytes: Buffer): DnsResponse {
  let at = 12
  const take = (length: number): Buffer => bytes.subarray(at, (at += length))
  const readName = (): string => {
    const length = take(1).readUInt8()
    if (length === 0) return ''
    if (length < 0xc0) return `${take(length).toString('latin1')}.${readName()}`
    const end = at + 1
    at = bytes.readUInt16BE(at - 1) & 0x3fff
    const name = readName()
    at = end
    return name
  }
  const readRecord = (): ResourceRecord => {
    const name = readName()
    const header = take(10)
    const type = header.readUInt16BE(0)
    const end = at + header.readUInt16BE(8)
    const [offset, count] = NAME_FIELDS.get(type) ?? [0, 0]
    const fields = [take(offset), ...Array.from({ length: count }, () => readName() || '.')]
    const data = [...fields, take(end - at)].filter(({ length }) => length > 0)
    return { name, type, class: header.readUInt16BE(2), ttl: header.readUInt32BE(4), data }
  }
  for (let left = bytes.readUInt16BE(4); left > 0; left--) {
    readName()
    take(4)
  }
  const [answers = [], , additional = []] = [6, 8, 10].map((offset) =>
    Array.from({ length: bytes.readUInt16BE(offset) }, readRecord),
  )
  assert.equal(at, bytes.length, 'the response has trailing bytes')
  return {
    rcode: RCODES.split(' ')[bytes.readUInt8(3) & 15] ?? 'unassigned',
    answers,
    isSigned: additional.at(-1)?.type === TYPE.TSIG,
  }
}

/** Formats a record with its names as they are, and its other data in hexadecimal. */
export function formatRecord(record: ResourceRecord): string {
  const data = record.data.map((it) => (typeof it === 'string' ? it : it.toString('hex')))
  const kind = [nameOf(CLASS, record.class), nameOf(TYPE, record.type)]
  return [record.name, record.ttl, ...kind, ...data].join(' ')
}

function nameOf(table: Readonly<Record<string, number>>, code: number): string {
  return Object.keys(table).find((name) => table[name] === code) ?? String(code)
}

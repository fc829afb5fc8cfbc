/**
 * The storage format of DNS records and zones. As in all records of the store, properties that a
 * later version has written are preserved.
 */
import { invalid } from '../../../kernel/errors.ts'
import {
  asString,
  asStrings,
  objectsIn,
  parseRecordJson,
  requireNumber,
  type JsonObject,
} from '../../../kernel/json.ts'
import type { EntryChange } from '../../store/write.ts'
import { parseName } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { reverseNameOf, shortNameOf, toNameText } from './names.ts'
import { toRdata } from './values.ts'

export const DNS_PREFIX = 'dns/'
/** Every write of records or zones changes this key, so that these writes have one order. */
export const HEAD_KEY: string = `${DNS_PREFIX}head`
/** Exists while only the operator key may change records and zones. */
export const LOCK_KEY: string = `${DNS_PREFIX}lock`
export const NAME_PREFIX: string = `${DNS_PREFIX}name/`
export const ZONE_PREFIX: string = `${DNS_PREFIX}zone/`

/** The records of one type at one name. */
export interface RecordSet {
  readonly type: number
  readonly ttl: number
  /** In zone file syntax, with absolute names. */
  readonly values: readonly string[]
  /** The addresses among `values` whose PTR points to this name. The PTR itself is not stored. */
  readonly reverse?: readonly string[] | undefined
  /** True if the name's first label alone also has this set. That copy is not stored either. */
  readonly short?: true | undefined
  /** The label from `cairn record import --owner`. */
  readonly owner?: string | undefined
  /** A comment for people. */
  readonly note?: string | undefined
}

export interface NameEntry {
  /** Sorted by type, and never empty. */
  readonly sets: readonly RecordSet[]
  /** The number of the write that created the entry. */
  readonly since: number
}

export interface ZoneEntry {
  readonly serial: number
  /** The SOA's value. Its serial is 0, and `serial` takes its place. */
  readonly soa: string
  /** The TTL of the SOA and of the generated NS records. */
  readonly ttl: number
  /** The generated NS records, which apply while the apex has no NS record of its own. */
  readonly servers: readonly string[]
  /**
   * Set until the import that creates the zone has finished: the number of its first write. Neither
   * the zone nor the names that were created since then are served.
   */
  readonly pendingSince?: number | undefined
}

export interface HeadEntry {
  /** Counts the writes. */
  readonly number: number
  /** The author of the last write, for the history of every member. */
  readonly by?: string | undefined
  /** When a backup last replaced the records, in Unix ms. The history has no such changes. */
  readonly restoredAt?: number | undefined
}

/** A decoded entry. `entry` is undefined if it was deleted. */
export type DnsEntry =
  | { readonly kind: 'name'; readonly name: string; readonly entry: NameEntry | undefined }
  | { readonly kind: 'zone'; readonly name: string; readonly entry: ZoneEntry | undefined }
  | { readonly kind: 'head'; readonly entry: HeadEntry | undefined }
  | { readonly kind: 'other' }

export function readDnsEntry({ key, value }: EntryChange): DnsEntry {
  const read = <Entry>(decode: (json: JsonObject) => Entry): Entry | undefined =>
    value === undefined ? undefined : decode(parseRecordJson(value))
  if (key.startsWith(NAME_PREFIX)) {
    return { kind: 'name', name: readName(key, NAME_PREFIX), entry: read(readNameEntry) }
  }
  if (key.startsWith(ZONE_PREFIX)) {
    return { kind: 'zone', name: readName(key, ZONE_PREFIX), entry: read(readZoneEntry) }
  }
  return key === HEAD_KEY ? { kind: 'head', entry: read(readHead) } : { kind: 'other' }
}

export function toEntryChange(key: string, entry: object | undefined): EntryChange {
  return { key, value: entry && JSON.stringify(entry) }
}

export function isSameEntry(a: object | undefined, b: object | undefined): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b)
}

/** Returns the records that follow a name's sets, by their name: PTRs and the short name. */
export function listClaims(
  name: string,
  sets: readonly RecordSet[] = [],
): readonly (readonly [string, readonly RecordSet[]])[] {
  const pointers = sets.flatMap(({ reverse = [], ttl }) =>
    reverse.map(
      (address) => [reverseNameOf(address), [{ type: TYPE.PTR, ttl, values: [name] }]] as const,
    ),
  )
  const copies = sets.flatMap(({ short, type, ttl, values }) =>
    short ? { type, ttl, values } : [],
  )
  return copies.length === 0 ? pointers : [...pointers, [shortNameOf(name), copies]]
}

export function hasShortName(sets: readonly RecordSet[] = []): boolean {
  return sets.some(({ short }) => short)
}

export function findSet(
  sets: readonly RecordSet[] | undefined,
  type: number,
): RecordSet | undefined {
  return sets?.find((set) => set.type === type)
}

/** Returns an SOA's value with another serial. */
export function withSerial(soa: string, serial: number): string {
  return soa.split(' ').with(2, String(serial)).join(' ')
}

export function serialIn(soa: string): number {
  return Number(soa.split(' ')[2])
}

function readName(key: string, prefix: string): string {
  const name = key.slice(prefix.length)
  if (name === '.' || toNameText(parseName(name)) !== name) throw invalid('invalid name in the key')
  return name
}

function readHead(json: JsonObject): HeadEntry {
  const by = asString(json['by']) || undefined
  return {
    ...json,
    number: requireNumber(json['number']),
    by,
    restoredAt: Number(json['restoredAt']) || undefined,
  }
}

function readNameEntry(json: JsonObject): NameEntry {
  const sets = objectsIn(json['sets']).map(readSet)
  if (sets.length === 0) throw invalid('a name has no records')
  return { ...json, sets, since: requireNumber(json['since']) }
}

/** Parses every value, so that compiling the set cannot fail. */
function readSet(json: JsonObject): RecordSet {
  const type = requireNumber(json['type'])
  const values = asStrings(json['values'])
  if (values.length === 0) throw invalid('a record set has no values')
  for (const value of values) toRdata(type, value)
  const short = json['short'] === true || undefined
  const set = {
    ...json,
    type,
    ttl: requireNumber(json['ttl']),
    values,
    short,
    note: asString(json['note']) || undefined,
  }
  if (json['reverse'] === undefined) return set
  const reverse = asStrings(json['reverse'])
  for (const address of reverse) reverseNameOf(address)
  return { ...set, reverse }
}

function readZoneEntry(json: JsonObject): ZoneEntry {
  const serial = requireNumber(json['serial'])
  const soa = asString(json['soa'])
  const servers = asStrings(json['servers'])
  if (soa.split(' ').length !== 7) throw invalid('invalid SOA')
  toRdata(TYPE.SOA, withSerial(soa, serial))
  for (const server of servers) toRdata(TYPE.NS, server)
  return { ...json, serial, soa, ttl: requireNumber(json['ttl']), servers }
}

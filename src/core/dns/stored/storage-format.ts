/**
 * The storage format of DNS records and zones. As in all records of the store, properties that a
 * later version has written are preserved.
 */
import { invalid } from '../../../kernel/errors.ts'
import {
  isObject,
  asString,
  asStrings,
  parseJson,
  parseRecordJson,
  requireNumber,
  type JsonObject,
} from '../../../kernel/json.ts'
import type { EntryChange } from '../../store/write.ts'
import { isPlainName, parseName } from '../name.ts'
import { PSEUDO_TYPE, TYPE } from '../protocol.ts'
import { reverseNameOf, shortNameOf, toNameText } from './names.ts'
import { toRdata } from './values.ts'
import { GENERIC_ALIAS_TYPE, readGenericAlias, toGenericAlias } from './alias-format.ts'
import { tryParse } from '../../../kernel/try-parse.ts'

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
  /** Stored only where it differs from what the owner implies. Read it with `isEditedSet`. */
  readonly isEdited?: boolean | undefined
}

/**
 * Returns true if anything other than an import has last written the set. Only an import gives a
 * set an owner, so without a mark, a set counts as imported if it has one.
 */
export function isEditedSet({ isEdited, owner }: RecordSet): boolean {
  return isEdited ?? owner === undefined
}

/** Returns the set with the mark that makes `isEditedSet` return `isEdited`. */
export function markSet({ isEdited: _mark, ...set }: RecordSet, isEdited: boolean): RecordSet {
  return isEditedSet(set) === isEdited ? set : { ...set, isEdited }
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
  /**
   * Set from a restore until the serial is known to be above that of every listed secondary. It
   * names the secondaries for which this is known already. See `restored-serials.ts`.
   */
  readonly overtaken?: readonly string[] | undefined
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

export function toNameChange(name: string, entry: NameEntry | undefined): EntryChange {
  const stored = entry && { ...entry, sets: entry.sets.flatMap(toStoredSets) }
  return toEntryChange(NAME_PREFIX + name, stored)
}

export function isSameEntry(a: object | undefined, b: object | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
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
  const copies = listShortSets(sets)
  return copies.length === 0 ? pointers : [...pointers, [shortNameOf(name), copies]]
}

/** Returns the names of `listClaims`, at a fraction of its cost. */
export function listClaimedNames(name: string, sets: readonly RecordSet[] = []): readonly string[] {
  const names: string[] = []
  for (const { reverse } of sets) if (reverse) names.push(...reverse.map(reverseNameOf))
  if (hasShortName(sets)) names.push(shortNameOf(name))
  return names
}

export function listShortSets(sets: readonly RecordSet[]): readonly RecordSet[] {
  // A short name must not serve the static addresses that an ALIAS hides.
  return sets
    .filter(({ type, short }) => short ?? (type === PSEUDO_TYPE.ALIAS && hasShortName(sets)))
    .map(({ type, ttl, values }) => ({ type, ttl, values }))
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

/** Returns the target of a name's ALIAS, in lower case. */
export function findAliasTarget(sets: readonly RecordSet[] | undefined): string | undefined {
  return findSet(sets, PSEUDO_TYPE.ALIAS)?.values[0]
}

/** Returns an SOA's value with another serial. */
export function withSerial(soa: string, serial: number): string {
  return soa.split(' ').with(2, String(serial)).join(' ')
}

export function serialIn(soa: string): number {
  return Number(soa.split(' ')[2])
}

/** Returns the mailbox (RNAME) of an SOA's value, in lower case. */
export function mailboxIn(soa: string): string {
  return soa.split(' ')[1]?.toLowerCase() ?? ''
}

function readName(key: string, prefix: string): string {
  const name = key.slice(prefix.length)
  if (isPlainName(name)) return name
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

/** Returns true if the entry is as Cairn writes it, so that it needs no copy. */
function isRegularEntry(json: JsonObject): json is JsonObject & NameEntry {
  const { sets, since } = json
  return Number.isInteger(since) && Array.isArray(sets) && sets.every(isRegularSet)
}

function isRegularSet(json: unknown): boolean {
  if (!isObject(json)) return false
  const { type, ttl, values, reverse, short, note } = json
  if (!Number.isInteger(type) || !Number.isInteger(ttl) || !isStrings(values)) return false
  if (reverse !== undefined && !isStrings(reverse)) return false
  return (
    (short === undefined || short === true) && note === undefined && type !== GENERIC_ALIAS_TYPE
  )
}

function isStrings(json: unknown): boolean {
  return Array.isArray(json) && json.every((item) => typeof item === 'string')
}

/** A set that cannot be read is kept as it is, and leaves the name's other sets alone. */
function readNameEntry(json: JsonObject): NameEntry {
  const stored: readonly unknown[] = Array.isArray(json['sets']) ? json['sets'] : []
  if (stored.length === 0) throw invalid('a name has no records')
  if (isRegularEntry(json) && json.sets.every(isCompilable)) return json
  const sets: RecordSet[] = []
  const unreadable: string[] = []
  for (const item of stored) {
    const set = isObject(item) ? tryParse(() => readSet(item)) : undefined
    if (set !== undefined && isCompilable(set)) sets.push(fromStoredSet(set))
    else unreadable.push(JSON.stringify(item))
  }
  if (unreadable.length > 0) sets.push({ type: PSEUDO_TYPE.UNREADABLE, ttl: 0, values: unreadable })
  return { ...json, sets: sets.toSorted(compareTypes), since: requireNumber(json['since']) }
}

export function compareTypes(a: RecordSet, b: RecordSet): number {
  return a.type - b.type
}

function isCompilable({ type, values, reverse = [] }: RecordSet): boolean {
  const parse = (): true => {
    for (const value of values) toRdata(type, value)
    for (const address of reverse) reverseNameOf(address)
    return true
  }
  return type === (type & 0xffff) && values.length > 0 && tryParse(parse) === true
}

/** `alias` repeats the target, so a set whose values 0.9.0 has changed is no ALIAS any more. */
function fromStoredSet({ alias, ...set }: RecordSet & { readonly alias?: unknown }): RecordSet {
  const target = readGenericAlias(set)
  if (target === undefined || target !== alias) return set
  return { ...set, type: PSEUDO_TYPE.ALIAS, values: [target] }
}

function toStoredSets(set: RecordSet): readonly unknown[] {
  const { type, values } = set
  if (type === PSEUDO_TYPE.UNREADABLE) return values.map((value) => parseJson(value))
  if (type !== PSEUDO_TYPE.ALIAS) return [set]
  return [
    { ...set, type: GENERIC_ALIAS_TYPE, values: values.map(toGenericAlias), alias: values[0] },
  ]
}

function readSet(json: JsonObject): RecordSet {
  const type = requireNumber(json['type'])
  const values = asStrings(json['values'])
  const short = json['short'] === true || undefined
  const set = {
    ...json,
    type,
    ttl: requireNumber(json['ttl']),
    values,
    short,
    note: asString(json['note']) || undefined,
  }
  return json['reverse'] === undefined ? set : { ...set, reverse: asStrings(json['reverse']) }
}

function readZoneEntry(json: JsonObject): ZoneEntry {
  const serial = requireNumber(json['serial'])
  const soa = asString(json['soa'])
  const servers = asStrings(json['servers'])
  if (soa.split(' ').length !== 7) throw invalid('invalid SOA')
  toRdata(TYPE.SOA, withSerial(soa, serial))
  for (const server of servers) toRdata(TYPE.NS, server)
  const overtaken = json['overtaken'] === undefined ? undefined : asStrings(json['overtaken'])
  const entry = { ...json, serial, soa, ttl: requireNumber(json['ttl']), servers }
  return overtaken === undefined ? entry : { ...entry, overtaken }
}

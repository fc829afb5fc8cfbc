import { parseIPv6 } from '../../kernel/ip.ts'
import {
  asObject,
  asString,
  asStrings,
  objectsIn,
  parseRecordJson,
  requireNumber,
} from '../../kernel/json.ts'
import { readEvidence, readLineage, type Evidence } from '../health/evidence.ts'
import { SERVICE_PREFIX, serviceRecordKey } from '../registry/storage-format.ts'
import type { ServiceRef } from '../registry/state.ts'
import { canonicalHost, formatAddress } from '../../kernel/address.ts'

/** Key prefix of primary records in the durable store. Releases without roles ignore it. */
export const PRIMARY_PREFIX = 'primary/'
/** Maximum number of stored rivals. Further claimants join when there is room. */
const RIVALS_MAX = 32

/**
 * The stored primary of a service and its superseded predecessors. It holds addresses instead of
 * instance keys, so registering a database again, in any cluster, does not remove its mark.
 *
 * Older releases copy the fields that they do not know into their next record. The fields that name
 * a term therefore count only in that term.
 */
export interface PrimaryRecord {
  /**
   * The address of the last accepted primary. It stays while that instance is down or absent. It is
   * empty if a contest began before there was a primary.
   */
  readonly primary: string
  /** Increases by one whenever the primary or the contest changes. */
  readonly term: number
  /** Former primaries and their replicas, until they follow the primary. Oldest first. */
  readonly superseded: readonly string[]
  /** The primary's address, if it has been drained or disabled since before its promotion. */
  readonly promotedDrained?: string | undefined
  /** The primary's `Ancestry.lineage` when a check last confirmed the primary. */
  readonly lineage?: { readonly term: number; readonly id: string } | undefined
  /** While a contest is stored, there is no primary. */
  readonly contest?: Contest | undefined
  /** Set if the record comes from a backup and has not been compared with the servers' claims. */
  readonly restored?: { readonly term: number } | undefined
  /** Set if an operator chose the primary. `by` is empty if the operator is unknown. */
  readonly named?: { readonly term: number; readonly by: string } | undefined
  /** Wall-clock time since which the login rule has kept the primary. */
  readonly keptSince?: number | undefined
  /**
   * Set once two servers have held a leader lock at the same time, as in two Patroni clusters. A
   * lock is then an ordinary claim, until the record has neither a contest nor a superseded mark.
   */
  readonly hasRivalLocks?: true | undefined
}

export interface Contest {
  readonly term: number
  /** Wall-clock time at which the contest began. */
  readonly since: number
  /** In the order in which they were primary. A stored contest has at least two. */
  readonly rivals: readonly Rival[]
}

export interface Rival {
  readonly address: string
  /** What the server reported when it joined the contest. It may be down when someone decides. */
  readonly evidence?: Evidence | undefined
}

/** A change of a service's recorded primary. */
export interface PrimaryChange {
  readonly ref: ServiceRef
  /** The address of the former primary, or empty if there was none. */
  readonly from: string
  readonly to: string
  readonly term: number
  /** The operator who named the new primary. */
  readonly by: string | undefined
}

/** Stands for the record of a service that has none. */
export const NO_RECORD: PrimaryRecord = { primary: '', term: 0, superseded: [] }

/** Returns `host:port` in canonical spelling, with an IPv6 address in brackets. */
export function addressOf({ ip, port }: { readonly ip: string; readonly port: number }): string {
  const host = canonicalHost(ip)
  if (parseIPv6(host) !== undefined) return formatAddress(host, port)
  // The result is stored, so other hosts get no brackets even if they contain a colon.
  return `${host.replace(/\.$/, '')}:${port}`
}

/** Reads a stored address. Up to 0.4.0, some spellings of IPv6 were stored as registered. */
function readAddress(value: unknown): string {
  const address = asString(value)
  return /:.*:/.test(address) ? addressOf(splitRecordedAddress(address)) : address
}

/** Splits a result of `addressOf`. */
export function splitRecordedAddress(address: string): { ip: string; port: number } {
  const at = address.lastIndexOf(':')
  const ip = address.slice(0, at).replace(/^\[(.*)\]$/, '$1')
  return { ip, port: Number(address.slice(at + 1)) }
}

export function primaryRecordKey(ref: ServiceRef): string {
  return PRIMARY_PREFIX + serviceRecordKey(ref).slice(SERVICE_PREFIX.length)
}

/** Returns the key of the service record that a primary record belongs to. */
export function serviceKeyOf(primaryKey: string): string {
  return SERVICE_PREFIX + primaryKey.slice(PRIMARY_PREFIX.length)
}

/** Decodes a record, keeping the fields of newer versions. */
export function readPrimaryRecord(value: string): PrimaryRecord {
  const json = parseRecordJson(value)
  const term = requireNumber(json['term'])
  const contest = asObject<Contest>(json['contest'])
  const named = asObject<PrimaryRecord['named']>(json['named'])
  const lineage = asObject(json['lineage'])
  const id = lineage['term'] === term ? readLineage(lineage['id']) : undefined
  return {
    ...json,
    primary: readAddress(json['primary']),
    term,
    superseded: asStrings(json['superseded'])
      .map(readAddress)
      .filter((address) => address !== ''),
    promotedDrained: asString(json['promotedDrained']) || undefined,
    contest: contest.term === term ? readContest(contest) : undefined,
    restored: asObject(json['restored'])['term'] === term ? { term } : undefined,
    named: named.term === term ? { term, by: asString(named.by) } : undefined,
    keptSince: typeof json['keptSince'] === 'number' ? json['keptSince'] : undefined,
    hasRivalLocks: json['hasRivalLocks'] === true || undefined,
    lineage: id === undefined ? undefined : { term, id },
  }
}

/**
 * Returns a record without the field `onTrial`. Up to 0.10.0, a mark moved there at the first sign
 * of replication. Such a server is not known to follow yet, so it counts as marked, unless it has
 * become the primary or a rival since.
 */
export function withUnprovenAsSuperseded(
  stored: PrimaryRecord & { readonly onTrial?: unknown },
): PrimaryRecord {
  const { onTrial, ...record } = stored
  const rivals = record.contest?.rivals.map(({ address }) => address) ?? []
  const contenders = new Set([record.primary, ...rivals])
  const unproven = asStrings(onTrial).filter((address) => !contenders.has(address))
  return { ...record, superseded: [...new Set([...record.superseded, ...unproven])] }
}

export function readContest(json: unknown): Contest {
  const { term, since, rivals } = asObject<Contest>(json)
  return {
    term: requireNumber(term),
    since: requireNumber(since),
    rivals: objectsIn(rivals).map(({ address, evidence }) => {
      return { address: readAddress(address), evidence: readEvidence(evidence) }
    }),
  }
}

/** Returns the record with the primary's lineage, or the same record if there is nothing new. */
export function withLineage(record: PrimaryRecord, id: string | undefined): PrimaryRecord {
  const isNew = id !== undefined && id !== record.lineage?.id
  return isNew ? { ...record, lineage: { term: record.term, id } } : record
}

/**
 * Updates `promotedDrained`, given whether the primary is withdrawn. May return the same record.
 */
export function withPromotedDrained(
  record: PrimaryRecord,
  before: PrimaryRecord,
  isWithdrawn: boolean,
): PrimaryRecord {
  const { primary } = record
  const isPromoted = before.primary !== '' && before.primary !== primary
  const promotedDrained =
    isWithdrawn && (isPromoted || record.promotedDrained === primary) ? primary : undefined
  return promotedDrained === record.promotedDrained ? record : { ...record, promotedDrained }
}

/** Returns the next record, in which `winner` supersedes the former primary and `losers`. */
export function withPrimary(
  record: PrimaryRecord,
  winner: string,
  losers: readonly string[] = [],
): PrimaryRecord {
  const marks = new Set([...record.superseded, record.primary, ...losers])
  const superseded = [...marks].filter((address) => address !== winner && address !== '')
  const next = { ...nextTerm(record), primary: winner, superseded }
  const rival = record.contest?.rivals.find(({ address }) => address === winner)
  const isRelated = winner === record.primary || rival?.evidence?.systemId === record.lineage?.id
  return isRelated ? next : { ...next, lineage: undefined }
}

/**
 * Returns the next record, in which exactly `rivals` compete for the role. A single rival has won.
 * `wall` is the wall-clock time, which becomes the start of a new contest.
 */
export function withRivals(
  record: PrimaryRecord,
  rivals: readonly Rival[],
  wall: number,
): PrimaryRecord {
  const [first, second] = rivals
  if (first === undefined) return nextTerm(record)
  if (second === undefined) return withPrimary(record, first.address)
  const next = nextTerm(record)
  const { term } = next
  return {
    ...next,
    superseded: record.superseded.filter((mark) => !rivals.some(({ address }) => address === mark)),
    contest: { term, since: record.contest?.since ?? Math.floor(wall), rivals },
    restored: record.restored && { term },
  }
}

/** Returns the first rival with each address, up to the limit. */
export function distinctRivals(rivals: readonly Rival[]): readonly Rival[] {
  const byAddress = new Map<string, Rival>()
  for (const { address, evidence } of rivals) {
    if (address === '') continue
    byAddress.set(address, { address, evidence: byAddress.get(address)?.evidence ?? evidence })
  }
  return byAddress.values().take(RIVALS_MAX).toArray()
}

export function nextTerm(record: PrimaryRecord): PrimaryRecord {
  const ended = { contest: undefined, restored: undefined, named: undefined, keptSince: undefined }
  const term = record.term + 1
  return { ...record, ...ended, term, lineage: record.lineage && { ...record.lineage, term } }
}

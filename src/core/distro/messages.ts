import { CairnError } from '../../kernel/errors.ts'
import { parseMemberName, type MemberName } from '../cluster/ids.ts'
import type { Sighting } from '../cluster/members.ts'
import { GAPS_MAX } from '../health/hearing.ts'
import { readFailure } from '../registry/check-failures.ts'
import { INSTANCE_RECORD_BYTES_MAX } from '../registry/storage-format.ts'
import { asRecordId, type RecordId } from './ids.ts'
import { ByteReader, ByteWriter } from './byte-codec.ts'
import { encodeVersions, readVersions, type DecisionVersions } from './former-versions.ts'
import { parseStage, type ConnectionOwner, type RecordVersion } from './record.ts'
import { BUCKETS } from './replicas.ts'

/**
 * Maximum total length, in characters, of the instance records in one Distro message. A record that
 * exceeds it is sent in a message of its own.
 */
export const MESSAGE_LENGTH: number = 1 << 18
/**
 * Maximum size of an encoded Distro message. Large enough for the longest single record, and for
 * `MESSAGE_LENGTH` characters at 3 bytes each.
 */
export const MESSAGE_BYTES_MAX: number = Math.max(INSTANCE_RECORD_BYTES_MAX, 4 * MESSAGE_LENGTH)

/** Unit in which a liveness report encodes the time since an instance's last heartbeat. */
export const HEARTBEAT_STEP_MS = 25
/** The steps that stand for any older heartbeat, whose exact age follows in a trailing list. */
const OLD_STEPS = 255

export interface ReportedHeartbeat {
  readonly name: RecordId
  readonly ageMs: number
}

/**
 * A decision to expire an instance that missed its heartbeats, made by the cluster member
 * responsible for the service.
 */
export interface ExpiryDecision extends NamedVersion {
  /** True if the instance is removed, false if it is only marked unhealthy. */
  readonly isGone: boolean
}

/** The sender's `Hearing`, in ages. Members send every field, although the format needs none. */
export interface HearingReport {
  readonly lagMs?: number
  /** The time since `Hearing.since`. Present only with `lagMs`. */
  readonly lossAgeMs?: number
  /** Present only with `fitness`. */
  readonly gaps?: readonly (readonly [fromAgeMs: number, toAgeMs: number])[]
}

export interface FitnessReport {
  /** True while the sender leaves its services to the members that are fit. */
  readonly isUnfit: boolean
  /** The revision of the store that the sender has applied. */
  readonly revision: number
}

/** A member's periodic liveness report, which also carries heartbeats and expiry decisions. */
export interface StatusReport extends HearingReport {
  readonly kind: 'report'
  readonly origin: MemberName
  readonly start: number
  readonly sequence: number
  /** Every record version that the sender creates from now on has at least this timestamp. */
  readonly latest: number
  /** The peer processes that the sender saw directly, each with the time since it was last seen. */
  readonly members: readonly Sighting[]
  /** Instance heartbeats that the sender received recently. */
  readonly heartbeats: readonly ReportedHeartbeat[]
  readonly decisions: readonly ExpiryDecision[]
  /** Present only with `lossAgeMs`. */
  readonly fitness?: FitnessReport
}

/** Who has read an instance's last heartbeat. See `InstanceLease`. */
export interface HeartbeatOrigin {
  readonly reader: MemberName
  readonly roamingCount?: number
}

export interface WireRecord extends RecordVersion {
  /** The instance's storage key. */
  readonly path: string
  readonly holder: ConnectionOwner | undefined
  /** Time since the last heartbeat, or the age of the tombstone. */
  readonly ageMs: number
  /** Undefined if that is unknown. */
  readonly origin?: HeartbeatOrigin | undefined
  /** The serialized instance. A tombstone's value is not read. */
  readonly value: string
  readonly decisions?: DecisionVersions | undefined
}

/** Estimates a record's length in a message. */
export function wireRecordLength({ path, value, decisions }: WireRecord): number {
  return 40 + path.length + value.length + encodeVersions(decisions).length
}

export interface NamedVersion extends RecordVersion {
  readonly name: RecordId
}

/** Approximate encoded size of one record version in a message. */
export const VERSION_BYTES = 24

/** Stands for a record in a page if the requester has the same version. */
export type UnchangedRecord = NamedVersion & Pick<WireRecord, 'ageMs' | 'origin'>

/** The versions of all records that a member has from a page's start up to the position `until`. */
interface KnownVersions {
  readonly until: number
  readonly versions: readonly NamedVersion[]
}

export const UP = 0
export const DOWN = 1
/** Check state of a persistent instance that has not been checked yet. */
export const UNKNOWN = 2

/** The health check result for one instance, as sent between members. */
export interface ReportedCheck {
  readonly path: string
  /** Identifies the version of the instance that was checked. */
  readonly stamp: number
  readonly state: typeof UP | typeof DOWN | typeof UNKNOWN
  /** Why the last check failed, if the state is `DOWN`. */
  readonly failure?: string | undefined
  /** True if the state is `UNKNOWN`, and the sender knows that its side has found no failure. */
  readonly isPresumedUp?: boolean | undefined
}

export type DistroMessage =
  | StatusReport
  | { readonly kind: 'records'; readonly records: readonly WireRecord[] }
  /** A checksum of all the sender's records, combined from the checksums of the hash buckets. */
  | { readonly kind: 'digest'; readonly digest: number }
  | { readonly kind: 'buckets'; readonly digests: Uint32Array }
  /** All record versions that the sender has in the listed buckets. */
  | {
      readonly kind: 'versions'
      readonly buckets: readonly number[]
      readonly versions: readonly NamedVersion[]
    }
  /**
   * Reports the instances whose health check state is `DOWN` or `UNKNOWN`. The list is split over
   * `parts` messages. Each message covers the record IDs for which `id % parts === part`.
   */
  | {
      readonly kind: 'found'
      readonly origin: MemberName
      /**
       * Timestamp of this set of results. It is the same in all messages of the set, and higher in
       * each later set from the same member.
       */
      readonly at: number
      readonly part: number
      readonly parts: number
      readonly found: readonly ReportedCheck[]
      /** The members that own services, according to the sender. Only in full lists. */
      readonly owners?: readonly MemberName[] | undefined
    }
  | { readonly kind: 'want'; readonly names: readonly RecordId[] }
  /**
   * Requests one page of a peer's instance records. `from` is the paging cursor, as computed by
   * `recordPosition`.
   */
  | {
      readonly kind: 'load'
      readonly id: number
      readonly from: number
      /** Without this field, the members exchange whole records. */
      readonly known?: KnownVersions | undefined
    }
  | {
      readonly kind: 'page'
      readonly id: number
      readonly from: number
      /** Paging cursor for the next page. Equals `RECORD_POSITIONS` if this is the last page. */
      readonly next: number
      /** Identifies the sender's current process. Changes with each restart. */
      readonly start: number
      /** False if the sender was offline and may lack records that others have. */
      readonly isSynced: boolean
      /**
       * True if the heartbeat ages in `records` are reliable. False if the sender was offline or
       * can reach only few peers.
       */
      readonly hasHeartbeats: boolean
      readonly records: readonly WireRecord[]
      /** The page's other records. Present only if the request listed known versions. */
      readonly unchanged?: readonly UnchangedRecord[] | undefined
    }

type Kind = DistroMessage['kind']

/**
 * Message type codes, sent as the first byte and never reused. `cluster-query.ts` uses 10 to 12.
 */
const CODES: Readonly<Record<Kind, number>> = {
  report: 1,
  records: 2,
  digest: 3,
  buckets: 4,
  versions: 5,
  want: 6,
  load: 7,
  page: 8,
  found: 9,
}

export function encodeDistroMessage(message: DistroMessage): Uint8Array {
  const writer = new ByteWriter()
  writer.byte(CODES[message.kind])
  switch (message.kind) {
    case 'report':
      writeReport(writer, message)
      break
    case 'records':
      writeList(writer, message.records, writeRecord)
      writeTrailers(writer, message.records, [])
      break
    case 'digest':
      writer.uint(message.digest)
      break
    case 'buckets':
      writeList(writer, [...message.digests], (to, word) => to.uint(word))
      break
    case 'versions':
      writeList(writer, message.buckets, (to, bucket) => to.uint(bucket))
      writeList(writer, message.versions, writeNamed)
      break
    case 'found':
      writer.text(message.origin)
      for (const value of [message.at, message.part, message.parts]) writer.uint(value)
      writeList(writer, message.found, (to, { path, stamp, state }) => {
        to.text(path)
        to.uint(stamp)
        to.byte(state)
      })
      // Optional trailing lists. Each can only follow the one before it.
      if (message.owners || message.found.some(({ failure }) => failure !== undefined)) {
        writeList(writer, message.found, (to, { failure = '' }) => to.text(failure))
      }
      if (message.owners === undefined) break
      writeList(writer, message.owners, (to, owner) => to.text(owner))
      if (message.found.some(({ isPresumedUp }) => isPresumedUp)) {
        writeList(writer, message.found, (to, { isPresumedUp }) => to.byte(isPresumedUp ? 1 : 0))
      }
      break
    case 'want':
      writeList(writer, message.names, (to, name) => to.uint56(name))
      break
    case 'load':
      writer.uint(message.id)
      writer.uint(message.from)
      if (message.known === undefined) break
      writer.uint(message.known.until)
      writeList(writer, message.known.versions, writeNamed)
      break
    case 'page':
      writePage(writer, message)
  }
  return writer.finish()
}

/**
 * Decodes a Distro message. Returns undefined for an unknown type and ignores trailing fields added
 * by newer versions. Throws if the message is malformed.
 */
export function decodeDistroMessage(bytes: Uint8Array): DistroMessage | undefined {
  const reader = new ByteReader(bytes)
  return readMessage(reader, reader.byte())
}

function readMessage(reader: ByteReader, code: number): DistroMessage | undefined {
  const readBucket = (): number => reader.uint() % BUCKETS
  switch (code) {
    case CODES.report:
      return readReport(reader)
    case CODES.records:
      return {
        kind: 'records',
        records: withOrigins(
          reader,
          withDecisions(
            reader,
            reader.list(() => readRecord(reader)),
          ),
        ),
      }
    case CODES.digest:
      return { kind: 'digest', digest: reader.uint() }
    case CODES.buckets:
      return { kind: 'buckets', digests: Uint32Array.from(reader.list(() => reader.uint())) }
    case CODES.versions: {
      const buckets = reader.list(readBucket)
      return { kind: 'versions', buckets, versions: reader.list(() => readNamed(reader)) }
    }
    case CODES.found: {
      const origin = parseMemberName(reader.text())
      const at = reader.uint()
      const part = reader.uint()
      const parts = reader.uint()
      const checks = reader.list(() => {
        return { path: reader.text(), stamp: reader.uint(), state: readState(reader) }
      })
      const found = withFailures(reader, checks)
      const owners = readOwners(reader)
      return { kind: 'found', origin, at, part, parts, found: withPresumed(reader, found), owners }
    }
    case CODES.want:
      return { kind: 'want', names: reader.list(() => readName(reader)) }
    case CODES.load:
      return { kind: 'load', id: reader.uint(), from: reader.uint(), known: readKnown(reader) }
    case CODES.page:
      return readPage(reader)
    default:
      return undefined
  }
}

function writePage(writer: ByteWriter, page: Extract<DistroMessage, { kind: 'page' }>): void {
  for (const value of [page.id, page.from, page.next, page.start]) writer.uint(value)
  writer.byte(page.isSynced ? 1 : 0)
  writer.byte(page.hasHeartbeats ? 1 : 0)
  writeList(writer, page.records, writeRecord)
  if (page.unchanged === undefined) return
  writeList(writer, page.unchanged, (to, record) => {
    writeNamed(to, record)
    to.uint(Math.round(record.ageMs))
  })
  writeTrailers(writer, page.records, page.unchanged)
}

function readPage(reader: ByteReader): DistroMessage {
  const page = {
    id: reader.uint(),
    from: reader.uint(),
    next: reader.uint(),
    start: reader.uint(),
    isSynced: reader.byte() === 1,
    hasHeartbeats: reader.byte() === 1,
    records: reader.list(() => readRecord(reader)),
    unchanged: reader.isAtEnd ? undefined : reader.list(() => readUnchanged(reader)),
  }
  const records = withOrigins(reader, withDecisions(reader, page.records))
  return {
    kind: 'page',
    ...page,
    records,
    unchanged: page.unchanged && withOrigins(reader, page.unchanged),
  }
}

/** Writes the records' decisions and origins as trailing lists. */
function writeTrailers(
  writer: ByteWriter,
  records: readonly WireRecord[],
  unchanged: readonly UnchangedRecord[],
): void {
  const lists = [records, unchanged]
  const last = lists.findLastIndex((list) => list.some(({ origin }) => origin !== undefined))
  if (last < 0 && records.every(({ decisions }) => decisions === undefined)) return
  writeList(writer, records, (to, { decisions }) => to.text(encodeVersions(decisions)))
  for (const list of lists.slice(0, last + 1)) {
    writeList<Pick<WireRecord, 'origin'>>(writer, list, (to, { origin }) => {
      to.text(origin?.reader ?? '')
      to.byte(origin?.roamingCount ?? 0)
    })
  }
}

function withOrigins<Item>(reader: ByteReader, items: readonly Item[]): readonly Item[] {
  if (reader.isAtEnd) return items
  const origins = reader.list((): HeartbeatOrigin | undefined => {
    const name = reader.name()
    const roamingCount = reader.byte()
    return name === '' ? undefined : { reader: parseMemberName(name), roamingCount }
  })
  return items.map((item, i) => ({ ...item, origin: origins[i] }))
}

function withDecisions(reader: ByteReader, records: readonly WireRecord[]): readonly WireRecord[] {
  if (reader.isAtEnd) return records
  const versions = reader.list(() => readVersions(reader.text()))
  return records.map((record, i) => ({ ...record, decisions: versions[i] }))
}

function readKnown(reader: ByteReader): KnownVersions | undefined {
  if (reader.isAtEnd) return undefined
  return { until: reader.uint(), versions: reader.list(() => readNamed(reader)) }
}

function readUnchanged(reader: ByteReader): UnchangedRecord {
  const { name, at, by, stage } = readNamed(reader)
  return { name, at, by, stage, ageMs: reader.uint() }
}

function withFailures(
  reader: ByteReader,
  found: readonly ReportedCheck[],
): readonly ReportedCheck[] {
  if (reader.isAtEnd) return found
  const failures = reader.list(() => readFailure(reader.text()))
  return found.map((check, i) => ({ ...check, failure: failures[i] }))
}

function withPresumed(
  reader: ByteReader,
  found: readonly ReportedCheck[],
): readonly ReportedCheck[] {
  if (reader.isAtEnd) return found
  const flags = reader.list(() => reader.byte())
  return found.map((check, i) => (flags[i] === 1 ? { ...check, isPresumedUp: true } : check))
}

function readOwners(reader: ByteReader): readonly MemberName[] | undefined {
  const owners = reader.isAtEnd ? [] : reader.list(() => parseMemberName(reader.text()))
  return owners.length > 0 ? owners : undefined
}

function readState(reader: ByteReader): ReportedCheck['state'] {
  const state = reader.byte()
  if (state === UP || state === DOWN || state === UNKNOWN) return state
  throw malformed(`unknown state ${state}`)
}

function writeReport(writer: ByteWriter, report: StatusReport): void {
  writer.text(report.origin)
  writer.uint(report.start)
  writer.uint(report.sequence)
  writer.uint(report.latest)
  writeList(writer, report.members, (to, { member, start, silentMs }) => {
    to.text(member)
    to.uint(start)
    to.uint(Math.round(silentMs))
  })
  writeList(writer, report.heartbeats, (to, { name, ageMs }) => {
    to.uint56(name)
    to.byte(stepsOf(ageMs))
  })
  writeList(writer, report.decisions, (to, decision) => {
    writeNamed(to, decision)
    to.byte(decision.isGone ? 1 : 0)
  })
  if (report.lagMs !== undefined) writer.uint(report.lagMs)
  if (report.lossAgeMs !== undefined) writer.uint(report.lossAgeMs)
  if (report.fitness === undefined) return
  writer.byte(report.fitness.isUnfit ? 1 : 0)
  writer.uint(report.fitness.revision)
  writeList(writer, report.gaps ?? [], (to, ages) => {
    for (const ageMs of ages) to.uint(ageMs)
  })
  const old = report.heartbeats.filter(({ ageMs }) => stepsOf(ageMs) === OLD_STEPS)
  writeList(writer, old, (to, { ageMs }) => to.uint(Math.round(ageMs)))
}

function stepsOf(ageMs: number): number {
  return Math.min(OLD_STEPS, Math.round(ageMs / HEARTBEAT_STEP_MS))
}

function readReport(reader: ByteReader): StatusReport {
  const report: StatusReport = {
    kind: 'report',
    origin: parseMemberName(reader.text()),
    start: reader.uint(),
    sequence: reader.uint(),
    latest: reader.uint(),
    members: reader.list(() => {
      const member = parseMemberName(reader.text())
      return { member, start: reader.uint(), silentMs: reader.uint() }
    }),
    heartbeats: reader.list(() => ({
      name: readName(reader),
      ageMs: reader.byte() * HEARTBEAT_STEP_MS,
    })),
    decisions: reader.list(() => ({ ...readNamed(reader), isGone: reader.byte() === 1 })),
    ...(!reader.isAtEnd && { lagMs: reader.uint() }),
    ...(!reader.isAtEnd && { lossAgeMs: reader.uint() }),
  }
  if (reader.isAtEnd) return report
  const fitness = { isUnfit: reader.byte() === 1, revision: reader.uint() }
  const gaps = reader.list(() => [reader.uint(), reader.uint()] as const)
  if (gaps.length > GAPS_MAX) throw malformed('too many gaps')
  const oldAges = reader.list(() => reader.uint()).values()
  const heartbeats = report.heartbeats.map((heartbeat) => {
    const { name, ageMs } = heartbeat
    return stepsOf(ageMs) < OLD_STEPS ? heartbeat : { name, ageMs: oldAges.next().value ?? ageMs }
  })
  return { ...report, fitness, gaps, heartbeats }
}

function writeRecord(writer: ByteWriter, record: WireRecord): void {
  writer.text(record.path)
  writeVersion(writer, record)
  writer.text(record.holder?.member ?? '')
  writer.uint(record.holder?.start ?? 0)
  writer.uint(record.holder?.since ?? 0)
  writer.uint(Math.round(record.ageMs))
  writer.text(record.value)
}

function readRecord(reader: ByteReader): WireRecord {
  const path = reader.text()
  const { at, by, stage } = readVersion(reader)
  const member = reader.name()
  const start = reader.uint()
  const since = reader.uint()
  const holder = member === '' ? undefined : { member: parseMemberName(member), start, since }
  return { path, at, by, stage, holder, ageMs: reader.uint(), value: reader.text() }
}

function writeNamed(writer: ByteWriter, named: NamedVersion): void {
  writer.uint56(named.name)
  writeVersion(writer, named)
}

function readNamed(reader: ByteReader): NamedVersion {
  const name = readName(reader)
  const { at, by, stage } = readVersion(reader)
  return { name, at, by, stage }
}

function writeVersion(writer: ByteWriter, { at, by, stage }: RecordVersion): void {
  writer.uint(at)
  writer.text(by)
  writer.byte(stage)
}

function readVersion(reader: ByteReader): RecordVersion {
  return {
    at: reader.uint(),
    by: parseMemberName(reader.name()),
    stage: parseStage(reader.byte()),
  }
}

function readName(reader: ByteReader): RecordId {
  return asRecordId(reader.uint56())
}

function writeList<Item>(
  writer: ByteWriter,
  list: readonly Item[],
  write: (writer: ByteWriter, item: Item) => void,
): void {
  writer.uint(list.length)
  for (const item of list) write(writer, item)
}

function malformed(reason: string): CairnError {
  return new CairnError('invalid_argument', `malformed message from another member: ${reason}`)
}

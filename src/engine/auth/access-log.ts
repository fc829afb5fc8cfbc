import type { AccountName } from '../../core/auth/ids.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { Millis } from '../../kernel/brand.ts'

/**
 * Fetches the access logs of the other cluster members, since a client may have used any of them.
 */
export interface AccessLogPeers {
  handle(topic: string, handler: (query: string) => string): void
  query(
    topic: string,
    payload: string,
  ): Promise<{ readonly answers: readonly string[]; readonly silent: readonly MemberName[] }>
}

/**
 * A logged request that was either denied, or allowed only because of the permissions granted to
 * unauthenticated clients (the `anonymous` account).
 */
export interface AccessRecord {
  readonly address: string
  /** The client's self-reported application name. */
  readonly program: string
  /** The client's account, or `anonymous` if it has not logged in. */
  readonly account: AccountName
  /** The namespace accessed, or undefined for a server-wide operation. */
  readonly namespace: string | undefined
  readonly does: 'reads' | 'writes'
  /** The reason for the denial. Newer versions may add reasons. */
  readonly why?: string
  /** The service or config of the latest denial. */
  readonly resource?: string | undefined
  /** Set if the record is about a client without TLS. */
  readonly protocol?: 'http' | 'grpc'
}

export interface DatedAccessRecord extends AccessRecord {
  /** Wall-clock time of the most recent occurrence. */
  readonly at: Millis
}

const RECORDS_MAX = 1_000
/** Application names are truncated to this length. */
export const PROGRAM_LENGTH_MAX = 60

/**
 * Returns the key under which repeated accesses are merged. It includes the application, since
 * several may share an address.
 */
export function accessRecordKey({
  address,
  program,
  account,
  does,
  namespace = '',
  protocol,
}: AccessRecord): string {
  return `${address} ${account} ${protocol ?? does} ${namespace} ${program}`
}

/** Returns true if two records of one address have the same `accessRecordKey`. */
function isSameAccess(a: AccessRecord, b: AccessRecord): boolean {
  const isSameTarget = a.does === b.does && a.namespace === b.namespace && a.protocol === b.protocol
  return isSameTarget && a.account === b.account && a.program === b.program
}

interface LogEntry {
  record: AccessRecord
  at: Millis
  /** Sequence number of the most recent occurrence. */
  order: number
}

/** An in-memory log of this member's most recent distinct accesses. */
export class AccessLog {
  /**
   * The records by `accessRecordKey`. The map grows to twice `RECORDS_MAX` before the oldest
   * records are dropped.
   */
  #entries = new Map<string, LogEntry>()
  /** The entry that each address used last, which is found without building a key. */
  readonly #lastByAddress = new Map<string, LogEntry>()
  #order = 0
  readonly #renewals: (() => void)[] = []

  /**
   * Registers a callback that runs before each `list`. The callback can record long-lived accesses,
   * such as subscriptions, again so that they stay in the log.
   */
  onBeforeList(renew: () => void): void {
    this.#renewals.push(renew)
  }

  /** Returns the records, newest first. */
  list(): readonly DatedAccessRecord[] {
    for (const renew of this.#renewals) renew()
    return this.#latest().map(([, entry]) => toDatedRecord(entry))
  }

  /** Records an access. Called for every request, so it is optimized for repeats. */
  record(access: AccessRecord, at: Millis): void {
    const isLong = access.program.length > PROGRAM_LENGTH_MAX
    const record = isLong
      ? { ...access, program: access.program.slice(0, PROGRAM_LENGTH_MAX) }
      : access
    const last = this.#lastByAddress.get(record.address)
    const entry = last && isSameAccess(last.record, record) ? last : this.#entryOf(record, at)
    if (record.why !== undefined) entry.record = record
    entry.at = at
    entry.order = ++this.#order
    if (this.#entries.size <= 2 * RECORDS_MAX) return
    this.#entries = new Map(this.#latest())
    this.#lastByAddress.clear()
  }

  #entryOf(record: AccessRecord, at: Millis): LogEntry {
    const entry = this.#entries.getOrInsert(accessRecordKey(record), { record, at, order: 0 })
    this.#lastByAddress.set(entry.record.address, entry)
    return entry
  }

  #latest(): readonly (readonly [key: string, entry: LogEntry])[] {
    const all = [...this.#entries].toSorted(([, a], [, b]) => b.order - a.order)
    return all.slice(0, RECORDS_MAX)
  }
}

function toDatedRecord({ record, at }: LogEntry): DatedAccessRecord {
  return { ...record, at }
}

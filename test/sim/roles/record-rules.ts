// The rules for writes of the primary record, stated in terms of what the databases really were and
// what operators did. Nothing here uses the decision function or check results.

import { NO_RECORD, type PrimaryRecord } from '../../../src/core/roles/primary-record.ts'
import { FORCING_OPERATOR, type Database, type Restore, type RoleSimulation } from './simulation.ts'

/** The longest time from a claim to the write that accepts it, given the scenario's faults. */
const WRITE_MS = 25_000

interface Term {
  readonly primary: string
  readonly storedAt: number
}

/** Follows the stored record, and keeps the first write that breaks a rule. */
export class RecordRules {
  readonly terms: Term[] = []
  record: PrimaryRecord = NO_RECORD
  storedAt = 0
  restoredAt: number = Number.NEGATIVE_INFINITY
  /** When the store last had a contest. */
  contestAt: number = Number.NEGATIVE_INFINITY
  /** Since when the store has had a contest. Undefined if it has none. */
  contestSince: number | undefined
  failure: string | undefined
  readonly #sim: RoleSimulation
  /** The primary of a restored backup for which no other record vouches. */
  #unverified: Database | undefined

  constructor(sim: RoleSimulation) {
    this.#sim = sim
  }

  get rivals(): readonly string[] {
    return this.record.contest?.rivals.map(({ address }) => address) ?? []
  }

  onWrite(record: PrimaryRecord): void {
    this.failure ??=
      this.#checkNaming(record) ??
      this.#checkContest(record) ??
      this.#checkMarks(record) ??
      this.#checkPromotion(record)
    this.#follow(record)
  }

  onRestore({ backup, replaced, result }: Restore): void {
    this.restoredAt = this.#sim.clock.now()
    const isAlone = replaced === undefined && backup.contest === undefined
    this.#unverified = isAlone ? this.#find(backup.primary) : undefined
    this.#follow(result)
  }

  /** Returns the unmarked databases that every member could have seen as primary since `from`. */
  steadyPrimaries(from: number): readonly Database[] {
    return this.#sim.databases.filter((database) => {
      return this.isVisible(database, from) && database.appearance.stayed('primary', from)
    })
  }

  /** Returns true if a database is unmarked, and every member could check it since `from`. */
  isVisible({ address, isRegistered, cutUntil }: Database, from: number): boolean {
    const isMarked = this.record.superseded.includes(address)
    return !isMarked && isRegistered.stayed(true, from) && cutUntil <= from
  }

  #follow(record: PrimaryRecord): void {
    this.storedAt = this.#sim.clock.now()
    if (this.record.contest !== undefined) this.contestAt = this.storedAt
    this.contestSince = record.contest && (this.contestSince ?? this.storedAt)
    const { primary } = record
    if (primary !== this.record.primary) this.terms.push({ primary, storedAt: this.storedAt })
    this.record = record
  }

  #isNaming({ named, term }: PrimaryRecord): boolean {
    return named !== undefined && term !== this.record.term
  }

  #checkNaming(record: PrimaryRecord): string | undefined {
    if (!this.#isNaming(record)) return undefined
    this.#unverified = undefined
    const isRequested = (this.#find(record.primary)?.namedUntil ?? 0) >= this.#sim.clock.now()
    if (!isRequested) return `nobody named ${record.primary}`
    const isOverruling = this.record.named !== undefined && this.record.primary !== record.primary
    const isForced = record.named?.by === FORCING_OPERATOR
    return isOverruling && !isForced ? "an operator undid another's decision unawares" : undefined
  }

  #checkContest(record: PrimaryRecord): string | undefined {
    const { clock, isManaged } = this.#sim
    const remaining = record.contest?.rivals.map(({ address }) => address) ?? [record.primary]
    if (isManaged) {
      const isNew = record.contest !== undefined && this.restoredAt < 0
      return isNew ? 'stored a contest although a manager decides' : undefined
    }
    if (this.#isNaming(record)) return undefined
    const undecided = this.rivals.find((address) => {
      const rival = this.#find(address)
      if (rival === undefined || remaining.includes(address)) return false
      return !rival.appearance.was('replica', this.storedAt) && rival.removedUntil < clock.now()
    })
    return undecided && `${undecided} left the contest, but nobody decided that`
  }

  /** A former primary stays marked until it is a replica or a rival, or an operator acts. */
  #checkMarks({ primary, superseded, contest }: PrimaryRecord): string | undefined {
    const rivals = contest?.rivals.map(({ address }) => address) ?? []
    const accounted = new Set(['', primary, ...superseded, ...rivals])
    const lost = [this.record.primary, ...this.record.superseded].find((address) => {
      const former = this.#find(address)
      if (former === undefined || accounted.has(address)) return false
      const wasReplica = former.appearance.was('replica', this.storedAt)
      return !wasReplica && former.reinstatedUntil < this.#sim.clock.now()
    })
    return lost && `the former primary ${lost} is not marked`
  }

  #checkPromotion(record: PrimaryRecord): string | undefined {
    const { clock, isManaged } = this.#sim
    const address = record.primary
    const isWinner = this.#isNaming(record) || this.rivals.includes(address)
    if (address === this.record.primary || isWinner) return undefined
    const promoted = this.#find(address)
    const since = promoted?.appearance.startOf('primary', clock.now() - WRITE_MS)
    if (promoted === undefined || since === undefined) return `stored ${address}, not a primary`
    if (isManaged) return undefined
    const saved = this.#unverified
    const isIgnored =
      saved?.address === this.record.primary &&
      saved.appearance.since(this.restoredAt).every((seen) => seen === 'nothing') &&
      saved.removedUntil < this.restoredAt &&
      this.contestAt < this.restoredAt
    if (isIgnored) return `stored ${address}, although the backup names ${saved.address}`
    const former = this.terms.findLast(({ primary }) => primary === address)
    const isCleared =
      former === undefined ||
      promoted.appearance.was('replica', former.storedAt) ||
      Math.max(promoted.reinstatedUntil, this.restoredAt) >= former.storedAt
    if (!isCleared) return `stored the superseded ${address} as primary`
    const rival = this.steadyPrimaries(since).find((database) => database !== promoted)
    const isOverlooked = rival !== undefined && this.storedAt <= since
    return isOverlooked
      ? `stored ${address} although ${rival.address} never stopped claiming`
      : undefined
  }

  #find(address: string): Database | undefined {
    return this.#sim.databases.find((database) => database.address === address)
  }
}

// The role rules, stated in terms of what the databases really were, what the store held and what
// each member's DNS workers would answer. Nothing here uses the decision function or check results.

import type { ServiceRoles } from '../../../src/core/registry/state.ts'
import type { SimHost } from '../cluster/host.ts'
import { Violation } from '../invariants.ts'
import { RecordRules } from './record-rules.ts'
import {
  KEEP_MS,
  MAX_LAG_MS,
  SERVICE,
  SINGLE_RECOVERY_MS,
  type Database,
  type RoleSimulation,
} from './simulation.ts'

/** Three intervals, plus the drift of the simulated clocks. */
const EXPIRY_MS = 3_020
/** The documented time from a promotion to the new answer. */
const PROMOTION_MS = 3_000
/** The documented time from the end of a fault, such as a killed owner, to correct answers. */
const RECOVERY_MS = 15_000
/** The documented time for which a member with an outdated record may return no primary. */
const OUTDATED_MS = 1_220
/** Expiry, plus the time that a result may be in flight. */
const LINGER_MS = 7_000
/** The time in which checks change an instance's health, including a timeout and three failures. */
const HEALTH_MS = 6_000

/** After a change of the membership, the owner waits before it repeats all results to its peers. */
const HEALTH_RECOVERY_MS = 40_000

/** Databases between which only a replica, an operator or a manager may decide. */
interface Dispute {
  readonly parties: readonly Database[]
  readonly since: number
  /** Whether the store has had a contest since. Until then, a fault of a member may lose it. */
  isStored: boolean
}

export class RoleInvariants {
  /** How often each row of the table of roles was sampled. It shows that a run reached the row. */
  readonly samples: Record<string, number> = {}
  readonly #sim: RoleSimulation
  readonly #rules: RecordRules
  #dispute: Dispute | undefined
  #twoClaimsAt = Number.NEGATIVE_INFINITY
  /** The last time at which a member had not applied all of the store. */
  #behindAt = 0
  /** Each replica's health at the previous sample, by member and address. */
  readonly #health = new Map<string, boolean | undefined>()

  constructor(sim: RoleSimulation) {
    this.#sim = sim
    this.#rules = new RecordRules(sim)
    sim.store.onMade = (_id, { changes }) => {
      const record = changes.some(({ key }) => key.startsWith('primary/')) && sim.readRecord()
      if (record === false || record === undefined) return
      sim.trace(`stored ${JSON.stringify(record)}`)
      if (record.named?.term === this.#rules.record.term + 1) this.#count('named')
      this.#rules.onWrite(record)
    }
    sim.onRestore = (restore) => {
      this.#rules.onRestore(restore)
      const { backup, replaced = backup } = restore
      const primaries = new Set(
        [backup, replaced].flatMap((each) => (each.contest ? [] : each.primary)),
      )
      const parties = sim.databases.filter(({ address }) => primaries.has(address))
      const isDispute = parties.length > 1 && !sim.isManaged
      this.#dispute = isDispute ? { parties, since: sim.clock.now(), isStored: true } : undefined
      this.#count(isDispute ? 'restored another primary' : 'restored')
    }
  }

  /** Throws a `Violation` if a write or a member's current answer breaks a rule. */
  check(): void {
    const { hosts, databases, clock, store } = this.#sim
    const claims = databases.filter(({ appearance: { current } }) => {
      return current === 'primary' || current === 'locked'
    })
    if (claims.length > 1) this.#twoClaimsAt = clock.now()
    if (hosts.some(({ member }) => member?.durable.appliedRevision !== store.revision)) {
      this.#behindAt = clock.now()
    }
    this.#trackDispute()
    for (const host of hosts) {
      const roles = host.member && host.zones?.rolesOf(SERVICE)
      const failure =
        this.#rules.failure ??
        this.#checkSafety(roles) ??
        this.#checkOutdated(host, roles) ??
        this.#checkProgress(host, roles)
      if (failure !== undefined) throw new Violation(`${clock.now()} ${host.name}: ${failure}`)
      for (const kind of roles?.values() ?? ['unknown']) this.#count(kind)
    }
  }

  #count(kind: string): void {
    this.samples[kind] = (this.samples[kind] ?? 0) + 1
  }

  /** Opens a dispute when the checking member must have seen two claims, and closes it. */
  #trackDispute(): void {
    const { clock, databases, memberFaultUntil, isManaged } = this.#sim
    const dispute = this.#dispute
    if (dispute !== undefined) {
      const { parties, since } = dispute
      dispute.isStored ||= this.#rules.rivals.length > 0
      const remaining = parties.filter(({ appearance, removedUntil }) => {
        return !appearance.was('replica', since) && removedUntil < since
      })
      const isNamed = databases.some(({ namedUntil }) => namedUntil >= since)
      const isLost = !dispute.isStored && memberFaultUntil > since
      if (remaining.length < 2 || isNamed || isLost) this.#dispute = undefined
      else if (remaining.some(({ appearance }) => appearance.current === 'nothing')) {
        this.#count(dispute.isStored ? 'rival down' : 'rival down before the contest is stored')
      }
      return
    }
    const from = clock.now() - PROMOTION_MS
    const isInformed = this.#behindAt < from || this.#rules.rivals.length > 0
    if (isManaged || clock.now() < memberFaultUntil + RECOVERY_MS || !isInformed) return
    const parties = [
      ...this.#rules.steadyPrimaries(from),
      ...databases.filter((each) => this.#mustBeKept(each)),
    ]
    if (parties.length > 1 && this.#rules.restoredAt < from) {
      this.#dispute = { parties, since: from, isStored: false }
    }
  }

  #checkSafety(roles: ServiceRoles | undefined): string | undefined {
    const now = this.#sim.clock.now()
    const primaries = [...(roles?.values() ?? [])].filter((role) => role === 'primary')
    if (primaries.length > 1) return 'returns two primaries'
    for (const database of this.#sim.databases) {
      const { instance, address, appearance } = database
      const role = roles?.get(instance.key)
      if (role === 'contested' && !this.#mayBeContested()) {
        return `false alert: ${address} is contested, but there was only one primary`
      }
      if (role === undefined || role === 'contested') continue
      if (!appearance.was(role === 'replica' ? 'replica' : 'primary', now - EXPIRY_MS)) {
        if (role === 'replica' || !appearance.was('locked', now - EXPIRY_MS)) {
          return `${address} is still ${role} after three intervals`
        }
        const failure = role === 'primary' ? this.#checkKept(database) : undefined
        if (failure !== undefined) return failure
      }
      const failure = role === 'primary' ? this.#checkPrimary(address) : undefined
      if (failure !== undefined) return failure
    }
    return undefined
  }

  /** A member that has missed a new primary answers SERVFAIL, so that resolvers ask another. */
  #checkOutdated({ member }: SimHost, roles: ServiceRoles | undefined): string | undefined {
    const { clock } = this.#sim
    const { record, terms, restoredAt } = this.#rules
    const { storedAt = Infinity } = terms.at(-1) ?? {}
    const known = member?.roles.records.find(SERVICE)?.record
    const isOutdated = known !== undefined && known.primary !== record.primary
    if (!isOutdated || clock.now() - storedAt <= OUTDATED_MS || restoredAt >= storedAt)
      return undefined
    this.#count('outdated record')
    const isEmpty = roles !== undefined && !new Set(roles.values()).has('primary')
    return isEmpty ? `answers NODATA, although ${record.primary} is stored` : undefined
  }

  #mayBeContested(): boolean {
    const { clock, faultUntil } = this.#sim
    const { rivals, contestAt, restoredAt } = this.#rules
    const causeAt = Math.max(this.#twoClaimsAt, contestAt, restoredAt)
    const isRecent = clock.now() - causeAt <= LINGER_MS
    // A member that could not store a contest remembers it.
    if (rivals.length === 0) return isRecent || (causeAt > 0 && faultUntil > causeAt - RECOVERY_MS)
    return causeAt > 0
  }

  /** A primary that no check can confirm is returned only briefly, and only while it responds. */
  #checkKept({ address, appearance }: Database): string | undefined {
    const { clock, faultUntil } = this.#sim
    const now = clock.now()
    const periods = appearance.periods(0)
    const confirmedAt = periods.findLast(({ value }) => value === 'primary')?.end ?? -Infinity
    // Members' wall clocks differ by up to 4 s.
    if (now - confirmedAt > KEEP_MS + LINGER_MS) return `keeps ${address} beyond the time limit`
    const gap = periods.find(({ value, start, end }) => {
      return value !== 'locked' && start >= confirmedAt && Math.min(end, now) - start > PROMOTION_MS
    })
    const isSeen = gap !== undefined && faultUntil + RECOVERY_MS < confirmedAt
    return isSeen ? `keeps ${address}, which has not responded to every check` : undefined
  }

  /** Returns true if the login rule certainly applies to a database, unless it has a rival. */
  #mustBeKept(database: Database): boolean {
    const { clock, memberFaultUntil } = this.#sim
    const { record, terms, restoredAt } = this.#rules
    const [before, current] = database.appearance.periods(0).slice(-2)
    if (before?.value !== 'primary' || current?.value !== 'locked') return false
    const from = current.start - PROMOTION_MS
    const age = clock.now() - current.start
    const changedAt = Math.max(before.start, terms.at(-1)?.storedAt ?? 0, restoredAt)
    return (
      record.primary === database.address &&
      this.#rules.isVisible(database, from) &&
      Math.max(changedAt, memberFaultUntil + RECOVERY_MS) < from &&
      age > PROMOTION_MS &&
      age < KEEP_MS - 1_000
    )
  }

  #checkPrimary(address: string): string | undefined {
    const { clock, storeFaultUntil } = this.#sim
    const { terms, storedAt, restoredAt } = this.#rules
    const now = clock.now()
    const index = terms.findLastIndex(({ primary }) => primary === address)
    if (index < 0) return `returns ${address} before it is stored`
    if (now - (terms[index + 1]?.storedAt ?? now) > EXPIRY_MS) {
      return `returns ${address} three intervals after its successor was stored`
    }
    if (now - (this.#rules.contestSince ?? now) > EXPIRY_MS) {
      return `returns ${address} three intervals after a contest was stored`
    }
    const from = now - LINGER_MS
    const { since = Infinity, parties = [] } = this.#dispute ?? {}
    const isKnown = restoredAt < since || Math.max(since, storeFaultUntil) < from
    if (parties.length > 0 && isKnown && since + EXPIRY_MS < now) {
      const names = parties.map((each) => each.address).join(' and ')
      return `returns ${address}, but nobody has decided between ${names}`
    }
    const isSteady = storedAt < from && storeFaultUntil < from
    const isContested = isSteady && this.#rules.steadyPrimaries(from).length > 1
    return isContested ? `returns ${address} beside another claimant` : undefined
  }

  /**
   * Without faults, every member has exactly the true roles within 3 s of a change. So does every
   * working member while one other is down, or while one cannot reach a database.
   */
  #checkProgress(host: SimHost, roles: ServiceRoles | undefined): string | undefined {
    const { clock, databases, faultUntil, hasSingleFaults, downUntil } = this.#sim
    const from = clock.now() - PROMOTION_MS
    const recoveredAt = hasSingleFaults
      ? (downUntil.get(host.name) ?? SINGLE_RECOVERY_MS) + SINGLE_RECOVERY_MS
      : faultUntil + RECOVERY_MS
    if (clock.now() < recoveredAt || !host.isStarted) return undefined
    if (roles === undefined) return 'answers SERVFAIL without a fault'
    if (clock.now() < faultUntil) {
      const isDown = downUntil.values().some((until) => until > clock.now())
      this.#count(isDown ? 'another member down' : 'a member cut off from a database')
    }
    const isSteady = databases.every((database) => {
      const { appearance, state, isRegistered, reinstatedUntil, namedUntil } = database
      const changes = [appearance.since(from), state.since(from), isRegistered.since(from - 500)]
      // A decision waits for an unreachable database, and a contest takes two decisions.
      const actedAt = Math.max(
        reinstatedUntil,
        namedUntil,
        this.#rules.restoredAt,
        this.#rules.contestAt,
      )
      return changes.every(({ length }) => length === 1) && actedAt < from - 2_000
    })
    for (const database of databases) {
      const role = roles.get(database.instance.key)
      const failure =
        (isSteady ? this.#checkRole(database, role) : undefined) ??
        (isSteady && role === 'primary' ? this.#checkReturned(host, database) : undefined) ??
        this.#checkHealth(host, database)
      if (failure !== undefined) return failure
    }
    return undefined
  }

  /** DNS returns a confirmed primary only if it is healthy, also between two samples. */
  #checkReturned({ name, member }: SimHost, database: Database): string | undefined {
    const { clock, unhealthyAt } = this.#sim
    const { instance, address, appearance } = database
    const hasFlapped = (unhealthyAt.get(`${name} ${instance.key}`) ?? 0) > clock.now() - 100
    const isHealthy = member?.registry.find(SERVICE, instance.key)?.healthy === true && !hasFlapped
    if (isHealthy || appearance.current !== 'primary') return undefined
    return `the primary ${address} is unhealthy`
  }

  #checkRole(database: Database, actual: string | undefined): string | undefined {
    const { address, state } = database
    const allowed = this.#trueRoles(database)
    if (!allowed.includes(actual))
      return `${address} is ${actual}, expected ${allowed.join(' or ')}`
    const { record, rivals } = this.#rules
    if (actual === 'replica' && [...record.superseded, ...rivals].includes(address)) {
      return `the replica ${address} is still marked or in the contest`
    }
    if (actual === undefined) this.#count(`no role: ${state.current}`)
    if (actual === 'primary' && this.#sim.isManaged) this.#count('leader')
    return undefined
  }

  /** Returns the roles that the rules allow. There are several only around a lockout. */
  #trueRoles(database: Database): readonly (string | undefined)[] {
    const { clock, databases, isManaged } = this.#sim
    const { record, rivals } = this.#rules
    const { address, appearance, isRegistered } = database
    const seen = isRegistered.current ? appearance.current : 'nothing'
    if (seen === 'replica') return ['replica']
    if (isManaged && seen === 'primary') return ['primary']
    if (rivals.includes(address)) return ['contested']
    if (seen === 'nothing') return [undefined]
    const isMarked = record.superseded.includes(address)
    if (seen === 'primary' && isMarked) return ['superseded']
    const hasRival = this.#rules.steadyPrimaries(clock.now()).length > 1
    if (seen === 'primary') return [hasRival ? 'contested' : 'primary']
    if (address !== record.primary) return [undefined]
    const isAlone = databases.every((other) => other.appearance.current !== 'primary')
    if (isMarked) return ['superseded', undefined]
    if (this.#mustBeKept(database) && isAlone) return ['primary']
    const isOver = appearance.stayed('locked', clock.now() - KEEP_MS - PROMOTION_MS)
    if (isOver) this.#count('login rule expired')
    return isOver ? [undefined] : ['primary', undefined]
  }

  /** A kept primary stays healthy. A replica is judged by its lag, but only beside a primary. */
  #checkHealth({ name, member }: SimHost, database: Database): string | undefined {
    const { clock, databases } = this.#sim
    const { address, appearance, link, isRegistered, instance } = database
    const isHealthy = member?.registry.find(SERVICE, instance.key)?.healthy
    const wasHealthy = this.#health.get(name + address)
    this.#health.set(name + address, isHealthy)
    const { memberFaultUntil } = this.#sim
    if (memberFaultUntil > 0 && clock.now() < memberFaultUntil + HEALTH_RECOVERY_MS)
      return undefined
    if (this.#mustBeKept(database)) {
      this.#count('kept')
      return isHealthy === true ? undefined : `the kept primary ${address} is unhealthy`
    }
    const from = clock.now() - MAX_LAG_MS - HEALTH_MS - PROMOTION_MS
    if (!appearance.stayed('replica', from) || !isRegistered.stayed(true, from)) return undefined
    const isAlone = databases.every((other) => {
      return other.appearance.since(from).every((seen) => seen === 'replica' || seen === 'nothing')
    })
    if (isAlone && from > this.#sim.faultUntil + RECOVERY_MS && wasHealthy === true) {
      if (link.current !== 'current') this.#count('lag without a primary')
      return isHealthy === true ? undefined : `${address} lost its verdict without a primary`
    }
    const [primary, rival] = this.#rules.steadyPrimaries(from)
    const isConfirmed = primary !== undefined && rival === undefined && this.#rules.storedAt < from
    if (!isConfirmed || this.#rules.rivals.length > 0 || link.since(from).length > 1)
      return undefined
    this.#count(`replica ${link.current}`)
    const isRight = isHealthy === (link.current === 'current')
    return isRight ? undefined : `the replica ${address} is ${link.current}, healthy: ${isHealthy}`
  }
}

// The role rules, stated in terms of what the databases really were, what the store held and what
// each member's DNS workers would answer. Nothing here uses the decision function or check results.

import type { ServiceRoles } from '../../../src/core/registry/state.ts'
import type { SimHost } from '../cluster/host.ts'
import { Violation } from '../invariants.ts'
import { SERVICE, type Database, type RoleSimulation } from './simulation.ts'

/** Three intervals, plus the drift of the simulated clocks. */
const EXPIRY_MS = 3_020
/** The documented time from a promotion to the new answer. */
const PROMOTION_MS = 3_000
/** The documented time from the end of a fault, such as a killed owner, to correct answers. */
const RECOVERY_MS = 15_000
/** Expiry, plus the time that a result may be in flight. */
const LINGER_MS = 7_000
/** The longest time from a claim to the write that accepts it, given the scenario's faults. */
const WRITE_MS = 25_000

interface Term {
  readonly primary: string
  readonly storedAt: number
  /** When any member first returned this primary. */
  returnedAt?: number
}

export class RoleInvariants {
  /** How often each kind of answer was sampled. It shows that a run reached those states. */
  readonly samples: Record<string, number> = {}
  readonly #sim: RoleSimulation
  readonly #terms: Term[] = []
  #marks: readonly string[] = []
  #storedAt = 0
  #twoPrimariesAt = Number.NEGATIVE_INFINITY
  #failure: string | undefined

  constructor(sim: RoleSimulation) {
    this.#sim = sim
    sim.store.onMade = (_id, { changes }) => {
      const value = changes.find(({ key }) => key.startsWith('primary/'))?.value
      if (value !== undefined) this.#onStored(value)
    }
  }

  /** Throws a `Violation` if a write or a member's current answer breaks a rule. */
  check(): void {
    const { hosts, databases, clock } = this.#sim
    if (databases.filter(({ state }) => state.current === 'primary').length > 1) {
      this.#twoPrimariesAt = clock.now()
    }
    for (const host of hosts) {
      const roles = host.member && host.zones?.rolesOf(SERVICE)
      const failure = this.#failure ?? this.#checkSafety(roles) ?? this.#checkProgress(host, roles)
      if (failure !== undefined) throw new Violation(`${clock.now()} ${host.name}: ${failure}`)
      for (const kind of roles?.values() ?? ['unknown']) {
        this.samples[kind] = (this.samples[kind] ?? 0) + 1
      }
    }
  }

  #onStored(value: string): void {
    const { primary, superseded } = JSON.parse(value) as { primary: string; superseded: string[] }
    const now = this.#sim.clock.now()
    this.#sim.trace(`stored ${value}`)
    if (primary !== this.#terms.at(-1)?.primary) {
      this.#failure ??= this.#checkPromotion(primary)
      this.#terms.push({ primary, storedAt: now })
    }
    this.#marks = superseded
    this.#storedAt = now
  }

  #checkPromotion(address: string): string | undefined {
    const { databases, clock } = this.#sim
    const promoted = databases.find((database) => database.address === address)
    const since = promoted?.state.startOf('primary', clock.now() - WRITE_MS)
    if (promoted === undefined || since === undefined) return `stored ${address}, not a primary`
    const former = this.#terms.findLast(({ primary }) => primary === address)
    const isCleared =
      former === undefined ||
      promoted.state.was('replica', former.storedAt) ||
      promoted.reinstatedUntil >= former.storedAt
    if (!isCleared) return `rule 4: stored the superseded ${address} as primary`
    const rival = this.#steadyPrimaries(since).find((database) => database !== promoted)
    return rival && `rule 5: stored ${address} although ${rival.address} never stopped claiming`
  }

  /** Returns the unmarked databases that every member could have seen as primary since `from`. */
  #steadyPrimaries(from: number): readonly Database[] {
    return this.#sim.databases.filter(({ address, state, isRegistered, cutUntil }) => {
      const isVisible = isRegistered.stayed(true, from) && cutUntil <= from
      return isVisible && state.stayed('primary', from) && !this.#marks.includes(address)
    })
  }

  #checkSafety(roles: ServiceRoles | undefined): string | undefined {
    const now = this.#sim.clock.now()
    const primaries = [...(roles?.values() ?? [])].filter((role) => role === 'primary')
    if (primaries.length > 1) return 'returns two primaries'
    for (const { instance, address, state } of this.#sim.databases) {
      const role = roles?.get(instance.key)
      if (role === undefined) continue
      if (!state.was(role === 'replica' ? 'replica' : 'primary', now - EXPIRY_MS)) {
        return `rule 2: ${address} is still ${role} after three intervals`
      }
      if (role === 'contested' && now - this.#twoPrimariesAt > LINGER_MS) {
        return `false alert: ${address} is contested, but there was only one primary`
      }
      const failure = role === 'primary' ? this.#checkPrimary(address) : undefined
      if (failure !== undefined) return failure
    }
    return undefined
  }

  #checkPrimary(address: string): string | undefined {
    const { clock, storeFaultUntil } = this.#sim
    const now = clock.now()
    const index = this.#terms.findLastIndex(({ primary }) => primary === address)
    const term = this.#terms[index]
    if (term === undefined) return `rule 3: returns ${address} before it is stored`
    term.returnedAt ??= now
    const later = this.#terms.slice(index + 1)
    if (later.some(({ returnedAt = now }) => now - returnedAt > EXPIRY_MS)) {
      return `rule 4: returns ${address} three intervals after another member returned its successor`
    }
    const from = now - LINGER_MS
    const isSteady = this.#storedAt < from && storeFaultUntil < from
    const isContested = isSteady && this.#steadyPrimaries(from).length > 1
    return isContested ? `rule 5: returns ${address} beside another claimant` : undefined
  }

  /** Without faults, every member has exactly the true roles within 3 s of a change. */
  #checkProgress(host: SimHost, roles: ServiceRoles | undefined): string | undefined {
    const { clock, databases, faultUntil } = this.#sim
    const from = clock.now() - PROMOTION_MS
    if (clock.now() < faultUntil + RECOVERY_MS || !host.isStarted) return undefined
    if (roles === undefined) return 'answers SERVFAIL without a fault'
    const isSteady = databases.every(({ state, isRegistered, reinstatedUntil }) => {
      const hasChanged = state.since(from).length > 1 || isRegistered.since(from - 500).length > 1
      return !hasChanged && reinstatedUntil < from
    })
    if (!isSteady) return undefined
    for (const database of databases) {
      const [actual, expected] = [roles.get(database.instance.key), this.#trueRole(database)]
      if (actual !== expected) return `${database.address} is ${actual}, expected ${expected}`
      if (actual === 'replica' && this.#marks.includes(database.address)) {
        return `the replica ${database.address} is still marked`
      }
    }
    return undefined
  }

  #trueRole({ address, state, isRegistered }: Database): string | undefined {
    if (!isRegistered.current) return undefined
    if (state.current !== 'primary') return state.current === 'replica' ? 'replica' : undefined
    if (this.#marks.includes(address)) return 'superseded'
    return this.#steadyPrimaries(this.#sim.clock.now()).length > 1 ? 'contested' : 'primary'
  }
}

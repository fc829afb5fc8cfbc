import type { AppliedChange } from '../../../src/core/registry/changes.ts'
import { drainsOf, HOST_MARK, withoutDrains } from '../../../src/core/registry/drain-marks.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  overriddenValues,
  overrideEntries,
  withoutOverride,
} from '../../../src/core/registry/override.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { toWrite } from '../../engine/grants.ts'
import type { SimRandom } from '../random.ts'
import type { ClusterClient } from './client.ts'
import type { SimHost } from './host.ts'
import type { ClusterSimulation } from './simulation.ts'
import { describe, instanceAt, type InvariantResult } from './view.ts'

const DECISIONS = ['host', 'dns', 'nacos', 'weight', 'enabled', 'metadata.zone'] as const
const NONE = 'none'
/** Requests are further apart than correct clocks differ. */
const GAP_MS = 300
/** The time that a write takes to reach its member's disk. */
const SAVE_MS = 3_000

type Decision = (typeof DECISIONS)[number]
type Values = Partial<Record<Decision, string>>

/** An acknowledged request. */
interface Order {
  readonly client: ClusterClient
  readonly host: SimHost
  readonly values: Values
  readonly at: number
  /** Every member knew of the events before this time when the request was made. */
  readonly knownUntil: number
  /** Set if the only member that had the request may have lost it. */
  mayBeLost?: true
}

/** Drains and overrides instances through any member, and checks that each decision holds. */
export class SimOperator {
  readonly #sim: ClusterSimulation
  readonly #isWallRight: boolean
  readonly #orders: Order[] = []
  /** When any member last removed each client's instance. */
  readonly #removedAt = new Map<ClusterClient, number>()
  #knownUntil = 0
  #disturbedAt = 0

  constructor(sim: ClusterSimulation, isWallRight: boolean) {
    this.#sim = sim
    this.#isWallRight = isWallRight
    sim.onStart.push((host, { registry }) => {
      registry.onAnyCommit((changes) => {
        for (const change of changes) this.#onChange(host, change)
      })
    })
  }

  /** Sends a random request for a client's instance to a member. */
  act(client: ClusterClient, host: SimHost, random: SimRandom): void {
    const at = this.#sim.clock.now()
    if (host.member === undefined || at - (this.#orders.at(-1)?.at ?? 0) < GAP_MS) return
    // Running code in a paused member would split its pause into several stalls.
    if (host.isAwake) host.member.stalls.detect()
    if (!host.isReady || instanceAt(host, client.ref, client.key) === undefined) return
    // Each member ends an override by its own clock, which may be wrong for longer than a run.
    const values = sendRequest(host.member, client, random, this.#isWallRight ? 30_000 : undefined)
    this.#sim.onTrace(`operator ${client.id} through ${host.name}: ${JSON.stringify(values)}`)
    this.#orders.push({ client, host, values, at, knownUntil: this.#knownUntil })
  }

  /** Call it once per second. While all members are linked, replication takes at most `lagMs`. */
  update(areAllLinked: boolean, lagMs: number): void {
    const now = this.#sim.clock.now()
    // A member that lacks an instance acknowledges its deregistration without a removal.
    for (const client of this.#sim.clients) {
      if (now - (client.goneAt ?? -Infinity) <= 1_000) this.#removedAt.set(client, now)
    }
    if (!areAllLinked) this.#disturbedAt = now
    else if (now - this.#disturbedAt > lagMs) this.#knownUntil = now - lagMs
  }

  recordKill(host: SimHost, losesDisk: boolean): void {
    const now = this.#sim.clock.now()
    const isLastCopy = losesDisk && !this.#sim.hosts.values().some(({ isFull }) => isFull)
    for (const order of this.#orders) {
      const isUnsaved = losesDisk || order.at > now - SAVE_MS
      if (isLastCopy || (isUnsaved && this.#isOnlyOn(host, order))) order.mayBeLost = true
    }
  }

  /** Compares the members with the requests. Call it when things have been quiet for a while. */
  *check(): Iterable<InvariantResult> {
    for (const [client, orders] of Map.groupBy(this.#orders, (order) => order.client)) {
      const copies = [...this.#sim.hosts.values()].flatMap(
        (host) => instanceAt(host, client.ref, client.key) ?? [],
      )
      if (copies.length === 0) continue
      for (const decision of DECISIONS) {
        const relevant = orders.filter(({ values }) => decision in values)
        const allowed = this.#allowedValues(relevant, decision)
        const seen = copies.map((copy) => valueOf(copy, decision))
        const isRight = seen.every((value) => value === seen[0] && allowed.has(value))
        const text = `${decision} of ${describe(client)} is ${seen.join(', ')}`
        const wrong = isRight ? undefined : `${text} instead of ${[...allowed].join(' or ')}`
        yield { isReal: relevant.length > 0 && allowed.size === 1, wrong }
      }
    }
  }

  #allowedValues(orders: readonly Order[], decision: Decision): ReadonlySet<string> {
    const last = orders.findLast(({ mayBeLost }) => mayBeLost !== true)
    // With clock skew, a request is ordered only after those that its member knew.
    const rivals = orders.filter(
      ({ at }) => at >= ((this.#isWallRight ? last?.at : last?.knownUntil) ?? 0),
    )
    const allowed = new Set(rivals.map(({ values }) => values[decision] ?? NONE))
    if (last === undefined || (this.#removedAt.get(last.client) ?? -1) >= last.knownUntil)
      allowed.add(NONE)
    return allowed
  }

  #onChange(host: SimHost, change: AppliedChange): void {
    if (change.kind !== 'instance_removed') return
    const client = this.#sim.clients.find(({ key }) => key === change.key)
    if (client !== undefined) this.#removedAt.set(client, this.#sim.clock.now())
    for (const order of this.#orders) {
      if (order.client === client && this.#isOnlyOn(host, order)) order.mayBeLost = true
    }
  }

  #isOnlyOn(host: SimHost, order: Order): boolean {
    return order.host === host && order.at >= this.#knownUntil
  }
}

/** Makes one request, and returns the values that must result once time limits have passed. */
function sendRequest(
  { naming, overrides }: Engine,
  { ref, key }: ClusterClient,
  random: SimRandom,
  limitMs: number | undefined,
): Values {
  const grant = toWrite(ref)
  const begins = random.coin(0.6)
  const number = random.between(10, 9_999)
  const set = (makePatch: Parameters<typeof overrides.patch>[2], forMs?: number): void =>
    void overrides.set(grant, key, { makePatch, scope: 'instance', forMs })
  const decision = random.pick(DECISIONS)
  switch (decision) {
    case 'host':
      void (begins
        ? naming.drain(grant, key, { owner: HOST_MARK })
        : naming.undrain(grant, key, HOST_MARK))
      return { host: begins ? 'drained' : NONE }
    case 'dns':
    case 'nacos':
      void (begins
        ? naming.drain(grant, key, { coversNacos: decision === 'nacos' })
        : naming.undrain(grant, key))
      return begins ? { dns: 'drained', [decision]: 'drained' } : { dns: NONE, nacos: NONE }
    case 'weight':
      set((own) => ({ weight: begins ? parseWeight(number) : withoutOverride(own).weight }))
      return { weight: begins ? `${number}` : NONE }
    case 'enabled':
      set(() => ({ enabled: !begins }))
      return { enabled: begins ? 'false' : NONE }
    case 'metadata.zone':
      set(
        ({ metadata }) => ({ metadata: new Map(metadata).set('zone', `${number}`) }),
        begins ? undefined : limitMs,
      )
  }
  return { [decision]: begins || limitMs === undefined ? `${number}` : NONE }
}

function valueOf(instance: Instance, decision: Decision): string {
  if (decision === 'host' || decision === 'dns' || decision === 'nacos') {
    if (drainsOf(instance)?.[decision] === undefined) return NONE
    const isOut = decision === 'dns' ? instance.drain?.phase === 'drained' : !instance.enabled
    return isOut ? 'drained' : 'served'
  }
  const overridden = new Map(overrideEntries(overriddenValues(withoutDrains(instance))))
  return `${overridden.get(decision) ?? NONE}`
}

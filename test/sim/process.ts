import type { SeededRng } from '../../src/kernel/rng.ts'
import type { StoreEvent } from '../../src/core/store/events.ts'
import { internalGrant } from '../../src/engine/auth/authorizer.ts'
import { createEngine, type Engine, type EngineSettings } from '../../src/engine/engine.ts'
import type { EngineClock, DurableStore, Telemetry } from '../../src/engine/ports.ts'
import type { RequestChecker } from './request-checker.ts'
import type { SimClock } from './clock.ts'
import type { SimEphemeralStore } from './ephemeral-store.ts'
import type { Digest } from './digest.ts'
import {
  checkAgreement,
  checkLeases,
  checkNamespaces,
  Violation,
  type Rules,
} from './invariants.ts'
import { Model, type SimTime } from './model.ts'
import { SimZones } from './ports.ts'
import { SimPasswords } from './passwords.ts'
import { SimProber, type SimTargets } from './prober.ts'

const NAMES = internalGrant({ action: 'list_namespaces' })

export interface SimProcessDeps {
  readonly clock: SimClock
  readonly digest: Digest
  readonly telemetry: Telemetry
  readonly link: DurableStore
  readonly copy: SimEphemeralStore
  readonly rng: SeededRng
  readonly asked: RequestChecker
  readonly settings: EngineSettings
  readonly targets: SimTargets
  readonly moment: () => SimTime
  /** If false, periodic timers never fire, and the member has no ephemeral instances. */
  readonly isTicking: boolean
  /** Returns the number of connection-bound instances. */
  readonly held: () => number
}

/** One simulated server process, from start to kill. It has no effects after it is killed. */
export class SimProcess {
  readonly zones: SimZones
  readonly model: Model = new Model()
  readonly member: Engine
  isReady = false
  readonly #deps: SimProcessDeps
  readonly #rules: Rules
  #isDead = false
  #checked: unknown

  constructor(deps: SimProcessDeps) {
    this.#deps = deps
    const { digest, telemetry, copy, rng, settings, isTicking } = deps
    const { expireInstances, emptyServiceMs, keepWhenIsolated: isCalm } = settings.health
    this.#rules = {
      expireInstances,
      emptyServiceMs: isTicking ? emptyServiceMs : Infinity,
      isCalm,
      targets: isTicking ? deps.targets : undefined,
    }
    this.zones = new SimZones(digest, deps.clock)
    const ports = { zones: this.zones, telemetry, copy, rng }
    const clock = this.#clock()
    const own = {
      clock,
      store: this.#store(),
      prober: new SimProber(clock, deps.targets),
      passwords: new SimPasswords(),
    }
    this.member = createEngine({ ...ports, ...own }, settings)
  }

  async start(): Promise<void> {
    await this.member.start()
    this.isReady = true
  }

  kill(): void {
    this.#isDead = true
    this.isReady = false
    this.#deps.copy.crash()
    this.member[Symbol.dispose]()
  }

  check(): void {
    const { registry, counts } = this.member
    const { snapshot } = registry
    checkLeases(snapshot, this.model, this.#rules, this.#deps.moment())
    checkNamespaces(this.member.namespaces.list(NAMES), this.model)
    if (this.#checked === snapshot) return
    this.#checked = snapshot
    if (this.zones.fault !== undefined) throw new Violation(this.zones.fault)
    checkAgreement(snapshot, this.zones, counts.rows())
    this.#checkLeaseCount()
  }

  /** Every ephemeral instance without a connection has one lease, and no lease is left behind. */
  #checkLeaseCount(): void {
    if (!this.#rules.expireInstances) return
    let ephemeral = 0
    for (const [, kind, , count] of this.member.counts.rows()) {
      if (kind === 'ephemeral') ephemeral += count
    }
    const { leaseCount } = this.member.health
    const held = this.#deps.held()
    if (leaseCount !== ephemeral - held) {
      throw new Violation(`${leaseCount} leases for ${ephemeral} instances, ${held} connected`)
    }
  }

  #clock(): EngineClock {
    const { clock, isTicking } = this.#deps
    return {
      now: () => clock.now(),
      wall: () => clock.wall(),
      after: (delayMs, run) => clock.after(delayMs, () => (this.#isDead ? undefined : run())),
      every: (periodMs, run) =>
        isTicking ? clock.every(periodMs, run) : { [Symbol.dispose]: () => {} },
    }
  }

  #store(): DurableStore {
    const { link, asked, moment } = this.#deps
    return {
      watch: (from, take, what) => {
        const onEvent = (event: StoreEvent): void | Promise<void> => {
          if (this.#isDead) return
          this.model.applyStoreEvent(event, moment())
          return take(event)
        }
        return link.watch(from, onEvent, what)
      },
      read: (range) => this.#whileAlive(link.read(range)),
      commit: (write) => {
        asked.sent(write)
        return this.#whileAlive(link.commit(write))
      },
    }
  }

  /** Drops the result of a promise if the process has been killed. */
  #whileAlive<T>(answer: Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      answer.then(
        (value) => (this.#isDead ? undefined : resolve(value)),
        (error: unknown) => (this.#isDead ? undefined : reject(error)),
      )
    })
  }
}

import type { ZoneTable } from '../../src/core/dns/compile/zone-table.ts'
import {
  findService,
  type RegistryService,
  type ServiceRef,
  type Snapshot,
} from '../../src/core/registry/state.ts'
import type {
  EngineClock,
  Counter,
  LogFields,
  LogLevel,
  Telemetry,
  ZonePublisher,
} from '../../src/engine/ports.ts'
import type { Digest } from './digest.ts'
import { idOf } from './model.ts'

/** Simulated zone publisher that records the services DNS workers would serve. */
export class SimZones implements ZonePublisher {
  isFull = false
  readonly published: Map<string, RegistryService> = new Map()
  /** The revision of the snapshot that was published last. */
  revision = 0
  publishCount = 0
  /** The member's time after which DNS workers stop answering from each service's roles. */
  readonly #rolesUntil = new Map<string, number>()
  /** Set when a revision did not grow by one. */
  fault: string | undefined
  readonly #digest: Digest
  readonly #clock: EngineClock

  /** A real DNS table, which the guard needs to tell which names work. */
  readonly table: ZoneTable | undefined

  constructor(digest: Digest, clock: EngineClock, table?: ZoneTable) {
    this.#digest = digest
    this.#clock = clock
    this.table = table
    table?.setComplete('always')
  }

  hasNames(): boolean {
    return true
  }

  confirmRoles(ref: ServiceRef, forMs: number): void {
    this.#rolesUntil.set(idOf(ref), this.#clock.now() + forMs)
  }

  /** Returns the roles that DNS workers answer from, even while the main thread is stalled. */
  rolesOf(ref: ServiceRef): RegistryService['roles'] {
    const isCurrent = this.#clock.now() < (this.#rolesUntil.get(idOf(ref)) ?? 0)
    return isCurrent ? this.published.get(idOf(ref))?.roles : undefined
  }

  publish(touched: readonly ServiceRef[], snapshot: Snapshot): void {
    if (snapshot.revision !== this.revision + 1) {
      this.fault = `revision ${snapshot.revision} follows ${this.revision}`
    }
    this.revision = snapshot.revision
    this.publishCount++
    for (const ref of touched) this.table?.publish(ref, snapshot)
    this.table?.finishRound(snapshot.revision)
    for (const ref of touched) {
      const service = findService(snapshot, ref)
      if (service === undefined) this.published.delete(idOf(ref))
      else this.published.set(idOf(ref), service)
      this.#digest.add(
        `${this.#clock.now()} publish ${snapshot.revision} ${idOf(ref)} ${service?.instances.size}`,
      )
    }
  }
}

/** The log and the counters of a run, folded into its digest. */
export class SimTelemetry implements Telemetry {
  readonly counters: Map<string, number> = new Map()
  readonly #digest: Digest
  readonly #clock: EngineClock

  constructor(digest: Digest, clock: EngineClock) {
    this.#digest = digest
    this.#clock = clock
  }

  event(level: LogLevel, name: string, facts: LogFields): void {
    this.#digest.add(`${this.#clock.now()} ${level} ${name} ${JSON.stringify(facts)}`)
  }

  count(counter: Counter, label: string, by: number): void {
    const key = `${counter} ${label}`
    this.counters.set(key, (this.counters.get(key) ?? 0) + by)
  }
}

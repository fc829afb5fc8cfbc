/** An injected bug: text that occurs exactly once in the file, and its replacement. */
export interface Mutant {
  readonly name: string
  /** A seed that detects the bug and is tried first. `test/sim/mutants/run.ts` prints one. */
  readonly seed: number
  readonly file: string
  readonly find: string
  readonly put: string
}

const LEASE = 'src/core/health/lease.ts'
const LEASES = 'src/core/health/leases.ts'
const VERDICT = 'src/core/health/lease-verdict.ts'
const HEARINGS = 'src/engine/health/hearings.ts'
const EMPTY = 'src/engine/health/empty-services.ts'
const DRIVER = 'src/engine/health/lease-expiry.ts'
const NAMING = 'src/engine/naming/naming.ts'
const CUT_OFF = 'src/engine/health/isolation-detector.ts'
const ROOM = 'src/engine/naming/quota.ts'
const MEMBER = 'src/engine/engine.ts'
const COMMIT = 'src/engine/registry/registry.ts'
const STEP = 'src/core/registry/apply-changes.ts'
const DURABLE = 'src/engine/store/store-client.ts'
const ENTRIES = 'src/engine/registry/registry-entries.ts'
const COPY = 'src/engine/distro/restore-ephemeral.ts'
const CONNECTIONS = 'src/engine/naming/connections.ts'
const NAMESPACES = 'src/engine/namespaces/namespaces.ts'
const STRIKES = 'src/core/health/check-streak.ts'
const RECORDS = 'src/core/registry/storage-format.ts'

/**
 * Injected bugs that the simulator must detect. An undetected one stays listed as a gap to close.
 */
export const MUTANTS: readonly Mutant[] = [
  {
    name: 'instances are removed a second too early',
    seed: 5,
    file: VERDICT,
    find: 'waitMs + times.removeMs',
    put: 'waitMs + times.removeMs - 1_000',
  },
  {
    name: 'a lease is evaluated against the removal timeout only',
    seed: 1,
    file: VERDICT,
    find: 'waitMs + times.unhealthyMs',
    put: 'waitMs + times.removeMs',
  },
  {
    name: 'a removal timeout below the unhealthy timeout is checked too late',
    seed: 1,
    file: LEASE,
    find: 'Math.min(unhealthyMs, removeMs)',
    put: 'unhealthyMs',
  },
  {
    name: 'a replaced lease stays on the timer wheel',
    seed: 1,
    file: LEASES,
    find: 'old.isReleased = true',
    put: 'old.isReleased = false',
  },
  {
    name: 'a released lease still expires',
    seed: 1,
    file: LEASES,
    find: '    lease.isReleased = true\n',
    put: '',
  },
  {
    name: 'a shortened deadline is not rescheduled',
    seed: 13,
    file: LEASES,
    find: 'times.unhealthyMs < existing.times.unhealthyMs',
    put: 'false',
  },
  {
    name: 'a shortened removal timeout is not rescheduled',
    seed: 33,
    file: LEASES,
    find: '|| times.removeMs < existing.times.removeMs',
    put: '',
  },
  {
    name: 'a recovered lease keeps its later deadline',
    seed: 5,
    file: LEASES,
    find: '!existing.isActive ||\n      isDisconnectedLease(times)',
    put: 'isDisconnectedLease(times)',
  },
  {
    name: 'a heartbeat does not renew an existing lease',
    seed: 1,
    file: LEASES,
    find: '    existing.renewedAt = now\n',
    put: '',
  },
  {
    name: 'the timer wheel drops unchecked leases',
    seed: 1,
    file: LEASES,
    find: 'if (this.#checkCount === checkLimit || due.length === dueMax) break',
    put: 'if (count === 1) {\n slot.length = 1\n break\n }',
  },
  {
    name: 'only one lease is checked per tick',
    seed: 9,
    file: LEASES,
    find: 'this.#checkCount === checkLimit || due.length === dueMax',
    put: 'count === 1',
  },
  {
    name: 'a timed-out lease is not rescheduled',
    seed: 1,
    file: LEASES,
    find: '      lease.isActive = false\n      due.push({ lease, state })\n',
    put: '      lease.isActive = false\n      due.push({ lease, state })\n      return\n',
  },
  {
    name: 'process stalls count against leases',
    seed: 2,
    file: HEARINGS,
    find: 'if (gap.to <= gap.from || wasDead) return 0',
    put: 'return 0',
  },
  {
    name: 'lease time stops in a busy process',
    seed: 1,
    file: HEARINGS,
    find: 'this.#sampledAt + TICK_GAP_MAX_MS',
    put: 'this.#sampledAt + 1',
  },
  {
    name: 'a timed-out instance is not published as unhealthy',
    seed: 1,
    file: DRIVER,
    find: '{ healthy: false, unheardConnection',
    put: '{ unheardConnection',
  },
  {
    name: 'instances expire while expiry is disabled',
    seed: 2,
    file: DRIVER,
    find: 'hasEnded && this.removesInstances',
    put: 'hasEnded',
  },
  {
    name: 'a service is removed although it has instances',
    seed: 1,
    file: EMPTY,
    find: 'service.instances.size > 0 || ',
    put: '',
  },
  {
    name: 'a declared service is removed when it is empty',
    seed: 7,
    file: EMPTY,
    find: ' || service.declared',
    put: '',
  },
  {
    name: 'an empty service is never removed',
    seed: 7,
    file: DRIVER,
    find: 'this.#empty.track(change.ref)',
    put: 'void 0',
  },
  {
    name: 'the empty-service timer is not reset',
    seed: 4,
    file: EMPTY,
    find: '    this.#candidates.delete(id)\n    this.#candidates.set(id',
    put: '    if (this.#candidates.has(id)) return\n    this.#candidates.set(id',
  },
  {
    name: 'a light beat is acknowledged but not recorded',
    seed: 1,
    file: NAMING,
    find: 'existing !== undefined && this.#deps.http.renew(grant, existing)',
    put: 'existing !== undefined',
  },
  {
    name: 'a heartbeat does not make an unhealthy instance healthy',
    seed: 1,
    file: 'src/engine/naming/http-registrations.ts',
    find: 'if (existing.healthy || existing.down !== undefined) {',
    put: 'if (ref !== undefined) {',
  },
  {
    name: 'a registration does not count as a heartbeat',
    seed: 1,
    file: DRIVER,
    find: "if (kind === 'beating' && !NON_HEARTBEAT_REASONS.has(reason))",
    put: "if (kind === 'beating' && !NON_HEARTBEAT_REASONS.has(reason) && reason !== 'updated')",
  },
  {
    name: 'persistent instances have leases',
    seed: 1,
    file: DRIVER,
    find: "if (kind === 'beating' && !NON_HEARTBEAT_REASONS",
    put: 'if (!NON_HEARTBEAT_REASONS',
  },
  {
    name: 'a deregistration leaks its lease',
    seed: 1,
    file: DRIVER,
    find: '        this.#leases.release(change.ref, change.key)\n',
    put: '',
  },
  {
    name: 'the instance limit of a service is off by one',
    seed: 3,
    file: ROOM,
    find: 'Math.max(old.instances.size, limits.instancesPerServiceMax)',
    put: 'Math.max(old.instances.size, limits.instancesPerServiceMax + 1)',
  },
  {
    name: 'only the first service of a commit is published',
    seed: 5,
    file: COMMIT,
    find: 'applied.length === 1 && first !== undefined',
    put: 'first !== undefined',
  },
  {
    name: 'only the first change of a commit is counted',
    seed: 1,
    file: MEMBER,
    find: 'counts.apply(changes)',
    put: 'counts.apply(changes.slice(0, 1))',
  },
  {
    name: 'the zone is published before the change',
    seed: 1,
    file: COMMIT,
    find: '    this.#snapshot = snapshot\n    this.load.publish(touchedBy(applied), snapshot)',
    put: '    this.load.publish(touchedBy(applied), this.#snapshot)\n    this.#snapshot = snapshot',
  },
  {
    name: 'the revision does not advance',
    seed: 1,
    file: STEP,
    find: 'revision: before.revision + 1 }, applied',
    put: 'revision: before.revision }, applied',
  },
  {
    name: 'a removed service is still listed',
    seed: 8,
    file: STEP,
    find: 'names: namespace.names.without(groupedName(ref))',
    put: 'names: namespace.names',
  },
  {
    name: 'a write is acknowledged before it is readable',
    seed: 1,
    file: DURABLE,
    find: 'if (await this.#until(() => this.#applied >= written.revision)) return',
    put: 'if (written.revision > 0) return',
  },
  {
    name: 'a write overwrites a concurrent change',
    seed: 1,
    file: DURABLE,
    find: 'return { id: newWriteId(this.#deps.rng), expect, changes: all }',
    put: 'return { id: newWriteId(this.#deps.rng), expect: expect.slice(1), changes: all }',
  },
  {
    name: 'a timed-out write is retried with a new ID',
    seed: 2,
    file: DURABLE,
    find: 'return await store.commit(write)',
    put: 'return await store.commit({ ...write, id: newWriteId(this.#deps.rng) })',
  },
  {
    name: 'a rejected retry hides that the first attempt may have been applied',
    seed: 4,
    file: DURABLE,
    find: 'if (timeout === undefined) throw error',
    put: "if (error.code !== 'timeout') throw error",
  },
  {
    name: 'a write is not re-evaluated after a conflict',
    seed: 1,
    file: DURABLE,
    find: 'throw stalledRequestError()\n        decision = decide()\n',
    put: 'throw stalledRequestError()\n        decide()\n',
  },
  {
    name: 'a member keeps deleted entries after a reload',
    seed: 1,
    file: DURABLE,
    find: '    this.#apply(gone, false)\n',
    put: '',
  },
  {
    name: 'a member is ready before it has loaded the store',
    seed: 6,
    file: DURABLE,
    find: "if (event.kind === 'caught_up') resolve()",
    put: 'resolve()',
  },
  {
    name: 'a disabled persistent instance is restored as enabled',
    seed: 1,
    file: RECORDS,
    find: 'enabled: enabled === true',
    put: 'enabled: true',
  },
  {
    name: 'ephemeral instances do not survive a restart',
    seed: 5,
    file: COPY,
    find: 'store.put(instanceRecordKey(ref, after.key), () => encodeInstanceRecord(after))',
    put: 'void ref',
  },
  {
    name: 'deregistered instances reappear after a restart',
    seed: 5,
    file: COPY,
    find: 'store.put(instanceRecordKey(change.ref, change.key), undefined)',
    put: 'void change.ref',
  },
  {
    name: 'the ephemeral store restores deregistered persistent instances',
    seed: 14,
    file: COPY,
    find: "stored.kind === 'persistent' && durable === undefined",
    put: 'false',
  },
  {
    name: 'restored instances never expire',
    seed: 5,
    file: DRIVER,
    find: "new Set([\n  'silent',",
    put: "new Set([\n  'restored',\n  'silent',",
  },
  {
    name: 'deleting the record of a service removes it although it is in use',
    seed: 11,
    file: ENTRIES,
    find: 'if (isEmpty) return',
    put: "if (isEmpty || key !== '') return",
  },
  {
    name: 'a deleted namespace is still listed',
    seed: 1,
    file: NAMESPACES,
    find: 'if (info === undefined) this.#namespaces.delete(id)',
    put: 'if (info === undefined) this.#namespaces.has(id)',
  },
  {
    name: 'a health check overrides the health set by an operator',
    seed: 1,
    file: STRIKES,
    find: "if (down === 'operator') return undefined",
    put: '',
  },
  {
    name: 'a failed check is not confirmed',
    seed: 2,
    file: 'src/core/health/confirmation.ts',
    find: "if (outcome === 'untried') return undefined",
    put: "if (outcome !== 'passed') return undefined",
  },
  {
    name: 'a recovered instance stays unhealthy',
    seed: 9,
    file: STRIKES,
    find: 'passed >= rise && mayRestore',
    put: 'false',
  },
  {
    name: 'an unrelated write restores stale health',
    seed: 38,
    file: ENTRIES,
    find: 'current.healthSaid !== stored.healthSaid',
    put: 'true',
  },
  {
    name: 'an instance stays healthy without its connection',
    seed: 1,
    file: CONNECTIONS,
    find: 'const fields = {\n      healthy: false,',
    put: 'const fields = {',
  },
  {
    name: 'an instance is removed a minute after a disconnect although its client reconnected',
    seed: 1,
    file: DRIVER,
    find: '    this.#leases.release(ref, after.key)\n    const',
    put: '    const',
  },
  {
    name: 'the checker considers itself isolated although a host responds',
    seed: 213,
    file: CUT_OFF,
    find: 'this.#finishRound(clock.now(), !hasResponded && round.hasTimeout)',
    put: 'this.#finishRound(clock.now(), true)',
  },
]

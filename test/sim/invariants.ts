import type { NamespaceInfo } from '../../src/core/registry/namespaces.ts'
import type { CountedInstanceState } from '../../src/engine/registry/registry-counts.ts'
import type { Instance } from '../../src/core/registry/instance.ts'
import type { RegistryService, Snapshot } from '../../src/core/registry/state.ts'
import {
  idOf,
  LATE_MAX_MS,
  elapsedBounds,
  type ExpectedInstance,
  type ExpectedService,
  type Model,
  type SimTime,
} from './model.ts'
import type { SimZones } from './ports.ts'
import type { SimTargets } from './prober.ts'

/** An invariant violation by the member. */
export class Violation extends Error {}

function demand(condition: boolean, what: () => string): asserts condition {
  if (!condition) throw new Violation(what())
}

export interface Rules {
  readonly expireInstances: boolean
  readonly emptyServiceMs: number
  /** Whether the member may retain expired instances while no host responds. */
  readonly isCalm: boolean
  /** The health check targets, or undefined if the member runs no checks. */
  readonly targets: SimTargets | undefined
}

/**
 * Checks the member's state against the model, and removes correctly expired instances from the
 * model.
 */
export function checkLeases(snapshot: Snapshot, model: Model, rules: Rules, now: SimTime): void {
  for (const [id, expected] of model.services) {
    const service = serviceOf(snapshot, expected)
    for (const expectedInstance of expected.instances.values()) {
      const found = service?.instances.get(expectedInstance.key)
      if (expectedInstance.kind === 'persistent')
        checkPersistent(found, expectedInstance, rules, now)
      else if (found === undefined) {
        checkExpired(expectedInstance, rules, now)
        model.gone(expectedInstance.ref, expectedInstance.key, now)
      } else checkPresent(found, expectedInstance, rules, now)
    }
    demand(
      sizeOf(service) === expected.instances.size,
      () => `${id} has an instance that was never registered`,
    )
    checkEmpty(service, expected, rules, now)
    if (service === undefined) model.services.delete(id)
  }
}

function serviceOf(snapshot: Snapshot, { ref }: ExpectedService): RegistryService | undefined {
  return snapshot.namespaces.get(ref.namespace)?.groups.get(ref.group)?.services.get(ref.name)
}

function sizeOf(service: RegistryService | undefined): number {
  return service?.instances.size ?? 0
}

function checkPersistent(
  found: Instance | undefined,
  expectedInstance: ExpectedInstance,
  { targets }: Rules,
  now: SimTime,
): void {
  const { key, written } = expectedInstance
  demand(found !== undefined, () => `${key} is persistent but missing`)
  const isSame = found.enabled === written?.enabled && found.weight === written.weight
  demand(isSame, () => `${key} is persistent but differs from the written value`)
  if (written?.down === 'operator') {
    demand(!found.healthy, () => `${key} is healthy although an operator marked it unhealthy`)
  } else if (targets !== undefined) checkFound(found, expectedInstance, targets, now)
}

/** Three checks at the steady pace, at which a flapping instance returns; ms. */
const RECOVERED_MS = 3 * 7_000 + 1_200 + LATE_MAX_MS
/** One check at that pace, and its confirmations, all of which may go unanswered; ms. */
const FAILED_MS = 7_000 + 3 * 1_400 + LATE_MAX_MS

function checkFound(
  found: Instance,
  expectedInstance: ExpectedInstance,
  targets: SimTargets,
  now: SimTime,
): void {
  const what = `${found.ip}:${found.port}`
  const isWell = targets.get(what).finding.outcome === 'passed'
  const changed = targets.changedAt(what)
  const limitMs = isWell ? RECOVERED_MS : FAILED_MS
  const isOld = (then: SimTime): boolean => elapsedBounds(then, now).leastMs > limitMs
  if (isOld(expectedInstance.spoken) && (changed === undefined || isOld(changed))) {
    demand(
      found.healthy === isWell,
      () => `${what}: checks did not detect that the target has up=${isWell}`,
    )
  } else if (changed === undefined && expectedInstance.written?.healthy === true) {
    demand(found.healthy, () => `${what} is unhealthy although its target was always up`)
  }
}

function checkExpired(expectedInstance: ExpectedInstance, rules: Rules, now: SimTime): void {
  const silence = elapsedBounds(expectedInstance.heard, now)
  const subject = `${expectedInstance.key} of ${idOf(expectedInstance.ref)}`
  demand(rules.expireInstances, () => `${subject} expired while expiry is disabled`)
  demand(!expectedInstance.isBeating, () => `${subject} was removed although it sends heartbeats`)
  demand(
    silence.mostMs > expectedInstance.times.removeMs,
    () => `${subject} was removed at most ${silence.mostMs} ms after its last heartbeat`,
  )
}

function checkPresent(
  found: Instance,
  expectedInstance: ExpectedInstance,
  rules: Rules,
  now: SimTime,
): void {
  const { leastMs, mostMs } = elapsedBounds(expectedInstance.heard, now)
  const { unhealthyMs, removeMs } = expectedInstance.times
  const subject = `${expectedInstance.key} of ${idOf(expectedInstance.ref)}`
  demand(
    mayStillExist(rules, leastMs - removeMs, now),
    () => `${subject} still exists ${leastMs} ms after its last heartbeat`,
  )
  if (expectedInstance.isSaidDown) {
    demand(!found.healthy, () => `${subject} is healthy although it was reported unhealthy`)
    return
  }
  const isKept = rules.isCalm || !rules.expireInstances
  const downMs = isKept ? Math.min(unhealthyMs, removeMs) : unhealthyMs
  if (found.healthy) {
    demand(
      leastMs <= downMs + LATE_MAX_MS,
      () => `${subject} is still healthy ${leastMs} ms after its last heartbeat`,
    )
  } else {
    demand(
      !expectedInstance.isBeating,
      () => `${subject} is unhealthy although it sends heartbeats`,
    )
    demand(
      mostMs > downMs,
      () => `${subject} is unhealthy at most ${mostMs} ms after its last heartbeat`,
    )
  }
}

/** Time allowed for probing an instance's host before removal, in ms. */
const HOST_PROBE_MS = 300
/** Grace period for clients to return after no host responded, in ms. */
const KEPT_MS = 60_000

/** Returns whether an instance may still exist `lateMs` after its expiry. */
export function mayStillExist(
  { expireInstances, isCalm, targets }: Omit<Rules, 'emptyServiceMs'>,
  lateMs: number,
  { now }: SimTime,
): boolean {
  if (!expireInstances || lateMs <= LATE_MAX_MS) return true
  if (!isCalm) return false
  return lateMs <= LATE_MAX_MS + HOST_PROBE_MS || (targets?.silentSince(now) ?? Infinity) < KEPT_MS
}

function checkEmpty(
  service: RegistryService | undefined,
  expected: ExpectedService,
  rules: Rules,
  now: SimTime,
): void {
  const id = idOf(expected.ref)
  if (expected.instances.size > 0 || expected.isDeclared) {
    demand(service !== undefined, () => `${id} was removed although it is declared or in use`)
    demand(service.declared === expected.isDeclared, () => `${id} has the wrong declared flag`)
    return
  }
  const { leastMs, mostMs } = elapsedBounds(expected.emptySince, now)
  if (service === undefined) {
    demand(
      mostMs >= rules.emptyServiceMs,
      () => `${id} was removed after being empty for at most ${mostMs} ms`,
    )
  } else {
    const isInTime = leastMs <= rules.emptyServiceMs + LATE_MAX_MS
    demand(isInTime, () => `${id} still exists after being empty for ${leastMs} ms`)
  }
}

/** The described namespaces are those that were written, and the public one. */
export function checkNamespaces(infos: readonly NamespaceInfo[], { namespaces }: Model): void {
  demand(
    infos.length === namespaces.size + 1,
    () => `unexpected number of namespaces: ${infos.length}`,
  )
  for (const { id, name } of infos) {
    const right = namespaces.get(id) ?? 'public'
    demand(name === right, () => `namespace ${id} has the name ${name}, expected ${right}`)
  }
}

/** Checks that the registry, the published zones and the counters agree. */
export function checkAgreement(
  snapshot: Snapshot,
  zones: SimZones,
  counted: Iterable<readonly [string, Instance['kind'], CountedInstanceState, number]>,
): void {
  const recount = new Map<string, number>()
  let services = 0
  for (const [namespace, { groups, names }] of snapshot.namespaces) {
    const before = services
    for (const group of groups.values()) {
      for (const service of group.services.values()) {
        services++
        const isSame = zones.published.get(idOf(service.ref)) === service
        demand(isSame, () => `the published version of ${idOf(service.ref)} is stale`)
        for (const instance of service.instances.list) count(recount, namespace, instance)
      }
    }
    demand(services - before === names.size, () => `${namespace} lists ${names.size} services`)
  }
  demand(zones.published.size === services, () => 'a removed service is still published')
  checkCounts(recount, counted)
}

function checkCounts(recount: Map<string, number>, counted: Parameters<typeof checkAgreement>[2]) {
  for (const [namespace, kind, state, number] of counted) {
    const key = `${namespace} ${kind} ${state}`
    const right = recount.get(key) ?? 0
    demand(
      number >= 0 && number === right,
      () => `the count of ${key} is ${number}, expected ${right}`,
    )
    recount.delete(key)
  }
  demand(recount.size === 0, () => `missing counts: ${[...recount.keys()].join(', ')}`)
}

function count(counts: Map<string, number>, namespace: string, instance: Instance): void {
  const state = !instance.enabled ? 'disabled' : instance.healthy ? 'healthy' : 'unhealthy'
  const key = `${namespace} ${instance.kind} ${state}`
  counts.set(key, (counts.get(key) ?? 0) + 1)
}

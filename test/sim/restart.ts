import type { RegistryService, Snapshot } from '../../src/core/registry/state.ts'
import { LATE_MS } from './ephemeral-store.ts'
import { Violation } from './invariants.ts'
import { LINKED } from './links.ts'
import {
  areSame,
  idOf,
  elapsedBounds,
  type ExpectedInstance,
  type Model,
  type SimTime,
} from './model.ts'

/** An ephemeral instance that must outlive the restart of its member. */
export interface SurvivingInstance {
  readonly one: ExpectedInstance
  /** Whether the instance was healthy for long enough to be saved as such. */
  readonly isUp: boolean
}

/** Returns the instances that must be on disk if the member is killed now. */
export function survivingInstances(model: Model, now: SimTime): readonly SurvivingInstance[] {
  return [...model.services.values()]
    .flatMap(({ instances }) => Array.from(instances.values()))
    .filter((one) => one.kind === 'ephemeral' && isOld(one.changed, now))
    .map((one) => ({ one, isUp: one.isBeating && !one.isSaidDown }))
}

export interface Restart {
  readonly kept: readonly SurvivingInstance[]
  readonly killedAt: SimTime
  readonly now: SimTime
}

/**
 * Checks a restarted member's restored state against `before`, and copies it into the new model.
 */
export function checkReturn(
  snapshot: Snapshot,
  model: Model,
  before: Model,
  { kept, killedAt, now }: Restart,
): void {
  for (const { ref, instances } of servicesOf(snapshot)) {
    if (ref.namespace === LINKED.namespace) continue
    for (const found of instances.list) {
      if (found.kind === 'persistent') continue
      const known = before.find(ref, found.key)
      const id = `${idOf(ref)} ${found.key}`
      const left = before.left.get(id)
      if (known === undefined && (left === undefined || isOld(left, killedAt))) {
        throw new Violation(`${id} was removed but reappeared after a restart`)
      }
      const expected = model.recordContact(ref, found, now)
      model.reportDown(expected, !found.healthy, now)
      // The client may be using lease times that were not saved yet.
      const isBeating = known?.isBeating === true && areSame(known.times, found.times)
      model.claim(expected, isBeating, now)
    }
  }
  for (const one of kept) checkKept(one, model)
}

function checkKept({ one, isUp }: SurvivingInstance, model: Model): void {
  const found = model.find(one.ref, one.key)
  const id = `${idOf(one.ref)} ${one.key}`
  if (found === undefined) throw new Violation(`${id} was lost in a restart`)
  if (!areSame(found.times, one.times))
    throw new Violation(`${id} was restored with different timeouts`)
  if (isUp && found.isSaidDown) throw new Violation(`${id} was up before the restart`)
}

function servicesOf({ namespaces }: Snapshot): readonly RegistryService[] {
  return [...namespaces.values()].flatMap(({ groups }) =>
    Array.from(groups.values()).flatMap(({ services }) => Array.from(services.values())),
  )
}

function isOld(then: SimTime, now: SimTime): boolean {
  return elapsedBounds(then, now).leastMs > LATE_MS
}

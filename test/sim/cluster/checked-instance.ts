import { PENDING_HEALTH } from '../../../src/core/health/health-precedence.ts'
import { newWriteId, type Revision } from '../../../src/core/store/ids.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import type { StoreEntry } from '../../../src/core/store/events.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  serviceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { DEFAULT_SETTINGS, type ServiceRef } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { REFUSED, HEALTHY_TARGET } from '../prober.ts'
import type { SimRandom } from '../random.ts'
import type { ClusterSimulation } from './simulation.ts'

export interface CheckOptions {
  readonly intervalMs: number
  readonly timeoutMs: number
  readonly rise: number
  readonly fall: number
}

/** Returns undefined for the default check. */
export function drawCheck(random: SimRandom): CheckOptions | undefined {
  if (random.coin(0.3)) return undefined
  return {
    intervalMs: random.pick([1, 5, 10, 30, 30, 120]) * 1_000,
    timeoutMs: random.pick([500, 500, 5_000]),
    rise: random.pick([1, 3, 3, 5]),
    fall: random.pick([1, 3, 3, 5]),
  }
}

/** Returns the time that a drawn check adds to the bounds for the default check. */
export function decisionMs(check: CheckOptions | undefined): number {
  return check ? Math.max(check.rise, check.fall) * (check.intervalMs + check.timeoutMs) : 0
}

/** A persistent instance that members check by connecting to it. */
export interface CheckedInstance {
  readonly ref: ServiceRef
  readonly instance: Instance
  readonly check: CheckOptions | undefined
  isWell: boolean
  /** When `isWell` last changed, in seconds. */
  since: number
}

/** Creates instances in separate services, so that they have different owners. */
export function createChecked(
  check?: CheckOptions,
): readonly [CheckedInstance, ...CheckedInstance[]] {
  return [createOne(0, check), createOne(1, check), createOne(2, check)]
}

function createOne(i: number, check: CheckOptions | undefined): CheckedInstance {
  const ip = parseHost(`10.0.1.${i}`)
  return {
    ref: ref(`checked${i}`),
    instance: instance(0, { kind: 'persistent', ip }),
    check,
    isWell: true,
    since: 0,
  }
}

export function entriesOf(
  all: readonly CheckedInstance[],
  revision: Revision,
): readonly StoreEntry[] {
  return all.flatMap(({ ref: service, instance: one, check }) => [
    ...(check ? [{ key: serviceRecordKey(service), value: encodeCheck(check), revision }] : []),
    { key: instanceRecordKey(service, one.key), value: encodeInstanceRecord(one), revision },
  ])
}

function encodeCheck({ intervalMs, timeoutMs, rise, fall }: CheckOptions): string {
  const times = { interval: `${intervalMs}ms`, timeout: `${timeoutMs}ms` }
  const { checker: check } = parseCheck({ type: 'tcp', ...times, rise, fall })
  return encodeServiceSettings({ ...DEFAULT_SETTINGS, check })
}

/** Toggles whether an instance passes its health checks. */
export function toggleHealth({ targets, clock }: ClusterSimulation, target: CheckedInstance): void {
  target.isWell = !target.isWell
  target.since = clock.now() / 1_000
  targets.set(
    `${target.instance.ip}:${target.instance.port}`,
    target.isWell ? HEALTHY_TARGET : REFUSED,
  )
}

/** Stores a new instance that waits for its first check, as a member would. */
export function addPending(
  sim: ClusterSimulation,
  service: ServiceRef,
  isWell: boolean,
): CheckedInstance {
  const { store, targets, clock } = sim
  const ip = parseHost(`10.0.2.${store.entries.size}`)
  const added = instance(0, { kind: 'persistent', ip, ...PENDING_HEALTH, since: clock.wall() })
  targets.set(`${ip}:${added.port}`, isWell ? HEALTHY_TARGET : REFUSED)
  const changes = [
    { key: instanceRecordKey(service, added.key), value: encodeInstanceRecord(added) },
  ]
  void store.link().commit({ id: newWriteId(new SeededRng(clock.now())), expect: [], changes })
  return { ref: service, instance: added, check: undefined, isWell, since: clock.now() / 1_000 }
}

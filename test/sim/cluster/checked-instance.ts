import type { Revision } from '../../../src/core/store/ids.ts'
import type { StoreEntry } from '../../../src/core/store/events.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import { encodeInstanceRecord, instanceRecordKey } from '../../../src/core/registry/records.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { REFUSED, HEALTHY_TARGET } from '../prober.ts'
import type { ClusterSimulation } from './simulation.ts'

/** A persistent instance that members check by connecting to it. */
export interface CheckedInstance {
  readonly ref: ServiceRef
  readonly instance: Instance
  isWell: boolean
  /** When `isWell` last changed, in seconds. */
  since: number
}

/** Creates instances in separate services, so that they have different owners. */
export function createChecked(): readonly [CheckedInstance, ...CheckedInstance[]] {
  return [createOne(0), createOne(1), createOne(2)]
}

function createOne(i: number): CheckedInstance {
  const ip = parseHost(`10.0.1.${i}`)
  return {
    ref: ref(`checked${i}`),
    instance: instance(0, { kind: 'persistent', ip }),
    isWell: true,
    since: 0,
  }
}

export function entriesOf(
  all: readonly CheckedInstance[],
  revision: Revision,
): readonly StoreEntry[] {
  return all.map(({ ref: service, instance: one }) => {
    return { key: instanceRecordKey(service, one.key), value: encodeInstanceRecord(one), revision }
  })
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

import { INSTANCE_REASONS, type InstanceReason } from '../dns/why/reasons.ts'
import { isProtectionActive } from '../dns/compile/candidates.ts'
import {
  isInclusionReason,
  reasonForInactiveSide,
  reasonForStatus,
} from '../dns/why/instance-reason.ts'
import { isCandidate, isHealthy, statusRank } from '../dns/table/instance-status.ts'
import { isOnSide, onSide, selectLocality } from '../registry/select.ts'
import type { HistoryRecord, PastInstance } from './record.ts'
import type { PastServiceState } from './service-at.ts'

/** An instance at a past time, and whether DNS returned it. */
export interface PastDnsAnswer {
  readonly instance: PastInstance
  readonly isReturned: boolean
  readonly reason: InstanceReason
}

/**
 * Reconstructs which instances DNS returned, using the same rules as the DNS table. Returned
 * instances come first.
 */
export function reconstructAnswers(
  state: PastServiceState,
  records: readonly HistoryRecord[],
): readonly PastDnsAnswer[] {
  const instances = records.flatMap(({ instance }) => instance ?? [])
  const serviceRecord = records.find(({ subject }) => subject === 'service')
  const side = selectLocality(instances, ({ standing }) => statusRank(standing))
  const eligible = onSide(instances, side)
  const total = eligible.filter(({ standing }) => isCandidate(standing)).length
  const healthy = eligible.filter(({ standing }) => isHealthy(standing)).length
  const counts = { healthy, total }
  const isProtected = isProtectionActive(
    counts,
    serviceRecord?.protectThreshold ?? 0,
    state === 'fail_open',
  )
  const answered = instances.map((instance) => {
    const { standing } = instance
    const reason = isOnSide(instance, side)
      ? reasonForStatus(standing, isProtected, healthy)
      : reasonForInactiveSide(standing)
    return { instance, reason, isReturned: isInclusionReason(INSTANCE_REASONS.indexOf(reason)) }
  })
  return answered.sort(comparePastAnswers)
}

/** Sorts instances that DNS returned first, then by address. */
export function comparePastAnswers(a: PastDnsAnswer, b: PastDnsAnswer): number {
  return Number(b.isReturned) - Number(a.isReturned) || byAddress(a.instance, b.instance)
}

function byAddress(a: PastInstance, b: PastInstance): number {
  if (a.ip === b.ip) return a.port - b.port
  return a.ip < b.ip ? -1 : 1
}

import { INSTANCE_REASONS, type InstanceReason } from '../routing/reasons.ts'
import { protectionOf } from '../routing/candidates.ts'
import {
  excludeDuplicates,
  planRoute,
  routedInstances,
  summarizeRoute,
  type Routable,
} from '../routing/route-plan.ts'
import {
  isInclusionReason,
  reasonForInactiveSide,
  reasonForStatus,
} from '../dns/why-record/instance-reason.ts'
import { isCandidate, isHealthy, statusRank } from '../routing/instance-status.ts'
import { NO_METADATA } from '../registry/instance.ts'
import type { InstanceRole } from '../registry/roles.ts'
import type { RouteSummary } from '../registry/route-summary.ts'
import { routingOf } from '../registry/routing.ts'
import { isOnSide, onSide, selectLocality } from '../registry/select.ts'
import type { HistoryRecord, PastInstance } from './record.ts'
import { ROLE_FIELD, ROLES_UNKNOWN, WITHHELD_FIELD } from './routing-fields.ts'
import type { PastServiceState } from './service-at.ts'

/** An instance at a past time, and whether DNS returned it. */
export interface PastDnsAnswer {
  readonly instance: PastInstance
  readonly isReturned: boolean
  readonly reason: InstanceReason
}

/** What DNS returned for one name at a past time. */
export interface PastName {
  /** All instances of the service, those that DNS returned first. */
  readonly answers: readonly PastDnsAnswer[]
  readonly route: RouteSummary | undefined
}

type RoutableRecord = PastInstance & Routable & { readonly instance: PastInstance }

const ROLES: readonly InstanceRole[] = ['primary', 'replica', 'superseded', 'contested']

/**
 * Reconstructs which instances DNS returned for a service's own name or its extra name `name`,
 * using the same rules as the DNS table. Returns undefined if the extra name did not exist.
 */
export function reconstructAnswers(
  state: PastServiceState,
  records: readonly HistoryRecord[],
  name?: string,
): PastName | undefined {
  const serviceRecord = records.find(({ subject }) => subject === 'service')
  const routing = routingOf({ metadata: serviceRecord?.routing ?? NO_METADATA })
  const route = name === undefined ? routing.route : routing.names.get(name)
  if (route === undefined) return undefined
  const items = records.flatMap(
    ({ instance, routing: metadata = NO_METADATA }): RoutableRecord[] => {
      if (instance === undefined) return []
      const withheld = name === undefined ? metadata.get(WITHHELD_FIELD) : undefined
      return [{ ...instance, standing: Number(withheld ?? instance.standing), metadata, instance }]
    },
  )
  const routePlan = planRoute(items, {
    route,
    protectThreshold: serviceRecord?.protectThreshold ?? 0,
    failOpen: routing.failOpen ?? state === 'fail_open',
    statusOf: ({ standing }) => standing,
    roleOf: ({ metadata }) =>
      ROLES.find((role) => route.isByRole && role === metadata.get(ROLE_FIELD)),
  })
  const plan = excludeDuplicates(items.toSorted(withTwinsTogether), routePlan)
  const routed = routedInstances(items, plan)
  const side = selectLocality(routed, ({ standing }) => statusRank(standing))
  const eligible = onSide(routed, side)
  const total = eligible.filter(({ standing }) => isCandidate(standing)).length
  const healthy = eligible.filter(({ standing }) => isHealthy(standing)).length
  const closed = eligible.filter((item) => item.isClosed && isCandidate(item.standing)).length
  const protection = protectionOf({ healthy, total, closed }, plan.protectThreshold, plan.failOpen)
  const reasonOf = (item: RoutableRecord): InstanceReason => {
    // DNS answered SERVFAIL.
    if (route.isByRole && item.metadata.get(ROLE_FIELD) === ROLES_UNKNOWN) return 'no_role'
    const exclusion = plan.excluded.get(item)
    if (exclusion !== undefined) return reasonForStatus(exclusion, false, healthy)
    const isProtected = item.isClosed ? protection.includesClosed : protection.isProtected
    return isOnSide(item, side)
      ? reasonForStatus(item.standing, isProtected, healthy)
      : reasonForInactiveSide(item.standing)
  }
  const answers = items.map((item) => {
    const reason = reasonOf(item)
    const isReturned = isInclusionReason(INSTANCE_REASONS.indexOf(reason))
    return { instance: item.instance, reason, isReturned }
  })
  const chosen = items.filter((_, i) => answers[i]?.isReturned)
  return { answers: answers.sort(comparePastAnswers), route: summarizeRoute(plan, chosen, name) }
}

/** Sorts instances that DNS returned first, then by address. */
export function comparePastAnswers(a: PastDnsAnswer, b: PastDnsAnswer): number {
  return Number(b.isReturned) - Number(a.isReturned) || byAddress(a.instance, b.instance)
}

/** Puts an ephemeral entry just before the persistent entry of the same address and cluster. */
function withTwinsTogether(a: PastInstance, b: PastInstance): number {
  const byCluster = Number(a.cluster > b.cluster) - Number(a.cluster < b.cluster)
  return byAddress(a, b) || byCluster || Number(b.isEphemeral) - Number(a.isEphemeral)
}

function byAddress(a: PastInstance, b: PastInstance): number {
  if (a.ip === b.ip) return a.port - b.port
  return a.ip < b.ip ? -1 : 1
}

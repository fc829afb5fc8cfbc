/** Says how urgent each reason for the status of a name is, for `cairn status` and the alerts. */
import { readStatusReason, type StatusReason } from './status-reasons.ts'

interface ReasonAlert {
  /** Means the same as the severity of a problem. */
  readonly severity: 'error' | 'warning'
  /** A rule in `grafana/alerts/cairn.rules.yml`, or the code of the problem that raises one. */
  readonly alert: string
}

const DOWN: ReasonAlert = { severity: 'error', alert: 'CairnServiceDown' }
const DEGRADED: ReasonAlert = { severity: 'warning', alert: 'CairnServiceDegraded' }

/** A reason without an alert needs no person, because it is intended or ends by itself. */
export const REASON_ALERTS: Readonly<Record<StatusReason, ReasonAlert | undefined>> = {
  monitor_login: { severity: 'error', alert: 'CairnPrimaryUnconfirmed' },
  superseded_running: { severity: 'error', alert: 'CairnSupersededPrimary' },
  contested: { severity: 'error', alert: 'CairnContestedPrimary' },
  checks_cut_off: { severity: 'error', alert: 'CairnChecksCutOff' },
  site_unserved: { severity: 'warning', alert: 'CairnSiteUnserved' },
  checks_late: { severity: 'warning', alert: 'CairnChecksLate' },
  unchecked: { severity: 'warning', alert: 'instances_unchecked' },
  drained: { severity: 'warning', alert: 'CairnServiceDrained' },
  below_min_healthy: DEGRADED,
  some_unhealthy: DEGRADED,
  site_on_canary: DEGRADED,
  fallback: DEGRADED,
  zero_share: DEGRADED,
  standby: DEGRADED,
  remote: DEGRADED,
  all_unhealthy: DOWN,
  never_healthy: DOWN,
  expired: DOWN,
  in_demand: DOWN,
  only_zero_share: DOWN,
  no_primary: DOWN,
  primary_drained: DOWN,
  no_replica: DOWN,
  only_superseded: DOWN,
  roles_unknown: DOWN,
  down_at_source: DOWN,
  no_match: DOWN,
  no_address: DOWN,
  all_draining: undefined,
  starting: undefined,
  deregistered: undefined,
  retired: undefined,
  deleted: undefined,
  no_instances: undefined,
  dubbo_consumers: undefined,
}

/** Returns false for the reasons of later releases too. */
export function isUrgentReason(code: string): boolean {
  const reason = readStatusReason(code)
  return reason !== undefined && REASON_ALERTS[reason]?.severity === 'error'
}

/** Returns true for the reasons that have no alert other than that of a degraded service. */
export function isPlainDegradation(reason: StatusReason): boolean {
  return REASON_ALERTS[reason] === DEGRADED
}

/** The statuses of a DNS name. `down` and `stopped` both mean that no healthy instance answers. */
export const NAME_STATUSES = ['ok', 'degraded', 'down', 'stopped'] as const
type StatusCode = (typeof NAME_STATUSES)[number]

/** The reasons for a status, with their descriptions. The codes are part of the API. */
const STATUS_REASON_TEXT = {
  // degraded
  monitor_login:
    "the primary rejects the check's login or is at a connection limit, so a failover goes unseen",
  superseded_running: 'a superseded primary still accepts writes',
  site_unserved: 'the clients of a site get no healthy instance',
  site_on_canary: 'a canary gets all lookups of a site',
  below_min_healthy: 'fewer healthy instances get traffic than min_healthy requires',
  all_draining: 'all healthy instances are about to be drained',
  fallback: 'a fallback step of the route answers',
  zero_share: 'a version that the split gives 0% gets all lookups',
  standby: 'only standbys answer',
  remote: 'only instances of another data centre answer',
  some_unhealthy: 'some instances are unhealthy',
  checks_late: 'health checks run late',
  unchecked: 'some instances cannot be checked, and keep their last health',
  checks_cut_off: 'no checked host responds, so the instances keep their last health',
  // down
  all_unhealthy: 'all instances are unhealthy',
  never_healthy: 'no instance has passed its first check',
  expired: 'the last instance stopped sending heartbeats',
  in_demand: 'all instances are gone, but clients still use the name',
  only_zero_share: 'the split gives 0% to the only healthy instances',
  no_primary: 'no server is confirmed as the primary',
  primary_drained: 'the primary is drained or disabled',
  no_replica: 'no healthy server is confirmed as a replica',
  contested: 'several servers claim to be the primary',
  only_superseded: 'only a superseded primary runs',
  roles_unknown: 'this member does not know the database roles',
  down_at_source: "a bridge's source returns no healthy instance for the name",
  no_match: 'the route matches no instance',
  no_address: 'no healthy instance has a valid address or host name',
  // stopped
  starting: 'the instances are starting, and none has passed a check yet',
  drained: 'all instances are drained or disabled',
  deregistered: 'all instances have deregistered or disconnected',
  retired: 'the last instance was drained or disabled before it left',
  deleted: 'the service was deleted',
  no_instances: 'the service has no instances',
  dubbo_consumers: 'no Dubbo consumer is running',
} as const
export type StatusReason = keyof typeof STATUS_REASON_TEXT

/** A Nacos cluster whose clients in `dns.localities` get worse answers than intended. */
export interface SiteFault {
  /** The cluster's name, in lower case. */
  readonly site: string
  readonly reason: 'site_unserved' | 'site_on_canary'
}

export interface NameStatus {
  /** The label of an extra name. Absent for the service's own name. */
  readonly extraName?: string | undefined
  readonly status: StatusCode
  /** Most important first. Empty if the status is `ok`. */
  readonly reasons: readonly StatusReason[]
  /** The sites behind the reasons `site_unserved` and `site_on_canary`. Absent if none. */
  readonly sites?: readonly SiteFault[] | undefined
  /** With the locality `only`, the sites that have lost all instances except standbys. */
  readonly sitesLeftToStandbys?: readonly string[] | undefined
  /** With the locality `only`, the sites whose last instance in service has expired. */
  readonly expiredSites?: readonly string[] | undefined
}

/** Returns the value if it is a known reason. Another release may send other values. */
export function readStatusReason(value: unknown): StatusReason | undefined {
  return typeof value === 'string' && isStatusReason(value) ? value : undefined
}

function isStatusReason(text: string): text is StatusReason {
  return Object.hasOwn(STATUS_REASON_TEXT, text)
}

/** Describes reasons in one clause. An unknown code is returned as it is. */
export function describeStatusReasons(reasons: readonly string[]): string {
  return reasons.map((code) => (isStatusReason(code) ? STATUS_REASON_TEXT[code] : code)).join('; ')
}

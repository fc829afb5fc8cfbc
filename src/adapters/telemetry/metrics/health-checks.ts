import { findConflicts, rolesOf } from '../../../core/registry/roles.ts'
import type { RegistryService } from '../../../core/registry/state.ts'
import type { ProbeStats } from '../../../engine/health/probe-driver.ts'
import type { MetricCollectors } from './collectors.ts'

export function declareCheckMetrics({
  gauge,
  counter,
  histogram,
}: MetricCollectors<ProbeStats>): void {
  gauge('cairn_check_targets', 'Instances that have health checks.', ({ targets }) => targets)
  gauge('cairn_checks_running', 'Health checks in progress.', ({ running }) => running)
  gauge(
    'cairn_checks_cut_off',
    '1 while health checks time out on so many hosts that this server may be isolated.',
    ({ isIsolated }) => Number(isIsolated),
  )
  counter(
    'cairn_checks_total',
    'Completed health checks, by type and result.',
    ({ results }) => results,
    'type',
    'result',
  )
  histogram(
    'cairn_check_late_seconds',
    'Delay between the scheduled and the actual start of a health check.',
    ({ delays }) => [delays],
  )
}

/** Declares the metrics of the services that route by role. */
export function declareRoleMetrics({ gauge }: MetricCollectors<Iterable<RegistryService>>): void {
  gauge(
    'cairn_role_conflicts',
    'Instances that claim to be primary and are not returned, by service and kind of conflict.',
    (services) =>
      [...services].flatMap((service) => {
        const { namespace, group, name } = service.ref
        return findConflicts(rolesOf(service)).map(
          ({ kind, keys }) => [namespace, group, name, kind, keys.length] as const,
        )
      }),
    'namespace',
    'group',
    'service',
    'kind',
  )
  gauge(
    'cairn_roles_unknown',
    'Services whose role routes answer SERVFAIL because this server cannot know the roles.',
    (services) => [...services].filter((service) => rolesOf(service) === undefined).length,
  )
}

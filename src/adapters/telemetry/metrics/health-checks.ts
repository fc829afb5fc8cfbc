import { findConflicts, rolesOf } from '../../../core/registry/roles.ts'
import type { ProbeStats } from '../../../engine/health/probe-driver.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'
import { serviceLabels, type Scrape, type ServiceLabels } from './services.ts'

/** Maximum number of series for certificates. Those that expire first are reported. */
const CERTIFICATE_SERIES_MAX = 1_000

export function declareCheckMetrics({
  gauge,
  counter,
  histogram,
}: MetricCollectors<ProbeStats>): void {
  gauge('cairn_check_targets', 'Instances that have health checks.', ({ targets }) => targets)
  gauge('cairn_checks_running', 'Health checks in progress.', ({ running }) => running)
  gauge(
    'cairn_check_held_connections',
    'Connections that stay open between HTTP checks, to notice a crash at once.',
    ({ held }) => held,
  )
  gauge(
    'cairn_checks_cut_off',
    '1 while no checked host responds to any member, so Cairn may be isolated.',
    ({ isIsolated }) => Number(isIsolated),
  )
  counter(
    'cairn_checks_total',
    'Completed health checks, by type and result.',
    ({ results }) => results,
    'type',
    'result',
  )
  gauge(
    'cairn_check_late_services',
    'Services whose health checks run late because a limit is reached, by namespace.',
    ({ lateServices }) => lateServices,
    'namespace',
  )
  histogram(
    'cairn_check_late_seconds',
    'Delay between the scheduled and the actual start of a health check.',
    ({ delays }) => [delays],
  )
}

/** Declares the metrics that have a series per service. */
export function declareServiceMetrics({ gauge }: MetricCollectors<Scrape>): void {
  gauge(
    'cairn_check_certificate_expiry_timestamp_seconds',
    'Unix time at which the first TLS certificate of the checked instances expires, by service.',
    earliestExpiries,
    'namespace',
    'group',
    'service',
  )
  gauge(
    'cairn_role_conflicts',
    'Instances that claim to be primary and are not returned, by service and kind of conflict.',
    (scrape) =>
      [...scrape.engine.roles.services()].flatMap((service) => {
        const [namespace, group, name] = serviceLabels(scrape, service.ref)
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
    'cairn_primary_unconfirmed',
    '1 while DNS keeps a primary that rejects the login of its check or is full, by service.',
    keptPrimaries,
    'namespace',
    'group',
    'service',
  )
  gauge(
    'cairn_roles_unknown',
    'Services whose role routes answer SERVFAIL because this server cannot know the roles.',
    ({ engine: { roles } }) =>
      [...roles.services()].filter((service) => rolesOf(service) === undefined).length,
  )
}

function keptPrimaries(scrape: Scrape): readonly MetricRow[] {
  const kept = [...scrape.engine.roles.services()].filter(
    ({ isPrimaryKept }) => isPrimaryKept === true,
  )
  // Hidden services share their labels, and a series must not appear twice.
  const labels = kept.map(({ ref }) => serviceLabels(scrape, ref))
  return Array.from(new Map(labels.map((each) => [each.join('\n'), each])).values(), (each) => [
    ...each,
    1,
  ])
}

function earliestExpiries(scrape: Scrape): readonly MetricRow[] {
  const earliest = new Map<string, { readonly labels: ServiceLabels; readonly at: number }>()
  for (const [{ ref }, at] of scrape.engine.probes.read().certificates) {
    const labels = serviceLabels(scrape, ref)
    const key = labels.join('\n')
    if (at < (earliest.get(key)?.at ?? Infinity)) earliest.set(key, { labels, at })
  }
  return [...earliest.values()]
    .toSorted((a, b) => a.at - b.at)
    .slice(0, CERTIFICATE_SERIES_MAX)
    .map(({ labels: [namespace, group, name], at }) => [namespace, group, name, at / 1_000])
}

import type { ServiceSelection } from '../../../engine/views/service-health.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'

const LABELS = ['namespace', 'group', 'service'] as const

export function declareServiceHealthMetrics({ gauge }: MetricCollectors<ServiceSelection>): void {
  gauge(
    'cairn_service_instances',
    'Instances of each exported service, by state. Only the healthy state is reported when 0.',
    instanceRows,
    ...LABELS,
    'state',
  )
  gauge(
    'cairn_service_down',
    '1 if the service has lost its last healthy instance, other than by a drain or an override.',
    ({ services }) =>
      services.map(({ ref, isDown }) => [ref.namespace, ref.group, ref.name, Number(isDown)]),
    ...LABELS,
  )
  gauge(
    'cairn_services_omitted',
    'Services not exported because of metrics.services_max or permissions, by health.',
    ({ omitted }) => omitted,
    'health',
  )
}

function* instanceRows({ services }: ServiceSelection): Iterable<MetricRow> {
  for (const { ref, counts } of services) {
    const { namespace, group, name } = ref
    const { well, unhealthy, draining, off } = counts
    yield [namespace, group, name, 'healthy', well]
    if (unhealthy > 0) yield [namespace, group, name, 'unhealthy', unhealthy]
    if (draining > 0) yield [namespace, group, name, 'draining', draining]
    if (off > 0) yield [namespace, group, name, 'disabled', off]
  }
}

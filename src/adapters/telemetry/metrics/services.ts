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
    "1 if the status of the service's own DNS name is down.",
    ({ services }) =>
      services.map(({ ref, statuses: [own] }) => {
        return [ref.namespace, ref.group, ref.name, Number(own.status === 'down')]
      }),
    ...LABELS,
  )
  gauge(
    'cairn_name_status',
    'Always 1. The status and first reason of each DNS name of the exported services.',
    statusRows,
    ...LABELS,
    'extra_name',
    'status',
    'reason',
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

function* statusRows({ services }: ServiceSelection): Iterable<MetricRow> {
  for (const { ref, statuses } of services) {
    for (const { extraName = '', status, reasons } of statuses) {
      yield [ref.namespace, ref.group, ref.name, extraName, status, reasons[0] ?? '', 1]
    }
  }
}

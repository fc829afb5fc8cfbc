import type { NamespaceId } from '../../../core/registry/ids.ts'
import type { ServiceRef } from '../../../core/registry/state.ts'
import type { Engine } from '../../../engine/engine.ts'
import type { ServiceSelection } from '../../../engine/queries/service-health.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'
import { NAMESPACES_MAX } from './registry.ts'

const LABELS = ['namespace', 'group', 'service'] as const
/** Replaces the group and the name of a service that metrics may not show. */
export const HIDDEN = '(hidden)'

/** The sources of one metrics page, and the names that its reader may see. */
export interface Scrape {
  readonly engine: Engine
  readonly mayName: (subject: ServiceRef | NamespaceId) => boolean
  readonly selection: ServiceSelection
}

export type ServiceLabels = readonly [namespace: string, group: string, service: string]

export function serviceLabels({ mayName }: Scrape, ref: ServiceRef): ServiceLabels {
  const { namespace, group, name } = ref
  return mayName(ref) ? [namespace, group, name] : [namespace, HIDDEN, HIDDEN]
}

/** Returns the name of a namespace, or its ID if the reader may not see the name. */
export function namespaceLabel({ engine, mayName }: Scrape, id: NamespaceId): string {
  return mayName(id) ? engine.namespaces.nameOf(id) : id
}

export function declareNamespaceMetrics({ gauge }: MetricCollectors<Scrape>): void {
  gauge(
    'cairn_namespace_info',
    'Always 1. The display name of each namespace that has services.',
    (scrape) => {
      const { engine, selection } = scrape
      const ids = new Set(
        Iterator.from(engine.registry.snapshot.namespaces.keys()).take(NAMESPACES_MAX),
      )
      // The namespace of a vanished service may have left the registry.
      for (const { ref } of selection.services) ids.add(ref.namespace)
      return Array.from(ids, (id): MetricRow => [id, namespaceLabel(scrape, id), 1])
    },
    'namespace',
    'namespace_name',
  )
}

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
    'cairn_service_degraded',
    'Always 1. Why a service is degraded, unless a drain or another alert explains it.',
    degradationRows,
    ...LABELS,
    'reason',
    'subject',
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
    const { well, unhealthy, offDrained = 0 } = counts
    const draining = counts.draining + offDrained
    const off = counts.off - offDrained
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

function* degradationRows({ services }: ServiceSelection): Iterable<MetricRow> {
  for (const { ref, degradation } of services) {
    if (degradation === undefined) continue
    yield [ref.namespace, ref.group, ref.name, degradation.reason, degradation.address, 1]
  }
}

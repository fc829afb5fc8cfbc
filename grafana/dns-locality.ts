import { rate, type Section } from './dashboard.ts'

export const DNS_LOCALITY: Section = {
  title: 'Locality, draining and the query log',
  panels: [
    {
      title: 'Locality',
      description:
        'Responses to clients that map to a cluster. "beyond" means that instances from other clusters were returned.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (area) (${rate('cairn_dns_locality_total{$S}')})`, legend: '{{area}}' },
      ],
    },
    {
      title: 'EDNS Client Subnet',
      description:
        'Queries with ECS. "untrusted" means that the option was ignored because the sender is not in dns.ecs_trusted.',
      kind: 'timeseries',
      unit: 'reqps',
      width: 8,
      queries: [
        { expr: `sum by (outcome) (${rate('cairn_dns_ecs_total{$S}')})`, legend: '{{outcome}}' },
      ],
    },
    {
      title: 'Draining instances and dropped log lines',
      description:
        'Instances that are draining, and sampled queries that were not logged because logging was too slow.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'sum(cairn_draining_instances{$S})', legend: 'draining' },
        {
          expr: `sum(${rate('cairn_dns_log_lost_total{$S}')})`,
          legend: 'dropped log lines',
          unit: 'ops',
        },
      ],
    },
  ],
}

import type { Section } from './dashboard.ts'

export const BRIDGES: Section = {
  title: 'Bridges',
  panels: [
    {
      title: 'Imports and exports',
      description:
        'Services, instances and configs imported from remote registries, and instances exported to them.',
      kind: 'timeseries',
      unit: 'short',
      width: 12,
      queries: [
        { expr: 'cairn_bridge_services{$S}', legend: '{{instance}} {{bridge}} imported services' },
        {
          expr: 'cairn_bridge_instances{$S}',
          legend: '{{instance}} {{bridge}} imported instances',
        },
        {
          expr: 'cairn_bridge_given_instances{$S}',
          legend: '{{instance}} {{bridge}} exported instances',
        },
        { expr: 'cairn_bridge_configs{$S}', legend: '{{instance}} {{bridge}} mirrored configs' },
        {
          expr: 'cairn_bridge_missing_services{$S}',
          legend: '{{instance}} {{bridge}} incomplete services',
        },
        {
          expr: 'cairn_bridge_requests_running{$S}',
          legend: '{{instance}} {{bridge}} requests in flight',
        },
      ],
    },
    {
      title: 'Remote registry downtime',
      description:
        'Time for which a remote registry has been unreachable. Cairn keeps the imported instances during that time.',
      kind: 'timeseries',
      unit: 's',
      width: 12,
      queries: [{ expr: 'cairn_bridge_cut_seconds{$S}', legend: '{{instance}} {{bridge}}' }],
    },
  ],
}

import { quantile, rate, type Section } from './dashboard.ts'

export const CHECKS: Section = {
  title: 'Health checks',
  panels: [
    {
      title: 'Health checks',
      description:
        'Checks per second, by result. "silent" is a timeout. "untried" checks could not start and do not change health.',
      kind: 'timeseries',
      unit: 'ops',
      width: 12,
      queries: [
        {
          expr: `sum by (type, result) (${rate('cairn_checks_total{$S}')})`,
          legend: '{{type}} {{result}}',
        },
      ],
    },
    {
      title: 'Checked instances',
      description:
        'Instances with health checks, and checks in progress (limit: health.checks_at_once).',
      kind: 'timeseries',
      unit: 'short',
      width: 6,
      queries: [
        { expr: 'cairn_check_targets{$S}', legend: '{{instance}} checked' },
        { expr: 'cairn_checks_running{$S}', legend: '{{instance}} running' },
        {
          expr: 'cairn_checks_cut_off{$S}',
          legend: '{{instance}} isolated (health checks)',
          unit: 'bool_yes_no',
        },
        {
          expr: 'cairn_clients_cut_off{$S}',
          legend: '{{instance}} isolated (heartbeats)',
          unit: 'bool_yes_no',
        },
      ],
    },
    {
      title: 'Health check start delay',
      description:
        'A delay above 1 s means that a health.* limit is reached or the main thread is overloaded.',
      kind: 'timeseries',
      unit: 's',
      width: 6,
      queries: [
        { expr: quantile(0.99, 'cairn_check_late_seconds'), legend: 'p99' },
        {
          expr: 'sum by (namespace) (cairn_check_late_services{$S})',
          legend: 'late services in {{namespace}}',
          unit: 'short',
        },
      ],
    },
    {
      title: 'Certificates of instances',
      description:
        'Time until a certificate expires, for the ten services with the least time left.',
      kind: 'timeseries',
      unit: 's',
      width: 24,
      queries: [
        {
          expr: 'bottomk(10, min by (namespace, group, service) (cairn_check_certificate_expiry_timestamp_seconds{$S})) - time()',
          legend: '{{namespace}} {{service}}',
        },
      ],
    },
    {
      title: 'Database roles',
      description:
        'Superseded and contested primaries, and services whose roles a server cannot know. All are normally 0.',
      kind: 'timeseries',
      unit: 'short',
      width: 24,
      queries: [
        {
          expr: 'max by (namespace, group, service, kind) (cairn_role_conflicts{$S})',
          legend: '{{service}} {{kind}}',
        },
        {
          expr: 'max by (namespace, group, service) (cairn_primary_unconfirmed{$S})',
          legend: '{{service}} unconfirmed',
        },
        { expr: 'cairn_roles_unknown{$S}', legend: '{{instance}} unknown' },
      ],
    },
  ],
}

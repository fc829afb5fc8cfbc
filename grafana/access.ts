import { rate, type Section } from './dashboard.ts'

export const ACCESS: Section = {
  title: 'Authentication',
  panels: [
    {
      title: 'Logins',
      description:
        'Login attempts per second, by result. "remembered" means that the password was verified from the cache.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        { expr: `sum by (result) (${rate('cairn_logins_total{$S}')})`, legend: '{{result}}' },
      ],
    },
    {
      title: 'Denied requests',
      description:
        'Requests per second denied for lack of credentials or permission, by protocol and reason.',
      kind: 'timeseries',
      unit: 'ops',
      width: 8,
      queries: [
        {
          expr: `sum by (front, reason) (${rate('cairn_refused_total{$S}')})`,
          legend: '{{front}} {{reason}}',
        },
      ],
    },
    {
      title: 'Disabled authentication and expiring keys',
      description:
        'Shows 1 for servers on the network without authentication, and the number of API keys that expire within 14 days.',
      kind: 'timeseries',
      unit: 'short',
      width: 8,
      queries: [
        { expr: 'cairn_open{$S}', legend: '{{instance}} authentication disabled' },
        { expr: 'max(cairn_keys_ending{$S})', legend: 'expiring keys' },
      ],
    },
  ],
}

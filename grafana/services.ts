import type { Dashboard } from './dashboard.ts'

const BY = 'by (namespace, group, service)'
const NAME = '{{namespace}} {{group}} {{service}}'
/** Every member exports each service. As in the alert, half of them must report an outage. */
const IS_DOWN = `avg ${BY} (cairn_service_down{$S}) >= bool 0.5`

function instances(state: string): string {
  return `max ${BY} (cairn_service_instances{$S,state=~"${state}"})`
}

export const SERVICES: Dashboard = {
  uid: 'cairn-services',
  title: 'Cairn services',
  description: 'Which services are down or degraded, and their instance counts.',
  sections: [
    {
      title: 'Summary',
      panels: [
        {
          title: 'Services down',
          description: 'Exported services whose own DNS name is down.',
          kind: 'stat',
          unit: 'short',
          width: 8,
          queries: [{ expr: `sum(${IS_DOWN}) or vector(0)`, legend: 'down' }],
        },
        {
          title: 'Services exported',
          description: 'Services that the metrics name (limit: metrics.services_max).',
          kind: 'stat',
          unit: 'short',
          width: 4,
          queries: [{ expr: `count(${IS_DOWN}) or vector(0)`, legend: 'exported' }],
        },
        {
          title: 'Services not exported',
          description:
            'Services missing from this dashboard because of metrics.services_max or permissions, by health.',
          kind: 'stat',
          unit: 'short',
          width: 12,
          queries: [{ expr: 'max by (health) (cairn_services_omitted{$S})', legend: '{{health}}' }],
        },
      ],
    },
    {
      title: 'By service',
      panels: [
        {
          title: 'Outages',
          description:
            'One line for each service that is down. A service that left the registry stays for an hour.',
          kind: 'timeseries',
          unit: 'bool_yes_no',
          width: 12,
          queries: [{ expr: `(${IS_DOWN}) > 0`, legend: NAME }],
        },
        {
          title: 'Names that are down or degraded',
          description: 'The reasons of up to 20 DNS names, including extra names.',
          kind: 'timeseries',
          unit: 'bool_yes_no',
          width: 12,
          queries: [
            {
              expr: 'topk(20, max without (instance) (cairn_name_status{$S,status=~"down|degraded"}))',
              legend: `${NAME} {{extra_name}}: {{reason}}`,
            },
          ],
        },
        {
          title: 'Fewest healthy instances',
          description: 'Healthy instances of the 20 services that have the fewest.',
          kind: 'timeseries',
          unit: 'short',
          width: 12,
          queries: [{ expr: `bottomk(20, ${instances('healthy')})`, legend: NAME }],
        },
        {
          title: 'Unhealthy instances',
          description: 'Unhealthy instances of the 20 services that have the most.',
          kind: 'timeseries',
          unit: 'short',
          width: 12,
          queries: [{ expr: `topk(20, ${instances('unhealthy')})`, legend: NAME }],
        },
        {
          title: 'Drained and disabled instances',
          description: 'Instances that were taken out of service and are still registered.',
          kind: 'timeseries',
          unit: 'short',
          width: 12,
          queries: [
            {
              expr: 'topk(20, max by (namespace, group, service, state) (cairn_service_instances{$S,state=~"draining|disabled"}))',
              legend: `${NAME} {{state}}`,
            },
          ],
        },
      ],
    },
  ],
}

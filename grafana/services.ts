import { variable, type Dashboard, type Row } from './dashboard.ts'
import { countServices, nameTimeline, problemTable } from './name-panels.ts'
import { graph, stat, table } from './panels.ts'
import { named, quantile, rate, total, trusted, ZERO } from './promql.ts'

const SELECTED = ',namespace=~"$namespace",service=~"$service"'
const SERVICE = 'namespace, group, service'
const LEGEND = '{{service}} · {{namespace_name}}'

export const INSTANCE_COLORS = {
  healthy: 'green',
  unhealthy: 'red',
  draining: 'blue',
  disabled: 'purple',
} as const

function instances(state: string): string {
  return `max by (${SERVICE}) ${trusted(`cairn_service_instances{$S${SELECTED},state=~"${state}"}`)}`
}

const SUMMARY: Row = {
  height: 4,
  cells: [
    [
      5,
      stat({
        title: 'Down',
        description: 'Selected services with a name for which DNS has no healthy instance.',
        query: countServices('down', SELECTED),
        limits: { red: 1 },
      }),
    ],
    [
      5,
      stat({
        title: 'Degraded',
        description: 'Selected services that DNS still answers, but that need a look.',
        query: countServices('degraded', SELECTED),
        limits: { orange: 1 },
      }),
    ],
    [
      5,
      stat({
        title: 'Services',
        description: 'The selected services, without those that the metrics do not name.',
        query: `${total(`0 * cairn_service_down{$S${SELECTED}} + 1`)} or ${ZERO}`,
      }),
    ],
    [
      5,
      stat({
        title: 'Instances',
        description: 'The instances of the selected services, in any state.',
        query: `${total(`cairn_service_instances{$S${SELECTED}}`)} or ${ZERO}`,
      }),
    ],
    [
      4,
      stat({
        title: 'Services not shown',
        description:
          'Services that the metrics omit because of metrics.services_max or permissions.',
        query: total('cairn_services_omitted{$S}'),
      }),
    ],
  ],
}

const NAMES: Row = {
  height: 8,
  cells: [
    [12, problemTable(SELECTED)],
    [12, nameTimeline(SELECTED)],
  ],
}

const INSTANCES: Row = {
  title: 'Instances',
  height: 8,
  cells: [
    [
      12,
      table({
        title: 'Healthy instances by service',
        description: 'The services with the fewest healthy instances come first.',
        query: `sort(${named(instances('healthy'))})`,
        columns: {
          service: { title: 'Service' },
          namespace_name: { title: 'Namespace', width: 110 },
          Value: { title: 'Healthy', width: 80, labels: { 0: ['0', 'red'] }, isFilled: true },
        },
      }),
    ],
    [
      12,
      graph({
        title: 'Unhealthy instances',
        description: 'The ten selected services with the most unhealthy instances.',
        queries: { [LEGEND]: named(`topk(10, ${instances('unhealthy')})`) },
        empty: 'None',
      }),
    ],
  ],
}

const CHECKS: Row = {
  title: 'Changes and health checks of all services',
  height: 8,
  cells: [
    [
      8,
      graph({
        title: 'Registry changes',
        description: 'Many expired or recovered instances indicate late heartbeats.',
        unit: 'ops',
        empty: 'None',
        queries: {
          '{{reason}}': `label_replace(
            max by (reason) (${rate('cairn_registry_changes_total', 'instance, reason')}) > 0,
            "reason", "$1", "reason", "instance_(.+)")`,
          'rejected by a limit': `${rate('cairn_registry_refused_total')} > 0`,
        },
      }),
    ],
    [
      8,
      graph({
        title: 'Health checks',
        description: '"silent" is a timeout. "untried" checks could not start.',
        unit: 'ops',
        empty: 'No checks',
        isStacked: true,
        queries: { '{{result}}': `${rate('cairn_checks_total', 'result')} > 0` },
        colors: { passed: 'green', failed: 'red', silent: 'orange', untried: 'purple' },
      }),
    ],
    [
      8,
      graph({
        title: 'Start delay of health checks',
        description:
          'A delay above 1 s means that a health.* limit is reached or Cairn is overloaded.',
        unit: 's',
        limits: { orange: 1 },
        queries: { 'p99 {{instance}}': quantile(0.99, 'cairn_check_late_seconds', 'instance') },
      }),
    ],
  ],
}

const DATABASES: Row = {
  title: 'Database roles and certificates',
  isCollapsed: true,
  height: 8,
  cells: [
    [
      12,
      graph({
        title: 'Conflicts between primaries',
        description: 'Servers that claim to be primary and that DNS does not return.',
        empty: 'None',
        queries: {
          [`${LEGEND}: {{kind}}`]: named(
            `max by (${SERVICE}, kind) (cairn_role_conflicts{$S${SELECTED}})`,
          ),
        },
      }),
    ],
    [
      12,
      graph({
        title: 'Time until certificates expire',
        description: 'The ten services whose checked instances have the least time left.',
        unit: 's',
        empty: 'No TLS checks',
        queries: {
          [LEGEND]: named(`bottomk(10, min by (${SERVICE})
            (cairn_check_certificate_expiry_timestamp_seconds{$S${SELECTED}})) - time()`),
        },
      }),
    ],
  ],
}

const BRIDGES: Row = {
  title: 'Bridges',
  isCollapsed: true,
  height: 8,
  cells: [
    [
      12,
      graph({
        title: 'Imports and exports',
        description: 'Instances imported from and exported to remote registries, by member.',
        empty: 'No bridges',
        queries: {
          '{{bridge}} imported on {{instance}}': 'cairn_bridge_instances{$S}',
          '{{bridge}} exported by {{instance}}': 'cairn_bridge_given_instances{$S}',
          '{{bridge}} incomplete services': 'max by (bridge) (cairn_bridge_missing_services{$S})',
        },
      }),
    ],
    [
      12,
      graph({
        title: 'Downtime of remote registries',
        description: 'Cairn keeps the imported instances while a remote registry is unreachable.',
        unit: 's',
        empty: 'No bridges',
        limits: { orange: 60 },
        queries: { '{{bridge}}': 'max by (bridge) (cairn_bridge_cut_seconds{$S})' },
      }),
    ],
  ],
}

export const SERVICES: Dashboard = {
  uid: 'cairn-services',
  title: 'Cairn / Services',
  description: 'The status and the instances of services, and their health checks.',
  variables: [
    variable(
      'namespace',
      'Namespace',
      'query_result(max by (namespace, namespace_name) (cairn_namespace_info{job="$job"}))',
      '/namespace="(?<value>[^"]+)".*namespace_name="(?<text>.+)"/',
    ),
    variable(
      'service',
      'Service',
      'label_values(cairn_service_down{job="$job",namespace=~"$namespace"}, service)',
    ),
  ],
  rows: [SUMMARY, NAMES, INSTANCES, CHECKS, DATABASES, BRIDGES],
}

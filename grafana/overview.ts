import { CLUSTER_PROBLEMS, LIMITS, MEMBER_TIMELINE, TOLERANCE } from './cluster-panels.ts'
import type { Dashboard } from './dashboard.ts'
import { DNS_ERRORS, DNS_LATENCY, DNS_RESPONSES } from './dns.ts'
import { countServices, nameTimeline, omitted, problemTable } from './name-panels.ts'
import { dashboardUrl, graph, stat, withDetails } from './panels.ts'
import { total } from './promql.ts'
import { INSTANCE_COLORS } from './services.ts'

const DOWN = stat({
  title: 'Services down',
  description: 'Services with a name for which DNS has no healthy instance, unless intended.',
  query: `${countServices('down')} + ${omitted('down')}`,
  limits: { red: 1 },
})

const DEGRADED = stat({
  title: 'Services degraded',
  description: 'Services that DNS still answers with healthy instances, but that need a look.',
  query: `${countServices('degraded')} + ${omitted('degraded')}`,
  limits: { orange: 1 },
})

const INSTANCES = graph({
  title: 'Instances',
  description: 'All registered instances. A sudden drop means that clients failed or lost Cairn.',
  queries: { '{{state}}': total('cairn_instances{$S}', 'state') },
  colors: INSTANCE_COLORS,
})

export const OVERVIEW: Dashboard = {
  uid: 'cairn-overview',
  title: 'Cairn / Overview',
  description: 'Is anything down, can the cluster lose a member, is DNS well, is a limit near?',
  rows: [
    {
      height: 8,
      cells: [
        [4, withDetails(DOWN, 'cairn-services'), withDetails(DEGRADED, 'cairn-services')],
        [10, problemTable('', dashboardUrl('cairn-services'))],
        [10, withDetails(nameTimeline(''), 'cairn-services')],
      ],
    },
    {
      height: 5,
      cells: [
        [4, withDetails(TOLERANCE, 'cairn-cluster')],
        [10, withDetails(CLUSTER_PROBLEMS, 'cairn-cluster')],
        [10, withDetails(MEMBER_TIMELINE, 'cairn-cluster')],
      ],
    },
    {
      height: 8,
      cells: [
        [4, withDetails(DNS_ERRORS, 'cairn-dns'), withDetails(DNS_LATENCY, 'cairn-dns')],
        [10, withDetails(DNS_RESPONSES, 'cairn-dns')],
        [5, withDetails(INSTANCES, 'cairn-services')],
        [5, withDetails(LIMITS, 'cairn-cluster')],
      ],
    },
  ],
}

/** The problems of a server that shows its names to other clients than the operator means. */
import type { ServerProblemFacts, DashboardEntry, ProblemTable } from './problem-kind.ts'

export type ViewProblemCode = 'namespace_unmatched' | 'network_refused' | 'network_limited'

export const VIEW_PROBLEMS: ProblemTable<
  Record<ViewProblemCode, ServerProblemFacts>,
  DashboardEntry
> = {
  namespace_unmatched: {
    label: 'A setting names no namespace',
    severity: 'error',
    meaning:
      'A view or [another setting](views.md#how-settings-name-a-namespace) names a ' +
      'namespace that does not exist, or two views name the same one.',
    effect: 'That entry has no effect. A misspelt view hides nothing.',
    alert: { for: '5m', summary: 'An entry of {subject} on {instance} applies to no namespace.' },
    describe: ({ on, subject, detail }) => ({
      message: `In ${subject} on ${on}, ${detail}.`,
      advice: 'Correct or delete the entry, or add the namespace. To list the namespaces',
      command: 'cairn namespace list',
    }),
  },
  network_refused: {
    label: 'A network is refused services',
    severity: 'warning',
    meaning:
      'Within the last 10 minutes, a client that is not [nearby](../dns/views.md) has asked DNS ' +
      'for an existing service. Up to ten networks are listed.',
    effect: 'Those clients get REFUSED, and cannot resolve services.',
    alert: {
      for: '15m',
      summary: '{instance} keeps refusing services to a network that is not nearby.',
    },
    describe: ({ on, detail }) => ({
      message: `Clients in ${detail} have asked ${on} for services, and were refused.`,
      advice:
        'If they are yours, add their networks to dns.recursion_allow, or to a view. Then run',
      command: 'systemctl reload cairn',
    }),
  },
  network_limited: {
    label: 'A network exceeds the DNS rate limit',
    severity: 'warning',
    meaning:
      'Within the last 10 minutes, the [rate limit](dns.md#limits-for-untrusted-clients) has ' +
      'withheld answers for an existing name. Up to ten networks are listed.',
    effect: 'Some lookups of those clients are slow, or fail.',
    alert: {
      for: '15m',
      summary: '{instance} keeps dropping queries of a network that exceeds the rate limit.',
    },
    describe: ({ on, detail }) => ({
      message: `The rate limit on ${on} has dropped queries from ${detail} for existing names.`,
      advice: 'If these clients are yours, add their networks to dns.rrl_exempt. Then run',
      command: 'systemctl restart cairn',
    }),
  },
}

/** The problems that a member finds in the settings of its own etcd. */
import type { DashboardEntry, ProblemTable } from './problem-kind.ts'

export type EtcdYamlProblemCode = 'etcd_yaml_outdated'

export const ETCD_YAML_PROBLEMS: ProblemTable<
  Record<EtcdYamlProblemCode, unknown>,
  DashboardEntry
> = {
  etcd_yaml_outdated: {
    label: 'etcd.yaml is outdated',
    severity: 'warning',
    meaning:
      'A member has an IPv6 address, and its etcd accepts the others only from the ' +
      '[addresses in their certificates](cluster.md#addresses).',
    effect: 'The cluster can lose its quorum after its hosts gain further IPv6 addresses.',
    alert: {
      for: '1h',
      summary: 'The etcd on {instance} rejects members that gain an IPv6 address.',
    },
    describe: ({ on }) => ({
      message: `The etcd of ${on} rejects members that connect from a new IPv6 address.`,
      advice: `No restart is needed. Run on ${on}, and on a witness if there is one`,
      command: 'cairn cluster update-etcd-yaml',
    }),
  },
}

/** The problems that show when the reports of etcd and all members are compared. */
import type {
  ProblemSeverity,
  CommonFacts,
  DashboardEntry,
  ProblemTable,
  ProblemWording,
} from './problem-kind.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { listNames } from '../list-names.ts'
import { CERTIFICATE_PROBLEMS, type CertificateProblemFacts } from './certificates.ts'

const RECOVERY = 'docs/operations/cluster-recovery.md'

interface DifferenceFacts {
  /** The members from which the affected members differ. */
  readonly reference: readonly string[]
}

interface Tolerance {
  /** The number of further members that may fail. */
  readonly toleratedFailures: number
}

/** The further facts that each problem's wording needs. */
export interface ClusterProblemFacts extends CertificateProblemFacts {
  readonly no_quorum: { readonly expiredMember: string | undefined }
  readonly data_lost: unknown
  /** Each side lists the names of etcds that agree. */
  readonly etcd_split: { readonly sides: readonly string[] }
  readonly etcd_full: unknown
  readonly etcd_refuses: unknown
  readonly writes_stalled: unknown
  readonly member_cannot_write: unknown
  readonly member_behind: unknown
  readonly member_starting: unknown
  readonly member_down: Tolerance & { readonly canRemove: boolean }
  readonly servers_cut: unknown
  readonly member_unfit: unknown
  readonly peer_lost: unknown
  readonly two_members: unknown
  readonly etcd_down: Tolerance & {
    readonly host: string
    readonly responds: boolean
    readonly isListening?: boolean | undefined
  }
  readonly etcd_learner: unknown
  readonly etcd_versions_apart: { readonly versions: readonly string[] }
  readonly etcd_nearly_full: { readonly percent: number; readonly quotaMib: number }
  readonly compaction_refused: unknown
  readonly versions_differ: {
    readonly versions: readonly string[]
    readonly hosts: readonly string[]
  }
  readonly setting_differs: DifferenceFacts
  readonly tls_differs: unknown
  readonly zone_differs: DifferenceFacts
  readonly floating_address_unheld: unknown
  readonly floating_address_shared: unknown
  readonly keepalived_down: unknown
}

export const CLUSTER_PROBLEMS: ProblemTable<ClusterProblemFacts, DashboardEntry> = {
  no_quorum: {
    label: 'No quorum: writes fail',
    severity: 'error',
    isOutage: true,
    meaning: "A majority of etcd's voters is unreachable.",
    effect: 'Database names can return SERVFAIL. Other names, reads and heartbeats still work.',
    alert: 'CairnNoMajority',
    describe: ({ expiredMember }) => ({
      message:
        'The cluster has no leader. Writes fail until a majority of the members is reachable.',
      ...remedyForNoQuorum(expiredMember),
    }),
  },
  data_lost: {
    label: 'etcd has lost its data',
    severity: 'error',
    isOutage: true,
    meaning: "etcd lacks the data that the members' replicas hold.",
    effect: 'Changes cannot be saved, and database names cannot follow a failover.',
    alert: {
      for: '30s',
      summary: 'etcd has lost the data of the cluster in job {job}. Writes fail.',
    },
    describe: ({ on, members }) => ({
      message: `etcd has lost the cluster's data. A replica remains on ${on}.`,
      advice:
        'Restore etcd from that replica, with --identity if backups are encrypted. ' +
        `As root on ${members[0]}`,
      command: 'cairn backup copy.backup && cairn restore copy.backup',
    }),
  },
  etcd_split: {
    label: 'The etcds have different data',
    severity: 'error',
    meaning: 'The etcds have applied different changes, as after a rescue before 0.10.0.',
    effect: 'A member can acknowledge a change that the others never get.',
    alert: { for: '1m', summary: 'The etcds in job {job} have different data.' },
    describe: ({ sides }) => ({
      message: `The data of etcd on ${sides.join(' differs from that on ')}.`,
      advice:
        `Rescue one member as "The etcds have different data" in ${RECOVERY} describes. ` +
        'First, as root on each server',
      command: 'cairn backup split.backup',
    }),
  },
  etcd_full: {
    label: 'etcd is full: writes fail',
    severity: 'error',
    isOutage: true,
    meaning: 'etcd has reached its quota.',
    effect: 'Changes cannot be saved, and database names cannot follow a failover.',
    alert: { for: '30s', summary: 'etcd is full in job {job}. Writes fail.' },
    describe: () => ({
      message: 'etcd has reached its quota and rejects writes.',
      advice: `Free space as "etcd is full" in ${RECOVERY} describes. The last step is`,
      command: 'etcdctl alarm disarm',
    }),
  },
  etcd_refuses: {
    label: "etcd refuses Cairn's user",
    severity: 'error',
    isOutage: true,
    meaning: "An etcd of your own refuses a member's password, or its access to the prefix.",
    effect: 'These members cannot save changes, and their answers may become outdated.',
    alert: { for: '30s', summary: 'etcd refuses the user of Cairn in job {job}. Writes fail.' },
    describe: ({ on }) => ({
      message: `etcd refuses the login or the writes of ${on}.`,
      advice:
        'Correct cluster.etcd_user and the password in cluster.etcd_password_file, and restart ' +
        'Cairn. If both are right, give the user its permission',
      command: 'etcdctl role grant-permission ROLE --prefix readwrite cairn/',
    }),
  },
  writes_stalled: {
    label: 'Writes time out',
    severity: 'error',
    isOutage: true,
    meaning: 'Writes have timed out for at least 5 s, although etcd has a leader.',
    effect: 'Changes cannot be saved, and database names may not follow a failover.',
    alert: {
      for: '30s',
      summary: 'Writes time out in job {job}, although etcd has the leader {member}.',
    },
    describe: ({ on }) => ({
      message: `Writes time out, although etcd on ${on} is the leader.`,
      advice:
        `Check the MTU and packet loss between ${on} and the other members, and their disks. ` +
        `To elect another leader, on ${on}`,
      command: 'systemctl restart cairn-etcd',
    }),
  },
  member_cannot_write: {
    label: 'Member cannot use etcd',
    severity: 'error',
    meaning: 'One member cannot use etcd.',
    effect: "The member's clients cannot save changes, and may get outdated answers.",
    alert: 'CairnMemberCannotWrite',
    describe: ({ on }) => ({
      message: `Member ${on} cannot use etcd, so it rejects writes.`,
      advice: `Find the cause on ${on}`,
      command: 'journalctl -u cairn -g etcd_lost',
    }),
  },
  member_behind: {
    label: 'Member is behind',
    severity: 'error',
    meaning: 'A member still lacks a stored change that another member had 30 s ago.',
    effect: "The member's clients get outdated instances and configs.",
    alert: { for: '1m', summary: 'Member {member} does not receive the changes of the cluster.' },
    describe: ({ on }) => ({
      message: `Member ${on} stays behind the cluster's revision.`,
      advice: `Check the disk and the network of ${on}, including its MTU. Find the cause there`,
      command: 'journalctl -u cairn -u cairn-etcd -p warning',
    }),
  },
  member_starting: {
    label: 'Member is starting',
    severity: 'error',
    meaning: 'The member that you asked is still loading its data.',
    effect: 'Clients must use the other members meanwhile.',
    alert: { for: '10m', summary: 'Member {member} has been starting for ten minutes.' },
    describe: ({ on }) => ({
      message: `Member ${on} is starting.`,
      advice: `Wait, or follow its progress on ${on}`,
      command: 'journalctl -u cairn -f',
    }),
  },
  member_down: {
    label: 'Member is unreachable',
    severity: severityOfLoss,
    meaning: "A member's server is unreachable.",
    effect: 'Clients that ask this member first must wait for another.',
    alert: 'CairnMemberDead',
    describe: ({ on, canRemove }) => ({
      message: `Member ${on} is unreachable.`,
      advice: canRemove
        ? `If it is lost, run \`${formatCommand('cluster remove', [on])}\`. Otherwise, on ${on}`
        : `Start the host, or run on ${on}`,
      // A hung server counts as unreachable too, and `start` would leave it alone.
      command: 'systemctl restart cairn',
    }),
  },
  servers_cut: {
    label: 'The two servers are cut apart',
    severity: 'error',
    meaning: 'Two servers cannot reach each other, but both reach their witness.',
    effect:
      "Each server misses the other's new instances and keeps its dead ones. " +
      'Unknown service names return SERVFAIL.',
    alert: { for: '1m', summary: 'The two servers of job {job} run, but cannot reach each other.' },
    describe: ({ on }) => ({
      message: `Member ${on} runs and writes to etcd, but the link to it is cut.`,
      advice:
        'Repair the network or the firewall between the two servers. ' +
        'If that takes long, run on only one of them',
      command: 'systemctl stop cairn',
    }),
  },
  member_unfit: {
    label: 'Member is unfit',
    severity: 'warning',
    // The state outlasts its cause by a minute, and scripts wait for `healthy` between restarts.
    degrades: false,
    meaning: 'A member has paused repeatedly, or has missed a change of etcd, in the last minute.',
    effect:
      "The member's services have moved to the fit members, if there are any. " +
      'While it keeps pausing, its dead clients can stay in DNS.',
    alert: { for: '5m', summary: 'Member {member} keeps pausing or misses changes of etcd.' },
    describe: ({ on }) => ({
      message: `Member ${on} is unfit: it keeps pausing, or misses changes of etcd.`,
      advice:
        `Look for busy programs, a CPU quota, swapping or a lost etcd on ${on}. ` +
        'If the repair takes long, stop Cairn there. Find the cause there',
      command: 'journalctl -u cairn -p warning',
    }),
  },
  peer_lost: {
    label: 'Two members have lost contact',
    severity: 'warning',
    degrades: false,
    meaning: 'Two running members have no contact.',
    effect: 'Users notice nothing while another member reaches both.',
    alert: 'CairnPeerLost',
    describe: ({ on, subjects }) => ({
      message: `Member ${on} has lost contact with ${listNames(subjects)}.`,
      advice: `Check the firewalls between them, and find the cause on ${on}`,
      command: 'journalctl -u cairn -g peer_',
    }),
  },
  two_members: {
    label: 'A third member is missing',
    severity: 'warning',
    degrades: false,
    meaning: 'etcd has two voters, so the loss of either ends the quorum.',
    effect: 'If either member stops, writes and database names fail.',
    alert: 'CairnClusterChangeUnfinished',
    describe: () => ({
      message: 'The cluster needs a third member to tolerate a failure.',
      advice: 'Create a token on a member, and run the printed command on the new host',
      command: 'cairn cluster token NAME',
    }),
  },
  etcd_down: {
    label: 'etcd is unreachable',
    severity: severityOfLoss,
    meaning:
      'The etcd of a running member or a witness is unreachable, or gets no changes from a leader.',
    effect: 'The cluster tolerates fewer failures. Writes need a leader that reaches a majority.',
    alert: 'CairnEtcdDown',
    describe: ({ on, host, responds, isListening }) =>
      isListening
        ? {
            message: `etcd on ${on} runs, but does not respond. It may be waiting for a majority.`,
            advice: `Start etcd on the other members and the witness. If they run, see on ${on}`,
            command: 'journalctl -u cairn-etcd',
          }
        : {
            message: responds
              ? `etcd on ${on} cannot reach the leader.`
              : `etcd on ${on} is unreachable at ${host}.`,
            advice:
              'Check that the members can connect to its ports, usually 2379 and 2380. ' +
              `If its data is lost or restored from a snapshot, remove ${on} and join it again. ` +
              `Otherwise, on ${on}`,
            command: 'systemctl restart cairn-etcd',
          },
  },
  etcd_learner: {
    label: 'etcd does not vote yet',
    severity: 'warning',
    meaning: 'A new member does not vote yet.',
    effect: 'The member does not help the cluster to tolerate a failure.',
    alert: 'CairnClusterChangeUnfinished',
    describe: ({ on }) => ({
      message: `etcd on ${on} does not vote yet.`,
      advice: `If this lasts, repeat \`cairn cluster join\` on ${on}, or find the cause there`,
      command: 'journalctl -u cairn-etcd',
    }),
  },
  etcd_versions_apart: {
    label: 'etcd versions apart',
    severity: 'warning',
    meaning: 'Two etcd members are more than one minor version apart.',
    effect: 'The older etcd can crash on an entry that the newer one writes.',
    alert: 'CairnClusterChangeUnfinished',
    describe: ({ on, versions }) => ({
      message: `The versions of etcd are too far apart: ${versions.join(', ')}.`,
      advice: `Install the next minor version on ${on}, and run on one host at a time`,
      command: 'systemctl restart cairn-etcd',
    }),
  },
  etcd_nearly_full: {
    label: 'etcd is nearly full',
    severity: 'warning',
    meaning: 'An etcd uses over 80% of its quota.',
    effect: 'Writes will fail when etcd is full.',
    alert: { for: '5m', summary: 'etcd uses over 80% of its quota in job {job}.' },
    describe: ({ on, percent, quotaMib }) => ({
      message: `etcd on ${on} uses ${percent}% of its quota of ${quotaMib} MiB.`,
      advice: `Compact etcd as "etcd is full" in ${RECOVERY} describes, and then run`,
      command: 'etcdctl defrag --cluster',
    }),
  },
  compaction_refused: {
    label: 'etcd refuses compaction',
    severity: 'warning',
    meaning: 'etcd grows quickly, and Cairn may not compact it.',
    effect: 'Writes will fail when etcd is full.',
    alert: { for: '5m', summary: 'etcd grows quickly and refuses compaction in job {job}.' },
    describe: () => ({
      message: 'etcd grows quickly and refuses compaction, so it may fill up.',
      advice: 'Let the user in cluster.etcd_user compact etcd',
      command: 'etcdctl user grant-role USER root',
    }),
  },
  ...CERTIFICATE_PROBLEMS,
  versions_differ: {
    label: 'Versions differ',
    severity: 'warning',
    meaning: 'The members run different versions.',
    effect: 'New features work only when all members have them.',
    alert: 'CairnClusterChangeUnfinished',
    describe: ({ versions, hosts }) => ({
      message: `The members run different versions: ${versions.join('; ')}.`,
      advice: 'Install the same package on each member. If they have no package, run',
      command: formatCommand('deploy --cluster', hosts),
    }),
  },
  setting_differs: {
    label: 'A setting differs',
    severity: 'warning',
    meaning: 'A shared setting differs.',
    effect: 'Clients can get different results from different members.',
    alert: {
      for: '15m',
      summary: 'The setting {subject} differs between the members in job {job}.',
    },
    describe: (facts) => describeDifference('setting', facts),
  },
  tls_differs: {
    label: 'TLS differs',
    severity: 'warning',
    // Members switch one at a time, and scripts wait for `healthy` between the restarts.
    degrades: false,
    meaning: 'The members differ in whether they offer or require TLS.',
    effect: 'A client can work with one member, and fail or go unencrypted with another.',
    alert: {
      for: '15m',
      summary: 'The members in job {job} differ in whether they offer or require TLS.',
    },
    describe: ({ detail }) => ({
      message: `The members differ in TLS: ${detail}.`,
      advice: 'Give all the same access.require_tls, and restart. Where TLS is missing, first run',
      command: 'cairn tls install CERT KEY',
    }),
  },
  zone_differs: {
    label: 'A zone file differs',
    severity: 'warning',
    meaning: 'A zone file differs or is missing.',
    effect: 'Clients can get different results from different members.',
    alert: { for: '15m', summary: 'The zone {subject} differs between the members in job {job}.' },
    describe: (facts) => describeDifference('zone', facts),
  },
  floating_address_unheld: {
    label: 'Floating address is unheld',
    severity: 'error',
    isOutage: true,
    meaning: 'No reachable member holds the floating address.',
    effect: 'DNS queries to the address fail.',
    alert: 'CairnFloatingAddressUnheld',
    describe: ({ subject }) => ({
      message: `No reachable member holds the floating address ${subject}.`,
      advice: 'Find the cause on each member',
      command: 'journalctl -u cairn-keepalived',
    }),
  },
  floating_address_shared: {
    label: 'Floating address is held twice',
    severity: 'warning',
    meaning: 'Several members hold the floating address.',
    effect: 'Connections to the address can break.',
    alert: 'CairnFloatingAddressAtRisk',
    describe: ({ on, subject }) => ({
      message: `Several members hold the floating address ${subject}: ${on}.`,
      advice: 'Let VRRP (IP protocol 112, multicast) pass between them. With firewalld',
      command: 'firewall-cmd --permanent --add-protocol=vrrp && firewall-cmd --reload',
    }),
  },
  keepalived_down: {
    label: 'keepalived is down',
    severity: 'warning',
    meaning: 'A member cannot take over the floating address.',
    effect: 'The address will fail if only this member is left.',
    alert: 'CairnFloatingAddressAtRisk',
    describe: ({ on, subject }) => ({
      message: `keepalived does not run on ${on}, so ${on} cannot take over ${subject}.`,
      advice:
        'Install keepalived, or fix what `journalctl -u cairn-keepalived` shows. ' +
        `Then run on ${on}`,
      command: formatCommand('cluster float', [subject]),
    }),
  },
}

function remedyForNoQuorum(expired: string | undefined): Omit<ProblemWording, 'message'> {
  // The others may have a quorum, and a rescue would then split the cluster.
  if (expired !== undefined) {
    const advice = `The others refuse the expired certificate of ${expired}. First ask one of them`
    return { advice, command: 'cairn cluster status' }
  }
  const advice = 'Start the stopped members. If they are lost for good, run on a remaining member'
  return { advice, command: 'cairn cluster rescue' }
}

function describeDifference(
  kind: 'setting' | 'zone',
  { on, members, subjects, reference }: CommonFacts & DifferenceFacts,
): ProblemWording {
  const [noun, verb] = subjects.length === 1 ? [kind, 'differs'] : [`${kind}s`, 'differ']
  const restart = kind === 'zone' ? '' : ' && systemctl restart cairn'
  const syncFrom = (names: readonly string[]): string =>
    formatCommand('cluster sync', names.slice(0, 1)) + restart
  return {
    message: `The ${noun} ${listNames(subjects)} ${verb} on ${on} from ${listNames(reference)}.`,
    // The majority may be the side that lacks an edit, so the advice gives both directions.
    advice:
      `To keep the version of ${members[0]}, run \`${syncFrom(members)}\` as root on each other ` +
      `member in turn. To keep that of ${reference[0]} instead, run as root on ${on}`,
    command: syncFrom(reference),
  }
}

function severityOfLoss({ toleratedFailures }: Tolerance): ProblemSeverity {
  return toleratedFailures > 0 ? 'warning' : 'error'
}

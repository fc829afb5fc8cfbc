/**
 * Lists what is wrong with a server or a cluster. Commands, the console and metrics only display
 * this list.
 */
import { findCaProblems, findCertificateProblems } from './certificate-problems.ts'
import { findDifferences } from './differences.ts'
import { findEtcdVersionProblems } from './etcd-versions.ts'
import type { ClusterFacts, MemberReport, ServerFacts } from './facts.ts'
import { findFloatingProblems, type FloatingAddressHolders } from './floating-address.ts'
import { areaOf, PROBLEM_EFFECTS } from './problem-codes.ts'
import { listNames, type ListedProblem, type Problem } from './problems.ts'
import { findServerProblems } from './server-problems.ts'
import { findServiceProblems, LISTED_SERVICES_MAX } from './service-problems.ts'
import type { RaftMember, RaftView } from './raft-status.ts'
import { formatCommand } from '../../kernel/command-line.ts'

export interface ClusterHealth {
  /** `failing` means that durable writes fail on all members. See `isDegrading`. */
  readonly status: 'healthy' | 'degraded' | 'failing'
  /** One sentence, such as "Healthy: tolerates the loss of 1 member". */
  readonly verdict: string
  /** The number of further members that may fail before writes, checks or all servers stop. */
  readonly toleratedFailures: number
  /** The problems, the most severe first. */
  readonly problems: readonly ListedProblem[]
}

/** The health with the state of etcd from which it was derived. */
export interface ClusterAssessment {
  /** The name of the server that made the assessment. */
  readonly self: string
  readonly isStandalone: boolean
  readonly raft: RaftView
  readonly health: ClusterHealth
  readonly floatingAddresses: readonly FloatingAddressHolders[]
}

/** The share of etcd's quota from which its size is a problem. */
const NEARLY_FULL = 0.8
const RECOVERY = 'docs/operations/cluster-recovery.md'

export function assessCluster(facts: ClusterFacts): ClusterHealth {
  const servers = facts.servers.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const sorted = { ...facts, servers }
  const outage = findOutage(sorted)
  // A member that knows that it cannot write reports only the errors with other causes.
  const unaware = outage === undefined ? [] : namesWhere(servers, ({ canWrite }) => canWrite)
  const isExplained = ({ code, members }: Problem): boolean =>
    code === 'requests_failing' && members.every((name) => unaware.includes(name))
  const problems = [
    ...(outage === undefined ? [] : [outage]),
    // These precede the problems of etcd and the members, which they may cause.
    ...findServerProblems(servers).filter((problem) => !isExplained(problem)),
    ...(outage === undefined ? findCutOffMembers(servers) : []),
    ...findStoppedServers(servers, outage === undefined),
    ...findLostPeers(servers),
    ...findEtcdProblems(sorted),
    ...findEtcdVersionProblems(facts.raft),
    ...findFloatingProblems(servers),
    ...findCertificateProblems(sorted),
    ...findCaProblems(sorted),
    ...findVersionProblems(servers),
    ...findDifferenceProblems(servers, 'settings'),
    ...findDifferenceProblems(servers, 'zones'),
    ...(outage === undefined ? findTwoMembers(facts.raft) : []),
    ...(facts.services === undefined ? [] : findServiceProblems(facts.services)),
  ]
    .toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'))
    .map(withEffect)
  if (outage !== undefined) {
    const names = outage.code === 'no_quorum' ? 'can fail' : 'cannot follow a failover'
    const verdict = `Failing: writes are rejected, and database names ${names}`
    return { status: 'failing', verdict, toleratedFailures: 0, problems }
  }
  const toleratedFailures = countToleratedFailures(sorted)
  const members = toleratedFailures === 1 ? '1 member' : `${toleratedFailures} members`
  const tolerance = `tolerates ${toleratedFailures === 0 ? 'no failure' : `the loss of ${members}`}`
  // After a colon, being standalone would read as the cause of a problem.
  const layout = facts.isStandalone === true ? ' (standalone server)' : `: ${tolerance}`
  const status = problems.some(isDegrading) ? 'degraded' : 'healthy'
  return { status, verdict: summarize(problems) + layout, toleratedFailures, problems }
}

function withEffect(problem: Problem): ListedProblem {
  return { ...problem, area: areaOf(problem.code), effect: PROBLEM_EFFECTS[problem.code] }
}

/**
 * Returns true if a problem changes `status`. Scripts wait for `healthy` between joins and
 * restarts, so neither a second member nor a failing webhook may keep them waiting.
 */
function isDegrading({ code, area }: ListedProblem): boolean {
  if (code === 'two_members' || code === 'peer_lost') return false
  return area === 'cluster' || code === 'disk_full'
}

function summarize(problems: readonly ListedProblem[]): string {
  if (problems.some(isDegrading)) return 'Degraded'
  if (problems.some(({ code }) => code === 'two_members' || code === 'join_unfinished')) {
    return 'Not safe'
  }
  return problems.some(({ area }) => area !== 'service') ? 'Needs attention' : 'Healthy'
}

function* findTwoMembers({ members }: RaftView): Iterable<Problem> {
  if (members.length !== 2 || members.some(({ isLearner }) => isLearner)) return
  yield {
    code: 'two_members',
    severity: 'warning',
    members: [],
    subjects: [],
    message: 'The cluster needs a third member to tolerate a failure.',
    advice: 'Create a token on a member, and run the printed command on the new host',
    command: 'cairn cluster token NAME',
  }
}

function* findLostPeers(servers: readonly ServerFacts[]): Iterable<Problem> {
  const running = servers.filter(({ state }) => state === 'UP')
  for (const { name, report } of running) {
    const lost = running.filter((peer) => {
      const isListed = peer.name < name && peer.report?.lostPeers.includes(name) === true
      return !isListed && report?.lostPeers.includes(peer.name) === true
    })
    if (lost.length === 0) continue
    const subjects = lost.map((peer) => peer.name)
    yield {
      code: 'peer_lost',
      severity: 'warning',
      members: [name],
      subjects,
      message: `Member ${name} has lost contact with ${listNames(subjects)}.`,
      advice: `Check the firewalls between them, and find the cause on ${name}`,
      command: 'journalctl -u cairn -g peer_',
    }
  }
}

function countToleratedFailures({ raft, servers, services }: ClusterFacts): number {
  const voters = raft.members.filter(({ isLearner }) => !isLearner)
  const active = voters.filter(({ role }) => role === 'leader' || role === 'follower')
  const spareVoters = active.length - (Math.floor(voters.length / 2) + 1)
  // One of the servers that reach an instance must remain.
  const blind = services?.unreached[0]?.members ?? []
  const spareServers =
    servers.filter(({ name, state }) => state === 'UP' && !blind.includes(name)).length - 1
  return Math.max(0, Math.min(spareVoters, spareServers))
}

function namesWhere(
  servers: readonly ServerFacts[],
  test: (report: MemberReport) => boolean,
): readonly string[] {
  return servers
    .filter(({ report }) => report !== undefined && test(report))
    .map(({ name }) => name)
}

/** Returns the reason why writes fail on all members, if there is one. */
function findOutage(facts: ClusterFacts): Problem | undefined {
  const { raft, servers } = facts
  const holders = namesWhere(servers, ({ isDataLost }) => isDataLost)
  if (holders.length > 0) {
    return {
      code: 'data_lost',
      severity: 'error',
      members: holders,
      subjects: [],
      message: `etcd has lost the cluster's data. A replica remains on ${listNames(holders)}.`,
      advice:
        'Restore etcd from that replica, with --identity if backups are encrypted. ' +
        `As root on ${holders[0]}`,
      command: 'cairn backup copy.backup && cairn restore copy.backup',
    }
  }
  if (raft.isFull) {
    return {
      code: 'etcd_full',
      severity: 'error',
      members: [],
      subjects: [],
      message: 'etcd has reached its quota and rejects writes.',
      advice: `Free space as "etcd is full" in ${RECOVERY} describes. The last step is`,
      command: 'etcdctl alarm disarm',
    }
  }
  // An expired certificate prevents new connections, but the established ones keep working.
  const isWriting = namesWhere(servers, ({ canWrite }) => canWrite).length > 0
  // A member notices the loss of the leader later than etcd does.
  const voters = raft.members.filter(({ isLearner }) => !isLearner)
  const isLeaderless = 2 * voters.filter(({ role }) => role === 'candidate').length > voters.length
  if (raft.leader !== undefined || (isWriting && !isLeaderless)) return undefined
  return {
    code: 'no_quorum',
    severity: 'error',
    members: raft.members.filter(({ role }) => role === 'unreachable').map(etcdNameOf),
    subjects: [],
    services: facts.services?.withoutRoles.slice(0, LISTED_SERVICES_MAX),
    message: 'The cluster has no leader. Writes fail until a majority of the members is reachable.',
    ...remedyForNoQuorum(facts),
  }
}

function remedyForNoQuorum({ now, servers }: ClusterFacts): Pick<Problem, 'advice' | 'command'> {
  const [expired] = namesWhere(servers, ({ certificates }) => {
    return (certificates['cluster.cert']?.endsAt ?? now) < now
  })
  // The others may have a quorum, and a rescue would then split the cluster.
  if (expired !== undefined) {
    const advice = `The others refuse the expired certificate of ${expired}. First ask one of them`
    return { advice, command: 'cairn cluster status' }
  }
  const advice = 'Start the stopped members. If they are lost for good, run on a remaining member'
  return { advice, command: 'cairn cluster rescue' }
}

function findCutOffMembers(servers: readonly ServerFacts[]): readonly Problem[] {
  const running = servers.filter(({ state }) => state === 'UP')
  return namesWhere(running, ({ canWrite }) => !canWrite).map((name) => ({
    code: 'member_cannot_write',
    severity: 'error',
    members: [name],
    subjects: [],
    message: `Member ${name} cannot use etcd, so it rejects writes.`,
    advice: `Find the cause on ${name}`,
    command: 'journalctl -u cairn -g etcd_lost',
  }))
}

function findStoppedServers(
  servers: readonly ServerFacts[],
  canRemove: boolean,
): readonly Problem[] {
  return servers
    .filter(({ state }) => state !== 'UP')
    .map((server) => describeStoppedServer(server, canRemove))
}

function describeStoppedServer({ name, state }: ServerFacts, canRemove: boolean): Problem {
  const problem = { severity: 'error', members: [name], subjects: [] } as const
  if (state === 'STARTING') {
    const message = `Member ${name} is starting.`
    const advice = `Wait, or follow its progress on ${name}`
    const command = 'journalctl -u cairn -f'
    return { ...problem, code: 'member_starting', message, advice, command }
  }
  return {
    ...problem,
    code: 'member_down',
    message: `Member ${name} is unreachable.`,
    advice: canRemove
      ? `If it is lost, run \`${formatCommand('cluster remove', [name])}\`. Otherwise, on ${name}`
      : `Start the host, or run on ${name}`,
    command: 'systemctl start cairn',
  }
}

function etcdNameOf({ name, host }: RaftMember): string {
  return name || host
}

function* findEtcdProblems(facts: ClusterFacts): Iterable<Problem> {
  const { raft, servers } = facts
  // A server whose own certificate has expired can write, but cannot ask any etcd for its status.
  const isUnknown =
    raft.members.every(({ status }) => status === undefined) &&
    namesWhere(servers, ({ canWrite }) => canWrite).length > 0
  for (const member of isUnknown ? [] : raft.members) {
    const problem = findEtcdMemberProblem(member, facts)
    if (problem !== undefined) yield problem
    const { fileBytes = 0, quotaBytes = 0 } = member.status ?? {}
    if (raft.isFull || quotaBytes <= 0 || fileBytes < NEARLY_FULL * quotaBytes) continue
    const name = etcdNameOf(member)
    const share = `${Math.floor((100 * fileBytes) / quotaBytes)}%`
    const quota = `${Math.round(quotaBytes / 2 ** 20)} MiB`
    yield {
      code: 'etcd_nearly_full',
      severity: 'warning',
      members: [name],
      subjects: [],
      message: `etcd on ${name} uses ${share} of its quota of ${quota}.`,
      advice: `Compact etcd as "etcd is full" in ${RECOVERY} describes, and then run`,
      command: 'etcdctl defrag --cluster',
    }
  }
  const refused = namesWhere(servers, ({ isCompactionRefused }) => isCompactionRefused)
  if (refused.length > 0) {
    yield {
      code: 'compaction_refused',
      severity: 'warning',
      members: refused,
      subjects: [],
      message: 'etcd grows quickly and refuses compaction, so it may fill up.',
      advice: 'Let the user in cluster.etcd_user compact etcd',
      command: 'etcdctl user grant-role USER root',
    }
  }
}

function findEtcdMemberProblem(
  member: RaftMember,
  { raft, servers }: ClusterFacts,
): Problem | undefined {
  const name = etcdNameOf(member)
  const problem = { severity: 'warning', members: [name], subjects: [] } as const
  const local = servers.filter(({ host }) => host === member.host)
  // A stopped host is one problem, not two.
  if (local.length > 0 && local.every(({ state }) => state === 'DOWN')) return undefined
  if (member.isLearner) {
    return {
      ...problem,
      code: 'etcd_learner',
      message: `etcd on ${name} does not vote yet.`,
      advice: `If this lasts, repeat \`cairn cluster join\` on ${name}, or find the cause there`,
      command: 'journalctl -u cairn-etcd',
    }
  }
  if (member.role === 'leader' || member.role === 'follower') return undefined
  if (member.role === 'candidate' && raft.leader === undefined) return undefined
  // `findCertificateProblems` reports the cause.
  if (member.isCertificateExpired === true) return undefined
  const state =
    member.role === 'candidate' ? 'cannot reach the leader' : `is unreachable at ${member.host}`
  return {
    ...problem,
    code: 'etcd_down',
    message: `etcd on ${name} ${state}.`,
    advice:
      'Check that the members can connect to its ports, usually 2379 and 2380. ' +
      `If its data is lost or restored from a snapshot, remove ${name} and join it again. ` +
      `Otherwise, on ${name}`,
    command: 'systemctl restart cairn-etcd',
  }
}

function findVersionProblems(servers: readonly ServerFacts[]): readonly Problem[] {
  const known = servers.filter(({ version, state }) => version !== '' && state === 'UP')
  const groups = [...Map.groupBy(known, ({ version }) => version)]
  if (groups.length < 2) return []
  const list = groups.map(([version, all]) => `${version} on ${listNames(all.map((s) => s.name))}`)
  return [
    {
      code: 'versions_differ',
      severity: 'warning',
      members: known.map(({ name }) => name),
      subjects: groups.map(([version]) => version),
      message: `The members run different versions: ${list.join('; ')}.`,
      advice: 'Install the same package on each member. If they have no package, run',
      command: formatCommand(
        'deploy --cluster',
        known.map(({ host }) => host),
      ),
    },
  ]
}

function findDifferenceProblems(
  servers: readonly ServerFacts[],
  kind: 'settings' | 'zones',
): readonly Problem[] {
  const members = servers.flatMap(({ name, report }) =>
    report === undefined ? [] : [{ name, digests: report[kind], mayDiffer: report.mayDiffer }],
  )
  return findDifferences(members).map(({ subjects, reference, others }) => {
    const noun = subjects.length === 1 ? kind.slice(0, -1) : kind
    const verb = subjects.length === 1 ? 'differs' : 'differ'
    const sides = `${listNames(others)} from ${listNames(reference)}`
    const choice = 'Sync all members from the one that is right.'
    const sync = formatCommand('cluster sync', reference.slice(0, 1))
    return {
      code: kind === 'zones' ? 'zone_differs' : 'setting_differs',
      severity: 'warning',
      members: others,
      subjects,
      message: `The ${noun} ${listNames(subjects)} ${verb} on ${sides}.`,
      advice: `${choice} If that is ${reference[0]}, run as root on ${listNames(others)}`,
      command: kind === 'zones' ? sync : `${sync} && systemctl restart cairn`,
    }
  })
}

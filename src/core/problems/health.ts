/**
 * Lists what is wrong with a server or a cluster. Commands, the console and metrics only display
 * this list.
 */
import { findCaProblems, findCertificateProblems } from './certificate-problems.ts'
import { findDifferences } from '../cluster/differences.ts'
import { findEtcdSplit } from './etcd-split.ts'
import { findEtcdVersionProblems } from './etcd-versions.ts'
import type { ClusterFacts, MemberReport, ServerFacts } from './facts.ts'
import { findFloatingProblems, type FloatingAddressHolders } from './floating-address.ts'
import { listNames } from './list-names.ts'
import { PROBLEM_KINDS, type ProblemFacts } from './problem-codes.ts'
import { createProblem, type Problem } from './problems.ts'
import { findServerProblems } from './server-problems.ts'
import { findServiceProblems, LISTED_SERVICES_MAX } from './service-problems.ts'
import { hasQuorumWithout, type RaftMember, type RaftView } from '../cluster/raft-status.ts'

export interface ClusterHealth {
  /** `failing` means that durable writes fail on all members. See `isDegrading`. */
  readonly status: 'healthy' | 'degraded' | 'failing'
  /** One sentence, such as "Healthy: tolerates the loss of 1 member". */
  readonly verdict: string
  /** The number of further members that may fail before writes, checks or all servers stop. */
  readonly toleratedFailures: number
  /** The problems, the most severe first. */
  readonly problems: readonly Problem[]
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

export function assessCluster(facts: ClusterFacts): ClusterHealth {
  const servers = facts.servers.toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const sorted = { ...facts, servers }
  const outage = findOutage(sorted)
  // A member that knows that it cannot write reports only the errors with other causes.
  const unaware = outage === undefined ? [] : namesWhere(servers, ({ canWrite }) => canWrite)
  const isExplained = ({ code, members }: Problem): boolean =>
    code === 'requests_failing' && members.every((name) => unaware.includes(name))
  const unfit = servers.filter(({ name, state }) => state !== 'DOWN' && facts.unfit?.includes(name))
  // A short silence of an unfit member is one of its pauses, which a restart would not end.
  const unpaused = servers.filter((each) => each.state !== 'SUSPICIOUS' || !unfit.includes(each))
  const toleratedFailures = outage === undefined ? countToleratedFailures(sorted) : 0
  const loss = { canRemove: outage === undefined, toleratedFailures }
  const problems = [
    ...(outage === undefined ? [] : [outage]),
    // These precede the problems of etcd and the members, which they may cause.
    ...findServerProblems(servers).filter((problem) => !isExplained(problem)),
    ...(outage === undefined ? findCutOffMembers(servers) : []),
    ...(facts.behind ?? []).map((name) => createProblem('member_behind', { members: [name] })),
    ...findStoppedServers(unpaused, facts.splitOff ?? [], loss),
    ...unfit.map(({ name }) => createProblem('member_unfit', { members: [name] })),
    ...findLostPeers(servers),
    ...findEtcdProblems(sorted, toleratedFailures),
    ...findEtcdSplit(facts.raft),
    ...findEtcdVersionProblems(facts.raft),
    ...findFloatingProblems(servers),
    ...findCertificateProblems(sorted),
    ...findCaProblems(sorted),
    ...findVersionProblems(servers),
    ...findDifferenceProblems(servers, 'settings'),
    ...findDifferenceProblems(servers, 'zones'),
    ...findTlsProblems(servers),
    ...(outage === undefined ? findTwoMembers(facts.raft) : []),
    ...(facts.services === undefined ? [] : findServiceProblems(facts.services)),
  ].toSorted((a, b) => Number(b.severity === 'error') - Number(a.severity === 'error'))
  if (outage !== undefined) {
    const names = outage.code === 'no_quorum' ? 'can fail' : 'cannot follow a failover'
    const verdict = `Failing: writes are rejected, and database names ${names}`
    return { status: 'failing', verdict, toleratedFailures, problems }
  }
  const members = toleratedFailures === 1 ? '1 member' : `${toleratedFailures} members`
  const tolerance = `tolerates ${toleratedFailures === 0 ? 'no failure' : `the loss of ${members}`}`
  // After a colon, being standalone would read as the cause of a problem.
  const layout = facts.isStandalone === true ? ' (standalone server)' : `: ${tolerance}`
  const status = problems.some(isDegrading) ? 'degraded' : 'healthy'
  return { status, verdict: summarize(problems) + layout, toleratedFailures, problems }
}

/** Returns true if a problem changes `status`. */
function isDegrading({ code, area }: Problem): boolean {
  return PROBLEM_KINDS[code].degrades ?? area === 'cluster'
}

function summarize(problems: readonly Problem[]): string {
  if (problems.some(isDegrading)) return 'Degraded'
  if (problems.some(({ code }) => code === 'two_members' || code === 'join_unfinished')) {
    return 'Not safe'
  }
  return problems.some(({ area }) => area !== 'service') ? 'Needs attention' : 'Healthy'
}

function* findTwoMembers({ members }: RaftView): Iterable<Problem> {
  if (members.length !== 2 || members.some(({ isLearner }) => isLearner)) return
  yield createProblem('two_members', {})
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
    yield createProblem('peer_lost', { members: [name], subjects })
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
  const { now, raft, servers } = facts
  const holders = namesWhere(servers, ({ isDataLost }) => isDataLost)
  if (holders.length > 0) return createProblem('data_lost', { members: holders })
  if (raft.isFull) return createProblem('etcd_full', {})
  // An etcd that refuses a user has responded, and shows that user nothing of its quorum.
  const refused = listRefused(servers)
  if (refused.length > 0 && refused.length === namesWhere(servers, () => true).length) {
    return createProblem('etcd_refuses', { members: refused })
  }
  // An expired certificate prevents new connections, but the established ones keep working.
  const isWriting = namesWhere(servers, ({ canWrite }) => canWrite).length > 0
  // A member notices the loss of the leader later than etcd does.
  const voters = raft.members.filter(({ isLearner }) => !isLearner)
  const isLeaderless = 2 * voters.filter(({ role }) => role === 'candidate').length > voters.length
  if (raft.leader !== undefined || (isWriting && !isLeaderless)) return findStall(facts)
  const [expiredMember] = namesWhere(servers, ({ certificates }) => {
    return (certificates['cluster.cert']?.endsAt ?? now) < now
  })
  return createProblem('no_quorum', {
    members: raft.members.filter(({ role }) => role === 'unreachable').map(etcdNameOf),
    services: facts.services?.withoutRoles.slice(0, LISTED_SERVICES_MAX),
    expiredMember,
  })
}

/**
 * Returns a problem if writes time out and the leader is the cause: most servers are affected, or
 * the leader is on the other side of a bad path from most voters.
 */
function findStall({ raft, servers }: ClusterFacts): Problem | undefined {
  const stalled = namesWhere(servers, ({ areWritesStalled }) => areWritesStalled === true)
  const follower = raft.members.find(({ role }) => role === 'follower')
  const leader = raft.leader ?? raft.members.find(({ id }) => id === follower?.status?.leader)
  if (stalled.length === 0 || leader === undefined) return undefined
  const seesQuorum = hasQuorumWithout(raft, undefined)
  const isLeaderApart = leader.role === 'unreachable' ? seesQuorum : !seesQuorum
  // Seen from a minority, a server that seems to be down may well be writing.
  const writers = seesQuorum ? servers.filter(({ state }) => state !== 'DOWN') : servers
  if (!isLeaderApart && 2 * stalled.length <= writers.length) return undefined
  return createProblem('writes_stalled', { members: [etcdNameOf(leader)] })
}

function findCutOffMembers(servers: readonly ServerFacts[]): readonly Problem[] {
  const running = servers.filter(({ state }) => state === 'UP')
  const refused = listRefused(running)
  const cutOff = namesWhere(running, ({ name, canWrite }) => !canWrite && !refused.includes(name))
  return [
    ...(refused.length > 0 ? [createProblem('etcd_refuses', { members: refused })] : []),
    ...cutOff.map((name) => createProblem('member_cannot_write', { members: [name] })),
  ]
}

function listRefused(servers: readonly ServerFacts[]): readonly string[] {
  return namesWhere(servers, ({ isRefusedByEtcd }) => isRefusedByEtcd === true)
}

function findStoppedServers(
  servers: readonly ServerFacts[],
  splitOff: readonly string[],
  loss: ProblemFacts['member_down'],
): readonly Problem[] {
  return servers
    .filter(({ state }) => state !== 'UP')
    .map(({ name, state }) => {
      const members = [name]
      if (state === 'STARTING') return createProblem('member_starting', { members })
      if (splitOff.includes(name)) return createProblem('servers_cut', { members })
      return createProblem('member_down', { members, ...loss })
    })
}

function etcdNameOf({ name, host }: RaftMember): string {
  return name || host
}

function* findEtcdProblems(facts: ClusterFacts, toleratedFailures: number): Iterable<Problem> {
  const { raft, servers } = facts
  // A server whose own certificate has expired can write, but cannot ask any etcd for its status.
  const isUnknown =
    raft.members.every(({ status }) => status === undefined) &&
    namesWhere(servers, ({ canWrite }) => canWrite).length > 0
  for (const member of isUnknown ? [] : raft.members) {
    const problem = findEtcdMemberProblem(member, facts, toleratedFailures)
    if (problem !== undefined) yield problem
    const { fileBytes = 0, quotaBytes = 0 } = member.status ?? {}
    if (raft.isFull || quotaBytes <= 0 || fileBytes < NEARLY_FULL * quotaBytes) continue
    yield createProblem('etcd_nearly_full', {
      members: [etcdNameOf(member)],
      percent: Math.floor((100 * fileBytes) / quotaBytes),
      quotaMib: Math.round(quotaBytes / 2 ** 20),
    })
  }
  const refused = namesWhere(servers, ({ isCompactionRefused }) => isCompactionRefused)
  if (refused.length > 0) yield createProblem('compaction_refused', { members: refused })
}

function findEtcdMemberProblem(
  member: RaftMember,
  { raft, servers }: ClusterFacts,
  toleratedFailures: number,
): Problem | undefined {
  const name = etcdNameOf(member)
  const local = servers.filter(({ host }) => host === member.host)
  // A stopped host is one problem, not two.
  if (local.length > 0 && local.every(({ state }) => state === 'DOWN')) return undefined
  if (member.isLearner) return createProblem('etcd_learner', { members: [name] })
  if (member.role === 'leader' || member.role === 'follower') return undefined
  if (member.role === 'candidate' && raft.leader === undefined) return undefined
  // `findCertificateProblems` reports the cause.
  if (member.isCertificateExpired === true) return undefined
  return createProblem('etcd_down', {
    members: [name],
    host: member.host,
    responds: member.role === 'candidate',
    isListening: member.isListening,
    toleratedFailures,
  })
}

function findVersionProblems(servers: readonly ServerFacts[]): readonly Problem[] {
  const known = servers.filter(({ version, state }) => version !== '' && state === 'UP')
  const groups = [...Map.groupBy(known, ({ version }) => version)]
  if (groups.length < 2) return []
  const list = groups.map(([version, all]) => `${version} on ${listNames(all.map((s) => s.name))}`)
  return [
    createProblem('versions_differ', {
      members: known.map(({ name }) => name),
      subjects: groups.map(([version]) => version),
      versions: list,
      hosts: known.map(({ host }) => host),
    }),
  ]
}

function findTlsProblems(servers: readonly ServerFacts[]): readonly Problem[] {
  const known = servers.filter(({ report }) => report?.tls !== undefined)
  const groups = [...Map.groupBy(known, ({ report }) => report?.tls)]
  if (groups.length < 2) return []
  const list = groups.map(([mode, all]) => `${mode} on ${listNames(all.map(({ name }) => name))}`)
  const members = known.map(({ name }) => name)
  return [createProblem('tls_differs', { members, detail: list.join('; ') })]
}

function findDifferenceProblems(
  servers: readonly ServerFacts[],
  kind: 'settings' | 'zones',
): readonly Problem[] {
  const members = servers.flatMap(({ name, report }) => {
    if (report === undefined) return []
    return [{ name, digests: report[kind], mayDiffer: report.mayDiffer }]
  })
  const code = kind === 'zones' ? 'zone_differs' : 'setting_differs'
  return findDifferences(members).map(({ subjects, reference, others }) =>
    createProblem(code, { members: others, subjects, reference }),
  )
}

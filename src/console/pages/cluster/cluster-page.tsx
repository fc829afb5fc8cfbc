import type { ClusterResponse, MemberJson } from '../../../api/cluster.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { Copyable } from '../../components/copyable.tsx'
import { PageHeader } from '../../components/page-header.tsx'
import { Icon } from '../../components/icon.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StandaloneView } from './standalone.tsx'
import { BackupPanel } from './backups.tsx'
import { MembershipCommands } from './membership-commands.tsx'
import { MemberEvents } from './member-events.tsx'
import { ConnectivityPanel } from './connectivity.tsx'
import { ClusterMemberCard } from './member-card.tsx'
import { memberLabel, memberStateOf, sortMembersBySeverity, memberWarningOf } from './members.ts'
import { problemTexts } from './problem-texts.ts'
import { ProblemList } from './problems.tsx'
import { clusterTexts } from './texts.ts'
import { UpgradeOrder } from './upgrade-order.tsx'
import { deadPeersOf } from './connectivity-order.ts'

/** Poll interval for the cluster state, because replication lag changes without an event. */
const POLL_MS = 5_000

/** Shows the cluster's members and which of them can be stopped safely. */
export function ClusterPage() {
  const texts = clusterTexts()
  if (me.value?.isAdmin === true) return <Members />
  return (
    <>
      <PageHeader title={texts.title} />
      <p class="note">{texts.onlyAdmins}</p>
    </>
  )
}

function Members() {
  const query = useQuery<ClusterResponse>(
    'cairn/v1/cluster',
    {},
    ({ subject }) => subject === 'member',
  )
  usePolling(query.refetch, POLL_MS)
  return (
    <QueryResult query={query}>
      {(cluster) =>
        cluster.members.length < 2 ? (
          <StandaloneView members={cluster.members} />
        ) : (
          <>
            <ClusterHeader {...cluster} />
            <div class="stack">
              <RecoveryAlert {...cluster} />
              <ProblemList {...cluster} />
              <div class="grid3">
                {sortMembersBySeverity(cluster.members).map((member) => (
                  <ClusterMemberCard key={`${member.name} ${member.address}`} member={member} />
                ))}
              </div>
              <div class="columns halves">
                <div class="stack">
                  <ConnectivityPanel members={cluster.members} />
                  <BackupPanel />
                  <MemberEvents />
                </div>
                <div class="stack">
                  <UpgradeOrder {...cluster} />
                  <MembershipCommands />
                </div>
              </div>
            </div>
          </>
        )
      }
    </QueryResult>
  )
}

function ClusterHeader(cluster: ClusterResponse) {
  const { health, members } = cluster
  return (
    <PageHeader
      title={headlineOf(cluster)}
      note={
        health.status === 'failing'
          ? clusterTexts().stillWorks
          : `${problemTexts().tolerates(health.toleratedFailures)} ${describeStoppable(members)}`
      }
    />
  )
}

/** Returns a headline that describes the cluster's most severe problem. */
function headlineOf({ leader, isFull, members, health }: ClusterResponse): string {
  const texts = clusterTexts()
  if (leader === null) return texts.noMajority
  if (isFull) return texts.isFull
  const unreachable = members.filter((member) => memberStateOf(member) === 'silent')
  if (unreachable.length > 0) return texts.unreachable(unreachable.map(memberLabel))
  const degraded = members.filter((member) => memberStateOf(member) !== 'up')
  if (degraded.length > 0) return texts.degraded(degraded.map(memberLabel))
  const partitioned = members.find((member) => deadPeersOf(member).length > 0)
  if (partitioned !== undefined)
    return texts.noContact(memberLabel(partitioned), deadPeersOf(partitioned))
  for (const warning of ['disk', 'certificate'] as const) {
    const affected = members.filter((member) => memberWarningOf(member) === warning)
    if (affected.length > 0) return texts.warnings[warning](affected.map(memberLabel))
  }
  if (health.status !== 'healthy') return problemTexts().needsAttention
  return texts.allHealthy(members.length)
}

/** Says which members may stop. Returns '' if any of them may. */
function describeStoppable(members: readonly MemberJson[]): string {
  const texts = clusterTexts()
  const up = members.filter((member) => memberStateOf(member) !== 'silent')
  const stoppable = up.filter((member) => member.mayStop)
  if (stoppable.length === 0) return texts.noneMayStop
  return stoppable.length === up.length ? '' : texts.mayStop(stoppable.map(memberLabel))
}

/** Shows recovery instructions while durable writes fail. */
function RecoveryAlert({ leader, isFull, members }: ClusterResponse) {
  const texts = clusterTexts()
  if (leader !== null && !isFull) return null
  const unreachable = members.filter(({ role }) => role === 'unreachable').map(memberLabel)
  return (
    <div class="note bad" role="alert">
      <Icon name="bad" size={18} />
      {leader === null ? (
        <span>
          <b>{texts.start(unreachable)}</b> {texts.noDataLost} {texts.ifUnrecoverable}{' '}
          <Copyable text="cairn cluster rescue" isShown />
        </span>
      ) : (
        <span>
          <b>{texts.freeSpace}</b> {texts.freeSpaceHelp}
        </span>
      )}
    </div>
  )
}

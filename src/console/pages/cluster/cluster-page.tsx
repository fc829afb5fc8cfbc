import type { ClusterResponse, MemberJson } from '../../../api/cluster.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { StandaloneView } from './standalone.tsx'
import { BackupPanel } from './backups.tsx'
import { MembershipCommands } from './membership-commands.tsx'
import { MemberEvents } from './member-events.tsx'
import { ConnectivityPanel } from './connectivity.tsx'
import { ClusterMemberCard } from './member-card.tsx'
import { memberLabel, memberStateOf, sortMembersBySeverity } from './members.ts'
import { headlineOfProblem, problemTexts } from './problem-texts.ts'
import { ProblemList } from './problems.tsx'
import { clusterTexts } from './texts.ts'
import { UpgradeOrder } from './upgrade-order.tsx'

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
  const query = useQuery('GET /cluster', {}, ({ subject }) => subject === 'member')
  usePolling(query.refetch, POLL_MS)
  return (
    <QueryResult query={query}>
      {(cluster) =>
        cluster.members.length < 2 ? (
          <StandaloneView {...cluster} />
        ) : (
          <>
            <ClusterHeader {...cluster} />
            <div class="stack">
              <ProblemList {...cluster} />
              <div class="grid3">
                {sortMembersBySeverity(cluster.members).map((member) => (
                  <ClusterMemberCard
                    key={`${member.name} ${member.address}`}
                    member={member}
                    problems={cluster.health.problems}
                  />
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
        health.status !== 'failing' &&
        `${problemTexts().tolerates(health.toleratedFailures)} ${describeStoppable(members)}`
      }
    />
  )
}

/** Returns a headline that describes the cluster's most severe problem. */
function headlineOf({ members, health }: ClusterResponse): string {
  const worst = health.problems.find(({ area }) => area !== 'service')
  return worst === undefined ? clusterTexts().allHealthy(members.length) : headlineOfProblem(worst)
}

/** Says which members may stop. Returns '' if any of them may. */
function describeStoppable(members: readonly MemberJson[]): string {
  const texts = clusterTexts()
  const up = members.filter((member) => memberStateOf(member) !== 'silent')
  const stoppable = up.filter((member) => member.mayStop)
  if (stoppable.length === 0) return texts.noneMayStop
  return stoppable.length === up.length ? '' : texts.mayStop(stoppable.map(memberLabel))
}

import type { ClusterResponse } from '../../../api/cluster.ts'
import { isClustered, me } from '../../api/me.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { usePolling } from '../../api/use-polling.ts'
import { linkTo } from '../../foundation/router.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { number } from '../../i18n.ts'
import { MemberStatusBadge } from '../cluster/member-state.tsx'
import { memberLabel, sortMembersBySeverity } from '../cluster/members.ts'
import { problemTexts } from '../cluster/problem-texts.ts'
import { clusterTexts } from '../cluster/texts.ts'
import { overviewTexts } from './texts.ts'

const POLL_MS = 10_000

/** Fetches the cluster's state, if there is a cluster and the user may see it. */
export function useCluster(): QueryState<ClusterResponse> | undefined {
  const isVisible = isClustered.value && me.value?.isAdmin === true
  const query = useQuery(
    isVisible ? 'GET /cluster' : undefined,
    {},
    ({ subject }) => subject === 'member',
  )
  usePolling(query.refetch, POLL_MS)
  return isVisible ? query : undefined
}

/** Lists each member with its state and DNS response rate. */
export function MembersPanel({ query }: { query: QueryState<ClusterResponse> }) {
  const texts = overviewTexts()
  const health = query.value?.health
  return (
    <Panel title={texts.members} link={[clusterTexts().title, linkTo(['cluster'])]}>
      <QueryResult query={query}>
        {({ members }) => (
          <DataTable caption={texts.members}>
            {sortMembersBySeverity(members).map((member) => (
              <tr key={memberLabel(member)}>
                <td>
                  <b>{memberLabel(member)}</b>{' '}
                  {member.role === 'leader' && (
                    <span class="faint">{clusterTexts().roles.leader}</span>
                  )}
                </td>
                <td>
                  <MemberStatusBadge member={member} />
                </td>
                <td class="num">
                  {member.answersPerSecond !== null && (
                    <>
                      {number(member.answersPerSecond)} <span class="faint">/s</span>
                    </>
                  )}
                </td>
              </tr>
            ))}
          </DataTable>
        )}
      </QueryResult>
      {health !== undefined && health.status !== 'failing' && (
        <p class="foot">{problemTexts().tolerates(health.toleratedFailures)}</p>
      )}
    </Panel>
  )
}

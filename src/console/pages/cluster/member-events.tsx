import { useQuery } from '../../api/use-query.ts'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { feedTexts } from '../../components/feed-texts.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { clusterTexts } from './texts.ts'

const LISTED_MAX = 6
/**
 * The number of recent changes to fetch. The response contains changes of all kinds, from which
 * only the member events are shown.
 */
const FETCH_LIMIT = 1_000

/** Lists recent events in which members became unreachable or recovered. */
export function MemberEvents() {
  const texts = clusterTexts()
  const query = useQuery(
    'GET /changes',
    { namespaceId: namespaceId.value, limit: FETCH_LIMIT },
    ({ subject }) => subject === 'member',
  )
  return (
    <Panel title={texts.events} link={[feedTexts().all, linkTo(['changes'], { what: 'member' })]}>
      <QueryResult query={query}>
        {({ changes }) => {
          const events = changes.filter(({ subject }) => subject === 'member')
          return events.length === 0 ? (
            <p class="inset quiet">{texts.noEvents}</p>
          ) : (
            <ChangeFeed changes={events} isNamed max={LISTED_MAX} />
          )
        }}
      </QueryResult>
    </Panel>
  )
}

import { useState } from 'preact/hooks'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { ChangeFeed } from '../../components/change-feed.tsx'
import { TimePicker, selectedTime } from '../../components/time-picker.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { PastAnswers } from './past-answers.tsx'
import { pastTexts } from './past-texts.tsx'
import type { ServiceTabProps } from './instance-params.ts'
import { affectsService } from './instance-params.ts'

const INITIAL_LIMIT = 50
const LIMIT_MAX = 1_000

/** Shows a service's recent changes and its DNS answer at a chosen past time. */
export function ChangesTab({ serviceId }: Pick<ServiceTabProps, 'serviceId'>) {
  const texts = pastTexts()
  const [limit, setLimit] = useState(INITIAL_LIMIT)
  const at = selectedTime()
  const params = { ...serviceId, limit, ...(at === '' ? {} : { at }) }
  const query = useQuery('GET /service/history', params, affectsService(serviceId))
  // A 404 means that history is disabled, so fall back to the recent changes in memory.
  if (query.refusal?.status === 404) return <RecentChanges serviceId={serviceId} />
  return (
    <section class="panel">
      <div class="filters">
        <TimePicker label={texts.answeredAt} />
      </div>
      <QueryResult query={query}>
        {(past) => (
          <>
            {at !== '' && 'state' in past && <PastAnswers past={past} />}
            {at !== '' && past.changes.length > 0 && (
              <header>
                <h2>{texts.before}</h2>
              </header>
            )}
            {(at === '' || past.changes.length > 0) && <ChangeFeed changes={past.changes} />}
            {past.next !== null && limit < LIMIT_MAX && (
              <p class="foot">
                <Button variant="small" text={texts.more} onClick={() => setLimit(LIMIT_MAX)} />
              </p>
            )}
          </>
        )}
      </QueryResult>
    </section>
  )
}

function RecentChanges({ serviceId }: Pick<ServiceTabProps, 'serviceId'>) {
  const params = { ...serviceId, limit: LIMIT_MAX }
  const query = useQuery('GET /changes', params, affectsService(serviceId))
  return (
    <section class="panel">
      <QueryResult query={query}>{({ changes }) => <ChangeFeed changes={changes} />}</QueryResult>
    </section>
  )
}

import type { RecordHistoryResponse } from '../../../api/records.ts'
import { useQuery } from '../../api/use-query.ts'
import { Button } from '../../components/button.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { isPhone } from '../../foundation/is-mobile.ts'
import { currentRoute, updateRouteQuery } from '../../foundation/router.ts'
import { changesTexts } from './texts.ts'

/** No event announces a change of records. */
const POLL_MS = 5_000
const LIMIT = 500
/** Dynamic updates would push all other changes off the page. */
const BRIEF_ROWS = 5

/** Lists the changes of DNS records, which belong to no namespace and can be very frequent. */
export function RecordChanges({ at, isBrief = false }: { at: string; isBrief?: boolean }) {
  const params = { limit: LIMIT, at: at || undefined }
  const query = useQuery('GET /records/history', params, POLL_MS)
  if (isBrief) return query.value ? <ChangeTable {...query.value} isBrief /> : null
  return <QueryResult query={query}>{(history) => <ChangeTable {...history} />}</QueryResult>
}

function ChangeTable({ changes, restoredAt, isBrief }: RecordHistoryResponse & { isBrief?: true }) {
  const texts = changesTexts()
  const { query } = currentRoute.value
  const author = (query.get('who') ?? '').toLowerCase()
  const search = (query.get('search') ?? '').toLowerCase()
  const rows = changes.filter(
    ({ name, by }) => name.includes(search) && (by ?? '').toLowerCase().includes(author),
  )
  if (isBrief && rows.length === 0) return null
  // Five columns would leave a phone eight characters for each value.
  const values = [texts.before, texts.after].map((text) => [text, 'narrow'] as const)
  const heads = [texts.time, texts.change, ...values, [texts.changedBy, 'narrow'] as const]
  return (
    <>
      {restoredAt !== null && rows.some(({ at }) => at < restoredAt) && (
        <p class="note warn">
          {texts.restored} <Time at={restoredAt} seconds withClock />
        </p>
      )}
      {rows.length === 0 ? (
        <p class="empty-page">{changes.length === 0 ? texts.empty : texts.noMatches}</p>
      ) : (
        <DataTable caption={texts.subjects.record} heads={heads}>
          {rows.slice(0, isBrief && BRIEF_ROWS).map(({ at, name, type, from, to, by }) => (
            <tr key={`${at} ${name} ${type} ${to}`}>
              <td class="quiet nowrap">
                <Time at={at} seconds withClock />
              </td>
              <td class="sentence">
                {`${name} ${type}`}
                {isPhone.value && (
                  <>
                    {from && <p class="mono">{`${texts.before}: ${from}`}</p>}
                    {to && <p class="mono">{`${texts.after}: ${to}`}</p>}
                    <p class="quiet">{by}</p>
                  </>
                )}
              </td>
              <td class="sentence mono narrow">{from}</td>
              <td class="sentence mono narrow">{to}</td>
              <td class="sentence quiet narrow">{by}</td>
            </tr>
          ))}
        </DataTable>
      )}
      {isBrief && (
        <p class="foot">
          <Button
            variant="small"
            text={texts.moreRecords}
            onClick={() => updateRouteQuery({ what: 'record' })}
          />
        </p>
      )}
      {!isBrief && changes.length >= LIMIT && <p class="foot">{texts.onlyLast(changes.length)}</p>}
    </>
  )
}

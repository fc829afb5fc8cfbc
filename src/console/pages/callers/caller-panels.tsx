import type {
  BlindSpotsJson,
  CallerJson,
  CallerServiceJson,
  CallersResponse,
  LookupsResponse,
} from '../../../api/callers.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { Panel } from '../../components/panel.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DataTable } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { linkTo } from '../../foundation/router.ts'
import { dateText } from '../../i18n.ts'
import { callerTexts } from './texts.ts'

/** No event announces a lookup. */
export const CALLERS_POLL_MS = 10_000
export const CALLERS_SHOWN = 500
/** Each request visits all names. */
const LOOKUPS_POLL_MS = 30_000

/** Lists the DNS clients of a service or a record. */
export function CallersPanel({ query }: { query: QueryState<CallersResponse> }) {
  return (
    <Panel title={callerTexts().dnsClients}>
      <QueryResult query={query}>{(callers) => <Callers {...callers} />}</QueryResult>
    </Panel>
  )
}

function Callers(callers: CallersResponse) {
  const { names, clients, clientCount, observation } = callers
  const texts = callerTexts()
  const { since, clientsSince } = observation
  const shown = clients ?? []
  return (
    <>
      <div class="caller-facts">
        {names.map(({ name, lastAskedAt }) => (
          <p key={name}>
            {lastAskedAt === null
              ? texts.notAsked(name, formatTime(since))
              : texts.asked(name, formatTime(lastAskedAt))}
          </p>
        ))}
        {clientsSince !== null && (
          <p>{texts.clientsSince(clientCount, formatTime(clientsSince))}</p>
        )}
        {clients === null && clientCount > 0 && <p class="note">{texts.hidden}</p>}
        <Unknowns {...callers} />
      </div>
      {shown.length > 0 && (
        <DataTable
          caption={texts.dnsClients}
          heads={[texts.client, texts.runs, [texts.via, 'narrow'], texts.lastLookup]}
        >
          {shown.map((client) => (
            <CallerRow key={client.ip} {...client} />
          ))}
        </DataTable>
      )}
      <p class="foot">
        {clients !== null && shown.length < clientCount && texts.onlyLatest(shown.length)}{' '}
        {texts.limits}
      </p>
    </>
  )
}

function CallerRow({ ip, hostName, services, hasMoreServices, names, lastAskedAt }: CallerJson) {
  return (
    <tr>
      <td class="long tall">
        <a class="name" href={linkTo(['hosts', ip])}>
          {ip}
        </a>
        {hostName !== null && <div>{hostName}</div>}
      </td>
      <td class="long tall">
        {services.map((service) => (
          <a key={linkToCallers(service)} class="caller-link" href={linkToCallers(service)}>
            {service.name}
          </a>
        ))}
        {hasMoreServices && <span class="quiet">{callerTexts().andOthers}</span>}
      </td>
      <td class="narrow long quiet">{names.join(', ')}</td>
      <td class="quiet">
        <Time at={lastAskedAt} withClock />
      </td>
    </tr>
  )
}

/** Lists the names that an address has asked for. */
export function LookupsPanel({ ip }: { ip: string }) {
  const query = useQuery('GET /host/lookups', { ip, limit: CALLERS_SHOWN }, LOOKUPS_POLL_MS)
  return (
    <div class="lower">
      <Panel title={callerTexts().lookups}>
        <QueryResult query={query}>{(lookups) => <Lookups {...lookups} />}</QueryResult>
      </Panel>
    </div>
  )
}

function Lookups({ count, names, isWhole, observation }: LookupsResponse) {
  const texts = callerTexts()
  const { clientsSince } = observation
  return (
    <>
      <div class="caller-facts">
        {clientsSince !== null && <p>{texts.namesSince(count, formatTime(clientsSince))}</p>}
        <Unknowns {...{ isWhole, observation }} />
      </div>
      {count > 0 && (
        <DataTable caption={texts.lookups} heads={[texts.name, texts.lastLookup]}>
          {names.map(({ name, service, lastAskedAt }) => (
            <tr key={name}>
              <td>
                <a
                  class="name"
                  href={service === null ? linkTo(['records', `${name}.`]) : linkToCallers(service)}
                >
                  {name}
                </a>
              </td>
              <td class="quiet">
                <Time at={lastAskedAt} withClock />
              </td>
            </tr>
          ))}
        </DataTable>
      )}
      {names.length < count && <p class="foot">{texts.onlyLatest(names.length)}</p>}
    </>
  )
}

type UnknownsProps = BlindSpotsJson & Pick<CallersResponse, 'isWhole' | 'observation'>

function Unknowns({ isWhole, observation, addedAt, hasSecondaries }: UnknownsProps) {
  const texts = callerTexts()
  const notes = [
    ...(observation.clientsSince === null ? [texts.noAddresses] : []),
    ...(isWhole ? [] : [texts.incomplete]),
    ...(addedAt === undefined ? [] : [texts.added(formatTime(addedAt))]),
    ...(hasSecondaries ? [texts.secondaries] : []),
    ...observation.silentMembers.map(texts.silent),
    ...observation.gaps.map(({ member, from, to }) =>
      texts.gap(member, formatTime(from), formatTime(to)),
    ),
  ]
  return notes.length === 0 ? null : <p class="note warn">{notes.join(' ')}</p>
}

function linkToCallers({ namespace, group, name }: CallerServiceJson): string {
  return linkTo(['services', group, name, 'clients'], { namespace })
}

function formatTime(at: string): string {
  return dateText(at, { dateStyle: 'medium', timeStyle: 'short' })
}

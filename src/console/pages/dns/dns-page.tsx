import { usePolling } from '../../api/use-polling.ts'
import type { DnsExplainResponse } from '../../../api/dns.ts'
import type { ServiceSummaryJson } from '../../../api/services.ts'
import { me, namespaceLabel, namespaceName } from '../../api/me.ts'
import { useQuery, type QueryState } from '../../api/use-query.ts'
import { currentRoute, linkTo, namespaceId } from '../../foundation/router.ts'
import { shellTexts } from '../../foundation/texts.ts'
import { PageHeader } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { DnsAnswerPanel } from './answer.tsx'
import { ForwardingPanel } from './forwarding.tsx'
import { DnsQueryForm } from './query-form.tsx'
import { HostNamesake } from './host-namesake.tsx'
import { InstanceReasons } from './instance-reasons.tsx'
import { useServiceMatch } from './service-match.ts'
import { dnsTexts } from './texts.tsx'
import { ZonesPanel } from './zones.tsx'

/** The number of example names suggested before the first query. */
const EXAMPLE_COUNT = 5
const POLL_MS = 2_000

/** Shows the DNS answer that a client would get, and why. The query is stored in the URL. */
export function DnsPage() {
  const texts = dnsTexts()
  const { query } = currentRoute.value
  const name = query.get('name') ?? ''
  return (
    <>
      <PageHeader title={texts.title} note={texts.intro(namespaceName.value)}>
        {me.value?.mayReadRecords === true && (
          <a class="button" href={linkTo(['records'])}>
            {shellTexts().records}
          </a>
        )}
      </PageHeader>
      {name === '' ? (
        <>
          <DnsQueryForm key="" refetch={() => undefined} />
          <ExampleNames />
        </>
      ) : (
        <Lookup
          // Remount for each query, so that the previous answer is not shown.
          key={query.toString()}
          name={name}
          type={query.get('type') ?? 'A'}
          client={query.get('client') ?? undefined}
        />
      )}
      {me.value?.isAdmin === true && (
        <div class="columns with-side lower">
          <ZonesPanel />
          <ForwardingPanel />
        </div>
      )}
    </>
  )
}

interface LookupProps {
  readonly name: string
  readonly type: string
  readonly client: string | undefined
}

function Lookup({ name, type, client }: LookupProps) {
  const { isLoading, services } = useServiceMatch(name)
  const query: QueryState<DnsExplainResponse> = useQuery(
    isLoading ? undefined : 'GET /dns/explain',
    { name: services[0]?.dns ?? name, type, client, typed: true },
    ({ subject, group, name: changed }) =>
      changed === '' ||
      (subject !== 'config' && `${group}@@${changed}` === query.value?.service?.name),
  )
  usePolling(query.refetch, query.value && lacksEvents(query.value) ? POLL_MS : undefined)
  const { refusal } = query
  return (
    <>
      <DnsQueryForm key={`${name} ${type} ${client}`} refetch={query.refetch} />
      {refusal?.status === 400 ? (
        <p class="note warn" role="alert">
          {refusal.message}
        </p>
      ) : (
        <QueryResult query={query}>
          {(explanation) => (
            <>
              <ScopeNote explanation={explanation} otherGroups={services.slice(1)} />
              <HostNamesake typed={name} explained={explanation.name} />
              <div class="columns answered">
                <DnsAnswerPanel explanation={explanation} />
                {explanation.service !== undefined && <InstanceReasons explanation={explanation} />}
              </div>
            </>
          )}
        </QueryResult>
      )}
    </>
  )
}

/**
 * Only the services of the selected namespace have live events. No record has any, and neither has
 * the end of a drain.
 */
function lacksEvents({ service, answer, aliasTarget, instances }: DnsExplainResponse): boolean {
  const isAlias = aliasTarget !== undefined || answer.some(({ type }) => type === 'CNAME')
  const isDraining = instances.some(({ reason }) => reason === 'leaving')
  return isAlias || isDraining || service?.namespace !== namespaceId.value
}

/** Points out a service of another namespace, or services of the same name in other groups. */
function ScopeNote({
  explanation: { service },
  otherGroups,
}: {
  explanation: DnsExplainResponse
  otherGroups: readonly ServiceSummaryJson[]
}) {
  const texts = dnsTexts()
  if (service !== undefined && service.namespace !== namespaceId.value) {
    return (
      <p class="note warn above">
        {texts.otherNamespace(namespaceLabel(service.namespace), namespaceName.value)}
      </p>
    )
  }
  if (otherGroups.length === 0) return null
  return (
    <p class="note above offers">
      {texts.otherGroups}
      {otherGroups.map(({ group, name }) => (
        <a key={group} class="link" href={linkTo(['dns'], { name: `${group}@@${name}` })}>
          {group}
        </a>
      ))}
    </p>
  )
}

/** Suggests the DNS names of some services as example queries. */
function ExampleNames() {
  const texts = dnsTexts()
  const params = { namespaceId: namespaceId.value, limit: EXAMPLE_COUNT }
  const services = useQuery('GET /services', params, 'once').value?.services ?? []
  if (services.length === 0) return null
  return (
    <p class="quiet offers">
      {texts.forExample}
      {services.map(({ dns }) => (
        <a key={dns} class="mono" href={linkTo(['dns'], { name: dns })}>
          {dns}
        </a>
      ))}
    </p>
  )
}

import type { ComponentChildren } from 'preact'
import { useMemo } from 'preact/hooks'
import type { ServiceResponse } from '../../../api/services.ts'
import { mayWriteServices } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { lazyPage } from '../../components/lazy-page.tsx'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { readOnlyReason } from '../../components/error-toast.ts'
import { Copyable } from '../../components/copyable.tsx'
import { PageHeader, Breadcrumbs } from '../../components/page-header.tsx'
import { QueryResult } from '../../components/query-result.tsx'
import { totalInstances } from '../../components/instance-dots.tsx'
import { number } from '../../i18n.ts'
import { ChangesTab } from './changes-tab.tsx'
import { CallersTab } from './clients-tab.tsx'
import { useRefetchAtDeadline } from './drain-safety.ts'
import { useFreeTimes } from './free-times.ts'
import { ServiceNotFound } from './service-not-found.tsx'
import { InstancesTab } from './instances-tab.tsx'
import { NamesTab } from './names-tab.tsx'
import { ServiceActions } from './service-actions.tsx'
import { useUnsavedWeights } from './use-weight-draft.ts'
import { serviceTexts } from './texts.tsx'
import { affectsService, type ServiceIdParams } from './instance-params.ts'
import { CALLERS_POLL_MS, CALLERS_SHOWN } from '../callers/caller-panels.tsx'
import type { CallersResponse } from '../../../api/callers.ts'

const TABS = ['', 'clients', 'names', 'routing', 'checks', 'changes'] as const
type Tab = (typeof TABS)[number]

const TAB_COMPONENTS = {
  '': InstancesTab,
  clients: CallersTab,
  names: NamesTab,
  routing: lazyPage(() => import('./routing-tab.tsx').then((all) => all.RoutingTab)),
  checks: lazyPage(() => import('./checks-tab.tsx').then((all) => all.ChecksTab)),
  changes: ChangesTab,
} as const

/** The page of one service. `path` holds its group, its name and the tab. */
export function ServicePage({ path }: { path: readonly string[] }) {
  const [groupName = '', serviceName = '', tabName = ''] = path
  const nsId = namespaceId.value
  const serviceId = useMemo(
    () => ({ namespaceId: nsId, groupName, serviceName }),
    [nsId, groupName, serviceName],
  )
  const tab = TABS.find((name) => name === tabName) ?? ''
  // Remount per service, so that unsaved edits never apply to another service.
  return <ServiceView key={JSON.stringify(serviceId)} serviceId={serviceId} tab={tab} />
}

function ServiceView({ serviceId, tab }: { serviceId: ServiceIdParams; tab: Tab }) {
  const query = useQuery('GET /service', { ...serviceId }, affectsService(serviceId))
  useRefetchAtDeadline(query.value?.instances, query.refetch)
  const subscribers = useQuery('GET /service/clients', { ...serviceId }, CALLERS_POLL_MS)
  const callers = useQuery(
    'GET /service/callers',
    { ...serviceId, limit: CALLERS_SHOWN },
    CALLERS_POLL_MS,
  )
  const drained = (query.value?.instances ?? []).filter(({ drain }) => drain !== null)
  const freeTimes = useFreeTimes(
    Array.from(drained, ({ ip, port, drain }) => ({ ...serviceId, ip, port, drain })),
  )
  const service = useMemo(
    () => query.value && { ...query.value, users: subscribers.value, freeTimes },
    [query.value, subscribers.value, freeTimes],
  )
  const weights = useUnsavedWeights()
  if (query.refusal?.status === 404) {
    return (
      <>
        <ServiceHeader serviceId={serviceId} service={undefined} />
        <ServiceNotFound serviceId={serviceId} />
      </>
    )
  }
  const Body = TAB_COMPONENTS[tab]
  return (
    <>
      <ServiceHeader serviceId={serviceId} service={query.value}>
        {service && mayWriteServices.value && (
          <ServiceActions serviceId={serviceId} service={service} refetch={query.refetch} />
        )}
      </ServiceHeader>
      <Tabs
        serviceId={serviceId}
        tab={tab}
        service={query.value}
        clients={countCallers(
          callers.value,
          subscribers.value?.clients.length ?? service?.clients ?? 0,
        )}
      />
      {tab !== '' && weights.draft.size > 0 && (
        <p class="note warn above">{serviceTexts().unsavedWeights}</p>
      )}
      <QueryResult query={query}>
        {() =>
          service && (
            <>
              {!mayWriteServices.value && <p class="note above">{readOnlyReason(false)}</p>}
              <Body
                serviceId={serviceId}
                service={service}
                refetch={query.refetch}
                put={query.setValue}
                callers={callers}
                weights={weights}
              />
            </>
          )
        }
      </QueryResult>
    </>
  )
}

/** Returns undefined in place of a 0 that would be wrong, as after a restart. */
function countCallers(callers: CallersResponse | undefined, subscribers: number) {
  const count = (callers?.clientCount ?? 0) + subscribers
  return count > 0 || callers?.lastAskedAt === null ? count : undefined
}

function ServiceHeader({
  serviceId,
  service,
  children,
}: {
  serviceId: ServiceIdParams
  service: ServiceResponse | undefined
  children?: ComponentChildren
}) {
  const texts = serviceTexts()
  const answered = service?.instances.filter(({ share }) => share > 0).length ?? 0
  // `status` is that of the worst name, which may be an extra name.
  const ownStatus = service?.statuses?.find(({ extraName }) => !extraName) ?? service?.status
  const note = service && (
    <>
      <Copyable text={service.dns} isShown />{' '}
      {service.unescapedDns && texts.alsoResolves(service.unescapedDns)}
      {ownStatus?.status === 'down' && texts.isDown}
      {texts.answersWith(answered, service.instances.length)}
    </>
  )
  const trail = <Breadcrumbs page="services" text={texts.services} group={serviceId.groupName} />
  return (
    <PageHeader title={serviceId.serviceName} trail={trail} note={note}>
      {children}
    </PageHeader>
  )
}

interface TabsProps {
  readonly serviceId: ServiceIdParams
  readonly tab: Tab
  readonly service: ServiceResponse | undefined
  readonly clients: number | undefined
}

function Tabs({ serviceId, tab, service, clients }: TabsProps) {
  const texts = serviceTexts()
  const { groupName, serviceName } = serviceId
  const counts: Partial<Record<Tab, number | undefined>> =
    service === undefined
      ? {}
      : {
          '': totalInstances(service),
          clients,
          names: service.names.length,
        }
  return (
    <nav class="tabs" aria-label={serviceName}>
      {TABS.map((name) => (
        <a
          key={name}
          href={linkTo(['services', groupName, serviceName, name].filter(Boolean))}
          aria-current={name === tab ? 'page' : undefined}
        >
          {texts.tabs[name]}
          {counts[name] !== undefined && <small>{number(counts[name])}</small>}
        </a>
      ))}
    </nav>
  )
}

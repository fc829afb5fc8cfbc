import type { ServiceResponse } from '../../../api/services.ts'
import { Icon } from '../../components/icon.tsx'
import { describeInvalidMetadata, describeRoute } from '../../components/route-texts.ts'
import { describeReasons, statusTexts } from '../../components/status-texts.ts'
import { linkTo } from '../../foundation/router.ts'
import type { ServiceTabProps } from './instance-params.ts'
import { serviceTexts } from './texts.tsx'

/** The reasons of a service's own name that another note or the instance table already shows. */
const SHOWN_ELSEWHERE = new Set([
  'some_unhealthy',
  'all_unhealthy',
  'no_primary',
  'fallback',
  'all_draining',
])

/** Shows each name that is down or degraded, with the remedy if there is a usual one. */
export function StatusNotes({ service }: { service: ServiceResponse }) {
  const texts = statusTexts()
  const notes = (service.statuses ?? [service.status]).flatMap((name) => {
    const { status, extraName, reasons } = name
    const [first] = reasons
    if (first === undefined || status === 'stopped') return []
    if (extraName === undefined ? SHOWN_ELSEWHERE.has(first) : status !== 'down') return []
    const level = status === 'down' ? 'bad' : 'warn'
    return (
      <p key={extraName ?? ''} class={`note ${level}`}>
        <Icon name={level} />
        <span>
          <b>{texts.sentence(describeReasons(name))}</b> {texts.remedies[first]}
        </span>
      </p>
    )
  })
  return <>{notes}</>
}

/** Shows the route and split of a service's own name, or warns that it has no primary. */
export function RouteNote({ service }: { service: ServiceResponse }) {
  if (service.route === undefined) return null
  const own = service.statuses?.[0] ?? service.status
  if (own.reasons[0] === 'no_primary' && service.hasRoleCheck) {
    const texts = serviceTexts()
    return (
      <p class="note bad">
        <Icon name="bad" />
        <span>
          <b>{texts.noPrimary}</b> {texts.noPromotion}
        </span>
      </p>
    )
  }
  const { steps, isByRole, split } = service.route
  // `CanaryNotes` shows the split, unless it selects by role.
  if (!isByRole && steps.join() === '*') return null
  const { title, detail } = describeRoute({ ...service.route, split: isByRole ? split : [] })
  return (
    <p class="note">
      <span>
        <b>{title}</b> {detail}
      </span>
    </p>
  )
}

/** Says that A and AAAA answers cannot tell apart the instances that share an address. */
export function SharedAddressNote({ service }: { service: ServiceResponse }) {
  const byAddress = Map.groupBy(
    service.instances.filter(({ state }) => state === 'well'),
    ({ ip }) => ip,
  )
  const [ip] = [...byAddress].find(([, all]) => all.some(({ port }) => port !== all[0]?.port)) ?? []
  return ip === undefined ? null : <p class="note">{serviceTexts().sharedAddress(ip)}</p>
}

/** Lists the mistakes in a service's `dns.*` metadata. */
export function InvalidMetadataNotes({ service }: { service: ServiceResponse }) {
  return (
    <>
      {service.invalidMetadata?.map(describeInvalidMetadata).map((text) => (
        <p key={text} class="note warn">
          <Icon name="warn" />
          <span>{text}</span>
        </p>
      ))}
    </>
  )
}

/**
 * Following a primary needs both a database check and a route by role. If the service has only one
 * of them, this note links to the tab that sets the other. `tab` is the tab that shows the note.
 */
export function RoleSetupNote(props: ServiceTabProps & { tab: '' | 'checks' | 'routing' }) {
  const { serviceId, service, tab } = props
  const texts = serviceTexts()
  const { usesRoles, hasRoleCheck } = service
  // A database check without a route is a valid setup, so the main tab does not mention it.
  if (usesRoles === hasRoleCheck || (hasRoleCheck && tab === '')) return null
  const missing = usesRoles ? 'checks' : 'routing'
  return (
    <p class={usesRoles ? 'note warn' : 'note'}>
      {usesRoles && <Icon name="warn" />}
      <span>{usesRoles ? texts.needsRoleCheck : texts.needsRoleRoute}</span>
      {tab !== missing && (
        <span class="end">
          <a
            class="button small"
            href={linkTo(['services', serviceId.groupName, serviceId.serviceName, missing])}
          >
            {usesRoles ? texts.setUpCheck : texts.setUpRouting}
          </a>
        </span>
      )}
    </p>
  )
}

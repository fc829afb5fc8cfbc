import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { linkTo, namespaceId } from '../../foundation/router.ts'
import { servicesTexts } from './texts.ts'

/** Change events cover only the selected namespace. */
const POLL_MS = 10_000

/** Links to the other namespaces in which a service is down. */
export function OutagesElsewhere() {
  const others = me.value?.namespaces.filter(({ id }) => id !== namespaceId.value) ?? []
  const { value } = useQuery(
    others.length > 0 ? 'GET /overview' : undefined,
    { limit: 500 },
    POLL_MS,
  )
  const outages = value?.needs.filter(({ code }) => code === 'no_instance' || code === 'no_healthy')
  const affected = others.filter(({ id }) => outages?.some((outage) => outage.namespace === id))
  if (affected.length === 0) return null
  return (
    <p class="note bad above">
      <span>
        {servicesTexts().downElsewhere}
        {affected.flatMap(({ id, name }) => [
          ' ',
          <a key={id} href={linkTo(['services'], { namespace: id, state: 'down' })}>
            {name}
          </a>,
        ])}
      </span>
    </p>
  )
}

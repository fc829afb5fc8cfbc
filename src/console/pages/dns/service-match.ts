import type { ServiceSummaryJson } from '../../../api/services.ts'
import { me } from '../../api/me.ts'
import { useQuery } from '../../api/use-query.ts'
import { namespaceId } from '../../foundation/router.ts'

/** The number of services, all starting with the typed text, among which the match is sought. */
const CANDIDATES_MAX = 1_000

interface ServiceMatch {
  readonly isLoading: boolean
  /** The services with that name, the one in the default group first. */
  readonly services: readonly ServiceSummaryJson[]
}

/**
 * Finds the services of the selected namespace that have the typed name, `NAME` or `GROUP@@NAME`.
 * A text that ends in a dot or in the service zone is a DNS name and matches no service.
 */
export function useServiceMatch(text: string): ServiceMatch {
  const isDnsName = text.endsWith('.') || text.toLowerCase().endsWith(`.${me.value?.zone}`)
  const search = text.includes('@@') ? text : `@@${text}`
  const { value, refusal } = useQuery(
    isDnsName ? undefined : 'GET /services',
    { namespaceId: namespaceId.value, search, limit: CANDIDATES_MAX },
    'once',
  )
  const services = (value?.services ?? [])
    .filter(({ group, name }) => name === text || `${group}@@${name}` === text)
    .toSorted((a, b) => Number(b.group === 'DEFAULT_GROUP') - Number(a.group === 'DEFAULT_GROUP'))
  return { isLoading: !isDnsName && value === undefined && refusal === undefined, services }
}

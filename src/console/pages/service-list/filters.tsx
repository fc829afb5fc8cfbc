import type { ServiceSummaryJson } from '../../../api/services.ts'
import { currentRoute, updateRouteQuery } from '../../foundation/router.ts'
import { SegmentedControl, Select } from '../../components/select.tsx'
import { Filter } from '../../components/filter.tsx'
import { number } from '../../i18n.ts'
import { STATE_FILTERS, matchesStateFilter } from './sort-and-filter.ts'
import { servicesTexts } from './texts.ts'
import { usesGroups } from '../../components/used-concepts.ts'

/** The search, state and group filters of the service list, stored in the URL. */
export function ServiceFilters({ services }: { services: readonly ServiceSummaryJson[] }) {
  const texts = servicesTexts()
  const { query } = currentRoute.value
  const state = query.get('state') ?? ''
  const group = query.get('group') ?? ''
  const groups = [...new Set(services.map((row) => row.group)), group].toSorted()
  const textOf = (option: '' | (typeof STATE_FILTERS)[number]) => {
    const count =
      option === ''
        ? services.length
        : services.filter((row) => matchesStateFilter(row, option)).length
    return (
      <>
        {texts[option === '' ? 'all' : option]}
        <small class={option === 'down' && count > 0 ? 'bad' : ''}>{number(count)}</small>
      </>
    )
  }
  return (
    <div class="filters">
      <Filter label={texts.filter} hint={texts.hint} />
      <SegmentedControl
        label={texts.states}
        all={['', ...STATE_FILTERS] as const}
        value={state}
        onSelect={(option) => updateRouteQuery({ state: option })}
        textOf={textOf}
      />
      {(group !== '' || usesGroups(services)) && (
        <Select
          label={texts.group}
          none={texts.allGroups}
          all={groups}
          value={group}
          onSelect={(option) => updateRouteQuery({ group: option })}
        />
      )}
    </div>
  )
}

import { checkToJson } from '../registry/checkers/check-json.ts'
import { ROLE_TYPE_NAMES } from '../registry/checkers/check-types.ts'
import { passwordWarning } from '../registry/checkers/check-warnings.ts'
import { secretOf } from '../registry/checkers/checker.ts'
import { hasRoleCheck } from '../registry/clusters.ts'
import { usesRoles } from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'

/** Returns a note for each way in which a service's checks do less than their options suggest. */
export function checkNotes(settings: ServiceSettings): readonly string[] {
  const own = [...settings.clusters.values()].map(({ checker }) => checker)
  const checkers = settings.check === undefined ? own : [settings.check, ...own]
  const notes = new Set(
    checkers.flatMap((each) => passwordWarning(checkToJson(each), secretOf(each) !== '') ?? []),
  )
  if (!usesRoles(settings)) {
    const hasMaxLag = checkers.some((checker) => 'maxLagMs' in checker)
    if (hasMaxLag) notes.add('max_lag has no effect unless the service routes by role')
  } else if (!hasRoleCheck(settings)) {
    notes.add(`routing by role returns nothing without a check of type ${ROLE_TYPE_NAMES}`)
  }
  return [...notes]
}

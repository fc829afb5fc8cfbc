import type { NameStatusJson } from '../../../api/services.ts'
import { describeStatusReasons, type SiteFault } from '../../../core/routing/status-reasons.ts'
import { asObjects, asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'

/** Describes a name's status, such as `down since TIME: no server is confirmed as the primary`. */
export function describeStatus({
  status,
  reasons,
  since,
  sites,
}: Unvalidated<NameStatusJson>): string {
  const start = typeof since === 'string' ? ` since ${since}` : ''
  const describe = (reason: string): string => {
    const faults = asObjects<SiteFault>(sites).filter((fault) => fault.reason === reason)
    const names = faults.map(({ site }) => asString(site)).join(', ')
    return describeStatusReasons([reason]) + (names && ` (${names})`)
  }
  const text = asStrings(reasons).map(describe).join('; ')
  return `${asString(status)}${start}${text === '' ? '' : `: ${text}`}`
}

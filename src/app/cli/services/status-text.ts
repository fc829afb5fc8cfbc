import type { NameStatusJson } from '../../../api/services.ts'
import { describeStatusReasons } from '../../../core/routing/status-reasons.ts'
import { asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'

/** Describes a name's status, such as `down since TIME: no server is confirmed as the primary`. */
export function describeStatus({ status, reasons, since }: Unvalidated<NameStatusJson>): string {
  const start = typeof since === 'string' ? ` since ${since}` : ''
  const text = describeStatusReasons(asStrings(reasons))
  return `${asString(status)}${start}${text === '' ? '' : `: ${text}`}`
}

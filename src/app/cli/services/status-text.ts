import type { NameStatusJson } from '../../../api/services.ts'
import { describeStatusReasons } from '../../../core/routing/status-reasons.ts'

/** Describes a name's status, such as `down since TIME: no server is confirmed as the primary`. */
export function describeStatus({ status, reasons, since, sites }: NameStatusJson): string {
  const start = typeof since === 'string' ? ` since ${since}` : ''
  const describe = (reason: string): string => {
    const faults = (sites ?? []).filter((fault) => fault.reason === reason)
    const names = faults.map(({ site }) => site).join(', ')
    return describeStatusReasons([reason]) + (names && ` (${names})`)
  }
  const text = reasons.map(describe).join('; ')
  return `${status}${start}${text === '' ? '' : `: ${text}`}`
}

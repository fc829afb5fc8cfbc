import type { InvalidMetadataJson, RouteJson } from '../../../api/services.ts'
import { asObject, asObjects, asString, asStrings } from '../../../kernel/json.ts'

/** Formats the `route` of a response as lines for `cairn why` and `cairn history --at`. */
export function routeLines(value: unknown): readonly string[] {
  if (value === undefined) return []
  const { name, steps, step, isByRole, split } = asObject<RouteJson>(value)
  const list = asStrings(steps)
  const state =
    list.length === 0
      ? 'invalid, so no instance is returned'
      : `${list.join('; ')} (${
          typeof step === 'number' ? `step ${step + 1} answers` : 'no step has a healthy instance'
        })`
  const title = name === undefined ? 'Route' : `Route of ${asString(name)}`
  const note =
    isByRole === true ? '; selects by database role, so the TTL is 0 and fail-open is off' : ''
  const parts = asObjects<RouteJson['split'][number]>(split).map((part) => {
    const now = part.current === part.percent ? '' : ` (now ${Number(part.current)}%)`
    return `${asString(part.selector) || 'other instances'} ${Number(part.percent)}%${now}`
  })
  return [`${title}: ${state}${note}`, ...(parts.length > 0 ? [`Split: ${parts.join('; ')}`] : [])]
}

export function invalidMetadataLines(value: unknown): readonly string[] {
  return asObjects<InvalidMetadataJson>(value).map(({ key, message, instance, isWarning }) => {
    const owner = instance === undefined ? '' : ` of ${asString(instance)}`
    const title = isWarning === true ? 'Warning about' : 'Invalid metadata'
    return `${title} ${JSON.stringify(key)}${owner}: ${asString(message)}`
  })
}

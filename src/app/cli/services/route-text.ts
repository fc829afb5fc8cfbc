import type { InvalidMetadataJson, RouteJson } from '../../../api/services.ts'

/** Formats the `route` of a response as lines for `cairn why` and `cairn history --at`. */
export function routeLines(route: RouteJson | undefined): readonly string[] {
  if (route === undefined) return []
  const { name, steps, step, isByRole, split } = route
  const state =
    steps.length === 0
      ? 'invalid, so no instance is returned'
      : `${steps.join('; ')} (${
          typeof step === 'number' ? `step ${step + 1} answers` : 'no step has a healthy instance'
        })`
  const title = name === undefined ? 'Route' : `Route of ${name}`
  const note = isByRole ? '; selects by database role, so the TTL is 0 and fail-open is off' : ''
  const parts = split.map((part) => {
    const now = part.current === part.percent ? '' : ` (now ${part.current}%)`
    return `${part.selector || 'other instances'} ${part.percent}%${now}`
  })
  return [`${title}: ${state}${note}`, ...(parts.length > 0 ? [`Split: ${parts.join('; ')}`] : [])]
}

export function invalidMetadataLines(
  entries: readonly InvalidMetadataJson[] = [],
): readonly string[] {
  return entries.map(({ key, message, instance, isWarning }) => {
    const owner = instance === undefined ? '' : ` of ${instance}`
    const title = isWarning === true ? 'Warning about' : 'Invalid metadata'
    return `${title} ${JSON.stringify(key)}${owner}: ${message}`
  })
}

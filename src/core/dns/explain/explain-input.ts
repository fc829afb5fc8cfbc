import type { Explanation, ExplainQuery } from './explainer.ts'
import { parseNameInput } from './user-input-name.ts'

/**
 * Explains a DNS query whose name may be free-form user input, such as a URL. Tries each DNS name
 * that the input could mean, and returns the explanation for the first that exists. If none exists,
 * prefers an explanation with a "did you mean" suggestion. `zone` is the zone of service names, and
 * `canForward` is true if non-local names are forwarded.
 */
export function explainUserInput(
  query: ExplainQuery,
  zone: string,
  explain: (query: ExplainQuery) => Explanation,
  canForward = false,
): Explanation {
  if (query.isTyped !== true) return explain(query)
  const { names, type = query.type } = parseNameInput(query.name, zone)
  const misses: Explanation[] = []
  for (const name of names) {
    const explanation = explain({ ...query, name, type })
    // Instances are read lazily from the last response, so no further query may run after this one.
    if (nameExists(explanation, canForward)) return explanation
    misses.push(explanation)
  }
  const [first = explain(query)] = misses
  const best = misses.find(({ suggestion }) => suggestion !== undefined) ?? first
  const { cause, hint, suggestion, otherNamespace } = best
  // A service can be named after a real domain, whose upstream answer must still be shown.
  const mayBeDomain = canForward && suggestion?.startsWith(first.name.toLowerCase()) === true
  return mayBeDomain ? { ...first, cause, hint, suggestion, otherNamespace } : best
}

function nameExists({ location }: Explanation, canForward: boolean): boolean {
  // During warm-up every unknown name is not ready, including names that should be forwarded.
  if (location.kind === 'not_ready') return !canForward
  return location.kind !== 'elsewhere' && location.kind !== 'none' && location.kind !== 'parent'
}

import {
  matchesSelector,
  NAME_PREFIX,
  ROUTE_KEY,
  routingOf,
  SPLIT_KEY,
  type MetadataError,
  type Selectable,
  type Selector,
} from '../registry/routing.ts'
import type { ServiceSettings } from '../registry/state.ts'

/**
 * Returns a warning for each route or split with a pair that looks like the syntax of Kubernetes or
 * Prometheus and matches no instance. Such a pair is valid, because metadata may have any text.
 */
export function findSelectorWarnings(
  settings: Pick<ServiceSettings, 'metadata'>,
  instances: readonly Selectable[],
): readonly MetadataError[] {
  const { route, names } = routingOf(settings)
  const selectorsByKey: readonly (readonly [string, readonly Selector[]])[] = [
    [ROUTE_KEY, route.steps],
    [SPLIT_KEY, route.split.map(({ selector }) => selector)],
    ...Array.from(names, ([label, { steps }]) => [NAME_PREFIX + label, steps] as const),
  ]
  const isUnmatched = (pair: Selector[number]): boolean =>
    !instances.some((instance) => matchesSelector([pair], instance, undefined))
  return selectorsByKey.flatMap(([key, selectors]) => {
    const pair = selectors.flat().find((each) => looksLikeOperator(each) && isUnmatched(each))
    const rule = 'selectors have no quotes, patterns or operators other than ='
    return pair ? [{ key, message: `${pair.join('=')} matches no instance: ${rule}` }] : []
  })
}

function looksLikeOperator([key, value]: Selector[number]): boolean {
  return /^[!{"']|[!<>~^$*]$/.test(key) || /^[!~<>"']|\*|\|\|/.test(value)
}

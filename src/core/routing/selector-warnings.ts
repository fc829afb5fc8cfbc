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
import { invalid } from '../../kernel/errors.ts'

/**
 * Returns a warning for each route or split with a pair that looks like the syntax of Kubernetes or
 * Prometheus and matches no instance. Such a pair is valid, because metadata may have any text.
 */
export function findSelectorWarnings(
  settings: Pick<ServiceSettings, 'metadata'>,
  instances: readonly Selectable[],
): readonly MetadataError[] {
  const isUnmatched = (pair: Selector[number]): boolean =>
    !instances.some((instance) => matchesSelector([pair], instance, undefined))
  return listSelectors(settings).flatMap(([key, selectors]) => {
    const pair = selectors.flat().find((each) => looksLikeOperator(each) && isUnmatched(each))
    const rule = 'selectors have no quotes, patterns or operators other than ='
    return pair ? [{ key, message: `${pair.join('=')} matches no instance: ${rule}` }] : []
  })
}

/** Throws if a change adds a pair such as `version!=v2`, and no instance has the key `version!`. */
export function rejectNewNegation(
  before: Pick<ServiceSettings, 'metadata'>,
  after: Pick<ServiceSettings, 'metadata'>,
  instances: readonly Selectable[],
): void {
  for (const [key, selectors] of listSelectors(after)) {
    if (before.metadata.get(key) === after.metadata.get(key)) continue
    const pair = selectors.flat().find(([name]) => {
      return name.endsWith('!') && !instances.some(({ metadata }) => metadata.has(name))
    })
    if (pair === undefined) continue
    const problem = `selectors have no operator !=, and no instance has the key ${pair[0]}`
    throw invalid(`${key}: ${problem}; select the values that you want`)
  }
}

function listSelectors(
  settings: Pick<ServiceSettings, 'metadata'>,
): readonly (readonly [key: string, selectors: readonly Selector[]])[] {
  const { route, names } = routingOf(settings)
  return [
    [ROUTE_KEY, route.steps],
    [SPLIT_KEY, route.split.map(({ selector }) => selector)],
    ...Array.from(names, ([label, { steps }]) => [NAME_PREFIX + label, steps] as const),
  ]
}

function looksLikeOperator([key, value]: Selector[number]): boolean {
  return /^[!{"']|[!<>~^$*]$/.test(key) || /^[!~<>"']|\*|\|\|/.test(value)
}

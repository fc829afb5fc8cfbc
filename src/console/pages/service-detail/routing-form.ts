import type { InstanceJson } from '../../../api/services.ts'
import { POLICY_KEYS } from '../../../core/registry/policy-keys.ts'
import { isRoutingKey, NAME_PREFIX, ROUTE_KEY } from '../../../core/registry/routing.ts'

export const PRIMARY_ROUTE = 'role=primary'
export const MIN_HEALTHY_KEY: string = POLICY_KEYS.min_healthy.key
/** The maximum number of selectors that the form suggests. */
const SUGGESTIONS_MAX = 50

type Metadata = Readonly<Record<string, string>>
type Pair = readonly [key: string, value: string]

/** The routing metadata of a service, as the text of form fields. */
export interface RoutingForm {
  readonly route: string
  /** Selectors with their percentages. */
  readonly split: readonly Pair[]
  /** Labels with their routes. */
  readonly names: readonly Pair[]
  readonly failOpen: string
  readonly minHealthy: string
}

/** Returns true if the Nacos clients of a service with this metadata follow its routing. */
export function routesNacosClients(metadata: Metadata): boolean {
  return metadata[POLICY_KEYS.nacos_routing.key] !== 'false'
}

export function toRoutingForm(metadata: Metadata): RoutingForm {
  const parts = (metadata[POLICY_KEYS.split.key] ?? '').split(';').filter(Boolean)
  return {
    route: metadata[ROUTE_KEY] ?? '',
    split: parts.map((part) => {
      const colon = part.lastIndexOf(':')
      return colon < 0 ? [part, ''] : [part.slice(0, colon), part.slice(colon + 1)]
    }),
    names: Object.entries(metadata)
      .filter(([key]) => key.startsWith(NAME_PREFIX))
      .map(([key, route]) => [key.slice(NAME_PREFIX.length), route]),
    failOpen: metadata[POLICY_KEYS.fail_open.key] ?? '',
    minHealthy: metadata[MIN_HEALTHY_KEY] ?? '',
  }
}

/** Returns the metadata that a form stands for. Rows without a key and empty fields are omitted. */
export function routingMetadata({ route, split, names, failOpen }: RoutingForm): Metadata {
  const filled = (rows: readonly Pair[]): readonly Pair[] =>
    rows.map(([key, value]): Pair => [key.trim(), value.trim()]).filter(([key]) => key !== '')
  const parts = filled(split).map(([selector, share]) => {
    return `${selector}:${share.replace(/\s*[%％]$/, '')}`
  })
  const fields: readonly Pair[] = [
    [ROUTE_KEY, route.trim()],
    [POLICY_KEYS.split.key, parts.join(';')],
    [POLICY_KEYS.fail_open.key, failOpen],
  ]
  return Object.fromEntries([
    ...fields.filter(([, value]) => value !== ''),
    ...filled(names).map(([label, steps]) => [NAME_PREFIX + label, steps]),
  ])
}

/** Replaces the keys of a service's metadata that the form has, and keeps all other keys. */
export function withRouting(metadata: Metadata, form: RoutingForm): Metadata {
  const others = Object.entries(metadata).filter(
    ([key]) => !isRoutingKey(key) && key !== MIN_HEALTHY_KEY,
  )
  const minimum = form.minHealthy.trim().replace(/\s*[%％]$/, '%')
  if (minimum !== '') others.push([MIN_HEALTHY_KEY, minimum])
  return { ...Object.fromEntries(others), ...routingMetadata(form) }
}

/**
 * Returns the selectors that match some but not all instances. The likeliest canary comes first:
 * the version with the fewest instances, and the newer of two equally common versions.
 */
export function suggestSelectors(
  instances: readonly Pick<InstanceJson, 'cluster' | 'metadata'>[],
): readonly string[] {
  const counts = new Map<string, number>()
  for (const { cluster, metadata } of instances) {
    for (const [key, value] of Object.entries({ ...metadata, cluster })) {
      const isReserved = key === 'role' || /^(?:preserved|dns|cairn|health)\./.test(key)
      if (isReserved || value === '' || /[=,;]/.test(key + value)) continue
      counts.set(`${key}=${value}`, (counts.get(`${key}=${value}`) ?? 0) + 1)
    }
  }
  const { compare } = new Intl.Collator('en', { numeric: true })
  return [...counts]
    .filter(([, count]) => count < instances.length)
    .toSorted(([a, m], [b, n]) => rankOf(a) - rankOf(b) || m - n || compare(b, a))
    .slice(0, SUGGESTIONS_MAX)
    .map(([selector]) => selector)
}

function rankOf(selector: string): number {
  return selector.startsWith('version=') ? 0 : 1
}

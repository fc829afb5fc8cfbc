import { computed, signal } from '@preact/signals'
import { normalizeNamespaceId, PUBLIC_NAMESPACE_ID } from './namespace-id.ts'

/** The route parsed from the URL hash. Every view, including its filters, has a route. */
export interface HashRoute {
  /** The decoded path segments: `#/services/shop/cart` gives `services`, `shop` and `cart`. */
  readonly path: readonly string[]
  readonly query: URLSearchParams
}

/** Query parameters of a route. Undefined and empty values are omitted. */
export type RouteQuery = Readonly<Record<string, string | undefined>>

const hash = signal(location.hash)
addEventListener('hashchange', () => {
  hash.value = location.hash
})

export const currentRoute = computed(() => parseRoute(hash.value))

/** The ID of the selected namespace. It is never empty: a URL that names none selects `public`. */
export const namespaceId = computed(() =>
  normalizeNamespaceId(currentRoute.value.query.get('namespace')),
)

function parseRoute(text: string): HashRoute {
  const [path = '', query = ''] = text.replace(/^#\/?/, '').split('?')
  return {
    path: path.split('/').filter(Boolean).map(decode),
    query: new URLSearchParams(query),
  }
}

/** Decodes a path segment, tolerating invalid escapes in typed URLs. */
function decode(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    return part
  }
}

/** Returns the link to a view, in the current namespace unless `query` names another. */
export function linkTo(path: readonly string[], query: RouteQuery = {}): string {
  const params = new URLSearchParams()
  for (const [name, value] of Object.entries({ namespace: namespaceId.value, ...query })) {
    const isDefault = name === 'namespace' && value === PUBLIC_NAMESPACE_ID
    if (value !== undefined && value !== '' && !isDefault) params.set(name, value)
  }
  const text = params.toString()
  return `#/${path.map(encodeURIComponent).join('/')}${text === '' ? '' : `?${text}`}`
}

export function goTo(path: readonly string[], query: RouteQuery = {}): void {
  location.hash = linkTo(path, query)
}

/**
 * Returns a version of `goTo` that does nothing if the route has changed since this call. Use it to
 * navigate after an async operation, unless the user has already left the page.
 */
export function deferredGoTo(): typeof goTo {
  const { hash: startHash } = location
  return (path, query) => {
    if (location.hash === startHash) goTo(path, query)
  }
}

/** Updates the view's query parameters without adding a browser history entry. */
export function updateRouteQuery(query: RouteQuery): void {
  const { path, query: now } = currentRoute.value
  history.replaceState(history.state, '', linkTo(path, { ...Object.fromEntries(now), ...query }))
  hash.value = location.hash
}

import type { ServiceSettings } from './state.ts'

/** Returns true if a route or the split of a service selects instances by role. */
export function usesRoles({ metadata }: Pick<ServiceSettings, 'metadata'>): boolean {
  for (const [key, value] of metadata) {
    const isRoute = key === 'dns.route' || key === 'dns.split' || key.startsWith('dns.name.')
    if (isRoute && /(?:^|[;,])\s*role\s*=/.test(value)) return true
  }
  return false
}

import {
  createServiceFinder,
  type Namespace,
  type RegistryService,
  type ServiceRef,
} from '../../core/registry/state.ts'
import type { ScanQueue } from '../time/scan-queue.ts'

/** Number of instances visited per event-loop tick, at most a millisecond of work. */
const SLICE = 10_000

/**
 * Filters services by group and name; an undefined field matches all. A name like `shop@@orders`
 * specifies both.
 */
export interface ServiceNameFilter {
  readonly group: string | undefined
  readonly name: string | undefined
}

const ANY: ServiceNameFilter = { group: undefined, name: undefined }

/**
 * Calls `visit` in name order for each service that matches `filter` and passes `isVisible`. Yields
 * to the event loop periodically. The cost grows with the number of services that match `filter`,
 * not with the size of the namespace.
 */
export async function visitServices(
  scans: ScanQueue,
  namespace: Namespace | undefined,
  isVisible: ((ref: ServiceRef) => boolean) | undefined,
  visit: (service: RegistryService) => void,
  filter: ServiceNameFilter = ANY,
): Promise<void> {
  if (namespace === undefined) return
  const find = createServiceFinder(namespace)
  let visited = 0
  for (const name of matchingNames(namespace, filter)) {
    const service = find(name)
    if (service === undefined) continue
    visited += 1 + service.instances.size
    if (visited >= SLICE) {
      await scans.pause()
      visited = 0
    }
    if (isVisible?.(service.ref) !== false) visit(service)
  }
}

/**
 * Returns the sorted `GROUP@@name` keys that match a filter. Some of these services may not exist.
 */
function matchingNames(
  { names, groups }: Namespace,
  { group, name }: ServiceNameFilter,
): readonly string[] {
  if (name?.includes('@@')) return [name]
  if (name !== undefined) {
    if (group !== undefined) return [`${group}@@${name}`]
    return Array.from(groups.keys(), (groupName) => `${groupName}@@${name}`).toSorted()
  }
  if (group === undefined) return names.slice(0, names.size)
  // `A` follows `@` in ASCII, so exactly the group's names sort between these two keys.
  return names.slice(names.rankOf(`${group}@@`), names.rankOf(`${group}@A`))
}

import { listSuffixes } from './names.ts'

interface Apexes {
  has(apex: string): boolean
}

/** The zones that a member has beside the stored ones. */
export interface OtherZones {
  /** The zones of `dns.zone`. */
  readonly services: Apexes
  /** The zones of `dns.reverse_zones`. */
  readonly reverse: Apexes
  readonly files: Apexes
}

export interface NameSource {
  /**
   * `generated` is the service zone, or the apex of a reverse zone. `reverse` is any other name in
   * a generated reverse zone, and `none` a name outside all zones.
   */
  readonly kind: 'generated' | 'file' | 'stored' | 'reverse' | 'none'
  /** Empty for `none`. */
  readonly apex: string
}

/**
 * Decides which zone answers a name. The service zone contains no other zone. Otherwise the longest
 * name wins, and at one name a file precedes a stored zone, which precedes a reverse zone.
 */
export function findNameSource(
  name: string,
  stored: Apexes,
  others: OtherZones,
  ancestry: readonly string[] = listSuffixes(name),
): NameSource {
  const suffixes = [...ancestry, '.']
  const service = suffixes.find((apex) => others.services.has(apex))
  if (service !== undefined) return { kind: 'generated', apex: service }
  for (const apex of suffixes) {
    if (others.files.has(apex)) return { kind: 'file', apex }
    if (stored.has(apex)) return { kind: 'stored', apex }
    if (others.reverse.has(apex)) return { kind: apex === name ? 'generated' : 'reverse', apex }
  }
  return { kind: 'none', apex: '' }
}

/** Returns true if the source answers instead of stored records. */
export function hidesRecords({ kind }: NameSource): boolean {
  return kind === 'generated' || kind === 'file'
}

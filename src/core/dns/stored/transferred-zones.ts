import { formatName } from '../name.ts'
import type { ZoneVersion } from '../transfer/plan.ts'
import type { DnsEntry } from './storage-format.ts'
import { isComplete, RecordTree } from './record-tree.ts'
import type { ServedZone } from '../transfer/secondary-watch.ts'

/**
 * The transfer thread's copy of the stored zones. A change costs as little as on the main thread,
 * because a zone's records are listed only when a secondary asks for them.
 */
export class TransferredZones {
  readonly #tree = new RecordTree()
  readonly #versions = new Map<string, ZoneVersion>()

  /** Applies whole writes. Returns the zones that have a new serial. */
  apply(entries: readonly DnsEntry[]): readonly string[] {
    const changed = new Set<string>()
    for (const entry of entries) {
      this.#tree.apply(entry)
      if (entry.kind === 'zone') changed.add(entry.name)
    }
    for (const apex of changed) this.#versions.delete(apex)
    return [...changed].filter((apex) => this.has(apex))
  }

  get served(): readonly ServedZone[] {
    const complete = [...this.#tree.zones].filter(([, entry]) => isComplete(entry))
    return complete.map(([zone, { serial }]) => ({ zone, serial, isSigned: false }))
  }

  has(apex: string): boolean {
    return isComplete(this.#tree.zones.get(apex))
  }

  /** Returns the current version of a zone, given the `nameKey` of its apex. */
  find(key: string): ZoneVersion | undefined {
    const apex = formatName(Uint8Array.from(key, (octet) => octet.charCodeAt(0)))
    if (!this.has(apex)) return undefined
    if (!this.#versions.has(apex)) {
      const [soa, ...records] = this.#tree.listZoneRecords(apex)
      if (soa !== undefined) this.#versions.set(apex, { soa, records })
    }
    return this.#versions.get(apex)
  }
}

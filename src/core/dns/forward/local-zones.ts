import { DOMAIN_NAME_MAX } from '../name.ts'
import type { TableMemory } from '../table/memory.ts'
import { NameFinder } from '../table/name-index.ts'

/**
 * Checks whether names belong to a local zone. One instance per thread. Use it only between
 * `TableReadGuard.enter` and `leave`, because it reads the shared zone table.
 */
export class LocalZones {
  readonly #finder: NameFinder
  readonly #name = new Uint8Array(DOMAIN_NAME_MAX)
  readonly #view = new DataView(this.#name.buffer)

  constructor(memory: TableMemory) {
    this.#finder = new NameFinder(memory)
  }

  /**
   * Returns true if the lower-case name is in a local zone. Looks for the name or an ancestor in
   * the zone table, which contains at least the apex of every local zone.
   */
  has(name: Uint8Array): boolean {
    this.#name.set(name)
    for (let at = 0; ; at += 1 + (name[at] ?? 0)) {
      if (this.#finder.find(this.#view, at, name.length) !== 0) return true
      if ((name[at] ?? 0) === 0) return false
    }
  }
}

import { DOMAIN_NAME_MAX } from '../name.ts'
import { BLOCK, BLOCK_FLAG, canEnclose } from '../table/layout.ts'
import type { TableMemory } from '../table/memory.ts'
import { NameFinder } from '../table/name-index.ts'

/**
 * Checks whether names belong to a local zone. One instance per thread. Use it only between
 * `TableReadGuard.enter` and `leave`, because it reads the shared zone table.
 */
export class LocalZones {
  readonly #table: DataView
  readonly #finder: NameFinder
  readonly #name = new Uint8Array(DOMAIN_NAME_MAX)
  readonly #view = new DataView(this.#name.buffer)

  constructor(memory: TableMemory) {
    this.#table = memory.view
    this.#finder = new NameFinder(memory)
  }

  /** Returns true if a local zone, a stored record or a stored wildcard has the lower-case name. */
  has(name: Uint8Array): boolean {
    return this.#find(name, true)
  }

  /**
   * Returns true if the lower-case name is in a local zone. Looks for the name or an ancestor in
   * the zone table, which contains at least the apex of every local zone.
   */
  hasZone(name: Uint8Array): boolean {
    return this.#find(name, false)
  }

  #find(name: Uint8Array, includesLoose: boolean): boolean {
    this.#name.set(name)
    for (let at = 0; ; at += 1 + (name[at] ?? 0)) {
      const block = this.#finder.find(this.#view, at, name.length)
      if (block !== 0) {
        const flags = this.#table.getInt32(block + BLOCK.FLAGS, true)
        if ((flags & BLOCK_FLAG.LOOSE) === 0) return true
        const answers = at === 0 ? (flags & BLOCK_FLAG.WILDCARD_ONLY) === 0 : canEnclose(flags)
        if (includesLoose && answers) return true
      }
      if ((name[at] ?? 0) === 0) return false
    }
  }
}

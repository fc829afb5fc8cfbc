/**
 * Estimates the memory of an import while its files are read, so that it ends before it takes that
 * memory. The resident size would not do: it includes garbage, and so varies between two tries.
 * The costs are bytes of peak resident memory, fitted to imports of hosts files and zone files.
 */
import { CairnError } from '../../../kernel/errors.ts'
import type { ImportedRecord } from './imported-file.ts'
import { parentOf, reverseNameOf, shortNameOf } from './names.ts'
import { lengthOf, type RecordTree } from './record-tree.ts'
import { findSet } from './storage-format.ts'

const MIB = 2 ** 20
const PROGRAM_BYTES = 170 * MIB
/** The room that records have even on a server whose memory is fully used. */
const ROOM_MIN = 16 * MIB
/** An import of a few hundred records is always accepted, like a single change. */
const SMALL_IMPORT_BYTES = MIB
/** As with the defaults of other limits, a lower `server.memory` has no further effect. */
const SETTING_MIN = 512 * MIB
/** What stays: for each name, ancestors included, for each record, and for each character. */
const RETAINED = { name: 450, record: 300, character: 4 } as const
/** What the import needs while it runs: per character, per record read, and per changed name. */
const TEMPORARY = { character: 4, record: 700, name: 600 } as const
/** The transfer thread has a second tree, but no second table. */
const TRANSFER_FACTOR = 1.7
/** The registry's estimate counts neither garbage nor the DNS table. */
const REGISTRY_FACTOR = 2

export interface ImportMemory {
  /** The setting `server.memory`. */
  readonly serverBytes: number
  /** The memory of the host or the cgroup. */
  readonly memoryBytes?: number | undefined
  readonly heapBytes?: number | undefined
}

export class ImportBudget {
  readonly #tree: RecordTree
  /** An import that adds no name may exceed the setting, as the stored records may. */
  readonly #room: Readonly<Record<'growing' | 'repeated', number>>
  readonly #copies: number
  readonly #newNames = new Set<string>()
  #retainedBytes: number
  #temporaryBytes = 0
  #recordCount = 0

  constructor(
    tree: RecordTree,
    memory: ImportMemory,
    registryBytes: number,
    hasTransfers: boolean,
  ) {
    const { serverBytes, memoryBytes = serverBytes, heapBytes = Infinity } = memory
    const roomIn = (bytes: number): number =>
      Math.max(
        Math.min(bytes - PROGRAM_BYTES, heapBytes) - registryBytes * REGISTRY_FACTOR,
        ROOM_MIN,
      )
    const allowed = Math.max(serverBytes, Math.min(memoryBytes, SETTING_MIN))
    this.#tree = tree
    this.#room = { growing: roomIn(allowed), repeated: roomIn(Math.max(allowed, memoryBytes)) }
    this.#copies = hasTransfers ? TRANSFER_FACTOR : 1
    this.#retainedBytes =
      tree.nodes.size * RETAINED.name +
      tree.recordCount * RETAINED.record +
      tree.length * RETAINED.character
  }

  addText(length: number): void {
    this.#temporaryBytes += length * TEMPORARY.character
    this.#check()
  }

  addRecord({ name, type, ttl, value, note, isReverse, hasShortName }: ImportedRecord): void {
    this.#temporaryBytes += TEMPORARY.record + (name.length + value.length) * TEMPORARY.character
    const stored = findSet(this.#tree.nodes.get(name)?.entry?.sets, type)
    const names = [name]
    if (isReverse === true) names.push(reverseNameOf(value))
    if (hasShortName === true) names.push(shortNameOf(name))
    for (const each of names) this.#addName(each)
    const isStored = stored?.values.includes(value) === true
    if (!isStored || stored.ttl !== ttl) this.#temporaryBytes += names.length * TEMPORARY.name
    if (!isStored) {
      this.#retainedBytes +=
        RETAINED.record +
        lengthOf(name, [{ type, ttl, values: [value], note }]) * RETAINED.character
    }
    this.#check()
    this.#recordCount++
  }

  /** Each missing ancestor is a name too. The PTR of an IPv6 address can have dozens. */
  #addName(name: string | undefined): void {
    if (name === undefined || this.#tree.nodes.has(name) || this.#newNames.has(name)) return
    this.#newNames.add(name)
    this.#retainedBytes += RETAINED.name
    this.#addName(parentOf(name))
  }

  #check(): void {
    const room = this.#room[this.#newNames.size === 0 ? 'repeated' : 'growing']
    if (
      this.#temporaryBytes <=
      Math.max(room - this.#retainedBytes * this.#copies, SMALL_IMPORT_BYTES)
    )
      return
    throw new CairnError(
      'too_large',
      `the server's memory (server.memory) suffices for only about ${this.#recordCount} of these ` +
        'records, so nothing was imported; add memory, or see "Sizing" in the manual',
    )
  }
}

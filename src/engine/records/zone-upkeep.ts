import type { ZoneTable } from '../../core/dns/compile/zone-table.ts'
import { RecordDraft } from '../../core/dns/stored/draft.ts'
import { DNS_PREFIX } from '../../core/dns/stored/storage-format.ts'
import { refreshZone } from '../../core/dns/stored/zone-plan.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { RecordStore } from './record-store.ts'

const RETRY_MS = millis(5_000)
/** Leaves room for the serials of the zones above the last one. */
const ENTRIES_MAX = CHANGES_PER_WRITE_MAX - 20

interface ZoneUpkeepDeps {
  readonly store: RecordStore
  readonly durable: Pick<StoreClient, 'write'>
  readonly clock: Pick<EngineClock, 'after'>
  readonly zoneTable?: ZoneTable | undefined
}

/**
 * Stores new generated NS records, and serials above those of zone files. Only a change on this
 * member starts a round, never another member's correction, so members that disagree for a while
 * do not keep overwriting each other.
 */
export class ZoneUpkeep implements Disposable {
  readonly #deps: ZoneUpkeepDeps
  #knowsMembers = false
  #timer: Disposable | undefined
  #isStopped = false

  constructor(deps: ZoneUpkeepDeps) {
    this.#deps = deps
    deps.store.onZones = () => this.#schedule(0)
    if (deps.zoneTable === undefined) return
    deps.zoneTable.onMembers = () => {
      this.#knowsMembers = true
      this.#schedule(0)
    }
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#timer?.[Symbol.dispose]()
  }

  #schedule(delayMs: number): void {
    const { store, clock } = this.#deps
    if (this.#isStopped || !this.#knowsMembers || store.tree.zones.size === 0) return
    this.#timer?.[Symbol.dispose]()
    this.#timer = clock.after(millis(delayMs), () => void this.#run())
  }

  async #run(): Promise<void> {
    if (this.#plan().isEmpty) return
    try {
      await this.#deps.durable.write(INTERNAL_WRITE, () => {
        const draft = this.#plan()
        const changes = draft.isEmpty ? [] : draft.toEntries(undefined)
        return { changes, outcome: undefined, guardedPrefix: DNS_PREFIX }
      })
      if (2 * this.#deps.store.tree.zones.size >= ENTRIES_MAX) this.#schedule(RETRY_MS)
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this.#schedule(RETRY_MS)
    }
  }

  #plan(): RecordDraft {
    const { tree, zoneContext } = this.#deps.store
    const draft = new RecordDraft(tree)
    for (const apex of tree.zones.keys()) {
      if (draft.entryCount < ENTRIES_MAX) refreshZone(draft, apex, zoneContext)
    }
    return draft
  }
}

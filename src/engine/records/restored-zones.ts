import { RecordDraft } from '../../core/dns/stored/draft.ts'
import { isComplete } from '../../core/dns/stored/record-tree.ts'
import { overtakeSecondaries } from '../../core/dns/stored/restored-serials.ts'
import { DNS_PREFIX } from '../../core/dns/stored/storage-format.ts'
import { CHANGES_PER_WRITE_MAX } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock, EnginePorts } from '../ports.ts'
import { INTERNAL_WRITE, type StoreClient } from '../store/store-client.ts'
import type { RecordStore } from './record-store.ts'

/** As often as the secondaries' serials can be reported. */
const INTERVAL_MS = millis(1_000)

export interface RestoredZonesDeps extends Pick<EnginePorts, 'listSecondaries' | 'secondaryCount'> {
  readonly store: Pick<RecordStore, 'tree'>
  readonly durable: Pick<StoreClient, 'write'>
  readonly clock: Pick<EngineClock, 'every'>
}

/**
 * Raises the serial of each restored zone above those of its secondaries, as they respond.
 * `core/dns/stored/restored-serials.ts` explains why. Every member does this, and the zone's stored
 * entry keeps two members from overtaking the same secondary.
 */
export class RestoredZones implements Disposable {
  readonly #deps: RestoredZonesDeps
  readonly #ticker: Disposable | undefined
  #isWriting = false

  constructor(deps: RestoredZonesDeps) {
    this.#deps = deps
    if ((deps.secondaryCount ?? 0) > 0)
      this.#ticker = deps.clock.every(INTERVAL_MS, () => void this.#run())
  }

  [Symbol.dispose](): void {
    this.#ticker?.[Symbol.dispose]()
  }

  async #run(): Promise<void> {
    if (this.#isWriting || this.#plan().isEmpty) return
    this.#isWriting = true
    try {
      await this.#deps.durable.write(INTERNAL_WRITE, () => {
        const draft = this.#plan()
        const changes = draft.isEmpty ? [] : draft.toEntries(undefined)
        return { changes, outcome: undefined, guardedPrefix: DNS_PREFIX }
      })
    } catch (error) {
      // While the store takes no writes, each tick tries again.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isWriting = false
    }
  }

  /** Plans as many zones as fit into one write. The next tick plans the rest. */
  #plan(): RecordDraft {
    const { store, listSecondaries, secondaryCount = 0 } = this.#deps
    const draft = new RecordDraft(store.tree)
    const marked = [...store.tree.zones].filter(([, zone]) => zone.overtaken !== undefined)
    if (marked.length === 0) return draft
    const reports = Map.groupBy(listSecondaries?.() ?? [], ({ zone }) => zone)
    for (const [apex, zone] of marked) {
      if (!isComplete(zone) || draft.entryCount >= CHANGES_PER_WRITE_MAX) continue
      const raised = overtakeSecondaries(zone, reports.get(apex) ?? [], secondaryCount)
      if (raised !== undefined) draft.putZone(apex, raised)
    }
    return draft
  }
}

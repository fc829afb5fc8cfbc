import type { Rng } from '../../../kernel/rng.ts'
import { LOCALITY_SCOPE, type SectionSelection } from './selection.ts'
import { hasCnames } from './cnames.ts'
import { findSection } from './sections.ts'
import { LOCALITY, SECTION, SECTION_FLAG, SERVICE } from '../table/layout.ts'
import type { ClientLocator } from '../locality/client-locality.ts'
import { OVERPROVISIONING } from '../../routing/candidates.ts'

/** Decides whether an answer comes from the client's own cluster or from all clusters. */
export class LocalityPolicy {
  /** False if no mapping from client networks to clusters is configured. */
  readonly isActive: boolean
  readonly #table: DataView
  readonly #locator: ClientLocator
  readonly #rng: Rng
  readonly #choice: SectionSelection
  /**
   * Random number that decides whether a partly healthy local cluster serves this query (`spill`
   * mode). Drawn once per query so that all parts of a response agree. −1 until drawn.
   */
  #random = -1

  constructor(table: DataView, locator: ClientLocator, rng: Rng, choice: SectionSelection) {
    this.#table = table
    this.#locator = locator
    this.isActive = locator.isActive
    this.#rng = rng
    this.#choice = choice
  }

  /** Clears the state for a new query. */
  reset(): void {
    this.#random = -1
  }

  /**
   * Decides whether the service at table offset `block` answers from the client's own cluster or
   * from all clusters, and stores the result in `#choice`. `countField` identifies the query type,
   * for example `SECTION.A_COUNT` for A.
   */
  decide(block: number, countField: number): void {
    const choice = this.#choice
    const mode = this.#table.getInt32(block + SERVICE.LOCALITY, true)
    if (mode === LOCALITY.OFF) return
    choice.cluster = this.#locator.locate()
    const label = this.#locator.labels[choice.cluster]
    if (label === undefined) return
    choice.local = findSection(this.#table, block, label, 0, label.length)
    const section = block + SERVICE.SECTIONS + choice.local * SECTION.SIZE
    if (mode === LOCALITY.ONLY) {
      choice.localShare = 1
      const hasRecords = choice.local >= 0 && this.#hasRecords(section, countField, true)
      choice.scope = hasRecords ? LOCALITY_SCOPE.LOCAL : LOCALITY_SCOPE.NONE
      choice.section = hasRecords ? section : 0
      return
    }
    // A mixed service without `dns.cname` prefers remote addresses to a local host name.
    const mayUseCname = hasCnames(this.#table, block + SERVICE.SECTIONS)
    const hasRecords = choice.local >= 0 && this.#hasRecords(section, countField, mayUseCname)
    choice.localShare = hasRecords ? this.#shareOf(section, mode === LOCALITY.SPILL) : 0
    // An SRV answer expresses a partial share in its weights. If its priorities were drawn, every
    // proxy's list would change from one answer to the next.
    const isSrv = countField === SECTION.SRV_COUNT
    const useLocal = choice.localShare > 0 && (isSrv || this.#draws(choice.localShare))
    choice.scope = useLocal ? LOCALITY_SCOPE.LOCAL : LOCALITY_SCOPE.BEYOND
    // SRV answers keep all clusters and prefer the local one by priority.
    if (useLocal && !isSrv) choice.section = section
  }

  /** Returns true if the cluster has records of the queried type, or a CNAME in their place. */
  #hasRecords(section: number, countField: number, mayUseCname: boolean): boolean {
    const table = this.#table
    if (table.getInt32(section + countField, true) > 0) return true
    if (!mayUseCname || !hasCnames(table, section)) return false
    return table.getInt32(section + SECTION.A_COUNT, true) === 0
  }

  /**
   * Returns the fraction of queries that the cluster serves: none at or below its protect
   * threshold, and otherwise all. If `maySpill`, a partly healthy cluster serves a fraction that is
   * proportional to its healthy weight.
   */
  #shareOf(section: number, maySpill: boolean): number {
    const table = this.#table
    if (table.getInt32(section + SECTION.FLAGS, true) & SECTION_FLAG.PROTECTED) return 0
    if (!maySpill) return 1
    return Math.min(1, table.getFloat64(section + SECTION.CAPACITY, true) * OVERPROVISIONING)
  }

  /** Returns true with the probability `share`. */
  #draws(share: number): boolean {
    if (share >= 1) return true
    if (this.#random < 0) this.#random = this.#rng.f64()
    return this.#random < share
  }
}

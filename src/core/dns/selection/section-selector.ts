import { decodeLabel, encodeLabel } from '../labels.ts'
import type { LocalityPolicy } from './locality-policy.ts'
import { latin1 } from '../name.ts'
import { TYPE } from '../protocol.ts'
import { SECTION, SERVICE, askedSectionOffset } from '../table/layout.ts'
import { LOCALITY_SCOPE, type SectionSelection } from './selection.ts'
import { hasCnames } from './cnames.ts'
import { findSection } from './sections.ts'
import type { Selectors } from './selectors.ts'

const UTF8 = new TextEncoder()

/**
 * Selects whether a query is answered from all of a service's instances or from one cluster. Each
 * such set is precompiled and called a section. A `_c-NAME` or `_all` label in the query name
 * decides. Without one, the client's network decides.
 */
export class SectionSelector {
  readonly choice: SectionSelection
  readonly #table: DataView
  readonly #selectors: Selectors
  readonly #locality: LocalityPolicy
  /**
   * The lower-case wire name that was looked up. The offsets in `Selectors` refer to this buffer.
   */
  readonly #key: Uint8Array

  constructor(
    table: DataView,
    selectors: Selectors,
    key: Uint8Array,
    locality: LocalityPolicy,
    choice: SectionSelection,
  ) {
    this.#table = table
    this.#selectors = selectors
    this.#key = key
    this.#locality = locality
    this.choice = choice
  }

  /**
   * Selects the instances that answer a query of this record type, and stores the result in
   * `choice`. `block` is the service's offset in the DNS table. Sets `choice.section` to 0 if no
   * instances can answer.
   */
  choose(block: number, type: number): void {
    const { choice } = this
    choice.block = block
    choice.scope = LOCALITY_SCOPE.ANY
    choice.section = block + SERVICE.SECTIONS
    if (this.#selectors.clusterLength > 0) {
      this.#selectCluster(block)
      return
    }
    // `_all` ignores locality, because the client makes its own choice.
    if (this.#selectors.answers < 0) {
      choice.section += this.#table.getInt32(block + SERVICE.ALL, true) * SECTION.SIZE
    } else if (this.#locality.isActive) this.#localize(block, type)
  }

  #localize(block: number, type: number): void {
    if (type === TYPE.A) this.#locality.decide(block, SECTION.A_COUNT)
    else if (type === TYPE.AAAA) this.#locality.decide(block, SECTION.AAAA_COUNT)
    else if (type === TYPE.SRV) this.#locality.decide(block, SECTION.SRV_COUNT)
    else if (type === TYPE.CNAME && hasCnames(this.#table, block + SERVICE.SECTIONS)) {
      this.#locality.decide(block, SECTION.A_COUNT)
    }
  }

  /**
   * Selects the instances of the cluster named by the query's `_c-` label, or none if there is no
   * such cluster.
   */
  #selectCluster(block: number): void {
    const { choice } = this
    choice.selected = this.#findCluster(block)
    choice.section =
      choice.selected < 0 ? 0 : askedSectionOffset(this.#table, block, choice.selected)
  }

  /** Returns the section index of the cluster named by the selector, or −1. */
  #findCluster(block: number): number {
    const { clusterAt, clusterLength } = this.#selectors
    const index = findSection(this.#table, block, this.#key, clusterAt, clusterLength)
    if (index >= 0) return index
    // Try the canonical form, such as `a_b` for `a--5fb`. This rare path may allocate.
    const requested = latin1(this.#key.subarray(clusterAt, clusterAt + clusterLength))
    const label = UTF8.encode(encodeLabel(decodeLabel(requested), 'cluster'))
    return findSection(this.#table, block, label, 0, label.length)
  }
}

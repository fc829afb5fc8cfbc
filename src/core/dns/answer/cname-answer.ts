import type { Rng } from '../../../kernel/rng.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import { TYPE } from '../protocol.ts'
import { cnameSetOf, countCnames } from '../selection/cnames.ts'
import type { SectionSelection } from '../selection/selection.ts'
import type { Selectors } from '../selection/selectors.ts'
import type { WeightedSampler } from '../selection/weighted-sampler.ts'
import { CNAME_SET, SECTION } from '../table/layout.ts'

/** Size of a record excluding RDATA. */
const RECORD_OVERHEAD = 12
/**
 * A resolver that has cached a CNAME follows it for every type, so any other TTL would hide the
 * service's SRV and TXT records (RFC 1034 §3.6.2).
 */
const TTL = 0

export interface CnameAnswerDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly sampler: WeightedSampler
  readonly selectors: Selectors
  readonly rng: Rng
}

/** Writes the CNAME to an instance that is registered by host name. Allocation-free. */
export class CnameAnswer {
  readonly #deps: CnameAnswerDeps

  constructor(deps: CnameAnswerDeps) {
    this.#deps = deps
  }

  /**
   * Draws by weight among the selected section's host names and its addresses of `type`. If a host
   * name wins, writes the CNAME and returns the message offset of its target, or sets TC and
   * returns 0. Returns −1 if the answer has no CNAME.
   */
  write(choice: SectionSelection, type: number, owner: number): number {
    const { table, message, sampler, selectors, rng } = this.#deps
    const size = countCnames(table, choice, type, selectors)
    if (size === 0) return -1
    const sums = cnameSetOf(table, choice.block, choice.section) + CNAME_SET.TABLE
    const weight = table.getFloat64(sums + (size - 1) * 8, true)
    if (rng.f64() * (weight + this.#addressWeight(choice, type)) > weight) return -1
    sampler.pick(table, sums, size, 1)
    const name = choice.block + table.getInt32(sums + size * 8 + (sampler.picked[0] ?? 0) * 4, true)
    const length = table.getUint16(name)
    if (RECORD_OVERHEAD + length > message.freeBytes) {
      message.isTruncated = true
      return 0
    }
    message.beginRecord(owner, TYPE.CNAME, TTL, length)
    const target = message.at
    message.copy(table, name + 2, length)
    message.answers++
    return target
  }

  #addressWeight({ block, section }: SectionSelection, type: number): number {
    const { table } = this.#deps
    const isV6 = type === TYPE.AAAA
    const size = table.getInt32(section + (isV6 ? SECTION.AAAA_COUNT : SECTION.A_COUNT), true)
    const sums = table.getInt32(section + (isV6 ? SECTION.AAAA_TABLE : SECTION.A_TABLE), true)
    return size === 0 ? 0 : table.getFloat64(block + sums + (size - 1) * 8, true)
  }
}

/**
 * Weights the SRV records for a client that prefers its own cluster, so that the records of the
 * best priority have the shares that the client's address queries would give them.
 *
 * The compiled weights are those of the whole service. They are right for such a client too, except
 * in three cases:
 *
 * - **A split.** A canary with 5% of the whole service may have 20% of one cluster's weight. The
 *   percentages are therefore applied again within each priority. Each priority keeps its total,
 *   so a client that ignores priorities, as HAProxy does, sends each site as much as before.
 * - **The protect threshold of the whole service** adds unhealthy instances, although the client's
 *   cluster is healthy enough without them. They get the lower priority.
 * - **`spill`** sends a fraction of the address queries to all clusters. All records then get one
 *   priority, and each weight is the average of the instance's local and overall share.
 *
 * The weights are computed for each query, in time proportional to the number of records. Compiling
 * them would take a copy of all records for each cluster.
 */
import { srvWeight, unequalSrvScale } from '../table/srv-weights.ts'
import { SECTION, SECTION_FLAG, SRV } from '../table/layout.ts'
import type { SectionSelection } from './selection.ts'
import { SAMPLE_ENTRIES_MAX, type WeightedSampler } from './weighted-sampler.ts'

/** Weights that differ by less than this fraction differ only by rounding errors. */
const EQUAL_TOLERANCE = 1e-6
/** `SRV.PART` has 16 bits. */
const PARTS_MAX = 1 << 16

/** The sums of the compiled weights of some records. */
class PartSums {
  total = 0
  /** Only the first `partCount` entries can be above 0. */
  readonly byPart = new Float64Array(PARTS_MAX)
  partCount = 0

  clear(): void {
    this.byPart.fill(0, 0, this.partCount)
    this.total = this.partCount = 0
  }

  add(part: number, weight: number): void {
    this.total += weight
    this.byPart[part] = this.of(part) + weight
    this.partCount = Math.max(this.partCount, part + 1)
  }

  of(part: number): number {
    return this.byPart[part] ?? 0
  }
}

/** One instance per thread. Allocates only on construction. */
export class SiteWeights {
  readonly #table: DataView
  readonly #sampler: WeightedSampler
  readonly #choice: SectionSelection
  /** The healthy instances of the client's cluster. */
  readonly #local = new PartSums()
  readonly #others = new PartSums()
  /** The weight of each record, by its index in the SRV table. */
  readonly #weights = new Float64Array(SAMPLE_ENTRIES_MAX)
  /** The indexes of one priority's records, and the running totals of their weights. */
  readonly #members = new Int32Array(SAMPLE_ENTRIES_MAX)
  readonly #memberSums = new DataView(new ArrayBuffer(SAMPLE_ENTRIES_MAX * 8))
  /** The table offset of the current SRV table, and its number of records. */
  #weightSums = 0
  #size = 0
  #scale = 1

  constructor(table: DataView, sampler: WeightedSampler, choice: SectionSelection) {
    this.#table = table
    this.#sampler = sampler
    this.#choice = choice
  }

  /** Returns true if one of the three cases applies to the current query. */
  areNeeded(): boolean {
    const { section, localShare } = this.#choice
    const flags = this.#table.getInt32(section + SECTION.FLAGS, true)
    return localShare < 1 || (flags & (SECTION_FLAG.SPLIT | SECTION_FLAG.PROTECTED)) !== 0
  }

  /**
   * Computes the weights of the SRV table at `weightSums`, and stores the indexes of `desired`
   * records in `picked`: by priority, and then in weighted random order. Returns the number of
   * picks that have the best priority.
   */
  pick(weightSums: number, size: number, desired: number, picked: Int32Array): number {
    this.#weightSums = weightSums
    this.#size = size
    this.#sumParts()
    this.#reweight()
    this.#chooseScale()
    if (this.#choice.localShare < 1) return this.#pickAmong('all', desired, picked, 0)
    const localCount = this.#pickAmong('local', desired, picked, 0)
    this.#pickAmong('others', desired - localCount, picked, localCount)
    return localCount
  }

  /** Returns the SRV weight of a record of the last `pick`. */
  srvWeightOf(index: number): number {
    return srvWeight(this.#weights[index] ?? 0, this.#scale)
  }

  #sumParts(): void {
    this.#local.clear()
    this.#others.clear()
    let before = 0
    for (let i = 0; i < this.#size; i++) {
      const sum = this.#table.getFloat64(this.#weightSums + i * 8, true)
      const side = this.#isLocal(i) ? this.#local : this.#others
      side.add(this.#partOf(i), sum - before)
      this.#weights[i] = sum - before
      before = sum
    }
  }

  #reweight(): void {
    const { localShare } = this.#choice
    const total = this.#local.total + this.#others.total
    const localClaim = this.#claimOf(this.#local)
    const othersClaim = this.#claimOf(this.#others)
    for (let i = 0; i < this.#size; i++) {
      const compiled = this.#weights[i] ?? 0
      if (compiled === 0) continue
      const part = this.#partOf(i)
      const isLocal = this.#isLocal(i)
      const side = isLocal ? this.#local : this.#others
      const partShare = this.#wholeOf(part) / (isLocal ? localClaim : othersClaim)
      const shareOfSide = (partShare * compiled) / side.of(part)
      this.#weights[i] =
        localShare < 1
          ? localShare * (isLocal ? shareOfSide * total : 0) + (1 - localShare) * compiled
          : shareOfSide * side.total
    }
  }

  /** Returns a part's weight in the whole service, which is proportional to its percentage. */
  #wholeOf(part: number): number {
    return this.#local.of(part) + this.#others.of(part)
  }

  /** Sums `#wholeOf` for the parts that have an instance on one side. They divide its traffic. */
  #claimOf(side: PartSums): number {
    let claim = 0
    for (let part = 0; part < side.partCount; part++) {
      if (side.of(part) > 0) claim += this.#wholeOf(part)
    }
    return claim
  }

  #chooseScale(): void {
    let min = Infinity
    let max = 0
    for (let i = 0; i < this.#size; i++) {
      min = Math.min(min, this.#weights[i] ?? 0)
      max = Math.max(max, this.#weights[i] ?? 0)
    }
    this.#scale = max - min <= max * EQUAL_TOLERANCE ? 1 / max : unequalSrvScale(max)
  }

  /** Picks up to `count` records of one side, into `picked` from `at` on. Returns their number. */
  #pickAmong(
    side: 'all' | 'local' | 'others',
    count: number,
    picked: Int32Array,
    at: number,
  ): number {
    let size = 0
    let sum = 0
    for (let i = 0; i < this.#size; i++) {
      if (side !== 'all' && this.#isLocal(i) !== (side === 'local')) continue
      sum += this.#weights[i] ?? 0
      this.#memberSums.setFloat64(size * 8, sum, true)
      this.#members[size++] = i
    }
    const picks = this.#sampler.pick(this.#memberSums, 0, size, count)
    for (let i = 0; i < picks; i++)
      picked[at + i] = this.#members[this.#sampler.picked[i] ?? 0] ?? 0
    return picks
  }

  #isLocal(index: number): boolean {
    const record = this.#recordAt(index)
    const isInCluster = this.#table.getInt32(record + SRV.SECTION, true) === this.#choice.local
    return isInCluster && this.#table.getUint8(record + SRV.IS_UNHEALTHY) === 0
  }

  #partOf(index: number): number {
    return this.#table.getUint16(this.#recordAt(index) + SRV.PART)
  }

  #recordAt(index: number): number {
    const offsets = this.#weightSums + this.#size * 8
    return this.#choice.block + this.#table.getInt32(offsets + index * 4, true)
  }
}

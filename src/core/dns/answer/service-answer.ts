import type { Rng } from '../../../kernel/rng.ts'
import type { WhyAnswer } from '../why-record/why-answer.ts'
import { EDE, TYPE } from '../protocol.ts'
import { SECTION, SECTION_FLAG, SERVICE, SRV, SRV_SET } from '../table/layout.ts'
import type { AddressPicker } from '../selection/address-picker.ts'
import { LOCALITY_SCOPE, type SectionSelection } from '../selection/selection.ts'
import type { SectionSelector } from '../selection/section-selector.ts'
import { POINTER_FLAG, POINTER_MAX, type MessageWriter } from '../message/message-writer.ts'
import { SAMPLE_ENTRIES_MAX, type WeightedSampler } from '../selection/weighted-sampler.ts'
import { findSrvGroup, isFilteredByToken } from '../selection/sections.ts'
import { SiteWeights } from '../selection/site-weights.ts'
import type { Selectors } from '../selection/selectors.ts'
import { hasCnames } from '../selection/cnames.ts'
import { CnameAnswer } from './cname-answer.ts'
import { MongoAnswer } from './mongodb-answer.ts'

/** Size of a record excluding RDATA: owner pointer, type, class, TTL and RDLENGTH. */
const RECORD_OVERHEAD = 12
/** Minimum size of an SRV record: the fixed fields and a target of one short label. */
const SRV_BYTES_MIN: number = RECORD_OVERHEAD + 6 + 3
/** SRV priority of instances outside the client's cluster. Local instances have priority 0. */
const REMOTE_PRIORITY = 10
/** Offset of the priority field within an SRV record. */
const PRIORITY_OFFSET = RECORD_OVERHEAD
const WEIGHT_OFFSET = PRIORITY_OFFSET + 2

export interface ServiceAnswerDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly sampler: WeightedSampler
  readonly selectors: Selectors
  readonly picker: AddressPicker
  readonly chooser: SectionSelector
  readonly why: WhyAnswer
  readonly rng: Rng
  /**
   * Buffer that holds the looked-up name in lower-case wire format. `selectors` locates prefix
   * labels such as `_http._tcp` by their offsets in this buffer.
   */
  readonly key: Uint8Array
  /**
   * Decides the answer to an SRV query with a protocol, such as `_http._tcp.service`, when no
   * instance declares any protocol. If true, the answer is empty. If false, it lists all instances.
   */
  readonly strictSrv: boolean
}

/**
 * Writes a service's A, AAAA, CNAME, SRV and TXT records from its precompiled data in the shared
 * zone table. One instance per thread, allocation-free.
 */
export class ServiceAnswer {
  /** The EDE code that explains the last answer, or `EDE.NONE`. */
  ede: number = EDE.NONE
  /** Message offset of the target of the CNAME in the last answer, or 0 if it has none. */
  cnameTarget = 0
  readonly #deps: ServiceAnswerDeps
  readonly #cnames: CnameAnswer
  readonly #mongo: MongoAnswer
  readonly #hostGenerations = new Int32Array(SAMPLE_ENTRIES_MAX)
  /** Indexes of the picked SRV records, with those of the client's cluster first. */
  readonly #ranked = new Int32Array(SAMPLE_ENTRIES_MAX)
  readonly #choice: SectionSelection
  readonly #siteWeights: SiteWeights
  #generation = 0

  constructor(deps: ServiceAnswerDeps) {
    this.#deps = deps
    this.#cnames = new CnameAnswer(deps)
    this.#mongo = new MongoAnswer(deps)
    this.#choice = deps.chooser.choice
    this.#siteWeights = new SiteWeights(deps.table, deps.sampler, this.#choice)
  }

  /** True if the last answer, even an empty one, was chosen for the client's own cluster. */
  get isLocal(): boolean {
    const { scope } = this.#choice
    return scope === LOCALITY_SCOPE.LOCAL || scope === LOCALITY_SCOPE.NONE
  }

  /**
   * Writes the service's records of `type`, owned by the name at message offset `owner`. Returns
   * false if there are none.
   */
  write(block: number, type: number, owner: number): boolean {
    this.ede = EDE.NONE
    this.cnameTarget = 0
    const { table, selectors, chooser, why } = this.#deps
    if (selectors.isWhy) return type === TYPE.TXT && why.write(block, owner)
    chooser.choose(block, type)
    const { section } = this.#choice
    if (section === 0) {
      if (this.#choice.scope === LOCALITY_SCOPE.NONE) this.ede = EDE.NO_LOCAL
      return false
    }
    if (type === TYPE.SRV) return this.#writeSrvs(block, section, owner)
    // `_http._tcp.service` owns SRV records and nothing else.
    if (selectors.tokenLength > 0) return false
    if (hasCnames(table, section) && this.#writeCname(section, type, owner)) return true
    if (type === TYPE.A) return this.#writeAddresses(block, section, owner, 4)
    if (type === TYPE.AAAA) return this.#writeAddresses(block, section, owner, 16)
    return type === TYPE.TXT && this.#writeTxt(block, owner)
  }

  /**
   * Returns true if an empty answer for `type` could change once more instances register. Returns
   * false if, for example, an AAAA answer is empty only because the existing instances use IPv4.
   */
  mayLackInstances(type: number): boolean {
    if (type === TYPE.SRV) return true
    const { section } = this.#choice
    const isEmpty =
      section === 0 || this.#deps.table.getInt32(section + SECTION.SRV_COUNT, true) === 0
    return isEmpty && (type === TYPE.A || type === TYPE.AAAA)
  }

  /** Writes a CNAME and returns true if the weighted draw picks an instance with a host name. */
  #writeCname(section: number, type: number, owner: number): boolean {
    const target = this.#cnames.write(this.#choice, type, owner)
    if (target < 0) return false
    this.cnameTarget = target
    this.#setEde(this.#deps.table.getInt32(section + SECTION.FLAGS, true))
    return true
  }

  #writeAddresses(block: number, section: number, owner: number, octets: 4 | 16): boolean {
    const { table, message, picker } = this.#deps
    if (picker.open(block, section, octets) === 0) return false
    const capacity = Math.max(0, Math.floor(message.freeBytes / (RECORD_OVERHEAD + octets)))
    const picks = picker.pick(capacity)
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    for (let i = 0; i < picks; i++) {
      message.beginRecord(owner, octets === 4 ? TYPE.A : TYPE.AAAA, ttl, octets)
      message.copy(table, picker.pickedAt(i), octets)
    }
    message.answers += picks
    if (picker.isTruncated) message.isTruncated = true
    this.#setEde(table.getInt32(section + SECTION.FLAGS, true))
    return true
  }

  #writeTxt(block: number, owner: number): boolean {
    if (this.#mongo.appliesTo(block)) return this.#mongo.writeOptions(block, owner)
    const { table, message } = this.#deps
    const bytes = table.getInt32(block + SERVICE.TXT_BYTES, true)
    if (bytes > message.freeBytes) {
      message.isTruncated = true
      return true
    }
    message.u16(POINTER_FLAG | owner)
    message.copy(table, block + table.getInt32(block + SERVICE.TXT_OFFSET, true) + 2, bytes - 2)
    message.answers++
    return true
  }

  #writeSrvs(block: number, section: number, owner: number): boolean {
    const { table, message, sampler, selectors } = this.#deps
    const set = this.#srvSet(block, section)
    const size = set === 0 ? 0 : table.getInt32(set + SRV_SET.COUNT, true)
    if (size === 0) return false
    const weightSums = block + table.getInt32(set + SRV_SET.TABLE, true)
    const offsets = weightSums + size * 8
    // Pick one more than fits, so that the overflow sets TC.
    const capacity = Math.floor(message.freeBytes / SRV_BYTES_MIN) + 1
    const desired = Math.min(selectors.answers === 1 ? 1 : size, capacity)
    const isRanked = this.#choice.scope === LOCALITY_SCOPE.LOCAL && this.#choice.local > 0
    const isReweighted = isRanked && this.#siteWeights.areNeeded()
    const picked = isRanked ? this.#ranked : sampler.picked
    let localCount = desired
    if (isReweighted) localCount = this.#siteWeights.pick(weightSums, size, desired, picked)
    else if (isRanked) localCount = this.#pickLocalFirst(block, weightSums, size, desired)
    else sampler.pick(table, weightSums, size, desired)
    const start = message.at
    const isSeedList = this.#mongo.isSeedQuery(block)
    let written = 0
    for (; written < desired; written++) {
      const record = block + table.getInt32(offsets + (picked[written] ?? 0) * 4, true)
      const at = message.at
      if (!isSeedList || !this.#mongo.writeSeed(block, record, owner)) this.#writeSrv(record, owner)
      if (message.at === at) break
      if (written >= localCount) {
        message.view.setUint16(message.start + at + PRIORITY_OFFSET, REMOTE_PRIORITY)
      }
      if (isReweighted) {
        const weight = this.#siteWeights.srvWeightOf(picked[written] ?? 0)
        message.view.setUint16(message.start + at + WEIGHT_OFFSET, weight)
      }
    }
    this.#setEde(table.getInt32(section + SECTION.FLAGS, true))
    // Drivers resolve each seed themselves and ignore the additional section.
    if (!isSeedList) this.#writeTargets(block, offsets, start, picked, written)
    return true
  }

  /**
   * Returns the table offset of the SRV records to choose from, filtered by protocol or port if the
   * query has a prefix such as `_http._tcp`. Returns 0 if nothing matches.
   */
  #srvSet(block: number, section: number): number {
    const { table, selectors, strictSrv, key } = this.#deps
    const flags = table.getInt32(section + SECTION.FLAGS, true)
    if (!isFilteredByToken(selectors, flags, strictSrv)) return section + SECTION.SRV_COUNT
    return findSrvGroup(table, block, section, key, selectors)
  }

  /**
   * Picks `desired` SRV records in weighted random order and stores their indexes in `#ranked`.
   * Records from the client's own Nacos cluster come first. Returns the number of those records.
   */
  #pickLocalFirst(block: number, weightSums: number, size: number, desired: number): number {
    const { table, sampler } = this.#deps
    const ranked = this.#ranked
    const { local } = this.#choice
    const from = this.#lowerBound(block, weightSums, size, local)
    const to = this.#lowerBound(block, weightSums, size, local + 1)
    const localCount = sampler.pick(table, weightSums, to - from, desired, from)
    for (let i = 0; i < localCount; i++) ranked[i] = sampler.picked[i] ?? 0
    if (localCount === desired) return localCount
    // All local records are picked, so a sample of this size from all records has enough remote
    // ones.
    sampler.pick(table, weightSums, size, desired)
    for (let i = 0, at = localCount; at < desired; i++) {
      const pick = sampler.picked[i] ?? 0
      if (pick < from || pick >= to) ranked[at++] = pick
    }
    return localCount
  }

  /**
   * Returns the index of the first SRV record whose cluster index is at least `cluster`. Uses
   * binary search, because the records are sorted by cluster.
   */
  #lowerBound(block: number, weightSums: number, size: number, cluster: number): number {
    const { table } = this.#deps
    let low = 0
    let high = size
    while (low < high) {
      const middle = (low + high) >> 1
      const record = block + table.getInt32(weightSums + size * 8 + middle * 4, true)
      if (table.getInt32(record + SRV.SECTION, true) < cluster) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Writes a compiled SRV record, or sets TC if it does not fit. */
  #writeSrv(record: number, owner: number): void {
    const { table, message } = this.#deps
    const bytes = table.getInt32(record + SRV.RECORD_BYTES, true)
    if (bytes + 2 > message.freeBytes) {
      message.isTruncated = true
      return
    }
    message.u16(POINTER_FLAG | owner)
    message.copy(table, record + SRV.RECORD, bytes)
    message.answers++
  }

  /**
   * Writes the address of each distinct SRV target to the additional section. Addresses that do not
   * fit are omitted, and TC is not set for them (RFC 2181 §9).
   */
  #writeTargets(
    block: number,
    offsets: number,
    start: number,
    picked: Int32Array,
    written: number,
  ): void {
    const { table, message } = this.#deps
    if (message.isMinimal) return
    this.#generation = (this.#generation + 1) | 0
    const ttl = table.getInt32(block + SERVICE.TTL, true)
    let at = start
    for (let i = 0; i < written; i++) {
      const record = block + table.getInt32(offsets + (picked[i] ?? 0) * 4, true)
      // The target name follows the owner pointer, type, class, TTL, length, priority, weight and
      // port.
      const target = at + RECORD_OVERHEAD + 6
      at += 2 + table.getInt32(record + SRV.RECORD_BYTES, true)
      const octets = table.getUint8(record + SRV.ADDRESS_BYTES)
      if (octets === 0 || target > POINTER_MAX) continue
      const host = table.getInt32(record + SRV.HOST, true)
      if (this.#hostGenerations[host] === this.#generation) continue
      if (message.freeBytes < RECORD_OVERHEAD + octets) return
      this.#hostGenerations[host] = this.#generation
      message.beginRecord(target, octets === 4 ? TYPE.A : TYPE.AAAA, ttl, octets)
      message.copy(table, record + SRV.ADDRESS, octets)
      message.additionals++
    }
  }

  #setEde(flags: number): void {
    if (flags & SECTION_FLAG.PROTECTED) this.ede = EDE.SYNTHESIZED
    else if (this.#choice.scope === LOCALITY_SCOPE.BEYOND) this.ede = EDE.BEYOND_LOCAL
  }
}

import type { Rng } from '../../../kernel/rng.ts'
import { SERVICE } from '../table/layout.ts'
import { AddressTable } from './address-table.ts'
import type { Asker } from './asker.ts'
import type { Selectors } from './selectors.ts'
import { SPARE } from './spare-outcome.ts'
import type { WeightedSampler } from './weighted-sampler.ts'

/** Maximum number of addresses in an answer when `dns.answers` is `auto`. */
const AUTO_MAX = 8

/** The possible reasons for the number of addresses that are drawn for an answer. */
export const COUNT_CAUSES = [
  'asked',
  'setting',
  'only_one',
  'weights_differ',
  'same_network',
  'up_to_8',
] as const
const CAUSE = { REQUESTED: 0, SETTING: 1, ONLY_ONE: 2, WEIGHTS: 3, NETWORK: 4, MANY: 5 } as const

export interface AddressPickerDeps {
  readonly table: DataView
  readonly selectors: Selectors
  readonly asker: Asker
  readonly sampler: WeightedSampler
  readonly rng: Rng
}

/**
 * Decides which addresses go together into an A or AAAA answer. Both query paths and all
 * explanations use it.
 *
 * A program tries the next address if a connection fails, so an answer should have several. But
 * resolvers shuffle addresses, and C libraries sort them, which would break the weights. An answer
 * therefore holds only addresses that the client treats alike. The cases are, in this order:
 *
 * 1. The query or a setting fixes the number of addresses.
 * 2. All addresses have the same share, and nobody sorts them: the answer has up to eight.
 * 3. One address is drawn by weight. If the real client's address is known, the answer also gets a
 *    spare: another address with the same weight, part of the split, and rank for that client.
 *
 * There is only one spare, because Cairn may take a forwarder for a client. The hosts behind it
 * sort in another way, and can then give an instance at most twice its share.
 *
 * One instance is reused for all queries, and does not allocate.
 */
export class AddressPicker {
  /** The addresses that `open` has selected. */
  readonly addresses: AddressTable
  /** The reason for the last answer's size, as an index into `COUNT_CAUSES`. */
  cause: number = CAUSE.REQUESTED
  /** The `SPARE` value of the last answer. */
  spare: number = SPARE.NOT_APPLICABLE
  /** True if the last answer lacks addresses that it must have, because they did not fit. */
  isTruncated = false
  readonly #table: DataView
  readonly #selectors: Selectors
  readonly #asker: Asker
  readonly #sampler: WeightedSampler
  readonly #rng: Rng
  #block = 0
  #wantsAll = false

  constructor({ table, selectors, asker, sampler, rng }: AddressPickerDeps) {
    this.addresses = new AddressTable(table)
    this.#table = table
    this.#selectors = selectors
    this.#asker = asker
    this.#sampler = sampler
    this.#rng = rng
  }

  /**
   * Selects the addresses of one family in a section of the service at `block`, and returns their
   * number. The other methods need at least one.
   */
  open(block: number, section: number, octets: 4 | 16): number {
    this.#block = block
    this.addresses.open(block, section, octets)
    return this.addresses.size
  }

  /** Draws an answer of at most `capacity` addresses, and returns their number. */
  pick(capacity: number): number {
    const { size, weightSums } = this.addresses
    const count = Math.min(this.#decideCount(), capacity)
    // A sample counts as the complete RRset.
    this.isTruncated = capacity < (this.#wantsAll ? size : 1)
    const drawn = this.#sampler.pick(this.#table, weightSums, size, count)
    return capacity > 1 && this.#prepareSpare() && this.#addSpare() ? 2 : drawn
  }

  /** Returns the table offset of an address that `pick` has drawn. */
  pickedAt(position: number): number {
    return this.addresses.offsetOf(this.#sampler.picked[position] ?? 0)
  }

  /** Like `pick`, but describes all answers instead of drawing one. Returns the largest size. */
  describe(): number {
    const count = this.#decideCount()
    if (!this.#prepareSpare()) return count
    const { addresses } = this
    let hasSpare = false
    let lacksSpare = false
    for (let i = 0; i < addresses.size && !(hasSpare && lacksSpare); i = addresses.skipAlike(i)) {
      if (addresses.findAlike(i, this.#asker.address) > 1) hasSpare = true
      else lacksSpare = true
    }
    if (!hasSpare) return count
    this.spare = lacksSpare ? SPARE.SOMETIMES : SPARE.YES
    return count + 1
  }

  /** Returns how many addresses to draw by weight, and sets `cause`. */
  #decideCount(): number {
    const { addresses } = this
    const { size } = addresses
    const requested = this.#selectors.answers
    const answers =
      requested === 0 ? this.#table.getInt32(this.#block + SERVICE.ANSWERS, true) : requested
    this.#wantsAll = answers < 0
    this.spare = SPARE.NOT_APPLICABLE
    if (answers !== 0) {
      this.cause = requested === 0 ? CAUSE.SETTING : CAUSE.REQUESTED
      return answers < 0 ? size : Math.min(answers, size)
    }
    if (size === 1) this.cause = CAUSE.ONLY_ONE
    else if (addresses.isUneven) this.cause = CAUSE.WEIGHTS
    else if (this.#asker.mightSort(addresses, this.#isCacheable())) this.cause = CAUSE.NETWORK
    else this.cause = CAUSE.MANY
    return this.cause === CAUSE.MANY ? Math.min(AUTO_MAX, size) : 1
  }

  /**
   * Returns true if the answer should get a spare, and leaves the client's address in the asker.
   * Sets `spare` to the outcome that holds unless a spare is found.
   */
  #prepareSpare(): boolean {
    if (this.cause !== CAUSE.WEIGHTS && this.cause !== CAUSE.NETWORK) return false
    const client = this.#asker.findClient(this.#isCacheable())
    if (client === undefined) this.spare = SPARE.RESOLVER
    else if (this.#asker.readAddress(client, this.addresses.octets)) this.spare = SPARE.NONE_ALIKE
    else this.spare = SPARE.UNKNOWN_ADDRESS
    return this.spare === SPARE.NONE_ALIKE
  }

  /** The spare is random, so that no single instance inherits the requests of a dead one. */
  #addSpare(): boolean {
    const { addresses } = this
    const { picked } = this.#sampler
    const drawn = picked[0] ?? 0
    const others = addresses.findAlike(drawn, this.#asker.address) - 1
    if (others === 0) return false
    // The draw omits the last position, which takes the place of the address that is already used.
    const spare = addresses.alikeAt(Math.floor(this.#rng.f64() * others))
    picked[1] = spare === drawn ? addresses.alikeAt(others) : spare
    this.spare = SPARE.YES
    return true
  }

  #isCacheable(): boolean {
    return this.#table.getInt32(this.#block + SERVICE.TTL, true) !== 0
  }
}

import {
  CMSG,
  addressHigh,
  IOVEC,
  addressLow,
  MMSGHDR,
  SOCKADDR,
  SYS,
  type NativeBlock,
  type Libc,
} from '../../libc/libc.ts'

/** Maximum datagrams received or sent per system call. */
export const BATCH_DATAGRAMS = 64
/**
 * Size in bytes of the buffer (slot) for one datagram. No real query or UDP response is longer (RFC
 * 6891).
 */
const SLOT_BYTES = 4096
/**
 * Distance in bytes between the starts of consecutive datagram buffers. It includes padding,
 * because buffers a multiple of 4096 bytes apart would collide in the CPU cache.
 */
export const STRIDE: number = SLOT_BYTES + 128
/**
 * Space available to a response that overwrites its query in the receive buffer, in bytes. Includes
 * 8 spare bytes, because copy loops write whole words and may overrun the response.
 */
export const IN_PLACE_BYTES: number = SLOT_BYTES + 8
/**
 * Number of datagram buffers: one per datagram of a batch, plus one for a query that is answered
 * later, outside its batch.
 */
const SLOTS = BATCH_DATAGRAMS + 1
const DEFERRED_SLOT = SLOTS - 1
const NAME_STRIDE = 32
/**
 * Bytes reserved per datagram for the control message that holds its destination address. This is
 * CMSG_SPACE of struct in6_pktinfo (20 bytes), which also fits in_pktinfo (12 bytes).
 */
const CONTROL_STRIDE = 40
const WORDS_PER_HEADER: number = MMSGHDR.SIZE >> 2
const NAME_WORDS = NAME_STRIDE >> 2
const CONTROL_WORDS = CONTROL_STRIDE >> 2
/** Indexes of the parts of a `SavedDatagram`. */
const SAVED = {
  LENGTH: 0,
  CONTROL_LENGTH: 1,
  NAME: 2,
  CONTROL: 2 + NAME_WORDS,
  MESSAGE: 2 + NAME_WORDS + CONTROL_WORDS,
} as const
/** Room for nearly any query, so that the memory of a saved datagram can be used again. */
const USUAL_MESSAGE_WORDS = 32
const V6_LINK_LOCAL = 0xfe80
const V6_LINK_MASK = 0xffc0

/**
 * Buffers for receiving a batch of datagrams, each with its payload, sender and destination
 * address. There is one table per address family and thread, shared by the sockets.
 */
export class ReceiveTable {
  readonly slots: NativeBlock
  readonly names: NativeBlock
  readonly controls: NativeBlock
  readonly isV6: boolean
  /** Size of a sender's socket address in bytes. */
  readonly nameBytes: number
  /** Size of the control message that holds a datagram's destination address. */
  readonly infoBytes: number
  /** Upper 32 bits of the native address of `slots`. Addresses are stored as two 32-bit halves. */
  readonly slotsHigh: number
  readonly slotsLow: number
  readonly nameHigh: number
  readonly controlHigh: number
  readonly #nameLow: number
  readonly #controlLow: number
  readonly #headers: NativeBlock
  #hasInfo = false
  /** The number of leading headers whose control length may have been overwritten. */
  #usedSlots: number = BATCH_DATAGRAMS

  constructor(libc: Libc, isV6: boolean) {
    this.isV6 = isV6
    this.nameBytes = isV6 ? SOCKADDR.V6_SIZE : SOCKADDR.V4_SIZE
    this.infoBytes = isV6 ? 40 : 32
    this.slots = libc.allocate(SLOTS * STRIDE)
    this.names = libc.allocate(SLOTS * NAME_STRIDE)
    this.controls = libc.allocate(SLOTS * CONTROL_STRIDE)
    this.#headers = libc.allocate(SLOTS * MMSGHDR.SIZE)
    this.slotsHigh = addressHigh(this.slots.address)
    this.slotsLow = addressLow(this.slots.address)
    this.nameHigh = addressHigh(this.names.address)
    this.controlHigh = addressHigh(this.controls.address)
    this.#nameLow = addressLow(this.names.address)
    this.#controlLow = addressLow(this.controls.address)
    const vectors = libc.allocate(SLOTS * IOVEC.SIZE)
    for (let i = 0; i < SLOTS; i++) {
      const header = i * MMSGHDR.SIZE
      const { view } = this.#headers
      vectors.view.setBigUint64(i * IOVEC.SIZE, this.slots.address + BigInt(i * STRIDE), true)
      vectors.view.setBigUint64(i * IOVEC.SIZE + IOVEC.LENGTH, BigInt(SLOT_BYTES), true)
      view.setBigUint64(header, this.names.address + BigInt(i * NAME_STRIDE), true)
      view.setUint32(header + MMSGHDR.NAME_LENGTH, this.nameBytes, true)
      const vector = vectors.address + BigInt(i * IOVEC.SIZE)
      view.setBigUint64(header + MMSGHDR.VECTOR, vector, true)
      view.setBigUint64(header + MMSGHDR.VECTOR_COUNT, 1n, true)
      const control = this.controls.address + BigInt(i * CONTROL_STRIDE)
      view.setBigUint64(header + MMSGHDR.CONTROL, control, true)
    }
  }

  get address(): bigint {
    return this.#headers.address
  }

  /** Sets whether the next receive call expects destination addresses (packet info). */
  expectInfo(hasInfo: boolean): void {
    this.#hasInfo = hasInfo
    const { words } = this.#headers
    const first = MMSGHDR.CONTROL_LENGTH >> 2
    for (let i = 0; i < this.#usedSlots; i++) words[i * WORDS_PER_HEADER + first] = CONTROL_STRIDE
    this.#usedSlots = BATCH_DATAGRAMS
  }

  /** Records how many datagrams the receive call has returned, so that fewer headers are reset. */
  setReceived(count: number): void {
    this.#usedSlots = count
  }

  /** Returns the length of the datagram in slot `i`, at most the slot size. */
  lengthOf(i: number): number {
    return this.#headers.words[i * WORDS_PER_HEADER + (MMSGHDR.LENGTH >> 2)] ?? 0
  }

  /** Returns whether datagram `i` was longer than a slot. */
  isTruncated(i: number): boolean {
    const flags = this.#headers.words[i * WORDS_PER_HEADER + (MMSGHDR.FLAGS >> 2)] ?? 0
    return (flags & SYS.MSG_TRUNC) !== 0
  }

  /** Returns the source port of datagram `i`. */
  portOf(i: number): number {
    return this.names.view.getUint16(i * NAME_STRIDE + SOCKADDR.PORT)
  }

  /** Returns the source IPv4 address of datagram `i` as an unsigned number. */
  v4Of(i: number): number {
    return this.names.view.getUint32(i * NAME_STRIDE + SOCKADDR.V4_ADDRESS)
  }

  /** Copies the sender's IPv6 address. */
  copyV6(i: number, to: Uint8Array): void {
    const at = i * NAME_STRIDE + SOCKADDR.V6_ADDRESS
    const { bytes } = this.names
    for (let k = 0; k < 16; k++) to[k] = bytes[at + k] ?? 0
  }

  /** Returns whether two datagrams have the same sender and the same local destination address. */
  isSameFlow(a: number, b: number): boolean {
    const nameWords = this.nameBytes >> 2
    if (!isEqual(this.names.words, a * (NAME_STRIDE >> 2), b * (NAME_STRIDE >> 2), nameWords)) {
      return false
    }
    if (!this.#hasInfo) return true
    const words = this.infoBytes >> 2
    const stride = CONTROL_STRIDE >> 2
    return isEqual(this.controls.words, a * stride, b * stride, words)
  }

  /** Returns a 7-bit hash of the sender of datagram `i`. */
  senderHashOf(i: number): number {
    const { words } = this.names
    const at = i * (NAME_STRIDE >> 2)
    const address = words[at + (this.isV6 ? 5 : 1)] ?? 0
    const low = this.isV6 ? (words[at + 5] ?? 0) ^ (words[at + 4] ?? 0) : address
    return Math.imul(((words[at] ?? 0) >>> 16) ^ low, 0x9e37_79b1) >>> 25
  }

  /** Returns the lower 32 bits of the pointer to slot `i`'s sender address. */
  nameLow(i: number): number {
    return (this.#nameLow + i * NAME_STRIDE) | 0
  }

  /** Returns the offset of slot `i`'s sender address in `names`. */
  nameAt(i: number): number {
    return i * NAME_STRIDE
  }

  /** Returns the offset of slot `i`'s control message in `controls`. */
  controlAt(i: number): number {
    return i * CONTROL_STRIDE
  }

  /** Returns the lower 32 bits of the pointer to slot `i`'s control message. */
  controlLow(i: number): number {
    return (this.#controlLow + i * CONTROL_STRIDE) | 0
  }

  /**
   * Rewrites the packet info control message of datagram `i`, so that the response is sent from the
   * address that was queried. Returns the control message's length, or 0 if there is none. Clears
   * the interface index, because the response may leave by another interface. Link-local addresses
   * need the index and keep it.
   */
  prepareReplyInfo(i: number): number {
    if (!this.#hasInfo) return 0
    const length = this.#headers.words[i * WORDS_PER_HEADER + (MMSGHDR.CONTROL_LENGTH >> 2)] ?? 0
    if (length < this.infoBytes) return 0
    const at = i * CONTROL_STRIDE + CMSG.DATA
    const { view } = this.controls
    if (!this.isV6) view.setInt32(at, 0, true)
    else if ((view.getUint16(at) & V6_LINK_MASK) !== V6_LINK_LOCAL) view.setInt32(at + 16, 0, true)
    return this.infoBytes
  }

  /**
   * Copies the datagram in slot `i`, so that later batches do not overwrite it. Uses the memory of
   * `spare` if that is large enough.
   */
  save(i: number, spare?: SavedDatagram): SavedDatagram {
    const messageWords = (this.lengthOf(i) + 3) >> 2
    const words = SAVED.MESSAGE + Math.max(messageWords, USUAL_MESSAGE_WORDS)
    const saved = spare !== undefined && spare.length >= words ? spare : new Int32Array(words)
    const header = i * WORDS_PER_HEADER
    saved[SAVED.LENGTH] = this.lengthOf(i)
    saved[SAVED.CONTROL_LENGTH] = this.#headers.words[header + (MMSGHDR.CONTROL_LENGTH >> 2)] ?? 0
    copyWords(this.names.words, i * NAME_WORDS, saved, SAVED.NAME, NAME_WORDS)
    copyWords(this.controls.words, i * CONTROL_WORDS, saved, SAVED.CONTROL, CONTROL_WORDS)
    copyWords(this.slots.words, i * (STRIDE >> 2), saved, SAVED.MESSAGE, messageWords)
    return saved
  }

  /**
   * Copies a saved datagram into slot `i`, and returns `i`. The default is the slot reserved for
   * queries that are answered outside a batch.
   */
  restore(saved: SavedDatagram, i: number = DEFERRED_SLOT): number {
    const length = saved[SAVED.LENGTH] ?? 0
    const controlBytes = saved[SAVED.CONTROL_LENGTH] ?? 0
    const { words } = this.#headers
    words[i * WORDS_PER_HEADER + (MMSGHDR.LENGTH >> 2)] = length
    words[i * WORDS_PER_HEADER + (MMSGHDR.CONTROL_LENGTH >> 2)] = controlBytes
    copyWords(saved, SAVED.NAME, this.names.words, i * NAME_WORDS, NAME_WORDS)
    copyWords(saved, SAVED.CONTROL, this.controls.words, i * CONTROL_WORDS, CONTROL_WORDS)
    copyWords(saved, SAVED.MESSAGE, this.slots.words, i * (STRIDE >> 2), (length + 3) >> 2)
    this.#hasInfo = controlBytes > 0
    if (i !== DEFERRED_SLOT) this.#usedSlots = Math.max(this.#usedSlots, i + 1)
    return i
  }

  /** Returns the bytes to which `restore` copies a datagram's message by default. */
  viewRestored(saved: SavedDatagram): Uint8Array {
    const start = DEFERRED_SLOT * STRIDE
    return this.slots.bytes.subarray(start, start + (saved[SAVED.LENGTH] ?? 0))
  }

  /**
   * True if the padding between datagram buffers is still zero, which shows that no buffer was
   * overrun.
   */
  get isIntact(): boolean {
    for (let i = 0; i < SLOTS; i++) {
      for (let k = IN_PLACE_BYTES; k < STRIDE; k++) {
        if (this.slots.bytes[i * STRIDE + k] !== 0) return false
      }
    }
    return true
  }
}

/** A copy of a datagram that is answered outside its batch, in the layout `SAVED`. */
export type SavedDatagram = Int32Array

function copyWords(
  source: Int32Array,
  from: number,
  target: Int32Array,
  to: number,
  count: number,
): void {
  for (let k = 0; k < count; k++) target[to + k] = source[from + k] ?? 0
}

function isEqual(words: Int32Array, a: number, b: number, count: number): boolean {
  for (let k = 0; k < count; k++) if (words[a + k] !== words[b + k]) return false
  return true
}

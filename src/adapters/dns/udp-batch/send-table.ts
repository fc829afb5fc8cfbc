import {
  CMSG,
  addressHigh,
  IOVEC,
  addressLow,
  MMSGHDR,
  SYS,
  type NativeBlock,
  type Libc,
} from '../../libc/libc.ts'
import type { NativeSockets } from './socket.ts'
import { BATCH_DATAGRAMS, STRIDE, type ReceiveTable } from './receive-table.ts'

/** Size of the padded UDP_SEGMENT control message, which holds the segment size. */
const SEGMENT_BYTES = 24
/**
 * Bytes reserved for the control data of one outgoing message: a UDP_SEGMENT control message,
 * followed by one with the source address (at most 40 bytes).
 */
const CONTROL_STRIDE = 64
/**
 * Largest response that may be merged with others into one UDP_SEGMENT message, because each
 * segment must fit the path MTU. Larger responses are sent individually.
 */
const SEGMENT_MAX = 1232
/**
 * Maximum total bytes of the responses merged into one UDP_SEGMENT message. The kernel's limit is
 * 65,507.
 */
const GROUP_BYTES_MAX = 60_000
/**
 * Number of buckets in the hash table that maps a client to its outgoing message, so that its
 * responses can be merged. Twice the batch size.
 */
const CLIENT_BUCKETS = 128
const WORDS_PER_HEADER: number = MMSGHDR.SIZE >> 2
const WORDS_PER_VECTOR: number = IOVEC.SIZE >> 2
const NONE = -1
/**
 * The errno values that indicate that UDP segmentation offload is unusable. Causes are a kernel
 * before 4.18, missing checksum offload, or a path MTU that is too small.
 */
const CANNOT_SEGMENT: ReadonlySet<number> = new Set([SYS.EINVAL, SYS.EIO, SYS.EMSGSIZE])

/**
 * Collects and sends the responses of a batch. Responses to the same client are merged into one
 * message that the kernel segments (UDP_SEGMENT, udp(7)), because most of the sending cost is per
 * message.
 */
export class SendTable {
  /**
   * Output buffer for responses that do not overwrite their query in the receive buffer. The
   * response to datagram `i` starts at offset `i * STRIDE`.
   */
  readonly output: Uint8Array
  /** Number of messages to send, set by `seal`. */
  count = 0
  /** Whether equal-sized responses to one client are merged into a segmented message. */
  canSegment: boolean
  readonly #libc: Libc
  readonly #headers: NativeBlock
  readonly #vectors: NativeBlock
  readonly #controls: NativeBlock
  readonly #outputHigh: number
  readonly #outputLow: number
  readonly #vectorHigh: number
  readonly #vectorLow: number
  readonly #controlHigh: number
  readonly #controlLow: number
  /**
   * The buffer slot of each response. The next three arrays use the same index. They hold the
   * response's length, whether it overwrote its query, and the next response in the same outgoing
   * message.
   */
  readonly #slots = new Int32Array(BATCH_DATAGRAMS)
  readonly #lengths = new Int32Array(BATCH_DATAGRAMS)
  readonly #isInPlace = new Uint8Array(BATCH_DATAGRAMS)
  readonly #next = new Int32Array(BATCH_DATAGRAMS)
  /**
   * The first response of each outgoing message, which is a group of responses to one client. The
   * next three arrays use the same index. They hold the message's last response, response count and
   * total bytes.
   */
  readonly #first = new Int32Array(BATCH_DATAGRAMS)
  readonly #last = new Int32Array(BATCH_DATAGRAMS)
  readonly #sizes = new Int32Array(BATCH_DATAGRAMS)
  readonly #bytes = new Int32Array(BATCH_DATAGRAMS)
  readonly #clients = new Int32Array(CLIENT_BUCKETS).fill(NONE)
  /** Indexes of the occupied buckets in `#clients`. */
  readonly #usedBuckets = new Int32Array(BATCH_DATAGRAMS)
  /** Scratch space for the unsent responses in `split`. */
  readonly #unsent = new Int32Array(BATCH_DATAGRAMS)
  #answers = 0
  #groups = 0
  #usedCount = 0

  constructor(libc: Libc, canSegment: boolean) {
    this.canSegment = canSegment
    this.#libc = libc
    const output = libc.allocate((BATCH_DATAGRAMS + 1) * STRIDE)
    this.output = output.bytes
    this.#headers = libc.allocate(BATCH_DATAGRAMS * MMSGHDR.SIZE)
    this.#vectors = libc.allocate(BATCH_DATAGRAMS * IOVEC.SIZE)
    this.#controls = libc.allocate(BATCH_DATAGRAMS * CONTROL_STRIDE)
    this.#outputHigh = addressHigh(output.address)
    this.#outputLow = addressLow(output.address)
    this.#vectorHigh = addressHigh(this.#vectors.address)
    this.#vectorLow = addressLow(this.#vectors.address)
    this.#controlHigh = addressHigh(this.#controls.address)
    this.#controlLow = addressLow(this.#controls.address)
    for (let i = 0; i < BATCH_DATAGRAMS; i++) {
      const { view } = this.#controls
      const at = i * CONTROL_STRIDE
      // CMSG_LEN of a 16-bit number.
      view.setBigUint64(at + CMSG.LENGTH, 18n, true)
      view.setInt32(at + CMSG.LEVEL, SYS.SOL_UDP, true)
      view.setInt32(at + CMSG.TYPE, SYS.UDP_SEGMENT, true)
    }
  }

  /** Returns the native address of message `i`'s header. */
  addressOf(i: number): bigint {
    const { address } = this.#headers
    return i === 0 ? address : address + BigInt(i * MMSGHDR.SIZE)
  }

  /** Returns the number of responses in message `i`. */
  answersOf(i: number): number {
    return this.#sizes[i] ?? 0
  }

  /** Total number of responses in all messages. */
  get answers(): number {
    return this.#answers
  }

  begin(): void {
    this.#answers = 0
    this.#groups = 0
    this.count = 0
    for (let i = 0; i < this.#usedCount; i++) this.#clients[this.#usedBuckets[i] ?? 0] = NONE
    this.#usedCount = 0
  }

  /**
   * Sends the messages prepared by `seal`. Returns the number of responses that the kernel
   * rejected, which are dropped.
   */
  flush(fd: number, received: ReceiveTable, sockets: NativeSockets): number {
    const { functions, errno } = this.#libc
    let dropped = 0
    // Set when a segmented message failed with an error that segmentation could cause.
    let isSuspect = false
    for (let first = 0; first < this.count;) {
      const address = this.addressOf(first)
      const sent = functions.sendmmsg(fd, address, this.count - first, SYS.MSG_DONTWAIT)
      if (sent > 0) {
        // The unsegmented retry succeeded, so segmentation was the cause.
        if (isSuspect) this.canSegment = false
        isSuspect = false
        first += sent
      } else if (this.answersOf(first) > 1) {
        isSuspect = CANNOT_SEGMENT.has(errno())
        this.split(received, first)
        first = 0
      } else if (errno() !== SYS.EMSGSIZE || !sockets.allowFragments(fd, received.isV6)) {
        isSuspect = false
        dropped++
        first++
      }
    }
    return dropped
  }

  /**
   * Queues the response for the datagram received in `slot`. If `isInPlace`, the response has
   * overwritten the query in the receive buffer; otherwise it is in `output`.
   */
  add(received: ReceiveTable, slot: number, length: number, isInPlace: boolean): void {
    const answer = this.#answers++
    this.#slots[answer] = slot
    this.#lengths[answer] = length
    this.#isInPlace[answer] = isInPlace ? 1 : 0
    this.#next[answer] = NONE
    if (!this.canSegment || length > SEGMENT_MAX) {
      this.#startGroup(answer, length)
      return
    }
    const bucket = this.#findBucket(received, slot)
    const group = this.#clients[bucket] ?? NONE
    if (group >= 0 && this.#tryAppend(group, answer, length)) return
    if (group < 0) this.#usedBuckets[this.#usedCount++] = bucket
    this.#clients[bucket] = this.#startGroup(answer, length)
  }

  /** Builds the native message headers for the added responses. */
  seal(received: ReceiveTable): void {
    let vector = 0
    for (let group = 0; group < this.#groups; group++) {
      const first = vector
      for (let i = this.#first[group] ?? NONE; i >= 0; i = this.#next[i] ?? NONE) {
        this.#writeVector(received, vector++, i)
      }
      this.#writeHeader(received, group, first, vector - first)
    }
    this.count = this.#groups
  }

  /**
   * Undoes the merging of responses for the messages from index `from` onward, so that each is sent
   * on its own. Earlier messages are removed from the table.
   */
  split(received: ReceiveTable, from: number): void {
    const unsent = this.#unsent
    let count = 0
    for (let group = from; group < this.#groups; group++) {
      for (let i = this.#first[group] ?? NONE; i >= 0; i = this.#next[i] ?? NONE)
        unsent[count++] = i
    }
    this.#groups = 0
    for (let i = 0; i < count; i++) {
      const answer = unsent[i] ?? 0
      this.#next[answer] = NONE
      this.#startGroup(answer, this.#lengths[answer] ?? 0)
    }
    this.seal(received)
  }

  #startGroup(answer: number, length: number): number {
    const group = this.#groups++
    this.#first[group] = answer
    this.#last[group] = answer
    this.#sizes[group] = 1
    this.#bytes[group] = length
    return group
  }

  /**
   * Tries to append a response to `group`, a message that the kernel will split into datagrams. All
   * datagrams must have the size of the first, except a shorter last one (udp(7)). Returns false if
   * the response does not fit; the caller then starts a new message, which keeps responses in query
   * order.
   */
  #tryAppend(group: number, answer: number, length: number): boolean {
    const size = this.#lengths[this.#first[group] ?? 0] ?? 0
    const last = this.#lengths[this.#last[group] ?? 0] ?? 0
    const bytes = (this.#bytes[group] ?? 0) + length
    if (last < size || length > size || bytes > GROUP_BYTES_MAX) return false
    this.#next[this.#last[group] ?? 0] = answer
    this.#last[group] = answer
    this.#sizes[group] = (this.#sizes[group] ?? 0) + 1
    this.#bytes[group] = bytes
    return true
  }

  /**
   * Returns the index in `#clients` for the sender of the datagram in `slot`. That bucket holds the
   * sender's newest outgoing message, or is empty if there is none.
   */
  #findBucket(received: ReceiveTable, slot: number): number {
    let bucket = received.senderHashOf(slot) & (CLIENT_BUCKETS - 1)
    for (;;) {
      const group = this.#clients[bucket] ?? NONE
      if (group < 0) return bucket
      if (received.isSameFlow(slot, this.#slots[this.#first[group] ?? 0] ?? 0)) return bucket
      bucket = (bucket + 1) & (CLIENT_BUCKETS - 1)
    }
  }

  #writeVector(received: ReceiveTable, vector: number, answer: number): void {
    const { words } = this.#vectors
    const at = vector * WORDS_PER_VECTOR
    const offset = (this.#slots[answer] ?? 0) * STRIDE
    const isInPlace = this.#isInPlace[answer] === 1
    words[at] = (isInPlace ? received.slotsLow : this.#outputLow) + offset
    words[at + 1] = isInPlace ? received.slotsHigh : this.#outputHigh
    words[at + 2] = this.#lengths[answer] ?? 0
  }

  #writeHeader(received: ReceiveTable, group: number, vector: number, count: number): void {
    const { words } = this.#headers
    const at = group * WORDS_PER_HEADER
    const slot = this.#slots[this.#first[group] ?? 0] ?? 0
    words[at] = received.nameLow(slot)
    words[at + 1] = received.nameHigh
    words[at + 2] = received.nameBytes
    words[at + 4] = this.#vectorLow + vector * IOVEC.SIZE
    words[at + 5] = this.#vectorHigh
    words[at + 6] = count
    const info = received.prepareReplyInfo(slot)
    if (count === 1) {
      words[at + 8] = received.controlLow(slot)
      words[at + 9] = received.controlHigh
      words[at + 10] = info
      return
    }
    const control = group * CONTROL_STRIDE
    const { view, bytes } = this.#controls
    view.setUint16(control + CMSG.DATA, this.#lengths[this.#first[group] ?? 0] ?? 0, true)
    for (let k = 0; k < info; k++) {
      bytes[control + SEGMENT_BYTES + k] =
        received.controls.bytes[received.controlAt(slot) + k] ?? 0
    }
    words[at + 8] = this.#controlLow + control
    words[at + 9] = this.#controlHigh
    words[at + 10] = SEGMENT_BYTES + info
  }
}

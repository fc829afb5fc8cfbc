import { INSTANCE_REASONS } from '../../routing/reasons.ts'
import { COUNT_CAUSES, type AddressPicker } from '../selection/address-picker.ts'
import { SPARE_OUTCOMES } from '../selection/spare-outcome.ts'
import { countCnames } from '../selection/cnames.ts'
import { LOCALITY_SCOPE, type SectionSelection } from '../selection/selection.ts'
import type { SectionSelector } from '../selection/section-selector.ts'
import type { DnsClient } from '../message/client.ts'
import type { MessageWriter } from '../message/message-writer.ts'
import { isFilteredByToken } from '../selection/sections.ts'
import type { Selectors } from '../selection/selectors.ts'
import { ECS_STATE, type ClientSubnet } from '../locality/client-subnet.ts'
import { TYPE } from '../protocol.ts'
import { TABLE_HEADER, ROW, ROW_FAMILY, SECTION, SERVICE } from '../table/layout.ts'
import { isInclusionReason, type ReasonEvaluator } from './instance-reason.ts'
import { TxtWriter, encodeLiteral } from './txt-writer.ts'

/** Size of a record excluding RDATA. */
const RECORD_OVERHEAD = 12
/**
 * Offset of the first string within a service's compiled TXT record. It follows the owner pointer,
 * type, class, TTL and RDATA length.
 */
const STRINGS_OFFSET = 12
/**
 * Number of strings that a `_why` answer copies from the service's TXT record: name, namespace,
 * health and protect threshold.
 */
const COPIED_STRINGS = 4
/** Maximum size of the strings that `_why` adds to its summary record. */
const SUMMARY_BYTES_MAX = 280
/** Maximum size of an instance's strings in a `_why` answer, excluding its host and cluster. */
const ROW_BYTES_MAX = 100
const V6_TEXT_MAX = 41
/** Maximum size of the string `ipv6=ADDRESS`. */
const IPV6_BYTES_MAX = 45
/**
 * Rate limit for `_why` diagnostic answers: the number of per-instance TXT records that one worker
 * may write per ms. Without it, a 45-byte query could request 600 records at 1 µs each. This rate
 * uses 1% of the CPU time, which is enough for manual debugging.
 */
const ROWS_PER_MS = 10
const ROWS_BURST = 1_000

const CLIENT = encodeLiteral('client=')
const NAMED = encodeLiteral('named=')
/** Text for each `LOCALITY_SCOPE` value. Empty if locality does not apply. */
const SCOPES: readonly Uint8Array[] = ['', ' local', ' beyond', ' none'].map(encodeLiteral)
const CLUSTER_KEY = encodeLiteral('cluster=')
const CAPACITY_KEY = encodeLiteral('capacity=')
const COUNTS = {
  [TYPE.A]: encodeLiteral('A='),
  [TYPE.AAAA]: encodeLiteral('AAAA='),
  [TYPE.SRV]: encodeLiteral('SRV='),
}
const TTL_KEY = encodeLiteral('ttl=')
const SERIAL_KEY = encodeLiteral('serial=')
const CAUSES: readonly Uint8Array[] = COUNT_CAUSES.map((cause) => encodeLiteral(` ${cause}`))
/** Text for each `SPARE` value. */
const SPARES: readonly Uint8Array[] = [...SPARE_OUTCOMES, 'sometimes'].map((word) =>
  encodeLiteral(` spare=${word}`),
)
const BUSY = encodeLiteral('busy: ask again to see the rest')
const IN = encodeLiteral('in')
const OUT = encodeLiteral('out')
const WEIGHT_KEY = encodeLiteral('weight=')
const WHY_KEY = encodeLiteral('why=')
const REASON_NAMES: readonly Uint8Array[] = INSTANCE_REASONS.map(encodeLiteral)
const SINCE_KEY = encodeLiteral('since=')
const CNAME_COUNT = encodeLiteral('CNAME=1/')
const IPV6_KEY = encodeLiteral('ipv6=')

export interface WhyAnswerDeps {
  readonly table: DataView
  readonly message: MessageWriter
  readonly selectors: Selectors
  readonly chooser: SectionSelector
  readonly reasons: ReasonEvaluator
  readonly picker: AddressPicker
  readonly client: DnsClient
  readonly subnet: ClientSubnet
  readonly strictSrv: boolean
}

/**
 * Answers the diagnostic query `_why.<service> TXT`. The first record summarizes how instances are
 * selected for this client. One record per instance follows: whether it is included, why, and since
 * when. Uses the same data and logic as real answers. The records have TTL 0. Allocation-free.
 */
export class WhyAnswer {
  readonly #deps: WhyAnswerDeps
  readonly #text: TxtWriter
  readonly #words = new Uint32Array(4)
  /** Number of per-instance TXT records that the rate limit still allows (a token bucket). */
  #rowsLeft = ROWS_BURST
  #refilledMs = 0

  constructor(deps: WhyAnswerDeps) {
    this.#deps = deps
    this.#text = new TxtWriter(deps.message)
  }

  /** Writes the `_why` answer and always returns true. Sets TC if it does not fit in a datagram. */
  write(block: number, owner: number): boolean {
    const { table, message, chooser } = this.#deps
    // SRV records stand for the instances of every address family.
    chooser.choose(block, TYPE.SRV)
    const notes = findClientNotes(table, chooser.choice)
    // The answer is far larger than the query, so send none to addresses that may be spoofed.
    if (message.isMinimal || !this.#fits(block, notes)) {
      message.isTruncated = true
      return true
    }
    this.#writeSummary(block, owner, notes)
    this.#writeRows(block, owner)
    return true
  }

  #fits(block: number, notesAt: number): boolean {
    const { table, message } = this.#deps
    const bytes = table.getInt32(block + SERVICE.TXT_BYTES, true)
    const notes = table.getUint16(notesAt)
    const named = this.#deps.subnet.namesHost ? 1 + NAMED.length + V6_TEXT_MAX : 0
    return bytes + notes + named + RECORD_OVERHEAD + SUMMARY_BYTES_MAX <= message.freeBytes
  }

  #writeSummary(block: number, owner: number, notes: number): void {
    const { table, message, selectors, chooser } = this.#deps
    const { choice } = chooser
    const text = this.#text
    const start = this.#begin(owner)
    this.#copyStrings(block, notes)
    this.#putClient()
    let cnames = 0
    for (const type of selectors.tokenLength > 0 ? SRV_TYPES : ADDRESS_TYPES) {
      chooser.choose(block, type)
      this.#putCount(block, type)
      cnames ||= countCnames(table, choice, type, selectors)
    }
    if (cnames > 0) text.open(CNAME_COUNT).decimal(cnames).close()
    if (choice.scope !== LOCALITY_SCOPE.ANY && choice.local >= 0) this.#putLocal(block)
    text
      .open(TTL_KEY)
      .decimal(table.getInt32(block + SERVICE.TTL, true))
      .close()
    text.open(SERIAL_KEY).decimal(table.getUint32(TABLE_HEADER.SERIAL, true)).close()
    this.#end(start, message.at)
  }

  /** Copies the leading strings of the service's own TXT record, and its routing notes. */
  #copyStrings(block: number, notes: number): void {
    const { table, message } = this.#deps
    const first = block + table.getInt32(block + SERVICE.TXT_OFFSET, true) + STRINGS_OFFSET
    let at = first
    for (let i = 0; i < COPIED_STRINGS; i++) at += 1 + table.getUint8(at)
    message.copy(table, first, at - first)
    message.copy(table, notes + 2, table.getUint16(notes))
  }

  /** Writes `client=`, and `named=` if an untrusted subnet names the host for the spare. */
  #putClient(): void {
    const { client, subnet } = this.#deps
    const text = this.#text.open(CLIENT)
    if (subnet.state !== ECS_STATE.USED) this.#putAddress(client)
    else if (subnet.isV6) text.v6(subnet.words)
    else text.v4(subnet.words[0] ?? 0)
    text.close()
    if (subnet.state === ECS_STATE.USED || !subnet.namesHost || subnet.host.isLoopback) return
    text.open(NAMED)
    this.#putAddress(subnet.host)
    text.close()
  }

  #putAddress({ v4, isV6, v6 }: DnsClient): void {
    if (v4 >= 0) this.#text.v4(v4)
    if (!isV6) return
    for (let i = 0; i < 16; i += 4) {
      const high = ((v6[i] ?? 0) << 8) | (v6[i + 1] ?? 0)
      this.#words[i >> 2] = high * 65_536 + ((v6[i + 2] ?? 0) << 8) + (v6[i + 3] ?? 0)
    }
    this.#text.v6(this.#words)
  }

  /**
   * Writes the client's cluster as `cluster=` and the healthy share of its weight as `capacity=`.
   * That share determines whether the client's traffic stays in its cluster.
   */
  #putLocal(block: number): void {
    const { table, chooser } = this.#deps
    const section = block + SERVICE.SECTIONS + chooser.choice.local * SECTION.SIZE
    const label = table.getInt32(section + SECTION.CLUSTER, true)
    if (label !== 0) {
      this.#text
        .open(CLUSTER_KEY)
        .tableText(table, block + label)
        .close()
    }
    const capacity = table.getFloat64(section + SECTION.CAPACITY, true)
    this.#text.open(CAPACITY_KEY).fraction(capacity).close()
  }

  /**
   * Writes how many of the available records an answer contains, and why. For example, `A=2/3
   * weights_differ spare=yes` means one of three addresses by weight, and a spare.
   */
  #putCount(block: number, type: AnswerType): void {
    const { table, picker, chooser, selectors } = this.#deps
    const { section, scope } = chooser.choice
    const size = section === 0 ? 0 : table.getInt32(section + COUNT_FIELDS[type], true)
    const text = this.#text.open(COUNTS[type])
    if (type === TYPE.SRV || size === 0) {
      text
        .decimal(selectors.answers === 1 ? Math.min(size, 1) : size)
        .char(SLASH)
        .decimal(size)
    } else {
      picker.open(block, section, type === TYPE.A ? 4 : 16)
      text
        .decimal(picker.describe())
        .char(SLASH)
        .decimal(size)
        .put(CAUSES[picker.cause] ?? IN)
    }
    text.put(SCOPES[scope] ?? IN)
    if (type !== TYPE.SRV && size > 0) text.put(SPARES[picker.spare] ?? EMPTY)
    text.close()
  }

  /**
   * Writes one TXT record per instance, as many as fit. Each explains the instance's part in an A
   * or AAAA answer, depending on its address, or in an SRV answer if the query names a protocol or
   * port.
   */
  #writeRows(block: number, owner: number): void {
    const { table, message, selectors, chooser, reasons, strictSrv } = this.#deps
    const flags = table.getInt32(block + SERVICE.SECTIONS + SECTION.FLAGS, true)
    const isFiltered = isFilteredByToken(selectors, flags, strictSrv)
    const count = table.getInt32(block + SERVICE.ROW_COUNT, true)
    const rows = block + table.getInt32(block + SERVICE.ROWS, true)
    let selectedType = 0
    this.#refill()
    for (let i = 0; i < count; i++) {
      const row = rows + i * ROW.SIZE
      if (this.#sizeOf(block, row) > message.freeBytes) {
        // Over TCP no larger response is possible, so omit the rest without setting TC.
        if (!this.#deps.client.isTcp) message.isTruncated = true
        return
      }
      if (--this.#rowsLeft < 0) return this.#writeBusy(owner)
      const isV6 = table.getInt32(row + ROW.FAMILY, true) === ROW_FAMILY.V6
      const type = selectors.tokenLength > 0 ? TYPE.SRV : isV6 ? TYPE.AAAA : TYPE.A
      if (type !== selectedType) chooser.choose(block, type)
      selectedType = type
      this.#writeRow(block, row, owner, reasons.evaluate(row, type, isFiltered))
    }
  }

  #refill(): void {
    const { nowMs } = this.#deps.client
    const refill = Math.max(0, nowMs - this.#refilledMs) * ROWS_PER_MS
    this.#rowsLeft = Math.min(ROWS_BURST, Math.max(0, this.#rowsLeft) + refill)
    this.#refilledMs = nowMs
  }

  #writeBusy(owner: number): void {
    const start = this.#begin(owner)
    this.#text.open(BUSY).close()
    this.#end(start, this.#deps.message.at)
  }

  /** Returns the maximum size of an instance's TXT record. */
  #sizeOf(block: number, row: number): number {
    const { table } = this.#deps
    const family = table.getInt32(row + ROW.FAMILY, true)
    const isName = family < ROW_FAMILY.V4
    const ipv6 = family === ROW_FAMILY.DUAL ? IPV6_BYTES_MAX : 0
    const host = isName ? table.getUint8(block + table.getInt32(row + ROW.HOST, true)) : V6_TEXT_MAX
    const label = this.#labelOf(block, row)
    return RECORD_OVERHEAD + ROW_BYTES_MAX + host + ipv6 + (label === 0 ? 0 : table.getUint8(label))
  }

  /** Returns the table offset of the label of an instance's cluster, or 0. */
  #labelOf(block: number, row: number): number {
    const { table } = this.#deps
    const index = table.getInt32(row + ROW.SECTION, true)
    const section = block + SERVICE.SECTIONS + index * SECTION.SIZE
    const label = table.getInt32(section + SECTION.CLUSTER, true)
    return label === 0 ? 0 : block + label
  }

  #writeRow(block: number, row: number, owner: number, reason: number): void {
    const { table, message } = this.#deps
    const text = this.#text
    const start = this.#begin(owner)
    text.open(isInclusionReason(reason) ? IN : OUT).close()
    text.open(EMPTY)
    this.#putHost(block, row)
    text
      .char(COLON)
      .decimal(table.getInt32(row + ROW.PORT, true))
      .close()
    const label = this.#labelOf(block, row)
    if (label !== 0) text.open(CLUSTER_KEY).tableText(table, label).close()
    text
      .open(WEIGHT_KEY)
      .fraction(table.getFloat64(row + ROW.WEIGHT, true))
      .close()
    text
      .open(WHY_KEY)
      .put(REASON_NAMES[reason] ?? IN)
      .close()
    text
      .open(SINCE_KEY)
      .time(table.getFloat64(row + ROW.SINCE, true))
      .close()
    this.#putMetadataIPv6(block, row)
    this.#end(start, message.at)
  }

  #putMetadataIPv6(block: number, row: number): void {
    const { table } = this.#deps
    if (table.getInt32(row + ROW.FAMILY, true) !== ROW_FAMILY.DUAL) return
    const address = block + table.getInt32(row + ROW.HOST, true)
    for (let i = 0; i < 4; i++) this.#words[i] = table.getUint32(address + i * 4)
    this.#text.open(IPV6_KEY).v6(this.#words).close()
  }

  #putHost(block: number, row: number): void {
    const { table } = this.#deps
    const host = table.getInt32(row + ROW.HOST, true)
    const family = table.getInt32(row + ROW.FAMILY, true)
    if (family === ROW_FAMILY.V4) {
      this.#text.v4(host)
    } else if (family === ROW_FAMILY.DUAL) {
      this.#text.v4(table.getInt32(block + host + 16))
    } else if (family === ROW_FAMILY.V6) {
      for (let i = 0; i < 4; i++) this.#words[i] = table.getUint32(block + host + i * 4)
      this.#text.char(OPEN_BRACKET).v6(this.#words).char(CLOSE_BRACKET)
    } else {
      this.#text.tableText(table, block + host)
    }
  }

  /** Starts a TXT record and returns its offset. */
  #begin(owner: number): number {
    const { message } = this.#deps
    const start = message.at
    message.beginRecord(owner, TYPE.TXT, 0, 0)
    return start
  }

  #end(start: number, end: number): void {
    const { message } = this.#deps
    message.view.setUint16(
      message.start + start + RECORD_OVERHEAD - 2,
      end - start - RECORD_OVERHEAD,
    )
    message.answers++
  }
}

/** Returns the table offset of the 16-bit length that precedes a name's routing notes. */
export function routingNotesAt(table: DataView, block: number): number {
  const txt = block + table.getInt32(block + SERVICE.TXT_OFFSET, true)
  return txt + table.getInt32(block + SERVICE.TXT_BYTES, true)
}

/** Like `routingNotesAt`, but for the notes with the split of the instances that a client gets. */
export function findClientNotes(table: DataView, choice: SectionSelection): number {
  const { block, section, scope, local } = choice
  const first = routingNotesAt(table, block)
  const flag = first + 2 + table.getUint16(first)
  if (table.getUint16(first) === 0 || table.getUint16(flag) === 0) return first
  let at = flag + 2
  if (section === 0) return at
  const isLocal = scope === LOCALITY_SCOPE.LOCAL
  const index = isLocal ? local : (section - block - SERVICE.SECTIONS) / SECTION.SIZE
  for (let i = 0; i < index; i++) at += 2 + table.getUint16(at)
  return index === 0 ? first : at
}

const COLON = 0x3a
const SLASH = 0x2f
const OPEN_BRACKET = 0x5b
const CLOSE_BRACKET = 0x5d
const EMPTY = new Uint8Array(0)

type AnswerType = typeof TYPE.A | typeof TYPE.AAAA | typeof TYPE.SRV
const ADDRESS_TYPES: readonly AnswerType[] = [TYPE.A, TYPE.AAAA]
const SRV_TYPES: readonly AnswerType[] = [TYPE.SRV]
const COUNT_FIELDS = {
  [TYPE.A]: SECTION.A_COUNT,
  [TYPE.AAAA]: SECTION.AAAA_COUNT,
  [TYPE.SRV]: SECTION.SRV_COUNT,
} as const

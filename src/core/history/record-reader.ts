import { readFailure } from '../registry/check-failures.ts'
import { DEFAULT_CLUSTER } from '../registry/ids.ts'
import type { NameFilter } from './name-filter.ts'
import {
  RECORD_OFFSET,
  CLOSED_BY_CLIENT,
  DISCONNECTED,
  ENABLED_VALUES,
  FAR_BIT,
  RECORD_FLAG,
  TWO_POW_32,
  WEIGHT_NOT_SET,
  THRESHOLD_UNIT,
  WEIGHT_UNIT,
  type HistoryRecord,
  type PastInstance,
  type RecordKind,
} from './record.ts'
import {
  CHANGE_TYPES,
  CHANGE_SUBJECTS,
  type ChangeSubject,
  type ChangeType,
  type FieldEdit,
} from './change-types.ts'

const UTF8 = new TextDecoder()

/** Decodes all history records in a buffer. */
export function readRecords(bytes: Uint8Array): readonly HistoryRecord[] {
  const reader = new RecordReader(bytes)
  const records: HistoryRecord[] = []
  while (reader.next()) records.push(reader.read())
  return records
}

function matchesName(bytes: Uint8Array, from: number, length: number, names: NameFilter): boolean {
  const { octets: wanted, isWhole } = names
  if (isWhole ? length !== wanted.length : length < wanted.length) return false
  // Most names differ at their end.
  for (let i = wanted.length - 1; i >= 0; i--) if (bytes[from + i] !== wanted[i]) return false
  return true
}

function withFailure(instance: PastInstance, text: string): PastInstance {
  if (text === DISCONNECTED) return { ...instance, isDisconnected: true }
  if (text === CLOSED_BY_CLIENT) return { ...instance, isDisconnected: true, isClosed: true }
  const failure = readFailure(text)
  return failure === undefined ? instance : { ...instance, failure }
}

export function joinRecords(records: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  const joined = new Uint8Array(records.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const record of records) {
    joined.set(record, at)
    at += record.length
  }
  return joined
}

/**
 * A cursor over records written by `RecordWriter`. Decodes only those on which `read` is called.
 */
export class RecordReader {
  readonly #buffer: Uint8Array
  readonly #view: DataView
  #start = 0
  #next = 0
  /** Offset of the next field to decode. */
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#buffer = bytes
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  /** Advances to the next record. Returns false at the end. */
  next(): boolean {
    const start = this.#next
    const bytes = this.#buffer
    if (start + RECORD_OFFSET.NAMES + 2 > bytes.length) return false
    const length = (bytes[start] ?? 0) | ((bytes[start + 1] ?? 0) << 8)
    if (length < RECORD_OFFSET.NAMES + 2 || start + length > bytes.length) return false
    this.#start = start
    this.#next = start + length
    return true
  }

  /** The encoded bytes of the current record. */
  get bytes(): Uint8Array {
    return this.#buffer.subarray(this.#start, this.#next)
  }

  get at(): number {
    return this.#timeAt(this.#start + RECORD_OFFSET.TIME)
  }

  get kind(): RecordKind {
    if (this.#has(RECORD_FLAG.BASE)) return 'base'
    return this.#has(RECORD_FLAG.STATE) ? 'state' : 'news'
  }

  get subject(): ChangeSubject {
    return CHANGE_SUBJECTS[this.#flags & RECORD_FLAG.SUBJECT] ?? 'member'
  }

  /** Offset in the buffer at which the current record's namespace, group and name begin. */
  get namesFrom(): number {
    return this.#start + RECORD_OFFSET.NAMES + 2
  }

  get namesTo(): number {
    return this.namesFrom + this.#view.getUint16(this.#start + RECORD_OFFSET.NAMES, true)
  }

  /**
   * Advances to the next record that matches one of the filters, at a few ns per record. Returns
   * false at the end.
   */
  nextMatching(filters: readonly NameFilter[]): boolean {
    const bytes = this.#buffer
    while (this.next()) {
      const at = this.#start + RECORD_OFFSET.NAMES
      const length = (bytes[at] ?? 0) | ((bytes[at + 1] ?? 0) << 8)
      for (const names of filters) if (matchesName(bytes, at + 2, length, names)) return true
    }
    return false
  }

  /**
   * A hash that is equal for all records of one instance. The collision probability is about 1 in
   * 10^16.
   */
  get instanceId(): number {
    const view = this.#view
    const host = this.namesTo
    const cluster = host + 4 + view.getUint16(host, true)
    const end = cluster + 2 + view.getUint16(cluster, true)
    let a = this.#flags & RECORD_FLAG.EPHEMERAL
    let b = 0x811c_9dc5
    for (let i = host; i < end; i++) {
      const byte = this.#buffer[i] ?? 0
      a = Math.imul(a ^ byte, 0x0100_0193)
      b = Math.imul(b ^ byte, 0x5bd1_e995)
      b ^= b >>> 15
    }
    return (a >>> 0) * 0x20_0000 + (b >>> 11)
  }

  get isRemoval(): boolean {
    const type = this.#changeType()
    return type === 'left' || type === 'removed'
  }

  /** Decodes the current record. */
  read(): HistoryRecord {
    this.#at = this.#start + RECORD_OFFSET.NAMES
    const { at, kind, subject } = this
    const [namespace = '', group = '', name = ''] = this.#text().split('\n')
    const what = this.#changeType()
    const names = { namespace, group, name }
    const instance = subject === 'instance' ? this.#instance() : undefined
    const weightBefore = instance?.weightBefore
    const protectThreshold = subject === 'service' ? this.#u32() / THRESHOLD_UNIT : 0
    const by = this.#text() || undefined
    const failure = this.#at < this.#next ? this.#text() : ''
    const after = instance && withFailure(instance.after, failure)
    const rest = { instance: after, weightBefore, protectThreshold, by }
    const record = { at, kind, subject, what, ...names, ...rest }
    return this.#at < this.#next ? { ...record, ...this.#routingAndEdits() } : record
  }

  #routingAndEdits(): Pick<HistoryRecord, 'routing' | 'edits'> {
    const routing = new Map<string, string>()
    while (this.#at < this.#next) {
      const key = this.#text()
      if (key === '') break
      routing.set(key, this.#text())
    }
    const edits: FieldEdit[] = []
    while (this.#at < this.#next) {
      edits.push({ field: this.#text(), from: this.#text(), to: this.#text() })
    }
    return {
      routing: routing.size === 0 ? undefined : routing,
      edits: edits.length === 0 ? undefined : edits,
    }
  }

  #has(flag: number): boolean {
    return (this.#flags & flag) !== 0
  }

  get #flags(): number {
    return this.#buffer[this.#start + RECORD_OFFSET.FLAGS] ?? 0
  }

  #changeType(): ChangeType {
    return CHANGE_TYPES[this.#buffer[this.#start + RECORD_OFFSET.WORD] ?? 0] ?? 'changed'
  }

  #instance(): { readonly after: PastInstance; readonly weightBefore: number | undefined } {
    const ip = this.#text()
    const port = this.#view.getUint16(this.#at, true)
    this.#at += 2
    const cluster = this.#text() || DEFAULT_CLUSTER
    const weight = this.#u32() / WEIGHT_UNIT
    const standing = this.#buffer[this.#at++] ?? 0
    const since = this.#has(RECORD_FLAG.SINCE) ? this.#timeAt(this.#at) : this.at
    if (this.#has(RECORD_FLAG.SINCE)) this.#at += 6
    const weightBefore = this.#has(RECORD_FLAG.WEIGHT) ? this.#u32() / WEIGHT_UNIT : undefined
    const isEphemeral = this.#has(RECORD_FLAG.EPHEMERAL)
    const more = this.#has(RECORD_FLAG.MORE) ? this.#extraFields() : {}
    const after = { ip, port, cluster, isEphemeral, weight, standing, since, ...more }
    return { after, weightBefore }
  }

  #extraFields(): Pick<PastInstance, 'copiedFrom' | 'far' | 'override'> {
    const copiedFrom = this.#text() || undefined
    const by = this.#text()
    const thousandths = this.#u32()
    const weight = thousandths === WEIGHT_NOT_SET ? undefined : thousandths / WEIGHT_UNIT
    const last = this.#buffer[this.#at++] ?? 0
    const enabled = ENABLED_VALUES[last & ~FAR_BIT]
    const far = (last & FAR_BIT) !== 0 || undefined
    const isSet = weight !== undefined || enabled !== undefined
    return { copiedFrom, far, override: isSet ? { by, reported: { weight, enabled } } : undefined }
  }

  #timeAt(at: number): number {
    return this.#view.getUint32(at, true) + TWO_POW_32 * this.#view.getUint16(at + 4, true)
  }

  #u32(): number {
    this.#at += 4
    return this.#view.getUint32(this.#at - 4, true)
  }

  #text(): string {
    const from = this.#at + 2
    this.#at = from + this.#view.getUint16(this.#at, true)
    return UTF8.decode(this.#buffer.subarray(from, this.#at))
  }
}

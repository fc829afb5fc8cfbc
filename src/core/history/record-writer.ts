import { INSTANCE_STATUS, instanceStatusOf } from '../routing/instance-status.ts'
import { DEFAULT_CLUSTER } from '../registry/ids.ts'
import {
  isClosed,
  leaseKindOf,
  type Instance,
  type Metadata,
  type Override,
} from '../registry/instance.ts'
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
  type RecordKind,
} from './record.ts'
import {
  CHANGE_TYPES,
  CHANGE_SUBJECTS,
  type ChangeSubject,
  type ChangeType,
  type FieldEdit,
} from './change-types.ts'

/** Size at which a batch of history records is full. */
export const BATCH_BYTES = 65_536
/** Upper bound of a record's size. Names and routes have limits, and the rest is truncated. */
const RECORD_BYTES_MAX = 16_384
/** Maximum length of an author name in characters. */
const BY_MAX = 128

const UTF8 = new TextEncoder()
const TYPE_INDEXES: ReadonlyMap<ChangeType, number> = new Map(
  CHANGE_TYPES.map((type, i) => [type, i]),
)

const KIND_FLAGS: Readonly<Record<RecordKind, number>> = {
  news: 0,
  state: RECORD_FLAG.STATE,
  base: RECORD_FLAG.BASE,
}

/** The fields that history records of all subjects share. */
export interface RecordHeader {
  readonly at: number
  readonly kind: RecordKind
  readonly what: ChangeType
  readonly namespace: string
  readonly group: string
  readonly name: string
  /** The changed fields of an instance or service. The weight has its own place in the record. */
  readonly edits?: readonly FieldEdit[] | undefined
}

/** Encodes history records into a reusable buffer without allocating. */
export class RecordWriter {
  readonly #buffer = new Uint8Array(BATCH_BYTES + 2 * RECORD_BYTES_MAX)
  #size = 0

  get size(): number {
    return this.#size
  }

  /** True if the batch must be flushed before the next record is written. */
  get isFull(): boolean {
    return this.#size >= BATCH_BYTES
  }

  /** Returns the buffered records and clears the buffer. */
  flush(): Uint8Array<ArrayBuffer> {
    const batch = this.#buffer.slice(0, this.#size)
    this.#size = 0
    return batch
  }

  /** Writes an instance record. `before` is the instance's previous state, if any. */
  instance(
    head: RecordHeader,
    after: Instance,
    before?: Instance,
    by?: string,
    routing?: Metadata,
  ): void {
    const hasNewWeight = before !== undefined && before.weight !== after.weight
    const isOlder = after.since !== head.at
    const isEphemeral = after.kind === 'ephemeral'
    const hasMore = after.copiedFrom !== undefined || isSet(after.override)
    const flags =
      (hasMore ? RECORD_FLAG.MORE : 0) |
      (isEphemeral ? RECORD_FLAG.EPHEMERAL : 0) |
      (isOlder ? RECORD_FLAG.SINCE : 0) |
      (hasNewWeight ? RECORD_FLAG.WEIGHT : 0)
    const start = this.#begin(head, 'instance', flags)
    this.#text(after.ip)
    this.#u16(after.port)
    this.#text(after.cluster === DEFAULT_CLUSTER ? '' : after.cluster)
    this.#u32(Math.round(after.weight * WEIGHT_UNIT))
    const status = instanceStatusOf(after)
    this.#buffer[this.#size++] = status
    if (isOlder) this.#time(after.since)
    if (hasNewWeight) this.#u32(Math.round(before.weight * WEIGHT_UNIT))
    if (hasMore) this.#extraFields(after)
    const isLost = status === INSTANCE_STATUS.SILENT || head.what === 'removed'
    const loss = isClosed(after) ? CLOSED_BY_CLIENT : DISCONNECTED
    const failure = isLost && leaseKindOf(after) === 'connected' ? loss : after.failure
    this.#end(start, by, failure, routing, head.edits)
  }

  #extraFields({ copiedFrom, far, override }: Instance): void {
    const { weight, enabled } = override?.said ?? {}
    this.#text(truncate(copiedFrom ?? ''))
    this.#text(truncate(override?.by ?? ''))
    this.#u32(weight === undefined ? WEIGHT_NOT_SET : Math.round(weight * WEIGHT_UNIT))
    this.#buffer[this.#size++] = ENABLED_VALUES.indexOf(enabled) | (far === true ? FAR_BIT : 0)
  }

  service(head: RecordHeader, protectThreshold: number, by?: string, routing?: Metadata): void {
    const start = this.#begin(head, 'service')
    this.#u32(Math.round(protectThreshold * THRESHOLD_UNIT))
    this.#end(start, by, undefined, routing, head.edits)
  }

  /** Writes a config or member record. */
  other(head: RecordHeader, subject: 'config' | 'member', by?: string): void {
    this.#end(this.#begin(head, subject), by, undefined, undefined, head.edits)
  }

  /** Writes a record's header and returns its start offset. */
  #begin(head: RecordHeader, subject: ChangeSubject, flags = 0): number {
    const start = this.#size
    const bytes = this.#buffer
    bytes[start + RECORD_OFFSET.FLAGS] =
      CHANGE_SUBJECTS.indexOf(subject) | flags | KIND_FLAGS[head.kind]
    bytes[start + RECORD_OFFSET.WORD] = TYPE_INDEXES.get(head.what) ?? 0
    this.#size = start + RECORD_OFFSET.TIME
    this.#time(head.at)
    const names = this.#size
    this.#size += 2
    this.#characters(head.namespace)
    bytes[this.#size++] = 0x0a
    this.#characters(head.group)
    bytes[this.#size++] = 0x0a
    this.#characters(head.name)
    this.#lengthAt(names, this.#size - names - 2)
    return start
  }

  #end(
    start: number,
    by = '',
    failure?: string,
    routing?: Metadata,
    edits?: readonly FieldEdit[],
  ): void {
    this.#text(truncate(by))
    const hasEdits = edits?.some(isNotWeight) === true
    if (failure !== undefined || routing !== undefined || hasEdits) this.#text(failure ?? '')
    if (routing !== undefined) for (const text of [...routing].flat()) this.#text(text)
    if (hasEdits) {
      this.#text('')
      for (const edit of edits) {
        if (!isNotWeight(edit)) continue
        this.#text(edit.field)
        this.#text(edit.from)
        this.#text(edit.to)
      }
    }
    this.#lengthAt(start, this.#size - start)
  }

  #text(value: string): void {
    const start = this.#size
    this.#size += 2
    this.#characters(value)
    this.#lengthAt(start, this.#size - start - 2)
  }

  /**
   * Writes a string as UTF-8. Most are short ASCII, for which a loop is three times faster than
   * `TextEncoder`.
   */
  #characters(value: string): void {
    const bytes = this.#buffer
    const start = this.#size
    const { length } = value
    for (let i = 0; i < length; i++) {
      const code = value.charCodeAt(i)
      if (code > 0x7f) {
        this.#size = start + UTF8.encodeInto(value, bytes.subarray(start)).written
        return
      }
      bytes[start + i] = code
    }
    this.#size = start + length
  }

  #time(value: number): void {
    const whole = Math.max(0, Math.floor(value))
    this.#u32(whole % TWO_POW_32)
    this.#u16(Math.floor(whole / TWO_POW_32))
  }

  #u16(value: number): void {
    this.#lengthAt(this.#size, value)
    this.#size += 2
  }

  #u32(value: number): void {
    const bytes = this.#buffer
    const at = this.#size
    bytes[at] = value
    bytes[at + 1] = value >>> 8
    bytes[at + 2] = value >>> 16
    bytes[at + 3] = value >>> 24
    this.#size = at + 4
  }

  #lengthAt(at: number, length: number): void {
    this.#buffer[at] = length
    this.#buffer[at + 1] = length >>> 8
  }
}

function isNotWeight({ field }: FieldEdit): boolean {
  return field !== 'weight'
}

function truncate(text: string): string {
  return text.length > BY_MAX ? text.slice(0, BY_MAX) : text
}

/**
 * Returns true if the override changes the weight or the `enabled` flag, the only overridden fields
 * that the history records.
 */
function isSet(override: Override | undefined): boolean {
  return override?.said.weight !== undefined || override?.said.enabled !== undefined
}

/**
 * Returns true if two instances would have the same status, failure, weight, origin and override in
 * a history record.
 */
export function hasSameHistoryFields(a: Instance, b: Instance): boolean {
  const isSame = a.weight === b.weight && a.copiedFrom === b.copiedFrom && a.far === b.far
  if (!isSame || instanceStatusOf(a) !== instanceStatusOf(b) || a.failure !== b.failure)
    return false
  const { override: first } = a
  const { override: second } = b
  if (first === second || (!isSet(first) && !isSet(second))) return true
  const isSameReported =
    first?.said.weight === second?.said.weight && first?.said.enabled === second?.said.enabled
  return isSameReported && first?.by === second?.by
}

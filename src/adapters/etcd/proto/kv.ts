import { ProtoReader, ProtoWriter, type EtcdMethod } from './wire.ts'

/** An etcd entry. `revision` is the revision of its last change. */
export interface KeyValue {
  readonly key: string
  readonly value: string
  readonly revision: number
}

/** Reads the keys with `from <= key < to`, or only `from` if `to` is omitted. */
export interface RangeRequest {
  readonly from: string
  readonly to?: string
  readonly limit?: number
  /** The revision to read at. Undefined reads the latest, including all acknowledged writes. */
  readonly revision?: number | undefined
  /** If true, the response contains keys without their values. */
  readonly isKeysOnly?: boolean
  readonly isCount?: boolean
  /** If true, the etcd member reads its own data without asking the leader. */
  readonly isSerializable?: boolean
}

export interface RangeResponse {
  /** The revision of the store when it was read. */
  readonly revision: number
  readonly entries: readonly KeyValue[]
  readonly hasMore: boolean
  readonly count: number
}

/**
 * A transaction precondition on a key's revision (0 means that the key must not exist) or on its
 * value.
 */
export type TxnCondition =
  | { readonly key: string; readonly revision: number }
  | { readonly key: string; readonly value: string }

export type TxnOperation =
  /** With `lease`, the key is deleted when the lease expires. */
  | { readonly put: string; readonly value: string; readonly lease?: number }
  | { readonly delete: string; readonly to?: string }
  | { readonly get: string; readonly isKeysOnly?: boolean }

export interface TxnRequest {
  readonly compare: readonly TxnCondition[]
  readonly success: readonly TxnOperation[]
  readonly failure: readonly TxnOperation[]
}

export interface TxnResponse {
  readonly revision: number
  readonly hasSucceeded: boolean
  /** The entries read by each operation. Empty for operations that do not read. */
  readonly results: readonly (readonly KeyValue[])[]
}

export const RANGE: EtcdMethod<RangeRequest, RangeResponse> = {
  path: '/etcdserverpb.KV/Range',
  encode: ProtoWriter.of(writeRange),
  decode(bytes) {
    const entries: KeyValue[] = []
    let revision = 0
    let hasMore = false
    let count = 0
    ProtoReader.read(bytes, (field, reader) => {
      if (field === 1) revision = readRevision(reader)
      else if (field === 2) entries.push(readKeyValue(reader))
      else if (field === 3) hasMore = reader.number() === 1
      else if (field === 4) count = reader.number()
    })
    return { revision, entries, hasMore, count }
  },
}

export const TXN: EtcdMethod<TxnRequest, TxnResponse> = {
  path: '/etcdserverpb.KV/Txn',
  encode: ProtoWriter.of(({ compare, success, failure }, writer) => {
    writer.messages(1, compare, writeComparison)
    writer.messages(2, success, writeOperation).messages(3, failure, writeOperation)
  }),
  decode(bytes) {
    const results: (readonly KeyValue[])[] = []
    let revision = 0
    let hasSucceeded = false
    ProtoReader.read(bytes, (field, reader) => {
      if (field === 1) revision = readRevision(reader)
      else if (field === 2) hasSucceeded = reader.number() === 1
      else if (field === 3) results.push(readResponse(reader))
    })
    return { revision, hasSucceeded, results }
  },
}

/** etcd method that discards all superseded versions before a revision. */
export const COMPACT: EtcdMethod<number, void> = {
  path: '/etcdserverpb.KV/Compact',
  encode: ProtoWriter.of((value, writer) => writer.number(1, value).number(2, true)),
  decode: () => undefined,
}

/** Decodes an entry as etcd stores it in its database. */
export function decodeKeyValue(bytes: Uint8Array): KeyValue {
  return readKeyValue({ message: (visit) => ProtoReader.read(bytes, visit) })
}

export function readKeyValue(source: Pick<ProtoReader, 'message'>): KeyValue {
  let key = ''
  let value = ''
  let revision = 0
  source.message((field, reader) => {
    if (field === 1) key = reader.text()
    else if (field === 3) revision = reader.number()
    else if (field === 5) value = reader.text()
  })
  return { key, value, revision }
}

/** Reads the revision from an etcd response header. */
export function readRevision(reader: ProtoReader): number {
  let revision = 0
  reader.message((field) => {
    if (field === 3) revision = reader.number()
  })
  return revision
}

function readEntries(reader: ProtoReader): readonly KeyValue[] {
  const entries: KeyValue[] = []
  reader.message((field) => {
    if (field === 2) entries.push(readKeyValue(reader))
  })
  return entries
}

/** Reads one operation's response in a transaction. Only range responses contain entries. */
function readResponse(reader: ProtoReader): readonly KeyValue[] {
  let entries: readonly KeyValue[] = []
  reader.message((field) => {
    if (field === 1) entries = readEntries(reader)
  })
  return entries
}

function writeRange(request: RangeRequest, writer: ProtoWriter): void {
  const { from, to, limit, revision, isKeysOnly, isCount, isSerializable } = request
  writer.text(1, from).text(2, to).number(3, limit).number(4, revision)
  writer.number(7, isSerializable).number(8, isKeysOnly).number(9, isCount)
}

/**
 * Writes a transaction condition as etcd's `Compare` message. Its `result` field keeps the default,
 * EQUAL. Its `target` field is 2 (MOD) to compare the revision, or 3 (VALUE) to compare the value.
 */
function writeComparison(comparison: TxnCondition, writer: ProtoWriter): void {
  if ('value' in comparison) writer.number(2, 3).text(3, comparison.key).text(7, comparison.value)
  else writer.number(2, 2).text(3, comparison.key).number(6, comparison.revision)
}

function writeOperation(operation: TxnOperation, writer: ProtoWriter): void {
  if ('put' in operation) {
    writer.message(2, operation, ({ put, value, lease }, into) => {
      into.text(1, put).text(2, value).number(3, lease)
    })
  } else if ('delete' in operation) {
    writer.message(3, operation, (op, into) => void into.text(1, op.delete).text(2, op.to))
  } else {
    const { get: from, isKeysOnly = false } = operation
    writer.message(1, { from, isKeysOnly }, writeRange)
  }
}

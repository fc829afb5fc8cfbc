import { readKeyValue, readRevision, type KeyValue } from './kv.ts'
import { ProtoReader, ProtoWriter } from './wire.ts'

export interface WatchRequest {
  readonly from: string
  readonly to: string
  /** The first revision to receive. */
  readonly revision: number
}

export interface WatchEvent extends Omit<KeyValue, 'value'> {
  /** The key's new value. Undefined if the key was deleted. */
  readonly value: string | undefined
}

export interface EtcdWatchResponse {
  /**
   * etcd's current revision. If the response has no events, all changes up to this revision have
   * already been delivered.
   */
  readonly revision: number
  readonly isCreated: boolean
  /** Why etcd ended the watch. Undefined while it continues. */
  readonly ended: string | undefined
  /** If the watch ended because of compaction, the oldest revision still available. Otherwise 0. */
  readonly compactRevision: number
  /**
   * True if etcd split a large response and the next response continues the events of the same
   * revision.
   */
  readonly isFragment: boolean
  readonly events: readonly WatchEvent[]
}

export const WATCH_PATH = '/etcdserverpb.Watch/Watch'

/** Encodes a watch request that enables progress notifications and fragmented responses. */
export const encodeWatch: (request: WatchRequest) => Uint8Array = ProtoWriter.of(
  (value, writer) => {
    writer.message(1, value, ({ from, to, revision }, into) => {
      into.text(1, from).text(2, to).number(3, revision).number(4, true).number(8, true)
    })
  },
)

export function decodeWatch(bytes: Uint8Array): EtcdWatchResponse {
  const events: WatchEvent[] = []
  let revision = 0
  let compactRevision = 0
  let reason = ''
  let isCreated = false
  let isCanceled = false
  let isFragment = false
  ProtoReader.read(bytes, (field, reader) => {
    if (field === 1) revision = readRevision(reader)
    else if (field === 3) isCreated = reader.number() === 1
    else if (field === 4) isCanceled = reader.number() === 1
    else if (field === 5) compactRevision = reader.number()
    else if (field === 6) reason = reader.text()
    else if (field === 7) isFragment = reader.number() === 1
    else if (field === 11) events.push(readEvent(reader))
  })
  const ended = isCanceled ? reason || 'etcd cancelled the watch' : undefined
  return { revision, isCreated, ended, compactRevision, isFragment, events }
}

function readEvent(reader: ProtoReader): WatchEvent {
  let isDeleted = false
  let entry: KeyValue = { key: '', value: '', revision: 0 }
  reader.message((field) => {
    if (field === 1) isDeleted = reader.number() === 1
    else if (field === 2) entry = readKeyValue(reader)
  })
  return { ...entry, value: isDeleted ? undefined : entry.value }
}

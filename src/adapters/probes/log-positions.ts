// Converts the databases' notations of a log position to positions that can be compared.

import type { Interval, LogPosition, StreamPosition } from '../../core/health/check.ts'

const WAL_PAGE_BYTES = 8_192
/** The size of an ordinary WAL record, which may hold several whole pages of a table. */
const WAL_RECORD_BYTES = 4 * WAL_PAGE_BYTES
/** A GTID set with more sources or domains has no position. */
const STREAMS_MAX = 256
/** A GTID set with more intervals has no position either. */
const INTERVALS_MAX = 1_024
/** A UUID or numbers, and MySQL's optional tag. */
const STREAM_NAME = /^[\da-f-]{1,36}(?::\w{1,32})?$/i

/** Returns the position in a log with one stream, or undefined if the offset is not valid. */
export function singleStream(offset: number): LogPosition | undefined {
  return isOffset(offset) ? { log: offset } : undefined
}

/** Returns the WAL offset of an LSN such as `0/3000060`, or NaN if the value is no LSN. */
export function parseLsn(lsn: unknown): number {
  const [, high = '', low = ''] = /^([\dA-F]{1,8})\/([\dA-F]{1,8})$/.exec(String(lsn)) ?? []
  return Number.parseInt(high, 16) * 2 ** 32 + Number.parseInt(low, 16)
}

export function formatLsn(offset: number): string | undefined {
  if (!isOffset(offset)) return undefined
  const halves = [Math.floor(offset / 2 ** 32), offset % 2 ** 32]
  return halves.map((half) => half.toString(16).toUpperCase()).join('/')
}

/**
 * Returns the position of a PostgreSQL replica. Between commits, a primary writes only whole pages,
 * so its position may rest inside a record. A replica that waits for the remainder is not behind.
 */
export function replayPosition(replayed: number, received: number): LogPosition | undefined {
  const waiting = received - replayed
  const isInRecord = received % WAL_PAGE_BYTES === 0 && waiting > 0 && waiting <= WAL_RECORD_BYTES
  return singleStream(isInRecord ? received : replayed)
}

/**
 * Reads a MySQL GTID set, such as `UUID:1-5:7,UUID:1`. A tag, as in `UUID:1-5:TAG:1-2`, numbers its
 * transactions separately. Returns undefined if the set is not valid, or too large.
 */
export function parseGtidSet(set: string): LogPosition | undefined {
  const streams = new Map<string, Interval[]>()
  let count = 0
  for (const source of set === '' ? [] : set.split(',')) {
    const [uuid = '', ...parts] = source.split(':')
    let name = uuid
    for (const part of parts) {
      if (!/^\d/.test(part)) {
        name = `${uuid}:${part}`
        continue
      }
      const [first = Number.NaN, last = first] = part.split('-').map(Number)
      const intervals = streams.getOrInsert(name, [])
      // MySQL writes the intervals of a source in ascending order.
      const isInOrder = (intervals.at(-1)?.[1] ?? 0) < first && first <= last
      if (!STREAM_NAME.test(name) || !isOffset(last) || !isInOrder) return undefined
      if (++count > INTERVALS_MAX || streams.size > STREAMS_MAX) return undefined
      intervals.push([first, last])
    }
  }
  return Object.fromEntries(Array.from(streams, ([name, each]) => [name, fillLeadingGap(each)]))
}

/**
 * Counts the transactions before the first interval as present. A replica that was attached by file
 * and position got them with its copy of the data, without their GTIDs. Any later gap is a
 * transaction that the server lacks.
 */
function fillLeadingGap([first, ...rest]: readonly Interval[]): StreamPosition {
  const end = first?.[1] ?? 0
  return rest.length === 0 ? end : [[1, end], ...rest]
}

/**
 * Returns a GTID set for display, without its tagged transactions. A tag is free text, and evidence
 * holds none. Three dots at the end show that something was left out.
 */
export function omitTaggedGtids(set: string): string {
  const untagged = set.replaceAll(/:[a-z_][^,]*/gi, '')
  return untagged === set ? set : `${untagged}...`
}

/** Reads the sequence number of each domain from a MariaDB GTID position, such as `0-1-5,1-2-7`. */
export function parseGtidPosition(position: string): LogPosition | undefined {
  return parseStreams(position, (gtid) => {
    const [domain = '', , sequence] = gtid.split('-')
    return [[domain, Number(sequence)]]
  })
}

/** Reads the highest sequence number of each server in each domain from a list of MariaDB GTIDs. */
export function parseGtidWriters(gtids: string): LogPosition | undefined {
  return parseStreams(gtids, (gtid) => {
    const [domain = '', server = '', sequence] = gtid.split('-')
    return [[`${domain}-${server}`, Number(sequence)]]
  })
}

type Stream = readonly [name: string, count: number]

/** Returns the highest count of each stream in a list, or undefined if the list is not valid. */
function parseStreams(
  list: string,
  parse: (item: string) => readonly Stream[],
): LogPosition | undefined {
  const items = list === '' ? [] : list.split(',', STREAMS_MAX + 1)
  const highest = new Map<string, number>()
  for (const [name, count] of items.flatMap(parse)) {
    if (!STREAM_NAME.test(name) || !isOffset(count)) return undefined
    highest.set(name, Math.max(count, highest.get(name) ?? 0))
  }
  const isTooLong = Math.max(items.length, highest.size) > STREAMS_MAX
  return isTooLong ? undefined : Object.fromEntries(highest)
}

function isOffset(offset: number): boolean {
  return Number.isSafeInteger(offset) && offset >= 0
}

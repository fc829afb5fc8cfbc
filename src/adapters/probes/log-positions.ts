// Converts the databases' notations of a log position to counters that can be compared.

import type { LogPosition } from '../../core/health/check.ts'

const WAL_PAGE_BYTES = 8_192
/** The size of an ordinary WAL record, which may hold several whole pages of a table. */
const WAL_RECORD_BYTES = 4 * WAL_PAGE_BYTES
/** A GTID set with more sources or domains has no position. */
const STREAMS_MAX = 256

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

/** Counts the transactions of each source in a MySQL GTID set, such as `UUID:1-5:7,UUID:1`. */
export function parseGtidSet(set: string): LogPosition | undefined {
  return parseStreams(set, (source) => {
    const [uuid = '', ...parts] = source.split(':')
    // The other parts are tags.
    const intervals = parts.filter((part) => /^\d/.test(part)).map((part) => part.split('-'))
    const sizes = intervals.map(([first, last = first]) => Number(last) - Number(first) + 1)
    return [uuid, sizes.reduce((sum, size) => sum + size, 0)]
  })
}

/** Reads the sequence number of each domain from a MariaDB GTID position, such as `0-1-5,1-2-7`. */
export function parseGtidPosition(position: string): LogPosition | undefined {
  return parseStreams(position, (gtid) => {
    const [domain = '', , sequence] = gtid.split('-')
    return [domain, Number(sequence)]
  })
}

function parseStreams(
  list: string,
  parse: (item: string) => readonly [name: string, count: number],
): LogPosition | undefined {
  const streams = list === '' ? [] : list.split(',', STREAMS_MAX + 1).map(parse)
  const isValid = streams.every(
    ([name, count]) => /^[\da-f-]{1,36}$/i.test(name) && isOffset(count),
  )
  return isValid && streams.length <= STREAMS_MAX ? Object.fromEntries(streams) : undefined
}

function isOffset(offset: number): boolean {
  return Number.isSafeInteger(offset) && offset >= 0
}

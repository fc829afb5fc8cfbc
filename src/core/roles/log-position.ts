// Compares the positions of two databases as sets of numbered changes.
//
// Most logs grow only at their end, so one number describes them. MySQL's do not: each member of a
// Group Replication reserves a block of a million transaction numbers. After a switchover, a server
// may have `1-43:1000001`, and its next transaction gets the number 44.

import type { Interval, LogPosition, StreamPosition } from '../health/check.ts'

/** Returns true if `a` has a change that `b` lacks. */
export function isBeyond(a: LogPosition, b: LogPosition): boolean {
  return Object.entries(a).some(([stream, own]) => !contains(b[stream] ?? 0, own))
}

/** Returns the changes that both positions have. */
export function intersect(a: LogPosition, b: LogPosition): LogPosition {
  const streams = Object.entries(a).map(([stream, own]): [string, StreamPosition] => {
    return [stream, intersectIntervals(intervalsOf(own), intervalsOf(b[stream] ?? 0))]
  })
  return Object.fromEntries(streams)
}

/** Returns the number of the last change in a stream, or 0 if the stream is empty. */
function highestOf(position: StreamPosition): number {
  return typeof position === 'number' ? position : (position.at(-1)?.[1] ?? 0)
}

function contains(whole: StreamPosition, part: StreamPosition): boolean {
  if (typeof whole === 'number') return highestOf(part) <= whole
  const intervals = intervalsOf(part)
  return sizeOf(intersectIntervals(whole, intervals)) === sizeOf(intervals)
}

function intervalsOf(position: StreamPosition): readonly Interval[] {
  if (typeof position !== 'number') return position
  return position === 0 ? [] : [[1, position]]
}

function sizeOf(intervals: readonly Interval[]): number {
  return intervals.reduce((size, [first, last]) => size + (last - first + 1), 0)
}

/** Walks both lists in order, and always leaves the interval that ends first. */
function intersectIntervals(a: readonly Interval[], b: readonly Interval[]): readonly Interval[] {
  const common: Interval[] = []
  let [indexInA, indexInB] = [0, 0]
  for (;;) {
    const [ofA, ofB] = [a[indexInA], b[indexInB]]
    if (ofA === undefined || ofB === undefined) return common
    const [first, last] = [Math.max(ofA[0], ofB[0]), Math.min(ofA[1], ofB[1])]
    if (first <= last) common.push([first, last])
    if (ofA[1] < ofB[1]) indexInA++
    else indexInB++
  }
}

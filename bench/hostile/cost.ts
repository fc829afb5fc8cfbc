import { readdirSync, readFileSync } from 'node:fs'
import type { HostileRequest, Target } from './send.ts'

/** CPU time allowed per started 10 KB of a request, in ms. */
const BUDGET_MS = 5
/**
 * Extra CPU time allowed per MB that the client reads; a list of 2,000 instances is 1 MB. Copying
 * it to the network takes 0.8 ms, and the next response is not built until this one is read.
 */
const READ_MB_MS = 2
/**
 * Extra CPU time allowed per gRPC call, mostly for Node's HTTP/2 stream. Fair scheduling keeps one
 * client from taking all the time; see `flood-latency.ts`.
 */
const CALL_MS = 0.1
/**
 * Extra CPU time allowed per individually synced write, which wakes the storage thread and then the
 * main thread.
 */
const WRITE_MS = 0.6
/**
 * Maximum attempts per request. On a busy host the same work takes up to three times as long, so
 * the minimum counts; a request that is too expensive stays so in every attempt.
 */
const TRIES = 100

export interface Cost {
  readonly name: string
  readonly bytes: number
  readonly ms: number
  /** Share of the allowed cost. Above 1, the request is too expensive. */
  readonly share: number
}

/** Returns the lowest cost of several attempts, stopping once the share is at most `enough`. */
export async function costOf(
  target: Target,
  request: HostileRequest,
  enough: number = 1,
): Promise<Cost> {
  const { name, length, calls = 0, writes = 0 } = request
  let ms = Number.POSITIVE_INFINITY
  let share = Number.POSITIVE_INFINITY
  for (let tries = 0; tries < TRIES && share > enough; tries++) {
    const before = threadsOf(target.pid)
    const received = await request.send(target)
    const read = (received / 1e6) * READ_MB_MS
    const extra = read + calls * CALL_MS + writes * WRITE_MS
    const allowed = BUDGET_MS * Math.ceil(length / 10_000) + extra
    const now = msBetween(before, threadsOf(target.pid))
    if (now / allowed >= share) continue
    ms = now
    share = now / allowed
  }
  return { name, bytes: length, ms, share }
}

/** Processor time of each thread, in ns. */
function threadsOf(pid: number): ReadonlyMap<string, number> {
  const threads = new Map<string, number>()
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    try {
      const [ns] = readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'utf8').split(' ')
      threads.set(thread, Number(ns))
    } catch {
      // It has just ended.
    }
  }
  return threads
}

/**
 * Returns the CPU time between two readings, or infinity if a thread ended and its time was lost.
 */
function msBetween(
  before: ReadonlyMap<string, number>,
  after: ReadonlyMap<string, number>,
): number {
  let ns = 0
  for (const [thread, now] of after) ns += now - (before.get(thread) ?? 0)
  const hasLost = [...before.keys()].some((thread) => !after.has(thread))
  return hasLost ? Number.POSITIVE_INFINITY : ns / 1e6
}

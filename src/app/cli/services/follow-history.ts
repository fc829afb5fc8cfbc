import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage, hasCode } from '../../../kernel/errors.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import type { PastChangeJson } from '../../../api/history.ts'

const POLL_MS = 1_000
/** The changes to read in one poll, and in a second request if all of those are new. */
const POLLED = 100
const BURST_MAX = 10_000

interface HistoryFeed {
  /** The number of past changes to print first. */
  readonly backlog: number
  /** Returns the latest changes, newest first. */
  readonly read: (limit: number) => Promise<readonly PastChangeJson[]>
  readonly format: (change: PastChangeJson) => string
}

/**
 * Prints changes, oldest first, until a signal arrives. Polls the stored history, because the event
 * stream has no reasons and loses what happens while a server restarts.
 */
export async function followHistory(
  { backlog, read, format }: HistoryFeed,
  context: ClientCommandContext,
): Promise<number> {
  const print = (changes: readonly PastChangeJson[]): void =>
    context.write(changes.toReversed().map(format).join(''))
  const first = await read(Math.max(backlog, POLLED))
  print(first.slice(0, backlog))
  let seen = new Set(first.map(keyOf))
  const isSeen = (change: PastChangeJson): boolean => seen.has(keyOf(change))
  let isReachable = true
  const stop = new AbortController()
  void context.waitForSignal().then(() => stop.abort())
  while (await sleep(POLL_MS, true, { signal: stop.signal }).catch(() => false)) {
    try {
      let changes = await read(POLLED)
      if (changes.length >= POLLED && !changes.some(isSeen)) changes = await read(BURST_MAX)
      const oldest = changes.findLastIndex(isSeen)
      if (oldest < 0 && changes.length >= BURST_MAX) warn(context, 'some changes were skipped')
      print((oldest < 0 ? changes : changes.slice(0, oldest)).filter((change) => !isSeen(change)))
      seen = new Set([...new Set([...changes.map(keyOf), ...seen])].slice(0, BURST_MAX))
      isReachable = true
    } catch (error) {
      if (!hasCode(error, 'unavailable')) throw error
      if (isReachable) warn(context, `${errorMessage(error)}; retrying`)
      isReachable = false
    }
  }
  return 0
}

function keyOf({ at, subject, what, group, name, instance }: PastChangeJson): string {
  return JSON.stringify([at, subject, what, group, name, instance])
}

import { lookup } from 'node:dns/promises'
import { eventually } from '../eventually.ts'

const INTERVAL_MS = 100

export interface WriteAttempt {
  /** The addresses that `getaddrinfo` returned. Empty if it failed. */
  readonly addresses: readonly string[]
  /** Wall-clock time at which `getaddrinfo` returned. */
  readonly resolvedAt: number
  /** `rejected` means that the write reached a replica. */
  readonly outcome: 'written' | 'rejected' | 'failed' | 'unresolved'
}

export interface WriteCounts {
  readonly attempts: number
  readonly written: number
  readonly reachedReplica: number
  /** Lookups that returned more than one address. */
  readonly ambiguousAnswers: number
}

/** An application that resolves a name through glibc every 100 ms, connects and writes. */
export class Writer implements Disposable {
  /** The finished attempts. */
  readonly attempts: WriteAttempt[] = []
  readonly #running = new Set<Promise<void>>()
  readonly #timer: NodeJS.Timeout

  constructor(name: string, write: (host: string) => Promise<boolean>) {
    this.#timer = setInterval(() => {
      const running = attemptWrite(name, write).then((attempt) => {
        this.attempts.push(attempt)
        this.#running.delete(running)
      })
      this.#running.add(running)
    }, INTERVAL_MS)
  }

  /** Returns the finished attempts that resolved the name at or after `time`, in that order. */
  since(time: number): readonly WriteAttempt[] {
    const later = this.attempts.filter(({ resolvedAt }) => resolvedAt >= time)
    return later.toSorted((a, b) => a.resolvedAt - b.resolvedAt)
  }

  /** Waits for a write to `host`, and returns when the name first resolved to it after `time`. */
  async waitForWrite(host: string, time: number = Date.now()): Promise<number> {
    const toHost = (): readonly WriteAttempt[] =>
      this.since(time).filter(({ addresses }) => addresses[0] === host)
    await eventually(() => {
      if (toHost().some(({ outcome }) => outcome === 'written')) return
      throw new Error(`no write to ${host}; last: ${JSON.stringify(this.attempts.at(-1))}`)
    })
    return Math.min(...toHost().map(({ resolvedAt }) => resolvedAt))
  }

  /** Waits for `count` further attempts and returns them. */
  async next(count: number): Promise<readonly WriteAttempt[]> {
    const time = Date.now()
    return await eventually(() => {
      const attempts = this.since(time)
      if (attempts.length < count) throw new Error('the writer has stalled')
      return attempts
    })
  }

  /** Waits for the attempts that are running now. */
  async settle(): Promise<void> {
    await Promise.all(this.#running)
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}

export function countWrites(attempts: readonly WriteAttempt[]): WriteCounts {
  return {
    attempts: attempts.length,
    written: attempts.filter(({ outcome }) => outcome === 'written').length,
    reachedReplica: attempts.filter(({ outcome }) => outcome === 'rejected').length,
    ambiguousAnswers: attempts.filter(({ addresses }) => addresses.length > 1).length,
  }
}

async function attemptWrite(
  name: string,
  write: (host: string) => Promise<boolean>,
): Promise<WriteAttempt> {
  const found = await lookup(name, { all: true }).catch(() => [])
  const addresses = found.map(({ address }) => address)
  const answer = { addresses, resolvedAt: Date.now() }
  const [host] = addresses
  if (host === undefined) return { ...answer, outcome: 'unresolved' }
  try {
    return { ...answer, outcome: (await write(host)) ? 'written' : 'rejected' }
  } catch {
    return { ...answer, outcome: 'failed' }
  }
}

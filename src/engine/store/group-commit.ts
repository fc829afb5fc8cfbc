import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Rng } from '../../kernel/rng.ts'
import { newWriteId, type Revision } from '../../core/store/ids.ts'
import { WriteGroup } from '../../core/store/write-group.ts'
import { checkWrite, type StoreWrite } from '../../core/store/write.ts'
import type { EngineClock } from '../ports.ts'
import { stalledRequestError } from '../time/stall-detector.ts'

/** The longest time that writes wait for the commits in flight, which may be about to time out. */
const WAIT_MAX_MS = millis(20)

export type CommitOutcome = { readonly revision: Revision } | 'conflict'

export interface Writer {
  /** True if the write must not be sent again, because its client may have given up. */
  readonly isStale: boolean
  /** After this time, the client may have given up although this server has not stalled. */
  readonly until: number
}

interface QueuedWrite {
  readonly write: StoreWrite
  readonly writer: Writer
  readonly outcome: PromiseWithResolvers<CommitOutcome>
}

export interface GroupCommitDeps {
  readonly clock: Pick<EngineClock, 'after'>
  readonly rng: Rng
  readonly commit: (write: StoreWrite, writer: Writer) => Promise<CommitOutcome>
  /** The number of entries that `commit` adds to a write. */
  readonly reservedEntries?: number
}

/**
 * Commits concurrent writes in one transaction, because a transaction costs etcd and every member
 * far more than its entries. Writes that arrive during a commit form the next group. The group is
 * an ordinary write with an ID of its own, so all other members apply it. If it conflicts or
 * exceeds a limit of etcd, nothing was stored, and each of its writes is committed alone.
 */
export class GroupCommit {
  readonly #deps: GroupCommitDeps
  #queue: QueuedWrite[] = []
  #inFlight = 0
  #timer: Disposable | undefined

  constructor(deps: GroupCommitDeps) {
    this.#deps = deps
  }

  commit(write: StoreWrite, writer: Writer): Promise<CommitOutcome> {
    // An invalid write must not fail the rest of its group.
    checkWrite(write)
    const outcome = Promise.withResolvers<CommitOutcome>()
    if (this.#queue.push({ write, writer, outcome }) === 1) this.#schedule()
    return outcome.promise
  }

  #schedule(): void {
    // The writes that have passed one read barrier arrive in consecutive microtasks.
    if (this.#inFlight === 0) void Promise.resolve().then(() => this.#flush())
    else this.#timer = this.#deps.clock.after(WAIT_MAX_MS, () => this.#flush())
  }

  #flush(): void {
    const queue = this.#queue
    this.#queue = []
    this.#timer?.[Symbol.dispose]()
    let group = new WriteGroup(this.#deps.reservedEntries)
    let members: QueuedWrite[] = []
    for (const queued of queue) {
      if (queued.writer.isStale) {
        queued.outcome.reject(stalledRequestError())
        continue
      }
      if (!group.accepts(queued.write)) {
        void this.#send(group, members)
        group = new WriteGroup(this.#deps.reservedEntries)
        members = []
      }
      group.add(queued.write)
      members.push(queued)
    }
    void this.#send(group, members)
  }

  async #send(group: WriteGroup, members: readonly QueuedWrite[]): Promise<void> {
    const [first, second] = members
    if (first === undefined) return
    const write = second === undefined ? first.write : group.toWrite(newWriteId(this.#deps.rng))
    const writer = {
      until: Math.min(...members.map((member) => member.writer.until)),
      get isStale(): boolean {
        return members.some((member) => member.writer.isStale)
      },
    }
    this.#inFlight++
    try {
      const written = await this.#deps.commit(write, writer).catch((error: unknown) => {
        // An operator may have lowered etcd's --max-txn-ops or --max-request-bytes.
        const isInvalid = error instanceof CairnError && error.code === 'invalid_argument'
        if (isInvalid && second !== undefined) return 'conflict' as const
        throw error
      })
      for (const member of members) {
        if (written !== 'conflict' || second === undefined) member.outcome.resolve(written)
        else if (member.writer.isStale) member.outcome.reject(stalledRequestError())
        else member.outcome.resolve(this.#deps.commit(member.write, member.writer))
      }
    } catch (error) {
      for (const { outcome } of members) outcome.reject(error)
    }
    if (--this.#inFlight === 0) this.#flush()
  }
}

import { CairnError, ignore } from '../../kernel/errors.ts'

/** Maximum total size of queued writes, in characters. */
const WAITING_SIZE = 16 * 1024 * 1024
/** Size charged for each queued write in addition to its content. */
const WRITE_OVERHEAD = 500

/**
 * Serializes this member's writes to the same key. Otherwise all but one would repeatedly conflict
 * and retry.
 */
export class WriteQueues {
  readonly #last = new Map<string, Promise<unknown>>()
  #waitingSize = 0

  /**
   * Runs `write` after the earlier writes to `key` have finished. The argument of `write` is true
   * if it had to wait. `size` is the length of the written content in characters. Throws
   * `overloaded` if the queues are full.
   */
  run<Outcome>(
    key: string,
    size: number,
    write: (hasWaited: boolean) => Outcome | Promise<Outcome>,
  ): Outcome | Promise<Outcome> {
    const before = this.#last.get(key)
    const done =
      before === undefined ? write(false) : this.#wait(before, size + WRITE_OVERHEAD, write)
    if (!(done instanceof Promise)) return done
    const settled = done.then(ignore, ignore).then(() => {
      if (this.#last.get(key) === settled) this.#last.delete(key)
    })
    this.#last.set(key, settled)
    return done
  }

  #wait<Outcome>(
    before: Promise<unknown>,
    size: number,
    write: (hasWaited: boolean) => Outcome | Promise<Outcome>,
  ): Promise<Outcome> {
    if (this.#waitingSize + size > WAITING_SIZE) {
      throw new CairnError(
        'overloaded',
        'too many writes to the same entry are queued: try again later',
      )
    }
    this.#waitingSize += size
    return before.then(() => {
      this.#waitingSize -= size
      return write(true)
    })
  }
}

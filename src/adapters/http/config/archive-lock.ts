import type { Readable } from 'node:stream'
import type { EngineClock } from '../../../engine/ports.ts'
import { CairnError } from '../../../kernel/errors.ts'
import { millis } from '../../../kernel/brand.ts'

/**
 * Time after which a running config archive download may be aborted, so that another import or
 * export can start.
 */
const SLOW_MS = millis(30_000)

let current: ArchiveLock | undefined

/**
 * Process-wide lock that allows only one config import or export at a time. Each such operation
 * keeps several copies of an archive of up to 64 MiB in memory.
 */
export class ArchiveLock implements Disposable {
  #slowStream: Readable | undefined

  /**
   * Acquires the lock. If the lock is held, throws `overloaded`, unless the holder is a download
   * that has run for longer than `SLOW_MS`. That download is aborted instead.
   */
  static acquire(): ArchiveLock {
    if (current !== undefined) current.#preempt()
    return (current = new ArchiveLock())
  }

  /** Holds the lock until the archive stream closes, and returns the stream. */
  holdUntilClosed(archive: Readable, clock: Pick<EngineClock, 'after'>): Readable {
    const timer = clock.after(SLOW_MS, () => (this.#slowStream = archive))
    const release = (): void => {
      timer[Symbol.dispose]()
      this[Symbol.dispose]()
    }
    // A stream made from a generator closes some ticks after its client has the last byte.
    return archive.once('end', release).once('close', release)
  }

  #preempt(): void {
    if (this.#slowStream === undefined) {
      throw new CairnError('overloaded', 'another import or export is running: try again', {
        reason: 'archive_busy',
      })
    }
    this.#slowStream.destroy(
      new CairnError(
        'overloaded',
        'the download was aborted because it was slow and another request was waiting',
      ),
    )
  }

  [Symbol.dispose](): void {
    if (current === this) current = undefined
  }
}

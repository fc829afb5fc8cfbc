import { isArchived, type EntryChange } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { Telemetry } from '../ports.ts'

/**
 * Tracks store entries that are corrupt or in a newer version's format. They are logged and
 * skipped, but left unchanged in the store.
 */
export class UnreadableEntries {
  readonly #telemetry: Pick<Telemetry, 'event'>
  readonly #keys = new Set<string>()

  constructor(telemetry: Pick<Telemetry, 'event'>) {
    this.#telemetry = telemetry
  }

  get size(): number {
    return this.#keys.size
  }

  /** Decodes entries with `read`, recording and skipping those for which it throws. */
  decodeAll<Entry extends EntryChange, Read>(
    entries: readonly Entry[],
    read: (entry: Entry) => Read,
  ): readonly Read[] {
    const readable: Read[] = []
    for (const entry of entries) {
      try {
        readable.push(read(entry))
      } catch (error) {
        if (entry.value !== undefined) this.add(entry.key, error)
      }
    }
    return readable
  }

  /** Clears an entry's unreadable status after it was changed or deleted. */
  clear(key: string): void {
    if (this.#keys.size > 0) this.#keys.delete(key)
  }

  /** Forgets the entries under `archive/`, which a full sync replaces without sending them. */
  clearArchived(): void {
    for (const key of this.#keys) if (isArchived(key)) this.#keys.delete(key)
  }

  add(key: string, error: unknown): void {
    if (this.#keys.has(key)) return
    this.#keys.add(key)
    // Other error messages quote the value, which may contain a password.
    const message = error instanceof CairnError ? error.message : 'invalid JSON'
    this.#telemetry.event('error', 'entry_unreadable', { key, message })
  }
}

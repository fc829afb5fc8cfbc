import type { EphemeralStore } from '../../src/engine/ports.ts'

/**
 * An in-memory ephemeral store that writes synchronously. Reuse its entries to simulate a restart.
 */
export class MemoryEphemeralStore implements EphemeralStore {
  readonly entries: Map<string, string>

  constructor(entries: ReadonlyMap<string, string> = new Map()) {
    this.entries = new Map(entries)
  }

  async load(onPage: (page: ReadonlyMap<string, string>) => void): Promise<void> {
    if (this.entries.size > 0) onPage(new Map(this.entries))
  }

  put(key: string, encode: (() => string) | undefined): void {
    if (encode === undefined) this.entries.delete(key)
    else this.entries.set(key, encode())
  }

  async flush(): Promise<void> {}
}

import type { MaybePromise } from '../store/store-client.ts'

/** Worst-case memory per character. V8 uses two bytes unless a string is entirely Latin-1. */
const BYTES_PER_CHARACTER = 2
const ENTRY_BYTES = 200

interface Entry {
  readonly text: string
  /** True if the content was read since the eviction last passed it. */
  isReferenced: boolean
}

/**
 * Size-limited cache of config contents, indexed by store key. It uses second-chance eviction,
 * which approximates LRU without reordering the map on every read.
 */
export class ContentCache {
  readonly #bytesMax: number
  readonly #load: (key: string) => Promise<string | undefined>
  /** Cached contents, in the order in which the eviction considers them. */
  readonly #contents = new Map<string, Entry>()
  readonly #loading = new Map<string, Promise<string | undefined>>()
  #bytes = 0
  #loads = 0

  constructor(bytesMax: number, load: (key: string) => Promise<string | undefined>) {
    this.#bytesMax = bytesMax
    this.#load = load
  }

  get bytes(): number {
    return this.#bytes
  }

  /** The number of contents loaded from the store. */
  get loads(): number {
    return this.#loads
  }

  /**
   * Returns the config content stored under `key`, loading it on a cache miss. Returns undefined if
   * it was deleted. Concurrent misses share one load.
   */
  get(key: string): MaybePromise<string | undefined> {
    const entry = this.#contents.get(key)
    if (entry === undefined) return this.#loading.get(key) ?? this.#read(key)
    entry.isReferenced = true
    return entry.text
  }

  /**
   * Returns a content without caching it, so that bulk scans do not evict the entries that clients
   * use.
   */
  peek(key: string): MaybePromise<string | undefined> {
    const text = this.#contents.get(key)?.text
    if (text !== undefined) return text
    this.#loads++
    return this.#load(key)
  }

  put(key: string, text: string): void {
    this.delete(key)
    const bytes = bytesOf(text)
    if (bytes > this.#bytesMax) return
    if (this.#bytes + bytes > this.#bytesMax) this.#evictTo(this.#bytesMax - bytes)
    this.#contents.set(key, { text, isReferenced: false })
    this.#bytes += bytes
  }

  delete(key: string): void {
    const text = this.#contents.get(key)?.text
    if (text === undefined) return
    this.#contents.delete(key)
    this.#bytes -= bytesOf(text)
  }

  #evictTo(bytes: number): void {
    // The iterator also visits entries that are moved to the end.
    for (const [key, entry] of this.#contents) {
      if (this.#bytes <= bytes) return
      if (entry.isReferenced) {
        entry.isReferenced = false
        this.#contents.delete(key)
        this.#contents.set(key, entry)
      } else this.delete(key)
    }
  }

  async #read(key: string): Promise<string | undefined> {
    const loading = this.#load(key)
    this.#loading.set(key, loading)
    this.#loads++
    try {
      const text = await loading
      if (text !== undefined) this.put(key, text)
      return text
    } finally {
      this.#loading.delete(key)
    }
  }
}

function bytesOf(text: string): number {
  return text.length * BYTES_PER_CHARACTER + ENTRY_BYTES
}

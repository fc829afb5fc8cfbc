import { MIB } from './value-types.ts'

/** The memory at and above which buffers and caches have their full defaults. */
export const FULL_MEMORY_BYTES: number = 4_096 * MIB
/** The memory at and above which connections and other counts have their full defaults. */
const FULL_COUNT_BYTES = 2_048 * MIB
/** Less memory does not lower the defaults further. */
const SMALLEST_BYTES = 512 * MIB
/** The kernel reserves part of a host's memory, so a host with 1 GiB reports slightly less. */
const RESERVED_FACTOR = 1.125

/** The defaults of the limits that depend on `server.memory`. */
export interface MemoryDefaults {
  /** Returns the default size of a buffer or cache whose full default is `bytes`. */
  readonly size: (bytes: number) => number
  /** Returns the default number of connections or other objects whose full default is `count`. */
  readonly count: (count: number) => number
  /** The default memory for services and instances, in bytes. */
  readonly registryBytes: number
}

/**
 * Derives default limits from the memory that the server may use. The defaults halve with each
 * halving of the memory, so hosts of the same nominal size have the same limits.
 */
export function deriveMemoryDefaults(memoryBytes: number, heapBytes: number): MemoryDefaults {
  const nominal = 2 ** Math.floor(Math.log2(memoryBytes * RESERVED_FACTOR))
  const shareOf = (full: number): number => Math.min(Math.max(nominal, SMALLEST_BYTES) / full, 1)
  // The rest is for garbage, the DNS table, buffers and the program itself.
  const registryBytes = Math.min(memoryBytes / 4, heapBytes / 2, 65_536 * MIB)
  return {
    size: (bytes) => Math.ceil(bytes * shareOf(FULL_MEMORY_BYTES)),
    count: (count) => Math.ceil(count * shareOf(FULL_COUNT_BYTES)),
    registryBytes: Math.floor(registryBytes / MIB) * MIB,
  }
}

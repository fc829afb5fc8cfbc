import { utf8Length } from '../../kernel/charsets.ts'
import type { EntryChange } from '../store/write.ts'
import { readVersionId, formatVersionId, type VersionId } from './ids.ts'
import { CONFIG_AGE_PREFIX, historyPrefix, configPath, contentKey } from './keys.ts'
import type { ConfigHistoryEntry } from './state.ts'

// An index of all config versions by age, with one entry per version, so retention finds the oldest
// without scanning the rest.

/**
 * An entry of the age index, which lists the versions of all configs by age so that the oldest can
 * be deleted first.
 */
export interface AgeIndexEntry {
  readonly id: VersionId
  /** Disk space that removing this version frees. */
  readonly bytes: number
  /** The config's `namespace/group/dataId`. */
  readonly path: string
  /**
   * ID of the earlier version that this version replaced. The earlier version's content is deleted
   * when this version is removed from the history.
   */
  readonly replaced: VersionId | undefined
}

/** Matches an age index key: version ID, bytes and config path. */
const AGE = /^(\d+)\/(\d+)\/(.+)$/

/** Disk space, in bytes, that one history version takes in addition to any config content. */
const VERSION_BYTES = 800
/** Size of a storage page. Content longer than a quarter of a page occupies whole pages. */
const PAGE_BYTES = 4_096
/**
 * Number of buckets for grouping config histories by size, one per power of two. 2^50 bytes exceeds
 * any disk.
 */
const LEVELS = 50

export function toAgeIndexEntry({ id, ref, before, details }: ConfigHistoryEntry): AgeIndexEntry {
  const bytes = VERSION_BYTES + diskBytes(before?.bytes ?? 0) + utf8Length(details?.schema ?? '')
  return { id, bytes, path: configPath(ref), replaced: before?.version }
}

/** Returns the store key and value for an age index entry. */
export function ageEntry(entry: AgeIndexEntry): { readonly key: string; readonly value: string } {
  const { replaced } = entry
  return { key: ageKey(entry), value: replaced === undefined ? '' : formatVersionId(replaced) }
}

export function readAge(key: string, value: string): AgeIndexEntry {
  const [, id = '', bytes, path = ''] = AGE.exec(key.slice(CONFIG_AGE_PREFIX.length)) ?? []
  const replaced = value === '' ? undefined : readVersionId(value)
  return { id: readVersionId(id), bytes: Number(bytes), path, replaced }
}

/**
 * Returns the deletions that remove a version from the history. Earlier versions must be removed
 * first or together with it.
 */
export function versionRemovals(entry: AgeIndexEntry): readonly EntryChange[] {
  const { id, path, replaced } = entry
  const keys = [ageKey(entry), historyPrefix(path) + formatVersionId(id)]
  if (replaced !== undefined) keys.push(contentKey(path, replaced))
  return keys.map((key) => ({ key, value: undefined }))
}

/**
 * Plans how many bytes to delete from each config's history to free `bytesToFree` in total. The
 * largest histories are trimmed to a common size, and smaller ones are untouched. Returns an empty
 * list if not enough can be freed.
 */
export function planHistoryTrim(
  sizes: ReadonlyMap<string, number>,
  bytesToFree: number,
): readonly (readonly [path: string, bytes: number])[] {
  const level = levelFor(sizes.values(), bytesToFree)
  return [...sizes].filter(([, size]) => size > level).map(([path, size]) => [path, size - level])
}

/**
 * Returns the size to which config histories must be trimmed to free `bytesToFree` in total. The
 * result is the largest power of two that frees enough, or Infinity if there is none.
 */
function levelFor(sizes: Iterable<number>, bytesToFree: number): number {
  const byLevel = Array.from({ length: LEVELS }, () => ({ count: 0, bytes: 0 }))
  for (const size of sizes) {
    const level = byLevel[Math.floor(Math.log2(size))]
    if (level === undefined) continue
    level.count++
    level.bytes += size
  }
  let count = 0
  let bytes = 0
  return byLevel.reduceRight((found, level, power) => {
    count += level.count
    bytes += level.bytes
    return found === Infinity && bytes - count * 2 ** power >= bytesToFree ? 2 ** power : found
  }, Infinity)
}

function ageKey({ id, bytes, path }: AgeIndexEntry): string {
  return `${CONFIG_AGE_PREFIX}${formatVersionId(id)}/${bytes}/${path}`
}

function diskBytes(length: number): number {
  return length < PAGE_BYTES / 4 ? length : Math.ceil(length / PAGE_BYTES) * PAGE_BYTES
}

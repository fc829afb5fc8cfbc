import type { VersionId } from './ids.ts'
import {
  channelName,
  releaseOf,
  type Config,
  type ConfigHistoryEntry,
  type Release,
  type ReleaseChannel,
} from './state.ts'

// A gray release does not store the formal release from which it started. The history does, even
// for a gray release that an older Cairn started.

export interface GrayBase {
  /** True if the formal release has changed since the gray release began, and differs from it. */
  readonly isOvertaken: boolean
  /**
   * The formal release when the gray release began. Undefined if there was none, or if the history
   * no longer reaches back that far.
   */
  readonly base: Release | undefined
}

/** Finds what a promotion would overwrite. `history` must be sorted newest first. */
export function findGrayBase(
  config: Config,
  channel: ReleaseChannel,
  history: readonly ConfigHistoryEntry[],
): GrayBase {
  const { formal } = config
  const gray = releaseOf(config, channel)
  if (gray === undefined) return { isOvertaken: false, base: formal }
  const own = history.filter((entry) => channelName(entry.channel) === channelName(channel))
  const start = findStart(gray, own)
  const firstChange = history.findLast(
    (entry) => entry.channel.kind === 'formal' && entry.id > start,
  )
  const base = firstChange === undefined ? formal : firstChange.before
  const isKnown = base === undefined || base.version < start
  const hasChanged = !isKnown || !isSameText(base, formal)
  return { isOvertaken: hasChanged && !isSameText(formal, gray), base: isKnown ? base : undefined }
}

/** Returns true if two releases have the same content and the same format. */
function isSameText(a: Release | undefined, b: Release | undefined): boolean {
  return a?.md5 === b?.md5 && a?.type === b?.type
}

/**
 * Returns the earliest known version of a gray release. An update does not begin a new release, and
 * neither does an undo, which starts the content that was last stopped.
 */
function findStart(gray: Release, entries: readonly ConfigHistoryEntry[]): VersionId {
  let earliest = gray
  for (const { id, before, after } of entries) {
    if (id > earliest.version) continue
    if (after === undefined && before?.md5 !== earliest.md5) break
    earliest = before ?? earliest
  }
  return earliest.version
}

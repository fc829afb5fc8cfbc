import type { ConfigHistoryEntry, Release } from './state.ts'

// The history entry that replaces a release keeps that release's content and attributes. A version
// can therefore be restored for the retention time after it was replaced, even if the entry that
// published it has long expired.

export interface RestorableVersion extends Pick<
  ConfigHistoryEntry,
  'id' | 'number' | 'channel' | 'at' | 'author' | 'before' | 'after'
> {
  /** The config's attributes when this version was replaced, or when it deleted the config. */
  readonly attributes: ConfigHistoryEntry['details']
}

/** Lists the versions that a config's history holds. Both lists are sorted newest first. */
export function listRestorableVersions(
  history: readonly ConfigHistoryEntry[],
): readonly RestorableVersion[] {
  const successors = new Map(history.map((entry) => [entry.before?.version, entry]))
  const ids = new Set(history.map(({ id }) => id))
  const versions: RestorableVersion[] = []
  for (const entry of history) {
    const { id, before, after, details } = entry
    versions.push({ ...entry, attributes: after ? successors.get(id)?.details : details })
    if (before !== undefined && !ids.has(before.version)) versions.push(toVersion(before, entry))
  }
  versions.sort((a, b) => b.id - a.id)
  // A release that was stored before versions had numbers counts back from the next version.
  for (const [index, version] of versions.entries()) {
    if (version.number === 0)
      versions[index] = { ...version, number: (versions[index - 1]?.number ?? 1) - 1 }
  }
  return versions
}

function toVersion(after: Release, { channel, details }: ConfigHistoryEntry): RestorableVersion {
  const { version: id, number, at, by } = after
  const author = { user: by, address: '' }
  return { id, number, channel, at, author, before: undefined, after, attributes: details }
}

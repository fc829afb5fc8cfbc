/** A row of the npm package `node-releases`. It has no patch releases. */
export interface Release {
  readonly version: string
  readonly security: boolean
}

/** Maps a version to its publication time. */
type Times = Readonly<Record<string, string>>

const DAY_MS = 86_400_000
const OLD_DAYS = 60

/**
 * Returns warnings about the pinned Node version. `published` holds the publication times of the
 * Node package for each CPU architecture.
 */
export function checkPinnedNode(
  pinned: string,
  published: readonly Times[],
  releases: readonly Release[],
  now: number,
): readonly string[] {
  const [times = {}, ...others] = published
  const newer = Object.keys(times)
    .filter((version) => isNewer(version, pinned) && others.every((other) => version in other))
    .toSorted((a, b) => (isNewer(a, b) ? 1 : -1))
  const newest = newer.at(-1)
  if (newest === undefined) return []
  const faults: string[] = []
  const days = Math.floor((now - Date.parse(times[pinned] ?? '')) / DAY_MS)
  if (days > OLD_DAYS) faults.push(`Node ${pinned} is ${days} days old; ${newest} is there`)
  const safer = releases.filter(({ version, security }) => security && isNewer(version, pinned))
  if (safer.length > 0) {
    const versions = safer.map(({ version }) => version).join(', ')
    faults.push(`Node ${pinned} is unsafe: later security releases are ${versions}`)
  }
  const patches = newer.filter((version) => !version.endsWith('.0'))
  if (patches.length > 0) {
    faults.push(`these may be security releases, too; read their notes: ${patches.join(', ')}`)
  }
  return faults
}

/** Returns whether `version` is later than `than` within the same major version. */
function isNewer(version: string, than: string): boolean {
  const { compare } = new Intl.Collator('en', { numeric: true })
  return version.split('.')[0] === than.split('.')[0] && compare(version, than) > 0
}

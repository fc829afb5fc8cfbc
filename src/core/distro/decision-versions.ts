/**
 * Each decision of an operator (`registry/decisions.ts`) is a last-writer-wins register of its own.
 * The values are in the instance, and the versions are in its record. A record that 0.7.0 or older
 * has stored has no versions.
 */
import { CairnError } from '../../kernel/errors.ts'
import { isObject } from '../../kernel/json.ts'

/**
 * The timestamp at which each decision was last made or ended. `all` is a lower bound for every
 * decision, such as the end of the instance's previous life, and `metadata` for every metadata key.
 */
export type DecisionVersions = Readonly<Record<string, number>>

/** Above this many characters, the metadata keys share one version. */
const LENGTH_MAX = 4_096

export function versionOf(versions: DecisionVersions | undefined, decision: string): number {
  if (versions === undefined) return 0
  const shared = isMetadata(decision) ? versions['metadata'] : undefined
  return Math.max(versions[decision] ?? 0, shared ?? 0, versions['all'] ?? 0)
}

export function highestVersion(versions: DecisionVersions | undefined): number {
  return versions === undefined ? 0 : Math.max(0, ...Object.values(versions))
}

/** Returns true if anything was decided on an instance during its present life. */
export function hasDecision(versions: DecisionVersions = {}): boolean {
  return Object.keys(versions).some((name) => name !== 'all')
}

/** Returns true if `versions` has a decision that is newer than in `than`. */
export function hasNewerDecision(
  versions: DecisionVersions | undefined,
  than: DecisionVersions | undefined,
): boolean {
  if (versions === undefined) return false
  return Object.entries(versions).some(([decision, at]) => at > versionOf(than, decision))
}

/** Raises the versions of some decisions to `at`, and at least by one. */
export function advanceVersions(
  versions: DecisionVersions | undefined,
  decisions: readonly string[],
  at: number,
): DecisionVersions | undefined {
  if (decisions.length === 0) return versions
  const raised = decisions.map(
    (name) => [name, Math.max(at, versionOf(versions, name) + 1)] as const,
  )
  return mergeVersions(versions, Object.fromEntries(raised))
}

/** Returns the higher version of each decision. */
export function mergeVersions(
  a: DecisionVersions = {},
  b: DecisionVersions = {},
): DecisionVersions {
  const entries = Object.keys({ ...a, ...b }).map(
    (name) => [name, Math.max(a[name] ?? 0, b[name] ?? 0)] as const,
  )
  const merged = Object.fromEntries(entries)
  if (encodeVersions(merged).length <= LENGTH_MAX) return merged
  const metadata = Math.max(...entries.map(([name, at]) => (isMetadata(name) ? at : 0)))
  return { ...Object.fromEntries(entries.filter(([name]) => !isMetadata(name))), metadata }
}

export function encodeVersions(versions: DecisionVersions | undefined): string {
  return versions === undefined ? '' : JSON.stringify(versions)
}

/** Decodes the result of `encodeVersions`. Throws if it is corrupt. */
export function readVersions(text: string): DecisionVersions | undefined {
  if (text === '') return undefined
  try {
    const json: unknown = text.length <= LENGTH_MAX && JSON.parse(text)
    if (areVersions(json)) return json
  } catch {
    // A syntax error is reported like any other damage.
  }
  throw new CairnError('invalid_argument', 'malformed versions of drains and overrides')
}

function areVersions(json: unknown): json is DecisionVersions {
  return isObject(json) && Object.values(json).every((at) => Number.isSafeInteger(at))
}

function isMetadata(decision: string): boolean {
  return decision.startsWith('metadata')
}

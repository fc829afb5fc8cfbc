/**
 * 0.12.0 keeps drains and overrides in an instance's record, and gives each a version of its own.
 * This release makes such decisions only while a member runs 0.12.0, and treats all of an instance
 * as one: the highest version wins. See `engine/rules/former-forms.ts`.
 */
import { CairnError } from '../../kernel/errors.ts'
import { isObject } from '../../kernel/json.ts'
import type { Instance } from '../registry/instance.ts'
import { keepOverride } from '../registry/override.ts'
import { withoutRules } from '../registry/rules/apply-rules.ts'
import { encodeInstanceRecord, readInstanceRecord } from '../registry/storage-format.ts'

/** The timestamp at which each decision was last made or ended. `all` is a lower bound for each. */
export type DecisionVersions = Readonly<Record<string, number>>

const LENGTH_MAX = 4_096

export function highestVersion(versions: DecisionVersions | undefined): number {
  return versions === undefined ? 0 : Math.max(0, ...Object.values(versions))
}

/** Returns the versions that outrank `versions`, and every decision up to the time `at`. */
export function outranking(versions: DecisionVersions | undefined, at: number): DecisionVersions {
  return { all: Math.max(at, highestVersion(versions) + 1) }
}

/**
 * Returns the value of a peer's record, with the decisions of this member's copy. If the record has
 * an update of its own, that stays, because it may be a stop hook.
 */
export function withDecisionsOf(value: string, local: Instance): string {
  const { key, former, drain } = local
  const sent = readInstanceRecord(key, value)
  const updated = sent.override === undefined ? keepOverride(withoutRules(local), sent) : sent
  return encodeInstanceRecord({ ...updated, former, drain })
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

import { parseOwner } from '../../../core/registry/owners.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import { invalid, errorMessage, type CairnError } from '../../../kernel/errors.ts'
import { validateCheckSpec } from './check-spec.ts'
import { parseTime } from '../../../kernel/time.ts'
import { NAME_STATUSES } from '../../../core/routing/status-reasons.ts'
import type { FlagValues } from '../flags.ts'

const WEIGHT_MAX = 10_000

/**
 * Validators for the flags that take free-form values. Each throws an error that describes the
 * expected format.
 */
const VALIDATORS: Readonly<Record<string, (text: string) => unknown>> = {
  weight(text) {
    const isNumber = text.trim() !== '' && Number(text) >= 0 && Number(text) <= WEIGHT_MAX
    if (!isNumber) throw formatError('--weight must be a number from 0 to 10000', text)
  },
  metadata: parseMetadataFlag,
  check: validateCheckSpec,
  owner: parseOwner,
  for(text) {
    const isTime = (parseDuration(text, 1_000) ?? 0) > 0
    if (!isTime) throw formatError('--for must be a duration such as 90m, 8h or 7d', text)
  },
  at: (text) => parseTimeFlag(text, Temporal.Now.instant()),
  since: (text) => parseTimeFlag(text, Temporal.Now.instant(), '--since'),
  status(text) {
    const isKnown = new Set(text.split(',')).isSubsetOf(new Set(NAME_STATUSES))
    if (!isKnown) throw formatError(`--status must list some of ${NAME_STATUSES.join()}`, text)
  },
  limit(text) {
    if (!/^[1-9]\d*$/.test(text)) throw formatError('--limit must be a positive integer', text)
  },
}

/**
 * Returns an error message for the first service flag with an invalid value, or undefined if all
 * are valid.
 */
export function validateServiceFlags(flags: FlagValues<never>): string | undefined {
  for (const [flag, text] of flags) {
    try {
      VALIDATORS[flag]?.(text)
    } catch (error) {
      return errorMessage(error)
    }
  }
  return undefined
}

/** Parses the time in a flag. Returns undefined if `text` is undefined. */
export function parseTimeFlag(
  text: string | undefined,
  now: Temporal.Instant,
  flag: string = '--at',
): Temporal.Instant | undefined {
  if (text === undefined) return undefined
  const at = parseTime(text, now.epochMilliseconds)
  if (at !== undefined) return Temporal.Instant.fromEpochMilliseconds(at)
  const examples = '14:03 (UTC), 2026-12-24T14:03+01:00 or "20m ago"'
  throw invalid(`${flag} must be a time such as ${examples}; got ${text}`)
}

/** Parses a `--metadata` value such as `version=2,zone=a`. */
export function parseMetadataFlag(text: string): Readonly<Record<string, string>> {
  const pairs = text.split(',').filter((pair) => pair !== '')
  return Object.fromEntries(
    pairs.map((pair) => {
      const at = pair.indexOf('=')
      if (at > 0) return [pair.slice(0, at), pair.slice(at + 1)]
      throw invalid(`--metadata must be KEY=VALUE,KEY=VALUE; got ${pair}`)
    }),
  )
}

function formatError(rule: string, text: string): CairnError {
  return invalid(`${rule}, not "${text}"`)
}

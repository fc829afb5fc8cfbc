import { suggestForGuess, suggestSpelling } from './guesses.ts'
import { parseBoolean, parseChoice } from '../../kernel/keywords.ts'

/** The flags of a command, each with its allowed values, or undefined if any value is allowed. */
export type Flags = Readonly<Record<string, readonly string[] | undefined>>

/**
 * Returns an error message for the first flag whose value is not allowed, or undefined if all are
 * valid.
 */
export function checkFlagValues(
  allowed: Flags,
  flags: ReadonlyMap<string, string>,
): string | undefined {
  for (const [flag, value] of flags) {
    const choices = allowed[flag]
    if (choices?.includes(value) === false) return `--${flag} must be one of ${choices.join(', ')}`
  }
  return undefined
}

/**
 * Replaces each value of a flag with fixed choices by its canonical spelling, such as `yaml` for
 * `YML` and `false` for `no`. Invalid values are left for `checkFlagValues` to report.
 */
export function normalizeFlags(
  allowed: Flags,
  flags: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  return new Map(
    flags.entries().map(([flag, text]) => {
      const choices = allowed[flag] ?? []
      const value = choices.includes('true') ? parseBoolean(text) : parseChoice(text, choices)
      return [flag, String(value ?? text)]
    }),
  )
}

/** The output formats that `--output` accepts. */
export const FORMATS = ['table', 'json', 'yaml'] as const
export type Format = (typeof FORMATS)[number]

export function formatIn(flags: ReadonlyMap<string, string>): Format {
  return FORMATS.find((format) => format === flags.get('output')) ?? 'table'
}

/** Returns the error message for a missing or unknown subcommand. */
export function unknownVerbMessage(
  command: string,
  name: string,
  verbs: readonly string[],
): string {
  if (name === '') return `${command} needs a subcommand: ${verbs.join(', ')}`
  const advice =
    suggestForGuess(`${command} ${name}`) ||
    suggestSpelling(name, verbs) ||
    `; use one of ${verbs.join(', ')}`
  return `unknown subcommand ${command} ${name}${advice}`
}

/**
 * Validates a command's argument count and flag values. Returns an error message, or undefined if
 * both are valid.
 */
export function checkArguments(
  command: string,
  synopsis: string,
  positionals: readonly string[],
  allowed: Flags,
  flags: ReadonlyMap<string, string>,
): string | undefined {
  return checkArgumentCount(command, synopsis, positionals) ?? checkFlagValues(allowed, flags)
}

/**
 * Returns a usage message if there are too few or too many positional arguments. Bracketed names in
 * `synopsis` are optional.
 */
function checkArgumentCount(
  command: string,
  synopsis: string,
  positionals: readonly string[],
): string | undefined {
  const names = synopsis === '' ? [] : synopsis.split(' ')
  const required = names.filter((word) => !word.startsWith('[')).length
  const most = /\S\.{3}\]?$/.test(synopsis) ? Infinity : names.length
  if (positionals.length >= required && positionals.length <= most) return undefined
  return `usage: cairn ${command} ${synopsis}`.trimEnd()
}

/** The allowed values of a boolean flag. */
export const BOOLEAN_VALUES = ['true', 'false'] as const

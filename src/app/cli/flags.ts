import { suggestForGuess, suggestSpelling } from './guesses.ts'
import { parseBoolean, parseChoice } from '../../kernel/keywords.ts'

export interface FlagSpec {
  /** The placeholder of the value in the help. Empty for a switch. */
  readonly value: string
  readonly text: string
  readonly choices?: readonly string[]
  /** True if the flag can be repeated. The parser joins its values with commas. */
  readonly isList?: boolean
}
export type FlagSpecs<Flag extends string = string> = Readonly<Record<Flag, FlagSpec>>

/** The flags that were typed. Asking for a name outside `Flag` does not compile. */
export interface FlagValues<Flag extends string> extends Iterable<[string, string]> {
  readonly get: (name: Flag) => string | undefined
  readonly has: (name: Flag) => boolean
}

/** Returns the value of a boolean flag. Returns undefined if the flag was not typed. */
export function booleanFlag<Flag extends string>(
  flags: FlagValues<Flag>,
  name: NoInfer<Flag>,
): boolean | undefined {
  const text = flags.get(name)
  return text === undefined ? undefined : parseBoolean(text)
}

/** Returns whether a switch is on. Unlike `flags.has`, returns false for `--wait=false`. */
export function isOn<Flag extends string>(flags: FlagValues<Flag>, name: NoInfer<Flag>): boolean {
  return booleanFlag(flags, name) ?? false
}

/** Returns the values of a flag that can be repeated. */
export function listFlag<Flag extends string>(
  flags: FlagValues<Flag>,
  name: NoInfer<Flag>,
): readonly string[] {
  return flags.get(name)?.split(',') ?? []
}

/** Returns the typed flags as an object, for destructuring. */
export function flagsToObject<Flag extends string>(
  flags: FlagValues<Flag>,
): Partial<Record<Flag, string>>
export function flagsToObject(flags: FlagValues<never>): Record<string, string> {
  return Object.fromEntries(flags)
}

/**
 * Returns an error message for the first flag whose value is not allowed, or undefined if all are
 * valid.
 */
export function checkFlagValues(allowed: FlagSpecs, flags: FlagValues<never>): string | undefined {
  for (const [flag, value] of flags) {
    const choices = allowed[flag]?.choices
    if (choices?.includes(value) === false) return `--${flag} must be one of ${choices.join(', ')}`
  }
  return undefined
}

/**
 * Replaces each value of a flag with fixed choices by its canonical spelling, such as `yaml` for
 * `YML` and `false` for `no`. Invalid values are left for `checkFlagValues` to report.
 */
export function normalizeFlags(
  allowed: FlagSpecs,
  flags: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  return new Map(
    flags.entries().map(([flag, text]) => {
      const choices = allowed[flag]?.choices ?? []
      const value = isBooleanChoice(choices) ? parseBoolean(text) : parseChoice(text, choices)
      return [flag, String(value ?? text)]
    }),
  )
}

/** The output formats that `--output` accepts. */
export const FORMATS = ['table', 'json', 'yaml'] as const
/** What a command prints. For `-o yaml` it prints JSON, which `jsonToYaml` converts. */
export type Format = 'table' | 'json'

export function formatIn(flags: FlagValues<'output'>): Format {
  return (flags.get('output') ?? 'table') === 'table' ? 'table' : 'json'
}

/** Returns the error message for a missing or unknown subcommand. */
export function unknownVerbMessage(
  command: string,
  name: string,
  verbs: readonly string[],
): string {
  if (name === '') return `${command} needs a subcommand: ${verbs.join(', ')}`
  const group = verbs.filter((verb) => verb.startsWith(`${name} `))
  if (group.length > 0) return `${command} ${name} needs a subcommand: ${group.join(', ')}`
  const advice =
    suggestForGuess(`${command} ${name}`) ||
    suggestSpelling(name, verbs) ||
    `; use one of ${verbs.join(', ')}`
  return `unknown subcommand ${command} ${name}${advice}`
}

/**
 * Returns a usage message if there are too few or too many positional arguments. Bracketed names in
 * `synopsis` are optional.
 */
export function checkArgumentCount(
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

/** Returns whether `choices` are the values of a boolean flag. */
export function isBooleanChoice(choices: FlagSpec['choices']): boolean {
  return choices?.includes('true') === true
}

/** Declares commands of the form `cairn NOUN VERB`, and derives their help and their parsing. */
import type { CommandUsage, FlagSpec, FlagSpecs, Subcommand } from './command-types.ts'
import {
  BOOLEAN_VALUES,
  checkArguments,
  formatIn,
  FORMATS,
  unknownVerbMessage,
  type Format,
} from './flags.ts'
import { wrapText } from './terminal.ts'

const HELP_WIDTH = 80
const TERM_WIDTH = 32

export function valueFlag(value: string, text: string): FlagSpec {
  return { value, text }
}

export function switchFlag(text: string): FlagSpec {
  return { value: '', text, choices: BOOLEAN_VALUES }
}

export function choiceFlag(choices: readonly string[], text: string): FlagSpec {
  return { value: choices.join('|'), text, choices }
}

export const YES_FLAG: FlagSpecs = { yes: switchFlag('do not ask for confirmation') }
export const SCOPE_FLAGS: FlagSpecs = {
  namespace: valueFlag('NAMESPACE', 'ID, name or DNS alias; default: public'),
  group: valueFlag('NAME', 'default: DEFAULT_GROUP'),
}
export const SHORT_FLAGS: Readonly<Record<string, string>> = {
  output: 'o',
  namespace: 'n',
  yes: 'y',
  follow: 'f',
}

interface NounDeclaration<Verb extends string> {
  readonly name: string
  readonly summary: string
  readonly subcommands: Readonly<Record<Verb, Subcommand>>
  /** The flags that every subcommand takes, beside `--output`. */
  readonly commonFlags?: FlagSpecs
  /** The end of the help, already indented. */
  readonly notes?: string
  /** The verbs that accept and ignore the flags of other verbs, as they did in 0.4.0. */
  readonly lenientVerbs?: readonly NoInfer<Verb>[]
}

export type Noun<Verb extends string = string> = CommandUsage & NounDeclaration<Verb>

export function defineNoun<Verb extends string>(declaration: NounDeclaration<Verb>): Noun<Verb> {
  const { name, notes } = declaration
  const commonFlags = { ...declaration.commonFlags, output: choiceFlag(FORMATS, '') }
  const all = Object.entries<Subcommand>(declaration.subcommands)
  const shown = all.filter(([, { summary }]) => summary !== undefined)
  const flags = [commonFlags, ...all.map(([, subcommand]) => subcommand.flags ?? {})]
    .flatMap((specs: FlagSpecs) => Object.entries(specs))
    .map(([flag, { choices }]) => [flag, choices] as const)
  const footer = formatFlags(commonFlags, '  ') + (notes === undefined ? '' : `\n${notes}`)
  const rows = shown.map(([verb, { synopsis, summary = '', flags: own = {} }]) => {
    return formatTerm(`  ${verb} ${synopsis}`, summary) + formatFlags(own, '      ')
  })
  const verbHelp = shown.map(([verb, { synopsis, summary = '', flags: own = {} }]) => {
    const usage = `${name} ${verb} ${synopsis}`.trimEnd()
    return [verb, { usage, summary, details: formatFlags(own, '  ') + footer }] as const
  })
  return {
    ...declaration,
    commonFlags,
    usage: `${name} SUBCOMMAND ...`,
    verbs: shown.map(([verb]) => verb),
    flags: Object.fromEntries(flags),
    details: `${rows.join('')}\n${footer}`,
    verbHelp: new Map(verbHelp),
  }
}

function formatFlags(flags: FlagSpecs, indent: string): string {
  const lines = Object.entries(flags).map(([name, { value, text }]) => {
    const short = SHORT_FLAGS[name] === undefined ? '' : `-${SHORT_FLAGS[name]}, `
    return formatTerm(`${indent}${short}--${name} ${value}`, text)
  })
  return lines.join('')
}

/** Formats a row of a help page. The text starts on the next line if the term is too long. */
export function formatTerm(term: string, text: string): string {
  const newline = `\n${' '.repeat(TERM_WIDTH)}`
  const head = term.length < TERM_WIDTH - 1 ? term.padEnd(TERM_WIDTH) : term + newline
  return `${(head + wrapText(text, HELP_WIDTH - TERM_WIDTH).join(newline)).trimEnd()}\n`
}

export interface NounArgs<Verb extends string = string> {
  readonly verb: Verb
  readonly positionals: readonly string[]
  readonly flags: ReadonlyMap<string, string>
  readonly output: Format
  /** True if the verb takes `--yes` and did not get it. */
  readonly mayAsk: boolean
}

/** Checks the arguments after a noun. Returns an error message if they are invalid. */
export function parseNoun<Verb extends string>(
  noun: Noun<Verb>,
  [verb = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): NounArgs<Verb> | string {
  if (!isVerb(noun, verb)) return unknownVerbMessage(noun.name, verb, noun.verbs ?? [])
  const { synopsis, flags: own = {}, needsOneOf = [] }: Subcommand = noun.subcommands[verb]
  const command = `${noun.name} ${verb}`
  const stray = flags.keys().find((flag) => !(flag in { ...own, ...noun.commonFlags }))
  if (stray !== undefined && noun.lenientVerbs?.includes(verb) !== true) {
    return `--${stray} does not apply to ${command}`
  }
  const error = checkArguments(command, synopsis, positionals, noun.flags, flags)
  if (needsOneOf.length > 0 && !needsOneOf.some((flag) => flags.has(flag))) {
    return `usage: cairn ${command} ${synopsis}, with one of --${needsOneOf.join(', --')}`
  }
  const mayAsk = 'yes' in own && flags.get('yes') !== 'true'
  return error ?? { verb, positionals, flags, output: formatIn(flags), mayAsk }
}

function isVerb<Verb extends string>({ subcommands }: Noun<Verb>, name: string): name is Verb {
  return Object.hasOwn(subcommands, name)
}

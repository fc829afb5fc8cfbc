/** The questions, reports and failures that all commands word alike. */
import { CairnError } from '../../kernel/errors.ts'
import type { ClientCommandContext } from './command-types.ts'
import type { Format } from './flags.ts'
import { formatRows, sanitizeForTerminal, type OutputRow } from './format-output.ts'
import { omitDefaultGroup } from './terminal.ts'

type Output = Pick<ClientCommandContext, 'write' | 'writeStderr' | 'ask'>

export function warn(
  { writeStderr }: Pick<Output, 'writeStderr'>,
  ...warnings: readonly string[]
): void {
  for (const warning of warnings) writeStderr(`warning: ${sanitizeForTerminal(warning)}\n`)
}

/** Asks a question on a terminal if `mayAsk` is true. Throws unless the user agrees. */
export async function confirm(
  { mayAsk }: { readonly mayAsk: boolean },
  { ask }: Pick<Output, 'ask'>,
  question: string,
): Promise<void> {
  if (!mayAsk || ask === undefined) return
  if (!(await isAgreed({ ask }, question))) throw new Error('cancelled; nothing changed')
}

/** Asks a question on a terminal. Returns false if the user declines, or nobody can be asked. */
export async function isAgreed({ ask }: Pick<Output, 'ask'>, question: string): Promise<boolean> {
  const answer = await ask?.(`${sanitizeForTerminal(question)} [y/N] `)
  return /^y(?:es)?$/i.test(answer?.trim() ?? '')
}

/** Collects what a command has changed. */
export class ChangeReport {
  readonly #changes: string[] = []
  readonly #output: Format
  readonly #write: Output['write']

  constructor({ output }: { readonly output: Format }, { write }: Output) {
    this.#output = output
    this.#write = write
  }

  /** Prints changes at once, so that the output is complete even if a later step fails. */
  add(...changes: readonly (string | undefined)[]): this {
    for (const change of changes) {
      if (change === undefined) continue
      this.#changes.push(change)
      if (this.#output === 'table')
        this.#write(`${omitDefaultGroup(sanitizeForTerminal(change))}\n`)
    }
    return this
  }

  /** Ends the output, and returns the exit code 0. `fields` are added to JSON and YAML. */
  finish(fields: OutputRow = {}): number {
    const changes = this.#changes
    const changed = changes.length > 0
    if (this.#output !== 'table')
      this.#write(formatRows([{ changed, changes, ...fields }], this.#output))
    else if (!changed) this.#write('no changes\n')
    return 0
  }
}

/** Prints the changes that a command would make, and returns the exit code 0. */
export function reportDryRun(
  args: { readonly output: Format },
  context: Output,
  changes: readonly string[],
  fields: OutputRow,
): number {
  const exitCode = new ChangeReport(args, context)
    .add(...changes)
    .finish({ dryRun: true, ...fields })
  context.writeStderr('This was a dry run; nothing changed.\n')
  return exitCode
}

/** Describes the change of a value, where '' is no value. Returns undefined if there is none. */
export function describeChange(key: string, from: string, to: string): string | undefined {
  if (from === to) return undefined
  const previous = from === '' ? '' : ` (was ${from})`
  return to === '' ? `removed ${key}${previous}` : `set ${key} to ${to}${previous}`
}

type Values = Readonly<Record<string, string>>

export function describeChanges(from: Values, to: Values): readonly string[] {
  return Object.keys({ ...from, ...to }).flatMap((key) => {
    return describeChange(key, from[key] ?? '', to[key] ?? '') ?? []
  })
}

/** `list` has the arguments of the command that lists such objects. */
export function notFoundError(noun: string, name: string, place = '', list = ''): CairnError {
  const advice = `see cairn ${noun} list ${list}`.trimEnd()
  return new CairnError('not_found', `${noun} ${name} does not exist${place}; ${advice}`)
}

export function existsError(noun: string, name: string): CairnError {
  return new CairnError('conflict', `${noun} ${name} already exists; see cairn help ${noun} set`)
}

export function countOf(count: number, noun: string): string {
  return `${count} ${noun}${count === 1 ? '' : 's'}`
}

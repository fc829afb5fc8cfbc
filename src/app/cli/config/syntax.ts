/**
 * Keeps a command from replacing a config that parses with a text that does not, such as a
 * truncated file. If the published content does not parse either, as with a template, the new text
 * only gets a warning.
 *
 * Nacos' API accepts any text, so the command decides. A formal release is then published on the
 * condition that the content which the command has judged is still the published one.
 */
import { ContentChecker } from '../../../adapters/config-syntax/content-checker.ts'
import { typeFromExtension } from '../../../core/config/content-type.ts'
import { confirm } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { RiskError } from '../exit-codes.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { ConfigArgs } from './usage.ts'

/** The largest file, in characters, whose syntax is checked. */
const SYNTAX_CHECK_MAX = 2 ** 20

interface TypedText {
  readonly type: string
  readonly content: string
}

export interface SyntaxSubject {
  readonly dataId: string
  /** The file that has the new text, or `-`. */
  readonly file: string
  /** Undefined for a new config. */
  readonly published: TypedText | undefined
  readonly draft: TypedText
}

interface SyntaxContext extends Pick<ClientCommandContext, 'writeStderr' | 'ask'> {
  readonly args: Pick<ConfigArgs, 'isForced' | 'mayAsk'>
}

/**
 * Throws if the draft would break a config that parses, unless the user insists. Returns the
 * warning to print once a draft with a syntax error has been published, or else ''.
 */
export async function checkSyntax(
  { args, writeStderr, ask }: SyntaxContext,
  { dataId, file, published, draft }: SyntaxSubject,
): Promise<string> {
  using checker = new ContentChecker(SYNTAX_CHECK_MAX)
  const formatOf = ({ type }: TypedText): string =>
    type === 'text' || type === '' ? typeFromExtension(dataId) : type
  const outcome = await checker.check(formatOf(draft), draft.content)
  // A text that could not be checked, for example because of its size, is not known to be wrong.
  if (typeof outcome === 'string') return ''
  const { line, column, reason } = outcome
  const place = `${file === '-' ? '<stdin>' : file}:${line}:${column}`
  const problem = sanitizeForTerminal(`${place}: not valid ${formatOf(draft)}: ${reason}`)
  const isBreaking =
    published !== undefined &&
    (await checker.check(formatOf(published), published.content)) === 'good'
  if (!isBreaking || args.isForced) return `warning: ${problem}; the config was published anyway\n`
  if (ask === undefined || !args.mayAsk) {
    const advice = 'To replace the valid content anyway, add --force.'
    throw new RiskError(`${problem}\nNothing was published. ${advice}`)
  }
  writeStderr(`warning: ${problem}\n`)
  await confirm(args, { ask }, 'Publish it anyway?')
  return ''
}

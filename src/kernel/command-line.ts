/** Builds the commands that Cairn suggests. Clients choose names, so every word is untrusted. */

/** Matches the words that no shell interprets. */
const PLAIN_WORD = /^[\w./:-][\w.:@/=-]*$/
/** Matches the characters that control a terminal, break a line or reorder its text. */
export const CONTROL_CHARACTERS: RegExp = /[\p{Cc}\u2028-\u202E\u2066-\u2069]/gu

/** Quotes a word for a shell, unless it needs no quotes. The result is printable. */
export function quoteWord(word: string): string {
  if (PLAIN_WORD.test(word)) return word
  // Only control characters get the `$'…'` of POSIX.1-2024, which is harmless in an older shell.
  const quoted = word.replaceAll("'", String.raw`'\''`).replaceAll(CONTROL_CHARACTERS, (char) => {
    const bytes = encodeURIComponent(char).replaceAll('%', String.raw`\x`)
    return `'$'${bytes}''`
  })
  return `'${quoted}'`
}

/** Flags by name. A boolean is a switch, and an empty or undefined value omits the flag. */
type SuggestedFlags = Readonly<Record<string, string | boolean | undefined>>

/**
 * Formats `cairn COMMAND` so that the shell and Cairn's parser read back exactly these arguments
 * and flags. If an argument looks like a flag, the arguments come last, after `--`.
 */
export function formatCommand(
  command: string,
  args: readonly string[],
  flags: SuggestedFlags = {},
): string {
  const options = Object.entries(flags).flatMap(([name, value = '']) => {
    if (typeof value === 'boolean') return value ? `--${name}` : `--${name}=false`
    return value === '' ? [] : `--${name}${value.startsWith('-') ? '=' : ' '}${quoteWord(value)}`
  })
  const words = args.map(quoteWord)
  const hasDash = args.some((word) => word.startsWith('-'))
  return [
    'cairn',
    command,
    ...(hasDash ? [...options, '--', ...words] : [...words, ...options]),
  ].join(' ')
}

/** Formats a command whose first argument is a service or config. Omits the default scope. */
export function formatScopedCommand(
  command: string,
  { name, group, namespace }: Readonly<Record<'name' | 'group' | 'namespace', string>>,
  args: readonly string[] = [],
  flags: SuggestedFlags = {},
): string {
  return formatCommand(command, [name, ...args], {
    group: group === 'DEFAULT_GROUP' ? '' : group,
    namespace: namespace === 'public' ? '' : namespace,
    ...flags,
  })
}

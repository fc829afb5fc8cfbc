/** Matches the words that no shell interprets. */
const PLAIN_WORD = /^\w[\w.:@/-]*$/

/** Quotes a word for a POSIX shell, unless it needs no quotes. */
function quoteWord(word: string): string {
  return PLAIN_WORD.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
}

/** Returns a command that registers an example instance. An empty namespace ID means `public`. */
export function registerCommand(name: string, group: string, namespaceId: string): string {
  return [
    `cairn register ${quoteWord(name)} 10.0.0.7:8080`,
    ...(group === 'DEFAULT_GROUP' ? [] : [`--group ${quoteWord(group)}`]),
    ...(namespaceId === '' ? [] : [`--namespace ${quoteWord(namespaceId)}`]),
  ].join(' ')
}

/** Returns the arguments with which `dig` queries a name. */
export function digArguments(name: string, type?: string): string {
  // Without `-q`, dig would read such a name as an option or as the server.
  const flag = /^[-+@%]/.test(name) ? '-q ' : ''
  return flag + quoteWord(name) + (type === undefined ? '' : ` ${quoteWord(type)}`)
}

/** Returns the commands that replace the member `name` through the member at `address`. */
export function replaceCommands(name: string, address: string): readonly [string, string, string] {
  return [
    `cairn cluster remove ${quoteWord(name)}`,
    `cairn cluster token ${quoteWord(name)}`,
    `cairn cluster join ${quoteWord(address)} --token TOKEN`,
  ]
}

import { formatCommand, formatScopedCommand, quoteWord } from '../../kernel/command-line.ts'

/** Returns a command that registers an example instance. */
export function registerCommand(name: string, group: string, namespaceId: string): string {
  return formatScopedCommand('register', { name, group, namespace: namespaceId }, ['10.0.0.7:8080'])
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
    formatCommand('cluster remove', [name]),
    formatCommand('cluster token', [name]),
    formatCommand('cluster join', [address], { token: 'TOKEN' }),
  ]
}

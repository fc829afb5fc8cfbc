/**
 * Former names of commands, subcommands and flags. The command-line parser replaces them with the
 * current names, so that they behave identically and no other code has to know them. Help and shell
 * completion list only the current names.
 */

type Aliases = ReadonlyMap<string, string>

const COMMANDS: Aliases = new Map([['access', 'auth']])

/** The keys are the current command name and the former subcommand name. */
const SUBCOMMANDS: Aliases = new Map([
  ['auth show', 'status'],
  ['auth close', 'enable'],
  ['auth open', 'disable'],
  ['auth changes', 'log'],
  ['auth renew-keys', 'revoke-tokens'],
  ['role give', 'grant'],
  ['role take', 'revoke'],
  ['role forbid', 'disallow'],
])

/** Boolean flags only, because the tokenizer does not know that an alias takes a value. */
const FLAGS: Aliases = new Map([['back', 'rollback']])

export function resolveCommand(name: string): string {
  return COMMANDS.get(name) ?? name
}

export function resolveSubcommand(command: string, name: string): string {
  return SUBCOMMANDS.get(`${command} ${name}`) ?? name
}

/** Resolves a flag name without its leading dashes. */
export function resolveFlag(name: string): string {
  return FLAGS.get(name) ?? name
}

/**
 * Former and habitual spellings of commands, subcommands and flags. Help and shell completion list
 * only the current spellings.
 */

type Aliases = ReadonlyMap<string, string>

/** Alone, a plural stands for the noun's `list`. `services` is a command of its own. */
export const PLURALS: Aliases = new Map(
  [
    'instance',
    'host',
    'record',
    'zone',
    'config',
    'namespace',
    'user',
    'role',
    'key',
    'webhook',
    'bridge',
  ].map((noun) => [`${noun}s`, noun]),
)

const COMMANDS: Aliases = new Map([['access', 'auth'], ...PLURALS])

/** The keys are the current command name and the other name of the subcommand. */
const SUBCOMMANDS: Aliases = new Map([
  ['auth show', 'status'],
  ['auth close', 'enable'],
  ['auth open', 'disable'],
  ['auth changes', 'log'],
  ['auth renew-keys', 'revoke-tokens'],
  ['role give', 'grant'],
  ['role take', 'revoke'],
  ['role forbid', 'disallow'],
  ['webhook status', 'list'],
  ['notify status', 'list'],
  ['key revoke', 'delete'],
  ['bridge list', 'status'],
  ['cluster list', 'status'],
  ['cluster show', 'status'],
  ['cluster members', 'status'],
])

const HABITUAL_VERBS: Aliases = new Map([
  ['ls', 'list'],
  ['get', 'show'],
  ['describe', 'show'],
  ['inspect', 'show'],
  ['view', 'show'],
  ['create', 'add'],
  ['update', 'set'],
  ['put', 'set'],
  ['remove', 'delete'],
  ['rm', 'delete'],
])

/** Boolean flags only, because the tokenizer does not know that an alias takes a value. */
const FLAGS: Aliases = new Map([['back', 'rollback']])

/**
 * Released spellings that share the code of a current command, but keep their own flags, output
 * and exit codes, and never ask for confirmation.
 */
export const FORMER_SPELLINGS: readonly (readonly [former: string, current: string])[] = [
  ['services', 'service list'],
  ['checks', 'service show'],
  ['policy SERVICE KEY=VALUE', 'service set'],
  ['policy SERVICE', 'service show'],
  ['deregister', 'instance delete'],
  ['drain', 'instance drain'],
  ['drain --undo', 'instance undrain'],
  ['undrain', 'instance undrain'],
  ['override', 'instance set'],
  ['override --undo', 'instance set --reset'],
  ['namespace alias', 'namespace set --alias'],
  ['namespace alias --undo', 'namespace set --alias='],
  ['user remove', 'user delete'],
  ['user password', 'user set --password'],
  ['user key', 'key add'],
  ['user key --remove-key', 'key delete'],
  ['notify status', 'webhook list'],
  ['notify test', 'webhook test'],
]

export function resolveCommand(name: string): string {
  return COMMANDS.get(name) ?? name
}

/** Resolves a subcommand to one of `verbs`. Returns any other name unchanged. */
export function resolveSubcommand(command: string, name: string, verbs: readonly string[]): string {
  // `cluster create` must not add a member.
  const common = command === 'cluster' && name === 'create' ? name : HABITUAL_VERBS.get(name)
  const candidates = [name, common, SUBCOMMANDS.get(`${command} ${common ?? name}`)]
  return candidates.find((verb) => verb !== undefined && verbs.includes(verb)) ?? name
}

/** Resolves a flag name without its leading dashes. */
export function resolveFlag(name: string): string {
  return FLAGS.get(name) ?? name
}

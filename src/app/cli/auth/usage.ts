import type { CommandHelp } from '../local-command-help.ts'
import {
  formatIn,
  FORMATS,
  BOOLEAN_VALUES,
  checkArguments,
  unknownVerbMessage,
  type Flags,
  type Format,
} from '../flags.ts'

export const ACCESS_COMMAND_NAMES = ['user', 'role', 'auth'] as const
type AccessCommand = (typeof ACCESS_COMMAND_NAMES)[number]

type ByVerb = Readonly<Record<string, string>>

/** The positional arguments of each subcommand. Those in brackets are optional. */
const ARGUMENTS: Readonly<Record<AccessCommand, ByVerb>> = {
  user: {
    add: 'NAME',
    remove: 'NAME',
    password: 'NAME',
    key: 'NAME',
    list: '',
    show: 'NAME',
  },
  role: {
    list: '',
    grant: 'USER ROLE',
    revoke: 'USER ROLE',
    allow: 'ROLE RESOURCE r|w|rw',
    disallow: 'ROLE RESOURCE r|w|rw',
  },
  auth: {
    status: '',
    enable: '[NAMESPACE]',
    disable: '[NAMESPACE]',
    log: '',
    'revoke-tokens': '',
  },
}

export function verbsOf(command: AccessCommand): readonly string[] {
  return Object.keys(ARGUMENTS[command])
}

const OUTPUT = { output: FORMATS }

export const ACCESS_FLAGS: Readonly<Record<AccessCommand, Flags>> = {
  user: {
    admin: BOOLEAN_VALUES,
    role: undefined,
    generate: BOOLEAN_VALUES,
    'without-password': BOOLEAN_VALUES,
    days: undefined,
    note: undefined,
    'remove-key': undefined,
    ...OUTPUT,
  },
  role: OUTPUT,
  auth: { yes: BOOLEAN_VALUES, limit: undefined, ...OUTPUT },
}

export const ACCESS_HELP: Readonly<Record<AccessCommand, CommandHelp>> = {
  user: {
    usage: 'user SUBCOMMAND ...',
    summary: 'manage users: add, remove, password, key, list, show',
    details: `  add NAME        create a user for a person or an application
                    --admin                grant all permissions
                    --role ROLE            grant a role, such as client@prod
  remove NAME     delete a user and revoke its login tokens and API keys
  password NAME   change the password and revoke the login tokens of the old one
  key NAME        create an API key and print it once. Applications use the key as a
                  password, scripts as a bearer token (Authorization: Bearer KEY)
                    --days NUMBER          days until the key expires; default: never
                    --note TEXT            description of the key
                    --remove-key ID        revoke a key. cairn user show lists the IDs,
                                           and each key starts with cairn_ID_
  list            list all users
  show NAME       show a user and its API keys

  add and password prompt for the password on a terminal, and otherwise read one line from
  standard input. If the password is empty, a random one is generated and printed once.
  --generate             generate a password without prompting
  --without-password     create a user that can use only API keys
  -o, --output table|json|yaml

  On the server's host, run cairn as root or as the server's user, which needs no
  credentials and ignores CAIRN_KEY. Otherwise, set that variable to an API key.
`,
  },
  role: {
    usage: 'role SUBCOMMAND ...',
    summary: 'manage roles: list, grant, revoke, allow, disallow',
    details: `  list                            list roles with their permissions and users
  grant USER ROLE                 grant a role to a user
  revoke USER ROLE                revoke a role from a user
  allow ROLE RESOURCE r|w|rw      add a read, write or read-write permission to a role
  disallow ROLE RESOURCE r|w|rw   remove a permission from a role

  Built-in roles, where prod can be any namespace:
    client@prod     register and discover services and read configs in prod
    reader@prod     read everything in prod
    writer@prod     read and write everything in prod
    admin           all permissions
    metrics         read /metrics

  RESOURCE is NAMESPACE:GROUP:naming/SERVICE or NAMESPACE:GROUP:config/DATAID, where *
  matches any text:
    cairn role allow deploy 'prod:*:config/*' rw
    cairn role allow auditor '*:*:*' r

  -o, --output table|json|yaml
`,
  },
  auth: {
    usage: 'auth [SUBCOMMAND ...]',
    summary: 'manage authentication: status, enable, disable and more',
    details: `  status                show whether authentication is enabled, which clients rely on
                        anonymous access, and which were denied (default subcommand)
  enable [NAMESPACE]    require authentication in one namespace or in all
                          --yes             proceed even if clients have relied on
                                            anonymous access in the last 10 minutes
  disable [NAMESPACE]   allow full access without credentials in one namespace or in all
  log                   show the audit log of changes to users, permissions, namespaces
                        and Nacos switches, newest first; 1000 entries are retained
                          --limit NUMBER    maximum number of entries
  revoke-tokens         revoke the login tokens of all users; passwords and API keys
                        remain valid

  -o, --output table|json|yaml
`,
  },
}

/** The parsed arguments of `cairn user`, `cairn role` or `cairn auth`. */
export interface AccessArgs {
  /** The command and subcommand, such as `user add`. */
  readonly action: string
  readonly positionals: readonly string[]
  readonly flags: ReadonlyMap<string, string>
  readonly output: Format
}

/**
 * Parses the arguments of `cairn user`, `cairn role` or `cairn auth`. Returns an error message if
 * they are invalid.
 */
export function parseAccessCommand(
  command: AccessCommand,
  [name = command === 'auth' ? 'status' : '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): AccessArgs | string {
  const verbs = ARGUMENTS[command]
  const synopsis = Object.hasOwn(verbs, name) ? verbs[name] : undefined
  if (synopsis === undefined) return unknownVerbMessage(command, name, verbsOf(command))
  const action = `${command} ${name}`
  const error = checkArguments(action, synopsis, positionals, ACCESS_FLAGS[command], flags)
  if (error !== undefined) return error
  return { action, positionals, flags, output: formatIn(flags) }
}

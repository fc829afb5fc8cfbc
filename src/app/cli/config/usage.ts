import {
  BOOLEAN_VALUES,
  formatIn,
  FORMATS,
  checkArguments,
  unknownVerbMessage,
  type Format,
} from '../flags.ts'
import { CONTENT_TYPES } from '../../../core/nacos/parse-config.ts'
import { parseDuration } from '../../../kernel/duration.ts'
import type { CommandUsage } from '../command-types.ts'
import { GRAY_FLAGS, parseGrayCommand, type GrayArgs } from './gray-usage.ts'

/** The positional arguments of each subcommand. Those in brackets are optional. */
const ARGUMENTS = {
  get: 'DATAID',
  set: 'DATAID FILE',
  list: '[PATTERN]',
  diff: 'DATAID FILE',
  history: 'DATAID',
  rollback: 'DATAID VERSION',
  export: 'FILE [PATTERN]',
  import: 'FILE',
  watch: 'DATAID',
  gray: 'SUBCOMMAND DATAID [FILE]',
} as const

type Verb = keyof typeof ARGUMENTS
const VERBS: readonly string[] = Object.keys(ARGUMENTS)

export const CONFIG_USAGE: CommandUsage = {
  usage: 'config SUBCOMMAND ...',
  summary: 'read and change configs: get, set, list, diff and more',
  verbs: VERBS,
  flags: {
    namespace: undefined,
    group: undefined,
    type: CONTENT_TYPES,
    output: FORMATS,
    policy: ['abort', 'skip', 'overwrite'],
    to: undefined,
    check: undefined,
    run: undefined,
    once: BOOLEAN_VALUES,
    timeout: undefined,
    tag: undefined,
    ips: undefined,
    beta: BOOLEAN_VALUES,
    force: BOOLEAN_VALUES,
  },
  details: `  get DATAID              print the content
  set DATAID FILE         publish a file; - is standard input
  list [PATTERN]          list data IDs, types and MD5 hashes; * matches any text
  diff DATAID FILE        show what publishing the file would change
  history DATAID          list versions with author, time and message, newest first
  rollback DATAID VERSION republish an earlier version
  export FILE [PATTERN]   export configs to a zip file that Nacos can also import
  import FILE             import configs from a zip file
  watch DATAID            print one line for each change until interrupted
  gray start DATAID FILE  publish a file to some clients only; needs --tag or --ips
  gray show DATAID        list gray releases; with --tag or --beta, print the content
  gray stop DATAID        return the clients to the formal release; needs --tag or --beta
  gray promote DATAID     publish a gray release to all clients; needs --tag or --beta

  --namespace ID, --group NAME     default: public and DEFAULT_GROUP
  --type TYPE                      for set: json, yaml, toml, properties, xml, html, text
  --policy abort|skip|overwrite    for import, if a config exists; default: abort
  --to FILE                        for watch: keep the content in FILE
  --check COMMAND                  with --to: change FILE only if COMMAND accepts $NEW_FILE
  --run COMMAND                    with --to: run COMMAND in sh after each change of FILE
  --timeout DURATION               time limit of each COMMAND; default: 60s
  --once                           with --to: update FILE once and exit
  --tag TAG                        for gray: clients with the label Vipserver-Tag=TAG
  --ips ADDRESS,...                for gray start: clients at these addresses (beta release)
  --beta                           for gray: the release that --ips started
  --force                          for gray promote: overwrite what was published meanwhile
  -o, --output table|json|yaml
`,
}

const DEFAULT_TIMEOUT = '60s'
const TIMEOUT_MAX_MS = 86_400_000

/** The options of `cairn config watch --to`. */
export interface SyncOptions {
  readonly file: string
  readonly check: string | undefined
  readonly command: string | undefined
  readonly isOnce: boolean
  readonly timeoutMs: number
}

/** The parsed arguments of `cairn config`. */
export interface ConfigArgs {
  readonly verb: Verb
  /** The subcommand's positional arguments, with '' for an absent one. */
  readonly positionals: readonly [string, string]
  readonly namespace: string
  /**
   * The config group. If undefined, Nacos' default group is used, and searches cover all groups.
   */
  readonly group: string | undefined
  readonly type: string | undefined
  readonly policy: string
  readonly sync: SyncOptions | undefined
  readonly gray: GrayArgs | undefined
  readonly output: Format
}

/** Parses the arguments of `cairn config`. Returns an error message if they are invalid. */
export function parseConfigCommand(
  [name = '', ...positionals]: readonly string[],
  flags: ReadonlyMap<string, string>,
): ConfigArgs | string {
  if (!isVerb(name)) return unknownVerbMessage('config', name, VERBS)
  const gray =
    name === 'gray' ? parseGrayCommand(positionals, CONFIG_USAGE.flags, flags) : undefined
  if (typeof gray === 'string') return gray
  // Ignoring such a flag would publish to all clients what was meant for a few.
  const grayFlag = GRAY_FLAGS.find((flag) => gray === undefined && flags.has(flag))
  if (grayFlag !== undefined) return `--${grayFlag} applies only to config gray`
  const error = checkArguments(
    `config ${name}`,
    ARGUMENTS[name],
    positionals,
    CONFIG_USAGE.flags,
    flags,
  )
  if (error !== undefined) return error
  const sync = parseSyncOptions(name, flags)
  if (typeof sync === 'string') return sync
  const [first = '', second = ''] = positionals
  return {
    verb: name,
    positionals: [first, second],
    namespace: flags.get('namespace') ?? '',
    group: flags.get('group'),
    type: flags.get('type'),
    policy: flags.get('policy') ?? 'abort',
    sync,
    gray,
    output: formatIn(flags),
  }
}

function parseSyncOptions(
  verb: Verb,
  flags: ReadonlyMap<string, string>,
): SyncOptions | string | undefined {
  const { to: file, check, run: command, timeout, once } = Object.fromEntries(flags)
  const flag = ['to', 'run', 'check', 'once', 'timeout'].find((name) => flags.has(name))
  if (flag === undefined) return undefined
  if (verb !== 'watch') {
    return '--to, --check, --run, --once and --timeout apply only to config watch'
  }
  if (timeout !== undefined && (command ?? check) === undefined) {
    return '--timeout needs --run COMMAND or --check COMMAND'
  }
  if (file === undefined) return `--${flag} needs --to FILE`
  const timeoutMs = parseDuration(timeout ?? DEFAULT_TIMEOUT, 1_000) ?? 0
  if (timeoutMs > 0 && timeoutMs <= TIMEOUT_MAX_MS) {
    return { file, check, command, timeoutMs, isOnce: once === 'true' }
  }
  return `--timeout must be a duration of at most 24h, such as 30s, not "${timeout}"`
}

function isVerb(name: string): name is Verb {
  return Object.hasOwn(ARGUMENTS, name)
}

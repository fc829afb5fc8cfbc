import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join, resolve } from 'node:path'
import { EXIT } from './exit-codes.ts'
import { checkTopics, helpText } from './help.ts'
import type { CommandJob } from './command-types.ts'
import { parseCommandLine } from './argv.ts'
import { listSettings, type SettingInfo } from '../settings/list.ts'
import {
  resolveSettings,
  type EffectiveSetting,
  type Env,
  type SettingFlag,
  type SettingsWarning,
} from '../settings/read.ts'
import { FILES_DIRECTORY } from '../settings/secret-files.ts'
import { addKeyFile } from '../settings/tsig-keys.ts'
import {
  formatEffectiveSettings,
  formatSettingsErrors,
  formatSettingsWarnings,
} from '../settings/show.ts'
import { readSettingsFiles, type SettingsFileSystem } from '../settings/files.ts'
import type { SettingsError } from '../settings/toml.ts'
import type { Settings } from '../settings/settings.ts'
import type { HostFacts } from '../settings/define-setting.ts'
import { COMMAND_SPECS } from './command-table.ts'
import { parseServerList } from '../settings/urls.ts'
import type { Build } from '../build.ts'
import { booleanFlag, isOn, checkFlagValues, formatIn, normalizeFlags } from './flags.ts'
import { formatJson, jsonToYaml } from './format-output.ts'
import { BACKUP_USAGE, RESTORE_USAGE } from './local-commands.ts'
import { OUTPUT_FLAG, parseArguments } from './define-command.ts'

/** The process inputs needed to parse the command line, injected by the caller. */
export interface CliContext extends SettingsFileSystem {
  /** Arguments without the interpreter and the script. */
  readonly argv: readonly string[]
  readonly env: Env
  readonly host: HostFacts
  readonly build: Build
  /** The directory against which relative paths are resolved. Empty means the working directory. */
  readonly baseDir: string
}

/**
 * The result of parsing the command line: the action to perform, such as starting the server,
 * making a backup or printing help.
 */
export type Command =
  | Runnable<'serve'>
  /**
   * `--check-config` was given and the settings are valid. `text` is the success message, which the
   * caller prints after it has also checked the zone files.
   */
  | (Runnable<'check'> & { readonly text: string })
  /** `cairn backup`. `urls` are the servers from `--server` or CAIRN_SERVER, if any. */
  | (Runnable<'backup'> & {
      readonly target: string
      readonly urls: readonly string[]
      readonly withSettings: boolean | undefined
    })
  | (Runnable<'restore'> & {
      readonly target: string
      readonly withSettings: boolean | undefined
      readonly withCredentials: boolean
      readonly identityFile: string | undefined
      readonly memberDataDir: string
      readonly mayAsk: boolean
      readonly isForced: boolean
      readonly lostFiles: readonly string[]
    })
  /** `cairn restore --settings-to`, which must work while the current settings are invalid. */
  | (Runnable<'extract'> & {
      readonly target: string
      readonly directory: string
      readonly identityFile: string | undefined
    })
  | (Runnable<'job'> & {
      readonly job: CommandJob
      /** True for `-o yaml`, for which the job's JSON must be converted. */
      readonly isYaml: boolean
      readonly urls: readonly string[]
      /** Errors in the settings. Each invalid setting has fallen back to its default. */
      readonly mistakes: readonly SettingsError[]
    })
  | { readonly kind: 'print'; readonly text: string }
  | { readonly kind: 'fail'; readonly text: string; readonly exitCode: number }

interface Runnable<Kind> {
  readonly kind: Kind
  readonly settings: Settings
  readonly rows: readonly EffectiveSetting[]
  readonly warnings: readonly SettingsWarning[]
  /** The path of the settings file that was read, if any. */
  readonly file: string | undefined
}

/** Parses the command line, the environment and the settings file into the command to run. */
export function readCommand(context: CliContext): Command {
  const table = listSettings(context.host)
  const parsed = parseCommandLine(context.argv, table)
  if (parsed.switches.has('help')) return helpCommand(parsed.topics, table)
  const [stray] = parsed.topics.length === 0 ? parsed.options.keys() : []
  if (parsed.switches.has('version') && stray !== undefined)
    return usageError([`--${stray} does not apply to version`])
  if (parsed.switches.has('version')) return { kind: 'print', text: versionLine(context.build) }
  if (parsed.errors.length > 0) return usageError(parsed.errors, parsed.command)
  const { command, args, options } = parsed
  const backup = command === 'backup' ? parseArguments(BACKUP_USAGE, args, options) : undefined
  if (typeof backup === 'string') return usageError([backup], command)
  const restore = command === 'restore' ? parseArguments(RESTORE_USAGE, args, options) : undefined
  if (typeof restore === 'string') return usageError([restore], command)
  const target = resolvePath(context, args[0]) ?? ''
  const directory = resolvePath(context, restore?.flags.get('settings-to'))
  const identityFile = resolvePath(context, restore?.flags.get('identity'))
  const path = resolvePath(context, parsed.config ?? (context.env['CAIRN_CONFIG'] || undefined))
  const { mistakes, ...loaded } = loadSettings(context, path, parsed.flags)
  const { settings, rows, warnings, file } = loaded
  if (directory !== undefined)
    return { kind: 'extract', ...loaded, target, directory, identityFile }
  const lostFiles = isRecovery(parsed) ? findLostCopies(mistakes, settings) : []
  const errors = mistakes.filter(({ missingFile = '' }) => !lostFiles.includes(missingFile))
  const spec = COMMAND_SPECS.get(command)
  // Most commands need only the server's address from the settings, so they can run despite errors
  // in other settings.
  const toleratesErrors = spec !== undefined && parsed.switches.size === 0
  if (errors.length > 0 && !toleratesErrors) return settingsError(errors, parsed)
  if (parsed.command === 'settings') {
    return printSettings(loaded, parsed.options)
  }
  const runnable = { settings, rows, warnings, file }
  if (restore !== undefined) {
    return {
      kind: 'restore',
      ...runnable,
      target,
      lostFiles,
      identityFile,
      memberDataDir: findMemberDataDir(context, path, parsed.flags),
      mayAsk: restore.mayAsk,
      isForced: isOn(restore.flags, 'force'),
      withSettings: booleanFlag(restore.flags, 'with-settings'),
      withCredentials: isOn(restore.flags, 'with-credentials'),
    }
  }
  const server = parsed.server ?? (context.env['CAIRN_SERVER'] || undefined)
  const urls = server === undefined ? [] : parseServerList(server)
  if (typeof urls === 'string') return usageError([`--server (CAIRN_SERVER) ${urls}`])
  if (backup !== undefined) {
    const withSettings = booleanFlag(backup.flags, 'with-settings')
    return checkBackup({ kind: 'backup', ...runnable, target, urls, withSettings })
  }
  if (spec !== undefined) {
    const job = spec.parse(args, options, context.env)
    return typeof job === 'string'
      ? usageError([job], command)
      : { kind: 'job', ...runnable, job, urls, mistakes: errors, isYaml: isYaml(options) }
  }
  if (!parsed.switches.has('check-config')) return { kind: 'serve', ...runnable }
  const files = [...(file === undefined ? [] : [file]), ...loaded.dropIns]
  return { kind: 'check', ...runnable, text: `settings ok (${files.join(', ') || 'no file'})\n` }
}

/**
 * Returns the data directory that belongs to `cluster.etcd`. It ignores the sources of settings
 * that outrank the one that names the cluster, because those may point to a scratch directory.
 */
function findMemberDataDir(
  context: CliContext,
  path: string | undefined,
  flags: readonly SettingFlag[],
): string {
  const all = loadSettings(context, path, flags)
  const etcdOriginOf = ({ rows }: typeof all): string | undefined =>
    rows.find(({ key }) => key === 'cluster.etcd')?.origin
  const lower = [{ ...context, env: {} }, context].map((each) => loadSettings(each, path, []))
  const directories = lower
    .filter((each) => etcdOriginOf(each) === etcdOriginOf(all))
    .map(({ settings }) => settings.server.dataDir)
  // The container image names its only data directory in the environment.
  return (
    directories.find((each) => existsSync(each)) ??
    directories.at(-1) ??
    all.settings.server.dataDir
  )
}

/** Returns true for the commands that bring back the contents of a lost data directory. */
function isRecovery({ command, args: [verb] }: ReturnType<typeof parseCommandLine>): boolean {
  return command === 'restore' || (command === 'cluster' && (verb === 'join' || verb === 'sync'))
}

/** Returns the paths of the copied secrets that the settings name and the data directory lacks. */
function findLostCopies(
  mistakes: readonly SettingsError[],
  { server }: Settings,
): readonly string[] {
  return mistakes
    .flatMap(({ missingFile }) => missingFile ?? [])
    .filter((path) => dirname(path) === resolve(server.dataDir, FILES_DIRECTORY))
}

function printSettings(
  { rows, warnings }: Omit<Runnable<'serve'>, 'kind'>,
  options: ReadonlyMap<string, string>,
): Command {
  const flags = normalizeFlags(OUTPUT_FLAG, options)
  const error = checkFlagValues(OUTPUT_FLAG, flags)
  if (error !== undefined) return usageError([error], 'settings')
  const list = rows.map(({ key, formatted, isSecret, origin }) => {
    return { name: key, value: isSecret ? null : formatted, isSecret, from: origin }
  })
  const toml = `${formatEffectiveSettings(rows)}${formatSettingsWarnings(warnings)}`
  if (formatIn(flags) === 'table') return { kind: 'print', text: toml }
  const json = formatJson(list)
  return { kind: 'print', text: isYaml(options) ? jsonToYaml(json) : json }
}

function isYaml(options: ReadonlyMap<string, string>): boolean {
  return normalizeFlags(OUTPUT_FLAG, options).get('output') === 'yaml'
}

function checkBackup(command: Extract<Command, { kind: 'backup' }>): Command {
  if (command.withSettings !== true) return command
  const { file, urls } = command
  if (urls.length > 0) {
    const advice = 'run it on the server, without --server or CAIRN_SERVER'
    return usageError([`--with-settings reads the files of this host: ${advice}`], 'backup')
  }
  if (file === undefined) {
    return usageError(['--with-settings found no settings file: use --config FILE'], 'backup')
  }
  return command
}

/**
 * Loads the settings from all sources and collects their errors. The settings are usable only if
 * there are no errors.
 */
function loadSettings(
  context: CliContext,
  path: string | undefined,
  flags: readonly SettingFlag[],
): Omit<Runnable<'serve'>, 'kind'> & {
  readonly dropIns: readonly string[]
  readonly mistakes: readonly SettingsError[]
} {
  const { file, dropIns, errors } = readSettingsFiles(context, path)
  const loaded = {
    ...resolveSettings(
      {
        file,
        dropIns,
        env: context.env,
        flags,
        baseDir: context.baseDir,
        readFile: (name) => context.readFile(name),
      },
      context.host,
    ),
    file: file?.path,
    dropIns: dropIns.map((dropIn) => dropIn.path),
  }
  if (errors.length > 0) return { ...loaded, mistakes: errors }
  if (loaded.mistakes.length > 0) return loaded
  return { ...loaded, ...addKeyFile(loaded.settings, (name) => context.readFile(name)) }
}

function helpCommand(topics: readonly string[], table: readonly SettingInfo[]): Command {
  const mistake = checkTopics(topics, table)
  return mistake === undefined
    ? { kind: 'print', text: helpText(topics, table) }
    : usageError([mistake])
}

function versionLine({ version, commit, node, platform }: Build): string {
  const source = commit === undefined ? '' : `commit ${commit}, `
  return `cairn ${version} (${source}node ${node}, ${platform})\n`
}

/** Builds the failure result for usage errors. `command` selects the help topic to suggest. */
function usageError(errors: readonly string[], command = 'server'): Command {
  const text = errors.map((error) => `cairn: ${error}\n`).join('')
  const topic = command === 'server' ? '' : ` ${command}`
  return { kind: 'fail', text: `${text}Try cairn help${topic}.\n`, exitCode: EXIT.WRONG_USAGE }
}

/** A server that only lacks files is worth restarting, because they may be on a late mount. */
function settingsError(
  errors: readonly SettingsError[],
  { command, switches }: ReturnType<typeof parseCommandLine>,
): Command {
  const isStart = command === 'server' && switches.size === 0
  const isTemporary = isStart && errors.every(({ missingFile }) => missingFile !== undefined)
  const exitCode = isTemporary ? EXIT.TRY_AGAIN : EXIT.BAD_SETTINGS
  return { kind: 'fail', text: formatSettingsErrors(errors), exitCode }
}

function resolvePath({ baseDir }: CliContext, name: string | undefined): string | undefined {
  return name === undefined || baseDir === '' || isAbsolute(name) ? name : join(baseDir, name)
}

// A restore takes from a backup what a join takes from a member. The other settings describe a host
// that may no longer exist: its addresses, its certificates and its place in a cluster.
import { existsSync } from 'node:fs'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { readBackupFiles } from '../../../adapters/backup/read-backup.ts'
import { frameBackup } from '../../../adapters/backup/stream-backup.ts'
import { writeBackup } from '../../../adapters/backup/write-backup.ts'
import { zoneNameOf } from '../../../adapters/dns/zone-files.ts'
import { isZoneFile } from '../../../adapters/dns/zone-watcher.ts'
import { BUNDLE_PATH, ZONES_PATH, type BackupFile } from '../../../core/store/backup-files.ts'
import { CairnError, invalid } from '../../../kernel/errors.ts'
import { asString, parseJson } from '../../../kernel/json.ts'
import { readHostFacts } from '../../host-facts.ts'
import { scheduleOf } from '../../server/backup-schedule.ts'
import { DEFAULT_FILE, listDirectory, readSettingsFiles } from '../../settings/files.ts'
import { listUnknownKeys } from '../../settings/list.ts'
import { currentKeyOf, listOldKeys } from '../../settings/old-keys.ts'
import { resolveSettings, type SettingsResult } from '../../settings/read.ts'
import { FILES_DIRECTORY } from '../../settings/secret-files.ts'
import { unpackBundle, type BundledZone, type SharedBundle } from '../../settings/shared-bundle.ts'
import type { SettingsError } from '../../settings/toml.ts'
import { replacedBackupPath, restoreBackup, type RestoreArgs } from './restore-backup.ts'
import { dependentsOf } from '../../settings/redacted-bundle.ts'
import { exportSharedSettings, findSettingsFile } from '../backup/host-files.ts'
import { needsSettings } from './new-host.ts'
import { keepOwnSettings } from './own-settings.ts'
import { findZonesDir } from '../zones-dir.ts'
import { installZones, prepareInstall } from '../cluster/install-shared-settings.ts'
import { listUncopied } from '../cluster/join-advice.ts'
import type { LocalSettings } from '../command-types.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { formatCommand } from '../../../kernel/command-line.ts'

interface SavedSettings {
  readonly bundle: SharedBundle
  readonly warnings: readonly string[]
  /** The keys and sections that this version does not know. `bundle` lacks them. */
  readonly unknownKeys: readonly string[]
}

/** The contents of a backup's files in Base64, by their path within the settings directory. */
type SavedFiles = ReadonlyMap<string, string>

/** Implements `cairn restore FILE`. By default, only a new host gets the backup's settings. */
export async function runRestore(
  args: LocalSettings & RestoreArgs & { readonly withSettings: boolean | undefined },
  print: (line: string) => void,
): Promise<void> {
  if (args.withSettings === true) return restoreWithSettings(args, print)
  if (args.withSettings === false || !(await needsSettings(args))) await restoreBackup(args, print)
  else if (findSettingsFile(args) === undefined) await restoreWithZones(args, print)
  else await restoreWithSettings(args, print, true)
}

/** Restores a server that takes its settings from flags, which no command can change. */
async function restoreWithZones(
  args: LocalSettings & RestoreArgs,
  print: (line: string) => void,
): Promise<void> {
  const saved = readSavedSettings(await readBackupFiles(args.target, args.identity), DEFAULT_FILE)
  const { bundle, notes } = keepOwnSettings(saved.bundle, args)
  await restoreBackup({ ...args, replacedFiles: [] }, print)
  const isKept = (zone: string): boolean => bundle.omitted.includes(zone)
  const keys = Object.keys({ ...bundle.values, ...bundle.contents })
  const lines = [
    ...installZones(bundle, findZonesDir(args), isKept),
    ...notes,
    ...saved.warnings.map((warning) => `warning: ${warning}`),
  ]
  if (keys.length > 0) {
    const advice = 'To get them, restore again with --config FILE --with-settings'
    lines.push(`warning: not restored without a settings file: ${keys.join(', ')}. ${advice}`)
  }
  for (const line of lines) print(sanitizeForTerminal(line))
}

/**
 * Implements `cairn restore FILE --with-settings`. If the backup has unknown keys, restores
 * everything else and then throws, so that a script notices that the restore is incomplete.
 * `keepsOwn` is for a new host without the flag, where only what the host lacks is restored.
 */
export async function restoreWithSettings(
  args: LocalSettings & RestoreArgs,
  print: (line: string) => void,
  keepsOwn: boolean = false,
): Promise<void> {
  const { settings, target, identity } = args
  const file = findSettingsFile(args)
  if (file === undefined) {
    throw new CairnError('not_found', 'there is no settings file to change: use --config FILE')
  }
  if (!existsSync(target))
    throw new CairnError('not_found', `${target} does not exist; nothing was restored`)
  const saved = readSavedSettings(await readBackupFiles(target, identity), file)
  const server = { ...settings.server, dataDir: resolve(settings.server.dataDir) }
  const local = { ...args, settings: { ...settings, server } }
  const { bundle, notes } = keepsOwn
    ? keepOwnSettings(saved.bundle, local)
    : { bundle: keepOwnZones(saved.bundle, local), notes: [] }
  const install = prepareInstall(keepRecipients(bundle, local), local)
  const replaced = exportSharedSettings(local)
  // The data comes first, because that step refuses to work beside a running standalone server.
  const dataPath = await restoreBackup({ ...args, lostFiles: [], replacedFiles: replaced }, print)
  if (dataPath !== undefined || args.rows.some(({ shared }) => shared?.isDefault === false)) {
    const path = dataPath ?? replacedBackupPath(server.dataDir)
    if (dataPath === undefined) await writeBackup(frameBackup([], replaced), path, settings.backup)
    print(`the previous shared settings are backed up in ${path}`)
  }
  for (const line of describeRestore(install(), notes, saved, local)) print(line)
  if (saved.unknownKeys.length === 0) return
  const keys = sanitizeForTerminal(saved.unknownKeys.join(', '))
  throw invalid(
    `the backup has settings that this version does not know: ${keys}; the rest was restored. ` +
      'To see their values, extract the settings with --settings-to DIR',
  )
}

function readScheduledSettings(packed: string): SavedSettings {
  const bundle = unpackBundle(packed)
  const { values, contents, unshared = {} } = bundle
  const keys = Object.keys({ ...values, ...contents, ...unshared })
  // Unpacking has renamed the other old keys, so these are the ones without effect.
  const retired = listOldKeys().filter(({ key }) => keys.includes(key))
  const retiredKeys = retired.map(({ key }) => key)
  const currentKeys = keys.filter((key) => !retiredKeys.includes(key))
  const unknownKeys = listUnknownKeys(currentKeys, readHostFacts())
  const broken = bundle.zones.filter(({ isBroken }) => isBroken === true)
  const warnings = [
    ...bundle.omitted.map((subject) => `the backup lacks ${subject}`),
    ...broken.map(({ zone }) => `the zone ${zone} had errors; see cairn server --check-config`),
    ...retired.map(({ warning }) => `in the backup, ${warning}`),
  ]
  const restorable = {
    ...bundle,
    values: withoutKeys(values, [...retiredKeys, ...unknownKeys]),
    contents: withoutKeys(contents, unknownKeys),
    unshared: withoutKeys(unshared, retiredKeys),
  }
  return { bundle: restorable, warnings, unknownKeys }
}

function withoutKeys(
  texts: Readonly<Record<string, string>>,
  keys: readonly string[],
): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(texts).filter(([key]) => !keys.includes(key)))
}

/** Returns the shared settings and zones in a backup's files. Throws if there are none. */
function readSavedSettings(files: readonly BackupFile[], settingsFile: string): SavedSettings {
  const saved: SavedFiles = new Map(
    files.flatMap(({ path, base64 }) => (base64 === undefined ? [] : [[path, base64] as const])),
  )
  const packed = saved.get(BUNDLE_PATH)
  if (packed !== undefined) return readScheduledSettings(packed)
  // A backup from before 0.6.0 does not record the directory that it was made of.
  const roots = [files[0]?.root ?? [], dirname(settingsFile), dirname(DEFAULT_FILE)].flat()
  const locate = (path: string): string | undefined =>
    roots
      .map((directory) => relative(directory, resolve(directory, path)))
      .find((name) => files.some((file) => file.path === name))
  const read = (path: string): string | undefined => {
    const copy = join(FILES_DIRECTORY, basename(path))
    return saved.get(path.endsWith(copy) ? copy : (locate(path) ?? ''))
  }
  const resolved = resolveSaved(saved, basename(settingsFile), read)
  const { settings, rows } = resolved
  const values: Record<string, string> = {}
  const contents: Record<string, string> = {}
  const unshared: Record<string, string> = {}
  const omitted: string[] = []
  const warnings = listSavedWarnings(resolved)
  for (const { key, formatted, shared, isSecret, origin } of rows) {
    if (shared === undefined && !isSecret && origin !== 'default') unshared[key] = formatted
    if (shared?.isDefault !== false) continue
    if (shared.rule === 'value') {
      values[key] = formatted
      continue
    }
    const path = asString(parseJson(formatted))
    const base64 = read(path)
    if (base64 === undefined) {
      omitted.push(...dependentsOf(key))
      warnings.push(`the backup lacks ${path}; not restored: ${dependentsOf(key).join(', ')}`)
    } else contents[key] = base64
  }
  const hasOutsideZones = files.some(({ path }) => path === ZONES_PATH)
  const zonesDir = hasOutsideZones ? ZONES_PATH : locate(settings.dns.zonesDir)
  if (zonesDir === undefined)
    warnings.push(`the backup lacks ${settings.dns.zonesDir}; no zone files were restored`)
  const zones = zonesDir === undefined ? [] : readZones(saved, zonesDir)
  const schedule = scheduleOf(settings)
  const bundle = { values, contents, zones, omitted, unshared, schedule }
  return { bundle, warnings, unknownKeys: resolved.unknownKeys.map(subjectOf) }
}

/**
 * Names the old keys of a backup's settings, and the invalid values of the former host's own
 * settings, which the list of the settings that were not restored cannot show.
 */
function listSavedWarnings({ rows, mistakes, warnings }: SettingsResult): string[] {
  const oldKeys = warnings.filter(({ isSuspicious }) => isSuspicious !== true)
  const invalidValues = mistakes.filter((mistake) =>
    rows.some(({ key, origin }) => key === subjectOf(mistake) && origin === 'default'),
  )
  return [...oldKeys, ...invalidValues].map(({ where, what }) => `in the backup, ${where} ${what}`)
}

/** Returns the current key of the setting with which a message about the settings begins. */
function subjectOf({ what }: SettingsError): string {
  return currentKeyOf(what.split(': ', 1)[0] ?? '')
}

function resolveSaved(
  saved: SavedFiles,
  ownName: string,
  read: (path: string) => string | undefined,
): SettingsResult {
  // The former host may have given its only settings file another name.
  const candidates = [...saved.keys()].filter((name) => /^[^/]+\.toml$/.test(name))
  const names = [ownName, basename(DEFAULT_FILE), ...(candidates.length === 1 ? candidates : [])]
  const main = names.find((name) => saved.has(name))
  if (main === undefined) {
    const missing = saved.size === 0 ? 'settings' : ownName
    const message = `the backup has no ${missing}; restore its data with --with-settings=false`
    throw new CairnError('not_found', message)
  }
  const { errors, ...files } = readSettingsFiles(
    {
      readFile: (path) => decode(saved.get(path)),
      listDirectory: (path) =>
        [...saved.keys()].filter((name) => dirname(name) === path).map((name) => basename(name)),
    },
    main,
  )
  const result = resolveSettings(
    { ...files, env: {}, flags: [], readFile: (path) => decode(read(path)) },
    readHostFacts(),
  )
  // An invalid setting would silently get its default. Those of the former host only get a warning.
  const isShared = (mistake: SettingsError): boolean =>
    result.rows.some(({ key, shared }) => shared !== undefined && key === subjectOf(mistake))
  const [error] = [...errors, ...result.mistakes.filter(isShared)]
  if (error === undefined) return result
  const advice =
    'extract the settings with --settings-to DIR, and restore the data with --with-settings=false'
  throw invalid(`in the backup, ${error.where} ${error.what}; ${advice}`)
}

function decode(base64: string | undefined): string | undefined {
  return base64 === undefined ? undefined : Buffer.from(base64, 'base64').toString()
}

/** Returns the zone files, preceded by the other files, which any zone may include. */
function readZones(saved: SavedFiles, directory: string): readonly BundledZone[] {
  const files = [...saved]
    .filter(([path]) => path.startsWith(`${directory}/`) && !path.endsWith('.replaced'))
    .map(([path, base64]) => [relative(directory, path), base64] as const)
  const groups = Map.groupBy(files, ([name]) => (isZoneFile(name) ? zoneNameOf(name) : ''))
  return [...groups]
    .toSorted(([a], [b]) => a.localeCompare(b))
    .map(([zone, group]) => ({ zone, files: Object.fromEntries(group) }))
}

/** Keeps this host's recipients: an old backup must not end encryption or revive a retired key. */
function keepRecipients(bundle: SharedBundle, { settings }: LocalSettings): SharedBundle {
  const { recipients } = settings.backup
  if (recipients.length === 0) return bundle
  const values = Object.entries(bundle.values).filter(([key]) => key !== 'backup.recipients')
  return {
    ...bundle,
    values: Object.fromEntries(values),
    omitted: [...bundle.omitted, 'backup.recipients'],
  }
}

/** Exempts the zones that the backup lacks, because the operator may already have copied them. */
function keepOwnZones(bundle: SharedBundle, local: LocalSettings): SharedBundle {
  const ownZones = listDirectory(findZonesDir(local))
    .filter(isZoneFile)
    .map((name) => zoneNameOf(name))
    .filter((own) => !bundle.zones.some(({ zone }) => zone === own))
  return { ...bundle, omitted: [...bundle.omitted, ...ownZones] }
}

/** Returns the lines that say what was done and what remains. */
function describeRestore(
  changes: readonly string[],
  keptNotes: readonly string[],
  { bundle, warnings }: SavedSettings,
  local: LocalSettings,
): readonly string[] {
  const uncopied = listUncopied(bundle, local.rows)
  const isMatch = changes.length === 0 && keptNotes.length === 0
  return [
    ...(isMatch ? ['The shared settings and zones already match.'] : []),
    ...(changes.length > 0 ? ['Restored:'] : []),
    ...changes.map((change) => `  ${change}`),
    ...keptNotes,
    ...warnings.map((warning) => `warning: ${warning}`),
    ...(uncopied.length > 0 ? ['Not restored. Set those that this host needs:', ...uncopied] : []),
    ...nextSteps(bundle, local),
  ].map((line) => sanitizeForTerminal(line))
}

function nextSteps(
  { values, unshared = {} }: SharedBundle,
  { settings }: LocalSettings,
): readonly string[] {
  if (settings.cluster.etcd.length > 0) {
    return [
      'Restart this member. Then run on each other: ' +
        formatCommand('cluster sync', [settings.server.name]),
    ]
  }
  const start = 'To start the server: systemctl start cairn'
  if ((unshared['cluster.etcd'] ?? '[]') === '[]') return [start]
  const floating = asString(parseJson(values['cluster.floating_address'] ?? ''))
  return [
    start,
    'The backup is from a cluster, and this server is standalone. To form the cluster again:',
    '  cairn cluster init',
    '  cairn cluster token NAME NAME',
    ...(floating === ''
      ? []
      : [`Install keepalived on each host first, and the members take ${floating} again.`]),
  ]
}

import { constants, existsSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { rmSync } from '../../../adapters/files/owner-fs.ts'
import { inDirectoryAsOwner } from '../../../adapters/files/reach-directory.ts'
import { formatFileTimestamp } from '../../../adapters/backup/backup-names.ts'
import { readBackup, readBackupFiles } from '../../../adapters/backup/read-backup.ts'
import { extractFiles } from '../../../adapters/backup/settings-files.ts'
import { EtcdClient, type EtcdClientOptions } from '../../../adapters/etcd/client.ts'
import { MEMBER_LIST } from '../../../adapters/etcd/proto/cluster.ts'
import { restoreEtcd } from '../../../adapters/etcd/restore.ts'
import { DatabaseInUseError, isDamagedError } from '../../../adapters/sqlite/database.ts'
import { isMissingStore } from '../../../adapters/sqlite/missing-store.ts'
import { restoreSqliteStore } from '../../../adapters/sqlite/restore.ts'
import type { BackupIdentity } from '../../../adapters/backup/encryption.ts'
import { BACKUP_RESTORED } from '../../../core/auth/audit-records.ts'
import { OPERATOR_ACCOUNT } from '../../../core/auth/ids.ts'
import { planRestoredAudit, planRestoredRevocations } from '../../../core/auth/restore-audit.ts'
import { millis } from '../../../kernel/brand.ts'
import { BUNDLE_PATH, type BackupFile } from '../../../core/store/backup-files.ts'
import type { BackupEntry } from '../../../core/store/backup-lines.ts'
import { revision } from '../../../core/store/ids.ts'
import { CairnError, errorMessage, ignore } from '../../../kernel/errors.ts'
import { saveAccessMode } from '../../server/access-mode.ts'
import { currentCluster } from '../../cluster/member-list.ts'
import { managedMember } from '../../cluster/member-paths.ts'
import { readEtcdAccess } from '../../server/etcd-credentials.ts'
import { renameStore } from '../../server/standalone-migration.ts'
import { DURABLE_DB_FILE } from '../../server/storage.ts'
import { describeRestoredDrains } from '../backup/restored-drains.ts'
import { planRestoredPrimaries } from './primaries.ts'
import { planAccess, type AccessPlan } from './access.ts'
import { requireKeptViews, warnOfUnknownViews } from './views.ts'
import { planRestoredDns } from '../backup/restored-zones.ts'
import { backUpStoppedStore } from '../backup/stopped-store.ts'
import type { Settings } from '../../settings/settings.ts'
import { localServerUrl } from '../local-server-url.ts'
import { confirm } from '../changes.ts'
import type { CommandContext } from '../command-types.ts'
import { retry } from '../cluster/cluster-host.ts'
import { BackupSummary } from '../backup/summary.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import { formatCommand } from '../../../kernel/command-line.ts'
import { backUpWithoutMember } from '../backup/memberless-backup.ts'
import {
  backUpData,
  checkDirAccess,
  isMissing,
  type BackupArgs,
  type PrintLine,
} from '../backup/make-backup.ts'

/** How long a restore waits for etcd to answer before it gives up without changing anything. */
const ETCD_WAIT_MS = 10_000

export interface RestoreArgs extends BackupArgs {
  readonly identity?: BackupIdentity | undefined
  /** With `--with-settings`, the current settings, which are saved with the replaced data. */
  readonly replacedFiles?: readonly BackupFile[]
  /** The data directory that is set together with `cluster.etcd`, before any override. */
  readonly memberDataDir?: string
  readonly lostFiles?: readonly string[]
  /** True to restore even if the current data cannot be backed up. */
  readonly isForced?: boolean
  /** True to restore even the access that has been taken away since the backup. */
  readonly withCredentials?: boolean
  /** Asks the operator. Undefined without a terminal, and with `--yes`. */
  readonly ask?: CommandContext['ask']
}

/** The backup of the data that a restore replaces. */
interface SafetyBackup {
  readonly path: string
  readonly current: BackupSummary
}

/** Implements `cairn restore FILE --settings-to DIR`, which restores no data. */
export async function extractSettings(
  {
    target,
    identity,
    directory,
  }: Pick<RestoreArgs, 'target' | 'identity'> & { readonly directory: string },
  print: PrintLine,
): Promise<void> {
  if (isMissing(target)) throw new CairnError('not_found', `${target} does not exist`)
  const files = await readBackupFiles(target, identity)
  if (files.length === 0) {
    throw new CairnError('not_found', `${target} has no settings`)
  }
  if (files.some(({ path }) => path === BUNDLE_PATH)) {
    const advice = 'restore its shared settings and zones with --with-settings'
    throw new CairnError('not_found', `${target} is a scheduled backup or a download: ${advice}`)
  }
  extractFiles(files, directory)
  print(`extracted the settings from ${target} to ${directory}; no data was restored`)
  if (!files.some(({ path }) => path === 'etcd.yaml')) return
  print('etcd.yaml and the [cluster] settings work only with the data directory of that member.')
  const command = formatCommand('restore', [target], { 'with-settings': true })
  print(`On a new host, do not copy them, but run: ${command}`)
}

/**
 * Implements `cairn restore FILE`. The replaced data is first saved as a backup in the data
 * directory. Returns the path of that backup, or undefined if none was made.
 */
export async function restoreBackup(
  args: RestoreArgs,
  print: PrintLine,
): Promise<string | undefined> {
  const { dataDir } = args.settings.server
  checkDirAccess(dataDir, constants.R_OK | constants.W_OK | constants.X_OK)
  if (isMissing(args.target)) {
    throw new CairnError('not_found', `${args.target} does not exist; nothing was restored`)
  }
  // Reject a damaged or empty backup, such as one of a new server, before changing anything.
  const backup = await BackupSummary.read(args.target, args.identity)
  if (backup.count === 0) {
    throw new CairnError('conflict', `${args.target} contains no entries; nothing was restored`)
  }
  requireMemberFiles(args.settings)
  requireMemberDirectory(args)
  for (const path of args.lostFiles ?? []) {
    print(`warning: the server needs ${path}; use --with-settings, or remove that setting`)
  }
  const access = readEtcdAccess(currentCluster(args.settings))
  if (access !== undefined) return restoreCluster(args, backup, access, print)
  const saved = await saveReplacedData(args, print).catch((error: unknown) =>
    skipSafetyBackup(error, args, print),
  )
  const current = saved?.current ?? new BackupSummary()
  requireKeptViews(args.settings, { backup, current })
  const plan = planAccessOf(args, backup, current)
  for (const line of plan.heldBack) print(line)
  await confirm({ mayAsk: plan.heldBack.length > 0 }, args, 'Restore without that access?')
  await restoreKeepingAuth(args, { backup, current, plan }, print, async (restored) => {
    const entries = await inDirectoryAsOwner(dataDir, (directory) => {
      return restoreSqliteStore(join(directory, DURABLE_DB_FILE), restored)
    })
    print(`restored ${entries} entries from ${args.target} to ${dataDir}`)
  })
  return saved?.path
}

/** Returns a path for the backup of the data or settings that a restore replaces now. */
export function replacedBackupPath(dataDir: string): string {
  return join(dataDir, `replaced-${formatFileTimestamp(new Date())}.backup`)
}

/** Throws if the settings are those of a member whose data directory this host lacks. */
function requireMemberFiles(settings: Settings): void {
  if (managedMember(settings) === undefined || !isMissing(settings.cluster.ca)) return
  throw new CairnError(
    'not_found',
    `the settings are those of a cluster member, but ${settings.cluster.ca} does not exist.\n` +
      'If the cluster still runs, join it again. If all its hosts are lost, delete etcd.yaml and ' +
      'the settings that `cairn cluster` wrote, normally conf.d/cluster.toml. Then run ' +
      '`cairn restore FILE --with-settings` and `cairn cluster init`.',
  )
}

/** Throws if the settings name a cluster, but the data directory is not that of its member. */
function requireMemberDirectory({ settings, memberDataDir }: RestoreArgs): void {
  const { server, cluster } = settings
  if (cluster.etcd.length === 0) return
  // `cairn cluster` keeps the certificates in the data directory, which tells it from a copy.
  const dataDir = dirname(dirname(cluster.ca))
  const isManaged = managedMember({ server: { ...server, dataDir }, cluster }) !== undefined
  const expected = isManaged ? dataDir : (memberDataDir ?? server.dataDir)
  if (realPathOf(server.dataDir) === realPathOf(expected)) return
  const advice = isManaged ? '' : ' To restore the cluster all the same, add --cluster.etcd URL.'
  throw new CairnError(
    'conflict',
    `the settings name a cluster, but ${server.dataDir} is not the data directory of its ` +
      `member; nothing was restored.${advice}\n` +
      'To get single services or configs back, run ' +
      '`cairn export` or `cairn config export` with --from-backup FILE.',
  )
}

function realPathOf(path: string): string {
  return isMissing(path) ? resolve(path) : realpathSync(path)
}

/**
 * Backs up the database that a restore is about to replace, and describes that backup. If the
 * database is missing, empty or damaged, renames any remaining files with a `.damaged-` suffix and
 * returns undefined.
 */
async function saveReplacedData(
  { settings, replacedFiles }: RestoreArgs,
  print: PrintLine,
): Promise<SafetyBackup | undefined> {
  const { dataDir } = settings.server
  const path = join(dataDir, DURABLE_DB_FILE)
  const stamp = formatFileTimestamp(new Date())
  if ((statSync(path, { throwIfNoEntry: false })?.size ?? 0) > 0) {
    try {
      const savedPath = replacedBackupPath(dataDir)
      const current = new BackupSummary()
      const { lines } = await backUpStoppedStore(dataDir, savedPath, {
        recipients: settings.backup.recipients,
        files: replacedFiles,
        onEntry: (entry) => current.add(entry),
      })
      print(`replacing ${lines} entries in ${dataDir}; they are backed up in ${savedPath}`)
      return { path: savedPath, current }
    } catch (error) {
      if (!isDamagedError(error) && !isMissingStore(error)) throw error
    }
  }
  const aside = `${path}.damaged-${stamp}`
  renameStore(path, aside)
  if (existsSync(aside)) print(`${path} is empty or damaged; it was moved to ${aside}`)
  return undefined
}

function planAccessOf(
  { settings, withCredentials = false }: RestoreArgs,
  backup: BackupSummary,
  current: BackupSummary,
): AccessPlan {
  return planAccess({ backup, current }, settings.server.dataDir, withCredentials)
}

/**
 * Restores a backup, keeping authentication enabled if the server currently requires it. Adds the
 * necessary auth, audit and primary records to the backup's entries and passes all of them to
 * `replace`, so that they are written atomically.
 */
async function restoreKeepingAuth(
  { settings, target, identity, replacedFiles }: RestoreArgs,
  { backup, current, plan }: { backup: BackupSummary; current: BackupSummary; plan: AccessPlan },
  print: PrintLine,
  replace: (entries: AsyncIterable<BackupEntry>) => Promise<void>,
): Promise<void> {
  const { dataDir } = settings.server
  const primaries = planRestoredPrimaries(backup, current)
  const dns = planRestoredDns(backup, current)
  const audit = planRestoredAudit(current.audit, backup.audit, {
    at: millis(Date.now()),
    account: OPERATOR_ACCOUNT,
    address: '',
    what: BACKUP_RESTORED,
    subject: basename(target),
  })
  const revocations = planRestoredRevocations(current.revocations, backup.revocations)
  async function* entries(): AsyncGenerator<BackupEntry, void> {
    yield* readBackup(target, identity)
    for (const change of [
      ...plan.changes,
      ...primaries.changes,
      ...dns.changes,
      ...audit,
      ...revocations,
    ])
      yield { ...change, revision: revision(1) }
  }
  await replace(entries())
  if (plan.requiresAuth) saveAccessMode(dataDir, 'closed')
  if (replacedFiles === undefined && backup.hasFiles) {
    print(`the settings in ${target} are not restored; see --with-settings`)
  }
  const drains = describeRestoredDrains(backup.drains, current.drains)
  const views = warnOfUnknownViews(settings, { backup, current })
  for (const warning of [...primaries.warnings, ...drains, ...dns.warnings, ...views])
    print(warning)
  for (const line of plan.notes) print(line)
}

/**
 * Restores a backup into etcd while the cluster members keep running. Members switch from the old
 * data to the restored data without seeing a mixture.
 */
async function restoreCluster(
  args: RestoreArgs,
  backup: BackupSummary,
  access: EtcdClientOptions,
  print: PrintLine,
): Promise<string | undefined> {
  const { target, ask } = args
  using client = new EtcdClient(access)
  // An etcd that has just been started, as in a rescue, may be slow to answer. Wait before the
  // backup, so that it includes the writes made meanwhile.
  await retry({ print }, () => client.call(MEMBER_LIST, undefined), ETCD_WAIT_MS)
  // The cluster goes on changing while the operator reads, so the restore plans again afterwards.
  const shown = ask === undefined ? [] : await previewHeldBack(args, backup, client)
  for (const line of shown) print(line)
  await confirm({ mayAsk: true }, { ask }, `Replace all data of the cluster with ${target}?`)
  const path = replacedBackupPath(args.settings.server.dataDir)
  const saved = await saveClusterData({ ...args, target: path }, client, print).catch(
    (error: unknown) => skipSafetyBackup(error, args, print),
  )
  const current = saved?.current ?? new BackupSummary()
  requireKeptViews(args.settings, { backup, current })
  const plan = planAccessOf(args, backup, current)
  if (plan.heldBack.join() !== shown.join()) for (const line of plan.heldBack) print(line)
  await restoreKeepingAuth(args, { backup, current, plan }, print, async (restored) => {
    const entries = await restoreEtcd(client, restored)
    print(`restored ${entries} entries from ${target} to the cluster`)
  })
  return saved?.path
}

/** Returns the lines about the access that a restore of the cluster would hold back or drop now. */
async function previewHeldBack(
  args: RestoreArgs,
  backup: BackupSummary,
  client: EtcdClient,
): Promise<readonly string[]> {
  const target = join(args.settings.server.dataDir, 'restore-preview.tmp')
  // The backup after the question fails in the same way, and reports the cause.
  const saved = await saveClusterData({ ...args, target }, client, ignore).catch(ignore)
  if (saved === undefined) return []
  rmSync(target, { force: true })
  requireKeptViews(args.settings, { backup, current: saved.current })
  return planAccessOf(args, backup, saved.current).heldBack
}

/**
 * Backs up a cluster's data to `target`. Asks the local member first, which may have data that etcd
 * lost.
 */
async function saveClusterData(
  { settings, target, replacedFiles: files = [] }: RestoreArgs,
  client: EtcdClient,
  print: PrintLine,
): Promise<SafetyBackup | undefined> {
  const { dataDir } = settings.server
  let current = new BackupSummary()
  const options = { target, files, onEntry: (entry: BackupEntry): void => current.add(entry) }
  let lines: number | undefined
  try {
    lines = (await backUpData({ ...options, settings, urls: [localServerUrl(settings)] })).lines
  } catch (error) {
    print(`the local member made no backup: ${sanitizeForTerminal(errorMessage(error))}`)
    current = new BackupSummary()
    const { recipients } = settings.backup
    lines = await backUpWithoutMember(client, { ...options, dataDir, recipients, print })
  }
  if (lines === undefined) return undefined
  print(`replacing ${lines} entries in the cluster; they are backed up in ${target}`)
  return { path: target, current }
}

/** Handles a failed safety backup. Throws unless the operator has chosen to do without one. */
function skipSafetyBackup(cause: unknown, { isForced }: RestoreArgs, print: PrintLine): undefined {
  // No flag helps beside a running server.
  if (cause instanceof DatabaseInUseError) throw cause
  const problem = `the current data could not be backed up: ${errorMessage(cause)}`
  if (isForced === true) {
    print(`warning: ${problem}`)
    return undefined
  }
  const advice = 'Nothing was restored. To replace that data without a backup, add --force'
  // The error keeps its code, which decides the exit code.
  if (cause instanceof Error) cause.message = `${problem}\n${advice}`
  throw cause
}

import { resolve } from 'node:path'
import { Readable } from 'node:stream'
import {
  addBackup,
  latestBackupTime,
  listBackups,
  openBackup,
  type BackupDirectory,
} from '../../adapters/backup/backup-directory.ts'
import type { BackupsResponse } from '../../api/administration.ts'
import { hasOnlyKeys, streamBackup } from '../../adapters/backup/stream-backup.ts'
import { scheduleDaily, lastDue } from '../../adapters/schedule/daily.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import type { BackupStats } from '../../adapters/telemetry/metrics/backups.ts'
import type { EtcdClient } from '../../adapters/etcd/client.ts'
import { BUNDLE_PATH, type BackupFile } from '../../core/store/backup-files.ts'
import type { EngineClock, DurableStore } from '../../engine/ports.ts'
import type { BackupProgress } from '../../engine/status/backup-deadline.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import { DEFAULT_BACKUP_DIR, formatTimeOfDay } from '../settings/sections/backup.ts'
import type { Settings } from '../settings/settings.ts'
import { ensureBackupId, readBackupId } from './backup-id.ts'
import { ClusterBackupSchedule } from './backup-schedule.ts'
import { isSetupKey } from './setup-keys.ts'
import type { SharedSettingsSource } from './shared-settings.ts'
import { encryptBackup } from '../../adapters/backup/encryption.ts'

/** A backup download that has stalled for this long is aborted when another one is requested. */
const STALL_TIMEOUT_MS = 5_000
/**
 * Delay after startup before a missed daily backup is made, so that the backup does not compete
 * with reconnecting clients.
 */
const STARTUP_DELAY_MS = millis(10_000)
/** A daily backup that starts more than this after its due time is logged as late. */
const LATE_THRESHOLD_MS = 60_000

/** Returns the settings files of a download, which any administrator may request. */
async function withoutSecrets(files: readonly BackupFile[]): Promise<readonly BackupFile[]> {
  const bundle = files.find(({ path }) => path === BUNDLE_PATH)
  if (bundle?.base64 === undefined) return []
  const { redactBundle } = await import('../settings/redacted-bundle.ts')
  return [{ ...bundle, base64: await redactBundle(bundle.base64) }]
}

/** Creates the running server's daily backups and streams backups to clients on request. */
export class BackupManager {
  readonly schedule: ClusterBackupSchedule
  #sharedSettings: Pick<SharedSettingsSource, 'packForBackup'> | undefined
  readonly #settings: Pick<Settings, 'backup' | 'server'>
  readonly #store: DurableStore
  readonly #log: Pick<Log, 'event'>
  #stats: BackupStats = { made: 0, failed: 0, lastSeconds: 0, lastBytes: 0 }
  readonly #tasks = new DisposableStack()
  readonly #clock: Pick<EngineClock, 'now' | 'wall' | 'after'>
  /** The backup stream that a client is currently downloading, if any. */
  #stream: Readable | undefined
  #lastReadAt = 0
  #hasLastFailed = false
  readonly #startedAt: number

  constructor(
    settings: Pick<Settings, 'backup' | 'server'>,
    store: DurableStore,
    log: Pick<Log, 'event'>,
    clock: Pick<EngineClock, 'now' | 'wall' | 'after'>,
    etcd?: EtcdClient,
  ) {
    this.schedule = this.#tasks.use(new ClusterBackupSchedule(settings, etcd))
    this.#clock = clock
    this.#startedAt = clock.now()
    this.#settings = settings
    this.#store = store
    this.#log = log
  }

  async start(sharedSettings?: Pick<SharedSettingsSource, 'packForBackup'>): Promise<void> {
    this.#sharedSettings = sharedSettings
    void this.schedule.start(this.#clock)
    const { time } = this.#settings.backup
    if (time === 'off') return
    this.#tasks.use(await scheduleDaily(time, (due) => void this.#createDue(due)))
    const latest = await latestBackupTime(this.#directory, new Date(this.#clock.wall()))
    const lastSeconds = Math.floor((latest?.getTime() ?? 0) / 1_000)
    this.#stats = { ...this.#stats, lastSeconds }
    const due = lastDue(time, new Date(this.#clock.wall()))
    if (latest !== undefined && latest >= due) return
    // The server was down at the due time, or there is no backup yet.
    const add = (): void => void (latest === undefined ? this.create() : this.#createDue(due))
    this.#tasks.use(this.#clock.after(STARTUP_DELAY_MS, add))
  }

  stop(): void {
    this.#tasks.dispose()
  }

  read(): BackupStats {
    return this.#stats
  }

  /** Undefined if no backups are scheduled. */
  get progress(): BackupProgress | undefined {
    const { time } = this.#settings.backup
    if (time === 'off') return undefined
    return {
      hasLastFailed: this.#hasLastFailed,
      lastMadeAt: this.#stats.lastSeconds * 1_000,
      uptimeMs: this.#clock.now() - this.#startedAt,
      lastDueAt: (at) => lastDue(time, new Date(at)).getTime(),
    }
  }

  /** Lists the automatic backups in the backup directory. */
  async list(limit: number): Promise<BackupsResponse> {
    const { path: folder, keep } = this.#directory
    const { time } = this.#settings.backup
    const dailyAt = time === 'off' ? null : formatTimeOfDay(time)
    const stored = await listBackups(this.#directory, limit)
    const backups = stored.backups.map((backup) => ({ ...backup, at: backup.at.toJSON() }))
    return { folder, keep, dailyAt, ...stored, backups }
  }

  /** Opens a stored backup for reading. */
  open(name: string): Promise<Readable> {
    const directory = this.#directory
    return openBackup(directory, name, directory.recipients, withoutSecrets)
  }

  /** Streams a new backup. Only one may run at a time, because each reads the whole store. */
  stream(recipients: readonly string[] = this.#settings.backup.recipients): Readable {
    const previous = this.#stream
    if (previous !== undefined && this.#clock.now() - this.#lastReadAt < STALL_TIMEOUT_MS) {
      throw new CairnError('overloaded', 'another backup is running')
    }
    previous?.destroy()
    this.#lastReadAt = this.#clock.now()
    const stream = Readable.from(encryptBackup(this.#pages(), recipients))
    this.#stream = stream
    return stream.once('close', () => {
      if (this.#stream === stream) this.#stream = undefined
    })
  }

  /**
   * Yields the pages of a backup. Errors are logged because the client sees only a truncated
   * stream.
   */
  async *#pages(): AsyncGenerator<string, void> {
    try {
      const files = await withoutSecrets(await this.#packSettings())
      for await (const page of streamBackup(this.#store, files)) {
        this.#lastReadAt = this.#clock.now()
        yield page
      }
    } catch (error) {
      if (error instanceof CairnError) {
        this.#log.event('error', 'backup_failed', { message: error.message })
      }
      throw error
    }
  }

  get #directory(): BackupDirectory {
    const { backup, server } = this.#settings
    const path = resolve(server.dataDir, backup.dir)
    return {
      path,
      id: readBackupId(server.dataDir),
      isDefault: path === resolve(server.dataDir, DEFAULT_BACKUP_DIR),
      keep: backup.keep,
      recipients: backup.recipients,
    }
  }

  /** Returns no file if the settings cannot be packed, because the data still needs its backup. */
  async #packSettings(): Promise<readonly BackupFile[]> {
    try {
      const base64 = await this.#sharedSettings?.packForBackup()
      return base64 === undefined ? [] : [{ path: BUNDLE_PATH, mode: 0o600, base64 }]
    } catch (error) {
      this.#log.event('warn', 'backup_lacks_settings', { message: errorMessage(error) })
      return []
    }
  }

  async #createDue(due: Date): Promise<void> {
    if (this.#clock.wall() - due.getTime() > LATE_THRESHOLD_MS) {
      this.#log.event('warn', 'backup_late', { due: due.toISOString() })
    }
    await this.create()
  }

  /**
   * Writes a new backup to the backup directory. A failure is logged and counted, but not retried
   * before the next scheduled time.
   */
  async create(): Promise<void> {
    const folder = this.#directory
    const { made, failed } = this.#stats
    try {
      const now = new Date(this.#clock.wall())
      const own = { ...folder, id: ensureBackupId(this.#settings.server.dataDir) }
      const isEmpty = await hasOnlyKeys(this.#store, isSetupKey)
      const files = await this.#packSettings()
      const { file, bytes } = await addBackup(this.#store, own, { now, isEmpty, files })
      const lastSeconds = Math.floor(now.getTime() / 1_000)
      this.#stats = { made: made + 1, failed, lastSeconds, lastBytes: bytes }
      this.#hasLastFailed = false
      this.#log.event('info', 'backup_made', { file, bytes })
    } catch (error) {
      this.#stats = { ...this.#stats, failed: failed + 1 }
      this.#hasLastFailed = true
      const message = errorMessage(error)
      this.#log.event('error', 'backup_failed', { folder: folder.path, message })
    }
  }
}

import { accessSync, constants, existsSync, mkdirSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { Readable } from 'node:stream'
import { SystemClock } from '../../adapters/clock/system-clock.ts'
import type { HistoryLoss } from '../../adapters/history/history-loss.ts'
import { HistoryThread } from '../../adapters/history/history-thread.ts'
import { isMissingStore } from '../../adapters/sqlite/missing-store.ts'
import { SqliteEphemeralStore } from '../../adapters/sqlite/ephemeral-store.ts'
import { SqliteStore } from '../../adapters/sqlite/sqlite-store.ts'
import type { SqliteStats } from '../../adapters/sqlite/stats.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import { SharedThread } from '../../adapters/threads/shared-thread.ts'
import type { DurableStore, ExpiryClock } from '../../engine/ports.ts'
import { CairnError, systemErrorCode } from '../../kernel/errors.ts'
import { hasOperatorKey, saveOperatorKey } from './operator-key.ts'
import type { Settings } from '../settings/settings.ts'
import { openClockFile, readClockState } from './clock-file.ts'
import { openCrashFile } from './crash-file.ts'
import type { SharedStore, StoreFile } from './etcd-store.ts'

/** The file name of a standalone server's durable store, from which backups are made. */
export const DURABLE_DB_FILE = 'durable.db'
export const EPHEMERAL_DB_FILE = 'copy.db'
const CLOCK = 'clock.json'
const CRASHES = 'crashes.json'

/** The file name of a cluster member's local replica of the shared etcd store. */
export const REPLICA_DB_FILE = 'replica.db'

/** The stores that this server keeps on its disk. */
export interface Storage {
  readonly store: DurableStore
  /** The database in which ephemeral instances are saved (`copy.db`). */
  readonly copy: SqliteEphemeralStore
  /**
   * The etcd-backed store, or undefined in standalone mode, where the local disk is the source of
   * truth.
   */
  readonly shared: SharedStore | undefined
  /** The history store, or undefined if history is disabled. */
  readonly history: HistoryThread | undefined
  readonly expiryClock: ExpiryClock
  /**
   * False if this start is an upgrade from a Cairn version without authentication. True otherwise,
   * even if the data directory has been used before.
   */
  readonly isNew: boolean
  /** The time since the saved instances were last known to be current. Infinite if any are lost. */
  readonly downtimeMs: number
  /** When a server last ran in this data directory, in Unix ms. */
  readonly lastRanAt: number | undefined
  /** The wall-clock times of the latest restarts after a crash. */
  readonly crashes: readonly number[]
  /** The database files, without `.db`, whose last write failed for lack of space. */
  readonly fullFiles: ReadonlySet<string>
  /** Returns the statistics of each database file. */
  read(): readonly (readonly [file: string, SqliteStats])[]
  stop(): Promise<void>
}

/** An opened durable store, with access to the statistics of its database file. */
interface OpenedStore extends AsyncDisposable {
  readonly store: DurableStore
  readonly shared: SharedStore | undefined
  read(): readonly [file: string, SqliteStats]
}

/** Opens the durable and the ephemeral store concurrently, each in its own thread. */
export async function openStorage(settings: Settings, log: Pick<Log, 'event'>): Promise<Storage> {
  const { dataDir } = settings.server
  createDataDir(dataDir)
  const isFirstStart = !existsSync(join(dataDir, EPHEMERAL_DB_FILE))
  const wasReset = settings.server.startEmpty && (await replaceMissingStore(settings, log))
  const isNew = isFirstStart || wasReset || hasOperatorKey(dataDir)
  // Read before `copy.db` is opened, which changes its modification time.
  const clockState = readClockState(join(dataDir, CLOCK), join(dataDir, EPHEMERAL_DB_FILE))
  const fullFiles = new Set<string>()
  const onFull = (file: string) => (isFull: boolean) => {
    fullFiles[isFull ? 'add' : 'delete'](file.replace(/\.db$/, ''))
    if (isFull) log.event('error', 'disk_full', { file, folder: resolve(dataDir) })
    else log.event('info', 'disk_has_space', { file })
  }
  const openingStore =
    settings.cluster.etcd.length === 0
      ? openStandalone(
          join(dataDir, DURABLE_DB_FILE),
          onFull(DURABLE_DB_FILE),
          lossLogger(log, dataDir, DURABLE_DB_FILE),
        )
      : openShared(settings, log, onFull(REPLICA_DB_FILE))
  // No client's write waits for `copy.db` or the history, so they share a thread.
  const background = new SharedThread('background')
  let isIntact = !isFirstStart && !wasReset
  const onCopyLoss = (message: string): void => {
    isIntact = false
    lossLogger(log, dataDir, EPHEMERAL_DB_FILE)(message)
  }
  const openCopy = (): Promise<SqliteEphemeralStore> =>
    SqliteEphemeralStore.open(
      join(dataDir, EPHEMERAL_DB_FILE),
      onFull(EPHEMERAL_DB_FILE),
      onCopyLoss,
      background,
    )
  // `copy.db` marks the directory as used, so the first start creates it last. After a crash, it
  // would mean data loss without a store, and an upgrade of an open server without a key file.
  const createCopy = async (): Promise<SqliteEphemeralStore> => {
    await openingStore
    if (!hasOperatorKey(dataDir)) saveOperatorKey(dataDir, '', log)
    return openCopy()
  }
  const opening = [openingStore, isFirstStart ? createCopy() : openCopy()] as const
  try {
    const [durable, copy] = await Promise.all(opening)
    const clockFile = openClockFile(join(dataDir, CLOCK), clockState, new SystemClock(), log)
    const expiryClock = clockFile.clock
    const history = openHistory(settings, log, expiryClock, background)
    const crashFile = openCrashFile(join(dataDir, CRASHES), Date.now())
    const { crashes } = crashFile
    const stop = async (): Promise<void> => {
      crashFile[Symbol.dispose]()
      const files = [durable, copy, clockFile, ...(history === undefined ? [] : [history])]
      await Promise.all(files.map((file) => file[Symbol.asyncDispose]()))
    }
    const read = (): ReturnType<Storage['read']> => [durable.read(), ['copy', copy.stats()]]
    const { store, shared } = durable
    const downtimeMs = isIntact && clockState ? Math.abs(Date.now() - clockState.time) : Infinity
    const facts = { isNew, downtimeMs, lastRanAt: clockState?.time, crashes, fullFiles }
    return { ...facts, store, shared, copy, history, expiryClock, read, stop }
  } catch (error) {
    for (const result of await Promise.allSettled(opening)) {
      if (result.status === 'fulfilled') await result.value[Symbol.asyncDispose]()
    }
    throw error
  }
}

/**
 * Implements `server.start_empty`: creates an empty `durable.db` if that file is missing from a
 * data directory that has been used before. Returns true if it created the file.
 */
async function replaceMissingStore(
  { server, cluster }: Settings,
  log: Pick<Log, 'event'>,
): Promise<boolean> {
  const path = resolve(server.dataDir, DURABLE_DB_FILE)
  try {
    // A cluster member has this file only until it has copied the entries into etcd.
    if (cluster.etcd.length === 0 || existsSync(path)) {
      await (await SqliteStore.open(path))[Symbol.asyncDispose]()
    }
  } catch (error) {
    if (!isMissingStore(error)) throw error
    const { restoreSqliteStore } = await import('../../adapters/sqlite/restore.ts')
    await restoreSqliteStore(path, Readable.from([]))
    log.event('warn', 'started_empty', { file: path })
    return true
  }
  log.event('warn', 'start_empty_ignored', { file: path })
  return false
}

function lossLogger(
  log: Pick<Log, 'event'>,
  dataDir: string,
  name: string,
): (message: string) => void {
  return (message) =>
    log.event('error', 'stored_data_lost', { file: resolve(dataDir, name), message })
}

function openHistory(
  { server, history }: Settings,
  log: Pick<Log, 'event'>,
  expiryClock: ExpiryClock,
  thread: SharedThread,
): HistoryThread | undefined {
  const { bytesMax, ageMs } = history
  if (bytesMax === 0) return undefined
  const dir = join(server.dataDir, 'history')
  const onFault = (message: string | undefined): void => {
    if (message === undefined) log.event('info', 'history_works', { folder: resolve(dir) })
    else log.event('error', 'history_failed', { message, folder: resolve(dir) })
  }
  const onLoss = ({ cause, file, message }: HistoryLoss): void => {
    if (cause === 'evicted') log.event('warn', 'history_deleted', { file: resolve(file), message })
    else log.event('error', 'stored_data_lost', { file: resolve(file), message })
  }
  const data = { folder: dir, limits: { bytesMax, ageMs } }
  return new HistoryThread(data, onFault, onLoss, () => expiryClock.now(), thread)
}

async function openStandalone(
  path: string,
  onFull: (isFull: boolean) => void,
  onLoss: (message: string) => void,
): Promise<OpenedStore> {
  const store = await SqliteStore.open(path, onFull, onLoss)
  return {
    store,
    shared: undefined,
    read: () => ['durable', store.stats()],
    [Symbol.asyncDispose]: () => store[Symbol.asyncDispose](),
  }
}

async function openShared(
  settings: Settings,
  log: Pick<Log, 'event'>,
  onFull: (isFull: boolean) => void,
): Promise<OpenedStore> {
  const { dataDir } = settings.server
  const { openSharedStore } = await import('./etcd-store.ts')
  const fileOf = (name: string): StoreFile => {
    return { path: join(dataDir, name), onLoss: lossLogger(log, dataDir, name) }
  }
  const files = { replica: fileOf(REPLICA_DB_FILE), standalone: fileOf(DURABLE_DB_FILE) }
  const shared = await openSharedStore(settings, files, log, onFull)
  return {
    store: shared.store,
    shared,
    read: () => ['replica', shared.replica.stats()],
    [Symbol.asyncDispose]: () => shared[Symbol.asyncDispose](),
  }
}

/**
 * Creates the data directory, readable only by the current user because configs can contain
 * passwords.
 */
function createDataDir(dataDir: string): void {
  try {
    mkdirSync(dataDir, { recursive: true, mode: 0o700 })
    accessSync(dataDir, constants.W_OK)
  } catch (cause) {
    const errorCode = systemErrorCode(cause)
    const advice = adviseOnDataDir(dataDir, errorCode)
    const message = `server.data_dir: ${dataDir} cannot be written: ${errorCode}; ${advice}`
    throw new CairnError('permission_denied', message, { cause })
  }
}

function adviseOnDataDir(dataDir: string, errorCode: string): string {
  // The directory of an installed service is hidden from other users, and must keep its owner.
  if (errorCode === 'EACCES' && existsSync(dataDir)) {
    return (
      `Cairn runs as user ${process.getuid?.()}: choose another directory, or use \`chown\` ` +
      'to give that user this one or the source of its bind mount'
    )
  }
  return (
    'run `cairn settings` to see where this path is set, or ' +
    '`systemctl status cairn` to see whether Cairn already runs as a service'
  )
}

import { resolve } from 'node:path'
import { flushCompileCache } from 'node:module'
import { setFlagsFromString } from 'node:v8'
import { createLog, type Log } from '../adapters/telemetry/log.ts'
import { formatBanner } from './server/banner.ts'
import { currentCluster } from './cluster/member-list.ts'
import { requireListenAddresses } from './server/listen-addresses.ts'
import { openStorage, type Storage } from './server/storage.ts'
import { MEMBER_RELOADABLE_SETTINGS, Reloader } from './server/reload.ts'
import type { RunningServer } from './server/server.ts'
import { connectSystemd } from './server/systemd.ts'
import type { Settings } from './settings/settings.ts'
import { DRAIN_MAX_MS } from '../adapters/grpc/gradual-drain.ts'
import type { Build } from './build.ts'
import { describeStartFailure, EXIT } from './cli/exit-codes.ts'
import type { Command } from './cli/parse-command.ts'
import { DEFAULT_FILE } from './settings/files.ts'
import { SystemClock } from '../adapters/clock/system-clock.ts'
import { StartCheck } from '../engine/status/start-check.ts'
import { keepHeapTrimmed } from '../adapters/libc/trim.ts'

/** Time allowed for shutdown after draining. The process then exits with an error. */
const STOP_MAX_MS = 10_000

/** The events after which the files that a start reads may have changed. */
const FILE_EVENTS: ReadonlySet<string> = new Set([
  'reloaded',
  'reload_refused',
  'tls_certificate_changed',
  'tls_certificate_refused',
])

type ServeCommand = Extract<Command, { kind: 'serve' }>

interface ServeDeps {
  readonly build: Build
  /** Reads the command line and the settings again, for a reload. */
  readonly read: () => Command
  readonly printError: (text: string) => void
  readonly onStarted: () => void
  /** True if stderr is connected to journald. */
  readonly isJournal: boolean
}

/** Creates the server's log, and writes the warnings about its settings. */
function openLog({ settings, warnings }: ServeCommand, isJournal: boolean, check: StartCheck): Log {
  const { level, format } = settings.log
  const isText = format === 'text' || (format === 'auto' && process.stderr.isTTY)
  const onEvent = (name: string): void => {
    if (FILE_EVENTS.has(name)) check.request()
  }
  const log = createLog({ level, isJournal, isText, onEvent })
  for (const { where, what: message, isSuspicious } of warnings) {
    if (isSuspicious === true) log.event('warn', 'setting_suspicious', { where, message })
    else log.event('warn', 'setting_retired', { where, message })
  }
  return log
}

/**
 * Adds a way out to a start failure, if `npm start` in a checkout has read the settings of an
 * installed Cairn and cannot have its data directory.
 */
function adviseSecondServer(text: string, { file }: ServeCommand, isStorageOpen: boolean): string {
  const isNpmStart = process.env['npm_lifecycle_event'] === 'start'
  if (!isNpmStart || file !== DEFAULT_FILE || isStorageOpen) return text
  const command = 'npm start -- --config=/dev/null --http.port=8858'
  return `${text.trimEnd()}. To run beside the installed Cairn: ${command}\n`
}

/** Runs the server until a signal stops it, and ends the process. */
export async function serve(command: ServeCommand, deps: ServeDeps): Promise<void> {
  const { build, read, printError, isJournal } = deps
  restoreThreadHeapLimits()
  const { settings, rows } = command
  if (settings.cluster.etcd.length > 0) limitHeapGrowth()
  const startCheck = new StartCheck(new SystemClock())
  const log = openLog(command, isJournal, startCheck)
  process.on('uncaughtException', (error) => exitWithError(log, error))
  process.on('unhandledRejection', (error) => exitWithError(log, error))
  const stopping = Promise.withResolvers<NodeJS.Signals>()
  process.once('SIGTERM', stopping.resolve)
  process.once('SIGINT', stopping.resolve)
  // Defer a SIGHUP until startup completes. Without a handler it would end the process.
  const started = Promise.withResolvers<Reloader>()
  process.on('SIGHUP', () => void started.promise.then((reloader) => reloader.reload()))
  // A new member waits for etcd indefinitely, so a signal must be able to end the wait.
  let storage: Storage | undefined
  const isStorageOpen = (): boolean => storage !== undefined
  void stopping.promise.then(() => {
    if (!isStorageOpen()) process.exit(0)
  })
  let server: RunningServer | undefined
  const isResponsive = (): boolean => server?.isResponsive() ?? true
  const systemd = connectSystemd({ settings, log, isStorageOpen, isResponsive })
  try {
    await requireListenAddresses(settings.server.listen)
    const survey = settings.cluster.etcd.length > 0 && (await import('./server/peer-survey.ts'))
    const isAlone = survey && (await survey.surveyPeers(settings)).isAlone
    // The storage threads start and read while the main thread loads the remaining modules.
    const opening = openStorage(settings, log).then((opened) => (storage = opened))
    const [{ startServer }, opened] = await Promise.all([import('./server/server.ts'), opening])
    const onFatalError = (error: unknown): void => exitWithError(log, error)
    const options = { settings, rows, build, log, systemd, isAlone, startCheck, read }
    server = await startServer({
      ...options,
      settingsFile: command.file,
      storage: opened,
      onFatalError,
    })
  } catch (error) {
    const { text, exitCode } = describeStartFailure(error, settings)
    printError(adviseSecondServer(text, command, isStorageOpen()))
    // Storage that is left open counts as a crash at the next start.
    await Promise.allSettled([storage?.stop()])
    process.exit(exitCode)
  }
  deps.onStarted()
  keepHeapTrimmed()
  printBanner(server, settings, command.file, build)
  const status = systemd?.status
  // Node writes the cache only on a clean exit, but the next start may follow a power failure.
  flushCompileCache()
  const { loadZones, reload: apply } = server
  const extraReloadable = server.cluster === undefined ? [] : MEMBER_RELOADABLE_SETTINGS
  const reloader = new Reloader({ rows, log, read, loadZones, apply, status, extraReloadable })
  started.resolve(server.loaded.then(() => status?.ready('Serving')).then(() => reloader))
  const signal = await stopping.promise
  log.event('info', 'stopping', { signal })
  status?.stopping()
  const drainMs = Math.max(settings.server.drainMs, server.cluster === undefined ? 0 : DRAIN_MAX_MS)
  setTimeout(() => process.exit(EXIT.INTERNAL), drainMs + STOP_MAX_MS).unref()
  await server.stop()
  log.event('info', 'stopped', {})
  log.flush()
  process.exit(0)
}

function printBanner(
  server: RunningServer,
  settings: Settings,
  settingsFile: string | undefined,
  build: Build,
): void {
  const { http, grpc, cluster, dns } = server
  const members = currentCluster(settings).members.map(({ name }) => name)
  const info = {
    version: build.version,
    name: settings.server.name,
    mode: cluster === undefined ? 'standalone' : `member ${settings.server.name}`,
    readyInSeconds: performance.now() / 1000,
    http: { ...http, isEncrypted: settings.http.tlsCert !== '' },
    dataDir: resolve(settings.server.dataDir),
    settingsFile,
    isLocked: server.isLocked,
    grpc,
    cluster: cluster && { ...cluster, members },
    dns: { ...dns, zones: settings.dns.zone },
  }
  process.stdout.write(formatBanner(info, process.stdout.isTTY))
}

/**
 * Confines the heap limits that `memory.sh` sets to the main thread. V8 would also apply them to
 * every new thread, in place of the thread's `resourceLimits`.
 */
function restoreThreadHeapLimits(): void {
  for (const limit of ['--max-old-space-size', '--max-semi-space-size']) {
    if (process.execArgv.some((flag) => flag.startsWith(limit))) setFlagsFromString(`${limit}=0`)
  }
}

/**
 * Collects garbage once the heap has grown by half, which is sooner than `memory.sh` sets. A member
 * replaces all its instances when its peers restart.
 */
function limitHeapGrowth(): void {
  setFlagsFromString('--heap-growing-percent=50')
}

/**
 * Logs a violated invariant or unhandled error and exits, because the process state can no longer
 * be trusted.
 */
function exitWithError(log: Log, error: unknown): never {
  const message = error instanceof Error ? (error.stack ?? error.message) : String(error)
  log.event('error', 'process_failed', { message })
  log.flush()
  process.exit(EXIT.INTERNAL)
}

import { fstatSync, readFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { basename, dirname } from 'node:path'
import { isatty } from 'node:tty'
import { fileURLToPath } from 'node:url'
import { setFlagsFromString } from 'node:v8'
import { actAsOwnerOf } from '../adapters/files/server-user.ts'
import { createLog, type Log } from '../adapters/telemetry/log.ts'
import { parseRecordJson } from '../kernel/json.ts'
import { formatBanner } from './server/banner.ts'
import { readCommand, type Command } from './cli/parse-command.ts'
import { describeCommandFailure, describeStartFailure, EXIT } from './cli/exit-codes.ts'
import { ignoreBrokenPipe } from './cli/broken-pipe.ts'
import { type Build, readGitCommit } from './build.ts'
import { readHostFacts } from './host-facts.ts'
import { readIfPresent } from './cluster/member-certificates.ts'
import { FILES_DIRECTORY } from './settings/secret-files.ts'
import { currentCluster } from './cluster/member-list.ts'
import { openStorage } from './server/storage.ts'
import { Reloader } from './server/reload.ts'
import { listDirectory } from './settings/files.ts'
import type { RunningServer } from './server/server.ts'
import { connectSystemd } from './server/systemd.ts'
import type { Settings } from './settings/settings.ts'
import { DRAIN_MAX_MS } from '../adapters/grpc/gradual-drain.ts'
import { formatSettingsErrors } from './settings/show.ts'
import { createSafeOutput } from './cli/safe-output.ts'

const PACKAGE_JSON = new URL('../../package.json', import.meta.url)
/** Time allowed for shutdown after draining. The process then exits with an error. */
const STOP_MAX_MS = 10_000

const { write, writeStderr, writeContent } = createSafeOutput(
  (text) => process.stdout.write(text),
  (text) => process.stderr.write(text),
)

/**
 * Entry point of the process: parses the command line, runs the command and sets the exit code.
 * Code that only one command needs is loaded on demand.
 */
export async function run(): Promise<void> {
  process.title = 'cairn'
  ignoreBrokenPipe(printError)
  const build = readBuild()
  const command = parseInvocation(build, readAsOwner)
  if (command.kind === 'print') {
    process.stdout.write(command.text)
  } else if (command.kind === 'check') {
    await check(command)
  } else if (command.kind === 'fail') {
    printError(command.text)
    process.exitCode = command.exitCode
  } else if (command.kind === 'serve') {
    await serve(command, build)
  } else {
    await runCommand(command)
  }
}

function writeLine(line: string): void {
  write(`${line}\n`)
}

function waitForSignal(): Promise<true> {
  return new Promise((resolve) => {
    process.once('SIGINT', () => resolve(true))
    process.once('SIGTERM', () => resolve(true))
  })
}

/** Reads a line from the terminal. Returns '' after Ctrl+C or Ctrl+D. */
async function ask(question: string): Promise<string> {
  const { createInterface } = await import('node:readline/promises')
  using terminal = createInterface({ input: process.stdin, output: process.stderr })
  return await terminal.question(question).catch(() => '')
}

async function runCommand(
  command: Extract<Command, { kind: 'backup' | 'restore' | 'extract' | 'job' }>,
): Promise<void> {
  try {
    using _ = actAsOwnerOf(command.settings.server.dataDir)
    const { extractSettings, makeBackup, restoreBackup } = await import('./cli/backup.ts')
    const hasTerminal = isatty(0) && isatty(2)
    if (command.kind === 'job') {
      const { createCommandContext } = await import('./cli/command-context.ts')
      const context = createCommandContext(command, process.env, {
        write,
        writeContent,
        writeStderr,
        waitForSignal,
        ask: hasTerminal ? ask : undefined,
      })
      // Resolve file arguments relative to the caller's directory.
      process.chdir(callerDirectory() || '.')
      const { withFailover } = await import('./remote/api-client.ts')
      process.exitCode = await withFailover(context.servers, () => command.job(context))
    } else if (command.kind === 'backup') await makeBackup(command, writeLine)
    else {
      const { BackupIdentity } = await import('../adapters/backup/encryption.ts')
      const identity = BackupIdentity.at(command.identityFile)
      if (command.kind === 'extract')
        return await extractSettings({ ...command, identity }, writeLine)
      const restore = command.withSettings
        ? (await import('./cli/restore-settings.ts')).restoreWithSettings
        : restoreBackup
      await restore(
        { ...command, identity, ask: hasTerminal && command.mayAsk ? ask : undefined },
        writeLine,
      )
    }
  } catch (error) {
    const { text, exitCode } = describeCommandFailure(error)
    printError(text)
    process.exitCode = exitCode
  }
}

function parseInvocation(build: Build, readFile: typeof readIfPresent): Command {
  return readCommand({
    argv: process.argv.slice(2),
    env: process.env,
    host: readHostFacts(),
    build,
    baseDir: callerDirectory(),
    readFile,
    listDirectory,
  })
}

/**
 * Returns the directory from which the user ran `npm start` or `./cairn`, both of which change to
 * the package directory. Returns an empty string if that is the same directory, or if Cairn was
 * started another way.
 */
function callerDirectory(): string {
  const { npm_package_json: script, INIT_CWD: dir = '' } = process.env
  return script === fileURLToPath(PACKAGE_JSON) && dir !== dirname(script) ? dir : ''
}

async function check(command: Extract<Command, { kind: 'check' }>): Promise<void> {
  const { settings, rows, text } = command
  const { checkFiles } = await import('./cli/check-files.ts')
  const { templateWarning } = await import('../core/notify/chats.ts')
  const { checkZones } = await import('./server/dns/check-zones.ts')
  const { warnings, mistakes: zoneErrors, summary } = await checkZones(settings)
  const files = checkFiles(settings, rows)
  const errors = [...files.errors, ...zoneErrors]
  writeStderr(formatSettingsErrors(command.warnings))
  for (const { name, url, template } of settings.notify) {
    const warning = templateWarning({ url, template })
    if (warning !== undefined) writeStderr(`notify.${name}: ${warning}\n`)
  }
  for (const line of [...files.warnings, ...warnings, ...errors]) writeStderr(`${line}\n`)
  if (errors.length > 0) process.exitCode = EXIT.BAD_SETTINGS
  else process.stdout.write(text.replace(/\n$/, `, ${summary}\n`))
}

/** Creates the server's log, and writes the warnings about its settings. */
function openLog({ settings, warnings }: Extract<Command, { kind: 'serve' }>): Log {
  const { level, format } = settings.log
  const isText = format === 'text' || (format === 'auto' && process.stderr.isTTY)
  const log = createLog({ level, isJournal: isJournal(), isText })
  for (const { where, what: message, isSuspicious } of warnings) {
    if (isSuspicious === true) log.event('warn', 'setting_suspicious', { where, message })
    else log.event('warn', 'setting_retired', { where, message })
  }
  return log
}

async function serve(command: Extract<Command, { kind: 'serve' }>, build: Build): Promise<void> {
  restoreThreadHeapLimits()
  const { settings, rows } = command
  if (settings.cluster.etcd.length > 0) limitHeapGrowth()
  const log = openLog(command)
  process.on('uncaughtException', (error) => exitWithError(log, error))
  process.on('unhandledRejection', (error) => exitWithError(log, error))
  const stopping = Promise.withResolvers<NodeJS.Signals>()
  process.once('SIGTERM', stopping.resolve)
  process.once('SIGINT', stopping.resolve)
  // Defer a SIGHUP until startup completes. Without a handler it would end the process.
  const started = Promise.withResolvers<Reloader>()
  process.on('SIGHUP', () => void started.promise.then((reloader) => reloader.reload()))
  // A new member waits for etcd indefinitely, so a signal must be able to end the wait.
  let isStorageOpen = false
  void stopping.promise.then(() => {
    if (!isStorageOpen) process.exit(0)
  })
  let server: RunningServer | undefined
  const systemd = connectSystemd({
    settings,
    log,
    isStorageOpen: () => isStorageOpen,
    isResponsive: () => server?.isResponsive() ?? true,
  })
  try {
    const survey = settings.cluster.etcd.length > 0 && (await import('./server/peer-survey.ts'))
    const isAlone = survey && (await survey.surveyPeers(settings)).isAlone
    // The storage threads start and read while the main thread loads the remaining modules.
    const opening = openStorage(settings, log)
    const [{ startServer }, storage] = await Promise.all([import('./server/server.ts'), opening])
    isStorageOpen = true
    const onFatalError = (error: unknown): void => exitWithError(log, error)
    server = await startServer({
      settings,
      rows,
      build,
      log,
      storage,
      systemd,
      isAlone,
      onFatalError,
    })
  } catch (error) {
    const { text, exitCode } = describeStartFailure(error, settings)
    printError(text)
    // Reject queries instead of queueing them while systemd retries the start.
    systemd?.sockets.retain(() => false)
    process.exit(exitCode)
  }
  printBanner(server, settings, build)
  const status = systemd?.status
  // Node writes the cache only on a clean exit, but the next start may follow a power failure.
  flushCompileCache()
  const read = (): Command => parseInvocation(build, readIfPresent)
  const { loadZones, reload: apply } = server
  const extraReloadable = server.cluster === undefined ? [] : ['cluster.members', 'cluster.etcd']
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

function printBanner(server: RunningServer, settings: Settings, build: Build): void {
  const { http, grpc, cluster, dns } = server
  const members = currentCluster(settings).members.map(({ name }) => name)
  const info = {
    version: build.version,
    name: settings.server.name,
    mode: cluster === undefined ? 'standalone' : `member ${settings.server.name}`,
    readyInSeconds: performance.now() / 1000,
    http: { ...http, isEncrypted: settings.http.tlsCert !== '' },
    isLocked: server.isLocked,
    grpc,
    cluster: cluster && { ...cluster, members },
    dns: { ...dns, zones: settings.dns.zone },
  }
  process.stdout.write(formatBanner(info, process.stdout.isTTY))
}

/**
 * Confines the heap limit that `memory.sh` sets to the main thread. V8 would also apply it to every
 * new thread, in place of the thread's `resourceLimits`.
 */
function restoreThreadHeapLimits(): void {
  if (process.execArgv.some((flag) => flag.startsWith('--max-old-space-size-percentage'))) {
    setFlagsFromString('--max-old-space-size=0')
  }
}

/**
 * Collects garbage once the heap has grown by half. V8 would wait for up to four times the live
 * data, and a member replaces all its instances when its peers restart.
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

/**
 * Writes an error to stderr. Under journald, adds the priority so that `journalctl -p warning`
 * shows it.
 */
function printError(text: string): void {
  writeStderr(isJournal() ? text.replaceAll(/^(?=.)/gm, '<3>') : text)
}

/**
 * Returns true if stderr is connected to journald. Terminals may inherit `JOURNAL_STREAM`, so its
 * value is compared with the actual stream (systemd.exec(5)).
 */
function isJournal(): boolean {
  const { dev, ino } = fstatSync(2)
  return process.env['JOURNAL_STREAM'] === `${dev}:${ino}`
}

function readBuild(): Build {
  const { version, commit } = parseRecordJson(readFileSync(PACKAGE_JSON, 'utf8'))
  return {
    version: String(version),
    // The build records the commit in its package.json.
    commit:
      typeof commit === 'string' ? commit : readGitCommit(dirname(fileURLToPath(PACKAGE_JSON))),
    node: process.versions.node,
    platform: `${process.platform}-${process.arch}`,
  }
}

/** Reads a file of the settings. A copied secret is read before its data directory is known. */
function readAsOwner(path: string): string | undefined {
  const directory = dirname(path)
  using _ = basename(directory) === FILES_DIRECTORY ? actAsOwnerOf(dirname(directory)) : undefined
  return readIfPresent(path)
}

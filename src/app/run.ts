import { fstatSync, readFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import { isatty } from 'node:tty'
import { fileURLToPath } from 'node:url'
import { actAsOwnerOf } from '../adapters/files/server-user.ts'
import { parseRecordJson } from '../kernel/json.ts'
import { readCommand, type Command } from './cli/parse-command.ts'
import { describeCommandFailure, EXIT } from './cli/exit-codes.ts'
import { ignoreBrokenPipe } from './cli/broken-pipe.ts'
import { type Build, readGitCommit } from './build.ts'
import { readHostFacts } from './host-facts.ts'
import { readIfPresent } from './cluster/member-certificates.ts'
import { FILES_DIRECTORY } from './settings/secret-files.ts'
import { listDirectory } from './settings/files.ts'
import { formatSettingsErrors } from './settings/show.ts'
import { createSafeOutput } from './cli/safe-output.ts'
import { trustSystemCas } from './remote/system-cas.ts'

const PACKAGE_JSON = new URL('../../package.json', import.meta.url)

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
  const socketRelease =
    process.env['LISTEN_FDNAMES'] === undefined
      ? undefined
      : (await import('./server/failed-start.ts')).releaseSocketsOnFailure()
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
    const { serve } = await import('./serve.ts')
    const read = (): Command => parseInvocation(build, readIfPresent)
    const onStarted = (): void => socketRelease?.[Symbol.dispose]()
    await serve(command, { build, read, printError, onStarted, isJournal: isJournal() })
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
    const words = [...process.argv, ...('urls' in command ? command.urls : [])]
    if (words.some((word) => word.includes('https://'))) await trustSystemCas()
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
      const { runWithServers } = await import('./remote/api-client.ts')
      process.exitCode = await runWithServers(context.servers, () => command.job(context))
    } else if (command.kind === 'backup') {
      const { makeBackup } = await import('./cli/backup/make-backup.ts')
      await makeBackup(command, writeLine)
    } else {
      const { extractSettings } = await import('./cli/restore/restore-backup.ts')
      const { BackupIdentity } = await import('../adapters/backup/encryption.ts')
      const identity = BackupIdentity.at(command.identityFile)
      if (command.kind === 'extract')
        return await extractSettings({ ...command, identity }, writeLine)
      const { runRestore } = await import('./cli/restore/settings.ts')
      await runRestore(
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
  const { checkNamespaces } = await import('./cli/check-namespaces.ts')
  const { warnings, mistakes: zoneErrors, summary } = await checkZones(settings)
  const files = checkFiles(settings, rows)
  const errors = [...files.errors, ...zoneErrors]
  writeStderr(formatSettingsErrors(command.warnings))
  for (const { name, url, template } of settings.notify) {
    const warning = templateWarning({ url, template })
    if (warning !== undefined) writeStderr(`notify.${name}: ${warning}\n`)
  }
  const namespaces = await checkNamespaces(settings)
  for (const line of [...files.warnings, ...warnings, ...namespaces, ...errors])
    writeStderr(`${line}\n`)
  if (errors.length > 0) process.exitCode = EXIT.BAD_SETTINGS
  else process.stdout.write(text.replace(/\n$/, `, ${summary}\n`))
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

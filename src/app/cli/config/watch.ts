import { CairnError, errorMessage, invalid } from '../../../kernel/errors.ts'
import { asString } from '../../../kernel/json.ts'
import type { RawConfig } from '../../remote/nacos-responses.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatRows, type OutputRow } from '../format-output.ts'
import { runShellCommand } from './run-command.ts'
import type { ConfigArgs, SyncOptions } from './usage.ts'
import { pause, PAUSE_MS, WatchClient } from './watch-client.ts'
import { WatchedFile, type UpdateOutcome } from './watched-file.ts'

/**
 * Errors that a retry is unlikely to fix. They end the command if they come from the first request,
 * or from a file that has never been written.
 */
const STARTUP_ERRORS: ReadonlySet<string> = new Set([
  'permission_denied',
  'not_found',
  'invalid_argument',
])

const EXIT_BY_OUTCOME: Readonly<Record<UpdateOutcome | 'absent', number>> = {
  written: 0,
  unchanged: 0,
  absent: EXIT.NOT_FOUND,
  check_failed: EXIT.FAILED,
  command_failed: EXIT.FAILED,
}

type WatchContext = Omit<ClientCommandContext, 'zone'>

/**
 * Prints a config's current MD5, and again after each change. Runs until the process is stopped.
 */
export async function watchConfig(
  args: ConfigArgs,
  context: WatchContext,
  print: (row: OutputRow) => void,
): Promise<never> {
  const client = new WatchClient(args, context)
  for (let lastMd5: string | undefined; ;) {
    const config = await client.fetch()
    const md5 = asString(config.md5)
    if (md5 !== lastMd5) print(changeRow(args, config))
    lastMd5 = md5
    await client.poll({ applied: md5, seen: md5 })
  }
}

/**
 * Keeps a config's content in a file until the process is stopped, and runs the command after each
 * change of the file. The steps are sequential, so the file never changes while the command runs.
 */
export async function syncToFile(
  args: ConfigArgs,
  options: SyncOptions,
  context: WatchContext,
): Promise<number> {
  const stop = new AbortController()
  void context.waitForSignal().then(() => stop.abort())
  const { signal } = stop
  const client = new WatchClient(args, context)
  const file: WatchedFile = new WatchedFile(options, {
    now: () => performance.now(),
    stop: signal,
    writeStderr: context.writeStderr,
    async run(command, variables) {
      // A host that may yet load another version must not confirm a rollback to its present one.
      using _ = options.isOnce ? undefined : client.stayListed('')
      return await runShellCommand(command, options.timeoutMs, signal, variables)
    },
  })
  let polledAt = -Infinity
  let [lastMd5, lastError]: (string | undefined)[] = []
  let hasWritten = false
  while (!signal.aborted) {
    let isUpdating = false
    try {
      const config = await client.fetch(signal)
      const md5 = asString(config.md5)
      const isNew = md5 !== lastMd5
      // After a failover, such a member could take the file back to an older version.
      if (isNew && lastMd5 !== undefined && context.servers?.isDegraded === true) {
        throw new CairnError('unavailable', 'no server is ready and has a quorum')
      }
      isUpdating = true
      const outcome = md5 === '' ? 'absent' : await file.update(plainContentOf(config), md5)
      isUpdating = false
      hasWritten ||= outcome === 'written' || outcome === 'command_failed'
      if (isNew && outcome === 'absent') {
        context.writeStderr(`the config does not exist; keeping ${options.file}\n`)
      }
      if (isNew) context.write(formatRows([changeRow(args, config)], args.output))
      if (options.isOnce) return EXIT_BY_OUTCOME[outcome]
      if (lastError !== undefined) context.writeStderr('synchronized again\n')
      ;[lastMd5, lastError] = [md5, undefined]
      // A poll that ends at once without a change must not become a busy loop.
      if (!isNew && performance.now() - polledAt < PAUSE_MS) await pause(signal)
      polledAt = performance.now()
      await client.poll({ applied: md5 && file.appliedMd5, seen: md5 }, signal, file.retryInMs)
    } catch (error) {
      if (signal.aborted) break
      const isFatal = error instanceof CairnError && STARTUP_ERRORS.has(error.code)
      const isUnproven = isUpdating ? !hasWritten : lastMd5 === undefined
      if (options.isOnce || (isFatal && isUnproven)) throw error
      const message = errorMessage(error)
      if (message !== lastError) {
        context.writeStderr(`warning: ${message}; keeping ${options.file} and retrying\n`)
      }
      lastError = message
      // A host that cannot write the file is behind, and has not left.
      using _ = isUpdating ? client.stayListed(file.appliedMd5) : undefined
      await pause(signal)
    }
  }
  return options.isOnce ? EXIT.TRY_AGAIN : 0
}

function plainContentOf({ content, encryptedDataKey }: RawConfig): string {
  if (asString(encryptedDataKey) === '') return asString(content)
  throw invalid('the config is encrypted, and config watch --to cannot decrypt it')
}

function changeRow({ positionals: [name], output }: ConfigArgs, config: RawConfig): OutputRow {
  const changed = new Date(Number(config.modifyTime ?? Date.now())).toISOString()
  return { changed, name, md5: asString(config.md5) || (output === 'table' ? 'absent' : null) }
}

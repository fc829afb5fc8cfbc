import { resolve } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { DEFAULT_GROUP } from '../../../core/registry/ids.ts'
import { CairnError, errorMessage, invalid } from '../../../kernel/errors.ts'
import { asString } from '../../../kernel/json.ts'
import { ConfigApi } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { formatRows, type OutputRow } from '../format-output.ts'
import { runShellCommand } from './run-command.ts'
import { stageFile } from './staged-file.ts'
import type { ConfigArgs, SyncOptions } from './usage.ts'
import type { RawConfig } from '../../remote/nacos-responses.ts'

const LONG_POLL_MS = 30_000
/** Time allowed for a response, in addition to the duration of a long poll. */
const RESPONSE_MS = 10_000
const RETRY_MS = 1_000
/**
 * Errors that a retry is unlikely to fix. They end the command if they come from the first request,
 * or from a file that has never been written.
 */
const STARTUP_ERRORS: ReadonlySet<string> = new Set([
  'permission_denied',
  'not_found',
  'invalid_argument',
])

type Outcome = 'written' | 'unchanged' | 'absent' | 'check_failed' | 'command_failed'

const EXIT_BY_OUTCOME: Readonly<Record<Outcome, number>> = {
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
  api: ConfigApi,
  args: ConfigArgs,
  print: (row: OutputRow) => void,
): Promise<never> {
  for (let lastMd5: string | undefined; ;) {
    const config = (await api.find(args.positionals[0])) ?? {}
    const md5 = asString(config.md5)
    if (md5 !== lastMd5) print(changeRow(args, config))
    lastMd5 = md5
    await waitForChange(api, args, md5)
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
  const pause = (): Promise<unknown> => sleep(RETRY_MS, undefined, { signal }).catch(() => true)
  const request = async <T>(ms: number, send: (api: ConfigApi) => Promise<T>): Promise<T> => {
    const limit = new AbortController()
    const timer = setTimeout(() => limit.abort(new Error('no response')), ms)
    const either = AbortSignal.any([signal, limit.signal])
    // Read the URL again, because a restarted server has a new key for local commands.
    const api = new ConfigApi(context.url, args.namespace, args.group, either)
    return send(api).finally(() => clearTimeout(timer))
  }
  let [lastMd5, lastError]: (string | undefined)[] = []
  let hasWritten = false
  while (!signal.aborted) {
    let isUnproven = lastMd5 === undefined
    try {
      const config = (await request(RESPONSE_MS, (api) => api.find(args.positionals[0]))) ?? {}
      const md5 = asString(config.md5)
      const isNew = md5 !== lastMd5
      // After a failover, such a member could take the file back to an older version.
      if (isNew && lastMd5 !== undefined && context.servers?.isDegraded === true) {
        throw new CairnError('unavailable', 'no server is ready and has a quorum')
      }
      isUnproven = !hasWritten
      const outcome = md5 === '' ? 'absent' : await updateFile(config, options, context, signal)
      isUnproven = false
      hasWritten ||= outcome === 'written' || outcome === 'command_failed'
      if (isNew && outcome === 'absent') {
        context.writeStderr(`the config does not exist; keeping ${options.file}\n`)
      }
      if (isNew) context.write(formatRows([changeRow(args, config)], args.output))
      if (options.isOnce) return EXIT_BY_OUTCOME[outcome]
      if (lastError !== undefined) context.writeStderr('synchronized again\n')
      ;[lastMd5, lastError] = [md5, undefined]
      // A poll returns at once while a beta release applies to this host.
      if (!isNew) await pause()
      await request(LONG_POLL_MS + RESPONSE_MS, (api) => waitForChange(api, args, md5))
    } catch (error) {
      if (signal.aborted) break
      const isFatal = error instanceof CairnError && STARTUP_ERRORS.has(error.code)
      if (options.isOnce || (isFatal && isUnproven)) throw error
      const message = errorMessage(error)
      if (message !== lastError) {
        context.writeStderr(`warning: ${message}; keeping ${options.file} and retrying\n`)
      }
      lastError = message
      await pause()
    }
  }
  return options.isOnce ? EXIT.TRY_AGAIN : 0
}

async function updateFile(
  { content, encryptedDataKey }: RawConfig,
  { file, check, command, timeoutMs }: SyncOptions,
  { writeStderr }: WatchContext,
  signal: AbortSignal,
): Promise<Outcome> {
  if (asString(encryptedDataKey) !== '')
    throw invalid('the config is encrypted, and config watch --to cannot decrypt it')
  {
    using staged = stageFile(file, asString(content))
    if (staged === undefined) return 'unchanged'
    const variables = { NEW_FILE: resolve(staged.path) }
    const rejection =
      check === undefined ? undefined : await runShellCommand(check, timeoutMs, signal, variables)
    if (rejection !== undefined) {
      writeStderr(`warning: the check ${rejection}; keeping ${file}\n`)
      return 'check_failed'
    }
    const note = staged.commit() === 'renamed' ? '' : ' in place, because it cannot be replaced'
    writeStderr(`wrote ${file}${note}\n`)
  }
  if (command === undefined) return 'written'
  const failure = await runShellCommand(command, timeoutMs, signal)
  if (failure === undefined) writeStderr('the command succeeded\n')
  else writeStderr(`warning: the command ${failure}; it runs again after the next change\n`)
  return failure === undefined ? 'written' : 'command_failed'
}

function changeRow({ positionals: [name] }: ConfigArgs, config: RawConfig): OutputRow {
  const changed = new Date(Number(config.modifyTime ?? Date.now())).toISOString()
  return { changed, name, md5: asString(config.md5) || 'absent' }
}

async function waitForChange(
  api: ConfigApi,
  { positionals: [dataId], group = DEFAULT_GROUP, namespace }: ConfigArgs,
  md5: string,
): Promise<void> {
  const records = `${dataId}\u0002${group}\u0002${md5}\u0002${namespace}\u0001`
  const body = new URLSearchParams({ 'Listening-Configs': records })
  const headers = { 'long-pulling-timeout': String(LONG_POLL_MS) }
  await (await api.fetch('/nacos/v1/cs/configs/listener', { method: 'POST', body, headers })).text()
}

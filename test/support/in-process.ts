import { createCommandContext } from '../../src/app/cli/command-context.ts'
import { describeCommandFailure } from '../../src/app/cli/exit-codes.ts'
import { readCommand } from '../../src/app/cli/parse-command.ts'
import { createSafeOutput } from '../../src/app/cli/safe-output.ts'
import { readIfPresent } from '../../src/app/cluster/member-certificates.ts'
import { readHostFacts } from '../../src/app/host-facts.ts'
import { runWithServers } from '../../src/app/remote/api-client.ts'
import { listDirectory } from '../../src/app/settings/files.ts'
import { ownEnvironment, runCairn, type CairnRunResult } from './server.ts'

interface RunOptions {
  readonly folder: string
  readonly env?: Readonly<Record<string, string>>
}

const BUILD = { version: '0.0.0', node: process.versions.node, platform: process.platform }
/** Commands take turns, because each changes the working directory of the process. */
let turn: Promise<unknown> = Promise.resolve()

/**
 * Like `runCairn`, but runs a command that talks to a server in this process. Loading the commands
 * costs as much as about six processes, so use this only in files with many commands.
 */
export async function runInProcess(
  argv: readonly string[],
  options: RunOptions,
): Promise<CairnRunResult> {
  const result = turn.then(async () => {
    const previous = process.cwd()
    process.chdir(options.folder)
    using _ = { [Symbol.dispose]: () => process.chdir(previous) }
    return await runJob(argv, options.env)
  })
  turn = result.catch(() => undefined)
  return (await result) ?? runCairn(argv, options)
}

/** Like `runInProcess`, but without waiting for a turn. Paths in `argv` must be absolute. */
export async function runBesideOthers(
  argv: readonly string[],
  env: NonNullable<RunOptions['env']> = {},
): Promise<CairnRunResult> {
  return (await runJob(argv, env)) ?? runCairn(argv, { env })
}

/** Returns undefined if the command is no job, such as a usage error or a backup. */
async function runJob(
  argv: readonly string[],
  added: RunOptions['env'],
): Promise<CairnRunResult | undefined> {
  const env = { ...ownEnvironment(), ...added }
  const files = { baseDir: '', readFile: readIfPresent, listDirectory }
  const command = readCommand({ argv, env, host: readHostFacts(), build: BUILD, ...files })
  if (command.kind !== 'job') return undefined
  const result = { code: 0, stdout: '', stderr: '' }
  const output = createSafeOutput(
    (text) => (result.stdout += text),
    (text) => (result.stderr += text),
  )
  try {
    const context = createCommandContext(command, env, { ...output, waitForSignal })
    result.code = await runWithServers(context.servers, () => command.job(context))
  } catch (error) {
    const { text, exitCode } = describeCommandFailure(error)
    output.writeStderr(text)
    result.code = exitCode
  }
  return result
}

/** No signal reaches a command that runs in the test's process. */
function waitForSignal(): Promise<true> {
  return new Promise(() => {})
}

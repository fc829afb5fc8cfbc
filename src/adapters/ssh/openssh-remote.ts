import { spawn, type ChildProcess } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable, pipeline } from 'node:stream'
import { CairnError } from '../../kernel/errors.ts'
import {
  SSH_FAILURE_CODE,
  lineReader,
  type RemoteResult,
  type RemoteRunOptions,
  type RemoteHost,
} from './remote-host.ts'
import { readHostConfig } from './ssh-config.ts'

/**
 * Time, in seconds, that the master connection stays open for further commands (`ControlPersist`).
 */
const PERSIST_SECONDS = 60
/** How long output may still arrive after `ssh` has exited. */
const DRAIN_MS = 1_000

/**
 * Connects with the `ssh` program, which supports FIDO keys, certificates and ProxyCommand. If
 * `isInteractive` is true, `ssh` prompts on the terminal, including for touching a security key.
 */
export async function connectOpenSsh(
  destination: string,
  configFile: string | undefined,
  isInteractive: boolean,
): Promise<RemoteHost> {
  const { strict, undoingOptions, hasOpenMaster } = await readHostConfig(destination, configFile)
  // Under `StrictHostKeyChecking no`, ssh logs in despite a changed key and only withholds the
  // login password. It cannot know that we send the sudo password and private keys afterwards.
  const strictness = strict === 'accept-new' ? ['StrictHostKeyChecking=accept-new'] : []
  const batchMode = `BatchMode=${isInteractive ? 'no' : 'yes'}`
  const overrides = [...strictness, ...undoingOptions, batchMode]
  const remote = new OpenSshRemote(destination, configFile, hasOpenMaster, overrides)
  const failure = await remote.logIn(isInteractive)
  if (failure === undefined) return remote
  remote[Symbol.dispose]()
  throw new CairnError('unavailable', failure)
}

/**
 * Calls `listener` once the `ssh` process has exited and its output has been read. Waits at most
 * `DRAIN_MS` for the output to end, because a background ControlMaster process may keep standard
 * error open.
 */
function onFinished(program: ChildProcess, listener: (code: number | null) => void): void {
  program.once('exit', (code) => {
    const finish = (): void => {
      clearTimeout(timer)
      program.off('close', finish)
      // Timers run before pending I/O, so let that be read first.
      setImmediate(listener, code)
    }
    const timer = setTimeout(finish, DRAIN_MS)
    program.once('close', finish)
  })
}

function listMasterOptions(dir: string): readonly string[] {
  return [
    'ControlMaster=auto',
    `ControlPath=${join(dir, 's')}`,
    `ControlPersist=${PERSIST_SECONDS}`,
  ]
}

class OpenSshRemote implements RemoteHost {
  /** The directory of Cairn's own master connection. Undefined if it uses the user's. */
  readonly #dir: string | undefined
  readonly #args: readonly string[]

  constructor(
    destination: string,
    configFile: string | undefined,
    hasOpenMaster: boolean,
    overrides: readonly string[],
  ) {
    this.#dir = hasOpenMaster ? undefined : mkdtempSync(join(tmpdir(), 'cairn-ssh-'))
    const options = [
      ...overrides,
      ...(this.#dir === undefined ? ['ControlMaster=no'] : listMasterOptions(this.#dir)),
      'ServerAliveInterval=5',
      'ServerAliveCountMax=3',
    ]
    const file = configFile === undefined ? [] : ['-F', configFile]
    this.#args = [...file, '-T', ...options.flatMap((option) => ['-o', option]), '--', destination]
  }

  /** Opens the master connection. Resolves to undefined on success, or to an error message. */
  logIn(isInteractive: boolean): Promise<string | undefined> {
    const { promise, resolve } = Promise.withResolvers<string | undefined>()
    const stdio = ['ignore', 'ignore', isInteractive ? 'inherit' : 'pipe'] as const
    const child = spawn('ssh', [...this.#args, 'true'], { stdio: [...stdio] })
    let stderr = ''
    child.stderr?.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    child.on('error', ({ message }) => resolve(message))
    child.on('exit', (code) => {
      const last = stderr.trim().split('\n').at(-1) || 'ssh failed to log in'
      setImmediate(() => resolve(code === 0 ? undefined : last))
    })
    return promise
  }

  run(command: string, { input, onLine }: RemoteRunOptions = {}): Promise<RemoteResult> {
    const { promise, resolve } = Promise.withResolvers<RemoteResult>()
    const child = spawn('ssh', [...this.#args, command], { stdio: 'pipe' })
    let stdout = ''
    let stderr = ''
    const read = lineReader(onLine ?? (() => undefined))
    child.stdout.setEncoding('utf8').on('data', (text: string) => {
      stdout += text
      read(text)
    })
    child.stderr.setEncoding('utf8').on('data', (text: string) => (stderr += text))
    child.on('error', ({ message }) => resolve({ code: SSH_FAILURE_CODE, stdout, stderr: message }))
    onFinished(child, (code) => resolve({ code: code ?? SSH_FAILURE_CODE, stdout, stderr }))
    if (input instanceof Readable) pipeline(input, child.stdin, () => undefined)
    else child.stdin.on('error', () => undefined).end(input)
    return promise
  }

  [Symbol.dispose](): void {
    const dir = this.#dir
    if (dir === undefined) return
    const [destination = ''] = this.#args.slice(-1)
    const args = [...this.#args.slice(0, -2), '-O', 'exit', '--', destination]
    spawn('ssh', args, { stdio: 'ignore' }).on('exit', () => {
      rmSync(dir, { recursive: true, force: true })
    })
  }
}

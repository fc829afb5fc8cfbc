import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { errorMessage } from '../../../kernel/errors.ts'

/** Time between SIGTERM and SIGKILL. */
const GRACE_MS = 5_000

/**
 * Runs a shell command without standard input and without the API key. Stops the command and its
 * children after `timeoutMs`, or when `signal` aborts. Returns why the command failed, or undefined
 * if it succeeded.
 */
export async function runShellCommand(
  command: string,
  timeoutMs: number,
  signal: AbortSignal,
  variables: Readonly<Record<string, string>> = {},
): Promise<string | undefined> {
  const { CAIRN_KEY: _key, ...env }: NodeJS.ProcessEnv = { ...process.env, ...variables }
  // `detached` gives the command its own process group. Its output goes to stderr, because
  // programs parse stdout.
  const child = spawn('/bin/sh', ['-c', command], { env, detached: true, stdio: ['ignore', 2, 2] })
  const timeout = AbortSignal.timeout(timeoutMs)
  const limit = AbortSignal.any([signal, timeout])
  try {
    await once(child, 'exit', { signal: limit })
  } catch (error) {
    if (!limit.aborted) return `could not start: ${errorMessage(error)}`
    killGroup(child.pid, 'SIGTERM')
    await once(child, 'exit', { signal: AbortSignal.timeout(GRACE_MS) }).catch(() => undefined)
    killGroup(child.pid, 'SIGKILL')
    return timeout.aborted ? `was stopped after ${timeoutMs / 1_000} s` : 'was interrupted'
  }
  if (child.signalCode !== null) return `was ended by ${child.signalCode}`
  return child.exitCode === 0 ? undefined : `failed with exit code ${child.exitCode}`
}

function killGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  try {
    if (pid !== undefined) process.kill(-pid, signal)
  } catch {
    // All processes of the group have exited.
  }
}

import { spawn } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { isolateEnvironment } from './environment.ts'

/** How long to wait for terminating processes, in steps of 100 ms. */
const STEPS = 100

/**
 * Cleans up after a test run, however it ends. All temporary directories of the run are under one
 * directory, which every child process inherits as TMPDIR. A watchdog process waits for the run to
 * end, then kills those processes and removes the directory.
 */

/** A memory-backed file system. */
const MEMORY = '/dev/shm'

/**
 * Creates a directory, in memory if possible, for data that is synced often but need not be
 * durable. It is removed when the run ends.
 */
export function makeMemoryDirectory(run: string = tmpdir()): string {
  return mkdtempSync(join(existsSync(MEMORY) ? MEMORY : run, `${basename(run)}-`))
}

/**
 * Vitest global setup; returns the teardown function. Project-level setups run earlier and also
 * call it, so repeated calls do nothing.
 */
export function setup(): (() => Promise<void>) | undefined {
  if (process.env['TESTS_OF'] === String(process.pid)) return undefined
  process.env['TESTS_OF'] = String(process.pid)
  process.umask(0o022)
  const folder = mkdtempSync(join(tmpdir(), 'cairn-run-'))
  // Databases drop their privileges and must still traverse this directory.
  chmodSync(folder, 0o755)
  process.env['TMPDIR'] = folder
  isolateEnvironment(process.env, folder)
  const args = [fileURLToPath(import.meta.url), folder]
  const keeper = spawn(process.execPath, args, {
    detached: true,
    stdio: ['pipe', 'ignore', 'inherit'],
  })
  keeper.unref()
  process.once('exit', () => endAll(folder))
  return async () => await expectNothing(folder)
}

async function expectNothing(folder: string): Promise<void> {
  for (let step = 0; ; step++) {
    // Vitest's own workers exit later.
    const left = startedIn(folder).filter(({ parent }) => parent !== process.pid)
    if (left.length === 0) return
    const commands = left.map(({ pid, command }) => `${pid} ${command}`)
    if (step === STEPS)
      throw new Error(`tests left these processes running:\n${commands.join('\n')}`)
    await sleep(100)
  }
}

interface ProcessInfo {
  readonly pid: number
  readonly parent: number
  readonly command: string
}

/** Returns the other processes whose TMPDIR is the given directory. */
export function startedIn(folder: string): readonly ProcessInfo[] {
  const ids = readdirSync('/proc').map(Number)
  return ids
    .filter((pid) => pid > 0 && pid !== process.pid)
    .flatMap((pid) => {
      try {
        const environment = readFileSync(`/proc/${pid}/environ`, 'utf8').split('\0')
        if (!environment.includes(`TMPDIR=${folder}`)) return []
        const status = readFileSync(`/proc/${pid}/status`, 'utf8')
        const command = readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
        return [{ pid, parent: Number(/^PPid:\s+(\d+)/m.exec(status)?.[1]), command }]
      } catch {
        // The process has just exited or belongs to another user.
        return []
      }
    })
}

/** Kills the processes whose TMPDIR is the given directory, and removes the run's directories. */
function endAll(folder: string): void {
  for (let left = startedIn(folder); left.length > 0; left = startedIn(folder)) {
    for (const { pid } of left) end(pid)
  }
  const inMemory = existsSync(MEMORY) ? readdirSync(MEMORY) : []
  const own = inMemory.filter((name) => name.startsWith(`${basename(folder)}-`))
  for (const path of [folder, ...own.map((name) => join(MEMORY, name))]) {
    rmSync(path, { recursive: true, force: true, maxRetries: 5 })
  }
}

function end(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL')
  } catch {
    // The process has already exited.
  }
}

if (import.meta.main) {
  const [folder = ''] = process.argv.slice(2)
  process.stdin.resume().once('end', () => endAll(folder))
}

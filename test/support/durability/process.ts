import { spawn, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'

const HERE = fileURLToPath(new URL('.', import.meta.url))

export interface WriterRun {
  readonly durability: 'truth' | 'copy'
  readonly first: number
  readonly count: number
  readonly env?: Readonly<Record<string, string>>
  /** Delay between the first acknowledgement and SIGKILL. */
  readonly killAfterMs?: number
}

export interface WriterEnd {
  readonly acknowledged: readonly number[]
  readonly isClosed: boolean
  readonly exitCode: number | null
  readonly signal: string | null
  readonly errors: string
}

/** Runs `writer.ts` until it ends or is killed. */
export async function runWriter(file: string, run: WriterRun): Promise<WriterEnd> {
  const args = [join(HERE, 'writer.ts'), file, run.durability, `${run.first}`, `${run.count}`]
  const child = spawn(process.execPath, ['--disable-warning=ExperimentalWarning', ...args], {
    env: { ...process.env, ...run.env },
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let out = ''
  let errors = ''
  let killing: NodeJS.Timeout | undefined
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    out += text
    if (run.killAfterMs === undefined || !/\d\n/.test(text)) return
    killing ??= setTimeout(() => child.kill('SIGKILL'), run.killAfterMs)
  })
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    errors += text
  })
  const { promise, resolve } = Promise.withResolvers<[number | null, string | null]>()
  child.on('close', (code, signal) => resolve([code, signal]))
  const [exitCode, signal] = await promise
  clearTimeout(killing)
  // The last line may be cut off in the middle of a number.
  const lines = out.split('\n').slice(0, -1)
  const acknowledged = lines.filter((line) => /^\d+$/.test(line)).map(Number)
  return { acknowledged, isClosed: lines.includes('closed'), exitCode, signal, errors }
}

/** Compiles `disk.c` and returns the path of the library, or undefined if there is no compiler. */
export function buildDisk(folder: string): string | undefined {
  const library = join(folder, 'disk.so')
  const flags = ['-shared', '-fPIC', '-O2', '-o', library, join(HERE, 'disk.c'), '-ldl']
  spawnSync('cc', flags, { stdio: 'inherit' })
  return existsSync(library) ? library : undefined
}

export function makeDirectory(...parts: readonly string[]): string {
  const folder = join(...parts)
  mkdirSync(folder, { recursive: true })
  return folder
}

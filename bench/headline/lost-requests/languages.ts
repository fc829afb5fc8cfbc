import { join } from 'node:path'
import { errorMessage } from '../../../src/kernel/errors.ts'
import { run } from '../../process.ts'
import type { Comparison } from '../comparison.ts'

interface Language {
  readonly name: string
  readonly program: string
  /** Compiles the caller into `folder` if necessary, and returns the command that runs it. */
  readonly prepare: (program: string, folder: string) => Promise<readonly string[]>
}

const SOURCES = join(import.meta.dirname, 'callers')
/** With an empty cache, Go first compiles its standard library. */
const COMPILE_MAX_MS = 300_000

export const LANGUAGES: readonly Language[] = [
  { name: 'Python', program: 'python3', prepare: preparePython },
  { name: 'Node', program: process.execPath, prepare: prepareNode },
  { name: 'Go', program: 'go', prepare: prepareGo },
  { name: 'Java', program: 'java', prepare: prepareJava },
]

/** Returns the command of a language's caller, or notes why the language is left out. */
export async function prepareCaller(
  comparison: Comparison,
  { name, program, prepare }: Language,
): Promise<readonly string[] | undefined> {
  const path = comparison.findPeer(name, program)
  if (path === undefined) return undefined
  try {
    const command = await prepare(path, comparison.options.folder)
    // Without input, a caller ends at once. This finds a runtime that is too old for it.
    await run(command)
    return command
  } catch (error) {
    console.error(errorMessage(error))
    comparison.note(`${name} is left out, because its caller does not run. See the error above.`)
    return undefined
  }
}

async function preparePython(program: string): Promise<readonly string[]> {
  return [program, `${SOURCES}/caller.py`]
}

/** Lookups run in libuv's thread pool, and may use only half of it. */
async function prepareNode(program: string): Promise<readonly string[]> {
  return ['env', 'UV_THREADPOOL_SIZE=16', program, `${SOURCES}/caller.mjs`]
}

/** Without cgo, the caller needs no C compiler. Go prefers its own resolver anyway. */
async function prepareGo(program: string, folder: string): Promise<readonly string[]> {
  const caller = `${folder}/go-caller`
  const build = [program, 'build', '-o', caller, `${SOURCES}/caller.go`]
  await run(['env', 'CGO_ENABLED=0', ...build], COMPILE_MAX_MS)
  return [caller]
}

/** The options keep several JVMs from taking the host's memory and cores. */
async function prepareJava(program: string): Promise<readonly string[]> {
  const options = ['-Xmx128m', '-XX:+UseSerialGC', '-XX:TieredStopAtLevel=1']
  return [program, ...options, `${SOURCES}/Caller.java`]
}

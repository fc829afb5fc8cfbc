import { readFileSync, writeFileSync } from 'node:fs'
import { asObject, parseJson } from '../../kernel/json.ts'

const CRASHES_MAX = 100

/** Records in the data directory whether the server is running. Disposal marks an orderly stop. */
export interface CrashFile extends Disposable {
  /** The wall-clock times of the latest starts that followed no orderly stop. */
  readonly crashes: readonly number[]
}

/** Counts a crash if the previous process left `path` open. An orderly stop resets the count. */
export function openCrashFile(path: string, now: number): CrashFile {
  const { crashes: saved } = asObject(read(path))
  const times: readonly unknown[] = Array.isArray(saved) ? [...saved, now] : []
  const crashes = times.filter((at) => typeof at === 'number').slice(-CRASHES_MAX)
  write(path, { crashes })
  return { crashes, [Symbol.dispose]: () => write(path, {}) }
}

function read(path: string): unknown {
  try {
    return parseJson(readFileSync(path, 'utf8'))
  } catch {
    return undefined
  }
}

function write(path: string, state: object): void {
  try {
    writeFileSync(path, JSON.stringify(state), { mode: 0o600 })
  } catch {
    // The server must start and stop on a full disk, which is reported as a problem of its own.
  }
}

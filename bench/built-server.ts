import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { run } from './process.ts'

export interface Build extends Disposable {
  /** The build's `cairn` command, which sets the options of Node.js that a package uses. */
  readonly command: string
}

/** Builds the server into a temporary directory, unless `dist` names an existing build. */
export async function buildServer(dist: string | undefined): Promise<Build> {
  if (dist !== undefined)
    return { command: resolve(dist, 'cairn'), [Symbol.dispose]: () => undefined }
  const folder = mkdtempSync(join(tmpdir(), 'cairn-build-'))
  const remove = (): void => rmSync(folder, { recursive: true, force: true })
  // An interrupted benchmark exits without disposing of its build.
  process.once('exit', remove)
  await run([process.execPath, 'src/packaging/build.ts', folder])
  // The command looks for Node.js next to itself.
  await run(['ln', '-s', process.execPath, join(folder, 'node')])
  return {
    command: join(folder, 'cairn'),
    [Symbol.dispose]: remove,
  }
}

/** Returns a memory field of `/proc/PID/status`, such as `VmRSS`, in MiB. */
export function readMemoryMib(pid: number, field: string): number {
  const status = readFileSync(`/proc/${pid}/status`, 'utf8')
  return Number(new RegExp(`^${field}:\\s+(\\d+) kB$`, 'm').exec(status)?.[1]) / 1_024
}

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { spawnCairn } from '../../support/server.ts'

export interface Watch extends AsyncDisposable {
  readonly stderr: () => string
  readonly kill: (signal: NodeJS.Signals) => Promise<unknown>
  readonly read: (file: string) => string
}

/** Starts `cairn service watch`, which keeps its files in the subdirectory `lists` of `folder`. */
export function startWatch(folder: string, args: readonly string[]): Watch {
  const child = spawnCairn(['service', 'watch', '--to', 'lists', ...args], { folder })
  const exited = once(child, 'exit')
  let stderr = ''
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  return {
    stderr: (): string => stderr,
    kill: (signal: NodeJS.Signals): Promise<unknown> => {
      child.kill(signal)
      return exited
    },
    read: (file: string): string => readFileSync(join(folder, 'lists', file), 'utf8'),
    async [Symbol.asyncDispose](): Promise<void> {
      child.kill()
      await exited
    },
  }
}

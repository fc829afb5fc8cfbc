import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { IS_LONG } from '../../support/long.ts'
import type { Mutant } from './list.ts'
import type { MutantResult } from './run.ts'

const RUN = fileURLToPath(new URL('run.ts', import.meta.url))
/** CPU time limit, because a mutant may make the simulator loop forever. */
const LIMIT = `ulimit -t ${IS_LONG ? 1_200 : 120}; exec "$@"`

/**
 * Returns the simulator's results by mutant name; '' is the unmutated run, made only in long mode.
 * Uses a child process, which isolates the module hooks and can be killed.
 */
export async function readMutantResults(
  mutants: readonly Mutant[],
  ...args: readonly string[]
): Promise<ReadonlyMap<string, MutantResult>> {
  const names = IS_LONG ? [] : mutants.map(({ name }) => `--name=${name}`)
  const command = [process.execPath, RUN, '--quick', ...args, ...names]
  const done = Promise.withResolvers<string>()
  execFile('sh', ['-c', LIMIT, 'sh', ...command], (_error, stdout, stderr) => {
    if (stderr !== '') console.warn(stderr)
    done.resolve(stdout)
  })
  const lines = (await done.promise).split('\n').filter(Boolean)
  return new Map(
    lines.map((line) => {
      const { name, verdict } = JSON.parse(line) as { name: string; verdict: MutantResult }
      return [name, verdict]
    }),
  )
}

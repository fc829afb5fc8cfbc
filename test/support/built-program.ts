import { execFileSync } from 'node:child_process'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setup as setUpRun } from './own-run.ts'

const BUILD = fileURLToPath(new URL('../../src/packaging/build.ts', import.meta.url))

/**
 * In a full run, builds the packaged program for the test servers, which starts with a third less
 * CPU time. A run of a few named files is not worth the build and starts from source.
 * So does watch mode, in which the build would become stale, and a run that measures coverage.
 */
export function setup(): ReturnType<typeof setUpRun> {
  const endRun = setUpRun()
  const isFullRun =
    process.argv.includes('run') && !process.argv.some((arg) => /e2e\/|^--coverage/.test(arg))
  if (isFullRun && process.env['CAIRN_MAIN'] === undefined) {
    const folder = join(tmpdir(), 'program')
    execFileSync(process.execPath, [BUILD, folder], { stdio: ['ignore', 'ignore', 'inherit'] })
    process.env['CAIRN_MAIN'] = join(folder, 'main.js')
  }
  return endRun
}

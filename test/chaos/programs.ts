// Builds the programs of a run. Later edits of the checkout then do not affect the run.
import { execFile } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { PREVIOUS_RELEASE } from '../../src/core/cluster/upgrade-path.ts'
import { RELEASES } from '../released/releases.ts'
import { MAIN } from '../support/server.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const BUILD = 'src/packaging/build.ts'
const execute = promisify(execFile)

/** Builds the checkout, unless CAIRN_MAIN names a program. */
export async function buildCheckout(): Promise<void> {
  const program = join(tmpdir(), 'program')
  if (dirname(MAIN) === program) await execute(process.execPath, [join(ROOT, BUILD), program])
}

/** Builds the previous release with the checkout's dependencies, and returns its entry point. */
export async function buildPreviousRelease(): Promise<string> {
  const release = RELEASES.find(({ version }) => version === PREVIOUS_RELEASE)
  if (release === undefined) throw new Error(`test/released lacks ${PREVIOUS_RELEASE}`)
  const source = join(tmpdir(), 'previous-source')
  const program = join(tmpdir(), 'previous')
  mkdirSync(source)
  await execute('git', ['archive', '-o', `${source}.tar`, release.commit], { cwd: ROOT })
  await execute('tar', ['-xf', `${source}.tar`, '-C', source])
  symlinkSync(join(ROOT, 'node_modules'), join(source, 'node_modules'))
  await execute(process.execPath, [join(source, BUILD), program])
  return join(program, 'main.js')
}

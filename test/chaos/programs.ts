// Builds the programs of a run. Later edits of the checkout then do not affect the run.
import { execFile } from 'node:child_process'
import { mkdirSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { MAIN } from '../support/server.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
const BUILD = 'src/packaging/build.ts'
const execute = promisify(execFile)

/** Builds the checkout, unless CAIRN_MAIN names a program. */
export async function buildCheckout(): Promise<void> {
  const program = join(tmpdir(), 'program')
  if (dirname(MAIN) === program) await execute(process.execPath, [join(ROOT, BUILD), program])
}

/**
 * Builds the previous release with the checkout's dependencies, and returns its entry point. The
 * first commit after a release raises `PREVIOUS_RELEASE`, so the release is that commit's parent.
 */
export async function buildPreviousRelease(): Promise<string> {
  const search = ['-G^const PREVIOUS_RELEASE', '--', 'src/core/cluster/upgrade-path.ts']
  const { stdout } = await execute('git', ['log', '-1', '--format=%P', ...search], { cwd: ROOT })
  if (stdout.trim() === '') throw new Error('the previous release needs the whole Git history')
  const source = join(tmpdir(), 'previous-source')
  const program = join(tmpdir(), 'previous')
  mkdirSync(source)
  await execute('git', ['archive', '-o', `${source}.tar`, stdout.trim()], { cwd: ROOT })
  await execute('tar', ['-xf', `${source}.tar`, '-C', source])
  symlinkSync(join(ROOT, 'node_modules'), join(source, 'node_modules'))
  await execute(process.execPath, [join(source, BUILD), program])
  return join(program, 'main.js')
}

// old-servers.ts COMMAND PREVIOUS_COMMAND [VERSION...]: runs the newest transcript against servers
// of older releases. The new build must print and return what the previous release does,
// apart from the listed corrections.
import { deepStrictEqual, ok } from 'node:assert/strict'
import { execSync } from 'node:child_process'
import { mkdtempDisposableSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findBreaks } from '../released/compare-listings.ts'
import { CORRECTIONS } from '../released/corrections.ts'
import { replayListings } from '../released/listings.ts'
import { RELEASES } from '../released/releases.ts'

const ROOT = join(import.meta.dirname, '../..')
const NEWEST = RELEASES.at(-1)?.version ?? ''
const [next, previous, ...versions] = process.argv.slice(2)
const transcript = readFileSync(join(ROOT, 'test/released', NEWEST, 'listings.txt'), 'utf8')

for (const version of versions.length > 0 ? versions : ['0.5.0', NEWEST]) {
  const commit = RELEASES.find((release) => release.version === version)?.commit
  ok(commit, `${version} is not a release`)
  using release = mkdtempDisposableSync(join(tmpdir(), 'cairn-release-'))
  execSync(`git archive ${commit} | tar x -C '${release.path}'`, { cwd: ROOT })
  symlinkSync(join(ROOT, 'node_modules'), join(release.path, 'node_modules'))
  const server = join(release.path, 'start')
  const script = `exec '${process.execPath}' --no-warnings '${release.path}/src/main.ts' "$@"`
  writeFileSync(server, `#!/bin/sh\n${script}\n`, { mode: 0o755 })
  const [expected, found] = await Promise.all([
    replayListings(transcript, previous, server),
    replayListings(transcript, next, server),
  ])
  deepStrictEqual(findBreaks(expected, found, CORRECTIONS[NEWEST]), [])
  const count = found.match(/^[$+] /gm)?.length ?? 0
  const failed = found.match(/^\[exit /gm)?.length ?? 0
  ok(failed < count / 2, `${failed} of ${count} commands failed against ${version}`)
  process.stdout.write(`${version}: ${count} equal results, ${failed} of them errors\n`)
}

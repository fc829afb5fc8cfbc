// `run-suite.ts VERDICTS SCRIPT [ARGUMENT...]` runs a suite for `.ci/run`, as `npm run SCRIPT`, and
// then runs each failed file once more, alone. It appends each failure to the file VERDICTS.
// The standard output has only the first run, so that no test is counted twice.
// With TESTS_DEADLINE, a Unix time in seconds, the first run ends at that time. It then takes the
// files in a random order, so that a slow host does not always leave out the same ones.
import { spawnSync } from 'node:child_process'
import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join, relative } from 'node:path'
import type { Failure, FailureReport } from './failure-reporter.ts'

/** `.ci/run` reports this exit code as FLAKY, and does not fail. */
const EXIT_FLAKY = 78
/** `.ci/run` reports this exit code as PARTIAL, and does not fail. */
const EXIT_PARTIAL = 79
/** So many failures are no race, and their reruns could take an hour. */
const RERUNS_MAX = 10
const REPORTER = `--reporter=${join(import.meta.dirname, 'failure-reporter.ts')}`
const DEADLINE = process.env['TESTS_DEADLINE'] ?? ''

interface RunResult extends FailureReport {
  readonly hasPassed: boolean
}

const [verdicts = '', script = '', ...suiteArgs] = process.argv.slice(2)

function runVitest(args: readonly string[], output: 1 | 2, deadline = ''): RunResult {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-suite-'))
  using _ = { [Symbol.dispose]: () => rmSync(directory, { recursive: true }) }
  const report = join(directory, 'failures.json')
  const { status } = spawnSync(
    'npm',
    ['run', script, '--', ...args, '--reporter=default', REPORTER],
    {
      env: {
        ...process.env,
        TESTS_FAILURE_REPORT: report,
        TESTS_DEADLINE: deadline,
        // A single file would start its servers from source, which hides a fault of the build.
        TESTS_BUILD: 'always',
      },
      stdio: ['ignore', output, output],
    },
  )
  const result: FailureReport = existsSync(report)
    ? (JSON.parse(readFileSync(report, 'utf8')) as FailureReport)
    : { failures: [], hasOtherCause: true, unfinished: [] }
  return { ...result, hasPassed: status === 0 }
}

function record(verdict: 'FAIL' | 'FLAKY', failures: readonly Failure[]): void {
  for (const { path, test, error } of failures) {
    const place = [relative('.', path), test].filter(Boolean).join(' > ')
    appendFileSync(verdicts, `${verdict.padEnd(6)} ${place}\n       ${error}\n`)
  }
}

function runSuite(): number {
  const args = DEADLINE === '' ? suiteArgs : [...suiteArgs, '--sequence.shuffle.files']
  const { hasPassed, failures, hasOtherCause, unfinished } = runVitest(args, 1, DEADLINE)
  if (hasPassed) return 0
  if (unfinished.length > 0) {
    const names = unfinished.map((path) => basename(path, '.test.ts')).toSorted()
    appendFileSync(verdicts, `NO TIME for ${names.length} files: ${names.join(', ')}\n`)
    if (failures.length === 0 && !hasOtherCause) return EXIT_PARTIAL
  }
  const files = Map.groupBy(failures, ({ path }) => path)
  if (files.size === 0 || files.size > RERUNS_MAX) {
    record('FAIL', failures)
    return 1
  }
  let hasFailed = hasOtherCause
  for (const [path, firstFailures] of files) {
    console.error(`Running ${relative('.', path)} again, alone.`)
    const second = runVitest([path], 2)
    record(second.hasPassed ? 'FLAKY' : 'FAIL', firstFailures)
    hasFailed ||= !second.hasPassed
  }
  if (hasFailed) return 1
  return unfinished.length > 0 ? EXIT_PARTIAL : EXIT_FLAKY
}

process.exitCode = runSuite()

import { writeFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import type { Reporter, TestModule, TestRunEndReason, TestSpecification, Vitest } from 'vitest/node'
import { groupByReason } from './expected-skips.ts'
import SkipReporter, { listSkippedTests } from './skip-reporter.ts'

export interface Failure {
  /** The absolute path of the test file. */
  readonly path: string
  /** The full name of the test, or empty for an error outside all tests. */
  readonly test: string
  /** The first line of the error. */
  readonly error: string
}

export interface FailureReport {
  readonly failures: readonly Failure[]
  /** True if the run has also failed for a cause that belongs to no file. */
  readonly hasOtherCause: boolean
  /** The paths of the files that had not ended at the deadline. They neither pass nor fail. */
  readonly unfinished: readonly string[]
}

interface RunError {
  readonly message?: string
  readonly VITEST_TEST_PATH?: string
}

/**
 * A Vitest reporter that writes a `FailureReport` for `run-suite.ts`, and names the skipped tests.
 * Cancelling a run skips or breaks the tests that are running, so it judges only the files that
 * ended before the deadline.
 */
export default class FailureReporter implements Reporter {
  readonly #unfinished = new Set<string>()
  #vitest: Vitest | undefined
  #timer: NodeJS.Timeout | undefined
  #isTimeUp = false
  readonly #reportPath = process.env['TESTS_FAILURE_REPORT'] ?? ''
  /** The Unix time in seconds at which the run is cancelled, or empty for a complete run. */
  readonly #deadline = process.env['TESTS_DEADLINE'] ?? ''

  onInit(vitest: Vitest): void {
    this.#vitest = vitest
  }

  onTestRunStart(files: readonly TestSpecification[]): void {
    for (const { moduleId } of files) this.#unfinished.add(moduleId)
  }

  /** Vitest forgets a cancellation that comes before the first file, so the timer starts here. */
  onTestModuleQueued(): void {
    if (this.#deadline === '') return
    const cancel = (): void => {
      this.#isTimeUp = true
      void this.#vitest?.cancelCurrentRun('keyboard-input')
    }
    const leftMs = Number(this.#deadline) * 1_000 - Date.now()
    this.#timer ??= setTimeout(cancel, Math.max(0, leftMs)).unref()
  }

  onTestModuleEnd({ moduleId }: TestModule): void {
    if (!this.#isTimeUp) this.#unfinished.delete(moduleId)
  }

  onTestRunEnd(
    allModules: readonly TestModule[],
    unhandled: readonly RunError[],
    reason: TestRunEndReason,
  ): void {
    const unfinished = this.#isTimeUp ? [...this.#unfinished] : []
    const modules = allModules.filter(({ moduleId }) => !unfinished.includes(moduleId))
    new SkipReporter().onTestRunEnd(modules)
    const failures = [
      ...modules.flatMap(listFailures),
      ...unhandled.flatMap((error) => {
        const path = error.VITEST_TEST_PATH
        return path === undefined || unfinished.includes(path) ? [] : [failureOf(path, '', error)]
      }),
    ]
    const hasBroken =
      reason === 'interrupted' || unhandled.some((error) => error.VITEST_TEST_PATH === undefined)
    const hasOtherCause =
      (hasBroken && !this.#isTimeUp) || groupByReason(listSkippedTests(modules)).has(undefined)
    const report: FailureReport = { failures, hasOtherCause, unfinished }
    writeFileSync(this.#reportPath, JSON.stringify(report))
  }
}

function listFailures(module: TestModule): readonly Failure[] {
  const { moduleId: path, children } = module
  return [
    ...module.errors().map((error) => failureOf(path, '', error)),
    ...children.allSuites().flatMap((suite) => {
      return suite.errors().map((error) => failureOf(path, suite.fullName, error))
    }),
    ...children
      .allTests('failed')
      .map((test) => failureOf(path, test.fullName, test.result().errors?.[0])),
  ]
}

function failureOf(path: string, test: string, error: RunError | undefined): Failure {
  const [line = ''] = stripVTControlCharacters(error?.message ?? '')
    .trim()
    .split('\n')
  return { path, test, error: line.slice(0, 500) }
}

import { writeFileSync } from 'node:fs'
import { stripVTControlCharacters } from 'node:util'
import type {
  Reporter,
  TestCase,
  TestModule,
  TestRunEndReason,
  TestSpecification,
  Vitest,
} from 'vitest/node'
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

const CANCEL_AGAIN_MS = 15_000

/**
 * A Vitest reporter that writes a `FailureReport` for `run-suite.ts`, and names the skipped tests.
 * Cancelling a run skips or breaks the tests that are running. After a deadline, it therefore
 * judges only the files, the tests and the errors that had ended before it.
 */
export default class FailureReporter implements Reporter {
  readonly #unfinished = new Set<string>()
  #vitest: Vitest | undefined
  #hasTimer = false
  /** The tests that have failed before the deadline. Their files may still have been running. */
  readonly #failedInTime: Failure[] = []
  /** The errors outside all tests up to the deadline. Undefined until the deadline. */
  #errorsInTime: readonly RunError[] | undefined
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
    if (this.#deadline === '' || this.#hasTimer) return
    this.#hasTimer = true
    const cancel = (): void => {
      this.#errorsInTime ??= [...(this.#vitest?.state.getUnhandledErrors() ?? [])] as RunError[]
      void this.#vitest?.cancelCurrentRun('keyboard-input')
      // A worker that is just starting misses the cancellation. A second one ends it by force.
      setTimeout(cancel, CANCEL_AGAIN_MS).unref()
    }
    const leftMs = Number(this.#deadline) * 1_000 - Date.now()
    setTimeout(cancel, Math.max(0, leftMs)).unref()
  }

  onTestCaseResult(test: TestCase): void {
    const { state, errors } = test.result()
    if (state !== 'failed' || this.#errorsInTime !== undefined) return
    this.#failedInTime.push(failureOf(test.module.moduleId, test.fullName, errors[0]))
  }

  onTestModuleEnd({ moduleId }: TestModule): void {
    if (this.#errorsInTime === undefined) this.#unfinished.delete(moduleId)
  }

  onTestRunEnd(
    allModules: readonly TestModule[],
    allErrors: readonly RunError[],
    reason: TestRunEndReason,
  ): void {
    const isTimeUp = this.#errorsInTime !== undefined
    const unhandled = this.#errorsInTime ?? allErrors
    const unfinished = isTimeUp ? [...this.#unfinished] : []
    const modules = allModules.filter(({ moduleId }) => !unfinished.includes(moduleId))
    new SkipReporter().onTestRunEnd(modules)
    const failures = [
      ...modules.flatMap(listFailures),
      ...this.#failedInTime.filter(({ path }) => unfinished.includes(path)),
      ...unhandled.flatMap((error) => {
        const path = error.VITEST_TEST_PATH
        return path === undefined ? [] : [failureOf(path, '', error)]
      }),
    ]
    const hasOtherCause =
      (reason === 'interrupted' && !isTimeUp) ||
      unhandled.some((error) => error.VITEST_TEST_PATH === undefined) ||
      groupByReason(listSkippedTests(modules)).has(undefined)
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

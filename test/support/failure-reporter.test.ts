import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { TestCase, TestModule, TestSpecification } from 'vitest/node'
import FailureReporter from './failure-reporter.ts'

function failedModule(moduleId: string): TestModule {
  const children = { allSuites: () => [], allTests: () => [] }
  return { moduleId, children, ok: () => false, errors: () => [{ message: 'wrong' }] } as never
}

function failedTest(module: TestModule, fullName: string): TestCase {
  const result = { state: 'failed', errors: [{ message: 'wrong' }] }
  return { module, fullName, result: () => result } as never
}

test('what failed before the deadline counts, and what the deadline broke does not', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-report-'))
  const path = join(folder.path, 'report.json')
  vi.useFakeTimers({ now: 0 })
  vi.stubEnv('TESTS_FAILURE_REPORT', path).stubEnv('TESTS_DEADLINE', '60')
  onTestFinished(() => void vi.useRealTimers().unstubAllEnvs())
  const [early, late] = [failedModule('early'), failedModule('late')]
  const reporter = new FailureReporter()
  reporter.onTestRunStart([early, late] as unknown as TestSpecification[])
  reporter.onTestModuleQueued()
  vi.advanceTimersByTime(59_000)
  reporter.onTestModuleEnd(early)
  reporter.onTestCaseResult(failedTest(late, 'before'))
  vi.advanceTimersByTime(1_000)
  reporter.onTestCaseResult(failedTest(late, 'after'))
  reporter.onTestModuleEnd(late)
  reporter.onTestRunEnd([early, late], [{ VITEST_TEST_PATH: 'late' }], 'interrupted')
  expect(JSON.parse(readFileSync(path, 'utf8'))).toEqual({
    failures: [
      { path: 'early', test: '', error: 'wrong' },
      { path: 'late', test: 'before', error: 'wrong' },
    ],
    hasOtherCause: false,
    unfinished: ['late'],
  })
})

import { basename, relative } from 'node:path'
import type { Reporter, TestModule } from 'vitest/node'
import { groupByReason, type SkippedTest } from './expected-skips.ts'

/** A Vitest reporter that names each group of skipped tests, and fails on an unexpected skip. */
export default class SkipReporter implements Reporter {
  onTestRunEnd(modules: readonly TestModule[]): void {
    // A failed hook skips the tests after it, and is reported as a failure.
    const skipped = modules.filter((module) => module.ok()).flatMap(listSkippedTests)
    for (const [reason, tests] of groupByReason(skipped)) {
      if (reason === undefined) reportUnexpected(tests)
      else console.log(`Skipped ${describeGroup(tests)}: ${reason}`)
    }
  }
}

function listSkippedTests({ moduleId, children }: TestModule): readonly SkippedTest[] {
  return [...children.allTests('skipped')].map(({ fullName }) => ({
    path: moduleId,
    name: fullName,
  }))
}

function describeGroup(tests: readonly SkippedTest[]): string {
  const files = new Set(tests.map(({ path }) => basename(path, '.test.ts')))
  return `${tests.length} ${tests.length === 1 ? 'test' : 'tests'} in ${[...files].join(', ')}`
}

function reportUnexpected(tests: readonly SkippedTest[]): void {
  process.exitCode = 1
  console.error('FAIL: test/support/expected-skips.ts has no reason to skip these tests:')
  for (const { path, name } of tests) console.error(`  ${relative('.', path)} > ${name}`)
}

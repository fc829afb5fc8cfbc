import { globSync, readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, type TestSpecification } from 'vitest/node'
import { HANG_MS } from './support/eventually.ts'
import { IS_LONG } from './support/long.ts'

const E2E = 'test/e2e/**/*.test.ts'
const LONG = 'test/**/*.long.test.ts'
/** Tests that need a fresh process. */
const ISOLATED = [
  // These simulate days, so timers left by other tests would fire a million times.
  'test/adapters/schedule/*.test.ts',
  // This forces garbage collections, which are slow on a heap that other tests have filled.
  'test/app/remote/fetch-backup.test.ts',
]
/** `npm run test:dgram` selects its test files explicitly. */
const HAS_OTHER_ENGINE = process.env['CAIRN_DNS_ENGINE'] !== undefined
const ROOT = new URL('..', import.meta.url).pathname
const PROGRAM = new URL('support/built-program.ts', import.meta.url).pathname

/** Tests run through Node's own type stripping: what would fail in production fails here. */
const common = {
  root: ROOT,
  // No module is mocked: `vi.mock` would need each test file parsed once more.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Timeouts are generous so that only hung tests hit them, even on a busy machine.
  testTimeout: (IS_LONG ? 20 : 3) * HANG_MS,
  hookTimeout: (IS_LONG ? 20 : 3) * HANG_MS,
  expect: { poll: { timeout: HANG_MS, interval: 10 } },
}

/** Returns the test files that import `long.ts`, of which `npm test` runs only a sample. */
function sampled(): readonly string[] {
  return globSync('test/**/*.test.ts', { cwd: ROOT }).filter((path) =>
    / from '.*\/long\.ts'$/m.test(readFileSync(ROOT + path, 'utf8')),
  )
}

/** Small but slow test files. If started last, one of them would run alone at the end. */
const SLOW = /\/sim\/.*\.test\.ts$/

/** Starts slow files first. Without timings from an earlier run, Vitest orders files by size. */
class SlowFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const { slow = [], others = [] } = Object.groupBy(await super.sort(files), ({ moduleId }) =>
      SLOW.test(moduleId) ? 'slow' : 'others',
    )
    return [...slow, ...others]
  }
}

const config: ViteUserConfig = defineConfig({
  test: {
    globalSetup: [new URL('support/own-run.ts', import.meta.url).pathname],
    // Server tests spend half their time waiting, so use more workers than cores.
    maxWorkers: availableParallelism() + 4,
    sequence: { sequencer: SlowFirst },
    projects: IS_LONG
      ? [
          {
            test: {
              ...common,
              name: 'long',
              include: [LONG, ...sampled()],
              globalSetup: [PROGRAM],
            },
          },
        ]
      : [
          {
            test: {
              ...common,
              name: 'unit',
              include: ['test/**/*.test.ts'],
              exclude: [E2E, LONG, ...ISOLATED],
              // One process loads the program once, for all test files that it runs.
              isolate: false,
            },
          },
          { test: { ...common, name: 'isolated', include: ISOLATED } },
          {
            test: {
              ...common,
              name: 'e2e',
              include: [E2E],
              exclude: HAS_OTHER_ENGINE ? [] : [LONG],
              // These tests do nearly all their work in child processes.
              isolate: false,
              globalSetup: [PROGRAM],
            },
          },
        ],
  },
})
export default config

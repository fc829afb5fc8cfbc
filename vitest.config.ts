import fs from 'node:fs'
import { availableParallelism } from 'node:os'
import { matchesGlob } from 'node:path'
import { defineConfig, type ViteUserConfig } from 'vitest/config'
import { BaseSequencer, parseCLI, type TestSpecification } from 'vitest/node'
import { HANG_MS, SLOW_MS } from './test/support/eventually.ts'
import { IS_LONG } from './test/support/long.ts'
import SkipReporter from './test/support/skip-reporter.ts'
import { isSampled, startsCluster } from './test/support/test-files.ts'

if (Number.parseInt(process.versions.node) < 26) {
  throw new Error(`the tests need Node 26, not ${process.version}: run \`npm test -- [FILE]\``)
}

const E2E = 'test/e2e/**/*.test.ts'
const LONG = 'test/**/*.long.test.ts'
/** Tests that need a fresh process. */
const ISOLATED = [
  // These simulate days, so timers left by other tests would fire a million times.
  'test/adapters/schedule/*.test.ts',
  // This forces garbage collections, which are slow on a heap that other tests have filled.
  'test/app/remote/fetch-backup.test.ts',
  // This loads other test files again, with another setting.
  'test/adapters/grpc/alternate-engine.long.test.ts',
]
/** The end-to-end tests that `npm run test:dgram` repeats with the other UDP engine. */
const DNS_E2E = [
  'limits/bad-input',
  'dns/big-service',
  'dns/cookie',
  'dns/dns-dig',
  'dns/dns-libc',
  'dns/dns-programs',
  'dns/dns-untrusted',
  'dns/dns-workers',
  'dns/dns-zone',
  'dns/dot-doh.long',
  'server/features',
  'dns/explain',
  'dns/forward',
  'dns/locality',
  'clients/nacos-client',
  'dns/rrl',
  'dns/transfer',
  'dns/zones-reload',
].map((name) => `test/e2e/${name}*.test.ts`)
/**
 * Long tests that only compute, on simulated clocks. They pass however little CPU time they get, so
 * `.ci/run` gives them what the cluster tests leave.
 */
const SIMULATIONS = [
  'test/sim/**/!(real-servers.long).test.ts',
  'test/engine/bridge/*.test.ts',
  'test/engine/distro/*.test.ts',
  'test/adapters/nacos-model.long.test.ts',
  'test/fuzz/updates.test.ts',
  'test/shipped/alerts.test.ts',
]
const HAS_OTHER_ENGINE = process.env['TESTS_DNS_ENGINE'] !== undefined
const ROOT = `${import.meta.dirname}/`
const PROGRAM = `${ROOT}test/support/built-program.ts`
/** More workers would gain little, and each needs its own memory and range of ports. */
const CORES = Math.min(availableParallelism(), 6)

/** A test that needs longer, such as a package build, sets its own timeout. */
const TEST_MAX_MS = 300_000

/** Tests run through Node's own type stripping: what would fail in production fails here. */
const common = {
  root: ROOT,
  // No module is mocked: `vi.mock` would need each test file parsed once more.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  execArgv: ['--disable-warning=ExperimentalWarning'],
  setupFiles: [`${ROOT}test/support/seed-properties.ts`],
  testTimeout: TEST_MAX_MS,
  hookTimeout: TEST_MAX_MS,
  expect: { poll: { timeout: HANG_MS, interval: 10 } },
}
/** A unit test fails within a minute. Its waits end sooner, so that they can name the cause. */
const UNIT_WAIT_MS = 50_000
const unit = {
  ...common,
  testTimeout: 60_000,
  hookTimeout: 60_000,
  expect: { poll: { timeout: UNIT_WAIT_MS, interval: 10 } },
  env: { TESTS_HANG_MS: String(UNIT_WAIT_MS) },
}
/** The options of projects whose tests start servers. */
const withServers = { ...common, globalSetup: [PROGRAM] }

const FILES = fs.globSync('test/**/*.test.ts', { cwd: ROOT })
const isLongFile = (path: string): boolean => path.endsWith('.long.test.ts')

/**
 * Returns the files that run with all their cases. In the long suite, these include the files that
 * import `long.ts`, of which `npm test` runs only a sample.
 */
function longFiles(): string[] {
  if (!IS_LONG) return HAS_OTHER_ENGINE ? [] : namedLongFiles()
  return FILES.filter((path) => isLongFile(path) || isSampled(ROOT + path))
}

/** Returns the matches of each filter on the command line that matches only long files. */
function namedLongFiles(): string[] {
  const { filter } = parseCLI(['vitest', ...process.argv.slice(2)], { allowUnknownOptions: true })
  return filter.flatMap((text) => {
    const name = text.replace(/^\.\/|:\d+$/g, '')
    const matches = FILES.filter((path) => (ROOT + path).includes(name))
    return matches.every(isLongFile) ? matches : []
  })
}

/** Small but slow test files. If started last, one of them would run alone at the end. */
const SLOW =
  /\/(sim\/.*|(packages?|readme|console-axe|bridge-ring|failover|nouns|nacos-model)\.long|fuzz\/http2|inputs\.prop)\.test\.ts$/

/** Starts slow files first. Without timings from an earlier run, Vitest orders files by size. */
class FileOrder extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files)
    return sorted.toSorted((a, b) => Number(SLOW.test(b.moduleId)) - Number(SLOW.test(a.moduleId)))
  }
}

const CLUSTER_FILES = FILES.filter((path) => startsCluster(ROOT + path))
/** Beside other tests, the members of a cluster starve, reject writes and lose their peers. */
const CLUSTER_PHASE = { maxWorkers: CORES, sequence: { groupOrder: 3 } }
const LONG_FILES = longFiles()
const LONG_PROJECT = {
  ...withServers,
  name: 'long',
  env: { TESTS: 'long' },
  // These tests mostly wait for timeouts and for other programs.
  maxWorkers: CORES + 4,
  sequence: { groupOrder: 2 },
}
const LONG_SINGLE_FILES = LONG_FILES.filter((path) => !CLUSTER_FILES.includes(path))
const needsOwnProcess = (path: string): boolean =>
  [E2E, ...ISOLATED].some((pattern) => matchesGlob(path, pattern))
const isSimulation = (path: string): boolean =>
  SIMULATIONS.some((pattern) => matchesGlob(path, pattern))
const LONG_PROJECTS = [
  { ...LONG_PROJECT, include: LONG_SINGLE_FILES.filter(needsOwnProcess) },
  {
    ...LONG_PROJECT,
    name: 'long-unit',
    include: LONG_SINGLE_FILES.filter((path) => !needsOwnProcess(path) && !isSimulation(path)),
    isolate: false,
  },
  {
    ...LONG_PROJECT,
    name: 'long-simulation',
    include: LONG_SINGLE_FILES.filter(isSimulation),
    isolate: false,
    testTimeout: SLOW_MS,
  },
  {
    ...LONG_PROJECT,
    ...CLUSTER_PHASE,
    name: 'long-cluster',
    include: LONG_FILES.filter((path) => CLUSTER_FILES.includes(path)),
  },
]
const SHORT_PROJECTS = [
  {
    ...unit,
    name: 'unit',
    include: ['test/**/*.test.ts'],
    exclude: [E2E, LONG, ...ISOLATED, ...LONG_FILES, ...CLUSTER_FILES],
    // One process loads the program once, for all test files that it runs.
    isolate: false,
  },
  { ...unit, name: 'isolated', include: ISOLATED, exclude: [LONG, ...LONG_FILES] },
  {
    ...withServers,
    name: 'e2e',
    include: process.env['TESTS'] === 'dns' ? DNS_E2E : [E2E],
    exclude: HAS_OTHER_ENGINE ? [] : [LONG, ...LONG_FILES, ...CLUSTER_FILES],
    // These tests do nearly all their work in child processes.
    isolate: false,
    // They wait half the time. They run after the unit tests, whose load would stall servers.
    // Those of the other engine include long files, which keep a core busy.
    maxWorkers: HAS_OTHER_ENGINE ? CORES : CORES + 2,
    sequence: { groupOrder: 1 },
  },
  {
    ...withServers,
    ...CLUSTER_PHASE,
    name: 'cluster',
    include: CLUSTER_FILES,
    exclude: [LONG, ...LONG_FILES],
  },
]

const config: ViteUserConfig = defineConfig({
  test: {
    globalSetup: [`${ROOT}test/support/own-run.ts`],
    // One extra worker fills the waits of the others. Each loads and compiles the program again.
    maxWorkers: CORES + 1,
    // Vitest ignores `--sequence.shuffle.files` beside a sequencer of ours.
    sequence: process.argv.includes('--sequence.shuffle.files') ? {} : { sequencer: FileOrder },
    reporters: [['minimal', { summary: true }], new SkipReporter({ isStrict: false })],
    projects: [
      ...(process.env['TESTS'] === 'long' ? [] : SHORT_PROJECTS),
      ...LONG_PROJECTS.filter(({ include }) => include.length > 0),
    ].map((test) => ({ test })),
    coverage: {
      include: ['src/**/*.ts'],
      // Browsers run the console, and are not measured.
      exclude: ['src/console/**', 'src/launcher/**'],
      // Measures the servers and commands that tests start.
      autoAttachSubprocess: true,
      reporter: ['text-summary', 'html', 'json-summary'],
      reportOnFailure: true,
    },
  },
})
export default config

import { parseArgs } from 'node:util'
import { CLUSTER_MUTANTS } from '../cluster/mutants.ts'
import { HALF_ALIVE_MUTANTS } from '../cluster/half-alive-mutants.ts'
import { SHARED_MUTANTS } from '../cluster/shared-mutants.ts'
import { WRITE_MUTANTS } from '../cluster/write-mutants.ts'
import { ETCD_MUTANTS } from '../etcd/mutants.ts'
import { OVERLOAD_MUTANTS } from '../overload/mutants.ts'
import { PUSH_MUTANTS } from '../pushes/mutants.ts'
import { ROLE_MUTANTS } from '../roles/mutants.ts'
import { MUTANTS, type Mutant } from './list.ts'
import { MutantLoader } from './loader.ts'

interface Suite {
  readonly mutants: readonly Mutant[]
  /** Path of the simulator. Unmutated code passes all of `seeds`. */
  readonly simulator: string
  readonly seeds: readonly number[]
  /** Matches the violations that count as a detection. By default, all do. */
  readonly detection?: RegExp
}

const ONE: Suite = { mutants: MUTANTS, simulator: 'test/sim/run.ts', seeds: seedsTo(240) }
const CLUSTER: Suite = {
  mutants: CLUSTER_MUTANTS,
  simulator: 'test/sim/cluster/run.ts',
  seeds: seedsTo(500),
}
const SHARED: Suite = {
  mutants: SHARED_MUTANTS,
  simulator: 'test/sim/cluster/shared.ts',
  seeds: seedsTo(100),
}
const HALF_ALIVE: Suite = {
  mutants: HALF_ALIVE_MUTANTS,
  simulator: 'test/sim/cluster/half-alive.ts',
  // Only the high seeds have a witness or a long pause.
  seeds: [...seedsTo(100).map((seed) => 10_000 + seed), ...seedsTo(200)],
}
const ETCD: Suite = {
  mutants: ETCD_MUTANTS,
  simulator: 'test/sim/etcd/run.ts',
  seeds: seedsTo(500),
}
const WRITES: Suite = {
  mutants: WRITE_MUTANTS,
  simulator: 'test/sim/cluster/writes.ts',
  seeds: seedsTo(200),
  detection: /not_linearizable/,
}
const PUSHES: Suite = {
  mutants: PUSH_MUTANTS,
  simulator: 'test/sim/pushes/run.ts',
  seeds: seedsTo(100),
  detection: /^at \d/,
}
const OVERLOAD: Suite = {
  mutants: OVERLOAD_MUTANTS,
  simulator: 'test/sim/overload/run.ts',
  seeds: seedsTo(38),
  detection: /requests failed$/,
}
const ROLES: Suite = {
  mutants: ROLE_MUTANTS,
  simulator: 'test/sim/roles/run.ts',
  // A violation starts with its time, unlike an exception.
  detection: /^\d/,
  // Few seeds have a rival fail while a contest cannot be stored.
  seeds: [...seedsTo(150), 456],
}

type MutantResult =
  | { readonly kind: 'found'; readonly seed: number; readonly by: string }
  | { readonly kind: 'missed' }
  | { readonly kind: 'stale'; readonly times: number }

/** Runs the simulator on one mutant, or on unmutated code if `mutant` is undefined. */
async function runMutant(
  mutant: Mutant | undefined,
  seeds: readonly number[],
  simulator: string,
): Promise<MutantResult> {
  using planting = new MutantLoader(mutant, simulator)
  if (planting.times !== 1) return { kind: 'stale', times: planting.times }
  const runSeed = await planting.load()
  for (const seed of seeds) {
    const by = await findViolation(() => runSeed(seed))
    if (by !== undefined) return { kind: 'found', seed, by }
  }
  return { kind: 'missed' }
}

/** Returns the violation from the last trace line, or undefined if the run passed. */
async function findViolation(
  play: () => Promise<{ readonly violation: string | undefined }>,
): Promise<string | undefined> {
  try {
    return (await play()).violation?.split('\n').at(-1)
  } catch (error) {
    return String(error)
  }
}

/** Returns the seeds to try. Quick mode starts with the seed that last detected the bug. */
function seedsFor({ seed }: Mutant, seeds: readonly number[], isQuick: boolean): readonly number[] {
  return isQuick ? [seed, ...seeds.filter((one) => one !== seed)] : seeds
}

function seedsTo(last: number): readonly number[] {
  return Array.from({ length: last }, (_, i) => i + 1)
}

/**
 * Selects the suite: `--cluster` (replication), `--half-alive` (liveness beside such members),
 * `--shared` (shared addresses), `--etcd` (the etcd store), `--writes` (linearizability),
 * `--pushes` (instance lists), `--overload` (busy instances) or `--roles` (database roles).
 * `--name lease --name beat` runs the mutants whose name contains one of the strings.
 * `--quick` starts with each mutant's recorded seed, and runs unmutated code only on the seeds that
 * have detected a mutant.
 */
async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean' },
      cluster: { type: 'boolean' },
      etcd: { type: 'boolean' },
      writes: { type: 'boolean' },
      shared: { type: 'boolean' },
      roles: { type: 'boolean' },
      pushes: { type: 'boolean' },
      overload: { type: 'boolean' },
      'half-alive': { type: 'boolean' },
      name: { type: 'string', multiple: true, default: [''] },
    },
  })
  const isQuick = values.quick === true
  const { simulator, seeds, ...suite } = suiteOf(values)
  const mutants = suite.mutants.filter(({ name }) => values.name.some((one) => name.includes(one)))
  let found = 0
  const known = new Set<number>()
  for (const mutant of mutants) {
    const verdict = await runMutant(mutant, seedsFor(mutant, seeds, isQuick), simulator)
    printResult(mutant, verdict)
    if (verdict.kind !== 'found') continue
    known.add(verdict.seed)
    if (suite.detection?.test(verdict.by) ?? true) found++
    else console.log('    this violation does not count')
  }
  if (mutants.length < suite.mutants.length) return found === mutants.length ? 0 : 1
  const alone = await runMutant(undefined, isQuick ? [...known] : seeds, simulator)
  printResult(undefined, alone)
  console.log(`${found} of ${mutants.length} mutants were killed`)
  return found === mutants.length && alone.kind === 'missed' ? 0 : 1
}

function suiteOf(
  flags: Partial<
    Record<
      'cluster' | 'etcd' | 'writes' | 'shared' | 'roles' | 'pushes' | 'overload' | 'half-alive',
      boolean
    >
  >,
): Suite {
  if (flags.roles === true) return ROLES
  if (flags.overload === true) return OVERLOAD
  if (flags.pushes === true) return PUSHES
  if (flags['half-alive'] === true) return HALF_ALIVE
  if (flags.cluster === true) return CLUSTER
  if (flags.shared === true) return SHARED
  if (flags.writes === true) return WRITES
  return flags.etcd === true ? ETCD : ONE
}

function printResult(mutant: Mutant | undefined, verdict: MutantResult): void {
  const name = mutant === undefined ? 'no mutant' : `${mutant.name} (${mutant.file})`
  console.log(`${verdict.kind}: ${name}`)
  if (verdict.kind === 'found') console.log(`    seed ${verdict.seed}: ${verdict.by}`)
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2))

import { whileBusy } from './dns/background-load.ts'
import { generate } from './dns/generator.ts'
import type { DnsMeasurement } from './dns/load-types.ts'
import { measureUndisturbed } from './dns/meter.ts'
import { canUseRealtime, NativeTools } from './dns/native.ts'
import { pinThreads } from './dns/placement.ts'
import { type Cell, cellsOf, type DnsBenchPlan, readPlan, WARMUP_SECONDS } from './dns/plan.ts'
import { formatTable, type Row, thousands } from './dns/report.ts'
import { describe, type Result, toMemoryRow, toRows } from './dns/rows.ts'
import { type RunningSubject, openTestbed, type Size, type Testbed } from './dns/testbed.ts'
import { type SubjectName, whyAbsent } from './dns/subjects.ts'
import { canVerify, verify } from './dns/verify.ts'
import { describeMachine, pinSelf, sleep } from './process.ts'

/**
 * Benchmarks Cairn and other DNS servers alternately on one core, with the generator on another.
 * Reports medians across rounds and ratios within a round, because host speed varies. See `node
 * bench/dns.bench.ts --help`.
 */

async function main(): Promise<void> {
  const requested = readPlan()
  if (requested === undefined) return
  await pinSelf()
  using native = requested.isSlow ? undefined : await NativeTools.make()
  if (requested.places.includes('apart')) await checkApart(native)
  const plan = withoutAbsent(requested, native)
  console.error(`${describeMachine()}, ${plan.rounds} rounds`)
  const rows: Row[] = []
  let isRight = true
  for (const size of sizesOf(plan)) {
    await using testbed = await openTestbed(plan, size, native)
    const sizeMemory = testbed.servers.map((server) => toMemoryRow(server, testbed.stage))
    if (sizeMemory.length > 0) console.log(`${formatTable(sizeMemory)}\n`)
    if (plan.isVerified) isRight = (await check(plan, testbed)) && isRight
    else isRight = (await compare(plan, testbed, rows)) && isRight
  }
  if (rows.length > 0) console.log(formatTable(rows))
  if (!isRight) process.exitCode = 1
}

async function checkApart(native: NativeTools | undefined): Promise<void> {
  if (native === undefined) throw new Error('--place apart requires the C load generator')
  if (!(await canUseRealtime()))
    throw new Error('--place apart requires real-time scheduling (CAP_SYS_NICE)')
}

function withoutAbsent(plan: DnsBenchPlan, native: NativeTools | undefined): DnsBenchPlan {
  const subjects: SubjectName[] = []
  for (const name of plan.subjects) {
    const why = whyAbsent(name, native)
    if (why === undefined) subjects.push(name)
    else console.error(`skipping ${name}: ${why}`)
  }
  if (subjects.length === 0) throw new Error('nothing to measure')
  return { ...plan, subjects }
}

function sizesOf({ names, workers }: DnsBenchPlan): readonly Size[] {
  return names.flatMap((some) => workers.map((count) => ({ names: some, workers: count })))
}

async function check(plan: DnsBenchPlan, testbed: Testbed): Promise<boolean> {
  let isRight = true
  for (const cell of cellsOf(plan)) {
    for (const contender of testbed.contendersOf(cell.mix)) {
      const { name, at } = contender
      if (!canVerify(at)) {
        console.error(`${cell.mix} ${name}: no counters to compare`)
        continue
      }
      at.subject.resume()
      const verdict = await verify(at, testbed.loadOf(contender, cell, plan.rate))
      at.subject.pause()
      console.log(cell.mix, cell.flight, name, JSON.stringify(verdict))
      isRight &&= verdict.isRight
    }
  }
  return isRight
}

/** Runs all cells in each round, so that temporary noise affects all of them. */
async function compare(plan: DnsBenchPlan, testbed: Testbed, rows: Row[]): Promise<boolean> {
  const results: Result[] = []
  // Repeated attempts do not count as results, but their errors do.
  const tries: Result[] = []
  const cells = cellsOf(plan)
  const schedule = cells.flatMap((cell) =>
    testbed.contendersOf(cell.mix).map((contender) => ({ cell, contender })),
  )
  const roundMs = schedule.length * stretchMs(plan)
  const rates = await findRates(plan, testbed)
  for (let round = 1; round <= plan.rounds; round++) {
    if (round > 1 && performance.now() + roundMs > plan.limitMs) break
    for (const [i, { cell, contender }] of schedule.entries()) {
      const left = (plan.rounds - round + 1) * schedule.length - i
      const head = { size: testbed.stage, cell, subject: contender.name, round }
      const measureOne = async (): Promise<DnsMeasurement> => {
        const rate = rates.get(keyOf(cell)) ?? plan.rate
        const measured = await measure(testbed, { contender, cell }, rate)
        tries.push({ ...head, measured })
        return measured
      }
      const mayRepeat = (): boolean => performance.now() + left * stretchMs(plan) < plan.limitMs
      const measured = await measureUndisturbed(measureOne, mayRepeat)
      results.push({ ...head, measured })
      console.error(`${nameOf(cell)} ${round} ${contender.name}: ${describe(measured)}`)
    }
  }
  for (const cell of cells) rows.push(...toRows(plan, resultsOf(results, cell)))
  return reportFaults(tries)
}

function resultsOf(results: readonly Result[], cell: Cell): readonly Result[] {
  return results.filter((result) => result.cell === cell)
}

function nameOf({ mix, flight, churn, place: where }: Cell): string {
  const beside = churn === 'blocked' ? churn : `${churn} changes/s`
  return [mix, flight, where, ...(churn === 0 ? [] : [beside])].join(' ')
}

/** Returns a cell's rate key. All churn levels share one rate. */
function keyOf({ mix, flight }: Cell): string {
  return `${mix} ${flight}`
}

/** Finds one query rate per cell for all subjects, as a share of the first subject's maximum. */
async function findRates(
  plan: DnsBenchPlan,
  testbed: Testbed,
): Promise<ReadonlyMap<string, number>> {
  const rates = new Map<string, number>()
  if (plan.rateShare === undefined) return rates
  for (const cell of cellsOf(plan)) {
    const [contender] = testbed.contendersOf(cell.mix)
    if (contender === undefined || rates.has(keyOf(cell))) continue
    const { answered, seconds } = await measure(testbed, {
      contender,
      cell: { ...cell, churn: 0, place: 'shared' },
    })
    const rate = Math.round((plan.rateShare * answered) / seconds)
    rates.set(keyOf(cell), rate)
    console.error(`${keyOf(cell)}: ${thousands(rate)} queries/s for every server`)
  }
  return rates
}

/** Returns the duration of one measurement, including generator startup and shutdown. */
function stretchMs({ seconds }: DnsBenchPlan): number {
  return (WARMUP_SECONDS + seconds) * 1_000 + 1_000
}

interface Stretch {
  readonly contender: RunningSubject
  readonly cell: Cell
}

async function measure(testbed: Testbed, stretch: Stretch, rate?: number): Promise<DnsMeasurement> {
  const { contender, cell } = stretch
  const { subject } = contender.at
  const load = testbed.loadOf(contender, cell, rate)
  const isPlaced = contender.at.httpPort !== undefined && load.cores !== undefined
  subject.resume()
  if (isPlaced) await pinThreads(subject.pid, cell.place, load.cores)
  await sleep(100)
  const measured = await whileBusy(contender.at.controlPort, cell.churn, load, () => generate(load))
  subject.pause()
  return measured
}

/**
 * Prints unexpected answers and returns false if there were any, since they invalidate all results.
 */
function reportFaults(results: readonly Result[]): boolean {
  let isRight = true
  for (const { cell, subject, measured } of results) {
    const { churn } = measured
    const faults = { ...measured.faults, http: churn?.httpErrors ?? 0, unseen: churn?.unseen ?? 0 }
    for (const [kind, count] of Object.entries(faults)) {
      if (count === 0) continue
      console.error(`ERROR ${nameOf(cell)} ${subject}: ${kind} ${count}`)
      isRight = false
    }
  }
  return isRight
}

await main()

import { SeededRng } from '../../src/kernel/rng.ts'
import { Instances } from '../../src/core/registry/instances.ts'
import type { Snapshot } from '../../src/core/registry/state.ts'
import { instancesOf, serviceOf, snapshotOf } from './services.ts'
import { makeSubject, type Subject } from './subject.ts'

const PUBLISHES = 1_000_000
const SERVICES = 500
const INSTANCES_MAX = 60
/**
 * Maximum instances per service in each phase. Sizes drift so that freed blocks are not reusable at
 * once.
 */
const PHASES = [4, 40, 10, 60, 20, 50, 2, 30, 12, 60]

/** Measures memory use over a million publishes of services that grow and shrink. */
export function measureChurn(): void {
  console.log('\n| publishes | in use, bytes | peak in use | touched | touched / peak |')
  console.log('|---|---|---|---|---|')
  const { table } = makeSubject(1_024)
  const rng = new SeededRng(3)
  const states = Array.from({ length: SERVICES }, (_, n) => statesOf(n))
  const refs = states.map((_, n) => serviceOf(`s-${n}`, Instances.EMPTY).ref)
  let most = 0
  let publishes = 0
  for (const instancesMax of PHASES) {
    for (let k = 0; k < PUBLISHES / PHASES.length; k++) {
      const n = rng.u32() % SERVICES
      const snapshot = states[n]?.[rng.u32() % instancesMax]
      const ref = refs[n]
      if (ref !== undefined && snapshot !== undefined) table.publish(ref, snapshot)
      if (++publishes % 4 === 0) table.finishRound(publishes)
      most = Math.max(most, table.usedBytes)
    }
    print(publishes, most, table)
  }
}

/** The service with 1, 2, 3 … instances. */
function statesOf(n: number): readonly Snapshot[] {
  const { list } = instancesOf(n * 7, INSTANCES_MAX)
  return list.map((_, i) => {
    const some = Instances.of(list.slice(0, i + 1))
    return snapshotOf(serviceOf(`s-${n}`, some))
  })
}

function print(publishes: number, most: number, table: Subject['table']): void {
  for (let i = 0; table.retiredBytes > 0 && i < 10_000; i++) table.reclaim()
  const row = [publishes, table.usedBytes, most, table.peakBytes]
  const factor = (table.peakBytes / most).toFixed(2)
  console.log(`| ${row.map((one) => one.toLocaleString('en')).join(' | ')} | ${factor} |`)
}

import { parseArgs } from 'node:util'
import { entryKey, idOfWrite, keyOfEntry, STORE_KEY } from '../../../src/adapters/etcd/keys.ts'
import { newWriteId, storeId } from '../../../src/core/store/ids.ts'
import type { StoreWrite } from '../../../src/core/store/write.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { SimRandom } from '../random.ts'
import type { LinkFaults } from './sim-link.ts'
import { EtcdSimulation, type SimMember } from './simulation.ts'

const KEYS = ['a', 'b', 'c', 'd', 'archive/a', 'archive/b'] as const
/** Durations of the fault phase and of the recovery phase, in ms. */
const FAULTS_MS = 120_000
const QUIET_MS = 180_000
const NO_FAULTS: LinkFaults = { lost: 0, cut: 0, slow: 0, forgotten: 0 }

export interface Outcome {
  readonly seed: number
  /** The first invariant violation. */
  readonly violation: string | undefined
  /** How often a silent loss of changes was detected. */
  readonly losses: number
}

/** Runs one seed. Members write while etcd loses events, and must then converge with it. */
export async function runSeed(seed: number): Promise<Outcome> {
  const random = new SimRandom(seed)
  const sim = new EtcdSimulation(['a', 'b', 'c'], random.fork('links'))
  const made = new Set<string>()
  const { onNews } = sim.etcd
  sim.etcd.onNews = () => {
    for (const { key, value } of sim.etcd.eventsFrom(sim.etcd.revision)) {
      const id = idOfWrite(key)
      if (id !== undefined && value === 'made') made.add(id)
    }
    onNews()
  }
  for (const member of sim.members) sim.start(member)
  await sim.runFor(5_000)
  await injectFaults(sim, random.fork('faults'))
  await sim.runFor(QUIET_MS)
  const losses = sim.events.filter((event) => event === 'changes_missed').length
  return { seed, losses, violation: findWrongOutcome(sim, made) ?? findDivergence(sim) }
}

async function injectFaults(sim: EtcdSimulation, random: SimRandom): Promise<void> {
  const rng = new SeededRng(random.between(0, 1e9))
  const faults = { lost: 0.1, cut: 0.01, slow: 0.1, forgotten: random.coin(0.5) ? 0.02 : 0 }
  const until = sim.clock.now() + FAULTS_MS
  while (sim.clock.now() < until) {
    await sim.runFor(random.between(1, 1_000))
    for (const { link } of sim.members) Object.assign(link?.faults ?? {}, faults)
    const member = sim.members[random.between(0, 2)] ?? sim.members[0]
    if (member === undefined) continue
    if (random.coin(0.1)) sim.stop(member)
    if (member.link === undefined && random.coin(0.5)) sim.start(member)
    if (random.coin(0.02)) sim.etcd.isFull = true
    else if (random.coin(0.3)) sim.etcd.disarm()
    void sim.write(member, draw(member, random, newWriteId(rng)))
    if (random.coin(0.3)) compact(sim, random)
  }
  sim.etcd.disarm()
  for (const member of sim.members) {
    if (member.link === undefined) sim.start(member)
    Object.assign(member.link?.faults ?? {}, NO_FAULTS)
  }
}

function draw({ replica }: SimMember, random: SimRandom, id: StoreWrite['id']): StoreWrite {
  const key = random.pick(KEYS)
  const value = random.coin(0.5) ? String(random.between(0, 9)) : undefined
  return { id, expect: [{ key, revision: replica.revisionOf(key) }], changes: [{ key, value }] }
}

function compact({ etcd }: EtcdSimulation, random: SimRandom): void {
  const to = etcd.revision - random.between(0, 3)
  if (to > etcd.compacted) etcd.compact(to)
}

/** Checks that no applied write was rejected and that every acknowledged write was applied. */
function findWrongOutcome(
  { outcomes }: EtcdSimulation,
  made: ReadonlySet<string>,
): string | undefined {
  for (const [id, outcome] of outcomes) {
    if (outcome === 'timeout') continue
    if (made.has(id) !== (outcome === 'made'))
      return `write ${id}: the result ${outcome} does not match the state of etcd`
  }
  return undefined
}

/** Checks that each replica equals etcd. */
function findDivergence({ etcd, members }: EtcdSimulation): string | undefined {
  const store = storeId(etcd.entries().get(STORE_KEY)?.value ?? '')
  const all = [...etcd.entries().values()].filter(({ key }) => key.startsWith(entryKey(store, '')))
  const right = all.map(({ key, ...rest }) =>
    textOf({ key: keyOfEntry(store, key) ?? '', ...rest }),
  )
  for (const { name, replica } of members) {
    const copied = [...replica.entries.values()].map(textOf)
    const here = copied.toSorted().join(', ')
    const there = right.toSorted().join(', ')
    if (here !== there) return `${name} has ${here}; etcd has ${there}`
  }
  return undefined
}

function textOf({
  key,
  value,
  revision,
}: {
  key: string
  value: string
  revision: number
}): string {
  return `${key}=${value}@${revision}`
}

async function main(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({ args: [...args], options: { seeds: { type: 'string' } } })
  const [first = 1, last = first] = (values.seeds ?? '1').split('-').map(Number)
  let losses = 0
  for (let seed = first; seed <= last; seed++) {
    const outcome = await runSeed(seed)
    losses += outcome.losses
    if (outcome.violation === undefined) continue
    console.error(`seed ${seed}: ${outcome.violation}`)
    return 1
  }
  console.log(`seeds ${first} to ${last} pass; ${losses} losses were detected and repaired`)
  return 0
}

if (import.meta.main) process.exitCode = await main(process.argv.slice(2))

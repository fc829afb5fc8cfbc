// `run.ts [--ci] [--seeds A-B] [--cluster] [--restore] [--bursts N] [--cairn FILE] [WORD…]` makes
// changes and undoes them, and fails unless the callbacks of all real clients follow. See
// ../README.md.
import assert from 'node:assert/strict'
import { rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { SimRandom } from '../../../sim/random.ts'
import { makeDirectory } from '../../../support/server.ts'
import { ClientProcess, fetchPackages, selectByName } from '../client.ts'
import { CLIENTS } from '../clients/list.ts'
import { LOGIN } from '../operator.ts'
import { Judge } from './judge.ts'
import { BURST_CONFIGS, OVERLAPPING_PAIRS, PAIRS, prepare, Script, type Pair } from './script.ts'
import { Site } from './site.ts'

/** Covers a notice and two repetitions. */
const BURST_MS = 5_000

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ci: { type: 'boolean', default: false },
    seeds: { type: 'string', default: '1' },
    cluster: { type: 'boolean', default: false },
    restore: { type: 'boolean', default: false },
    bursts: { type: 'string' },
    cairn: { type: 'string' },
  },
})
const [first = 1, last = first] = values.seeds.split('-').map(Number)
assert.ok(first <= last, '--seeds must be a number, or a range such as 1-10')
const programs = selectByName(
  values.ci ? CLIENTS.filter(({ isInCi }) => isInCi) : CLIENTS,
  positionals,
)

/** Returns true if the seed passes. */
async function runSeed(seed: number): Promise<boolean> {
  const began = performance.now()
  const random = new SimRandom(seed)
  await using resources = new AsyncDisposableStack()
  const folder = resources.adopt(makeDirectory(), (path) => rmSync(path, { recursive: true }))
  const site = resources.use(new Site(values.cairn && resolve(values.cairn)))
  await site.start(values.cluster)
  await prepare(site, folder, values.restore)
  const clients: ClientProcess[] = []
  const waiting = programs.values()
  const startClients = async (): Promise<void> => {
    for (const program of waiting) {
      const address = random.fork(program.name).pick(site.addresses)
      const client = new ClientProcess(program, address, [LOGIN.username, LOGIN.password])
      clients.push(resources.use(client))
      assert.equal(await client.answer(), 'ready')
      for (const dataId of ['live', ...BURST_CONFIGS]) {
        await client.run('get', dataId, 'file')
        await client.run('listen', dataId)
      }
      if (program.hasNaming === true) await client.run('subscribe', 'shop')
    }
  }
  // If all clients started at once, their first requests would time out on a small host.
  await Promise.all([startClients(), startClients()])
  const judge = new Judge(clients)
  const script = new Script(site, judge, random, folder)
  if (values.bursts !== undefined) {
    await runBursts(script, Number(values.bursts))
    return !judge.hasFailed
  }
  const rankOf = (pair: Pair): number => random.fork(pair).between(0, 1e9)
  const takeSteps = async (steps: readonly (Pair | 'begin' | 'restore')[]): Promise<void> => {
    for (const step of steps) {
      await script[step]()
      console.log(`${((performance.now() - began) / 1_000).toFixed(1).padStart(6)} s  ${step}`)
    }
  }
  await takeSteps(['begin', ...PAIRS.toSorted((a, b) => rankOf(a) - rankOf(b))])
  if (values.restore) await takeSteps(['restore'])
  // These come last, because a client that hangs in them could take no further step.
  judge.ignore(({ program }) => program.hangsOnOverlappingChanges === true)
  await takeSteps(OVERLAPPING_PAIRS)
  return !judge.hasFailed
}

async function runBursts(script: Script, count: number): Promise<void> {
  await script.begin()
  const times: number[] = []
  for (let i = 0; i < count; i++) times.push(await script.burst(undefined, BURST_MS))
  const sorted = times.toSorted((a, b) => a - b).map(Math.round)
  console.log(`${count} bursts: median ${sorted[count >> 1]} ms, slowest ${sorted.at(-1)} ms`)
}

for (const program of programs) fetchPackages(program)
for (let seed = first; seed <= last; seed++) {
  const hasPassed = await runSeed(seed)
  console.log(`seed ${seed} ${hasPassed ? 'passed' : 'FAILED'} with ${programs.length} clients`)
  if (!hasPassed) process.exitCode = 1
}
process.exit()

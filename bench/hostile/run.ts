import { parseArgs } from 'node:util'
import { SeededRng } from '../../src/kernel/rng.ts'
import { costOf, type Cost } from './cost.ts'
import { DnsBursts, NAME_VARIANT_QUERIES } from './dns-bursts.ts'
import { HttpRequests } from './http-requests.ts'
import { FIXED_REQUESTS } from './fixed-requests.ts'
import { startLarge, targetOf } from './large-registry.ts'

/** Share of the budget below which a request is not a candidate for the most expensive. */
const ENOUGH = 0.5

/**
 * `src/launcher/node bench/hostile/run.ts [--count 20000] [--seed n] [--size 3000] [--forward
 * 192.0.2.1]` prints the cost of requests and DNS queries, the most expensive first.
 */
const { values } = parseArgs({
  options: {
    count: { type: 'string', default: '20000' },
    seed: { type: 'string', default: String(Math.floor(Math.random() * 2 ** 31)) },
    size: { type: 'string', default: '3000' },
    forward: { type: 'string' },
  },
})
console.log(`seed ${values.seed}`)
const { forward } = values
await using server = await startLarge(Number(values.size), {
  flags: forward === undefined ? [] : [`--dns.forward=${forward}`],
})
const target = targetOf(server)
const rng = new SeededRng(Number(values.seed))
const requests = new HttpRequests(rng)
const questions = new DnsBursts(rng)
let costliest: Cost[] = []
for (const one of [...FIXED_REQUESTS, ...NAME_VARIANT_QUERIES])
  costliest.push(await costOf(target, one, ENOUGH))
for (let i = 0; i < Number(values.count); i++) {
  costliest.push(await costOf(target, i % 2 === 0 ? requests.next() : questions.next(), ENOUGH))
  if (costliest.length >= 1_000) costliest = firstOf(costliest)
}
costliest = firstOf(costliest)
for (const { name, bytes, ms, share } of costliest) {
  console.log(`${share.toFixed(2)} of the budget: ${ms.toFixed(2)} ms, ${bytes} bytes, ${name}`)
}
process.exitCode = costliest.some(({ share }) => share > 1) ? 1 : 0

function firstOf(costs: readonly Cost[]): Cost[] {
  return costs.toSorted((a, b) => b.share - a.share).slice(0, 20)
}

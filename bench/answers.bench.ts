/**
 * Measures the thread CPU time of answers in process, without sockets.
 * Usage: answers.bench.ts [CHECKOUT...]. The rounds alternate between all names and checkouts.
 */
import { resolve } from 'node:path'
import type * as FastPathModule from '../src/core/dns/answer/fast-path.ts'
import type { Instance } from '../src/core/registry/instance.ts'
import type * as RngModule from '../src/kernel/rng.ts'
import { at, query } from '../test/core/dns/answer/fixture.ts'
import { refOf } from '../test/core/dns/answer/routing-fixture.ts'
import type * as SiteModule from '../test/engine/records/site.ts'
import { root } from './process.ts'

const ROUNDS = { warmUp: 30, measured: 101 }
const ANSWERS = 5_000
const QUESTIONS = [
  ['Service', 'shop.nacos', 'A'],
  ['Service of 1,000', 'big.nacos', 'A'],
  ['Service with a spare', 'near.nacos', 'A'],
  ['Service of 1,000 with a spare', 'near-big.nacos', 'A'],
  ['Service of 1,000 weights', 'weighted.nacos', 'A'],
  ['Stored address', 'fixed.lan', 'A'],
  ['Stored MX', 'fixed.lan', 'MX'],
  ['CNAME to a service', 'cname.lan', 'A'],
  ['ALIAS to a service', 'alias.lan', 'A'],
] as const

/** The fixture's client is in 203.0.0.0/16, so only services in that network have a spare. */
function listInstances(network: string, count: number, hasWeights = false): readonly Instance[] {
  return Array.from({ length: count }, (_, i) =>
    at(`${network}.${i >> 8}.${i & 255}`, { weight: hasWeights ? 1 + i : 1 }),
  )
}

interface Subject {
  readonly title: string
  readonly answer: () => void
  readonly samples: number[]
}

async function listSubjects(checkout: string): Promise<readonly Subject[]> {
  const load = (path: string): Promise<unknown> => import(resolve(checkout, path))
  const { Site } = (await load('test/engine/records/site.ts')) as typeof SiteModule
  const { FastPath } = (await load('src/core/dns/answer/fast-path.ts')) as typeof FastPathModule
  const { SeededRng } = (await load('src/kernel/rng.ts')) as typeof RngModule
  const site = await Site.start()
  const { memory, settings, responder } = site.dns
  site.dns.put(refOf('shop'), listInstances('10.0', 3))
  site.dns.put(refOf('big'), listInstances('10.0', 1_000))
  site.dns.put(refOf('near'), listInstances('203.0', 3))
  site.dns.put(refOf('near-big'), listInstances('203.0', 1_000))
  site.dns.put(refOf('weighted'), listInstances('203.0', 1_000, true))
  await site.import('$ORIGIN lan.\nfixed A 10.0.0.9\n MX 10 fixed\ncname CNAME shop.nacos.')
  await site
    .import('alias.lan. ALIAS shop.nacos.')
    .catch(() => console.log(`${checkout} has no ALIAS`))
  const fast = new FastPath({ memory, settings, rng: new SeededRng(1), client: responder.client })
  const slot = new Uint8Array(2_048)
  const view = new DataView(slot.buffer)
  return QUESTIONS.filter(([, name, type]) => site.dns.query(name, type).answers.length > 0).map(
    ([title, name, type]) => {
      const packet = query(name, type, { edns: 1_232 })
      const answer = (): void => {
        slot.set(packet)
        if (fast.respond(view, 0, packet.length, slot.length) === 0)
          responder.respond(view, 0, packet.length, 0)
      }
      return { title: `${title}, ${checkout}`, answer, samples: [] }
    },
  )
}

function readCpuNs(): number {
  // This call makes the kernel update the thread's time between two ticks.
  process.cpuUsage()
  const { user, system } = process.threadCpuUsage()
  return (user + system) * 1_000
}

const checkouts = process.argv.length > 2 ? process.argv.slice(2) : [root]
const subjects = (await Promise.all(checkouts.map(listSubjects))).flat()
for (let round = -ROUNDS.warmUp; round < ROUNDS.measured; round++) {
  for (const { answer, samples } of subjects) {
    const start = readCpuNs()
    for (let i = 0; i < ANSWERS; i++) answer()
    if (round >= 0) samples.push((readCpuNs() - start) / ANSWERS)
  }
}
for (const { title, samples } of subjects) {
  const median = samples.toSorted((a, b) => a - b)[samples.length >> 1] ?? 0
  console.log(`${title}: ${Math.round(median)} ns`)
}

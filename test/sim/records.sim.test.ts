/** Three members change the same records through a store that delays, loses and resends. */
import { expect, test } from 'vitest'
import { CairnError } from '../../src/kernel/errors.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { DnsFixture } from '../core/dns/answer/fixture.ts'
import { editsOf, Site, WRITER } from '../engine/records/site.ts'
import { sampleOf, seedCount } from '../support/long.ts'
import { SimClock } from './clock.ts'
import { SimRandom } from './random.ts'
import { SimStore } from './store.ts'

const SEEDS = Array.from({ length: seedCount(100, 10) }, (_, i) => i + 1)
const ROUNDS = 20
const NAMES = ['a.lan', 'b.lan', 'x.a.lan']
const ADDRESSES = ['10.0.0.1', '10.0.0.2']

class RecordSimulation {
  readonly clock = new SimClock()
  readonly store: SimStore
  /** The outcome of adding each value to `log.lan`, unless that outcome is unknown. */
  readonly outcomes = new Map<string, boolean>()
  readonly #random: SimRandom

  constructor(seed: number) {
    this.#random = new SimRandom(seed)
    this.store = new SimStore(this.clock, this.#random.fork('store'))
  }

  startMember(): Promise<Site> {
    const { clock, store } = this
    const link = { ...store.link(), latestRevision: () => store.latestRevision() }
    const dns = new DnsFixture({ bytes: 1 << 20 })
    // Write IDs are random, and the store ignores a repeated one.
    const rng = new SeededRng(this.#random.between(1, 2 ** 30))
    return Site.start({ clock, dns, ports: { store: link, rng } })
  }

  async work(site: Site, member: number): Promise<void> {
    const random = this.#random.fork(`member ${member}`)
    for (let round = 0; round < ROUNDS; round++) {
      const value = `10.1.${member}.${round}`
      const isAdded = await send(site, `add log.lan ${value}`)
      if (isAdded !== undefined) this.outcomes.set(value, isAdded)
      const name = random.pick(NAMES)
      const address = `${random.pick(['add', 'set'])} ${name} ${random.pick(ADDRESSES)}`
      const others = [`add ${name} log.lan`, `add ${name} DNAME other.example`, `delete ${name}`]
      if (random.coin(0.4)) await send(site, address, true)
      else await send(site, random.pick(others))
      if (random.coin(0.05)) this.store.startOver()
    }
  }

  /** Advances the time until the work is done. */
  async run(work: Promise<unknown>): Promise<void> {
    const state = { isDone: false }
    const done = work.finally(() => (state.isDone = true))
    done.catch(() => undefined)
    while (!state.isDone) {
      this.clock.step(Infinity)
      await new Promise(setImmediate)
    }
    await done
  }
}

/** Returns whether the change was stored, or undefined if that is unknown. */
async function send(site: Site, line: string, isReverse?: true): Promise<boolean | undefined> {
  try {
    await site.records.changes.change(WRITER, { edits: editsOf(line, { isReverse }) })
    return true
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    return error.code === 'timeout' ? undefined : false
  }
}

/** Returns the rules that span several entries of the store, and are broken. */
function listBrokenRules({ entries }: SimStore): readonly string[] {
  const stored = (name: string): string =>
    [...entries.values()].find(({ key }) => key.startsWith(`dns/name/${name}`))?.value ?? ''
  const contested = ADDRESSES.filter(
    (address) => NAMES.filter((name) => stored(name).includes(address)).length > 1,
  )
  const isShadowed = stored('a.lan').includes('other.example') && stored('x.a.lan') !== ''
  return isShadowed ? [...contested, 'a name below a DNAME'] : contested
}

function answersOf({ dns }: Site): readonly string[] {
  return ['log.lan', ...NAMES, '1.0.0.10.in-addr.arpa', '2.0.0.10.in-addr.arpa'].map((name) => {
    const type = name.endsWith('arpa') ? 'PTR' : 'A'
    return dns.lookup(name, type, { edns: 1_232 }).split(' ').toSorted().join(' ')
  })
}

test.each(sampleOf(SEEDS, 3))('members keep the records consistent with seed %i', async (seed) => {
  const sim = new RecordSimulation(seed)
  const { store, clock } = sim
  const first = await sim.startMember()
  const members = [first, await sim.startMember(), await sim.startMember()]
  await first.addZone('lan.', { serial: 0 })
  const broken: string[] = []
  let changes = 0
  store.onMade = (_, change) => {
    broken.push(...listBrokenRules(store))
    if (change.changes.some(({ key }) => key.startsWith('dns/name/'))) changes++
  }
  const serial = first.serialOf('lan.') ?? 0
  Object.assign(store.faults, { unavailable: 0.05, unknown: 0.05, delayMs: 30 })
  await sim.run(Promise.all(members.map((site, index) => sim.work(site, index))))
  Object.assign(store.faults, { unavailable: 0, unknown: 0, delayMs: 2 })
  await sim.run(new Promise<void>((resolve) => clock.at(clock.now() + 10_000, resolve)))

  expect(broken).toEqual([])
  const restarted = await sim.startMember()
  for (const site of members) {
    expect(answersOf(site)).toEqual(answersOf(restarted))
    expect(site.serialOf('lan.')).toBe(serial + changes)
  }
  const logged = new Set(answersOf(restarted)[0]?.split(' '))
  expect([...sim.outcomes].filter(([value, isAdded]) => logged.has(value) !== isAdded)).toEqual([])
  expect(logged.size).toBeGreaterThan(ROUNDS)
})

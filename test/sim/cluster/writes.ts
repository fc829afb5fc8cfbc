import { parseArgs } from 'node:util'
import { FORMAL } from '../../../src/core/config/state.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { publicationOf, refOf, toRead } from '../../engine/configs.ts'
import {
  checkLinearizability,
  formatViolation,
  readOperation,
  type Operation,
} from '../../support/linearizability.ts'
import { SimRandom } from '../random.ts'
import type { SimHost } from './host.ts'
import { ClusterSimulation } from './simulation.ts'

type Request = Pick<Operation, 'key' | 'condition' | 'value'>
/** `refused` guarantees that the request had no effect. */
type Result = Operation['result'] | 'refused'

export interface SeedResult {
  readonly violation: string | undefined
  readonly history: readonly Operation[]
}

const CLIENTS = 5
const REQUESTS = 240
const REQUESTS_PER_KEY = 30
const CLIENT_TIMEOUT_MS = 3_000
/** Long enough for members to start and for delayed writes to reach the store. */
const SETTLE_MS = 12_000
const REFUSALS: ReadonlySet<string> = new Set(['unavailable', 'overloaded', 'late', 'conflict'])

/** Clients that send random config writes to random members and record the results. */
class Workload {
  readonly history: Operation[] = []
  readonly #sim: ClusterSimulation
  readonly #chance: SimRandom
  /** The last acknowledged content of each key, which makes many compare-and-sets succeed. */
  readonly #acknowledged = new Map<string, string | undefined>()
  #sent = 0
  /** A logical clock, because many events share one simulated millisecond. */
  #time = 0

  constructor(sim: ClusterSimulation, chance: SimRandom) {
    this.#sim = sim
    this.#chance = chance
  }

  get isDone(): boolean {
    return this.#sent >= REQUESTS
  }

  async runClient(): Promise<void> {
    while (!this.isDone) {
      const request = this.#nextRequest()
      const start = ++this.#time
      const result = await this.#send(pickHost(this.#sim, this.#chance), request)
      if (result !== 'refused') this.history.push({ ...request, result, start, end: ++this.#time })
      if (result === 'applied') this.#acknowledged.set(request.key, request.value)
      await this.#delay(result === 'refused' ? 200 : this.#chance.between(0, 20))
    }
  }

  /** Records the content of every key. Call it when the member has caught up. */
  async readAll({ configs }: Engine): Promise<void> {
    for (const key of new Set(this.history.map((operation) => operation.key))) {
      const served = await configs.readChannel(toRead(refOf(key)), FORMAL)
      this.history.push(readOperation(key, served?.content, ++this.#time))
    }
  }

  #nextRequest(): Request {
    const key = `key-${Math.floor(this.#sent / REQUESTS_PER_KEY)}`
    const value = `v${++this.#sent}`
    return this.#chance.pick<Request>([
      { key, condition: 'always', value },
      { key, condition: 'exists', value: undefined },
      { key, condition: { value: undefined }, value },
      { key, condition: { value: this.#acknowledged.get(key) }, value },
    ])
  }

  async #send(host: SimHost, request: Request): Promise<Result> {
    const { member, boot, isStarted } = host
    if (member === undefined || !isStarted) return 'refused'
    const response = new Promise<Result>((resolve) => {
      host.whenAwake(boot, () => resolve(execute(member, request)))
    })
    const result = await Promise.race([response, this.#delay(CLIENT_TIMEOUT_MS)])
    return result === undefined || host.boot !== boot ? 'unknown' : result
  }

  #delay(ms: number): Promise<undefined> {
    return new Promise((resolve) => this.#sim.clock.after(millis(ms), () => resolve(undefined)))
  }
}

async function execute({ configs }: Engine, { key, condition, value }: Request): Promise<Result> {
  const grant = internalGrant({ action: 'write_config', config: refOf(key) }, '10.0.0.1')
  try {
    if (value === undefined) {
      return (await configs.remove(grant, FORMAL, '')) === 'removed' ? 'applied' : 'rejected'
    }
    const expectedMd5 = typeof condition === 'string' ? undefined : md5OrEmpty(condition.value)
    const outcome = await configs.publish(grant, publicationOf(value, { expectedMd5 }), '')
    return outcome === 'published' ? 'applied' : 'rejected'
  } catch (error) {
    if (!(error instanceof CairnError)) throw error
    return REFUSALS.has(error.code) ? 'refused' : 'unknown'
  }
}

function md5OrEmpty(content: string | undefined): string {
  return content === undefined ? '' : md5(content)
}

function pickHost(sim: ClusterSimulation, chance: SimRandom): SimHost {
  const [first, ...rest] = sim.hosts.values()
  if (first === undefined) throw new Error('the cluster has no members')
  return chance.pick([first, ...rest])
}

function injectFault(sim: ClusterSimulation, chance: SimRandom): void {
  const { store } = sim
  const host = pickHost(sim, chance)
  store.faults.delayMs = chance.pick([2, 20, 100])
  store.faults.unknown = chance.pick([0, 0, 0.3])
  store.setUp(chance.coin(0.9))
  if (chance.coin(0.1)) store.startOver()
  if (host.member === undefined) sim.start(host)
  else if (host.isStarted && chance.coin(0.1)) host.kill(false)
  else if (host.isAwake && chance.coin(0.2)) host.pause(chance.between(100, 5_000))
}

/** Runs three members under faults, and checks that the history of writes is linearizable. */
export async function runSeed(seed: number): Promise<SeedResult> {
  const chance = new SimRandom(seed)
  const sim = new ClusterSimulation({ size: 3, wallErrorMs: 50 }, chance)
  const run = (ms: number): Promise<void> => sim.runUntil(sim.clock.now() + ms)
  const startAll = async (): Promise<void> => {
    for (const host of sim.hosts.values()) sim.start(host)
    await run(SETTLE_MS)
  }
  await startAll()
  const workload = new Workload(sim, chance.fork('workload'))
  const clients = Array.from({ length: CLIENTS }, () => workload.runClient())
  const faults = chance.fork('faults')
  while (!workload.isDone) {
    injectFault(sim, faults)
    await run(faults.between(100, 1_000))
  }
  Object.assign(sim.store.faults, { delayMs: 2, unknown: 0 })
  sim.store.setUp(true)
  await startAll()
  const reads = [...sim.hosts.values()].flatMap(({ member }) =>
    member ? [workload.readAll(member)] : [],
  )
  await run(1_000)
  await Promise.all([...clients, ...reads])
  for (const host of sim.hosts.values()) host.kill(false)
  const [violation] = checkLinearizability(workload.history)
  return { violation: violation && formatViolation(violation), history: workload.history }
}

async function main(): Promise<number> {
  const { values } = parseArgs({ options: { seeds: { type: 'string', default: '1' } } })
  const [first = 1, last = first] = values.seeds.split('-').map(Number)
  const counts = { applied: 0, rejected: 0, unknown: 0 }
  for (let seed = first; seed <= last; seed++) {
    const { violation, history } = await runSeed(seed)
    for (const { result } of history) counts[result]++
    if (violation === undefined) continue
    console.error(`seed ${seed}:\n${violation}`)
    return 1
  }
  console.log(`seeds ${first} to ${last} are linearizable`, counts)
  return 0
}

if (import.meta.main) process.exitCode = await main()

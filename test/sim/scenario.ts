import {
  connectionId,
  DEFAULT_CLUSTER,
  parseGroupName,
  parseHost,
  parseNamespaceId,
  parsePort,
  parseServiceName,
  parseWeight,
} from '../../src/core/registry/ids.ts'
import type { ServiceRef } from '../../src/core/registry/state.ts'
import type { InstanceSpec } from '../../src/engine/naming/instance-builder.ts'
import type { InstancePatch } from '../../src/core/registry/instance.ts'
import { SimRandom } from './random.ts'
import { drawTimes, SimClient, type Knobs } from './client.ts'
import { LOST, REFUSED, HEALTHY_TARGET } from './prober.ts'
import type { StoreFaults } from './store.ts'
import { keyOf, Simulation, type SimulationSettings } from './simulation.ts'

/** Duration of client churn. A quiet phase of `QUIET_MS` follows. */
const BUSY_MS = 150_000
const QUIET_MS = 180_000
/** Idle time after which the server closes a connection. */
const FOUND_SILENT_MS = 25_000

export interface Scenario {
  readonly sim: Simulation
  readonly untilMs: number
}

type ClientSpec = { readonly ref: ServiceRef; readonly spec: InstanceSpec }

/** Everything in a run follows from its seed: the member's settings, the clients, the faults. */
export function createScenario(seed: number): Scenario {
  const random = new SimRandom(seed)
  const settings = {
    ...drawSettings(random.fork('settings')),
    store: drawFaults(random.fork('store')),
    isCalm: random.fork('is calm').coin(0.2),
  }
  const sim = new Simulation(settings, random.fork('store answers'))
  const knobs = drawKnobs(random.fork('knobs'))
  const everyone = drawClients(random.fork('clients'))
  for (const [i, who] of everyone.entries()) {
    const own = random.fork(`client ${i}`)
    new SimClient(sim, own, knobs, who).start(own.between(0, 30_000))
  }
  for (let i = random.fork('links').between(0, 3); i > 0; i--) {
    startLink(sim, random.fork(`link ${i}`), i)
  }
  startOperator(sim, random.fork('operator'), everyone)
  if (random.fork('has stalls').coin(0.7)) startStalls(sim, random.fork('stalls'), knobs)
  startRival(sim, random.fork('rival'), everyone)
  if (random.fork('has outages').coin(0.4)) startOutages(sim, random.fork('outages'))
  startFailures(sim, random.fork('failures'), everyone)
  if (random.fork('has kills').coin(0.5)) startKills(sim, random.fork('kills'))
  sim.clock.at(BUSY_MS + QUIET_MS, () => sim.mustBeUp())
  return { sim, untilMs: BUSY_MS + QUIET_MS }
}

function drawSettings(random: SimRandom): Omit<SimulationSettings, 'store' | 'isCalm'> {
  return {
    expireInstances: random.coin(0.9),
    emptyServiceMs: random.pick([60_000, 60_000, 5_000]),
    instancesPerServiceMax: random.pick([10_000, 10_000, 3]),
    servicesPerNamespaceMax: random.pick([50_000, 50_000, 4]),
  }
}

function drawFaults(random: SimRandom): StoreFaults {
  return {
    unavailable: random.pick([0, 0, 0.1]),
    unknown: random.pick([0, 0.1, 0.5]),
    delayMs: random.pick([0, 5, 50, 500]),
  }
}

function drawKnobs(random: SimRandom): Knobs {
  return {
    delayMaxMs: random.pick([0, 50, 1_000]),
    lossProbability: random.pick([0, 0, 0.3]),
    stallGapMs: random.pick([2_000, 10_000, 40_000]),
  }
}

function drawClients(random: SimRandom): readonly ClientSpec[] {
  const services = random.between(1, 12)
  const count = random.between(1, 40)
  return Array.from({ length: count }, (_, i) => ({
    ref: refOf(random.between(1, services)),
    spec: drawSpec(random, i),
  }))
}

export function refOf(n: number): ServiceRef {
  return {
    namespace: parseNamespaceId(n % 3 === 0 ? 'staging' : ''),
    group: parseGroupName(n % 4 === 0 ? 'billing' : ''),
    name: parseServiceName(`service-${n}`),
  }
}

export function drawSpec(random: SimRandom, i: number): InstanceSpec {
  return {
    kind: random.coin(0.9) ? 'ephemeral' : 'persistent',
    ip: parseHost(`10.0.${i >> 8}.${i & 255}`),
    port: parsePort('8080'),
    cluster: DEFAULT_CLUSTER,
    weight: parseWeight(random.between(0, 10)),
    enabled: random.coin(0.9),
    healthy: random.coin(0.9),
    ...drawTimes(random),
  }
}

/**
 * Starts a connection-bound client. It closes its connection or goes idle, then registers over a
 * new one, possibly before the member notices.
 */
function startLink(sim: Simulation, random: SimRandom, i: number): void {
  const spec: InstanceSpec = { ...drawSpec(random, i), kind: 'ephemeral', healthy: true }
  let lives = 0
  const begin = (): void => {
    const now = sim.clock.now()
    if (now > BUSY_MS) return
    const connection = connectionId(`${i}_${spec.ip}_${++lives}`)
    if (!sim.links.connect(connection, spec)) {
      sim.clock.at(now + 1_000, begin)
      return
    }
    const end = now + random.between(100, 60_000)
    const isSilent = random.coin(0.5)
    const foundAt = isSilent ? end + FOUND_SILENT_MS : end
    sim.clock.at(foundAt, () => {
      sim.links.end(connection, isSilent ? 'unheard' : 'disconnected')
    })
    sim.clock.at(end + random.pick([10, 2_000, 40_000, 90_000]), begin)
  }
  sim.clock.at(random.between(0, 30_000), begin)
}

/** Starts an operator who patches instances, declares and deletes services, and steps the clock. */
function startOperator(sim: Simulation, random: SimRandom, everyone: readonly ClientSpec[]): void {
  const act = (): void => {
    if (sim.clock.now() > BUSY_MS) return
    const who = everyone[random.between(0, everyone.length - 1)]
    if (who !== undefined) actOn(sim, random, who)
    sim.clock.at(sim.clock.now() + random.between(100, 10_000), act)
  }
  sim.clock.at(random.between(0, 10_000), act)
}

function actOn(sim: Simulation, random: SimRandom, { ref, spec }: ClientSpec): void {
  const what = random.pick(['patch', 'patch', 'times', 'declare', 'delete', 'wall'])
  if (what === 'patch') sim.patch(ref, keyOf(spec), drawPatch(random))
  else if (what === 'declare') sim.declareService(ref)
  else if (what === 'delete') sim.deleteService(ref)
  else if (what === 'wall') sim.clock.stepWall(random.between(-3_600_000, 3_600_000))
  else {
    // The client's heartbeats may now be too rare for the new times, so require nothing.
    const expected = sim.model.find(ref, keyOf(spec))
    if (expected !== undefined) sim.model.claim(expected, false, sim.moment())
    sim.patch(ref, keyOf(spec), drawTimes(random))
  }
}

function drawPatch(random: SimRandom): InstancePatch {
  return random.pick<InstancePatch>([
    { enabled: random.coin(0.5) },
    { healthy: random.coin(0.5) },
    { weight: parseWeight(random.between(0, 100)) },
  ])
}

function startStalls(sim: Simulation, random: SimRandom, knobs: Knobs): void {
  const stall = (): void => {
    const [min, max] = random.pick([
      [1, 600],
      [600, 5_000],
      [5_000, 60_000],
    ])
    sim.stall(random.between(min, max))
    const gap = random.between(knobs.stallGapMs, 3 * knobs.stallGapMs)
    sim.clock.at(sim.clock.now() + gap, stall)
  }
  sim.clock.at(random.between(0, 3 * knobs.stallGapMs), stall)
}

/** Makes both members change the same persistent instance at nearly the same time. */
function startRival(sim: Simulation, random: SimRandom, everyone: readonly ClientSpec[]): void {
  const persistent = everyone.filter(({ spec }) => spec.kind === 'persistent')
  const contend = (): void => {
    if (sim.clock.now() > BUSY_MS) return
    const who = persistent[random.between(0, persistent.length - 1)]
    if (who !== undefined) contendFor(sim, random, who)
    sim.clock.at(sim.clock.now() + random.between(500, 8_000), contend)
  }
  sim.clock.at(random.between(0, 10_000), contend)
}

function contendFor(sim: Simulation, random: SimRandom, { ref, spec }: ClientSpec): void {
  const key = keyOf(spec)
  const acts = [
    () => sim.patch(ref, key, drawPatch(random)),
    () => sim.rivalPatch(ref, key, drawPatch(random)),
    () => sim.register(ref, spec),
    () => sim.deregister(ref, key),
    () => sim.rivalDeregister(ref, key),
    () => sim.rivalRegister(ref, spec),
    () => sim.declareService(ref),
    () => sim.deleteService(ref),
    () => sim.store.startOver(),
    () => describe(sim, random),
  ] as const
  for (let i = random.between(2, 5); i > 0; i--) {
    sim.clock.at(sim.clock.now() + random.pick([0, 0, 3, 100]), random.pick(acts))
  }
}

function describe(sim: Simulation, random: SimRandom): void {
  const id = parseNamespaceId(random.pick(['shop', 'bar']))
  sim.describeNamespace(id, random.coin(0.3) ? undefined : random.pick(['one', 'two']))
}

/** Makes health check targets fail and recover at random. */
function startFailures(sim: Simulation, random: SimRandom, everyone: readonly ClientSpec[]): void {
  const change = (): void => {
    const who = everyone[random.between(0, everyone.length - 1)]
    const what = `${who?.spec.ip}:${who?.spec.port}`
    sim.targets.set(
      what,
      random.pick([HEALTHY_TARGET, HEALTHY_TARGET, REFUSED, LOST]),
      sim.moment(),
    )
    if (sim.clock.now() > BUSY_MS) return
    sim.clock.at(sim.clock.now() + random.between(100, 20_000), change)
  }
  sim.clock.at(random.between(0, 20_000), change)
}

/** Schedules temporary store outages. */
function startOutages(sim: Simulation, random: SimRandom): void {
  const fail = (): void => {
    if (sim.clock.now() > BUSY_MS) return
    sim.store.setUp(false)
    const upAt = sim.clock.now() + random.pick([50, 2_000, 20_000])
    sim.clock.at(upAt, () => sim.store.setUp(true))
    sim.clock.at(upAt + random.between(1_000, 60_000), fail)
  }
  sim.clock.at(random.between(0, 60_000), fail)
}

function startKills(sim: Simulation, random: SimRandom): void {
  const kill = (): void => {
    if (sim.clock.now() > BUSY_MS) return
    sim.kill(random.pick([0, 500, 10_000]))
    sim.clock.at(sim.clock.now() + random.between(100, 60_000), kill)
  }
  sim.clock.at(random.between(0, 60_000), kill)
}

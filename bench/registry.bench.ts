import { PASSED } from '../src/core/health/check.ts'
import { execFileSync } from 'node:child_process'
import { cpus } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { millis, type Millis } from '../src/kernel/brand.ts'
import {
  DEFAULT_CLUSTER,
  instanceKey,
  parseGroupName,
  parseHost,
  parseNamespaceId,
  parsePort,
  parseServiceName,
  parseWeight,
} from '../src/core/registry/ids.ts'
import { DEFAULT_LEASE_TIMES } from '../src/core/registry/lease-times.ts'
import { NO_METADATA } from '../src/core/registry/instance.ts'
import type { ServiceRef } from '../src/core/registry/state.ts'
import { createEngine, type Engine } from '../src/engine/engine.ts'
import type { InstanceSpec } from '../src/engine/naming/instance-builder.ts'
import type { EngineClock } from '../src/engine/ports.ts'
import { SimPasswords } from '../test/sim/passwords.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../test/engine/build.ts'
import { MemoryEphemeralStore } from '../test/engine/memory-ephemeral-store.ts'
import { MemoryStore } from '../test/engine/memory-store.ts'
import { SeededRng } from '../src/kernel/rng.ts'
import { toWrite } from '../test/engine/grants.ts'
import { internalGrant } from '../src/engine/auth/authorizer.ts'
import type { StoreClient } from '../src/engine/store/store-client.ts'

/**
 * Measures the cost of one change through the whole engine, with no-op ports, for registries of
 * 1,000, 10,000 and 100,000 single-instance services.
 */

const SIZES = [1_000, 10_000, 100_000]
const DRAINED_HOSTS = Number(process.env['DRAINED_HOSTS'] ?? 0)
const OPS = 20_000
/** Number of rounds. The first is a discarded warm-up; the table shows the median of the rest. */
const ROUNDS = 7
const SAMPLED_SERVICES = 1_000

interface Cost {
  readonly ns: number
  readonly bytes: number
}

/** A clock that the benchmark advances manually. */
class ManualClock implements EngineClock {
  nowMs = 0
  /** Set once the store is used, whose writes have timeouts. */
  ignoresTimers = false
  tick: () => void = () => {}
  readonly #deferred: (() => void)[] = []

  now(): Millis {
    return millis(this.nowMs)
  }

  wall(): Millis {
    return this.now()
  }

  after(delayMs: Millis, run: () => void): Disposable {
    if (delayMs > 0 && this.ignoresTimers) return { [Symbol.dispose]: () => {} }
    if (delayMs > 0) throw new Error('the registry does not use one-shot timers')
    this.#deferred.push(run)
    return { [Symbol.dispose]: () => {} }
  }

  /** Runs the work deferred to the next event-loop tick. Returns false if there was none. */
  runDeferred(): boolean {
    const due = this.#deferred.splice(0)
    for (const run of due) run()
    return due.length > 0
  }

  every(_periodMs: Millis, run: () => void): Disposable {
    this.tick = run
    return { [Symbol.dispose]: () => {} }
  }
}

interface Subject {
  readonly member: Engine
  readonly clock: ManualClock
}

async function build(services: number, drainedHosts = 0): Promise<Subject> {
  const clock = new ManualClock()
  const member = createEngine(
    {
      clock,
      zones: { isFull: false, publish: () => {}, hasNames: () => true },
      telemetry: { event: () => {}, count: () => {} },
      store: new MemoryStore(),
      copy: new MemoryEphemeralStore(),
      rng: new SeededRng(1),
      prober: { probe: () => ({ abort: () => PASSED }) },
      passwords: new SimPasswords(),
    },
    {
      limits: {
        ...DEFAULT_NAMING_LIMITS,
        namespacesMax: 1,
        servicesPerNamespaceMax: 1_000_000,
        instancesPerServiceMax: 1_000_000,
        clustersPerServiceMax: 1,
      },
      configs: DEFAULT_CONFIG_LIMITS,
      health: HEALTH,
    },
  )
  if (drainedHosts > 0) await drainHosts(member, clock, drainedHosts)
  for (let n = 0; n < services; n++) void member.naming.register(toWrite(refOf(n)), specOf(0))
  return { member, clock }
}

function refOf(n: number): ServiceRef {
  return {
    namespace: parseNamespaceId(''),
    group: parseGroupName(''),
    name: parseServiceName(`service-${n}`),
  }
}

function specOf(n: number): InstanceSpec {
  return {
    kind: 'ephemeral',
    ip: parseHost(`10.${n >> 16}.${(n >> 8) & 255}.${n & 255}`),
    port: parsePort('8080'),
    cluster: DEFAULT_CLUSTER,
    weight: parseWeight(1),
    enabled: true,
    healthy: true,
    metadata: NO_METADATA,
    times: DEFAULT_LEASE_TIMES,
  }
}

/** Returns the time and allocation per call of `run`, including the work that it defers. */
function measure(clock: ManualClock, run: (i: number) => unknown): Cost {
  const allocated = getHeapStatistics().total_allocated_bytes
  const start = process.hrtime.bigint()
  for (let i = 0; i < OPS; i++) {
    run(i)
    while (clock.runDeferred());
  }
  const ns = Number(process.hrtime.bigint() - start) / OPS
  return { ns, bytes: (getHeapStatistics().total_allocated_bytes - allocated) / OPS }
}

/** Register, update, beat and deregister instances spread evenly over all services. */
function measureRound({ member, clock }: Subject, services: number): Record<string, Cost> {
  const { naming } = member
  const stride = Math.max(1, Math.floor(services / SAMPLED_SERVICES))
  const refs = Array.from({ length: SAMPLED_SERVICES }, (_, i) => refOf((i * stride) % services))
  const specs = Array.from({ length: OPS }, (_, i) => specOf(1 + Math.floor(i / SAMPLED_SERVICES)))
  const heavier = specs.map((spec) => ({ ...spec, weight: parseWeight(2) }))
  const [ref] = refs
  const [spec] = specs
  if (ref === undefined || spec === undefined) throw new Error('nothing to measure')
  const refAt = (i: number): ServiceRef => refs[i % SAMPLED_SERVICES] ?? ref
  const specAt = (i: number): InstanceSpec => specs[i] ?? spec
  const keys = specs.map((one) => instanceKey(one.kind, one.ip, one.port, one.cluster))
  const keyAt = (i: number): (typeof keys)[number] => keys[i] ?? instanceKeyOf(spec)
  clock.nowMs += 1
  return {
    'register new': measure(clock, (i) => naming.register(toWrite(refAt(i)), specAt(i))),
    update: measure(clock, (i) => naming.register(toWrite(refAt(i)), heavier[i] ?? spec)),
    beat: measure(clock, (i) => naming.lightBeat(toWrite(refAt(i)), keyAt(i))),
    deregister: measure(clock, (i) => naming.deregister(toWrite(refAt(i)), keyAt(i))),
  }
}

function instanceKeyOf(spec: InstanceSpec): ReturnType<typeof instanceKey> {
  return instanceKey(spec.kind, spec.ip, spec.port, spec.cluster)
}

function median(costs: readonly Cost[], field: keyof Cost): number {
  const values = costs.map((cost) => cost[field]).toSorted((a, b) => a - b)
  return values[Math.floor(values.length / 2)] ?? Number.NaN
}

/** Stores a rule for each of `count` hosts, which the measured instances are not on. */
async function drainHosts(member: Engine, clock: ManualClock, count: number): Promise<void> {
  clock.ignoresTimers = true
  // Only the store starts, so that the engine is otherwise the same as without rules.
  await (member.durable as StoreClient).start()
  for (let n = 0; n < count; n++) {
    const request = { host: specOf(2 ** 20 + n).ip, keeps: true, allowsEmpty: true }
    await member.hostDrains.begin(internalGrant({ action: 'drain_hosts' }), request)
  }
}

async function measureChanges(): Promise<void> {
  console.log('| services | change | ns | changes/s | bytes allocated |\n|---|---|---|---|---|')
  for (const services of SIZES) {
    const subject = await build(services, DRAINED_HOSTS)
    const rounds = Array.from({ length: ROUNDS }, () => measureRound(subject, services)).slice(1)
    for (const name of ['register new', 'update', 'beat', 'deregister']) {
      const costs = rounds.flatMap((round) => round[name] ?? [])
      const ns = median(costs, 'ns')
      const bytes = Math.round(median(costs, 'bytes')).toLocaleString('en')
      const perSecond = Math.round(1e9 / ns).toLocaleString('en')
      console.log(
        `| ${services.toLocaleString('en')} | ${name} | ${Math.round(ns)} | ${perSecond} | ${bytes} |`,
      )
    }
  }
}

/**
 * Measures ticks with 100,000 leases: when none is due, all are renewed, all time out and all
 * expire.
 */
async function measureTicks(): Promise<void> {
  const leases = 100_000
  const { member, clock } = await build(leases)
  const calm = tickFor({ member, clock }, 10_000)
  for (let n = 0; n < leases; n++)
    member.naming.lightBeat(toWrite(refOf(n)), instanceKeyOf(specOf(0)))
  const beating = tickFor({ member, clock }, 10_000)
  tickFor({ member, clock }, 5_000)
  const silent = tickFor({ member, clock }, 10_000)
  tickFor({ member, clock }, 5_000)
  const expired = tickFor({ member, clock }, 10_000)
  console.log(
    '\n| tick at 100,000 leases | ticks | median ms | p99 ms | worst ms |\n|---|---|---|---|---|',
  )
  print('nothing due', calm)
  print('all renewed, each checked once', beating)
  print('all time out at once', silent)
  print('all expire at once', expired)
}

function tickFor({ clock }: Subject, ms: number): readonly number[] {
  const tookMs: number[] = []
  for (const until = clock.nowMs + ms; clock.nowMs < until;) {
    clock.nowMs += 100
    const start = performance.now()
    clock.tick()
    clock.runDeferred()
    tookMs.push(performance.now() - start)
  }
  return tookMs
}

function print(name: string, tookMs: readonly number[]): void {
  const sorted = tookMs.toSorted((a, b) => a - b)
  const at = (part: number): string =>
    (sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * part))] ?? 0).toFixed(2)
  console.log(`| ${name} | ${tookMs.length} | ${at(0.5)} | ${at(0.99)} | ${at(1)} |`)
}

function machine(): string {
  const commit = execFileSync('git', ['rev-parse', '--short', 'HEAD'], { encoding: 'utf8' }).trim()
  const [cpu] = cpus()
  return `${cpu?.model}, ${cpus().length} cores, Node ${process.versions.node}, commit ${commit}`
}

console.log(`${machine()}\n`)
await measureChanges()
await measureTicks()

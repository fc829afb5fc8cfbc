import { PASSED } from '../../src/core/health/check.ts'
import { parseWeight } from '../../src/core/registry/ids.ts'
import { createEngine, type Engine } from '../../src/engine/engine.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { instance, ref } from '../../test/core/registry/build.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../../test/engine/build.ts'
import { toWrite } from '../../test/engine/grants.ts'
import { MemoryEphemeralStore } from '../../test/engine/memory-ephemeral-store.ts'
import { MemoryHistory } from '../../test/engine/memory-history.ts'
import { MemoryStore } from '../../test/engine/memory-store.ts'
import { SimClock } from '../../test/sim/clock.ts'
import { SimPasswords } from '../../test/sim/passwords.ts'

const SERVICES = 10_000
const OPS = 20_000
const ROUNDS = 15

/** A history that writes nothing: that is the work of another thread. */
class NoHistory extends MemoryHistory {
  override write(): void {}
}

async function build(isWritten: boolean): Promise<Engine> {
  const member = createEngine(
    {
      clock: new SimClock(),
      zones: { isFull: false, publish: () => {}, hasNames: () => true },
      telemetry: { event: () => {}, count: () => {} },
      store: new MemoryStore(),
      copy: new MemoryEphemeralStore(),
      rng: new SeededRng(1),
      prober: { probe: () => ({ abort: () => PASSED }) },
      passwords: new SimPasswords(),
      history: isWritten ? new NoHistory(2 ** 40) : undefined,
    },
    { limits: DEFAULT_NAMING_LIMITS, configs: DEFAULT_CONFIG_LIMITS, health: HEALTH },
  )
  await member.start()
  return member
}

/** Returns the mean CPU time in µs of a registration, weight change or deregistration. */
function measure({ naming }: Engine): number {
  const services = Array.from({ length: SERVICES }, (_, n) =>
    toWrite(ref(`service-${n}`), '10.9.9.9'),
  )
  const specs = Array.from({ length: OPS }, (_, n) => instance(n))
  const heavier = specs.map((one) => ({ ...one, weight: parseWeight(2) }))
  const before = process.threadCpuUsage()
  for (const list of [specs, heavier]) {
    for (const [i, one] of list.entries()) {
      const grant = services[i % SERVICES]
      if (grant !== undefined) void naming.register(grant, one)
    }
  }
  for (const [i, { key }] of specs.entries()) {
    const grant = services[i % SERVICES]
    if (grant !== undefined) void naming.deregister(grant, key)
  }
  const { user, system } = process.threadCpuUsage(before)
  return (user + system) / (3 * OPS)
}

/** Measures the main-thread overhead of history per change. */
export async function measureCost(): Promise<void> {
  const members = [await build(false), await build(true)]
  const rounds = Array.from({ length: ROUNDS }, () => members.map(measure)).slice(5)
  const [without = 0, together = 0] = members.map((_, side) => {
    const costs = rounds.map((round) => round[side] ?? 0).toSorted((a, b) => a - b)
    return costs[Math.floor(costs.length / 2)] ?? 0
  })
  console.log(`per change: ${without.toFixed(2)} µs; with history ${together.toFixed(2)} µs`)
}

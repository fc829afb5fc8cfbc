import { expect, test } from 'vitest'
import { parseMemberName, type MemberName } from '../../../src/core/cluster/ids.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import type { Peers } from '../../../src/engine/ports.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { MINUTE, OPTIONS, ORDERS, pass, SECOND, instanceSummary } from '../bridged.ts'
import { memberAmong } from '../clustered.ts'
import { toWrite } from '../grants.ts'
import { TestRegistry } from '../remote-registry.ts'

const NAMES = ['a', 'b', 'c'].map(parseMemberName)
const OURS = ref('billing')
const STEP_MS = 100

/** Three members with one bridge, which exports a local service. */
class BridgedCluster {
  readonly #clock = new SimClock()
  readonly #listeners = new Map<MemberName, Parameters<Peers['listen']>[0]>()
  readonly members = new Map<MemberName, Engine>()
  /** One remote registry for each bridge connection that was opened. */
  readonly #others: TestRegistry[] = []
  /** How long the exported service has been missing from the remote registry. */
  lackedMs = 0
  /** Latency of a remote list request. */
  listMs = 0

  static async start(): Promise<BridgedCluster> {
    const cluster = new BridgedCluster()
    await Promise.all(NAMES.map((name) => cluster.begin(name, 0)).concat(cluster.pass(20 * SECOND)))
    cluster.lackedMs = 0
    return cluster
  }

  /** The number of connections that export the local service. */
  get exporters(): number {
    return this.#others.filter((registry) => registry.has(OURS)).length
  }

  get holder(): MemberName {
    const all = [...this.members].filter(([, { bridges }]) => !bridges.read()[0]?.holder)
    expect(all).toHaveLength(1)
    return all[0]?.[0] ?? parseMemberName('none')
  }

  async pass(ms: number): Promise<void> {
    for (let done = 0; done < ms; done += STEP_MS) {
      await pass({ clock: this.#clock }, STEP_MS)
      if (this.exporters === 0) this.lackedMs += STEP_MS
    }
  }

  /** Starts a member and opens its bridge `lateMs` after it joins. */
  async begin(self: MemberName, lateMs: number): Promise<void> {
    const { member } = memberAmong(this.#peersOf(self), this.#clock)
    this.members.set(self, member)
    await member.start()
    await member.naming.register(toWrite(OURS), instance(7, { kind: 'persistent' }))
    await this.#after(lateMs)
    member.bridges.open(() => this.#connect(), { ...OPTIONS, give: ['billing'] })
  }

  /** Stops a member gracefully and returns how long that took. */
  async stop(name: MemberName): Promise<number> {
    const began = this.#clock.now()
    await this.members.get(name)?.bridges.handOver()
    this.kill(name)
    return this.#clock.now() - began
  }

  kill(name: MemberName): void {
    this.#listeners.delete(name)
    this.members.get(name)?.[Symbol.dispose]()
    this.members.delete(name)
  }

  /** Disconnects all bridges. */
  cut(): void {
    for (const registry of this.#others) registry.cut()
  }

  /** Advances the clock by `ms` and returns the result of `work`. */
  async within<T>(ms: number, work: Promise<T>): Promise<T> {
    await this.pass(ms)
    return work
  }

  #connect(): TestRegistry {
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    other.answers = () => this.#after(this.listMs)
    this.#others.push(other)
    return other
  }

  #after(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.after(millis(ms), resolve))
  }

  #peersOf(self: MemberName): Peers {
    const others = NAMES.filter((name) => name !== self)
    return {
      self,
      others,
      members: others.map((name) => ({ name, host: '10.0.9.2', port: 7848 })),
      send: (to, message) => {
        queueMicrotask(() => this.#listeners.get(to)?.(self, message))
        return this.#listeners.has(to)
      },
      listen: (take) => {
        this.#listeners.set(self, take)
        return { [Symbol.dispose]: () => undefined }
      },
    }
  }
}

test('a stopping owner exits after its successor has exported the service', async () => {
  const cluster = await BridgedCluster.start()
  cluster.listMs = 2 * SECOND
  expect(await cluster.within(10 * SECOND, cluster.stop(cluster.holder))).toBeLessThan(6 * SECOND)
  await cluster.pass(MINUTE)
  expect([cluster.lackedMs, cluster.exporters]).toEqual([0, 1])
  for (const member of cluster.members.values()) expect(instanceSummary({ member })).toBe('1+')
})

test('a stopping owner does not wait long for a successor that exports nothing', async () => {
  const cluster = await BridgedCluster.start()
  cluster.listMs = MINUTE
  expect(await cluster.within(10 * SECOND, cluster.stop(cluster.holder))).toBeLessThan(7 * SECOND)
})

test('an owner that stops while disconnected does not wait', async () => {
  const cluster = await BridgedCluster.start()
  cluster.cut()
  cluster.listMs = MINUTE
  expect(await cluster.within(10 * SECOND, cluster.stop(cluster.holder))).toBeLessThan(2 * SECOND)
})

test('members that stop together do not wait', async () => {
  const cluster = await BridgedCluster.start()
  const times = await cluster.within(
    10 * SECOND,
    Promise.all(NAMES.map((name) => cluster.stop(name))),
  )
  expect(Math.max(...times)).toBeLessThan(2 * SECOND)
})

test('exported services are never missing during a rolling restart', async () => {
  const cluster = await BridgedCluster.start()
  const first = cluster.holder
  cluster.listMs = SECOND
  for (const name of [first, ...NAMES]) {
    await cluster.within(6 * SECOND, cluster.stop(name))
    await cluster.within(3 * SECOND, cluster.begin(name, SECOND))
  }
  await cluster.pass(20 * SECOND)
  expect([cluster.lackedMs, cluster.exporters, cluster.holder]).toEqual([0, 1, first])
})

test('a killed owner is replaced once suspect, and takes over again without a gap', async () => {
  const cluster = await BridgedCluster.start()
  const first = cluster.holder
  cluster.kill(first)
  await cluster.pass(20 * SECOND)
  expect(cluster.exporters).toBe(1)
  expect(cluster.lackedMs).toBeLessThanOrEqual(7 * SECOND)
  cluster.lackedMs = 0
  cluster.listMs = 10 * SECOND
  await cluster.within(MINUTE, cluster.begin(first, 5 * SECOND))
  expect([cluster.lackedMs, cluster.exporters, cluster.holder]).toEqual([0, 1, first])
})

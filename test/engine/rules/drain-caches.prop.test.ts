import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { DRAINING_TTL } from '../../../src/core/routing/answer-policy.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import { createEngine } from '../../../src/engine/engine.ts'
import type { ZonePublisher } from '../../../src/engine/ports.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTH, DEFAULT_NAMING_LIMITS, DEFAULT_CONFIG_LIMITS } from '../build.ts'
import { SimClock } from '../../sim/clock.ts'
import { SimPasswords } from '../../sim/passwords.ts'
import { SimProber } from '../../sim/prober.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { runCount } from '../../support/long.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'
import { toWrite } from '../grants.ts'
import { drain } from './operator.ts'

const ORDERS = ref('orders')
const GOING = instance(1, { kind: 'persistent' })
const STAYING = instance(2, { kind: 'persistent' })

/** A simulated DNS cache, with its response latency and the time of its first query. */
interface Cache {
  readonly flightMs: number
  /** Whether the cache rounds the TTL up by nearly a second. */
  readonly rounds: boolean
  readonly asksAt: number
}

const cache: fc.Arbitrary<Cache> = fc.record({
  flightMs: fc.integer({ min: 0, max: 1_000 }),
  rounds: fc.boolean(),
  asksAt: fc.integer({ min: 0, max: 60_000 }),
})

const script = fc.record({
  caches: fc.array(cache, { minLength: 1, maxLength: 8 }),
  /** The service's successive TTLs. The last one applies when the drain begins. */
  ttls: fc.array(fc.integer({ min: 0, max: 40 }), { minLength: 1, maxLength: 3 }),
  drainAt: fc.integer({ min: 0, max: 40_000 }),
})

/** Builds a member whose answers come from a real zone table, on one simulated clock. */
async function start() {
  const clock = new SimClock()
  const dns = new DnsFixture()
  const zones: ZonePublisher = {
    isFull: false,
    hasNames: (service) => dns.table.hasNames(service),
    publish(touched, snapshot) {
      for (const service of touched) dns.table.publish(service, snapshot)
      dns.table.finishRound(snapshot.revision)
    },
  }
  const telemetry = { event: () => undefined, count: () => undefined }
  const prober = new SimProber(clock)
  const disk = { store: new MemoryStore(), copy: new MemoryEphemeralStore() }
  const member = createEngine(
    {
      clock,
      zones,
      telemetry,
      ...disk,
      rng: new SeededRng(1),
      prober,
      passwords: new SimPasswords(),
    },
    { limits: DEFAULT_NAMING_LIMITS, configs: DEFAULT_CONFIG_LIMITS, health: HEALTH },
  )
  await member.start()
  return { clock, dns, member }
}

test('no cache holds a drained instance after the reported clearAt time', () => {
  return fc.assert(
    fc.property(script, async ({ caches, ttls, drainAt }) => {
      const { clock, dns, member } = await start()
      void member.naming.register(toWrite(ORDERS), GOING)
      void member.naming.register(toWrite(ORDERS), STAYING)
      const setTtl = (ttl: number): void => {
        const metadata = new Map([['dns.ttl', String(ttl)]])
        void member.naming.services.updateService(toWrite(ORDERS), {
          ...DEFAULT_SETTINGS,
          metadata,
        })
      }
      setTtl(ttls[0] ?? 0)
      for (const [i, ttl] of ttls.entries())
        clock.at((drainAt / ttls.length) * i, () => setTtl(ttl))
      let heldUntil = 0
      const query = ({ flightMs, rounds, asksAt }: Cache): void => {
        const { answers } = dns.query('_all.orders.nacos')
        const ttlMs = (answers[0]?.ttl ?? 0) * 1_000 + (rounds ? 999 : 0)
        const isHeld = answers.some(({ data }) => data === '10.0.0.1')
        const until = clock.now() + flightMs + ttlMs
        if (isHeld) heldUntil = Math.max(heldUntil, clock.wall() + flightMs + ttlMs)
        // The worst case is a cache that refetches as soon as the entry expires.
        if (isHeld)
          clock.at(Math.max(until, clock.now() + 1), () => query({ flightMs, rounds, asksAt }))
      }
      for (const resolver of caches) clock.at(resolver.asksAt, () => query(resolver))
      clock.pass(drainAt)
      const begun = await drain(member, ORDERS, GOING.key)
      expect(dns.query('orders.nacos').answers[0]?.ttl).toBeLessThanOrEqual(DRAINING_TTL)
      clock.pass(200_000)
      expect(dns.lookup('_all.orders.nacos')).toBe('10.0.0.2')
      expect(heldUntil).toBeLessThanOrEqual(begun?.clearAt ?? 0)
      member[Symbol.dispose]()
    }),
    { numRuns: runCount(200, 15) },
  )
})

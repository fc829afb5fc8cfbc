import { expect, test } from 'vitest'
import { findService } from '../../../src/core/registry/state.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { bridge } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { MINUTE, OPTIONS, pass, SECOND } from '../bridged.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemberRegistry } from './member-registry.ts'
import { preferredInstances } from '../../../src/core/routing/routed-list.ts'

const SERVICES = 5

/** Returns the last byte of each address that is served to this side's clients. */
function servedAt({ member }: EngineFixture, name: string): readonly number[] {
  const all = findService(member.registry.snapshot, ref(name))?.instances.list ?? []
  return preferredInstances(all)
    .map(({ ip }) => Number(ip.split('.')[3]))
    .toSorted((a, b) => a - b)
}

/** Health of locally registered instances, by instance number. */
type Originals = ReadonlyMap<number, boolean>

/** Returns the instances that a side's clients should receive. */
function expectedAt(own: Originals, others: Originals): readonly number[] {
  const hasHealthy = (some: Originals): boolean => [...some.values()].includes(true)
  const areOthers = hasHealthy(others) ? !hasHealthy(own) : own.size === 0
  return [...(areOthers ? others : own).keys()].toSorted((a, b) => a - b)
}

test('each of two data centres serves its own instances while one of them is healthy', async () => {
  const clock = new SimClock()
  const sides = [await build({ clock }), await build({ clock })] as const
  for (const [i, { member }] of sides.entries()) {
    const other = sides[1 - i]?.member
    const options = { ...OPTIONS, name: bridge(`to-${1 - i}`), place: 'far' as const }
    if (other !== undefined) member.bridges.open(() => new MemberRegistry(other), options)
  }
  const rng = new SeededRng(3)
  const originals = sides.map(() => {
    return Array.from({ length: SERVICES }, () => new Map<number, boolean>())
  })
  const change = async (): Promise<void> => {
    const side = Math.floor(rng.f64() * 2)
    const n = 1 + side * 100 + Math.floor(rng.f64() * 15)
    const [service, { naming } = sides[0].member] = [n % SERVICES, sides[side]?.member]
    const existing = originals[side]?.[service]
    const grant = toWrite(ref(`s${service}`))
    const sample = instance(n, { kind: 'persistent' })
    const isHealthy = existing?.get(n)
    if (isHealthy === undefined) await naming.register(grant, sample)
    else if (isHealthy) await naming.patch(grant, sample.key, { healthy: false })
    else await naming.deregister(grant, sample.key)
    if (isHealthy === false) existing?.delete(n)
    else existing?.set(n, isHealthy === undefined)
  }
  for (let round = 0; round < 40; round++) {
    for (let i = 0; i < 5; i++) {
      await change()
      await pass({ clock }, SECOND)
    }
    await pass({ clock }, MINUTE)
    for (const [i, side] of sides.entries()) {
      for (let n = 0; n < SERVICES; n++) {
        const own = originals[i]?.[n]
        const others = originals[1 - i]?.[n]
        const expected = expectedAt(own ?? new Map(), others ?? new Map())
        expect([round, i, n, servedAt(side, `s${n}`)]).toEqual([round, i, n, expected])
      }
    }
  }
})

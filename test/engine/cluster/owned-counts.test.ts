import { expect, test } from 'vitest'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { OTHER, startClustered, type ClusteredFixture } from '../clustered.ts'

const BOTH = [instance(1, { kind: 'persistent' }), instance(2, { kind: 'persistent' })]

/** Adds services with two instances each. */
function add({ member }: ClusteredFixture, from: number, to: number): void {
  for (let n = from; n < to; n++) {
    for (const after of BOTH) {
      const change = { kind: 'instance_put', ref: ref(`s${n}`), after } as const
      member.registry.commit([{ ...change, reason: 'registered' }])
    }
  }
}

/** Returns the member's reported counts and how many of the services s0, s1, … it owns. */
async function count(
  { member, clock }: ClusteredFixture,
  size: number,
): Promise<readonly unknown[]> {
  const counted = await clockDriver(clock)(
    member.cluster?.owned.read() ?? Promise.reject(new Error()),
  )
  const refs = Array.from({ length: size }, (_, n) => ref(`s${n}`))
  return [counted, refs.filter((service) => member.cluster?.membership.isOwner(service)).length]
}

test('a member counts the services that it owns, which is all of them if it is alone', async () => {
  const fixture = await startClustered()
  add(fixture, 0, 100)
  expect(await count(fixture, 100)).toEqual([{ services: 100, instances: 200 }, 100])
  const fields = { origin: OTHER, start: 1, latest: 0, members: [], heartbeats: [], decisions: [] }
  fixture.deliver({ kind: 'report', sequence: 1, ...fields })
  fixture.clock.pass(3_000)
  const [counted, services] = await count(fixture, 100)
  expect(counted).toEqual({ services, instances: 2 * Number(services) })
  expect(services).toBeGreaterThan(20)
  expect(services).toBeLessThan(80)
})

test('counting many services is cached and yields to other work', async () => {
  const fixture = await startClustered()
  add(fixture, 0, 2_500)
  const { owned } = fixture.member.cluster ?? {}
  const first = owned?.read()
  let isDone = false
  void first?.then(() => (isDone = true))
  await Promise.resolve()
  expect(isDone).toBe(false)
  expect(owned?.read()).toBe(first)
  await count(fixture, 0)
  expect(isDone).toBe(true)
  fixture.clock.pass(200)
  expect(owned?.read()).toBe(first)
  fixture.clock.pass(100)
  expect(owned?.read()).not.toBe(first)
})

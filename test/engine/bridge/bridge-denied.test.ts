import { expect, test, vi } from 'vitest'
import type { ServiceRef } from '../../../src/core/registry/state.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, REFUSED } from '../../sim/prober.ts'
import { bridged, instanceSummary, MINUTE, ORDERS, pass, SECOND } from '../bridged.ts'
import { toWrite } from '../grants.ts'

const DENIED = new CairnError('permission_denied', 'no right')
type Bridged = Awaited<ReturnType<typeof bridged>>

/** Makes the registry deny everything without closing a connection. Returns the undo. */
function deny({ other }: Bridged): () => void {
  const spies = [vi.spyOn(other, 'namespaces'), vi.spyOn(other, 'answers')]
  for (const spy of spies) spy.mockRejectedValue(DENIED)
  other.losesPushes = true
  return () => {
    for (const spy of spies) spy.mockRestore()
    other.losesPushes = false
  }
}

function disconnect({ other }: Bridged): () => void {
  other.cut()
  return () => other.mend()
}

function setInstances({ other, prober }: Bridged, service: ServiceRef, count: number): void {
  const list = Array.from({ length: count }, (_, i) => remoteInstance(i + 1))
  for (const { ip } of list) prober.targets.set(`${ip}:8080`, HEALTHY_TARGET)
  other.set(service, ...list)
}

test.each([
  ['one instance', 19, 1],
  ['too many instances to be sure', 17, 10],
])('if %s left meanwhile, a denial ends like a disconnection', async (_, remaining, minutes) => {
  for (const interrupt of [deny, disconnect]) {
    const built = await bridged()
    const count = (): number => instanceSummary(built).split('+').length - 1
    setInstances(built, ORDERS, 20)
    // A first reconnection leaves counts behind, which must not weigh in the next judgement.
    disconnect(built)()
    await pass(built, 2 * MINUTE)
    const end = interrupt(built)
    setInstances(built, ORDERS, remaining)
    await pass(built, 2 * MINUTE)
    end()
    await pass(built, minutes * MINUTE - SECOND)
    expect(count(), interrupt.name).toBe(20)
    await pass(built, 20 * SECOND)
    expect(count(), interrupt.name).toBe(remaining)
  }
})

test('a denied listing disturbs no list whose subscription still works', async () => {
  const built = await bridged()
  vi.spyOn(built.other, 'namespaces').mockRejectedValue(DENIED)
  await pass(built, 2 * MINUTE)
  built.other.set(ORDERS, remoteInstance(1))
  expect(instanceSummary(built)).toBe('1+')
  expect(built.other.asked).toBeLessThan(15)
})

test('a namespace that vanishes right after a denied listing is verified too', async () => {
  const built = await bridged()
  const { other, prober } = built
  const asked = other.asked
  const listing = vi.spyOn(other, 'namespaces').mockRejectedValue(DENIED)
  while (other.asked === asked) await pass(built, SECOND)
  listing.mockResolvedValue([])
  vi.spyOn(other, 'answers').mockRejectedValue(DENIED)
  prober.targets.set('10.0.0.1:8080', REFUSED)
  await pass(built, 70 * SECOND)
  expect(instanceSummary(built)).toBe('1- 2+')
})

test('a subscription that keeps failing without a denial ends the trust in its list', async () => {
  const built = await bridged()
  built.prober.targets.set('10.0.0.1:8080', REFUSED)
  vi.spyOn(built.other, 'answers').mockRejectedValue(new CairnError('timeout', 'no response'))
  await pass(built, 7 * MINUTE)
  expect(instanceSummary(built)).toBe('1- 2+')
})

test('an export from before a denial is withdrawn after it', async () => {
  const built = await bridged({ give: ['*'] })
  const { naming } = built.member
  const [billing, own] = [ref('billing'), instance(9, { kind: 'persistent' })]
  await naming.register(toWrite(billing), own)
  await pass(built, 10 * SECOND)
  const end = deny(built)
  await pass(built, MINUTE)
  end()
  await naming.deregister(toWrite(billing), own.key)
  await pass(built, 20 * SECOND)
  expect(built.other.has(billing)).toBe(false)
})

import { expect, test } from 'vitest'
import { findService } from '../../../src/core/registry/state.ts'
import { instance } from '../../core/registry/build.ts'
import { SimClock } from '../../sim/clock.ts'
import { OPTIONS, ORDERS, pass, SECOND } from '../bridged.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemberRegistry } from './member-registry.ts'

const OLD = instance(1, { kind: 'persistent' })
const CANARY = instance(2, { kind: 'persistent', metadata: new Map([['version', 'v2']]) })

interface Sites {
  readonly here: EngineFixture
  readonly there: EngineFixture
  /** Sets the routing here. Returns the remote instances, each as its last byte and its weight. */
  readonly route: (pairs: Readonly<Record<string, string>>) => Promise<string>
}

async function exportCanary(): Promise<Sites> {
  const clock = new SimClock()
  const [here, there] = [await build({ clock }), await build({ clock })]
  here.member.bridges.open(() => new MemberRegistry(there.member), { ...OPTIONS, give: ['*'] })
  for (const one of [OLD, CANARY]) await here.member.naming.register(toWrite(ORDERS), one)
  const route: Sites['route'] = async (pairs) => {
    const metadata = new Map(Object.entries(pairs))
    await here.member.naming.services.updateService(toWrite(ORDERS), { metadata })
    await pass({ clock }, 10 * SECOND)
    const list = findService(there.member.registry.snapshot, ORDERS)?.instances.list ?? []
    return list.map(({ ip, weight }) => `${ip.at(-1)}*${weight}`).join(' ')
  }
  return { here, there, route }
}

test('a canary is exported with its share, and no longer after its rollback', async () => {
  const { route } = await exportCanary()
  expect(await route({ 'dns.split': 'version=v2:5' })).toBe('1*9973 2*525')
  expect(await route({ 'dns.split': 'version=v2:0' })).toBe('1*9973')
  expect(await route({ 'dns.split': 'version=v2:0', 'dns.nacos_routing': 'false' })).toBe('1*1 2*1')
})

test("a split takes no traffic from the remote registry's own instances", async () => {
  const { there, route } = await exportCanary()
  await there.member.naming.register(toWrite(ORDERS), instance(3, { kind: 'persistent' }))
  expect(await route({ 'dns.split': 'version=v2:5' })).toBe('1*1 2*1 3*1')
  expect(await route({ 'dns.split': 'version=v2:0' })).toBe('1*1 3*1')
})

test('the next step of a route is exported once the first is drained from DNS', async () => {
  const { here, route } = await exportCanary()
  const rules = { 'dns.route': 'version=v2;*' }
  expect(await route(rules)).toBe('2*1')
  await here.member.naming.register(toWrite(ORDERS), {
    ...CANARY,
    metadata: new Map(CANARY.metadata).set('dns.drain', 'true'),
  })
  expect(await route(rules)).toBe('1*1')
})

test('a service whose routing has long left nothing to export is exported again', async () => {
  const { here, there, route } = await exportCanary()
  await here.member.naming.deregister(toWrite(ORDERS), OLD.key)
  expect(await route({ 'dns.split': 'version=v2:0' })).toBe('')
  // The bridge forgets idle services when the remote list of services changes.
  for (const name of ['a', 'b'])
    await there.member.naming.register(
      toWrite({ ...ORDERS, name: name as typeof ORDERS.name }),
      OLD,
    )
  await pass(here, 600 * SECOND)
  expect(await route({})).toBe('2*1')
})

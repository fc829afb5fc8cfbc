import { expect, test } from 'vitest'
import { DEFAULT_SETTINGS, findService } from '../../../src/core/registry/state.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { IS_LONG } from '../../support/long.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'

const ORDERS = ref('orders')
const ONE = instance(1)
const TWO = instance(2)
const HOUR = 3_600_000

async function setUp(): Promise<EngineFixture> {
  const built = build()
  // Wait until the stored state has loaded.
  await new Promise((resolve) => void setImmediate(resolve))
  await built.member.naming.register(toWrite(ORDERS), ONE)
  return built
}

function lost({ member }: EngineFixture): readonly string[] {
  return member.recentChanges.emptied.list().map(({ ref: { name }, last }) => `${name} ${last.ip}`)
}

const GONE = [`orders ${ONE.ip}`]

test('a service whose last instance expired is listed as lost for an hour, even if removed', async () => {
  const built = await setUp()
  const { clock, member } = built
  clock.pass(29_000)
  expect(lost(built)).toEqual([])
  clock.pass(1_200)
  expect(lost(built)).toEqual(GONE)
  const [first] = member.recentChanges.emptied.list()
  expect(clock.wall() - (first?.at ?? 0)).toBeLessThan(300)
  clock.pass(61_000)
  expect(findService(member.registry.snapshot, ORDERS)).toBeUndefined()
  expect(lost(built)).toEqual(GONE)
  clock.pass(HOUR - 62_000)
  expect(lost(built)).toEqual(GONE)
  clock.pass(1_000)
  expect(lost(built)).toEqual([])
})

test('a service is no longer lost after a new registration, even if it deregisters', async () => {
  const built = await setUp()
  const { clock, member } = built
  clock.pass(31_000)
  await member.naming.register(toWrite(ORDERS), TWO)
  await member.naming.deregister(toWrite(ORDERS), TWO.key)
  expect(lost(built)).toEqual([])
  await member.naming.register(toWrite(ORDERS), TWO)
  clock.pass(31_000)
  expect(lost(built)).toEqual([`orders ${TWO.ip}`])
  await member.naming.register(toWrite(ORDERS), ONE)
  expect(lost(built)).toEqual([])
})

test('a service is not lost while it has other instances, or after a deregistration', async () => {
  const built = await setUp()
  const { clock, member } = built
  await member.naming.register(toWrite(ORDERS), instance(2, { kind: 'persistent' }))
  await member.naming.register(toWrite(ref('pay')), ONE)
  await member.naming.deregister(toWrite(ref('pay')), ONE.key)
  clock.pass(31_000)
  expect(findService(member.registry.snapshot, ORDERS)?.instances.size).toBe(1)
  expect(lost(built)).toEqual([])
})

test('expiry of a drained instance does not mark the service as lost', async () => {
  const built = await setUp()
  await built.member.naming.drain(toWrite(ORDERS), ONE.key)
  built.clock.pass(40_000)
  expect(findService(built.member.registry.snapshot, ORDERS)?.instances.size).toBe(0)
  expect(lost(built)).toEqual([])
})

test.each([true, false])(
  'deleting the empty service clears its lost state: declared=%s',
  async (isDeclared) => {
    const built = await setUp()
    const { clock, member } = built
    if (isDeclared) await member.naming.updateService(toWrite(ORDERS), DEFAULT_SETTINGS)
    clock.pass(31_000)
    expect(lost(built)).toEqual(GONE)
    expect(await member.naming.deleteService(toWrite(ORDERS, '10.0.0.9'))).toBe('deleted')
    expect(lost(built)).toEqual([])
  },
)

test.runIf(IS_LONG)('keeps the latest 10,000 lost services', async () => {
  const built = await setUp()
  const { clock, member } = built
  for (let n = 0; n < 10_000; n++) {
    clock.pass(n % 1_000 === 0 ? 100 : 0)
    void member.naming.register(toWrite(ref(`s${n}`)), ONE)
  }
  clock.pass(32_000)
  const names = lost(built)
  expect(names.length).toBe(10_000)
  expect(names).not.toContain(GONE[0])
})

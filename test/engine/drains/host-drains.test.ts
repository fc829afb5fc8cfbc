import { INTERNAL_WRITE, type StoreClient } from '../../../src/engine/store/store-client.ts'
import { expect, test } from 'vitest'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { keysUnder } from '../../../src/core/store/write.ts'
import {
  containsScope,
  HOST_RULE_PREFIX,
  hostRuleKey,
} from '../../../src/core/registry/host-rules.ts'
import { ADDRESS_RULE_MS } from '../../../src/core/registry/override.ts'
import { parseBridgeName } from '../../../src/core/registry/ids.ts'
import { HOST_MARK } from '../../../src/core/registry/drain-marks.ts'

const ADMIN = internalGrant({ action: 'drain_hosts' })
const WEB = toWrite(ref('web'))
const FIXED = instance(1, { kind: 'persistent' })
const BEATING = instance(1)
const KEEP = { host: FIXED.ip, keeps: true, allowsEmpty: false }

function isEnabled({ member }: EngineFixture, service: string, { key }: Instance): unknown {
  return member.registry.find(ref(service), key)?.enabled
}

async function pass({ clock }: EngineFixture, ms: number): Promise<void> {
  clock.pass(ms)
  await new Promise((resolve) => setImmediate(resolve))
}

test('a rule of 0.11.0 expires, and undrains only the instances that came later', async () => {
  const built = await build()
  const { naming, hostDrains } = built.member
  await naming.register(WEB, FIXED)
  await hostDrains.begin(ADMIN, { ...KEEP, keeps: false })
  const at = built.clock.wall()
  const scopes = [{ namespace: '*', group: '*', name: '*' }]
  const rule = {
    host: KEEP.host,
    by: 'ann',
    at,
    until: at + ADDRESS_RULE_MS,
    scopes,
    addresses: [],
  }
  await (built.member.durable as StoreClient).write(INTERNAL_WRITE, () => {
    return { changes: [{ key: hostRuleKey(rule), value: JSON.stringify(rule) }], outcome: 0 }
  })
  await naming.register(toWrite(ref('later')), FIXED)
  const read = async (one: EngineFixture): Promise<unknown> => [
    isEnabled(one, 'web', FIXED),
    isEnabled(one, 'later', FIXED),
    (await one.store.read(keysUnder(HOST_RULE_PREFIX))).entries.length,
  ]
  built.clock.stepWall(ADDRESS_RULE_MS - 100_000)
  await pass(built, 61_000)
  expect(await read(built)).toEqual([false, false, 1])
  await pass(built, 61_000)
  expect(await read(built)).toEqual([false, true, 0])
  built.member[Symbol.dispose]()
  const restarted = await build({ clock: built.clock }, undefined, built.store)
  await new Promise((resolve) => setImmediate(resolve))
  await pass(restarted, 1)
  expect(await read(restarted)).toEqual([false, true, 0])
})

/** Lets days pass, with a scan of the rules before and after. */
async function passDays(built: EngineFixture, days: number): Promise<void> {
  await pass(built, 61_000)
  built.clock.stepWall(days * 86_400_000)
  await pass(built, 61_000)
}

test('a rule ends only after its address has had no instance for seven days', async () => {
  const built = await build()
  const { naming, hostDrains } = built.member
  const restartAfter = async (days: number): Promise<unknown> => {
    await naming.deregister(WEB, FIXED.key)
    await passDays(built, days)
    await naming.register(WEB, FIXED)
    await passDays(built, 30)
    return isEnabled(built, 'web', FIXED)
  }
  await naming.register(WEB, FIXED)
  await hostDrains.begin(ADMIN, KEEP)
  await passDays(built, 30)
  expect(await hostDrains.begin(ADMIN, KEEP)).toMatchObject({ isRuleChanged: false })
  expect([await restartAfter(6.9), await restartAfter(6.9)]).toEqual([false, false])
  expect(await restartAfter(7.1)).toBe(true)
})

test('an instance that registers under a rule is a problem after a day, until a person acts', async () => {
  const built = await build()
  const { naming, hostDrains, serviceFacts } = built.member
  const read = async (): Promise<unknown> => (await serviceFacts.read()).drainedNewcomers
  await naming.register(WEB, FIXED)
  await hostDrains.begin(ADMIN, KEEP)
  await passDays(built, 3)
  await naming.register(toWrite(ref('later')), FIXED)
  await passDays(built, 0.9)
  expect(await read()).toEqual([])
  await passDays(built, 0.2)
  expect(await read()).toEqual([{ host: KEEP.host, services: [ref('later')] }])
  await hostDrains.begin(ADMIN, KEEP)
  expect(await read()).toEqual([])
})

test('dns.drain takes a new instance out at once, and a known one after the TTL', async () => {
  const { naming, registry } = (await build()).member
  await naming.register(WEB, FIXED)
  await naming.services.updateService(WEB, { metadata: new Map([['dns.ttl', '10']]) })
  const metadata = new Map([['dns.drain', 'true']])
  for (const one of [BEATING, FIXED]) await naming.register(WEB, { ...one, metadata })
  const phases = [BEATING, FIXED].map(({ key }) => registry.find(ref('web'), key)?.drain?.phase)
  expect(phases).toEqual(['drained', 'leaving'])
})

test('an address that an older release has stored as kept is drained until host undrain', async () => {
  const built = await build()
  const { naming, hostDrains, overrides } = built.member
  const restart = async (): Promise<unknown> => {
    await naming.deregister(WEB, BEATING.key)
    await naming.register(WEB, BEATING)
    return isEnabled(built, 'web', BEATING)
  }
  await restart()
  // Such an address has an override that disables it and has the mark of a host's drain.
  const patch = { enabled: false, metadata: new Map([[HOST_MARK, 'true']]) }
  await overrides.set(WEB, BEATING.key, {
    scope: 'address',
    forMs: undefined,
    makePatch: () => patch,
  })
  await overrides.clear(WEB, BEATING.key)
  expect(await restart()).toBe(false)
  await hostDrains.end(ADMIN, KEEP.host)
  expect([isEnabled(built, 'web', BEATING), await restart()]).toEqual([true, true])
})

test('a drain that 0.6.0 has ended does not return', async () => {
  const built = await build()
  const { naming, hostDrains, registry } = built.member
  await naming.register(WEB, BEATING)
  await hostDrains.begin(ADMIN, { ...KEEP, keeps: false })
  // 0.6.0 keeps the unknown field when it undrains the instance, and when it then disables it.
  const after = {
    ...BEATING,
    enabled: false,
    drains: registry.find(ref('web'), BEATING.key)?.drains,
  }
  registry.commit([{ kind: 'instance_put', ref: ref('web'), after, reason: 'updated' }])
  await naming.register(WEB, BEATING)
  expect(isEnabled(built, 'web', BEATING)).toBe(true)
})

test('an application that replaces its imported instance stays drained', async () => {
  const built = await build()
  const after = { ...BEATING, copiedFrom: parseBridgeName('old') }
  built.member.registry.commit([
    { kind: 'instance_put', ref: ref('web'), after, reason: 'registered' },
  ])
  await built.member.hostDrains.begin(ADMIN, { ...KEEP, keeps: false })
  await built.member.naming.register(WEB, BEATING)
  expect(isEnabled(built, 'web', BEATING)).toBe(false)
})

test.for([false, true])(
  'an expired override keeps no service (declared meanwhile: %s)',
  async (isDeclared) => {
    const built = await build()
    const { naming, overrides } = built.member
    await naming.register(WEB, BEATING)
    await overrides.set(WEB, BEATING.key, {
      makePatch: () => ({ enabled: false }),
      scope: 'address',
      forMs: 200_000,
    })
    if (isDeclared) await naming.services.updateService(WEB, {})
    await pass(built, 190_000)
    expect(naming.find(WEB)?.settings.overrides).toHaveLength(1)
    await pass(built, 20_000)
    expect(naming.find(WEB)?.settings.overrides).toBeUndefined()
    expect(naming.find(WEB) !== undefined).toBe(isDeclared)
  },
)

test.for([
  [{ name: 'web*' }, { name: 'web-*' }, true],
  [{ name: 'web-*' }, { name: 'web*' }, false],
  [{ except: ['prod'] }, { namespace: 'prod' }, false],
  [{ except: ['prod'] }, {}, false],
  [{ except: ['prod'] }, { except: ['prod'] }, true],
] as const)('the scope %j contains %j: %s', ([outer, inner, expected]) => {
  const all = { namespace: '*', group: '*', name: '*' }
  expect(containsScope([{ ...all, ...outer }], { ...all, ...inner })).toBe(expected)
})

import { expect, test, vi } from 'vitest'
import type { StoreClient } from '../../../src/engine/store/store-client.ts'
import { FormerForms } from '../../../src/engine/rules/former-forms.ts'
import { parseHost } from '../../../src/core/registry/ids.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { containsScope } from '../../../src/core/registry/rules/scopes.ts'
import { parseBridgeName } from '../../../src/core/registry/ids.ts'
import { drain, OWN } from './operator.ts'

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

test('the rules of many vacant hosts share their writes, and an occupied host keeps its rule', async () => {
  const built = await build()
  const { naming, hostDrains, rules, durable } = built.member
  await naming.register(WEB, FIXED)
  await hostDrains.begin(ADMIN, KEEP)
  for (let i = 0; i < 120; i++)
    await hostDrains.begin(ADMIN, { ...KEEP, host: parseHost(`10.9.0.${i}`), allowsEmpty: true })
  const before = durable.appliedRevision
  await passDays(built, 1)
  expect(durable.appliedRevision - before).toBe(5)
  expect(rules.list(ADMIN)).toHaveLength(121)
  await passDays(built, 7.1)
  expect(rules.list(ADMIN).map(({ subject }) => subject.host)).toEqual([KEEP.host])
})

test('of the hosts in one write, only the occupied one ends its vacancy', async () => {
  const built = await build()
  const { naming, hostDrains, rules } = built.member
  await hostDrains.begin(ADMIN, { ...KEEP, allowsEmpty: true })
  await passDays(built, 1)
  await naming.register(WEB, FIXED)
  await hostDrains.begin(ADMIN, { ...KEEP, host: parseHost('10.9.0.1'), allowsEmpty: true })
  await pass(built, 61_000)
  const vacant = rules.list(ADMIN).filter(({ rule }) => rule.vacantSince !== undefined)
  expect(vacant.map(({ subject }) => subject.host)).toEqual(['10.9.0.1'])
})

test('beside an older member, a review does not write back a rule that has just ended', async () => {
  const built = await build()
  const { hostDrains, rules } = built.member
  const durable = built.member.durable as StoreClient
  const last = { host: '10.9.0.2' }
  for (const host of ['10.9.0.1', last.host])
    await hostDrains.begin(ADMIN, { ...KEEP, host: parseHost(host), allowsEmpty: true })
  using _older = vi.spyOn(FormerForms.prototype, 'hasOlderMember', 'get').mockReturnValue(true)
  const write = durable.write.bind(durable)
  vi.spyOn(durable, 'write').mockImplementationOnce(async (context, decide) => {
    const outcome = await write(context, decide)
    await rules.edit(context, [last], () => [])
    return outcome
  })
  await passDays(built, 0)
  expect(rules.list(ADMIN).map(({ subject }) => subject.host)).toEqual(['10.9.0.1'])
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

test('the drain of an instance ends once its address has had no instance for an hour', async () => {
  const built = await build()
  const { naming } = built.member
  const restartAfter = async (minutes: number): Promise<unknown> => {
    await naming.deregister(WEB, FIXED.key)
    await passDays(built, minutes / 1_440)
    await naming.register(WEB, FIXED)
    await passDays(built, 30)
    return isEnabled(built, 'web', FIXED)
  }
  await naming.register(WEB, FIXED)
  await drain(built.member, ref('web'), FIXED.key, { coversNacos: true })
  expect([await restartAfter(55), await restartAfter(55)]).toEqual([false, false])
  expect(await restartAfter(62)).toBe(true)
})

test('a host stays drained until each of its owners has ended its drain, or one forces it', async () => {
  const built = await build()
  const { naming, hostDrains } = built.member
  await naming.register(WEB, BEATING)
  for (const label of [undefined, 'ci', 'backup']) await hostDrains.begin(ADMIN, { ...KEEP, label })
  const { remaining = [] } = await hostDrains.end(ADMIN, KEEP.host, { ...OWN, label: 'ci' })
  expect(remaining.map(({ label }) => label)).toEqual([undefined, 'backup'])
  await hostDrains.end(ADMIN, KEEP.host, OWN)
  expect(isEnabled(built, 'web', BEATING)).toBe(false)
  await hostDrains.end(ADMIN, KEEP.host, { isForced: true })
  expect(isEnabled(built, 'web', BEATING)).toBe(true)
})

test.for([
  ['before the drain', []],
  ['during the drain', [{ ref: ref('dead') }]],
] as const)('an instance that died %s is awaited: %j', async ([when, awaited]) => {
  const { naming, hostDrains } = (await build()).member
  const dies = () => naming.register(toWrite(ref('dead')), { ...BEATING, healthy: false })
  await naming.register(toWrite(ref('dead')), BEATING)
  if (when === 'before the drain') await dies()
  await hostDrains.begin(ADMIN, KEEP)
  await dies()
  await hostDrains.begin(ADMIN, KEEP)
  expect(await hostDrains.endIfReady(ADMIN, KEEP.host, OWN)).toMatchObject({ awaited })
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

import { expect, test } from 'vitest'
import { OPEN } from '../../../src/core/distro/record.ts'
import { parseWeight } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import { describeDrains } from '../../../src/core/registry/rules/apply-rules.ts'
import { instanceRecordKey, serviceRecordKey } from '../../../src/core/registry/storage-format.ts'
import type { EntryChange } from '../../../src/core/store/write.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import type { Engine } from '../../../src/engine/engine.ts'
import { INTERNAL_WRITE, type StoreClient } from '../../../src/engine/store/store-client.ts'
import { instance, ref } from '../../core/registry/build.ts'
import type { SimClock } from '../../sim/clock.ts'
import { clockDriver } from '../../contracts/clock-driver.ts'
import { build } from '../build.ts'
import { ofKind, OTHER, startClustered } from '../clustered.ts'
import { toWrite } from '../grants.ts'
import { drain, OWN, undrain } from './operator.ts'

const WEB = ref('web')
const ADMIN = internalGrant({ action: 'drain_hosts' })
const FIXED = instance(1, { kind: 'persistent' })
const BEATING = instance(1)
const HOST = { host: FIXED.ip, keeps: true, allowsEmpty: false }
const WEEK_MS = 7 * 86_400_000

async function pass(clock: SimClock, ms: number): Promise<void> {
  clock.pass(ms)
  await new Promise((resolve) => setImmediate(resolve))
}

async function store(member: Engine, ...changes: readonly EntryChange[]): Promise<void> {
  await (member.durable as StoreClient).write(INTERNAL_WRITE, () => ({ changes, outcome: 0 }))
}

async function listStored(member: Engine, prefix: string): Promise<readonly string[]> {
  const entries = await (member.durable as StoreClient).list(prefix)
  return entries.map(({ value }) => value)
}

function drainsAt(member: Engine, { key }: Instance): string | undefined {
  const found = member.registry.find(WEB, key)
  return found && describeDrains(found)
}

async function restart(member: Engine, clock: SimClock, one: Instance): Promise<void> {
  await member.naming.deregister(toWrite(WEB), one.key)
  clock.pass(1)
  await member.naming.register(toWrite(WEB), one)
}

/** An instance that 0.12.0 has drained from DNS and Nacos clients, with the label `ci`. */
const DRAINED_RECORD = JSON.stringify({
  weight: 1,
  enabled: false,
  healthy: true,
  metadata: [['instance-drain', 'ci']],
  since: 5,
  drain: { by: 'operator', owner: 'ci', phase: 'drained', outAt: 5, clearAt: 8 },
})

test('a stored drain holds at once, becomes a rule, and ends by an undrain without a label', async () => {
  const { member, clock } = await build()
  await store(member, { key: instanceRecordKey(WEB, FIXED.key), value: DRAINED_RECORD })
  expect(member.registry.find(WEB, FIXED.key)).toMatchObject({
    enabled: false,
    metadata: new Map(),
  })
  await pass(clock, 1_000)
  expect(member.registry.find(WEB, FIXED.key)?.former).toBeUndefined()
  await restart(member, clock, FIXED)
  expect(await undrain(member, WEB, FIXED.key, 'other')).toBe(false)
  expect(drainsAt(member, FIXED)).toBe('instance')
  expect(await undrain(member, WEB, FIXED.key)).toBe(true)
  await pass(clock, 5_000)
  expect([drainsAt(member, FIXED), await listStored(member, 'decision/')]).toEqual(['', []])
})

test('an undrain before the conversion is not undone by it', async () => {
  const { member, clock } = await build()
  await store(member, { key: instanceRecordKey(WEB, FIXED.key), value: DRAINED_RECORD })
  await undrain(member, WEB, FIXED.key, 'ci')
  await pass(clock, 5_000)
  expect(member.registry.find(WEB, FIXED.key)?.enabled).toBe(true)
})

test('a host rule of 0.11.0 keeps its end', async () => {
  const { member, clock } = await build()
  const at = clock.wall()
  const scopes = [{ namespace: '*', group: '*', name: '*' }]
  const rule = { host: FIXED.ip, by: 'ann', at, until: at + WEEK_MS, scopes, addresses: [] }
  await store(member, { key: `host-drain/${FIXED.ip}/ann`, value: JSON.stringify(rule) })
  await member.naming.register(toWrite(WEB), FIXED)
  await pass(clock, 1_000)
  clock.stepWall(WEEK_MS - 100_000)
  await pass(clock, 61_000)
  expect(drainsAt(member, FIXED)).toBe('host')
  await pass(clock, 61_000)
  expect(drainsAt(member, FIXED)).toBe('')
  expect([
    ...(await listStored(member, 'decision/')),
    ...(await listStored(member, 'host-drain/')),
  ]).toEqual([])
})

test('an address that 0.6.0 has kept is drained until host undrain, and keeps no service', async () => {
  const { member, clock } = await build()
  const until = clock.wall() + WEEK_MS
  const ends = ['enabled', 'metadata.host-drain'].map((field) => [field, until])
  const set = { enabled: false, metadata: [['host-drain', 'true']] }
  const overrides = [{ key: BEATING.key, by: 'ann', at: clock.wall(), until, ends, set }]
  const settings = { protectThreshold: 0, metadata: [], selector: '{"type":"none"}' }
  const value = JSON.stringify({ ...settings, overrides, isImplicit: true })
  await store(member, { key: serviceRecordKey(WEB), value })
  for (const _stage of ['before', 'after']) {
    await restart(member, clock, BEATING)
    expect(drainsAt(member, BEATING)).toBe('host')
    await pass(clock, 1_000)
  }
  expect((await listStored(member, 'service/')).join()).not.toContain('overrides')
  await member.hostDrains.end(ADMIN, HOST.host, OWN)
  await restart(member, clock, BEATING)
  expect(drainsAt(member, BEATING)).toBe('')
})

test('the records that 0.12.0 would read have a copy of each drain, which is no second drain', async () => {
  const built = await build()
  const { member } = built
  await member.naming.register(toWrite(WEB), FIXED)
  await member.hostDrains.begin(ADMIN, HOST)
  expect(await listStored(member, 'instance/')).toEqual([
    expect.stringContaining('"enabled":false'),
  ])
  expect(await listStored(member, 'host-drain/')).toHaveLength(1)
  member[Symbol.dispose]()
  const { member: restarted } = await build({ clock: built.clock }, undefined, built.store)
  expect(restarted.rules.list(ADMIN)).toHaveLength(1)
  await clockDriver(built.clock)(restarted.hostDrains.end(ADMIN, HOST.host, OWN))
  expect(await listStored(restarted, 'instance/')).toEqual([
    expect.stringContaining('"enabled":true'),
  ])
  expect(await listStored(restarted, 'host-drain/')).toEqual([])
})

/** Starts a member whose peer runs 0.12.0, until `upgrade` is called. */
async function startMixed() {
  let level = 9
  const features = { others: [OTHER], isConnected: () => true, featureLevelOf: () => level }
  const built = await startClustered({ features })
  built.answer('applied-revision', '1000')
  await built.member.naming.register(toWrite(WEB), BEATING)
  const lastSent = () => {
    built.clock.pass(100)
    return ofKind(built.sent, 'records').at(-1)?.records[0]
  }
  const upgrade = async (): Promise<void> => {
    level = 10
    for (let tenth = 0; tenth < 30; tenth++) await pass(built.clock, 100)
  }
  return { ...built, lastSent, upgrade }
}

test('beside a member of 0.12.0, decisions travel in its forms, and become rules afterwards', async () => {
  const { member, clock, lastSent, upgrade } = await startMixed()
  await drain(member, WEB, BEATING.key, { label: 'unit', coversNacos: true })
  await member.hostDrains.begin(ADMIN, HOST)
  await member.overrides.set(toWrite(WEB), [BEATING.key], {
    makePatch: () => ({ weight: parseWeight(7) }),
  })
  const sent = lastSent()
  expect(sent?.decisions).toEqual({ all: expect.any(Number) })
  expect(JSON.parse(sent?.value ?? '')).toMatchObject({
    weight: 7,
    enabled: false,
    drains: { host: {}, nacos: { owner: 'unit' } },
  })
  expect(sent?.value).not.toContain('copiedAt')
  expect(await listStored(member, 'decision/')).toEqual([])
  await member.hostDrains.end(ADMIN, HOST.host, OWN)
  expect([drainsAt(member, BEATING), await listStored(member, 'host-drain/')]).toEqual([
    'instance',
    [],
  ])
  await upgrade()
  await restart(member, clock, BEATING)
  expect(drainsAt(member, BEATING)).toBe('instance')
  member[Symbol.dispose]()
})

test('beside a member of 0.12.0, what its forms cannot hold is refused', async () => {
  const { member } = await startMixed()
  const refusal = 'member b runs an older version of Cairn (upgrade it first)'
  await expect(member.hostDrains.begin(ADMIN, { ...HOST, label: 'ci' })).rejects.toThrow(refusal)
  const request = { makePatch: () => ({ enabled: false }), isForAddress: true } as const
  await expect(member.overrides.set(toWrite(WEB), [BEATING.key], request)).rejects.toThrow(refusal)
  expect(member.registry.find(WEB, BEATING.key)?.enabled).toBe(true)
  member[Symbol.dispose]()
})

test('a later registration on a member that has missed a drain does not end that drain', async () => {
  const { member, deliver, lastSent } = await startMixed()
  const plain = lastSent()
  await drain(member, WEB, BEATING.key, { coversNacos: true })
  if (plain === undefined) throw new Error('nothing was sent')
  const value = JSON.stringify({ ...JSON.parse(plain.value), weight: 5 })
  const later = { ...plain, stage: OPEN, at: plain.at + 60_000, by: OTHER, value } as const
  deliver({ kind: 'records', records: [later] })
  expect(member.registry.find(WEB, BEATING.key)).toMatchObject({ weight: 5, enabled: false })
  expect(lastSent()?.at).toBe(later.at + 1)
  member[Symbol.dispose]()
})

test('old forms are not converted while a peer has other ones', async () => {
  const { member, answer, upgrade } = await startMixed()
  await drain(member, WEB, BEATING.key, { coversNacos: true })
  answer('former-forms', 'another digest')
  for (let round = 0; round < 3; round++) await upgrade()
  expect(await listStored(member, 'decision/')).toEqual([])
  expect(member.registry.find(WEB, BEATING.key)?.enabled).toBe(false)
  member[Symbol.dispose]()
})

test('an old form is removed only once every peer that replies has its rule', async () => {
  const { member, answer, upgrade } = await startMixed()
  await drain(member, WEB, BEATING.key, { coversNacos: true })
  answer('applied-revision', '0')
  await upgrade()
  expect(await listStored(member, 'decision/')).toHaveLength(1)
  expect(member.registry.find(WEB, BEATING.key)?.former).toHaveLength(1)
  answer('applied-revision', '1000')
  await upgrade()
  expect(member.registry.find(WEB, BEATING.key)).toMatchObject({
    former: undefined,
    enabled: false,
  })
  member[Symbol.dispose]()
})

test.for([
  ['has never joined', undefined],
  ['has gone back to 0.12.0', 9],
] as const)(
  'the drain of a stopped application stays beside a member that %s',
  async ([, later]) => {
    let level: number | undefined = 10
    const features = { others: [OTHER], isConnected: () => true, featureLevelOf: () => level }
    const { member, clock } = await startClustered({ features })
    await member.naming.register(toWrite(WEB), BEATING)
    await drain(member, WEB, BEATING.key, { label: 'ops', coversNacos: true })
    await member.naming.deregister(toWrite(WEB), BEATING.key)
    level = later
    await pass(clock, 61_000)
    expect(member.rules.list(ADMIN)).toMatchObject([
      { rule: { label: 'ops', vacantSince: expect.any(Number) } },
    ])
    member[Symbol.dispose]()
  },
)

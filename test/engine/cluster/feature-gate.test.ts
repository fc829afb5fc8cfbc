import { expect, test } from 'vitest'
import { parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { parseRight } from '../../../src/core/auth/permissions.ts'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { FEATURE_LEVEL, LEVELS } from '../../../src/core/registry/features.ts'
import { DEFAULT_CLUSTER, parseNamespaceId } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryStore } from '../memory-store.ts'

const DB = toWrite(ref('db'))
const OLDER = 'member b runs an older version'

/** The state of the only other member. */
interface Peer {
  level: number | undefined
  isUp: boolean
}

async function start(peer: Peer, store = new MemoryStore()): Promise<EngineFixture> {
  const features = {
    others: [parseMemberName('b')],
    isConnected: () => peer.isUp,
    featureLevelOf: () => peer.level,
  }
  const built = build({ features }, undefined, store)
  await built.member.naming.register(DB, instance(1, { kind: 'persistent' }))
  built.member.featureGate?.start()
  return built
}

async function setMetadata({ member }: EngineFixture, pairs: object): Promise<unknown> {
  return await member.naming.updateService(DB, { metadata: new Map(Object.entries(pairs)) })
}

async function setCheck({ member }: EngineFixture, check: object, isOwn = true): Promise<unknown> {
  const cluster = isOwn ? DEFAULT_CLUSTER : undefined
  return await member.naming.setCheck(DB, { cluster, input: parseCheck(check), isDryRun: true })
}

test('settings that an older member ignores are rejected', async () => {
  const built = await start({ level: 0, isUp: true })
  for (const key of ['route', 'name.a', 'split', 'fail_open', 'cname', 'ipv6']) {
    await expect(setMetadata(built, { [`dns.${key}`]: 'true' })).rejects.toThrow(OLDER)
  }
  await expect(setCheck(built, { type: 'redis' })).rejects.toThrow(OLDER)
  await expect(setCheck(built, { type: 'tcp', rise: 1 })).rejects.toThrow(OLDER)
  await expect(setCheck(built, { type: 'http', status: '2xx' })).rejects.toThrow(OLDER)
  await expect(setCheck(built, { type: 'tcp' }, false)).rejects.toThrow(OLDER)
  const standby = instance(2, { metadata: new Map([['dns.standby', 'true']]) })
  expect(() => built.member.naming.register(DB, standby)).toThrow(OLDER)
  const times = { at: millis(0), until: millis(1), ends: [] }
  const rule = { key: standby.key, by: '', ...times, set: { metadata: [...standby.metadata] } }
  expect(() =>
    built.member.naming.updateSettings(DB, (before) => ({ ...before, overrides: [rule] })),
  ).toThrow(OLDER)
  expect(await setCheck(built, { type: 'http', port: 81 })).toMatchObject({ isChanged: true })
})

test('a DNS alias waits until every member resolves it', async () => {
  const peer: Peer = { level: LEVELS.V0_3, isUp: true }
  const { namespaces } = (await start(peer)).member
  const admin = internalGrant({ action: 'admin' })
  const id = parseNamespaceId('7f3c')
  await namespaces.create(admin, { id, name: 'Production', description: '' })
  const setAlias = async () => await namespaces.setAlias(admin, id, 'prod', () => undefined)
  await expect(setAlias()).rejects.toThrow(OLDER)
  peer.level = LEVELS.V0_4
  expect(await setAlias()).toBe('updated')
})

test('a member of 0.3.0 blocks only the features of later releases', async () => {
  const built = await start({ level: LEVELS.V0_3, isUp: true })
  expect(await setMetadata(built, { 'dns.route': 'a=b' })).toBe('updated')
  expect(await setCheck(built, { type: 'redis' }, false)).toMatchObject({ isChanged: true })
  for (const check of [
    { type: 'patroni' },
    { type: 'mysql', max_lag: '5s' },
    { type: 'grpc', authority: 'a.test' },
  ]) {
    await expect(setCheck(built, check)).rejects.toThrow(OLDER)
    await expect(setCheck(built, check, false)).rejects.toThrow(OLDER)
  }
  const gate = built.member.featureGate
  expect([gate?.supports(LEVELS.V0_3), gate?.supports(LEVELS.V0_4)]).toEqual([true, false])
  expect(() => gate?.checkOperation('do this', LEVELS.V0_4)).toThrow(OLDER)
})

test('existing settings can be kept and removed while a member is older', async () => {
  const peer: Peer = { level: FEATURE_LEVEL, isUp: true }
  const built = await start(peer)
  await setMetadata(built, { 'dns.route': 'a=b' })
  peer.level = 0
  expect(await setMetadata(built, { 'dns.route': 'a=b', 'dns.ttl': '5s' })).toBe('updated')
  await expect(setMetadata(built, { 'dns.route': 'a=c' })).rejects.toThrow(OLDER)
  expect(await setMetadata(built, {})).toBe('updated')
})

test.each([
  [[], 'member b is unreachable and may run an older version'],
  [[0], OLDER],
  [[FEATURE_LEVEL, 0], OLDER],
  [[0, FEATURE_LEVEL], 'updated'],
])('after a restart, a member that is down is judged by the last of %j', async (levels, text) => {
  const peer: Peer = { level: undefined, isUp: true }
  const first = await start(peer)
  for (const level of levels) {
    peer.level = level
    first.clock.pass(1_000)
    // Writes complete in order, so the level is stored after this one.
    await setMetadata(first, { seen: `${level}` })
  }
  first.member[Symbol.dispose]()
  const second = await start({ level: undefined, isUp: false }, first.store)
  expect(await setMetadata(second, { 'dns.route': 'a=b' }).catch(String)).toContain(text)
})

test('user and role names outside ASCII are rejected while a member is older', async () => {
  const peer: Peer = { level: FEATURE_LEVEL, isUp: true }
  const { accountAdmin: admin } = (await start(peer)).member
  const grant = internalGrant({ action: 'admin' })
  const [bob, zhang, dev] = [
    parseAccountName('bob'),
    parseAccountName('张三'),
    parseRoleName('开发'),
  ]
  const account = { password: undefined, roles: [], isAdmin: false }
  await admin.create(grant, { ...account, name: zhang })
  peer.level = 0
  const li = { ...account, name: parseAccountName('李四') }
  await expect(admin.create(grant, li)).rejects.toThrow(OLDER)
  await expect(admin.create(grant, { ...account, name: bob, roles: [dev] })).rejects.toThrow(OLDER)
  expect(await admin.create(grant, { ...account, name: bob })).toBe('done')
  expect(() => admin.assignRole(grant, bob, dev)).toThrow(OLDER)
  expect(() => admin.addPermission(grant, dev, parseRight('*', 'r'))).toThrow(OLDER)
  expect(() => admin.setAdmin(grant, zhang, true)).toThrow(OLDER)
  expect(await admin.remove(grant, zhang)).toBe('done')
})

import { expect, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import {
  FEATURE_LEVEL,
  LEVELS,
  PREVIOUS_LEVEL,
  type FeatureLevel,
} from '../../../src/core/registry/features.ts'
import { DEFAULT_CLUSTER } from '../../../src/core/registry/ids.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryStore } from '../memory-store.ts'

const DB = toWrite(ref('db'))
const OLDER = 'member b runs an older version'

/** The state of the only other member. */
/** The level of a feature that the previous release lacks. */
const NEXT_LEVEL = (PREVIOUS_LEVEL + 1) as FeatureLevel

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
  const built = await build({ features }, undefined, store)
  await built.member.naming.register(DB, instance(1, { kind: 'persistent' }))
  built.member.featureGate?.start()
  return built
}

async function setMetadata({ member }: EngineFixture, pairs: object): Promise<unknown> {
  return await member.naming.services.updateService(DB, {
    metadata: new Map(Object.entries(pairs)),
  })
}

async function setCheck({ member }: EngineFixture, check: object, isOwn = true): Promise<unknown> {
  const cluster = isOwn ? DEFAULT_CLUSTER : undefined
  return await member.naming.services.setCheck(DB, {
    cluster,
    input: parseCheck(check),
    isDryRun: true,
  })
}

test('settings that an older member ignores are rejected', async () => {
  const built = await start({ level: 0, isUp: true })
  for (const key of ['route', 'split', 'fail_open', 'cname', 'ipv6']) {
    await expect(setMetadata(built, { [`dns.${key}`]: 'true' })).rejects.toThrow(OLDER)
  }
  await expect(setCheck(built, { type: 'redis' })).rejects.toThrow(OLDER)
  await expect(setCheck(built, { type: 'tcp', rise: 1 })).rejects.toThrow(OLDER)
  await expect(setCheck(built, { type: 'http', status: '2xx' })).rejects.toThrow(OLDER)
  expect(await setCheck(built, { type: 'http', port: 81 })).toMatchObject({ isChanged: true })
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
  expect(() => gate?.checkOperation('do this', LEVELS.V0_3)).not.toThrow()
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
  [[NEXT_LEVEL, PREVIOUS_LEVEL], OLDER],
  [[0, NEXT_LEVEL], undefined],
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
  const check = () => second.member.featureGate?.checkOperation('do this', NEXT_LEVEL)
  if (text === undefined) expect(check).not.toThrow()
  else expect(check).toThrow(text)
  // No older release than the previous one can return.
  expect(await setMetadata(second, { 'dns.fail_open': 'true' })).toBe('updated')
})

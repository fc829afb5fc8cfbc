import { expect, onTestFinished, test } from 'vitest'
import { parseMemberName } from '../../../src/core/cluster/ids.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import { CHECK_OPTIONS } from '../../../src/core/registry/checkers/check-options.ts'
import { checkTypeOf } from '../../../src/core/registry/checkers/check-types.ts'
import { PREVIOUS_LEVEL, type Gated } from '../../../src/core/registry/features.ts'
import { DEFAULT_CLUSTER } from '../../../src/core/registry/ids.ts'
import { STORED_POLICY_KEYS } from '../../../src/core/registry/policy-keys.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { build, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryStore } from '../memory-store.ts'

const DB = toWrite(ref('db'))
const OLDER = 'member b runs an older version'

/** The level of a feature that the previous release lacks. */
const NEXT_LEVEL = PREVIOUS_LEVEL + 1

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

/** Treats a row as one that the previous release lacks, until the test ends. */
function makeNew(row: Gated | undefined): void {
  Object.assign(row ?? {}, { since: NEXT_LEVEL })
  onTestFinished(() => void Reflect.deleteProperty(row ?? {}, 'since'))
}

test('a member of the previous release blocks only the settings that it lacks', async () => {
  const built = await start({ level: PREVIOUS_LEVEL, isUp: true })
  makeNew(STORED_POLICY_KEYS.get('dns.cname'))
  makeNew(checkTypeOf('PATRONI'))
  makeNew(CHECK_OPTIONS.max_lag)
  await expect(setMetadata(built, { 'dns.cname': 'true' })).rejects.toThrow(OLDER)
  for (const check of [{ type: 'patroni' }, { type: 'mysql', max_lag: '5s' }]) {
    await expect(setCheck(built, check)).rejects.toThrow(OLDER)
    await expect(setCheck(built, check, false)).rejects.toThrow(OLDER)
  }
  expect(await setMetadata(built, { 'dns.route': 'a=b' })).toBe('updated')
  expect(await setCheck(built, { type: 'mysql' })).toMatchObject({ isChanged: true })
})

test('existing settings can be kept and removed while a member is older', async () => {
  makeNew(STORED_POLICY_KEYS.get('dns.route'))
  const peer: Peer = { level: NEXT_LEVEL, isUp: true }
  const built = await start(peer)
  await setMetadata(built, { 'dns.route': 'a=b' })
  peer.level = PREVIOUS_LEVEL
  expect(await setMetadata(built, { 'dns.route': 'a=b', 'dns.ttl': '5s' })).toBe('updated')
  await expect(setMetadata(built, { 'dns.route': 'a=c' })).rejects.toThrow(OLDER)
  expect(await setMetadata(built, {})).toBe('updated')
})

test.each([
  [[], 'member b is unreachable and may run an older version'],
  [[PREVIOUS_LEVEL], OLDER],
  [[NEXT_LEVEL, PREVIOUS_LEVEL], OLDER],
  [[PREVIOUS_LEVEL, NEXT_LEVEL], undefined],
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
  expect(() => second.member.featureGate?.checkOperation('do this', PREVIOUS_LEVEL)).not.toThrow()
})

test("a member of the previous release blocks a persistent instance's check port", async () => {
  const peer = { level: PREVIOUS_LEVEL, isUp: true }
  const { naming } = (await start(peer)).member
  const metadata = new Map([['health.port', '9002']])
  const register = async (kind: 'persistent' | 'ephemeral'): Promise<unknown> =>
    await naming.register(DB, instance(2, { kind, metadata }))
  await expect(register('persistent')).rejects.toThrow(OLDER)
  await register('ephemeral')
  peer.level = NEXT_LEVEL
  await register('persistent')
})

import { expect, test } from 'vitest'
import { chooseCandidates } from '../../../src/core/routing/candidates.ts'
import { parseCheck } from '../../../src/core/registry/checkers/check-json.ts'
import {
  encodeInstanceRecord,
  readInstanceRecord,
} from '../../../src/core/registry/storage-format.ts'
import { isReportedHealthy } from '../../../src/core/registry/select.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HEALTHY_TARGET, REFUSED } from '../../sim/prober.ts'
import { build, find, type EngineFixture } from '../build.ts'
import { toWrite } from '../grants.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { pass } from '../bridged.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { MemoryStore } from '../memory-store.ts'

const WEB = ref('web')
const ONE = instance(1, { kind: 'persistent', pending: true })
const ADDRESS = `${ONE.ip}:${ONE.port}`

async function withRefusing(): Promise<EngineFixture> {
  const built = await build()
  built.prober.targets.set(ADDRESS, REFUSED)
  await built.member.naming.register(toWrite(WEB), ONE)
  return built
}

test('a pending instance is checked at once and becomes healthy with one passed check', async () => {
  const { member, clock, prober } = await build()
  await member.naming.register(toWrite(WEB), ONE)
  expect(find(member, WEB, ONE)).toMatchObject({ healthy: false, pending: true })
  clock.pass(100)
  expect(prober.checked).toHaveLength(1)
  expect(find(member, WEB, ONE)).toMatchObject({ healthy: true, pending: undefined })
})

test('an instance stays pending while checks fail, despite fail-open and the threshold', async () => {
  const { member, clock, prober } = await withRefusing()
  clock.pass(100)
  expect(find(member, WEB, ONE)?.failure).toBe('refused')
  clock.pass(60_000)
  const found = find(member, WEB, ONE) ?? instance(1)
  expect(chooseCandidates([found], 1, true).chosen).toEqual([])
  expect(isReportedHealthy(found, true)).toBe(false)
  prober.targets.set(ADDRESS, HEALTHY_TARGET)
  clock.pass(7_100)
  expect(find(member, WEB, ONE)?.healthy).toBe(true)
})

test('registering again neither ends nor restarts the pending state', async () => {
  const { member, clock, prober } = await withRefusing()
  await member.naming.register(toWrite(WEB), { ...ONE, pending: undefined })
  expect(find(member, WEB, ONE)?.pending).toBe(true)
  prober.targets.set(ADDRESS, HEALTHY_TARGET)
  clock.pass(100)
  const { revision } = member.registry.snapshot
  await member.naming.register(toWrite(WEB), ONE)
  expect(member.registry.snapshot.revision).toBe(revision)
  expect(find(member, WEB, ONE)?.healthy).toBe(true)
})

test('the pending state ends if the check is removed', async () => {
  const { member, clock } = await withRefusing()
  clock.pass(100)
  const input = parseCheck({ type: 'none' })
  await member.naming.services.setCheck(toWrite(WEB), {
    cluster: undefined,
    input,
    isDryRun: false,
  })
  clock.pass(100)
  expect(find(member, WEB, ONE)).toMatchObject({ healthy: true, pending: undefined })
})

test('an operator ends the pending state by setting the health', async () => {
  const { member } = await withRefusing()
  await member.naming.patch(toWrite(WEB), ONE.key, { healthy: true })
  expect(find(member, WEB, ONE)).toMatchObject({ healthy: true, pending: undefined })
})

test('metadata makes an ephemeral instance pending, and heartbeats do not end that', async () => {
  const { member, clock, prober } = await build()
  const metadata = new Map(['health.check', 'health.pending'].map((key) => [key, 'true']))
  const spec = instance(1, { metadata })
  prober.targets.set(ADDRESS, REFUSED)
  void member.naming.register(toWrite(WEB), spec)
  clock.pass(100)
  member.naming.lightBeat(toWrite(WEB), spec.key)
  expect(find(member, WEB, spec)).toMatchObject({ healthy: false, pending: true })
  prober.targets.set(ADDRESS, HEALTHY_TARGET)
  clock.pass(7_100)
  void member.naming.register(toWrite(WEB), spec)
  expect(find(member, WEB, spec)).toMatchObject({ healthy: true, pending: undefined })
})

test('a record that an older release made healthy is not pending', () => {
  const text = encodeInstanceRecord({ ...ONE, healthy: true, down: undefined })
  expect(readInstanceRecord(ONE.key, text).pending).toBeUndefined()
})

test.each([
  ['at once', 0],
  ['after the store has recovered', 3_000],
])('the end of the pending state is stored %s, so it needs no saved results', async (_, failMs) => {
  const built = await withRefusing()
  const { member, prober, store } = built
  const restore = async (): Promise<unknown> => {
    const restored = (await build({}, undefined, store)).member
    restored[Symbol.dispose]()
    return find(restored, WEB, ONE)
  }
  await pass(built, 1_000)
  expect(await restore()).toMatchObject({ healthy: false, pending: true })
  if (failMs > 0) store.fault = new CairnError('unavailable', 'no quorum')
  prober.targets.set(ADDRESS, HEALTHY_TARGET)
  await pass(built, 8_000 + failMs)
  const { revision } = member.registry.snapshot
  store.fault = undefined
  await pass(built, 2 * failMs)
  expect(await restore()).toMatchObject({ healthy: true, pending: undefined })
  expect(member.registry.snapshot.revision).toBe(revision)
})

test('a record that an older release left pending is corrected from the saved results', async () => {
  const copy = new MemoryEphemeralStore()
  const { member, clock, store } = await build({}, copy)
  await member.naming.register(toWrite(WEB), ONE)
  const pendingRecords = new Map(store.entries)
  clock.pass(100)
  member[Symbol.dispose]()
  const older = new MemoryStore()
  for (const [key, entry] of pendingRecords) older.entries.set(key, entry)
  const upgraded = await build({}, copy, older)
  upgraded.prober.targets.set(ADDRESS, REFUSED)
  await pass(upgraded, 1_000)
  expect(find((await build({}, undefined, older)).member, WEB, ONE)).toMatchObject({
    pending: undefined,
  })
})

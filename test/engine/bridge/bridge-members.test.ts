import { describe, expect, test } from 'vitest'
import { ownerOf } from '../../../src/core/cluster/owner-of.ts'
import type { BridgeName } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { bridge, remoteInstance, OLD } from '../../core/bridge/build.ts'
import { ref } from '../../core/registry/build.ts'
import { LOST } from '../../sim/prober.ts'
import { MINUTE, OPTIONS, ORDERS, pass, SECOND, instanceSummary } from '../bridged.ts'
import { ofKind, OTHER, startClustered, type ClusteredFixture } from '../clustered.ts'
import { TestRegistry } from '../remote-registry.ts'

/** Returns one bridge name owned by member `a` and one owned by its peer. */
function names(): readonly [ours: BridgeName, theirs: BridgeName] {
  const all = Array.from({ length: 50 }, (_, n) => bridge(`b${n}`))
  const { ours = [], theirs = [] } = Object.groupBy(all, (name) => {
    return ownerOf(`bridge\n${name}`, ['a', OTHER]) === 'a' ? 'ours' : 'theirs'
  })
  return [ours[0] ?? OLD, theirs[0] ?? OLD]
}

function sendReport({ deliver: sendReport }: ClusteredFixture, sequence: number): void {
  const fields = { origin: OTHER, start: 1, latest: 0, members: [], heartbeats: [], decisions: [] }
  sendReport({ kind: 'report', sequence, ...fields })
}

/** Simulates a live peer for `seconds`, with the given bridges in its settings. */
async function liveBeside(
  built: ClusteredFixture,
  seconds: number,
  bridges: readonly BridgeName[],
): Promise<void> {
  built.answer('bridges', JSON.stringify({ member: OTHER, bridges }))
  const began = built.clock.now()
  for (let i = 0; i < seconds; i++) {
    sendReport(built, began + i)
    await pass(built, SECOND)
  }
}

describe('in a cluster', () => {
  test("a member gives the holder's status and subscribers, or says that it has none", async () => {
    const built = await startClustered()
    const [, name] = names()
    const { bridges, bridgeStatuses, bridgeSubscribers } = built.member
    await liveBeside(built, 2, [name])
    bridges.open(() => new TestRegistry(), { ...OPTIONS, name })
    await liveBeside(built, 5, [name])
    const ask = async (): Promise<readonly object[]> => {
      const grant = internalGrant({ action: 'admin' })
      const replies = Promise.all([bridgeStatuses.list(grant, true), bridgeSubscribers.list(grant)])
      await liveBeside(built, 6, [name])
      return (await replies).flat()
    }
    expect(await ask()).toMatchObject([
      { holderFault: "member b did not report the bridge's state" },
      { count: null, fault: 'member b did not reply; ask that member directly' },
    ])
    const found = { name, count: 1, subscribers: [{ address: '10.0.0.9', services: ['G@@a'] }] }
    built.answer('bridge-status', JSON.stringify([{ name, namesFault: 'refused' }]))
    built.answer('bridge-subscribers', JSON.stringify([found]))
    const replies = await ask()
    expect(replies).toMatchObject([{ namesFault: 'refused' }, { ...found, fault: null }])
    expect(replies[0]).not.toHaveProperty('holderFault')
  })

  test('one member owns a bridge, and another takes over when it dies', async () => {
    const built = await startClustered()
    sendReport(built, 1)
    await pass(built, 2 * SECOND)
    const [ours, theirs] = names()
    const connected: string[] = []
    for (const name of [ours, theirs]) {
      const other = new TestRegistry()
      other.set(ref(name), remoteInstance(1))
      const connect = (): TestRegistry => {
        connected.push(name)
        return other
      }
      built.member.bridges.open(connect, { ...OPTIONS, name })
    }
    sendReport(built, 2)
    await pass(built, 3 * SECOND)
    expect(connected).toEqual([ours])
    expect(built.member.bridges.read().map(({ holder }) => holder)).toEqual([undefined, OTHER])
    await pass(built, MINUTE)
    expect(connected).toEqual([ours, theirs])
    expect([instanceSummary(built, ref(ours)), instanceSummary(built, ref(theirs))]).toEqual([
      '1+',
      '1+',
    ])
  })

  test('a member does not own a bridge that its settings lack', async () => {
    const built = await startClustered()
    const [, theirs] = names()
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    built.member.bridges.open(() => other, { ...OPTIONS, name: theirs })
    await liveBeside(built, 20, [])
    expect(built.member.bridges.read()).toMatchObject([{ holder: undefined, instances: 1 }])
    await liveBeside(built, 20, [theirs])
    expect(built.member.bridges.read()).toMatchObject([{ holder: OTHER, instances: 1 }])
  })

  test("imported instances stay until no member's settings have their bridge", async () => {
    const built = await startClustered()
    const [ours] = names()
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    built.member.bridges.open(() => other, { ...OPTIONS, name: ours })
    await liveBeside(built, 20, [ours])
    built.member.bridges.retain(new Set())
    await liveBeside(built, 20, [ours])
    expect(instanceSummary(built)).toBe('1+')
    await liveBeside(built, 10, [])
    expect(instanceSummary(built)).toBe('')
  })

  test('imported instances of an unconfigured bridge expire without an owner', async () => {
    const there = await startClustered()
    await pass(there, MINUTE)
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    there.member.bridges.open(() => other, OPTIONS)
    await pass(there, 10 * SECOND)
    const here = await startClustered({ name: 'c' })
    here.member.bridges.retain(new Set())
    await pass(here, SECOND)
    for (const message of ofKind(there.sent, 'records')) here.deliver(message)
    await pass(here, 5 * MINUTE)
    expect(instanceSummary(here)).toBe('1+')
    await pass(here, 10 * MINUTE)
    expect(instanceSummary(here)).toBe('')
  })

  test("keeps another member's health check result for an imported instance", async () => {
    const there = await startClustered()
    await pass(there, MINUTE)
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    there.member.bridges.open(() => other, OPTIONS)
    await pass(there, 10 * SECOND)
    other.cut()
    there.prober.targets.set('10.0.0.1:8080', LOST)
    await pass(there, MINUTE)
    const here = await startClustered({ name: 'c' })
    for (const message of ofKind(there.sent, 'records')) here.deliver(message)
    await pass(here, SECOND)
    expect(instanceSummary(here)).toBe('1-')
  })

  test('health check results for imported instances are replicated to all members', async () => {
    const built = await startClustered()
    await pass(built, MINUTE)
    const other = new TestRegistry()
    other.set(ORDERS, remoteInstance(1))
    built.member.bridges.open(() => other, OPTIONS)
    await pass(built, 10 * SECOND)
    other.cut()
    built.prober.targets.set('10.0.0.1:8080', LOST)
    await pass(built, MINUTE)
    expect(instanceSummary(built)).toBe('1-')
    const records = ofKind(built.sent, 'records').flatMap((message) => message.records)
    expect(records.at(-1)?.value).toContain('"down":"checks"')
  })
})

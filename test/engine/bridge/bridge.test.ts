import { describe, expect, test } from 'vitest'
import { batchInstanceKeys } from '../../../src/core/nacos/parse-batch.ts'
import { connectionId } from '../../../src/core/registry/ids.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { bridge, remoteInstance, OLD } from '../../core/bridge/build.ts'
import { instance, ref } from '../../core/registry/build.ts'
import {
  bridged,
  HOUR,
  OPTIONS,
  ORDERS,
  pass,
  bridgeStats,
  SECOND,
  instanceSummary,
} from '../bridged.ts'
import { build, find } from '../build.ts'
import { toWrite } from '../grants.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'
import { TestRegistry } from '../remote-registry.ts'
import { drain } from '../rules/operator.ts'

describe('imported services', () => {
  test('are found within 10 s, and instance changes arrive immediately', async () => {
    const built = await bridged()
    expect(instanceSummary(built)).toBe('1+ 2+')
    built.other.set(ORDERS, remoteInstance(2, { healthy: false }), remoteInstance(3))
    expect(instanceSummary(built)).toBe('2- 3+')
    built.other.set(ref('billing', 'pay', 'prod'), remoteInstance(9))
    await pass(built, 10 * SECOND)
    expect(instanceSummary(built, ref('billing', 'pay', 'prod'))).toBe('9+')
    expect(bridgeStats(built)).toMatchObject({
      services: 2,
      instances: 3,
      unreachableSince: undefined,
    })
  })

  test('are all fetched, with limited concurrency', async () => {
    const other = new TestRegistry()
    for (let n = 0; n < 50; n++) other.set(ref(`s${n}`), remoteInstance(1))
    other.answers = () => new Promise((resolve) => setImmediate(resolve))
    const built = { ...(await build()), other }
    built.member.bridges.open(() => other, { ...OPTIONS, requestsMax: 4 })
    await pass(built, 20 * SECOND)
    expect([other.most, other.asked]).toEqual([4, 50])
    expect(bridgeStats(built)).toMatchObject({ services: 50, requests: 0 })
  })

  test('are skipped and reported when over the limits', async () => {
    const built = await bridged({ instancesMax: 1, servicesMax: 1 })
    built.other.set(ref('billing'), remoteInstance(9))
    await pass(built, 10 * SECOND)
    expect(instanceSummary(built)).toBe('1+')
    const { serviceErrors, leftOut } = bridgeStats(built) ?? { serviceErrors: () => [] }
    expect(leftOut).toBe(1)
    expect([...serviceErrors()].map(({ reason }) => reason)).toEqual([
      'bridge.old.instances_max = 1 reached; instances not imported: 1',
    ])
  })

  test('are removed with the bridge, while local instances stay', async () => {
    const built = await bridged()
    void built.member.naming.register(toWrite(ORDERS), instance(7))
    built.member.bridges.retain(new Set())
    await pass(built, SECOND)
    expect(instanceSummary(built)).toBe('7+')
    expect(built.member.bridges.read()).toEqual([])
  })

  test('survive a restart, even if the remote registry is unreachable', async () => {
    const copy = new MemoryEphemeralStore()
    const first = { ...(await build({}, copy)), other: new TestRegistry() }
    first.other.set(ORDERS, remoteInstance(1))
    first.member.bridges.open(() => first.other, OPTIONS)
    await pass(first, 10 * SECOND)
    const second = {
      ...(await build({}, new MemoryEphemeralStore(copy.entries))),
      other: new TestRegistry(),
    }
    second.other.cut()
    second.member.bridges.open(() => second.other, OPTIONS)
    await pass(second, HOUR)
    expect(instanceSummary(second)).toBe('1+')
    expect(bridgeStats(second)?.unreachableSince).toBeDefined()
  })
})

describe('an application that migrates', () => {
  test('is listed once, under its new registration', async () => {
    const built = await bridged()
    const { member, other } = built
    member.connections.open(connectionId('c1'), {
      id: 'c1',
      ip: '10.0.0.1',
      port: 1,
      agent: '',
      app: '',
    })
    void member.connections.register(toWrite(ORDERS), connectionId('c1'), [instance(1)])
    expect(instanceSummary(built)).toBe('1+ 2+')
    expect(find(member, ORDERS, instance(1))?.copiedFrom).toBeUndefined()
    other.set(ORDERS, remoteInstance(1, { healthy: false }), remoteInstance(2))
    expect(instanceSummary(built)).toBe('1+ 2+')
    other.set(ORDERS, remoteInstance(2))
    expect(instanceSummary(built)).toBe('1+ 2+')
  })

  test('is imported again if it migrates back', async () => {
    const built = await bridged()
    const { member } = built
    void member.naming.register(toWrite(ORDERS), instance(1))
    void member.naming.deregister(toWrite(ORDERS), instance(1).key)
    expect(instanceSummary(built)).toBe('2+')
    await pass(built, 5 * SECOND)
    expect(instanceSummary(built)).toBe('1+ 2+')
  })

  test('must register if it sends a heartbeat for an imported instance', async () => {
    const { member } = await bridged()
    const { key } = instance(1)
    expect(member.naming.lightBeat(toWrite(ORDERS), key)).toEqual({ kind: 'unknown' })
    void member.naming.fullBeat(toWrite(ORDERS), instance(1))
    expect(find(member, ORDERS, instance(1))?.copiedFrom).toBeUndefined()
  })
})

test('a change to all instances of a service skips imported ones', async () => {
  const { member } = await bridged()
  void member.naming.register(toWrite(ORDERS), instance(9))
  const all = { ref: ORDERS, kind: undefined, named: undefined, metadata: new Map() }
  const keys = batchInstanceKeys(findService(member.registry.snapshot, ORDERS), all)
  await member.naming.patchMany(toWrite(ORDERS), keys, () => ({ enabled: false }))
  expect(find(member, ORDERS, instance(9))?.enabled).toBe(false)
})

test('an imported instance is read-only locally but can be drained', async () => {
  const built = await bridged()
  const { naming } = built.member
  const { key } = instance(1)
  const refusal = '10.0.0.1:8080 is imported by bridge.old: change it in the remote registry'
  expect(() => naming.patch(toWrite(ORDERS), key, { enabled: false })).toThrow(refusal)
  expect(() => naming.deregister(toWrite(ORDERS), key)).toThrow(refusal)
  await drain(built.member, ORDERS, key)
  built.other.set(ORDERS, remoteInstance(1, { metadata: { a: 'b' } }), remoteInstance(2))
  expect(find(built.member, ORDERS, instance(1))?.drain?.by).toBe('operator')
})

test('an instance imported by two bridges is listed once', async () => {
  const built = await bridged()
  const second = new TestRegistry()
  second.set(ORDERS, remoteInstance(1), remoteInstance(3))
  built.member.bridges.open(() => second, { ...OPTIONS, name: bridge('second') })
  await pass(built, 10 * SECOND)
  expect(instanceSummary(built)).toBe('1+ 2+ 3+')
  built.other.set(ORDERS, remoteInstance(2))
  await pass(built, 10 * SECOND)
  expect(instanceSummary(built)).toBe('1+ 2+ 3+')
})

test('lists remaining remote subscribers, those with the most services first', async () => {
  const built = await bridged()
  built.other.set(ref('billing'), remoteInstance(3))
  await pass(built, 10 * SECOND)
  built.other.subscribing = [
    ['10.0.0.8', 'orders'],
    ['10.0.0.9', 'orders'],
    ['10.0.0.9', 'orders'],
    ['10.0.0.9', 'billing'],
  ]
  const found = (await built.member.bridges.findSubscribers()).get(OLD)
  const all = typeof found === 'string' ? [] : (found ?? [])
  const shown = all.map(({ address, services }) => {
    return `${address} ${services.map(({ name }) => name).join()}`
  })
  expect(shown).toEqual(['10.0.0.9 orders,billing', '10.0.0.8 orders'])
})

test('reports no remote subscribers only if all service names could be listed', async () => {
  const built = await bridged()
  expect((await built.member.bridges.findSubscribers()).get(OLD)).toEqual([])
  built.other.namespaces = () => Promise.reject(new Error('it does not list its namespaces'))
  await pass(built, 10 * SECOND)
  const found = (await built.member.bridges.findSubscribers()).get(OLD)
  expect(found).toBe('it does not list its namespaces')
})

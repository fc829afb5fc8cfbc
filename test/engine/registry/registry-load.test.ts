import { expect, test } from 'vitest'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import type { Instance } from '../../../src/core/registry/instance.ts'
import {
  encodeInstanceRecord,
  instanceRecordKey,
} from '../../../src/core/registry/storage-format.ts'
import { NAME_PREFIX } from '../../../src/core/registry/routing.ts'
import { DEFAULT_SETTINGS } from '../../../src/core/registry/state.ts'
import type { Action } from '../../../src/engine/auth/actions.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { checkLoaded } from '../../../src/engine/auth/check-loaded.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { REFUSED } from '../../sim/prober.ts'
import { buildUnstarted, find, type EngineFixture } from '../build.ts'
import { MemoryEphemeralStore } from '../memory-ephemeral-store.ts'

/** A store whose pages arrive when the test delivers them. */
class PagedStore extends MemoryEphemeralStore {
  readonly started = Promise.withResolvers<(page: ReadonlyMap<string, string>) => void>()
  readonly ended = Promise.withResolvers<void>()

  override load(onPage: (page: ReadonlyMap<string, string>) => void): Promise<void> {
    this.started.resolve(onPage)
    return this.ended.promise
  }
}

interface Loading extends EngineFixture {
  readonly deliver: (...saved: readonly (readonly [service: string, Instance])[]) => void
  readonly finish: () => Promise<void>
  /** Returns each service in DNS with its number of instances. */
  readonly inDns: () => readonly string[]
}

async function startLoading(): Promise<Loading> {
  const copy = new PagedStore()
  const fixture = buildUnstarted({}, copy)
  void fixture.member.start()
  const { load } = fixture.member.registry
  load.begin()
  const onPage = await copy.started.promise
  return {
    ...fixture,
    deliver: (...saved) => {
      const records = saved.map(([name, saving]): [string, string] => [
        instanceRecordKey(ref(name), saving.key),
        encodeInstanceRecord(saving),
      ])
      onPage(new Map(records))
    },
    finish: async () => {
      copy.ended.resolve()
      await expect.poll(() => load.isLoading, { interval: 1 }).toBe(false)
    },
    inDns: () =>
      Array.from(fixture.zones.published.values(), (s) => `${s.ref.name} ${s.instances.size}`),
  }
}

const LOADING = /still loading/

test('a service reaches DNS only with all its saved instances', async () => {
  const { deliver, finish, inDns } = await startLoading()
  deliver(['a', instance(1)], ['b', instance(1)])
  expect(inDns()).toEqual(['a 1'])
  deliver(['b', instance(2)], ['c', instance(1)])
  expect(inDns()).toEqual(['a 1', 'b 2'])
  await finish()
  expect(inDns()).toEqual(['a 1', 'b 2', 'c 1'])
})

test('a service that yields its DNS name waits for the end of the load', async () => {
  const { deliver, finish, inDns } = await startLoading()
  deliver(['Orders', instance(1, { yields: true })], ['a', instance(1)])
  expect(inDns()).toEqual([])
  await finish()
  expect(inDns()).toEqual(['Orders 1', 'a 1'])
})

test('a service waits for the lower-case spelling of its name, which would own it', async () => {
  const { deliver, inDns } = await startLoading()
  deliver(['Orders', instance(1)], ['a', instance(1)], ['b', instance(1)])
  expect(inDns()).toEqual(['a 1'])
  deliver(['orders', instance(1)], ['orders', instance(2)], ['z', instance(1)], ['z', instance(2)])
  expect(inDns()).toEqual(['a 1', 'Orders 1', 'b 1', 'orders 2'])
})

test('a service with an extra name waits for the service that would own that name', async () => {
  const { member, deliver, inDns } = await startLoading()
  const settings = { ...DEFAULT_SETTINGS, metadata: new Map([[`${NAME_PREFIX}m`, 'zone=a']]) }
  member.registry.commit([{ kind: 'service_put', ref: ref('a'), settings, declared: true }])
  deliver(['a', instance(1)], ['b', instance(1)], ['c', instance(1)])
  expect(inDns()).toEqual(['b 1'])
  deliver(['m', instance(1)], ['m', instance(2)], ['m', instance(3)], ['z', instance(1)])
  expect(inDns()).toEqual(['b 1', 'a 1', 'c 1', 'm 3'])
})

test('an instance that fails its checks from the start is reported after the load', async () => {
  const { member, clock, prober, deliver, finish } = await startLoading()
  const saved = instance(1, { kind: 'persistent' })
  member.registry.commit([
    { kind: 'instance_put', ref: ref('a'), after: saved, reason: 'restored' },
  ])
  prober.targets.set(`${saved.ip}:${saved.port}`, REFUSED)
  clock.pass(60_000)
  deliver(['b', instance(1)])
  await finish()
  const { first } = member.recentChanges
  clock.pass(14_000)
  expect(find(member, ref('a'), saved)?.down).toBe('checks')
  expect(member.recentChanges.at(first)).toMatchObject({ subject: 'instance', name: 'a' })
})

test('only complete services can be read during the load', async () => {
  const { member, deliver, finish } = await startLoading()
  deliver(['a', instance(1)], ['b', instance(1)])
  const checks = (action: Action) => (): void => checkLoaded(action, member.registry.load)
  expect(checks({ action: 'read', service: ref('a') })).not.toThrow()
  const waiting: readonly Action[] = [
    { action: 'read', service: ref('b') },
    { action: 'read', service: ref('c') },
    { action: 'list', namespace: PUBLIC_NAMESPACE, group: undefined },
    { action: 'write', service: ref('a') },
  ]
  for (const action of waiting) expect(() => member.access.authorize(action, '')).toThrow(LOADING)
  await finish()
  for (const action of waiting) expect(checks(action)).not.toThrow()
})

test('a write that the saved copy would overwrite is rejected', async () => {
  const { member, deliver, finish } = await startLoading()
  const grant = internalGrant({ action: 'write', service: ref('a') } as const)
  expect(() => member.naming.register(grant, instance(1, { enabled: false }))).toThrow(LOADING)
  expect(() => member.naming.deregister(grant, instance(1).key)).toThrow(LOADING)
  deliver(['a', instance(1)])
  await finish()
  expect(member.naming.deregister(grant, instance(1).key)).toBe(true)
})

test('after a large load, timeouts wait until every client can have registered again', async () => {
  const { member, clock, deliver, finish } = await startLoading()
  deliver(['a', instance(1)])
  member.registry.load.advance('z', 1_000_000, member.registry.snapshot)
  await member.registry.load.whenLarge
  await finish()
  clock.pass(114_000)
  expect(find(member, ref('a'), instance(1))?.healthy).toBe(true)
  clock.pass(2_000)
  expect(find(member, ref('a'), instance(1))?.healthy).toBe(false)
})

test('heartbeat timeouts start when the load ends', async () => {
  const { member, clock, deliver, finish } = await startLoading()
  deliver(['a', instance(1)], ['b', instance(1)])
  clock.pass(60_000)
  await finish()
  clock.pass(14_000)
  expect(find(member, ref('a'), instance(1))?.healthy).toBe(true)
  clock.pass(2_000)
  expect(find(member, ref('a'), instance(1))?.healthy).toBe(false)
})

import { expect, test } from 'vitest'
import { OWNER_KEY } from '../../../src/core/registry/owners.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { remoteInstance } from '../../core/bridge/build.ts'
import { instance } from '../../core/registry/build.ts'
import { bridged, instanceSummary, MINUTE, ORDERS, pass, SECOND } from '../bridged.ts'
import { toWrite } from '../grants.ts'

const PERSISTENT = { persistent: true }

/** Builds a bridge whose persistent instances 1 and 2 were imported. Instance 3 is local. */
async function imported(persistent: 'no' | 'follow'): ReturnType<typeof bridged> {
  const built = await bridged({ persistent, give: ['*'] })
  built.other.set(ORDERS, remoteInstance(1, PERSISTENT), remoteInstance(2, PERSISTENT))
  for (const n of [1, 2, 3]) {
    void built.member.naming.register(toWrite(ORDERS), instance(n, { kind: 'persistent' }))
  }
  await pass(built, 5 * SECOND)
  return built
}

test('an imported persistent instance follows remote changes and outlives the bridge', async () => {
  const built = await imported('follow')
  built.other.set(ORDERS, remoteInstance(2, { ...PERSISTENT, weight: 7, enabled: false }))
  await pass(built, 5 * SECOND)
  expect(built.other.announced).toEqual(['orders 10.0.0.3'])
  built.member.bridges.retain(new Set())
  await pass(built, 5 * SECOND)
  expect(findService(built.member.registry.snapshot, ORDERS)?.instances.list).toMatchObject([
    { ip: '10.0.0.2', kind: 'persistent', weight: 7, enabled: false, override: undefined },
    { ip: '10.0.0.3', kind: 'persistent', weight: 1, enabled: true },
  ])
})

test('instances that an owner manages follow neither changes nor deregistrations', async () => {
  const built = await imported('follow')
  const owned = { kind: 'persistent', metadata: new Map([[OWNER_KEY, 'shop']]) } as const
  for (const n of [1, 2]) void built.member.naming.register(toWrite(ORDERS), instance(n, owned))
  await pass(built, 5 * SECOND)
  built.other.set(ORDERS, remoteInstance(2, { ...PERSISTENT, weight: 7 }))
  await pass(built, 5 * SECOND)
  expect(findService(built.member.registry.snapshot, ORDERS)?.instances.list).toMatchObject([
    { ip: '10.0.0.1', kind: 'persistent' },
    { ip: '10.0.0.2', kind: 'persistent', weight: 1 },
    { ip: '10.0.0.3' },
  ])
})

test('a remote registry that restarts empty deletes no persistent instance', async () => {
  const built = await imported('follow')
  built.other.cut()
  built.other.mend(true)
  await pass(built, 2 * MINUTE)
  expect(instanceSummary(built)).toBe('1+ 2+ 3+')
})

test('persistent instances are not followed by default', async () => {
  const built = await imported('no')
  built.other.set(ORDERS)
  await pass(built, 5 * SECOND)
  expect(instanceSummary(built)).toBe('1+ 2+ 3+')
})

test('a remote change that cannot be stored does not stop the export', async () => {
  const built = await imported('follow')
  built.store.fault = new CairnError('unavailable', 'no quorum')
  const changed = remoteInstance(2, { ...PERSISTENT, weight: 7 })
  built.other.set(ORDERS, remoteInstance(1, PERSISTENT), changed)
  await pass(built, 5 * SECOND)
  built.other.cut()
  built.other.mend(false)
  void built.member.naming.register(toWrite(ORDERS), instance(4))
  await pass(built, 10 * SECOND)
  expect(built.other.announced.at(-1)).toContain('10.0.0.4')
})

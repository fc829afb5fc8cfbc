import { internalGrant } from '../../src/engine/auth/authorizer.ts'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { SqliteStore } from '../../src/adapters/sqlite/sqlite-store.ts'
import { CryptoRng } from '../../src/adapters/dns/forward/crypto-rng.ts'
import { ALL_CONFIGS } from '../../src/core/config/search.ts'
import { newWriteId } from '../../src/core/store/ids.ts'
import type { EntryChange } from '../../src/core/store/write.ts'
import { parseNamespaceId } from '../../src/core/registry/ids.ts'
import type { DurableStore } from '../../src/engine/ports.ts'
import { instance, ref } from '../core/registry/build.ts'
import { find, DEFAULT_CONFIG_LIMITS } from '../engine/build.ts'
import { AUTHOR, contentOf, publicationOf, refOf, startOn } from '../engine/configs.ts'
import * as configs from '../engine/configs.ts'
import { toWrite } from '../engine/grants.ts'
import { EtcdProcess, hasEtcd, NO_ETCD } from '../support/etcd-process.ts'
import { accessTo, MemberStore } from '../support/etcd-fixture.ts'
import { SimClock } from '../sim/clock.ts'
import { newTempDir } from './temp-dir.ts'
import { eventually } from '../support/eventually.ts'

const ORDERS = ref('orders')
const ONE = instance(1, { kind: 'persistent' })
const ADMIN = internalGrant({ action: 'admin' })
const NAMES = internalGrant({ action: 'list_namespaces' })

/** Entries that are corrupt or from a future version, with unknown field names or kinds. */
const UNREADABLE: Readonly<Record<string, string>> = {
  'service/public/G/a': '{',
  'service/public/G/b': '{"threshold":0.5}',
  'service/public/G/c/shard': '{"protectThreshold":0,"metadata":[],"selector":""}',
  'service/public/G/d':
    '{"protectThreshold":0,"metadata":[],"selector":"","clusters":[{"name":"x","checker":{"type":"GOPHER"}}]}',
  'instance/public/G/a/10.0.0.1#80#DEFAULT#p': '',
  'instance/public/G/a/10.0.0.2#80#DEFAULT#p': '{"weight":{"now":1}}',
  'instance/public/G/a/10.0.0.3': '{"weight":1}',
  'namespace/a b': '{"name":"a","description":""}',
  'namespace/c': '{"title":"c"}',
  'switch/check': 'maybe',
  'config/public/G/a': '[]',
  'config/public/G/b': '{"id":1,"createdAt":1,"formal":{"release":2}}',
  'config/public/G': '{}',
  'archive/config-age/0001/later': '',
}

type Opened = AsyncDisposable & { readonly store: DurableStore }

async function put(
  store: DurableStore,
  entries: Readonly<Record<string, string | undefined>>,
): Promise<void> {
  const changes = Object.entries(entries).map(([key, value]): EntryChange => ({ key, value }))
  await store.commit({ id: newWriteId(new CryptoRng()), expect: [], changes })
}

/** Defines a test that a member starts despite unreadable entries and loads all others. */
function skipsUnreadable(name: string, open: () => Promise<Opened>): void {
  test(`${name}: unreadable entries are skipped, logged and preserved`, async () => {
    await using opened = await open()
    const { store } = opened
    const first = startOn(store, DEFAULT_CONFIG_LIMITS)
    await first.started
    await first.member.naming.register(toWrite(ORDERS), ONE)
    const id = parseNamespaceId('team')
    await first.member.namespaces.create(ADMIN, { id, name: 'Team', description: '' })
    const publish = (text: string) =>
      first.member.configs.publish(configs.toWrite(refOf('app')), publicationOf(text), AUTHOR)
    await publish('one')
    // A running member receives them as changes, and a new member loads them at startup.
    await put(store, UNREADABLE)
    await publish('two')
    expect(await contentOf(first.member.configs, refOf('app'))).toBe('two')
    await first.member.history.trim()
    await publish('three')

    const logged = new Set<unknown>()
    const { member, started } = startOn(
      store,
      DEFAULT_CONFIG_LIMITS,
      new SimClock(),
      (_, event, fields) => {
        if (event === 'entry_unreadable') logged.add(fields['key'])
      },
    )
    await started
    await member.history.trim()
    expect(logged).toEqual(new Set(Object.keys(UNREADABLE)))
    expect(member.durable.unreadable).toBe(logged.size)
    expect(find(member, ORDERS, ONE)).toMatchObject({ weight: 1 })
    expect(member.namespaces.find(NAMES, id)?.name).toBe('Team')
    expect(await contentOf(member.configs, refOf('app'))).toBe('three')
    await member.configs.publish(configs.toWrite(refOf('app')), publicationOf('four'), AUTHOR)
    expect(await member.configs.history(configs.toRead(refOf('app')))).toHaveLength(4)
    const found = await member.configs.search(
      internalGrant({ action: 'list_configs', namespace: parseNamespaceId('') }),
      ALL_CONFIGS,
      { pageNo: 1, pageSize: 10 },
    )
    expect(found.total).toBe(1)
    for (const [key, value] of Object.entries(UNREADABLE)) {
      const { entries } = await store.read({ from: key, to: `${key}\0` })
      expect(entries).toMatchObject([{ key, value }])
    }
    await put(store, { 'service/public/G/a': undefined })
    await eventually(() => expect(member.durable.unreadable).toBe(logged.size - 1))
    for (const engine of [first.member, member]) engine[Symbol.dispose]()
  })
}

skipsUnreadable('a lone server', async () => {
  const store = await SqliteStore.open(join(newTempDir(), 'durable.db'))
  return { store, [Symbol.asyncDispose]: () => store[Symbol.asyncDispose]() }
})

describe.skipIf(!hasEtcd)(`with a real etcd ${hasEtcd ? '' : NO_ETCD}`, () => {
  let etcd: EtcdProcess
  beforeAll(async () => {
    etcd = await EtcdProcess.start()
  })
  afterAll(() => etcd[Symbol.asyncDispose]())
  skipsUnreadable('a cluster', () => MemberStore.open(newTempDir(), accessTo(etcd.url)))
})

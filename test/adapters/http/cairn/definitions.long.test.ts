import { describe, expect, test } from 'vitest'
import { DEFAULT_HTTP_LIMITS } from '../../../../src/adapters/http/dependencies.ts'
import { parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseRight } from '../../../../src/core/auth/permissions.ts'
import { secretOf } from '../../../../src/core/registry/checkers/checker.ts'
import { parseBridgeName, parseHost, instanceKey } from '../../../../src/core/registry/ids.ts'
import type { Instance } from '../../../../src/core/registry/instance.ts'
import { usesRoles } from '../../../../src/core/registry/routing.ts'
import { findService, type RegistryService } from '../../../../src/core/registry/state.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { CairnError } from '../../../../src/kernel/errors.ts'
import { asObjects, asString, type JsonObject } from '../../../../src/kernel/json.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { MemoryStore } from '../../../engine/memory-store.ts'
import { HttpFixture } from '../fixture.ts'
import { as, securedFixture } from '../secured-fixture.ts'

const PATH = '/cairn/v1/service/definition?serviceName=db'
const ONE = 'serviceName=db&ip=10.0.0.1&port=5432'
const POSTGRES = { type: 'postgres', user: 'monitor', password: 'secret' }
const DB = { instances: ['10.0.0.1:5432'], check: POSTGRES, route: 'role=primary' }

/** Counts its writes, and rejects those after the first `writesMax`. */
class CountingStore extends MemoryStore {
  writes = 0
  writesMax = Infinity

  override commit(...write: Parameters<MemoryStore['commit']>): ReturnType<MemoryStore['commit']> {
    if (this.writes >= this.writesMax) throw new CairnError('unavailable', 'the store is down')
    this.writes++
    return super.commit(...write)
  }
}

class Fixture extends HttpFixture {
  readonly store: CountingStore

  constructor(store = new CountingStore()) {
    super({}, store)
    this.store = store
  }

  /** Returns the changes and notes as text, or the status and message of an error. */
  async apply(definition: unknown, params = ''): Promise<readonly string[]> {
    const form = `definition=${encodeURIComponent(JSON.stringify(definition))}`
    const { status, text } = await (definition === undefined
      ? this.request(`DELETE ${PATH}&${params}`)
      : this.request(`PUT ${PATH}&${params}`, form))
    expect(text).not.toContain('secret')
    const { changes, notes = [], message } = JSON.parse(text) as JsonObject
    if (status !== 200) return [`${status} ${asString(message)}`]
    const lines = asObjects(changes).map((c) => `${asString(c['action'])} ${asString(c['name'])}`)
    // Most cases send only part of a service, and so leave instances unlisted.
    return [...lines, ...(notes as string[]).filter((note) => !note.includes('but stays'))]
  }

  get service(): RegistryService | undefined {
    return findService(this.member.registry.snapshot, ref('db'))
  }

  get instances(): readonly Instance[] {
    return this.service?.instances.list ?? []
  }

  get ttl(): string | undefined {
    return this.service?.settings.metadata.get('dns.ttl')
  }
}

test('a dry run and a repeated request write nothing, and a new instance is pending', async () => {
  await using http = new Fixture()
  const added = ['add check', 'add route', 'add 10.0.0.1:5432']
  expect(await http.apply(DB, 'dryRun=true&owner=a')).toEqual(added)
  expect(http.store.writes).toBe(0)
  expect(await http.apply(DB, 'owner=a')).toEqual(added)
  expect(http.instances).toMatchObject([{ pending: true, healthy: false }])
  expect(await http.apply(DB, 'owner=a&prune=true')).toEqual([])
  expect(http.store.writes).toBe(2)
})

test('a role route without a database check is applied with a note', async () => {
  await using http = new Fixture()
  expect(await http.apply({ route: DB.route })).toEqual([
    'add route',
    'routing by role returns nothing without a check of type mysql, postgres, redis or patroni',
  ])
  expect(await http.apply({ clusters: { east: { check: POSTGRES } } })).toEqual([
    'add clusters.east.check',
  ])
})

test('a check that does less than its options suggest is applied with a note', async () => {
  await using http = new Fixture()
  const check = { ...POSTGRES, server_name: 'db.test' }
  expect(await http.apply({ check })).toEqual([
    'add check',
    expect.stringContaining('verifies no certificate'),
  ])
  expect(await http.apply({ check: { ...check, verify: true, max_lag: '5s' } })).toEqual([
    'change check',
    'max_lag has no effect unless the service routes by role',
  ])
})

test('a password is compared by the server, and an omitted password is kept', async () => {
  await using http = new Fixture()
  await http.apply(DB)
  expect(await http.apply({ check: { ...POSTGRES, password: 'secret2' } })).toEqual([
    'change check',
  ])
  const check = { type: 'postgres', user: 'monitor', interval: '2s' }
  expect(await http.apply({ check })).toEqual(['change check'])
  expect(secretOf(http.service?.settings.check)).toBe('secret2')
})

test('an export reproduces even the invalid values that Nacos clients stored', async () => {
  await using http = new Fixture()
  await http.apply({ ...DB, clusters: { east: { check: POSTGRES } } }, 'owner=a')
  const metadata = JSON.stringify({
    'dns.route': 'role=boss',
    'dns.ttl': '05',
    'dns.split': 'v=1: 5.50',
    'dns.name.Read': 'a=b; *',
    'dns.fail_open': 'yes',
    'dns.other': '',
  })
  const form = `serviceName=db&protectThreshold=0.3&metadata=${encodeURIComponent(metadata)}`
  expect(await http.text('PUT /nacos/v1/ns/service', form)).toBe('ok')
  for (const fields of [
    'ip=::1&enabled=false&weight=0.5&clusterName=east&metadata=b=1,2=x,dns.standby=no,dns.drain=true',
    'ip=http://a',
  ]) {
    const registration = `serviceName=db&port=1&ephemeral=false&${fields}`
    expect(await http.text('POST /nacos/v1/ns/instance', registration)).toBe('ok')
  }
  const { definition, omitted } = await http.json(`GET ${PATH}`)
  expect(JSON.stringify(definition)).not.toContain('secret')
  expect(omitted).toEqual([
    'instance [http://a]:1, whose address is invalid',
    'the password of clusters.east.check',
    'the password of check',
  ])
  expect(definition).toMatchObject({
    instances: { length: 2 },
    protect_threshold: 0.3,
    ttl: '05',
    metadata: { 'dns.route': 'role=boss' },
  })
  const { writes } = http.store
  expect(await http.apply(definition)).toEqual([])
  expect(http.store.writes).toBe(writes)
})

test.each([
  ['an operator', `POST /cairn/v1/instance/drain?${ONE}`],
  ['metadata', `PATCH /nacos/v1/ns/instance?${ONE}&ephemeral=false&metadata=dns.drain=true`],
])('an update keeps the health, the enabled flag and a drain by %s', async (_, drain) => {
  await using http = new Fixture()
  await http.apply(DB)
  await http.text(`PATCH /nacos/v1/ns/instance?${ONE}&ephemeral=false&healthy=false&enabled=false`)
  await http.text(drain)
  const kept = { drain: http.instances[0]?.drain, down: 'operator', enabled: false }
  expect(kept.drain).toBeDefined()
  expect(await http.apply(DB)).toEqual([])
  const instances = [{ address: '10.0.0.1:5432', weight: 2, metadata: { a: 'b' } }]
  expect(await http.apply({ instances })).toEqual(['change 10.0.0.1:5432'])
  expect(http.instances).toMatchObject([{ ...kept, healthy: false, weight: 2 }])
})

test('imported and ephemeral instances are neither changed, pruned nor exported', async () => {
  await using http = new Fixture()
  await http.apply({ ttl: 5 }, 'owner=a')
  await http.text('POST /nacos/v1/ns/instance', `${ONE}&metadata=cairn.owner=a`)
  const { port, cluster } = instance(2)
  const ip = parseHost('10.0.0.2')
  const after = instance(2, {
    ip,
    key: instanceKey('persistent', ip, port, cluster),
    kind: 'persistent',
    copiedFrom: parseBridgeName('old'),
    metadata: new Map([['cairn.owner', 'a']]),
  })
  http.member.registry.commit([
    { kind: 'instance_put', ref: ref('db'), after, reason: 'registered' },
  ])
  const before = http.instances
  expect(before).toHaveLength(2)
  expect((await http.json(`GET ${PATH}`))['definition']).toEqual({ ttl: 5 })
  const instances = [{ address: `${ip}:${port}`, weight: 9 }, '10.0.0.1:5432']
  expect(await http.apply({ ttl: 5, instances }, 'owner=a&prune=true&force=true')).toEqual([
    'add 10.0.0.1:5432',
    `${ip}:${port} is imported by bridge.old and was left alone`,
  ])
  expect(await http.apply(undefined, 'owner=a')).toEqual(['remove 10.0.0.1:5432', 'remove ttl'])
  expect(http.instances).toEqual(before)
})

describe('owners', () => {
  test('each prunes only its own instances, and the last prunes the policy', async () => {
    await using http = new Fixture()
    await http.apply({ ...DB, ttl: 5 }, 'owner=a&prune=true')
    const ofB = { instances: ['10.0.0.2:5432'], ttl: 5 }
    expect(await http.apply(ofB, 'owner=b&prune=true')).toEqual(['add 10.0.0.2:5432'])
    expect((await http.json(`GET ${PATH}&owner=b`))['definition']).toEqual(ofB)
    expect(await http.apply(undefined, 'owner=a')).toEqual([
      'remove 10.0.0.1:5432',
      'did not prune check, route: the service has other owners',
    ])
    expect(await http.apply(ofB, 'owner=b&prune=true')).toEqual([])
    expect(await http.apply(undefined, 'owner=b')).toHaveLength(4)
    expect(http.service).toBeUndefined()
  })

  test('a key is removed only by pruning, and only when no other owner sets it', async () => {
    await using http = new Fixture()
    await http.apply({ ttl: 5 }, 'owner=a')
    expect(await http.apply({ ttl: 5 }, 'owner=b')).toEqual(['change b'])
    await http.apply({}, 'owner=a&prune=true')
    expect(await http.apply({}, 'owner=b')).toEqual(['ttl is no longer listed; --prune removes it'])
    expect(http.ttl).toBe('5')
    expect(await http.apply({}, 'owner=b&prune=true')).toEqual(['remove ttl'])
    expect(http.ttl).toBeUndefined()
  })

  test("a dropped role route stays until the other owners' instances are gone", async () => {
    await using http = new Fixture()
    await http.apply({ ...DB, ttl: 5 }, 'owner=a')
    await http.apply({ instances: ['10.0.0.2:5432'] }, 'owner=b')
    const prune = (): Promise<readonly string[]> =>
      http.apply({ instances: DB.instances }, 'owner=a&prune=true')
    const note = 'did not prune check, route: the service has other instances'
    expect(await prune()).toEqual(['remove ttl', note])
    expect(await prune()).toEqual([note])
    expect(http.service && usesRoles(http.service.settings)).toBe(true)
    await http.apply(undefined, 'owner=b')
    expect(await prune()).toEqual(['remove check', 'remove route'])
  })

  test('a role route stays while an instance without an owner remains', async () => {
    await using http = new Fixture()
    await http.apply(DB, 'owner=a')
    await http.apply({ instances: ['10.0.0.2:5432'] })
    expect(await http.apply(undefined, 'owner=a')).toContain(
      'did not prune check, route: the service has other instances',
    )
    expect(http.service && usesRoles(http.service.settings)).toBe(true)
  })

  test.each([
    [{ ttl: 6 }, 'owner=b', 'ttl differs from that of owner a'],
    [{ ttl: 6 }, '', 'ttl differs from that of owner a'],
    [{ check: { ...POSTGRES, password: '2' } }, 'owner=b', 'check differs from that of owner a'],
    [{ instances: DB.instances }, 'owner=b', 'instance 10.0.0.1:5432 belongs to owner a'],
  ])('%j with "%s" conflicts and writes nothing, unless forced', async (change, owner, message) => {
    await using http = new Fixture()
    await http.apply({ ...DB, ttl: 5 }, 'owner=a')
    const definition = { ...change, cname: true }
    expect(await http.apply(definition, owner)).toEqual([
      `409 ${message}. Use --force to take over`,
    ])
    expect(http.store.writes).toBe(2)
    expect(await http.apply(definition, `${owner}&force=true`)).toHaveLength(2)
    expect(await http.apply(definition, owner)).toEqual([])
  })

  test('a manual edit of shared policy is reverted without a conflict', async () => {
    await using http = new Fixture()
    for (const owner of 'ab') await http.apply({ ttl: 5 }, `owner=${owner}`)
    await http.text(
      'PUT /nacos/v1/ns/service',
      'serviceName=db&protectThreshold=0&metadata=dns.ttl=9',
    )
    expect(await http.apply({ ttl: 5 }, 'owner=b')).toEqual(['change ttl'])
  })

  test('concurrent requests keep every owner', async () => {
    await using http = new Fixture()
    const numbers = [1, 2, 3, 4, 5, 6, 7, 8]
    await Promise.all(
      numbers.map((n) => http.apply({ ...DB, instances: [`10.0.0.${n}:1`] }, `owner=h${n}`)),
    )
    expect(http.service?.settings.owners).toHaveLength(8)
    expect(http.instances).toHaveLength(8)
  })
})

const MANY = { ...DB, instances: Array.from({ length: 60 }, (_, n) => `10.0.0.${n + 1}:5432`) }

test.each([0, 1, 2, 3, 4, 5])(
  'after an interruption at write %i, no instance lacks its route or check, and a retry completes',
  async (writesMax) => {
    await using http = new Fixture()
    const unsafe: unknown[] = []
    http.member.registry.onCommit(() => {
      const { settings, instances } = http.service ?? {}
      const isSafe = settings !== undefined && usesRoles(settings) && settings.check !== undefined
      if (!isSafe && (instances?.size ?? 0) > 0) unsafe.push(settings)
    })
    http.store.writesMax = writesMax
    let interruptions = 0
    for (const [definition, count] of [
      [MANY, 60],
      [undefined, 0],
    ] as const) {
      const [first] = await http.apply(definition, 'owner=a')
      if (first?.startsWith('503') === true) {
        interruptions++
        http.store.writesMax = Infinity
        await http.apply(definition, 'owner=a')
      }
      expect(http.instances).toHaveLength(count)
    }
    expect([interruptions, unsafe, http.service]).toEqual([1, [], undefined])
  },
)

test.each([
  [{ instances: Array.from({ length: 101 }, (_, n) => `a:${n + 1}`), ttl: 5 }, '', '413 '],
  [{ metadata: { 'dns.route': 'role=boss' } }, '', '400 dns.route: role must be'],
  [{ tll: 5 }, '', '400 tll: unknown key "tll", did you mean ttl?'],
  [[], '', '400 definition: expected a table'],
  [DB, 'prune=true', '400 prune=true requires the "owner" parameter'],
  [DB, 'dryRun=ture', '400 dryRun must be true or false'],
  [DB, 'owner=a,b', '400 an owner must have'],
])('invalid request %# is rejected before any write', async (definition, params, error) => {
  await using http = new Fixture()
  expect(await http.apply(definition, params)).toEqual([expect.stringContaining(error)])
  expect(http.store.writes).toBe(0)
})

function numbered(prefix: string, count: number, value: unknown): JsonObject {
  return Object.fromEntries(Array.from({ length: count }, (_, n) => [`${prefix}${n}`, value]))
}

describe('limits', () => {
  const { keysMax, bytesMax } = DEFAULT_HTTP_LIMITS.metadata

  test('named keys count towards the metadata limits', async () => {
    await using http = new Fixture()
    const names = numbered('n', 2, 'a=b')
    for (const metadata of [numbered('k', keysMax - 1, 'v'), { k: 'v'.repeat(bytesMax - 1) }]) {
      expect(await http.apply({ names, metadata })).toEqual([
        expect.stringMatching(/^400 .*metadata/),
      ])
    }
    expect(http.store.writes).toBe(0)
  })

  test('several requests cannot exceed the metadata limits, but can replace all keys', async () => {
    await using http = new Fixture()
    await http.apply({ metadata: numbered('a', keysMax, 'v') }, 'owner=a')
    const metadata = numbered('b', keysMax, 'v')
    expect(await http.apply({ metadata }, 'owner=a')).toEqual([
      expect.stringMatching(/^400 .*metadata/),
    ])
    await http.apply({ metadata }, 'owner=a&prune=true')
    expect([...(http.service?.settings.metadata.keys() ?? [])]).toEqual(Object.keys(metadata))
  })

  test('too many clusters are rejected before planning, whose cost is quadratic', async () => {
    await using http = new Fixture()
    const clusters = numbered('c', 1_001, { check: { type: 'tcp' } })
    expect(await http.apply({ clusters })).toEqual([
      '400 clusters: at most 1000 clusters are allowed',
    ])
  })
})

describe('an address that moves to another cluster', () => {
  const moved = { instances: [{ address: '10.0.0.1:5432', cluster: 'east' }] }

  test.each(['', '&prune=true'])('stays drained and disabled (%s)', async (prune) => {
    await using http = new Fixture()
    await http.apply({ instances: ['10.0.0.1:5432'] }, 'owner=a')
    await http.text(`POST /cairn/v1/instance/drain?${ONE}`)
    await http.text(`PUT /nacos/v1/ns/instance?${ONE}&enabled=false`)
    await http.apply(moved, `owner=a${prune}`)
    const east = http.instances.find(({ cluster }) => cluster === 'east')
    expect(east).toMatchObject({ enabled: false, drain: { by: 'operator' } })
  })

  test('is drained in both clusters, unless the request names one', async () => {
    await using http = new Fixture()
    await http.apply({ instances: ['10.0.0.1:5432'] })
    await http.apply(moved)
    const drained = async (method: string, query: string): Promise<readonly unknown[]> => {
      const text = await http.text(`${method} /cairn/v1/instance/drain?${ONE}${query}`)
      const { changed } = JSON.parse(text) as JsonObject
      return [changed, ...http.instances.map(({ drain }) => drain !== undefined)]
    }
    expect(await drained('POST', '&clusterName=DEFAULT')).toEqual([true, true, false])
    expect(await drained('POST', '')).toEqual([true, true, true])
    expect(await drained('POST', '')).toEqual([false, true, true])
    expect(await drained('DELETE', '')).toEqual([true, true, false])
    expect(await drained('DELETE', '&clusterName=DEFAULT')).toEqual([true, false, false])
  })
})

const addresses = (net: number): readonly string[] =>
  Array.from({ length: net === 1 ? 40 : 55 }, (_, i) => `10.0.${net}.${i + 1}:80`)

test('a large definition replaces and prunes instances in several parts', async () => {
  await using http = new Fixture()
  await http.apply({ instances: addresses(1), ttl: 5 }, 'owner=a')
  await http.apply({ instances: addresses(2).slice(0, 1) }, 'owner=b')
  await http.apply(
    { instances: [...addresses(1).slice(0, 3), ...addresses(3)] },
    'owner=a&prune=true',
  )
  const perNet = Map.groupBy(http.instances, ({ ip }) => ip.split('.')[2])
  expect([...perNet.values()].map(({ length }) => length)).toEqual([3, 1, 55])
  expect(http.ttl).toBeUndefined()
})

test('a selector that looks like a pattern gets a note only while it matches nothing', async () => {
  await using http = new Fixture()
  const instances = [{ address: '10.0.0.1:80', metadata: { path: '/api/*' } }]
  expect(await http.apply({ instances, route: 'path=/api/*' })).toHaveLength(2)
  const warning = expect.stringContaining('path~=/api matches no instance')
  expect(await http.apply({ route: 'path~=/api' })).toEqual(['change route', warning])
  expect(await http.json('GET /cairn/v1/service?serviceName=db')).toMatchObject({
    invalidMetadata: [{ key: 'dns.route', message: warning, isWarning: true }],
  })
})

async function withHolder(label: string): Promise<Fixture> {
  const http = new Fixture()
  const metadata = `dns.name.${label}=*`
  await http.text('POST /nacos/v1/ns/service?serviceName=orders', `metadata=${metadata}`)
  return http
}

describe('an extra name of another service', () => {
  test.each([
    ['reports', { names: { reports: '*' } }],
    ['db', { ttl: 5 }],
    ['db', { instances: ['10.0.0.1:80'] }],
  ])('%s cannot be taken by %j', async (label, definition) => {
    await using http = await withHolder(label)
    for (const params of ['dryRun=true', 'force=true']) {
      expect(await http.apply(definition, params)).toEqual([
        expect.stringContaining(`409 the DNS name ${label} belongs to the service orders`),
      ])
    }
    expect(http.service).toBeUndefined()
  })

  test('stays with its holder when a Nacos client registers it, and both sides are told', async () => {
    await using http = await withHolder('db')
    const events: string[] = []
    http.telemetry.event = (...[, event]: unknown[]) => void events.push(String(event))
    expect(await http.text(`POST /nacos/v1/ns/instance?${ONE}`)).toBe('ok')
    expect(await http.text('GET /cairn/v1/dns/explain?name=db.nacos')).toContain('@@orders')
    expect(events).toContain('name_in_use')
    expect(await http.apply({})).toEqual(['the DNS name db is an extra name of the service orders'])
    expect(
      await http.text('PUT /cairn/v1/service/definition?serviceName=orders', 'definition={}'),
    ).toContain('the service db also wants the name db, which stays here')
  })

  test('can be moved only by the one owner that has applied it, with write permission', async () => {
    await using http = await securedFixture({ shop: 'other:*:*' })
    for (const name of ['green', 'live']) {
      await http.member.accountAdmin.addPermission(
        internalGrant({ action: 'admin' }),
        parseRoleName('role-of-shop'),
        parseRight(`public:*:naming/${name}`, 'rw'),
      )
    }
    const put = async (user: string, service: string, owner: string): Promise<number> => {
      const path = `/cairn/v1/service/definition?serviceName=${service}&owner=${owner}&${as(user)}`
      const dryRun = `&dryRun=${service === 'green'}`
      return (await http.request(`PUT ${path}${dryRun}`, 'definition={"names":{"live":"*"}}'))
        .status
    }
    await put('ops', 'blue', 'a')
    expect(await put('ops', 'green', 'a')).toBe(200)
    expect(await put('ops', 'green', 'b')).toBe(409)
    expect(await put('shop', 'green', 'a')).toBe(409)
    await put('ops', 'blue', 'b')
    expect(await put('ops', 'green', 'a')).toBe(409)
  })

  test('does not displace a service that had the name first', async () => {
    await using http = new Fixture()
    await http.text(`POST /nacos/v1/ns/instance?${ONE}`)
    await http.text('POST /nacos/v1/ns/service?serviceName=orders', 'metadata=dns.name.db=*')
    await http.apply({ instances: ['10.0.0.2:80'], ttl: 5 })
    expect(http.service).toMatchObject({ yields: undefined, instances: { size: 2 } })
  })
})

test('a user who may only write learns nothing about what an owner has applied', async () => {
  await using http = await securedFixture({ blind: 'other:*:*' })
  await http.member.accountAdmin.addPermission(
    internalGrant({ action: 'admin' }),
    parseRoleName('role-of-blind'),
    parseRight('public:*:naming/*', 'w'),
  )
  const put = (user: string, params: string, definition: object): Promise<string> =>
    http.text(`PUT ${PATH}&${as(user)}&${params}`, `definition=${JSON.stringify(definition)}`)
  await put('ops', 'owner=a', { instances: ['10.0.0.1:5432'], route: 'zone=hidden', ttl: 5 })
  const preview = (user: string): Promise<string> =>
    put(user, 'owner=a&dryRun=true', { route: 'zone=guess' })
  expect(await preview('ops')).toMatch(/zone=hidden.*10\.0\.0\.1.*ttl/)
  expect(JSON.parse(await preview('blind'))).toMatchObject({ changed: true, notes: [] })
  expect(await preview('blind')).not.toContain('hidden')
  const pruning = await http.request(`DELETE ${PATH}&${as('blind')}&owner=a&dryRun=true`)
  expect(pruning.status).toBe(403)
  expect((await http.request(`DELETE ${PATH}&${as('blind')}&owner=a`)).status).toBe(200)
})

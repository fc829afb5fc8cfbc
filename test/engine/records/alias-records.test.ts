import { expect, test, vi } from 'vitest'
import { parseName } from '../../../src/core/dns/name.ts'
import { typeName } from '../../../src/core/dns/rdata/type-names.ts'
import { toGenericAlias } from '../../../src/core/dns/stored/alias-format.ts'
import { readZone } from '../../../src/core/dns/zone-file/read-zone.ts'
import { at, DnsFixture } from '../../core/dns/answer/fixture.ts'
import { refOf, setRoles, withMetadata } from '../../core/dns/answer/routing-fixture.ts'
import { MemoryStore } from '../memory-store.ts'
import { editsOf, Site } from './site.ts'
import { UpdateSite } from './update-site.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'

const SHOP = refOf('shop')
const GENERIC = String.raw`\# 12 0473686F70056E61636F7300`
const FOREIGN = toGenericAlias('lb.example.')
const MX = { type: 15, ttl: 60, values: ['10 mail.lan.'] }

async function startShop(options?: Parameters<typeof Site.start>[0]): Promise<Site> {
  const site = await Site.start(options)
  site.dns.put(SHOP, [at('10.0.0.1'), at('fd00::1')])
  await site.addZone('lan.')
  for (const record of ['MX 10 mail.lan', '192.0.2.1', 'ALIAS Shop.Nacos'])
    await site.run(`add lan ${record}`)
  return site
}

function storedSets(store: MemoryStore): readonly unknown[] {
  return (JSON.parse(store.entries.get('dns/name/lan.')?.value ?? '') as { sets: unknown[] }).sets
}

/** Starts a member whose store has these sets at `lan`, as another version has written them. */
async function startWith(store: MemoryStore, sets: readonly unknown[]): Promise<Site> {
  await startShop({ store })
  const value = JSON.stringify({ since: 1, sets })
  for (const [key, entry] of store.entries)
    if (key === 'dns/name/lan.') store.entries.set(key, { ...entry, value })
  return Site.start({ store })
}

const transferredTypes = (site: Site): readonly string[] =>
  site.transfer('lan.').map(({ type }) => typeName(type))

test('an ALIAS answers only addresses, under its own name and with the TTL of the service', async () => {
  const site = await startShop()
  await site.run('add *.web.lan lan.')
  const { dns } = site
  expect(dns.query('lan').answers).toMatchObject([{ owner: 'lan.', ttl: 1, data: '10.0.0.1' }])
  expect(dns.lookup('lan', 'AAAA')).toBe(dns.lookup('shop.nacos', 'AAAA'))
  expect(dns.lookup('a.web.lan')).toBe('lan. 10.0.0.1')
  expect(dns.query('lan', 'MX').answers).toHaveLength(1)
  for (const type of ['SRV', 'TXT', 'CNAME'] as const) expect(dns.lookup('lan', type)).toBe('-')
  for (const name of ['_all.lan', '_ldap._tcp.lan'])
    expect(dns.lookup(name, 'SRV')).toBe('NXDOMAIN')
  expect(transferredTypes(site)).toEqual(['SOA', 'NS', 'A', 'MX', 'CNAME'])
})

test.each<[string, (dns: DnsFixture) => void]>([
  ['is missing', (dns) => dns.remove(SHOP)],
  ['is empty', (dns) => dns.put(SHOP, [])],
  ['has only a host name', (dns) => dns.put(SHOP, [at('lb.cloud.example')])],
])('if the service %s, the ALIAS gives NODATA that no cache keeps', async (_, change) => {
  const { dns } = await startShop()
  change(dns)
  expect(dns.query('lan')).toMatchObject({
    rcode: 0,
    answers: [],
    authorities: [{ owner: 'lan.', ttl: 0 }],
  })
  expect(dns.query('lan', 'TXT').authorities[0]?.ttl).toBeGreaterThan(0)
})

test('unknown roles and a warm-up fail only the addresses', async () => {
  const { dns } = await startShop()
  dns.put(SHOP, [at('10.0.0.1'), at('10.0.0.2')], withMetadata({ 'dns.route': 'role=primary' }))
  setRoles(dns, SHOP, ['replica', 'primary'])
  expect(dns.lookup('lan')).toBe('10.0.0.2')
  setRoles(dns, SHOP, undefined)
  expect(dns.lookup('lan')).toBe('SERVFAIL')
  dns.remove(SHOP)
  dns.table.setComplete('no')
  expect(dns.lookup('lan')).toBe('SERVFAIL')
  expect(dns.query('lan', 'MX').answers).toHaveLength(1)
})

test('a view hides the service behind an ALIAS', async () => {
  const views = [
    { namespaces: ['prod'], networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }] },
  ]
  const dns = new DnsFixture({ table: { views }, responder: { visibility: { views } } })
  const site = await startShop({ dns })
  dns.put(refOf('pay', undefined, 'prod'), [at('10.0.0.9')])
  await site.run('set lan ALIAS pay.default.prod.nacos')
  expect(dns.lookup('lan')).toBe('-')
  dns.responder.client.setV4(0x0a01_0001)
  expect(dns.lookup('lan')).toBe('10.0.0.9')
})

test('a name and its short name change between addresses, an ALIAS and a CNAME in one step', async () => {
  const site = await startShop()
  await site.run('add git.corp 192.0.2.2', { hasShortName: true })
  for (const [line, answer] of [
    ['set git.corp ALIAS shop.nacos', '10.0.0.1'],
    ['delete git.corp ALIAS SHOP.nacos', '192.0.2.2'],
    ['add git.corp ALIAS shop.nacos', '10.0.0.1'],
    ['set git.corp shop.nacos', 'shop.nacos. 10.0.0.1'],
    ['set git.corp ALIAS shop.nacos', '10.0.0.1'],
    ['set git.corp 192.0.2.3', '192.0.2.3'],
  ] as const) {
    await site.run(line)
    expect([line, site.dns.lookup('git.corp'), site.dns.lookup('git')]).toEqual([
      line,
      answer,
      answer,
    ])
  }
})

test.each([
  ['a.lan. ALIAS lb.example.', "a service's full DNS name"],
  ['a.lan. ALIAS nacos.', "a service's full DNS name"],
  ['a.lan. ALIAS _all.shop.nacos.', 'without a prefix'],
  [`a.lan.\t60\tIN\tTYPE65401\t${FOREIGN} ; ALIAS lb.example.`, "a service's full DNS name"],
  ['*.lan. ALIAS shop.nacos.', 'a wildcard cannot'],
  ['a.lan. ALIAS a.nacos.\n ALIAS b.nacos.', 'only one ALIAS'],
  ['a.lan. ALIAS a.nacos.\n CNAME b.nacos.', 'cannot coexist'],
  ['a.lan. ALIAS a.nacos.\n NS ns.example.', 'both ALIAS and NS'],
  [`lan. TYPE65401 ${FOREIGN}`, 'both ALIAS and TYPE65401'],
])('%j is refused', async (text, error) => {
  await expect((await startShop()).import(text)).rejects.toThrow(error)
})

test('a served zone file cannot have an ALIAS', () => {
  const { errors } = readZone('@ 60 ALIAS shop.nacos.', 'zone', parseName('lan'))
  expect(JSON.stringify(errors)).toContain('only as a stored record')
})

test('a secondary needs a static address', async () => {
  const listed = {
    zone: 'lan.',
    secondary: '',
    state: 'current',
    serial: 1,
    ownSerial: 1,
    isLasting: false,
  } as const
  const site = await startShop({
    ports: { hasTransfers: () => true, listSecondaries: () => [listed] },
  })
  await expect(site.run('add a.lan ALIAS shop.nacos')).rejects.toThrow('need a static address')
  expect((await site.run('add lan 192.0.2.2')).warnings).toMatchObject([{ code: 'beside_alias' }])
  expect((await site.run('delete lan A')).warnings).toMatchObject([
    { code: 'alias_not_transferred' },
  ])
})

test('deleting an ALIAS warns of the static addresses that answer again', async () => {
  const site = await startShop()
  await site.run('add old.lan 192.0.2.9')
  for (const name of ['old.lan', 'new.lan']) await site.run(`set ${name} ALIAS shop.nacos`)
  expect((await site.run('delete old.lan ALIAS')).warnings).toMatchObject([
    { code: 'addresses_uncovered', name: 'old.lan.', others: ['192.0.2.9'] },
  ])
  expect((await site.run('set new.lan 192.0.2.8')).warnings).toBeUndefined()
})

test('an export keeps the ALIAS, with or without its comments', async () => {
  const site = await startShop()
  const text = await site.export('lan.')
  expect(text).toContain(`TYPE65401\t${GENERIC} ; ALIAS shop.nacos.\n`)
  for (const file of [text, text.replaceAll(/ ;.*/g, '')]) {
    const copy = await Site.start()
    copy.dns.put(SHOP, [at('10.0.0.7')])
    await copy.import(file, { owner: 'git' })
    expect(copy.dns.lookup('lan')).toBe('10.0.0.7')
    expect((await copy.import(file, { owner: 'git', isPrune: true })).changes).toEqual([])
  }
  await site.import('$ORIGIN nacos.\nlan. ALIAS SHOP\nlan. A 192.0.2.9')
  expect(site.dns.lookup('lan')).toBe('10.0.0.1')
})

test('a dynamic update changes neither an ALIAS nor its addresses', async () => {
  const updates = await UpdateSite.start()
  await updates.site.run('add a.lan ALIAS shop.nacos')
  for (const line of [
    'add a.lan 60 A 10.0.0.1',
    'delete a.lan',
    `add b.lan 60 TYPE65401 ${GENERIC}`,
  ])
    expect(await updates.update(line)).toBe('REFUSED')
  expect(await updates.update('add a.lan 60 TXT "token"')).toBe('NOERROR')
})

test.each([FOREIGN, String.raw`\# 1 FF`])(
  'TYPE65401 %s is an unknown type like any other',
  async (value) => {
    const updates = await UpdateSite.start()
    expect(await updates.update(`add a.lan 60 TYPE65401 ${value}`, 'add a.lan 60 A 10.0.0.5')).toBe(
      'NOERROR',
    )
    const { site, dns } = updates
    expect((await site.import(await site.export())).changes).toEqual([])
    expect(dns.query('a.lan', 65_401).answers).toHaveLength(1)
    expect(dns.lookup('a.lan')).toBe('10.0.0.5')
    expect(transferredTypes(site)).toContain('TYPE65401')
  },
)

test('an ALIAS is stored in a form that 0.9.0 reads, and ends if that version changes its value', async () => {
  const store = new MemoryStore()
  await startShop({ store })
  const alias = { type: 65_401, ttl: 60, values: [GENERIC], alias: 'shop.nacos.' }
  expect(storedSets(store).at(-1)).toEqual(alias)
  expect(await (await Site.start({ store })).export()).toContain('; ALIAS')
  const changed = await startWith(new MemoryStore(), [{ ...alias, values: [FOREIGN] }])
  expect(changed.dns.query('lan', 65_401).answers).toHaveLength(1)
})

test('an unreadable set is kept and reported, and hides no other set', async () => {
  const store = new MemoryStore()
  const unreadable = [{ type: 1, ttl: 5, values: ['later'], more: 1 }, { type: 'NEW' }, null]
  const site = await startWith(store, [...unreadable, MX])
  expect(site.dns.query('lan', 'MX').answers).toHaveLength(1)
  expect(transferredTypes(site)).toEqual(['SOA', 'NS', 'MX'])
  await expect(site.run('add lan 10.0.0.1')).rejects.toThrow('cannot read')
  for (const line of ['add lan TXT a', 'delete lan MX', 'delete lan TXT']) await site.run(line)
  expect(storedSets(store)).toEqual(unreadable)
  expect(site.fixture.member.durable.unreadable).toBe(1)
  await site.run('delete lan UNREADABLE')
  expect(site.fixture.member.durable.unreadable).toBe(0)
})

test.each([
  [1, 'set a.lan b.lan'],
  [5, 'add a.lan TXT a'],
])('an unreadable set of type %i prevents "%s"', async (type, line) => {
  const store = new MemoryStore()
  await (await startShop({ store })).run('add a.lan 192.0.2.2')
  const value = JSON.stringify({ since: 1, sets: [{ type, ttl: 5, values: [] }] })
  for (const [key, entry] of store.entries)
    if (key === 'dns/name/a.lan.') store.entries.set(key, { ...entry, value })
  await expect((await Site.start({ store })).run(line)).rejects.toThrow('cannot read')
})

test('a static address that replaces an ALIAS takes its short name', async () => {
  const site = await startShop()
  await site.run('add git.lan ALIAS shop.nacos', { hasShortName: true })
  await site.import('git.lan. 60 A 192.0.2.2')
  await site.run('set git.lan 192.0.2.2')
  expect(site.dns.lookup('git')).toBe('192.0.2.2')
})

test('a comment does not make an ALIAS of a TYPE65401 record with an outside target', async () => {
  const site = await startShop()
  await site.import(`a.lan. 60 IN TYPE65401 ${FOREIGN} ; ALIAS to the load balancer`)
  expect(site.dns.query('a.lan', 65_401).answers).toHaveLength(1)
})

test('an ALIAS is among the aliases of its service, for as long as that has an address', async () => {
  const site = await startShop()
  const { registry, localNames } = site.fixture.member
  const register = (...hosts: readonly string[]): void => {
    const instances = hosts.map((host) => at(host))
    site.dns.put(SHOP, instances, withMetadata({ 'dns.cname': 'true' }))
    vi.spyOn(registry, 'snapshot', 'get').mockReturnValue(site.dns.snapshot)
  }
  await site.run('add www.lan lan.')
  // With a CNAME at `lan`, this host name would close a loop.
  register('10.0.0.1', 'www.lan')
  expect([...localNames.listAliases(SHOP)]).toEqual(['lan.', 'www.lan.'])
  expect(localNames.view().follow('www.lan.')).toMatchObject({ kind: 'service', isUp: true })
  register('lb.cloud.example')
  expect(localNames.view().follow('lan.')).toEqual({ kind: 'missing', name: 'shop.nacos.' })
  await expect(site.run('add b.lan ALIAS shop.nacos')).rejects.toThrow('only with host names')
  // A writer of records learns nothing about a service that it may not read.
  const grant = internalGrant({ action: 'write_records' })
  vi.spyOn(grant, 'may').mockReturnValue(false)
  await site.settle(
    site.records.changes.change(grant, { edits: editsOf('add b.lan ALIAS shop.nacos') }),
  )
})

import { expect, test } from 'vitest'
import { parseName } from '../../../src/core/dns/name.ts'
import { parseMove } from '../../../src/core/dns/stored/shared-addresses.ts'
import { planRestoredZones } from '../../../src/core/dns/stored/restored-serials.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { DnsFixture } from '../../core/dns/answer/fixture.ts'
import { ForwardFixture } from '../../core/dns/forward/forward-fixture.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { MemoryStore } from '../memory-store.ts'
import { editsOf, READER, Site, WRITER } from './site.ts'

const FILE =
  '$TTL 60\n@ SOA ns ops 500 1 1 1 1\n@ NS ns\nns A 10.0.0.53\nwww A 10.0.0.1\na.lab A 10.0.0.2\n'
const REVERSE = { isReverse: true }

test('add extends a set, set replaces it, and a repeated command changes nothing', async () => {
  const site = await Site.start()
  await site.run('add NAS.lan 10.0.0.5|fd00::5')
  await site.run('add nas.lan. 10.0.0.6', { ttl: 5 })
  expect(site.dns.lookup('nas.LAN')).toBe('10.0.0.5 10.0.0.6')
  expect((await site.run('add nas.lan 10.0.0.6')).changes).toEqual([])
  expect((await site.run('set nas.lan 10.0.0.7')).changes).toEqual([
    { name: 'nas.lan.', type: 'A', from: '10.0.0.5, 10.0.0.6 (TTL 5)', to: '10.0.0.7 (TTL 5)' },
  ])
  await site.run('set nas.lan web.nacos')
  expect(await site.export()).toBe('; cairn: all records\nnas.lan.\t60\tIN\tCNAME\tweb.nacos.\n')
  await site.run('delete nas.lan WEB.nacos')
  expect(site.dns.lookup('nas.lan')).toBe('REFUSED')
  expect(site.records.store.tree.nodes.size).toBe(0)
})

test.each([
  ['add a.lan 10.0.0.300', 'not a valid address'],
  ['add a.lan 10.0.0', 'not a valid address'],
  ['add a.lan 10.0.0.5x', 'not a valid address'],
  ['add a.lan 10.0.0.5:80', 'not a valid address'],
  ['add a.lan fd00:::1', 'not a valid address'],
  ['add a.lan CNAME 10.0.0.5', 'an address, not a host name'],
  ['add 10.0.0.5 a.lan', 'an address, not a name'],
  ['add * 10.0.0.5', 'every name'],
  ['add web*.lan 10.0.0.5', 'whole first label'],
  ['add bücher.lan 10.0.0.5', 'xn--'],
  ['add a.lan a.lan', 'alias of itself'],
  ['add nas.lan b.lan', 'cannot coexist'],
  ['add a.lan NS b.lan', 'need a stored zone'],
  ['add a.lan DNSKEY 256 3 13 AA==', 'signed zone'],
  ['add a.lan MX mail.lan', 'must be an integer'],
  ['add a.nacos 10.0.0.5', 'generates from its services'],
  ['add b.file 10.0.0.5', 'zone file of file.'],
])('%s is refused', async (line, message) => {
  const site = await Site.start()
  site.dns.loadZone('file.', FILE)
  await site.run('add nas.lan 10.0.0.5')
  const before = await site.export()
  await expect(site.run(line)).rejects.toThrow(message)
  expect(await site.export()).toBe(before)
})

test.each([false, true])(
  'outside zones, a record takes only its name (fast: %s)',
  async (isShort) => {
    const forwarding = new ForwardFixture({ isShort, zones: { 'ad.apps.com': '192.0.2.9' } })
    const site = await Site.start({ dns: forwarding.dns })
    forwarding.upstreamReply = (name) => ({
      answers: [`${name} 60 A 192.0.2.1`, `${name} 60 NS ns.up.`],
    })
    const ask = (name: string, type: 'A' | 'AAAA' | 'NS' = 'A'): string => {
      const { rcode, answers } = forwarding.query(name, type)
      return answers.map(({ data }) => data).join() || `rcode ${rcode}`
    }
    expect(ask('dev')).toBe('192.0.2.1')
    for (const line of ['dev 10.0.0.1', '*.apps.com 10.0.0.2', 'own.apps.com 10.0.0.3'])
      await site.run(`add ${line}`)
    expect(['dev', 'web.dev', 'apps.com'].map((name) => ask(name))).toEqual([
      '10.0.0.1',
      '192.0.2.1',
      '192.0.2.1',
    ])
    expect(ask('dev', 'AAAA')).toBe('rcode 0')
    expect(ask('dev', 'NS')).toBe('ns.up.')
    const below = ['a.b', 'own', 'x.own', 'dc.ad'].map((label) => ask(`${label}.apps.com`))
    expect(below).toEqual(['10.0.0.2', '10.0.0.3', '10.0.0.2', '192.0.2.1'])
    forwarding.upstreamReply = () => ({ flags: 0x8183 })
    expect(ask('own.apps.com', 'NS')).toBe('rcode 0')
    // An upstream alias for the overridden name would replace its address in other caches.
    forwarding.upstreamReply = (name) => ({ answers: [`${name} 60 CNAME cdn.up.`] })
    expect(ask('y.apps.com', 'NS')).toBe('rcode 0')
    forwarding.upstreamReply = (name) => ({
      answers: [`${name} 60 CNAME dev.`, 'dev. 60 A 192.0.2.1'],
    })
    expect(ask('alias.org')).toBe('dev.,10.0.0.1')
  },
)

test('a PTR follows its address, ends with it, and cannot be claimed twice', async () => {
  const site = await Site.start()
  const ptr = (last: number): string => site.dns.lookup(`${last}.0.0.10.in-addr.arpa`, 'PTR')
  await site.run('add nas.lan 10.0.0.5', REVERSE)
  await site.run('add nas.lan 10.0.0.9')
  expect([ptr(5), ptr(9)]).toEqual(['nas.lan.', 'REFUSED'])
  await expect(site.run('add b.lan 10.0.0.5', REVERSE)).rejects.toThrow('already points to nas.lan')
  await expect(site.run('add 5.0.0.10.in-addr.arpa PTR b.lan')).rejects.toThrow('follows')
  await site.addZone('10.in-addr.arpa.', { serial: 1 })
  await site.run('set nas.lan 10.0.0.6')
  expect([ptr(5), ptr(6), site.serialOf('10.in-addr.arpa.')]).toEqual(['NXDOMAIN', 'nas.lan.', 2])
  await site.run('delete nas.lan')
  expect([ptr(6), site.serialOf('10.in-addr.arpa.')]).toEqual(['NXDOMAIN', 3])
})

test.each([undefined, '10.in-addr.arpa.', '0.0.10.in-addr.arpa.'])(
  'in dns.reverse_zones, instances keep the unclaimed addresses (stored zone: %s)',
  async (zone) => {
    const dns = new DnsFixture({ table: { reverseZones: [parseName('10.in-addr.arpa.')] } })
    const site = await Site.start({ dns })
    const ptr = (last: number): string => dns.lookup(`${last}.0.0.10.in-addr.arpa`, 'PTR')
    const register = (...all: number[]): void =>
      dns.put(
        ref('web'),
        all.map((last) => instance(last)),
      )
    register(5)
    if (zone !== undefined) await site.addZone(zone)
    await site.run('add nas.lan 10.0.0.5|10.0.0.6', REVERSE)
    register(6, 7)
    expect([5, 6, 7, 8].map(ptr)).toEqual(['nas.lan.', 'nas.lan.', '10-0-0-7.nacos.', 'NXDOMAIN'])
    await site.run('delete nas.lan')
    expect([5, 6].map(ptr)).toEqual(['NXDOMAIN', '10-0-0-6.nacos.'])
    dns.table.setComplete('no')
    expect(ptr(8)).toBe('SERVFAIL')
    dns.table.setComplete('always')
    register()
    expect(dns.lookup('0.10.in-addr.arpa', 'PTR')).toBe(zone?.startsWith('0') ? '-' : 'NXDOMAIN')
  },
)

test('a zone adopts the records below it, and deleting it can release them', async () => {
  const site = await Site.start()
  await site.run('add a.b.lan 10.0.0.5')
  const ask = (): string[] => ['a.b.lan', 'b.lan', 'c.lan'].map((name) => site.dns.lookup(name))
  await site.addZone('lan.')
  expect(ask()).toEqual(['10.0.0.5', '-', 'NXDOMAIN'])
  expect(site.dns.lookup('lan', 'NS')).toBe('ns1.nacos.')
  expect((await site.addZone('lan.')).changes).toEqual([])
  await site.removeZone('lan.', true)
  expect(ask()).toEqual(['10.0.0.5', 'REFUSED', 'REFUSED'])
  await site.addZone('lan.')
  await site.removeZone('lan.')
  expect(ask()).toEqual(['REFUSED', 'REFUSED', 'REFUSED'])
})

test('a stored zone below a zone file takes its names, and gives them back', async () => {
  const site = await Site.start()
  site.dns.loadZone('lan.', FILE)
  await site.addZone('lab.lan.')
  await site.run('add b.lab.lan 10.0.0.9')
  const ask = (): string[] =>
    ['www', 'a.lab', 'b.lab'].map((name) => site.dns.lookup(`${name}.lan`))
  expect(ask()).toEqual(['10.0.0.1', 'NXDOMAIN', '10.0.0.9'])
  site.dns.loadZone('lan.', `${FILE}c.lab A 10.0.0.3\n`)
  expect([...ask(), site.dns.lookup('c.lab.lan')]).toEqual([
    '10.0.0.1',
    'NXDOMAIN',
    '10.0.0.9',
    'NXDOMAIN',
  ])
  await site.removeZone('lab.lan.')
  expect(ask()).toEqual(['10.0.0.1', '10.0.0.2', 'NXDOMAIN'])
})

test('the transfer and export of a zone delegate to the stored zones below it', async () => {
  const site = await Site.start()
  await site.addZone('lan.', { serial: 1 })
  await site.addZone('lab.lan.')
  await site.addZone('deep.lab.lan.')
  const records = async (): Promise<string[]> =>
    (await site.export('lan.')).split('\n').slice(2, -1)
  expect(await records()).toEqual(['lab.lan.\t60\tIN\tNS\tns1.nacos. ; cairn: generated'])
  const serial = site.serialOf('lan.') ?? 0
  expect(serial).toBeGreaterThan(1)
  for (const line of ['lab.lan NS ns.lab.lan', 'ns.lab.lan 10.0.0.53', 'www.lab.lan 10.0.0.1'])
    await site.run(`add ${line}`)
  expect(await records()).toEqual([
    'lab.lan.\t60\tIN\tNS\tns.lab.lan.',
    'ns.lab.lan.\t60\tIN\tA\t10.0.0.53',
  ])
  expect(site.serialOf('lan.')).toBe(serial + 2)
  expect(site.transfer('lan.')).toHaveLength(4)
  expect((await site.import(await site.export('lan.'))).changes).toEqual([])
})

test('an imported zone takes over from its file without a gap, with a higher serial', async () => {
  const site = await Site.start()
  const { dns } = site
  dns.table.setMembers([])
  dns.loadZone('lan.', FILE)
  await site.import(FILE.replace('10.0.0.1', '10.0.0.8'), { domain: 'lan.' })
  expect([dns.lookup('www.lan'), site.serialOf('lan.'), site.faults]).toEqual([
    '10.0.0.1',
    501,
    ['records_hidden lan.'],
  ])
  dns.loadZone('lan.', FILE.replace('500', '700'))
  await site.settle(Promise.resolve())
  expect(site.serialOf('lan.')).toBe(701)
  for (const _ of dns.table.removeStatic(parseName('lan.')))
    expect(dns.lookup('www.lan')).toMatch(/^10/)
  expect([dns.lookup('www.lan'), site.faults]).toEqual(['10.0.0.8', []])
})

test('the generated NS records follow the members, with a higher serial', async () => {
  const site = await Site.start()
  await site.addZone('lan.', { serial: 7 })
  site.dns.table.setMembers(
    ['10.0.0.1', 'b.example'].map((host) => ({ host, httpPort: 1, isAlive: true })),
  )
  await site.settle(Promise.resolve())
  expect([site.dns.lookup('lan', 'NS'), site.serialOf('lan.')]).toEqual([
    'ns1.nacos. b.example.',
    8,
  ])
})

test('the name servers of a zone have the limit of other sets', async () => {
  const site = await Site.start()
  const nameServers = Array.from({ length: 1_001 }, (_, i) => `ns${i}.example.`)
  await expect(site.addZone('lan.', { nameServers })).rejects.toThrow('at most 1000 values')
})

test('one write changes 90 names, and its prerequisites see a concurrent change', async () => {
  const store = new MemoryStore()
  const [a, b] = [await Site.start({ store }), await Site.start({ store })]
  await a.addZone('lan.', { serial: 1 })
  const names = Array.from({ length: 90 }, (_, i) => i)
  for (const verb of ['add', 'delete']) {
    const edits = names.flatMap((i) => editsOf(`${verb} h${i}.lan 10.0.0.${i}`, REVERSE))
    await a.settle(a.records.changes.change(WRITER, { edits }))
  }
  expect(b.serialOf('lan.')).toBe(3)
  // The other member's write lands between the decision and its commit.
  const commit = store.commit.bind(store)
  store.commit = async (write) => {
    store.commit = commit
    await b.run('add lease.lan TXT taken')
    return commit(write)
  }
  const change = a.records.changes.change(WRITER, {
    edits: editsOf('add host.lan 10.0.0.1'),
    checkPrerequisites: ({ nodes }) => {
      if (nodes.has('lease.lan.')) throw new CairnError('conflict', 'the name is in use')
    },
  })
  await expect(a.settle(change)).rejects.toThrow('in use')
  expect(a.dns.lookup('host.lan')).toBe('NXDOMAIN')
})

test('a restart and a restore serve the stored state, and so do transfers', async () => {
  const store = new MemoryStore()
  const site = await Site.start({ store })
  await site.addZone('lan.', { serial: 1 })
  await site.run('add old.lan 10.0.0.1', REVERSE)
  const backup = [...store.entries.values()]
  await site.run('delete old.lan')
  await site.run('add new.lan 10.0.0.2')
  await site.addZone('other.')
  const { changes, unknown } = planRestoredZones(
    valuesOf(backup),
    valuesOf(store.entries.values()),
    0,
  )
  expect([unknown, planRestoredZones(valuesOf(backup), new Map(), 0).unknown]).toEqual([
    [],
    ['lan.'],
  ])
  store.restore(
    backup.map(({ key, revision, value }) => ({
      key,
      revision,
      value: changes.find((change) => change.key === key)?.value ?? value,
    })),
  )
  for (const each of [site, await Site.start({ store })]) {
    const { dns, records } = each
    expect(['old.lan', 'new.lan', 'other'].map((name) => dns.lookup(name))).toEqual([
      '10.0.0.1',
      'NXDOMAIN',
      'REFUSED',
    ])
    expect(dns.lookup('1.0.0.10.in-addr.arpa', 'PTR')).toBe('old.lan.')
    expect(records.store.tree.zones.get('lan.')?.serial).toBe(5)
    expect(each.transfer('lan.')).toHaveLength(3)
  }
})

test('a change keeps the properties of a later version', async () => {
  const store = new MemoryStore()
  const site = await Site.start({ store })
  await site.run('add a.lan 10.0.0.1')
  store.restore(
    [...store.entries.values()].map(({ key, revision, value }) => ({
      key,
      revision,
      value: value.replaceAll('{', '{"later":1,'),
    })),
  )
  await site.run('add a.lan 10.0.0.2')
  expect(store.entries.get('dns/name/a.lan.')?.value.match(/later/g)).toHaveLength(2)
})

test('at the limit, records can still be replaced and deleted', async () => {
  const site = await Site.start({ records: { recordsMax: 2, isUnlocked: false } })
  await site.run('add a.lan 10.0.0.1|10.0.0.2')
  await expect(site.run('add b.lan 10.0.0.3')).rejects.toThrow('dns.records_max')
  await expect(site.import('10.0.0.3 b')).rejects.toThrow('dns.records_max')
  await site.run('set a.lan 10.0.0.3')
  await site.run('add b.lan 10.0.0.3')
  expect(site.records.store.tree.recordCount).toBe(2)
})

test('records that do not fit in the table are a fault until they do', async () => {
  const store = new MemoryStore()
  const large = await Site.start({ store })
  await large.import(
    Array.from(
      { length: 40 },
      (_, i) => `t${i}.lan. TXT${` "${'x'.repeat(250)}"`.repeat(99)}`,
    ).join('\n'),
  )
  const small = await Site.start({ store, dns: new DnsFixture({ bytes: 1 << 20 }) })
  expect(small.faults).toEqual(['records_unserved'])
  await expect(small.run('add a.lan 10.0.0.1')).rejects.toThrow('dns.table_bytes')
  for (let i = 0; i < 20; i++) await small.run(`delete t${i}.lan`)
  small.fixture.clock.pass(10_000)
  expect(small.faults).toEqual([])
})

test('the list pages through stored records and those of zone files', async () => {
  const site = await Site.start()
  site.dns.loadZone('file.', FILE)
  await site.import(Array.from({ length: 9 }, (_, i) => `10.0.1.${i} h${8 - i}`).join('\n'))
  const seen: string[] = []
  const filter = { search: '10.0.', name: undefined, zone: undefined, type: undefined, limit: 2 }
  for (let after: string | undefined = ''; after !== undefined;) {
    const page = await site.records.queries.list(READER, { ...filter, after })
    expect(page.count).toBe(12)
    seen.push(...page.sets.map(({ name, source }) => `${name}${source}`))
    after = page.next
  }
  const hosts = Array.from({ length: 9 }, (_, i) => `h${i}.stored`)
  expect(seen).toEqual(['a.lab.file.file', ...hosts, 'ns.file.file', 'www.file.file'])
})

function valuesOf(entries: Iterable<{ key: string; value: string }>): Map<string, string> {
  return new Map(Array.from(entries, ({ key, value }) => [key, value]))
}

test('a move keeps the PTR, and the wildcard that answers its target', async () => {
  const site = await Site.start()
  const move = (from: string, to: string): Promise<unknown> =>
    site.settle(site.records.changes.move(WRITER, parseMove(from, to), {}))
  await site.run('add pc.lan 10.0.0.1', REVERSE)
  for (const name of ['pc.lan', '*.w.lan']) await site.run(`add ${name} 10.0.0.2`)
  await move('10.0.0.1', '10.0.0.2')
  expect(site.dns.lookup('2.0.0.10.in-addr.arpa', 'PTR')).toBe('pc.lan.')
  await move('10.0.0.2', 'x.w.lan')
  expect([site.dns.lookup('pc.lan', 'CNAME'), site.dns.lookup('x.w.lan')]).toEqual([
    'x.w.lan.',
    '10.0.0.2',
  ])
})

test('a move changes all names of the address, or none', async () => {
  const site = await Site.start()
  await site.import('$GENERATE 1-90 a$.lan. A 10.0.0.1\n$GENERATE 1-150 b$.lan. A 10.0.0.2')
  const move = (from: string): Promise<unknown> =>
    site.settle(site.records.changes.move(WRITER, parseMove(from, '10.0.0.9'), {}))
  await move('10.0.0.1')
  await expect(move('10.0.0.2')).rejects.toThrow('must not affect more than')
  expect(site.records.store.holders.namesOf('10.0.0.9').toArray()).toHaveLength(90)
})

test('a new zone inside a transferred one, and its deletion, get a warning', async () => {
  const secondary = {
    zone: 'lan.',
    secondary: '::1',
    state: 'current',
    serial: 1,
    ownSerial: 1,
    isLasting: false,
  } as const
  const site = await Site.start({ ports: { listSecondaries: () => [secondary] } })
  for (const zone of ['lan.', 'other.']) expect((await site.addZone(zone)).warnings).toEqual([])
  expect((await site.addZone('lab.lan.')).warnings).toMatchObject([
    { name: 'lab.lan.', others: ['lan.'] },
  ])
  expect((await site.removeZone('lan.')).warnings).toMatchObject([{ name: 'lan.' }])
})

import { expect, test } from 'vitest'
import { CairnError, errorMessage } from '../../../src/kernel/errors.ts'
import { MemoryStore } from '../memory-store.ts'
import { Site } from './site.ts'

const HOSTS = [
  '# Hosts',
  '127.0.0.1 localhost',
  '255.255.255.255 broadcasthost',
  'fe80::1%lo0 localhost',
  'fe00::0 ip6-localnet',
  'ff02::1 ip6-allnodes',
  '0.0.0.0 ads.example',
  '10.0.0.11\tWEB01 www#shop',
  '10.0.0.11 later.example',
  'FD00::B web01',
]
const SOA = '$TTL 60\n@ SOA ns ops 5 1 1 1 1\n@ NS ns\n'

/** Returns the records of an export, without their TTL and class. */
async function listRecords(site: Site): Promise<readonly string[]> {
  const lines = (await site.export()).trim().split('\n').slice(1)
  return lines.map((line) => line.replace(/\t60\tIN\t/, ' ').replaceAll('\t', ' '))
}

test.each(['\n', '\r\n', '\r'])('a hosts file is read with the line end %j', async (end) => {
  const site = await Site.start()
  const text = `\uFEFF${HOSTS.join(end)}`
  expect(await site.import(text, { domain: 'lan.' })).toMatchObject({
    format: 'hosts',
    skippedLines: 6,
  })
  expect(await listRecords(site)).toEqual([
    'later.example. A 10.0.0.11',
    'web01.lan. A 10.0.0.11 ; cairn: reverse short note=shop',
    'web01.lan. AAAA fd00::b ; cairn: reverse short',
    'www.lan. A 10.0.0.11 ; cairn: short note=shop',
  ])
  expect((await site.import(text, { domain: 'lan.' })).changes).toEqual([])
})

test('a hosts file leaves an address the PTR that it has, and can swap two addresses', async () => {
  const site = await Site.start()
  await site.run('add nas 10.0.0.3', { isReverse: true })
  const { notes } = await site.import('10.0.0.1 a\n10.0.0.2 b\n10.0.0.3 c')
  expect(notes).toEqual([
    'line 3: no PTR for c.: the reverse record of 10.0.0.3 already points to nas.',
  ])
  await site.import('10.0.0.2 a\n10.0.0.1 b')
  const ptrs = [1, 2, 3].map((last) => site.dns.lookup(`${last}.0.0.10.in-addr.arpa`, 'PTR'))
  expect(ptrs).toEqual(['b.', 'a.', 'nas.'])
})

test.each([
  ['10.0.0.1 a\n10.0.0.300 b', 'line 2: "10.0.0.300" is not a valid address'],
  ['10.0.0.1 a\n10.0.0.2', 'line 2: a name must follow'],
  ['10.0.0.1 a\n10.0.0.2 b.nacos', 'line 2: b.nacos. is in nacos.'],
  ['# nothing\n', 'no records'],
  ['www A 10.0.0.1', 'line 1: a name is relative'],
  [`$ORIGIN lan.\n${SOA}www.lan.com. A 10.0.0.1`, 'line 5: www.lan.com. is outside the zone lan.'],
  [`$ORIGIN lan.\n${SOA}a A 10.0.0.1\na CNAME b`, 'line 6: a.lan. CNAME cannot coexist'],
  [`$ORIGIN lan.\n${SOA}a DNAME b\nx.a A 10.0.0.1`, 'line 6: x.a.lan. is below the DNAME'],
  [`$ORIGIN lan.\n${SOA}@ CNAME other.`, 'cannot be an alias'],
  [`$ORIGIN lan.\n${SOA}@ NSEC a A`, 'line 5: NSEC records cannot be stored'],
  [`$ORIGIN lan.\n${SOA}$INCLUDE /etc/passwd`, 'line 5: $INCLUDE cannot be imported'],
  ['$GENERATE 1-5000 h$.lan. A 10.0.0.1', '4096 records at most'],
  ['a.lan. 60 AWS ALIAS A lb.example. Z1 false', 'line 1: an alias record has no counterpart'],
  [
    'a.lan. 60 IN A 10.0.0.1 ; AWS routing="WEIGHTED" weight=1',
    'routing policy has no counterpart',
  ],
  ['lan. 0 WINS L2 C900 ( 10.0.0.1 )', 'line 1: WINS has no counterpart'],
  ['{"ResourceRecordSets":[{"Name":"a.","Type":"A","AliasTarget":{}}]}', 'a. A: an alias has no'],
])('%j changes nothing', async (text, message) => {
  const site = await Site.start()
  await expect(site.import(text)).rejects.toThrow(message)
  expect(site.fixture.store.entries.has('dns/head')).toBe(false)
})

const ROUTE_53 = [
  ['lan.', 'SOA', 'ns.lan. ops.lan. 5 1 1 1 1'],
  ['\\052.lan.', 'TXT', '"\\101"'],
].map(([Name, Type, Value]) => ({ Name, Type, TTL: 60, ResourceRecords: [{ Value }] }))

test.each([
  [
    'Cloudflare',
    ';;\n;; Domain:     a.lan.\na.lan\t3600\tIN\tSOA\tns.lan. ops.lan. 5 1 1 1 1\nw.a.lan.\t1\tIN\tA\t10.0.0.1 ; cf_tags=cf-proxied:true',
    'w.a.lan. 300 IN A 10.0.0.1',
  ],
  [
    'Windows',
    ';\r\n;  Database file lan.dns for Default zone scope in zone lan.\r\n@  IN  SOA dc.lan. ops.lan. (\r\n 5 ; serial\r\n 1 1 1 60 )\r\nPC1  [AGE:3636212]\t1200\tA\t10.0.0.1\r\n  [AGE:1]\t1200\tTXT\t( "x" )',
    'pc1.lan. 1200 IN A 10.0.0.1',
  ],
  ['Route 53', JSON.stringify({ ResourceRecordSets: ROUTE_53 }), '*.lan. TXT "A"'],
  [
    'dig',
    '; <<>> DiG\nlan. 60 IN SOA n. o. 5 1 1 1 1\nLAN. 60 in mx 1 M.lan.\nlan. 60 IN SOA n. o. 5 1 1 1 1',
    'lan. MX 1 M.lan.',
  ],
])('an export from %s is read', async (_, text, record) => {
  const site = await Site.start()
  await site.import(text)
  expect(await listRecords(site)).toContain(record)
  expect([...site.records.store.tree.zones.values()]).toMatchObject([{ serial: 5 }])
})

test("pruning removes only the owner's records, and another's differing set needs force", async () => {
  const site = await Site.start()
  const git = { owner: 'git', isPrune: true }
  await site.run('add dhcp 10.0.0.9')
  await site.import('10.0.0.1 a\n10.0.0.2 b', git)
  await site.import(`$ORIGIN lan.\n${SOA}`, git)
  expect(['a', 'b'].map((name) => site.dns.lookup(name))).toEqual(['10.0.0.1', '10.0.0.2'])
  await site.removeZone('lan.')
  await site.import('10.0.0.2 c', git)
  const answers = ['a', 'b', 'c', 'dhcp'].map((name) => site.dns.lookup(name))
  expect(answers).toEqual(['REFUSED', 'REFUSED', '10.0.0.2', '10.0.0.9'])
  expect(site.dns.lookup('2.0.0.10.in-addr.arpa', 'PTR')).toBe('c.')
  expect(await site.import('10.0.0.8 dhcp', { owner: 'git' })).toMatchObject({ keptEdits: 1 })
  expect(site.dns.lookup('dhcp')).toBe('10.0.0.9')
  await expect(site.import('10.0.0.8 c')).rejects.toThrow('belongs to git')
  await site.import('10.0.0.8 dhcp', { owner: 'git', isForce: true })
  expect(site.dns.lookup('dhcp')).toBe('10.0.0.8')
})

test('an export of all records is read back without loss', async () => {
  const site = await Site.start()
  await site.import(HOSTS.join('\n'), { domain: 'lan.', owner: 'git' })
  await site.import(`$ORIGIN b.lan.\n${SOA}sub NS ns.sub\nns.sub A 10.0.0.4`)
  for (const apex of ['lan.', '10.in-addr.arpa.']) await site.addZone(apex)
  await site.run('add a\\.b.lan TXT \u001B[2J" ; cairn: owner=x')
  await site.run(`add dkim.example TXT ${'é'.repeat(200)}`)
  const text = await site.export()
  expect(text).toMatch(/^[\t\n -~]*$/)
  const copy = await Site.start()
  await copy.import(text)
  expect(await copy.export()).toBe(text)
  for (const again of [text, await site.export('10.in-addr.arpa.')]) {
    expect((await site.import(again)).changes).toEqual([])
  }
})

test('a new zone answers only once it is complete, and repeating its import finishes it', async () => {
  const store = new MemoryStore()
  const site = await Site.start({ store })
  await site.run('add old.lan 10.0.0.9')
  const text = `$ORIGIN lan.\n${SOA}$GENERATE 1-400 h$ A 10.0.0.1`
  const commit = store.commit.bind(store)
  let writes = 0
  store.commit = (write) =>
    ++writes === 3 ? Promise.reject(new CairnError('unavailable', 'no quorum')) : commit(write)
  await expect(site.import(text)).rejects.toThrow('repeat the command to finish')
  for (const { dns, faults, transferred } of [site, await Site.start({ store })]) {
    expect(['old', 'h1', 'h400'].map((name) => dns.lookup(`${name}.lan`))).toEqual([
      '10.0.0.9',
      'REFUSED',
      'REFUSED',
    ])
    expect([faults, transferred.has('lan.')]).toEqual([['zone_unfinished lan.'], false])
  }
  await expect(site.run('add new.lan 10.0.0.2')).rejects.toThrow('has not finished')
  const undone = new MemoryStore()
  undone.restore([...store.entries.values()])
  const other = await Site.start({ store: undone })
  await other.removeZone('lan.')
  expect(await listRecords(other)).toEqual(['old.lan. A 10.0.0.9'])

  // No name of the zone is ever denied, at any step of the compilation.
  const { table } = site.records.store
  const run = table?.run.bind(table)
  const seen = new Set<string>()
  Object.assign(table ?? {}, {
    run: () => {
      for (const name of ['old', 'h1', 'h400']) seen.add(site.dns.lookup(`${name}.lan`))
      return run?.(16)
    },
  })
  await site.import(text)
  expect([...seen].toSorted()).toEqual(['10.0.0.1', '10.0.0.9', 'REFUSED'])
  expect([site.dns.lookup('h400.lan'), site.dns.lookup('no.lan'), site.faults]).toEqual([
    '10.0.0.1',
    'NXDOMAIN',
    [],
  ])
  // The zone also has a name that its file lacks.
  expect(site.serialOf('lan.')).toBe(6)
})

test('an import cannot generate the same records without end', async () => {
  const site = await Site.start({ records: { recordsMax: 10, isUnlocked: false } })
  const text = '$GENERATE 1-4000 a.lan. A 10.0.0.1\n'.repeat(2)
  await expect(site.import(text)).rejects.toThrow('repeats too many records')
})

/** Runs `action` instead of the third write from now on, which is the middle of a large import. */
function interrupt(store: MemoryStore, action: () => Promise<unknown>): void {
  const commit = store.commit.bind(store)
  let writes = 0
  store.commit = async (write) => {
    if (++writes === 3) await action()
    return commit(write)
  }
}

test("an unfinished zone leaves its names to its parent's wildcard", async () => {
  const store = new MemoryStore()
  const site = await Site.start({ store })
  await site.addZone('lan.')
  await site.run('add *.lan 10.0.0.80')
  const text = `$ORIGIN a.b.lan.\n${SOA}$GENERATE 1-400 h$.c A 10.0.0.1`
  interrupt(store, () => Promise.reject(new CairnError('unavailable', 'no quorum')))
  await expect(site.import(text)).rejects.toThrow('repeat the command to finish')
  const names = ['b.lan', 'a.b.lan', 'c.a.b.lan', 'h1.c.a.b.lan', 'x.b.lan']
  for (const { dns } of [site, await Site.start({ store })]) {
    expect(names.map((name) => dns.lookup(name))).toEqual(names.map(() => '10.0.0.80'))
  }
  await site.import(text)
  const answers = names.map((name) => site.dns.lookup(name))
  expect(answers).toEqual(['-', '-', '-', '10.0.0.1', 'NXDOMAIN'])
})

test.for([
  ['add rival.lan 10.0.1.200', { isReverse: true }, 'already points to rival.lan.'],
  ['add sub.lan DNAME other.test', {}, 'is below the DNAME of sub.lan.'],
] as const)('an import stops at a conflict with "%s" meanwhile', async ([line, more, error]) => {
  const store = new MemoryStore()
  const [site, other] = [await Site.start({ store }), await Site.start({ store })]
  await site.addZone('lan.')
  const lines = Array.from({ length: 400 }, (_, i) => `10.0.${i >> 8}.${i & 255} h${i}.lan`)
  interrupt(store, () => other.run(line, more))
  await expect(site.import([...lines, '10.0.1.200 last.sub.lan'].join('\n'))).rejects.toThrow(error)
})

test('the export of a large zone is sorted', async () => {
  const site = await Site.start()
  await site.import(`$ORIGIN lan.\n${SOA}$GENERATE 1-700 h$ A 10.0.0.1`)
  const names = (await site.export('lan.')).match(/^h\d+\.lan\./gm)
  expect(names).toEqual(Array.from({ length: 700 }, (_, i) => `h${i + 1}.lan.`).toSorted())
})

test('a short name follows its long form, also in an export, and ends with it', async () => {
  const site = await Site.start()
  await site.run('add taken 10.0.0.9')
  const { notes } = await site.import('10.0.0.5 nas\n10.0.0.6 taken', { domain: 'lan.' })
  expect(notes).toEqual(['line 2: no short name for taken.lan.: taken. has records of its own'])
  await site.run('set nas.lan 10.0.0.7')
  await site.run('add nas.lan fd00::7')
  const copy = await Site.start()
  await copy.import(await site.export())
  await copy.run('set nas.lan taken')
  expect([site.dns.lookup('nas'), site.dns.lookup('nas', 'AAAA')]).toEqual([
    '10.0.0.7',
    'fd00:0:0:0:0:0:0:7',
  ])
  expect(copy.dns.lookup('nas', 'CNAME')).toBe('taken.')

  const again = await site.import('nas. A 10.0.0.7\nsecond.lan. A 10.0.0.7 ; cairn: reverse')
  expect(again.notes.join()).toContain('no PTR for second.lan.')
  await expect(site.run('set nas.lan nas')).rejects.toThrow('alias of itself')
  await expect(site.run('set nas 10.0.0.8')).rejects.toThrow('is the short name of nas.lan.')
  for (const name of ['nas.other', 'nacos.lan', '*.lan', 'single']) {
    await expect(site.run(`add ${name} 10.0.0.8`, { hasShortName: true })).rejects.toThrow(
      /short name|records of its own/,
    )
  }
  await site.run('set nas.lan 10.0.0.7', { hasShortName: false })
  await copy.run('delete nas.lan')
  expect([site, copy].map(({ dns }) => dns.lookup('nas', 'AAAA'))).toEqual(['REFUSED', 'REFUSED'])
})

test('an import with a domain takes over the short names of one without', async () => {
  const site = await Site.start()
  for (const domain of [undefined, 'lan.', undefined]) {
    await site.import('10.0.0.5 nas', { owner: 'git', isPrune: true, domain })
    const names = [site.dns.lookup('nas'), site.dns.lookup('5.0.0.10.in-addr.arpa', 'PTR')]
    expect(names).toEqual(['10.0.0.5', `nas.${domain ?? ''}`])
  }
})

test('the records of a dnsmasq.conf are read, and lines that affect names are pointed out', async () => {
  const site = await Site.start()
  const lines = [
    'domain-needed',
    'cname=ci.lan, build.lan,git.lan,300  # both',
    'address=/apps.lan/.b.test/10.0.0.80',
    'address=/ads.test/#',
    'address=/blocked.test/',
    'host-record=gw.lan,gw,10.0.0.1,fd00::1',
    'mx-host=lan,mail.lan',
    'srv-host=_ldap._tcp.lan,dc.lan,389,1,50',
    'txt-record=lan,"v=spf1, a # b",second',
    'conf-dir=/etc/dnsmasq.d',
  ]
  const outcome = await site.import(lines.join('\r\n'))
  expect(outcome).toMatchObject({ format: 'dnsmasq', skippedLines: 3 })
  expect(outcome.notes).toEqual([
    'line 1: skipped domain-needed: it is a setting, not a record',
    'line 5: skipped address: to stop forwarding a domain, run cairn zone add',
    'line 10: skipped conf-dir: import those files too',
  ])
  const records = await listRecords(site)
  expect(records).toHaveLength(17)
  expect(records).toEqual(
    expect.arrayContaining([
      'build.lan. 300 IN CNAME git.lan.',
      '*.b.test. A 10.0.0.80',
      '*.ads.test. AAAA ::',
      'gw.lan. AAAA fd00::1 ; cairn: reverse',
      'gw. A 10.0.0.1',
      'lan. MX 1 mail.lan.',
      '_ldap._tcp.lan. SRV 1 50 389 dc.lan.',
      'lan. TXT "v=spf1, a # b" "second"',
    ]),
  )
  await expect(site.import('no-hosts\naddress=/a.lan/10.0.0.256')).rejects.toThrow('line 2: ')
  await expect(site.import('null')).rejects.toThrow('the file has no records')
})

test("a hosts line's comment survives a change and an export as plain text", async () => {
  const site = await Site.start()
  await site.import('10.0.0.5 nas # Büro \u001B[2J"100%" ; cairn: owner=x')
  await site.run('set nas 10.0.0.6')
  const copy = await Site.start()
  await copy.import(await site.export())
  expect(copy.records.store.tree.nodes.get('nas.')?.entry?.sets).toMatchObject([
    { values: ['10.0.0.6'], note: 'Büro [2J"100%" ; cairn: owner=x' },
  ])
})

test('as in dnsmasq, a host precedes the address of its domain, and the first has the PTR', async () => {
  const site = await Site.start()
  await site.import('10.0.0.1 old.lan')
  const text = [
    'address=/old.lan/new.lan/apps.lan/10.0.0.8',
    'host-record=new.lan,10.0.0.2',
    'host-record="other.lan",10.0.0.2',
    'srv-host=_none._tcp.lan,,389,1,2',
    'mx-host=lan,50',
    'address=/#/10.0.0.9',
    String.raw`dhcp-option=252,"\""`,
  ].join('\n')
  expect((await site.import(text)).notes).toHaveLength(4)
  await site.import(text.replace('10.0.0.8', '10.0.0.9'))
  const answers = ['old', 'new', 'apps', 'a.old'].map((name) => site.dns.lookup(`${name}.lan`))
  expect(answers).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.9', '10.0.0.9'])
  expect(site.dns.lookup('2.0.0.10.in-addr.arpa', 'PTR')).toBe('new.lan.')
  expect(await listRecords(site)).toContain('_none._tcp.lan. SRV 1 2 389 .')
})

test('an import keeps a note, and reads a long comment once', async () => {
  const site = await Site.start()
  await site.run('add nas.lan 10.0.0.5', { note: 'a; b' })
  await site.import(`nas.lan. A 10.0.0.5${' ; cairn: note='.repeat(50_000)}"`, { owner: 'git' })
  expect(await site.export()).toContain('; cairn: owner=git note=a%3B b\n')
})

test('all errors are listed at once', async () => {
  const site = await Site.start()
  const error = await site.import(`10.0.0.300 ${'a'.repeat(50)}\n`.repeat(40)).catch(errorMessage)
  expect(error).toMatch(/^line 1: .*\nline 20: .*\nnothing was imported$/s)
})

const route53 = (...sets: object[]): string => JSON.stringify({ ResourceRecordSets: sets })
const awsSet = (Name: string, Type: string, Value: string): object => ({
  Name,
  Type,
  TTL: 60,
  ResourceRecords: [{ Value }],
})

test("Route 53's targets are absolute, and a new import repairs those that gained the zone", async () => {
  const site = await Site.start()
  await site.import('www.shop.test. 60 CNAME cdn.example.shop.test.')
  await site.import(
    route53(
      awsSet('shop.test.', 'SOA', 'ns.example h.example 1 1 1 1 1'),
      awsSet('shop.test.', 'MX', '10 mx.example'),
      awsSet('www.shop.test', 'CNAME', 'cdn.example'),
    ),
    { domain: 'shop.test.' },
  )
  expect(await site.export()).toMatch(/MX\t10 mx\.example\.\n.*CNAME\tcdn\.example\.\n/s)
})

test('all sets of Route 53 without a counterpart are listed by name', async () => {
  const site = await Site.start()
  const list = route53(
    { Name: 'a.test.', Type: 'A', AliasTarget: {} },
    awsSet('b.test.', 'A', 'x'),
    { Name: 'c.test.', Type: 'A', SetIdentifier: '1', MultiValueAnswer: true },
  )
  await expect(site.import(list)).rejects.toThrow(
    /^a.test. A: an alias.*\nb.test. A: .*\nc.test. A: merge/,
  )
})

test.each([
  [
    'a signed transfer',
    'lan. 60 IN SOA ns.lan. h.lan. 7 1 1 1 1\nxfr.\t0\tANY\tTSIG\thmac-sha256. 1 300 32 AA== 1 NOERROR 0',
  ],
  [
    'an older export of Cloudflare',
    ';; Domain:  lan\n$ORIGIN .\n@ 3600 IN SOA lan. root.lan. 7 1 1 1 1',
  ],
])('%s is imported', async (_, text) => {
  const site = await Site.start()
  await site.import(text)
  expect(site.serialOf('lan.')).toBeGreaterThanOrEqual(7)
})

test("an origin from a file's name is printed, and a numeric one is not used", async () => {
  const site = await Site.start()
  const zone = '$TTL 60\n@ SOA ns.lan. h.lan. 1 1 1 1 1\n20 PTR nas.lan.'
  await expect(site.import(zone, { origin: '192.168.1.' })).rejects.toThrow('--domain')
  const stated = await site.import(`$ORIGIN 1.168.192.in-addr.arpa.\n${zone}`, {
    origin: '192.168.1.',
  })
  expect(stated).toMatchObject({ notes: [], counts: { added: 1 } })
  expect((await site.import(zone, { origin: 'dev.' })).notes.join()).toContain('the origin is dev.')
})

test('each skipped directive is noted once, with its count', async () => {
  const site = await Site.start()
  const { notes } = await site.import(
    `cname=a.lan,b.lan\n${'dhcp-host=x\n'.repeat(12)}local=/ad.lan/10.0.0.1`,
  )
  expect(notes.join('\n')).toMatch(/^line 2: skipped dhcp-host \(12 .*\nline 14: .*forward_zones$/)
})

test.each([undefined, 'hosts'])(
  'a repeated address= line leaves a host of the owner %s alone',
  async (owner) => {
    const site = await Site.start()
    await site.import('10.0.0.20 nas', { domain: 'lan.', owner })
    await site.import('address=/nas.lan/10.0.0.20')
    expect((await site.import('address=/nas.lan/10.0.0.20')).changes).toEqual([])
  },
)

test('one import prunes across its files, and an error in one changes nothing', async () => {
  const site = await Site.start()
  const options = { owner: 'git', isPrune: true, domain: 'lan.' }
  const conf = 'address=/nas.lan/10.0.0.9'
  await site.import({ conf, hosts: '10.0.0.1 nas\n10.0.0.2 tv' }, options)
  await expect(site.import({ conf, hosts: '10.0.0.256 tv' }, options)).rejects.toThrow('hosts:1: ')
  const { changes } = await site.import({ conf, hosts: '10.0.0.3 wpad' }, options)
  expect(changes.map(({ name, to }) => `${name} ${to.slice(0, 8)}`).toSorted()).toEqual([
    'nas.lan. 10.0.0.9',
    'tv.lan. ',
    'wpad.lan. 10.0.0.3',
  ])
})

test('a file that was cut down to its comments prunes nothing, also among others', async () => {
  const site = await Site.start()
  const options = { owner: 'o', isPrune: true }
  await site.import({ a: '10.0.0.1 a.lan', b: '10.0.0.2 b.lan' }, options)
  await expect(site.import({ a: '10.0.0.1 a.lan', b: '# hosts' }, options)).rejects.toThrow('b:1')
  expect(site.dns.lookup('b.lan')).toBe('10.0.0.2')
})

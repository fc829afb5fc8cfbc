import { expect, test } from 'vitest'
import { TRANSFER } from '../../../src/core/dns/answer/responder.ts'
import { parseName } from '../../../src/core/dns/name.ts'
import { KEY_PREFIX, listRevivedKeys } from '../../../src/core/dns/stored/zone-keys.ts'
import { ReplayMemory } from '../../../src/core/dns/update/replay-memory.ts'
import { StoreFullError, CairnError } from '../../../src/kernel/errors.ts'
import { query } from '../../core/dns/answer/fixture.ts'
import { encodeUpdate, sign, type TestKey } from '../../support/update-client.ts'
import { ADMIN, SECRET, UpdateSite } from './update-site.ts'

const FILE = '$TTL 60\n@ SOA ns admin 7 1d 1d 1w 5\n@ NS ns\nns A 10.0.0.1\n'
const ADD = 'add pc.dyn.lan 60 A 10.0.0.1'
const OTHER_SECRET = new Uint8Array(32).toBase64()

function stored(name: string, secret: string): readonly [string, string] {
  return [KEY_PREFIX + name, JSON.stringify({ secret, zones: ['lan.'] })]
}

function hosts(count: number, prefix = 'h'): readonly string[] {
  return Array.from({ length: count }, (_, i) => `add ${prefix}${i}.lan 60 A 10.0.0.1`)
}

test.each([
  [['has a.lan'], 'NOERROR'],
  [['has b.lan'], 'NXDOMAIN'],
  [['has x.w.lan'], 'NXDOMAIN'],
  [['lacks w.lan'], 'NOERROR'],
  [['lacks A.LAN'], 'YXDOMAIN'],
  [['has a.lan TXT'], 'NXRRSET'],
  [['lacks a.lan A'], 'YXRRSET'],
  [['has a.lan A 10.0.0.1'], 'NXRRSET'],
  [['has a.lan A 10.0.0.2', 'has a.lan A 10.0.0.1'], 'NOERROR'],
  [['has lan NS NS1.nacos.'], 'NOERROR'],
  [['has a.other'], 'NOTZONE'],
])('the prerequisites %j give %s', async (prerequisites, rcode) => {
  const member = await UpdateSite.start()
  await member.site.run('add a.lan 10.0.0.1|10.0.0.2')
  await member.site.run('add *.w.lan 10.0.0.3')
  expect(await member.update(...prerequisites, ADD)).toBe(rcode)
  expect(member.dns.lookup('pc.dyn.lan')).toBe(rcode === 'NOERROR' ? '10.0.0.1' : 'NXDOMAIN')
})

test('the steps of an update apply in order, with one serial, and name the key', async () => {
  const member = await UpdateSite.start()
  const { site, dns } = member
  await member.update('add a.lan 60 A 10.0.0.1', 'add a.lan 60 CNAME b.lan.')
  expect([dns.lookup('a.lan'), site.serialOf('lan.')]).toEqual(['10.0.0.1', 2])
  await member.update('delete a.lan', 'add a.lan 0 CNAME b.lan.', 'add a.lan 0 CNAME c.lan.')
  expect([dns.lookup('a.lan', 'CNAME'), site.serialOf('lan.')]).toEqual(['c.lan.', 3])
  await member.update('delete a.lan CNAME', 'add a.lan 0 CNAME c.lan.', 'delete b.lan')
  expect(site.serialOf('lan.')).toBe(3)
  expect(member.events.at(-1)).toMatchObject({ account: 'zone key all', to: 'c.lan. (TTL 0)' })
  expect(site.records.store.tree.head?.by).toBe('zone key all')
})

test('an SOA needs a higher serial, and the apex keeps its SOA and one NS', async () => {
  const member = await UpdateSite.start()
  const soa = (): string => member.dns.lookup('lan', 'SOA')
  await member.update('add lan 60 SOA a. b. 1 1 2 3 4', 'delete lan', 'delete lan NS ns1.nacos.')
  expect(soa()).toMatch(/^ns0\.nacos\. hostmaster\.lan\. 1 /)
  await member.update(
    'add lan 60 SOA a. b. 9 1 2 3 4',
    'add lan 60 NS a.',
    'delete lan NS ns1.nacos.',
  )
  expect([soa(), member.dns.lookup('lan', 'NS')]).toEqual(['a. b. 9 1 2 3 4', 'a.'])
  const wrapped = [2 ** 31, 2 ** 32 - 1].map((serial) => `add lan 60 SOA a. b. ${serial} 1 2 3 4`)
  expect([await member.update(...wrapped), soa()]).toEqual(['REFUSED', 'a. b. 9 1 2 3 4'])
})

test.each<[string, Partial<TestKey> | undefined, string, string, RegExp]>([
  ['no key', undefined, ADD, 'REFUSED', /not signed/],
  ['an unknown key', { name: 'none' }, ADD, 'NOTAUTH', /does not exist/],
  ['a wrong secret', { secret: OTHER_SECRET }, ADD, 'NOTAUTH', /secret is wrong/],
  ['a wrong clock', { seconds: 1 }, ADD, 'NOTAUTH', /clock is \d+ min behind/],
  ['a transfer key', { name: 'xfr' }, ADD, 'REFUSED', /only transfers/],
  ["another zone's key", { name: 'sub' }, ADD, 'REFUSED', /other zones/],
  ['another name', {}, 'add www.lan 60 A 10.0.0.1', 'REFUSED', /records of www.lan/],
  ['the absent name of another', {}, 'delete www.lan', 'REFUSED', /records of www.lan/],
  ['another type', {}, 'add pc.dyn.lan 60 TXT x', 'REFUSED', /TXT records/],
  ['a name with another type', {}, 'delete mail.dyn.lan', 'REFUSED', /MX records/],
  ['a delegation', {}, 'add one.lan 60 NS a.', 'REFUSED', /all names below one.lan/],
  ['the SOA', {}, 'add lan 60 SOA a. b. 99 1 2 3 4', 'REFUSED', /all names below lan/],
  ['a name of a zone below', {}, 'add a.sub.dyn.lan 60 A 10.0.0.1', 'NOTZONE', /not in the zone/],
])('an update with %s changes nothing, and is logged', async (_, key, line, rcode, reason) => {
  const member = await UpdateSite.start()
  await member.site.addZone('sub.dyn.lan.')
  await member.site.run('add mail.dyn.lan MX 10 mx.lan')
  await member.addKey('sub', { zones: ['sub.dyn.lan.'] })
  await member.addKey('dhcp', { names: ['*.dyn.lan', 'one.lan', 'lan'], types: ['A', 'NS', 'SOA'] })
  const before = await member.site.export()
  const lines = ['add first.dyn.lan 60 A 10.0.0.9', line]
  const signer = key && { ...member.key('dhcp'), ...key }
  expect(await member.send(encodeUpdate('lan', lines, signer))).toBe(rcode)
  expect(await member.site.export()).toBe(before)
  expect(member.reasons).toEqual([expect.stringMatching(reason)])
  expect(await member.send(encodeUpdate('lan', [ADD], member.key('dhcp')))).toBe('NOERROR')
})

test('an update never creates or changes a PTR that follows an address', async () => {
  const member = await UpdateSite.start()
  await member.site.addZone('10.in-addr.arpa.')
  await member.addKey('ptr', { zones: ['10.in-addr.arpa.'] })
  await member.site.run('add a.lan 10.0.0.1', { isReverse: true })
  const lines = ['has 1.0.0.10.in-addr.arpa PTR a.lan.', 'delete 1.0.0.10.in-addr.arpa']
  expect(await member.send(encodeUpdate('10.in-addr.arpa', lines, member.key('ptr')))).toBe(
    'REFUSED',
  )
  expect(await member.update('delete a.lan A', 'add a.lan 60 A 10.0.0.2')).toBe('NOERROR')
  expect(member.dns.lookup('2.0.0.10.in-addr.arpa', 'PTR')).toBe('NXDOMAIN')
})

test('other zones get NOTIMP, and a hidden or locked zone REFUSED', async () => {
  const member = await UpdateSite.start()
  member.dns.loadZone('file.', FILE)
  for (const zone of ['file', 'nacos', 'a.lan']) {
    expect(await member.send(encodeUpdate(zone, [], member.key()))).toBe('NOTIMP')
  }
  member.dns.loadZone('lan.', FILE)
  expect(await member.update(ADD)).toBe('REFUSED')
  member.dns.unloadZone('lan.')
  expect(await member.update(ADD)).toBe('NOERROR')
  await member.site.settle(member.site.records.lock.observe(true))
  expect(await member.update('delete pc.dyn.lan')).toBe('REFUSED')
  expect(member.reasons.join()).toMatch(/zone file hides.*locked/)
  await expect(member.addKey('new')).rejects.toThrow('makes no zone key')
})

test('an update is limited in names, records and the size of its names', async () => {
  const member = await UpdateSite.start()
  expect(await member.update(...hosts(91))).toBe('REFUSED')
  expect(member.site.serialOf('lan.')).toBe(1)
  expect(await member.update(...hosts(90))).toBe('NOERROR')
  expect(await member.update(...Array<string>(2_001).fill('has lan'))).toBe('REFUSED')
  const large = ['a', 'b', 'c', 'd', 'e'].map((label) => `${label}.lan`)
  for (const name of large) await member.site.run(`add ${name} TXT ${'x'.repeat(60_000)}`)
  expect(await member.update(...large.map((name) => `has ${name}`))).toBe('REFUSED')
  expect(member.reasons.join()).toMatch(/90 names.*2000 records.*256 KiB/)
})

test('a repeated signature gets the first response, and changes nothing', async () => {
  const member = await UpdateSite.start()
  const claim = encodeUpdate('lan', ['lacks pc.dyn.lan', ADD], member.key())
  const copies = Promise.all([member.submit(claim), member.submit(claim)])
  expect(await member.site.settle(copies)).toEqual(['NOERROR', 'NOERROR'])
  await member.update('delete pc.dyn.lan')
  member.clock.pass(290_000)
  await member.update('has lan')
  // The signature does not cover the header's ID.
  expect(await member.send(claim.with(0, ~(claim[0] ?? 0)))).toBe('NOERROR')
  expect(member.dns.lookup('pc.dyn.lan')).toBe('NXDOMAIN')
})

test("the replay memory forgets expired signatures, and then the busiest key's", () => {
  const memory = new ReplayMemory(3)
  const all = ['a', 'b', 'b', 'b'].map((key, i) => ({ key, signature: `${i}`, validUntil: 300 }))
  for (const each of all) memory.add(each, 0, 0)
  expect(all.map((each) => memory.find(each, 0))).toEqual([0, undefined, 0, 0])
  memory.add({ key: 'c', signature: '', validUntil: 600 }, 0, 306)
  expect(all.flatMap((each) => memory.find(each, 0) ?? [])).toEqual([])
})

test('an update that has waited, or follows a stall, is final over TCP', async () => {
  const member = await UpdateSite.start()
  member.dns.responder.client.isTcp = true
  const late = encodeUpdate('lan', [ADD], member.key())
  expect(await member.site.settle(member.submit(late, 2_600))).toBe('SERVFAIL')
  expect(await member.send(late)).toBe('SERVFAIL')
  member.clock.stall(3_000)
  expect(await member.update(ADD)).toBe('SERVFAIL')
  expect(member.results).toEqual(['dropped', 'repeated', 'dropped'])
  expect(member.site.serialOf('lan.')).toBe(1)
  member.clock.pass(1_100)
  expect(await member.update(ADD)).toBe('NOERROR')
})

test('a full store is SERVFAIL, and no fault of the key', async () => {
  const member = await UpdateSite.start()
  member.site.fixture.store.fault = new StoreFullError('unavailable', 'full')
  for (let i = 0; i < 3; i++) {
    expect(await member.update(ADD)).toBe('SERVFAIL')
    member.clock.pass(5_000)
  }
  expect([member.reasons, member.site.faults]).toEqual([['full'], []])
})

test('a key that keeps being rejected, even in queries, is a fault until it works', async () => {
  const member = await UpdateSite.start()
  for (let i = 0; i < 3; i++) {
    const key = member.key()
    await member.send(sign(query('lan', 'SOA'), { ...key, seconds: Number(key.seconds) + 600 }))
    member.clock.pass(5_000)
  }
  expect([...member.site.records.listFaults()]).toMatchObject([
    { subject: 'all', detail: "the client's clock is 10 min ahead (client 203.0.113.5)" },
  ])
  expect(member.reasons).toHaveLength(1)
  await member.update(ADD)
  expect(member.site.faults).toEqual([])
})

test('a flood of bad signatures sends the main thread a few reports a second', async () => {
  const member = await UpdateSite.start()
  const wrong = (name: string): Uint8Array =>
    encodeUpdate('lan', [ADD], { ...member.key(name), secret: OTHER_SECRET })
  for (let i = 0; i < 1_000; i++) expect(await member.submit(wrong(`k${i}`))).toBe('NOTAUTH')
  for (let i = 0; i < 1_000; i++) await member.submit(wrong('all'))
  expect(member.messages).toBe(11)
  expect(member.reasons.at(-1)).toBe('the secret is wrong')
})

test("a key holder's flood takes half the places, and turns with timers and other keys", async () => {
  const member = await UpdateSite.start(20)
  await member.addKey('other')
  const flood = hosts(15).map((line) => member.submit(encodeUpdate('lan', [line], member.key())))
  const other = member.submit(encodeUpdate('lan', [ADD], member.key('other')))
  // Without a turn of the event loop, only the first update runs.
  await new Promise(setImmediate)
  expect(member.site.serialOf('lan.')).toBe(2)
  expect(await member.site.settle(other)).toBe('NOERROR')
  expect(member.site.serialOf('lan.')).toBeLessThan(6)
  const codes = await member.site.settle(Promise.all(flood))
  expect(codes).toEqual([...Array(10).fill('NOERROR'), ...Array(5).fill('silence')])
})

test('an update that waits while its key is replaced is refused', async () => {
  const member = await UpdateSite.start()
  const { keys } = member.site.records
  const waiting = hosts(2).map((line) => member.submit(encodeUpdate('lan', [line], member.key())))
  const key = { zones: ['lan.'], names: [], types: [], mayTransfer: false, secret: OTHER_SECRET }
  await keys.remove(ADMIN, 'all')
  await keys.add(ADMIN, 'all', key)
  await member.site.settle(Promise.all(waiting))
  expect(member.reasons).toContain('the key does not exist')
  expect(member.dns.lookup('h1.lan')).toBe('NXDOMAIN')
})

test('a stored key transfers only its own stored zones, and only if it may', async () => {
  const member = await UpdateSite.start()
  await member.site.addZone('other.')
  await member.addKey('sync', { mayTransfer: true })
  member.dns.responder.client.isTcp = true
  const transfer = (zone: string, key: string): Promise<string> =>
    member.submit(sign(query(zone, 'AXFR'), member.key(key)))
  expect(await transfer('lan', 'sync')).toBe(`no response (${TRANSFER})`)
  expect(await transfer('other', 'xfr')).toBe(`no response (${TRANSFER})`)
  expect([await transfer('lan', 'all'), await transfer('other', 'sync')]).toEqual([
    'REFUSED',
    'REFUSED',
  ])
  member.dns.loadZone('lan.', FILE)
  expect(await transfer('lan', 'sync')).toBe('REFUSED')
})

test('dns.tsig_keys keeps its names, also against a key that is stored already', async () => {
  const member = await UpdateSite.start()
  await expect(member.addKey('xfr')).rejects.toThrow('dns.tsig_keys has a key named xfr')
  const { store } = member.site.fixture
  const renamed = Array.from(store.entries.values(), ({ key, value, revision }) => {
    return { key: key.replace('key/all', 'key/xfr'), value, revision }
  })
  store.restore(renamed)
  expect(member.gate.findKey(parseName('all'))).toBeUndefined()
  expect(member.site.records.keys.list(ADMIN)).toMatchObject([{ name: 'xfr', isHidden: true }])
  expect(await member.send(encodeUpdate('lan', [ADD], member.key('xfr')))).toBe('REFUSED')
})

test('a key needs its zones and fitting patterns, and ends with its last zone', async () => {
  const member = await UpdateSite.start()
  const { site } = member
  await expect(member.addKey('both', { zones: ['lan.', 'b.'] })).rejects.toThrow('zone b. does not')
  await expect(member.addKey('typo', { names: ['*.dyn'] })).rejects.toThrow('matches no name')
  await site.addZone('b.')
  await member.addKey('both', { zones: ['lan.', 'b.'], names: ['_acme-challenge.*'] })
  await site.removeZone('lan.')
  await site.addZone('lan.')
  expect(site.records.keys.list(ADMIN)).toMatchObject([{ name: 'both', zones: ['b.'] }])
  expect(JSON.stringify([site.records.keys.list(ADMIN), member.events])).not.toContain(SECRET)
  expect(await member.update(ADD)).toBe('NOTAUTH')
})

test('a restore lists the keys that it revives or gives their former secret', () => {
  const current = new Map([stored('kept', SECRET), stored('new', OTHER_SECRET)])
  const backup = new Map(['kept', 'new', 'gone'].map((name) => stored(name, SECRET)))
  expect(listRevivedKeys(current, backup)).toEqual([
    'the zone key new for lan.',
    'the zone key gone for lan.',
  ])
})

test("invented keys are one short fault, and do not hide a stored key's rejection", async () => {
  const member = await UpdateSite.start()
  for (let i = 0; i < 150; i++) {
    await member.send(encodeUpdate('lan', [ADD], member.key(`invented${i}`)))
    member.clock.pass(110)
  }
  await member.update('add pc.other 60 A 10.0.0.1')
  expect(member.reasons).toContain('pc.other. is not in the zone lan.')
  expect(member.site.faults).toEqual(['update_key_rejected (unknown)'])
  member.clock.pass(600_000)
  expect(member.site.faults).toEqual([])
})

test('an update keeps the owner and the short name of a set', async () => {
  const member = await UpdateSite.start()
  await member.site.import('10.0.0.1 nas', { domain: 'lan.', owner: 'git' })
  await member.update('delete nas.lan A', 'add nas.lan 60 A 10.0.0.2')
  expect(await member.site.export()).toContain('10.0.0.2 ; cairn: short owner=git\n')
})

test('the deletion of a zone leaves no name that an update adds meanwhile', async () => {
  const member = await UpdateSite.start()
  await member.site.import('$GENERATE 1-2000 old$.lan. A 10.0.0.1')
  const updates = hosts(40).map((line) => member.submit(encodeUpdate('lan', [line], member.key())))
  await member.site.removeZone('lan.')
  await member.site.settle(Promise.all(updates))
  expect(member.site.records.store.tree.recordCount).toBe(0)
})

test("a stored key's update of a zone that is not stored is logged", async () => {
  const member = await UpdateSite.start()
  const lines = ['add pc.typo 60 A 10.0.0.1']
  for (const key of [member.key('unknown'), member.key()]) {
    expect(await member.send(encodeUpdate('typo', lines, key))).toBe('NOTIMP')
  }
  expect(member.reasons).toEqual(['the update names a zone that is not stored'])
})

test.each([
  [13_000, 'NOERROR', 2],
  [16_000, 'SERVFAIL', 1],
])(
  'over UDP, a temporary failure gets silence, and a copy after %i ms gets %s',
  async (ms, rcode, serial) => {
    const member = await UpdateSite.start()
    const update = encodeUpdate('lan', [ADD], member.key())
    member.site.fixture.store.fault = new CairnError('unavailable', 'no quorum')
    for (let i = 0; i < 2; i++) {
      expect(await member.send(update)).toBe('silence')
      member.clock.pass(ms / 2)
    }
    expect([member.results, member.reasons]).toEqual([['failed', 'failed'], ['no quorum']])
    member.site.fixture.store.fault = undefined
    expect([await member.send(update), member.site.serialOf('lan.')]).toEqual([rcode, serial])
  },
)

test('a key accepts only its own algorithm, and new limits keep its secret', async () => {
  const member = await UpdateSite.start()
  await member.addKey('long', { secret: `hmac-sha512:${SECRET}` })
  expect(await member.send(encodeUpdate('lan', [ADD], member.key('long')))).toContain('NOTAUTH')
  expect(member.reasons).toEqual(['the algorithm is not hmac-sha512'])
  for (const [types, rcode] of [
    [['TXT'], 'REFUSED'],
    [[], 'NOERROR'],
  ] as const) {
    await member.site.settle(member.site.records.keys.setLimits(ADMIN, 'all', { types }))
    expect(Object.values(member.events.at(-1) ?? {})).toContain('zone_key_set')
    expect(await member.update(ADD)).toBe(rcode)
  }
})

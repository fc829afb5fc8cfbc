import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decode, encode, type Answer } from 'dns-packet'
import { expect, onTestFinished, test } from 'vitest'
import { expandName, parseSearchRules } from '../../../src/adapters/resolver/host-files.ts'
import { HostResolver } from '../../../src/adapters/resolver/host-resolver.ts'
import { SimClock } from '../../sim/clock.ts'

const SERVFAIL = 2
const NXDOMAIN = 3
const REFUSED = 5

/** Creates a resolver with its own files and name server, which ignores queries matching `drop`. */
async function setUp(records: Readonly<Record<string, readonly string[]>>, drop = /^$/) {
  const dir = mkdtempSync(join(tmpdir(), 'cairn-resolver-'))
  const queries: string[] = []
  const socket = createSocket('udp4', (packet, { address, port }) => {
    const { id, questions = [] } = decode(packet)
    const { name = '', type = 'A' } = questions[0] ?? {}
    if (type === 'A') queries.push(name)
    if (drop.test(`${name} ${type}`)) return
    const answers = (records[name] ?? [])
      .filter((data) => data.includes(':') === (type === 'AAAA'))
      .map((data) => ({ name, type, data }) as Answer)
    const flags = name in records ? 0 : NXDOMAIN
    socket.send(encode({ type: 'response', id, flags, questions, answers }), port, address)
  })
  await once(socket.bind(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    socket.close()
    rmSync(dir, { recursive: true })
  })
  const hostsFile = join(dir, 'hosts')
  const resolvConf = join(dir, 'resolv.conf')
  writeFileSync(resolvConf, 'search a.test b.test\n')
  const clock = new SimClock()
  const servers = [`127.0.0.1:${socket.address().port}`]
  const resolver = new HostResolver(clock, { hostsFile, resolvConf, servers })
  return { resolver, queries, clock, hostsFile, resolvConf, servers }
}

test.each([
  ['db', 'search a.test b.test.', 'db.a.test db.b.test db'],
  ['db.x', 'search a.test', 'db.x db.x.a.test'],
  ['db.x', 'search a.test\noptions rotate ndots:5', 'db.x.a.test db.x'],
  ['db.', 'search a.test', 'db.'],
  ['db', 'search a.test\ndomain b.test # comment\n; search c.test', 'db.b.test db'],
  ['db', 'search .', 'db'],
  ['db', '', 'db.own.test db'],
])('%s with resolv.conf %j is tried as %s', (name, text, expected) => {
  expect(expandName(name, parseSearchRules(text, 'vm1.own.test')).join(' ')).toBe(expected)
})

test('the hosts file takes precedence, and is read again after five seconds', async () => {
  const { resolver, queries, clock, hostsFile } = await setUp({ 'db.a.test': ['127.0.0.9'] })
  writeFileSync(hostsFile, '::1 db\n127.0.0.2\tother DB # alias\n# 127.0.0.3 db\ninvalid db\n')
  expect(await resolver.resolve('Db')).toEqual(['127.0.0.2', '::1'])
  expect(await resolver.resolve('localhost')).toEqual(['127.0.0.1', '::1'])
  expect(queries).toEqual([])
  writeFileSync(hostsFile, '')
  clock.pass(5_000)
  expect(await resolver.resolve('db')).toEqual(['127.0.0.9'])
})

test('concurrent lookups share one walk of the search list', async () => {
  const addresses = ['127.0.0.2', '127.0.0.3']
  const { resolver, queries } = await setUp({ 'db.b.test': addresses, db: ['127.0.0.4'] })
  const results = await Promise.all([resolver.resolve('db'), resolver.resolve('db')])
  expect(results).toEqual([addresses, addresses])
  expect(queries).toEqual(['db.a.test', 'db.b.test'])
})

test('returns IPv6 addresses, at most eight per family, and none for an unknown name', async () => {
  const many = Array.from({ length: 12 }, (_, n) => `127.0.0.${n + 1}`)
  const { resolver } = await setUp({ 'six.test': ['::1'], 'many.test': many })
  expect(await resolver.resolve('six.test')).toEqual(['::1'])
  expect(await resolver.resolve('many.test')).toEqual(many.slice(0, 8))
  expect(await resolver.resolve('none.test')).toEqual([])
  expect(await resolver.resolve('x'.repeat(300))).toEqual([])
})

test('unanswered queries do not delay other lookups', async () => {
  const { resolver } = await setUp({ 'db.test': ['127.0.0.2'] }, /^slow|AAAA$/)
  const slow = Array.from({ length: 20 }, (_, n) => resolver.resolve(`slow${n}.test`))
  expect(await Promise.race([...slow, resolver.resolve('db.test')])).toEqual(['127.0.0.2'])
})

test.each([SERVFAIL, REFUSED])('the next name server is asked after the code %i', async (flags) => {
  const { clock, servers, ...files } = await setUp({ 'db.test': ['127.0.0.2'] })
  const broken = createSocket('udp4', (packet, { address, port }) => {
    const { id, questions } = decode(packet)
    broken.send(encode({ type: 'response', id, flags, questions }), port, address)
  })
  await once(broken.bind(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void broken.close())
  const first = `127.0.0.1:${broken.address().port}`
  const resolver = new HostResolver(clock, { ...files, servers: [first, ...servers] })
  expect(await resolver.resolve('db.test')).toEqual(['127.0.0.2'])
})

test('a name is denied only if the whole search list gets NXDOMAIN', async () => {
  const { resolver } = await setUp({ 'db.b.test': ['::1'], 'empty.a.test': [] })
  const lookups = await Promise.all(['gone', 'db', 'empty'].map((name) => resolver.lookUp(name)))
  expect(lookups.map(({ isDenied }) => isDenied === true)).toEqual([true, false, false])
})

import { expect, test } from 'vitest'
import { HostAnswers, type HostAnswer } from '../../../../src/core/dns/explain/host-answers.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture } from '../answer/fixture.ts'

const VIEWS = [
  { networks: [{ octets: Uint8Array.of(10, 1, 0, 0), bits: 16 }], namespaces: ['prod'] },
]

const ZONE = `$TTL 60
@ SOA ns host 1 1h 10m 1d 60
@ NS ns
ns A 10.0.0.53
web A 10.0.0.11
web AAAA fd00::11
www CNAME web
cloud CNAME db.cloud.example.
dangling CNAME gone
loop CNAME loop
text TXT "no address"
lab NS ns.lab.example.
`

function setUp(): { readonly fixture: DnsFixture; readonly answers: HostAnswers } {
  const visibility = { views: VIEWS, nearby: ['10.0.0.0/8'] }
  const fixture = new DnsFixture({ table: { views: VIEWS }, responder: { visibility } })
  fixture.loadZone('corp.test.', ZONE)
  fixture.put(ref('orders'), [at('10.0.0.1'), at('10.0.0.2', { healthy: false })])
  fixture.put(ref('named'), [at('www.corp.test')])
  fixture.put(ref('empty'), [])
  fixture.put(ref('hidden', 'DEFAULT_GROUP', 'prod'), [at('10.0.1.1')])
  return { fixture, answers: new HostAnswers(fixture.memory, fixture.settings, new SeededRng(1)) }
}

const WEB: HostAnswer = { kind: 'addresses', addresses: ['10.0.0.11', 'fd00:0:0:0:0:0:0:11'] }

test.each<readonly [string, HostAnswer]>([
  ['web.corp.test', WEB],
  ['WWW.corp.test.', WEB],
  ['named.nacos', WEB],
  ['orders.nacos', { kind: 'addresses', addresses: ['10.0.0.1'] }],
  ['hidden.default.prod.nacos', { kind: 'addresses', addresses: ['10.0.1.1'] }],
  ['gone.corp.test', { kind: 'no_address' }],
  ['dangling.corp.test', { kind: 'no_address' }],
  ['loop.corp.test', { kind: 'no_address' }],
  ['text.corp.test', { kind: 'no_address' }],
  ['empty.nacos', { kind: 'no_address' }],
  ['cloud.corp.test', { kind: 'foreign', name: 'db.cloud.example.' }],
  ['db.lab.corp.test', { kind: 'foreign', name: 'db.lab.corp.test' }],
  ['db.cloud.example', { kind: 'foreign', name: 'db.cloud.example' }],
  ['web01', { kind: 'foreign', name: 'web01' }],
  ['no..name', { kind: 'foreign', name: 'no..name' }],
])('the host %s is %j', (host, expected) => {
  expect(setUp().answers.find(host)).toEqual(expected)
})

test('during a start, a missing service is not ready, and an outside name is still foreign', () => {
  const { fixture, answers } = setUp()
  fixture.table.setComplete('no')
  expect(answers.find('late.nacos')).toEqual({ kind: 'not_ready' })
  expect(answers.find('db.cloud.example').kind).toBe('foreign')
})

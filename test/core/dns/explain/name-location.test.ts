import { beforeAll, expect, test } from 'vitest'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { makeNameAliases } from '../../../../src/core/dns/answer/name-variants.ts'
import { Explainer } from '../../../../src/core/dns/explain/explainer.ts'
import { parseName } from '../../../../src/core/dns/name.ts'
import { typeName } from '../../../../src/core/dns/rdata/type-names.ts'
import { ref } from '../../registry/build.ts'
import { at, DnsFixture, RESPONDER } from '../answer/fixture.ts'

const ZONE = `$TTL 60
@ SOA ns ops 1 1h 1h 1h 60
@ NS ns
@ MX 10 mail.other.test.
ns A 192.0.2.1
www A 192.0.2.80
www TXT "a b" "c"
shop CNAME www
out CNAME www.other.test.
orders CNAME orders.nacos.
*.dev A 192.0.2.90
a.b A 192.0.2.91
sub NS ns.sub
ns.sub A 192.0.2.92
`

let explainer: Explainer

beforeAll(() => {
  const fixture = new DnsFixture({ table: { reverseZones: [parseName('10.in-addr.arpa.')] } })
  fixture.loadZone('corp.test.', ZONE)
  fixture.put(ref('orders'), [at('10.0.0.1')])
  const spellings = makeNameAliases(new Map(), new Map())
  explainer = new Explainer(
    fixture.memory,
    { ...RESPONDER, nameAliases: spellings },
    new SeededRng(1),
  )
})

test.each([
  ['www.corp.test A', 'A 192.0.2.80', 'records corp.test. A,TXT', undefined],
  ['www.corp.test TXT', 'TXT "a b" "c"', 'records corp.test. A,TXT', undefined],
  [
    'www.corp.test MX',
    '',
    'records corp.test. A,TXT',
    'the name has only these record types: A, TXT',
  ],
  ['corp.test MX', 'MX 10 mail.other.test.', 'records corp.test. SOA,NS,MX', undefined],
  ['shop.corp.test A', 'CNAME www.corp.test.|A 192.0.2.80', 'records corp.test. A,TXT', undefined],
  ['out.corp.test A', 'CNAME www.other.test.', 'elsewhere', undefined],
  ['orders.corp.test A', 'CNAME orders.nacos.|A 10.0.0.1', 'service nacos. A,SRV,TXT', undefined],
  ['x.dev.corp.test A', 'A 192.0.2.90', 'wildcard corp.test. A', undefined],
  ['b.corp.test A', '', 'parent corp.test.', 'the name has no records of its own, only subdomains'],
  ['no.corp.test A', '', 'none corp.test.', undefined],
  [
    'x.sub.corp.test A',
    '',
    'delegated corp.test.',
    'zone corp.test. delegates this name to other servers',
  ],
  ['www.other.test A', '', 'elsewhere', undefined],
  [
    'orders.nacos MX',
    '',
    'service nacos. A,SRV,TXT',
    'the name has only these record types: A, SRV, TXT',
  ],
  ['orders.nacos ANY', 'HINFO "RFC8482" ""', 'service nacos. A,SRV,TXT', undefined],
  ['nacos NS', 'NS ns1.nacos.', 'records nacos. SOA,NS', undefined],
  ['1.0.0.10.in-addr.arpa PTR', 'PTR 10-0-0-1.nacos.', 'records 10.in-addr.arpa. PTR', undefined],
])('%s: %s', (question, answers, place, hint) => {
  const [name = '', type = ''] = question.split(' ')
  const explained = explainer.explain({ name, type, client: '10.9.9.9', isTcp: false })
  const records = explained.answers.map((record) => `${typeName(record.type)} ${record.data}`)
  const { kind, zone = '', types } = explained.location
  expect([records.join('|'), `${kind} ${zone} ${types.join()}`.trim(), explained.hint]).toEqual([
    answers,
    place,
    hint,
  ])
})

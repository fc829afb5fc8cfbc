import { expect, test } from 'vitest'
import { CheckResolver, type CheckLookup } from '../../../src/adapters/probes/check-resolver.ts'
import type { HostLookup } from '../../../src/adapters/resolver/host-resolver.ts'
import type { HostAnswer } from '../../../src/core/dns/explain/host-answers.ts'
import { DnsFixture, query } from '../../core/dns/answer/fixture.ts'

const upstream = new DnsFixture()
upstream.loadZone(
  'cloud.test.',
  '$TTL 60\n@ SOA ns host 1 1h 10m 1d 60\n@ NS ns\nns A 10.0.0.53\ndb A 10.0.0.8\n',
)

type Forward = (name: string, type: number) => Promise<Uint8Array | undefined>

const answering: Forward = async (name, type) => upstream.respond(query(name, type))
const disabled: Forward = async () => undefined
const dead: Forward = () => new Promise(() => {})

const IN_HOSTS_FILE: HostLookup = { addresses: ['10.9.9.9'] }
const UNKNOWN: HostLookup = { addresses: [] }
const DB: HostAnswer = { kind: 'foreign', name: 'db.cloud.test' }
const GONE: HostAnswer = { kind: 'foreign', name: 'gone.cloud.test' }

test.each<readonly [string, HostAnswer, Forward, HostLookup, Partial<CheckLookup>]>([
  [
    "Cairn's own addresses, whatever the hosts file says",
    { kind: 'addresses', addresses: ['fd00:0:0:0:0:0:0:1', '10.0.0.1'] },
    answering,
    IN_HOSTS_FILE,
    { addresses: ['10.0.0.1', 'fd00::1'] },
  ],
  [
    "nothing for a name of Cairn's without an address",
    { kind: 'no_address' },
    answering,
    IN_HOSTS_FILE,
    { addresses: [], isOwn: true },
  ],
  [
    'the upstream answer before the hosts file',
    DB,
    answering,
    IN_HOSTS_FILE,
    { addresses: ['10.0.0.8'] },
  ],
  [
    'the hosts file for a name that is denied upstream',
    GONE,
    answering,
    IN_HOSTS_FILE,
    IN_HOSTS_FILE,
  ],
  ['the hosts file without forwarding', DB, disabled, IN_HOSTS_FILE, IN_HOSTS_FILE],
  ['the hosts file while the upstream server is dead', DB, dead, IN_HOSTS_FILE, IN_HOSTS_FILE],
  ['a denial from upstream', GONE, answering, UNKNOWN, { addresses: [], isDenied: true }],
  ['no denial if nobody answers', GONE, disabled, UNKNOWN, { addresses: [], isDenied: false }],
])('a check gets %s', async (_, answer, forward, onHost, expected) => {
  const resolver = new CheckResolver(
    { findHost: () => answer, forward },
    { lookUp: async () => onHost },
  )
  expect(await resolver.lookUp('host.test', 20)).toMatchObject(expected)
})

test('a name that is not ready gives no result, although the hosts file has it', async () => {
  const dns = { findHost: (): HostAnswer => ({ kind: 'not_ready' }), forward: answering }
  const resolver = new CheckResolver(dns, { lookUp: async () => IN_HOSTS_FILE })
  expect(await resolver.lookUp('late.nacos', 20)).toEqual({ addresses: [] })
})

test("a slow upstream server's answer counts if the host's resolver has none", async () => {
  const askedHost = Promise.withResolvers<void>()
  const forward: Forward = (name, type) => askedHost.promise.then(() => answering(name, type))
  const lookUp = async (): Promise<HostLookup> => {
    askedHost.resolve()
    return UNKNOWN
  }
  const resolver = new CheckResolver({ findHost: () => DB, forward }, { lookUp })
  expect((await resolver.lookUp('host.test', 20)).addresses).toEqual(['10.0.0.8'])
})

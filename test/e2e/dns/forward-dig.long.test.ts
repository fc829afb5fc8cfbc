import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest'
import {
  FakeUpstream,
  WELL_BEHAVED,
  respondWith,
  type Behaviour,
  type ReceivedQuery,
} from '../../adapters/dns/forward/fake-upstream.ts'
import { answerTo } from '../../core/dns/forward/upstream-message.ts'
import { digAsync, dataOf, HAS_DIG, type DigResult } from '../../support/dig.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'

/** The local zone. All other names are forwarded to a fake upstream that the test controls. */

const ZONE = `$TTL 60
@ SOA ns1 hostmaster 1 3600 600 86400 30
@ NS ns1
ns1 A 192.0.2.1
out CNAME www.example.
`
const SOA = 'example. 600 SOA ns.example. host.example. 60'

let upstream: FakeUpstream
/** One upstream per suffix, so that the failures of one do not affect the others. */
let others: Readonly<Record<'corp' | 'lab.corp' | 'silent' | 'stale' | 'old', FakeUpstream>>
/** The server that the current test queries. */
let server: TestServer
/** Servers by their flags, shared between tests. Each test uses its own names. */
const started = new Map<string, TestServer>()

beforeAll(async () => {
  upstream = await FakeUpstream.start()
  others = {
    corp: await FakeUpstream.start(),
    'lab.corp': await FakeUpstream.start(),
    silent: await FakeUpstream.start(),
    stale: await FakeUpstream.start(),
    old: await FakeUpstream.start(),
  }
})
afterEach(async ({ task }) => {
  // Do not leak the state of a failed test into the next test.
  if (task.result?.state === 'fail') await stopAll()
  for (const item of [upstream, ...Object.values(others)]) {
    item.behaviour = WELL_BEHAVED
    item.heard.length = 0
  }
})
afterAll(async () => {
  await stopAll()
  for (const item of [upstream, ...Object.values(others)]) await item[Symbol.asyncDispose]()
})

async function stopAll(): Promise<void> {
  for (const item of started.values()) await item[Symbol.asyncDispose]()
  started.clear()
}

/**
 * Starts or reuses a server that forwards to `upstream`, except for the suffixes with their own
 * upstream.
 */
async function start(...flags: readonly string[]): Promise<void> {
  const key = flags.join(' ')
  server = started.get(key) ?? (await startNew(flags))
  started.set(key, server)
}

async function startNew(flags: readonly string[]): Promise<TestServer> {
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  writeFileSync(join(folder, 'zones', 'ours.example.zone'), ZONE)
  writeFileSync(join(folder, 'zones', 'broken.example.zone'), 'this is no zone\n')
  const usual = ['--listen=127.0.0.1', '--dns.workers=1', `--dns.forward=${upstream.address}`]
  const rules = Object.entries(others).map(
    ([suffix, { address }]) => `--dns.forward-zones=${suffix}.example=${address}`,
  )
  return await TestServer.start({ flags: [...usual, ...rules, ...flags] }, folder)
}

/** Starts a server with non-default forwarding settings, except for the recursion ACL. */
async function startCustomized(): Promise<void> {
  await start(
    `--dns.forward-trusted=${upstream.address}`,
    '--dns.forward-single-labels=false',
    '--dns.forward-private-reverse=false',
    `--dns.forward-zones=set.alt=${upstream.address}`,
  )
}

/** Returns the last two upstream queries, ignoring loop detection probes. */
function lastTwo(): readonly ReceivedQuery[] {
  return upstream.heard.filter(({ type }) => type !== 16).slice(-2)
}

const dig = async (args: string): Promise<DigResult> =>
  await upstream.withoutRetries(() => digAsync(server.dns, args))
/** Returns an upstream behaviour that answers every name with the given TTL and data. */
const serves = (ttl: number, ...data: readonly string[]): Behaviour => {
  return ({ packet, name }, reply) => {
    reply(answerTo(packet, { answers: data.map((item) => `${name} ${ttl} ${item}`) }))
  }
}

describe.skipIf(!HAS_DIG)('flags for clients that may use forwarding', () => {
  test('RA is set on all answers, and AA only on local ones', async () => {
    await start()
    expect((await dig('ra.example')).flags).toEqual(['qr', 'rd', 'ra'])
    expect((await dig('ours.example SOA')).flags).toEqual(['qr', 'aa', 'rd', 'ra'])
    expect((await dig('+norec ours.example SOA')).flags).toEqual(['qr', 'aa', 'ra'])
  })

  test('other clients are refused with a reason, and RA is clear', async () => {
    await start('--dns.recursion-allow=192.0.2.0/24')
    const { status, flags, errors } = await dig('www.example')
    expect([status, flags, errors]).toEqual(['REFUSED', ['qr', 'rd'], [18]])
    for (const name of ['localhost', 'x.onion']) expect((await dig(name)).status).toBe('REFUSED')
    expect((await dig('ours.example SOA')).flags).toEqual(['qr', 'aa', 'rd'])
    expect(upstream.names).toEqual([])
  })

  test('AD is set only from a trusted upstream and on request', async () => {
    upstream.behaviour = respondWith({ flags: 0x81a0, answers: ['ad.example. 300 A 192.0.2.7'] })
    await start()
    expect((await dig('+adflag ad.example')).flags).not.toContain('ad')
    await startCustomized()
    expect((await dig('+adflag ad.example')).flags).toContain('ad')
    expect((await dig('+dnssec +noadflag ad.example')).flags).toContain('ad')
    expect((await dig('+noadflag ad.example')).flags).not.toContain('ad')
    expect((await dig('+adflag ours.example SOA')).flags).not.toContain('ad')
  })

  test('CD is forwarded and echoed, and is cached separately', async () => {
    await start()
    await dig('cd.example')
    expect((await dig('+cdflag cd.example')).flags).toContain('cd')
    expect(upstream.names).toEqual(['cd.example.', 'cd.example.'])
    const flags = lastTwo().map(({ packet }) => (packet[3] ?? 0) & 0x10)
    expect(flags).toEqual([0, 0x10])
  })
})

describe.skipIf(!HAS_DIG)('reserved names are never forwarded', () => {
  test('each reserved name is answered locally', async () => {
    await startCustomized()
    for (const [args, status, data] of RESERVED) {
      const result = await dig(args)
      expect([args, result.status, dataOf(result.answers)]).toEqual([args, status, data])
      // The SOA lets clients cache the negative answer.
      if (data.length === 0) expect([args, result.authority.length]).toEqual([args, 1])
    }
    expect(upstream.names).toEqual([])
  })

  test('private reverse names are forwarded unless the operator disables it', async () => {
    await start()
    await dig('-x 10.1.2.3')
    await dig('printer')
    expect(upstream.names).toEqual(['3.2.1.10.in-addr.arpa.', 'printer.'])
    await startCustomized()
    for (const args of ['-x 10.1.2.3', '-x 192.168.1.1', '-x 172.31.0.1', '-x fd00::1']) {
      expect((await dig(args)).status).toBe('NXDOMAIN')
    }
    expect(upstream.names).toHaveLength(2)
  })

  test('a private upstream server gets the domains that sites use for themselves', async () => {
    await startCustomized()
    const names = ['dc.corp.local.', 'nas.home.arpa.', 'app.test.']
    for (const name of names) await dig(name)
    expect(upstream.names).toEqual(names)
  })

  test('a forwarding rule overrides the reserved names', async () => {
    await startCustomized()
    expect(dataOf((await dig('printer.set.alt')).answers)).toEqual(['A 192.0.2.7'])
  })
})

const LOOPBACK6 = `1.${'0.'.repeat(31)}ip6.arpa`
const RESERVED: readonly (readonly [string, string, readonly string[]])[] = [
  ['localhost', 'NOERROR', ['A 127.0.0.1']],
  ['a.b.localhost AAAA', 'NOERROR', ['AAAA ::1']],
  ['localhost MX', 'NOERROR', []],
  ['-x 127.0.0.1', 'NOERROR', ['PTR localhost.']],
  ['-x 127.9.8.7', 'NOERROR', ['PTR localhost.']],
  [`${LOOPBACK6} PTR`, 'NOERROR', ['PTR localhost.']],
  ['-x 0.0.0.0', 'NXDOMAIN', []],
  ['-x 255.255.255.255', 'NXDOMAIN', []],
  ['x.invalid', 'NXDOMAIN', []],
  ['x.onion', 'NXDOMAIN', []],
  ['x.alt', 'NXDOMAIN', []],
  ['_dns.resolver.arpa SVCB', 'NOERROR', []],
  ['printer', 'NXDOMAIN', []],
]

describe.skipIf(!HAS_DIG)('upstream selection', () => {
  test('uses the longest suffix, and never forwards names in a local zone', async () => {
    await start()
    for (const name of ['a.corp.example', 'a.lab.corp.example', 'notcorp.example', 'nope.nacos']) {
      await others.corp.withoutRetries(() => others['lab.corp'].withoutRetries(() => dig(name)))
    }
    expect((await dig('a.b.ours.example')).status).toBe('NXDOMAIN')
    const broken = await dig('a.broken.example')
    expect(broken.status).toBe('SERVFAIL')
    const queried = [upstream, others.corp, others['lab.corp']].map(({ names }) => names)
    expect(queried).toEqual([['notcorp.example.'], ['a.corp.example.'], ['a.lab.corp.example.']])
  })

  test('a CNAME out of a local zone is followed if RD is set', async () => {
    await start()
    const own = await dig('+norec out.ours.example')
    const alias = 'CNAME www.example.'
    expect([own.flags, dataOf(own.answers)]).toEqual([['qr', 'aa', 'ra'], [alias]])
    expect(dataOf((await dig('out.ours.example')).answers)).toEqual([alias, 'A 192.0.2.7'])
  })
})

describe.skipIf(!HAS_DIG)('an upstream that forges, truncates or lacks EDNS', () => {
  test('answers with another ID, name, type or class change nothing', async () => {
    upstream.behaviour = (query, reply) => {
      const { packet, id } = query
      const evil = { answers: ['forged.example. 300 A 203.0.113.66'] }
      reply(answerTo(packet, { ...evil, id: id ^ 1 }))
      const other = [4, 0x65, 0x76, 0x69, 0x6c, 0, 0, 1, 0, 1]
      reply(answerTo(packet, { ...evil, question: other }))
      WELL_BEHAVED(query, reply)
    }
    await start()
    expect(dataOf((await dig('forged.example')).answers)).toEqual(['A 192.0.2.7'])
  })

  test('records outside the CNAME chain are dropped', async () => {
    upstream.behaviour = ({ packet, name }, reply) => {
      const answers = [`${name} 300 A 192.0.2.7`, 'bank.example. 300 A 203.0.113.66']
      const more = ['other.example. 300 A 203.0.113.66']
      reply(answerTo(packet, { answers, additionals: more }))
    }
    await start()
    expect(dataOf((await dig('beside.example')).answers)).toEqual(['A 192.0.2.7'])
    expect((await dig('+norec bank.example')).status).toBe('REFUSED')
    expect((await dig('+norec other.example')).status).toBe('REFUSED')
  })

  test('TC is retried over TCP, and FORMERR without EDNS', async () => {
    others.old.behaviour = ({ packet, name, via }, reply) => {
      if (via === 'udp') reply(answerTo(packet, { flags: 0x8380 }))
      else reply(answerTo(packet, { answers: [`${name} 300 A 192.0.2.8`] }))
    }
    await start()
    expect(dataOf((await dig('cut.old.example')).answers)).toEqual(['A 192.0.2.8'])
    others.old.behaviour = (query, reply) => {
      const hasOpt = query.packet[11] === 1
      if (hasOpt) reply(answerTo(query.packet, { flags: 0x8181, hasOpt: false }))
      else reply(answerTo(query.packet, { answers: [`${query.name} 9 A 192.0.2.9`], hasOpt }))
    }
    expect(dataOf((await dig('edns.old.example')).answers)).toEqual(['A 192.0.2.9'])
  })

  test('a timeout is SERVFAIL, and the failure is cached', async () => {
    await start()
    others.silent.behaviour = () => undefined
    const late = await dig('www.silent.example')
    expect([late.status, late.errors]).toEqual(['SERVFAIL', []])
    // The failure is cached only for seconds, which a busy machine may miss.
    await eventually(async () => {
      const queried = others.silent.heard.length
      expect((await dig('www.silent.example')).status).toBe('SERVFAIL')
      expect(others.silent.heard).toHaveLength(queried)
    })
  })
})

describe.skipIf(!HAS_DIG)('EDNS in upstream queries', () => {
  test('1,232 octets, DO only when the client set it, and no options', async () => {
    await start()
    await dig('+bufsize=4096 +subnet=192.0.2.0/24 +nsid edns.example')
    await dig('+dnssec edns.example')
    // Root, type OPT, size, RCODE and version, flags, length.
    const opts = lastTwo().map(({ packet }) => Array.from(packet.subarray(-11)))
    const usual = [0, 0, 41, 1232 >> 8, 1232 & 255, 0, 0]
    expect(opts).toEqual([
      [...usual, 0, 0, 0, 0],
      [...usual, 0x80, 0, 0, 0],
    ])
  })
})

describe.skipIf(!HAS_DIG)('the cache', () => {
  test('TTLs count down and are capped at a day; repeat queries hit the cache', async () => {
    upstream.behaviour = serves(9_000_000, 'A 192.0.2.7')
    await start()
    const first = Number((await dig('long.example')).answers[0]?.split(' ')[1])
    expect(first).toBe(86_400)
    upstream.behaviour = serves(3_600, 'A 192.0.2.7')
    await eventually(async () => {
      const ttl = Number((await dig('short.example')).answers[0]?.split(' ')[1])
      expect(ttl).toBeLessThan(3_600)
      expect(ttl).toBeGreaterThan(0)
    })
    expect(upstream.names).toEqual(['long.example.', 'short.example.'])
  })

  test('caches NXDOMAIN and NODATA per type', async () => {
    upstream.behaviour = respondWith({ flags: 0x8183, authorities: [SOA] })
    await start()
    for (const type of ['A', 'AAAA', 'A']) {
      const { status, authority } = await dig(`nope.example ${type}`)
      expect([status, authority.length]).toEqual(['NXDOMAIN', 1])
      expect(authority[0]).toMatch(/^example\. \d\d SOA /)
    }
    upstream.behaviour = respondWith({ authorities: [SOA] })
    for (const type of ['MX', 'MX', 'AAAA', 'MX']) await dig(`some.example ${type}`)
    expect(upstream.names).toEqual(['nope', 'nope', 'some', 'some'].map((n) => `${n}.example.`))
  })

  test('caches negative answers for at most an hour', async () => {
    const soa = 'example. 90000 SOA ns.example. host.example. 90000'
    upstream.behaviour = respondWith({ flags: 0x8183, authorities: [soa] })
    await start()
    expect((await dig('never.example')).authority[0]).toMatch(/^example\. 3600 SOA /)
    expect((await dig('never.example')).authority[0]).toMatch(/^example\. 3[56]\d\d SOA /)
    expect(upstream.names).toEqual(['never.example.'])
  })

  test('a query without RD gets a cached answer or REFUSED', async () => {
    await start()
    const { status, flags } = await dig('+norec unasked.example')
    expect([status, flags]).toEqual(['REFUSED', ['qr', 'ra']])
    await dig('unasked.example')
    expect((await dig('+norec unasked.example')).answers).toHaveLength(1)
    expect(upstream.names).toEqual(['unasked.example.'])
  })

  test('an expired negative answer is served stale with its own error code', async () => {
    others.stale.behaviour = respondWith({
      flags: 0x8183,
      authorities: ['stale.example. 1 SOA ns.example. host.example. 1'],
    })
    await start()
    expect((await dig('nope.stale.example')).errors).toEqual([])
    others.stale.behaviour = respondWith({ flags: 0x8182 })
    await eventually(async () => {
      const { status, errors } = await dig('nope.stale.example')
      expect([status, errors]).toEqual(['NXDOMAIN', [19]])
    })
  })
})

import { spawnSync } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import {
  FakeUpstream,
  WELL_BEHAVED,
  respondWith,
} from '../../adapters/dns/forward/fake-upstream.ts'
import { answerTo } from '../../core/dns/forward/upstream-message.ts'
import { queryOverTcp, DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { digTarget, HAS_DIG } from '../../support/dig.ts'
import { freePort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { HAS_UNBOUND, Unbound } from '../../support/unbound.ts'

const SKIP_NOTE = '(skipped without unbound: apt-get install unbound)'
const NAMES = 1_000
const ZONE = `$TTL 60
@ SOA a b 1 1h 1h 1h 60
@ NS a
a A 192.0.2.1
www A 192.0.2.80
out CNAME www.example.
`

/** Runs dig and returns its raw output, as an operator would see it. */
function dig(server: TestServer, ...args: readonly string[]): string {
  const { stdout } = spawnSync(
    'dig',
    [...digTarget(server.dns), '+nocookie', '+tries=1', ...args],
    { encoding: 'utf8' },
  )
  return stdout
}

async function metric(server: TestServer, name: string): Promise<number> {
  const text = await (await sendRequest(`${server.url}/metrics`)).text()
  const found = new RegExp(`^${name.replaceAll(/[{}]/g, '\\$&')} (\\S+)$`, 'm').exec(text)
  return Number(found?.[1])
}

async function getDnsApi(server: TestServer, path: string): Promise<unknown> {
  return await (await sendRequest(`${server.url}/cairn/v1/dns/${path}`)).json()
}

function data(answers: readonly object[] | undefined): unknown {
  return answers?.map((item) => ('data' in item ? item.data : undefined))
}

test.skipIf(!HAS_UNBOUND || !HAS_DIG)(
  `unbound as upstream: caching, decreasing TTLs, and stale answers when it is down ${SKIP_NOTE}`,
  async () => {
    const names = Array.from({ length: NAMES }, (_, i) => `n${i}.lab.example. 3600 IN A 10.9.0.1`)
    await using unbound = await Unbound.start([...names, 'short.lab.example. 1 IN A 10.9.0.2'])
    const flags = [`--dns.forward=127.0.0.1:${unbound.port}`, '--dns.forward-per-client-max=1000']
    await using server = await TestServer.start({ flags })
    using dns = new DnsClient(server.dns)
    for (let round = 0; round < 2; round++) {
      for (let i = 0; i < NAMES; i += 100) {
        const batch = Array.from({ length: 100 }, (_, j) => dns.addresses(`n${i + j}.lab.example`))
        for (const addresses of await Promise.all(batch)) expect(addresses).toEqual(['10.9.0.1'])
      }
    }
    expect(await metric(server, 'cairn_dns_cache_misses_total')).toBe(NAMES)
    expect(await metric(server, 'cairn_dns_cache_hits_total')).toBe(NAMES)
    // Only the hits count as Cairn's own latency.
    const timed = 'cairn_dns_request_duration_seconds_count{proto="udp"}'
    expect(await metric(server, timed)).toBe(NAMES)
    expect(dig(server, 'nope.lab.example')).toContain('status: NXDOMAIN')
    expect(dig(server, 'n1.lab.example', 'TXT')).toContain('status: NOERROR')
    const first = dig(server, 'short.lab.example')
    expect(first).toMatch(/flags: qr rd ra;/)
    await eventually(() => {
      const ttl = Number(/^n7\S*\s+(\d+)/m.exec(dig(server, 'n7.lab.example'))?.[1])
      expect(ttl).toBeLessThan(3_600)
      expect(ttl).toBeGreaterThan(0)
    })

    await unbound.stop()
    const stale = await eventually(() => {
      const output = dig(server, 'short.lab.example')
      expect(output).toContain('EDE: 3 (Stale Answer)')
      return output
    })
    expect(stale).toMatch(/^short\.lab\.example\.\s+30\s/m)
    expect(stale).toContain('10.9.0.2')
    expect(dig(server, 'never.seen.example')).toContain('status: SERVFAIL')
    expect(dig(server, '_why.never.seen.example', 'TXT')).toContain('cannot be reached')
    expect(dig(server, 'nobody.nacos')).toContain('status: NXDOMAIN')
    expect(await metric(server, 'cairn_dns_cache_stale_total')).toBeGreaterThan(0)
  },
)

test('a rule for a suffix, and the name servers of a resolv.conf that changes', async () => {
  await using first = await FakeUpstream.start()
  await using corp = await FakeUpstream.start()
  const folder = makeDirectory()
  const conf = join(folder, 'resolv.conf')
  writeFileSync(conf, '# none yet\n')
  const flags = [`--dns.forward-zones=corp.example=${corp.address}`, `--dns.resolv-conf=${conf}`]
  await using server = await TestServer.start({ flags }, folder)
  using dns = new DnsClient(server.dns)
  expect(await dns.addresses('a.corp.example')).toEqual(['192.0.2.7'])
  expect(rcodeOf(await dns.query('www.example', 'A'))).toBe('SERVFAIL')
  writeFileSync(conf, `nameserver ${first.address}\noptions ndots:2\n`)
  await eventually(async () => {
    expect(await dns.addresses('www.example')).toEqual(['192.0.2.7'])
  })
  expect(new Set(corp.names)).toEqual(new Set(['a.corp.example.']))
  expect(new Set(first.names)).toEqual(new Set(['www.example.']))
})

test('direct and indirect forwarding loops are detected and stopped', async () => {
  const port = await freePort()
  await using first = await TestServer.start({ flags: [`--dns.forward=127.0.0.1:${port}`] })
  const upstreams = `127.0.0.1:${port},127.0.0.1:${first.dns}`
  const flags = [`--dns.port=${port}`, `--dns.forward=${upstreams}`]
  await using second = await TestServer.start({ flags })
  await eventually(() => {
    const warnings = second.log.filter(({ event }) => event === 'dns_upstream_loop')
    expect(new Set(warnings.map(({ how }) => how))).toEqual(new Set(['is_own', 'loops']))
  })
  using dns = new DnsClient(second.dns)
  expect(rcodeOf(await dns.query('www.example', 'A'))).toBe('SERVFAIL')
  expect(rcodeOf(await dns.query('nobody.nacos', 'A'))).toBe('NXDOMAIN')
})

test('with login required, unauthenticated HTTP requests trigger no forwarding', async () => {
  await using upstream = await FakeUpstream.start()
  const closed = ['--listen=0.0.0.0', '--access.allow-unauthenticated=false']
  await using server = await TestServer.start({
    flags: [`--dns.forward=${upstream.address}`, ...closed],
  })
  const explained = await getDnsApi(server, 'explain?name=told.example')
  expect(explained).toMatchObject({
    answer: [],
    hint: 'this name is forwarded: authenticate to see the upstream answer',
  })
  expect(explained).not.toHaveProperty('forwarded')
  expect(upstream.names).toEqual([])
})

describe('one server, with zones of its own', () => {
  let upstream: FakeUpstream
  beforeAll(async () => {
    upstream = await FakeUpstream.start()
  })
  const server = sharedServer(async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones', 'ours.test.zone'), ZONE)
    writeFileSync(join(folder, 'zones', 'ours.example.zone'), 'this is no zone\n')
    const flags = [`--dns.forward=${upstream.address}`, '--dns.workers=1']
    return await TestServer.start({ flags }, folder)
  })
  beforeEach(() => {
    upstream.behaviour = WELL_BEHAVED
    upstream.heard.length = 0
  })
  afterAll(async () => await upstream[Symbol.asyncDispose]())

  test('follows CNAMEs out of and into local zones, over UDP and TCP', async () => {
    upstream.behaviour = (query, reply) => {
      if (!query.name.toLowerCase().startsWith('in.')) return WELL_BEHAVED(query, reply)
      reply(answerTo(query.packet, { answers: [`${query.name} 60 CNAME www.ours.test.`] }))
    }
    using dns = new DnsClient(server().dns)
    const out = ['www.example', '192.0.2.7']
    const into = ['www.ours.test', '192.0.2.80']
    expect(data((await dns.query('out.ours.test', 'A')).answers)).toEqual(out)
    expect(data((await dns.query('in.example', 'A')).answers)).toEqual(into)
    expect(data((await queryOverTcp(server().dns, 'out.ours.test', 'A')).answers)).toEqual(out)
    expect(data((await queryOverTcp(server().dns, 'other.example', 'A')).answers)).toEqual([
      '192.0.2.7',
    ])
    // Only the upstream can show whether a name in a local zone was forwarded.
    await dns.query('deep.nope.ours.test', 'A')
    expect(upstream.names.filter((name) => name.endsWith('ours.test.'))).toEqual([])
  })

  test('the HTTP API reports which upstream answered a forwarded name, and when', async () => {
    const name = 'told.example'
    const expected = {
      place: { kind: 'elsewhere' },
      answer: [{ name: `${name}.`, type: 'A', data: '192.0.2.7' }],
      forwarded: { suffix: '.', servers: [upstream.address], by: upstream.address },
    }
    const first = await upstream.withoutRetries(() => getDnsApi(server(), `explain?name=${name}`))
    expect(first).toMatchObject({ rcode: 'NOERROR', ...expected })
    expect(first).not.toHaveProperty('forwarded.ageSeconds')
    expect(await getDnsApi(server(), `explain?typed=true&name=http://${name}:80/`)).toMatchObject({
      ...expected,
      forwarded: { ageSeconds: expect.any(Number), isStale: false },
    })
    expect(upstream.names).toEqual([`${name}.`])
    expect(
      await getDnsApi(server(), 'explain?name=other.example&forward=false'),
    ).not.toHaveProperty('forwarded')
    expect(await getDnsApi(server(), 'explain?name=localhost')).toMatchObject({
      answer: [{ data: '127.0.0.1' }],
      forwarded: { servers: [] },
    })
    upstream.behaviour = respondWith({ flags: 0x8182 })
    expect(await getDnsApi(server(), 'explain?name=broken.example&type=MX')).toMatchObject({
      rcode: 'SERVFAIL',
      hint: 'an upstream server answered SERVFAIL',
    })
    expect(await getDnsApi(server(), 'forwarding')).toMatchObject({
      routes: [{ suffix: '.', servers: [upstream.address] }],
      servers: [{ server: upstream.address, state: 'well' }],
    })
  })

  test('a hundred concurrent queries for one name cause one upstream query', async () => {
    const clients = Array.from({ length: 100 }, () => new DnsClient(server().dns))
    try {
      upstream.behaviour = (query, reply) => void setTimeout(() => WELL_BEHAVED(query, reply), 100)
      let round = 0
      // Repeat the round, because a slow upstream response causes a retry.
      await eventually(async () => {
        const name = `hundred${++round}.example`
        const answers = await Promise.all(clients.map((dns) => dns.addresses(name)))
        expect(new Set(answers.flat())).toEqual(new Set(['192.0.2.7']))
        expect(upstream.names.filter((item) => item === `${name}.`)).toHaveLength(1)
      })
    } finally {
      for (const dns of clients) dns[Symbol.dispose]()
    }
  })

  test('a local zone with errors is never forwarded, and is served once fixed', async () => {
    using dns = new DnsClient(server().dns)
    expect(rcodeOf(await dns.query('www.ours.example', 'A'))).toBe('SERVFAIL')
    expect(await dns.addresses('fine.example')).toEqual(['192.0.2.7'])
    writeFileSync(join(server().folder, 'zones', 'ours.example.zone'), ZONE)
    server().signal('SIGHUP')
    await eventually(async () => {
      expect(await dns.addresses('www.ours.example')).toEqual(['192.0.2.80'])
    })
    // A probe may repeat the questions of earlier tests at any time.
    expect(upstream.names).toContain('fine.example.')
    expect(upstream.names.filter((name) => name.endsWith('ours.example.'))).toEqual([])
  })

  test('an unresponsive upstream yields stale answers without delaying local names', async () => {
    using dns = new DnsClient(server().dns)
    upstream.behaviour = ({ packet, name }, reply) => {
      reply(answerTo(packet, { answers: [`${name} 1 A 192.0.2.7`] }))
    }
    await dns.addresses('silent.example')
    upstream.behaviour = () => undefined
    // Retry until the entry is stale. On a busy machine both answers may arrive together.
    await eventually(async () => {
      const arrivals: string[] = []
      const stale = dns.query('silent.example', 'A').finally(() => arrivals.push('stale'))
      const own = await dns.query('nobody.nacos', 'A').finally(() => arrivals.push('own'))
      expect(rcodeOf(own)).toBe('NXDOMAIN')
      expect((await stale).answers).toMatchObject([{ ttl: 30, data: '192.0.2.7' }])
      expect(arrivals).toEqual(['own', 'stale'])
    })
  })
})

import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import {
  FakeUpstream,
  respondWith,
  WELL_BEHAVED,
} from '../../adapters/dns/forward/fake-upstream.ts'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

/** The kernel refuses to connect a socket to this address, as it does without a route. */
const UNROUTABLE = '127.255.255.255:53'

test('a reload enables forwarding beside an unroutable server, and a flush drops a name', async () => {
  await using upstream = await FakeUpstream.start()
  const folder = makeDirectory()
  writeFileSync(`${folder}/cairn.toml`, '')
  const flags = ['--config=cairn.toml', '--dns.reverse-zones=10.in-addr.arpa']
  await using server = await TestServer.start({ flags }, folder)
  using dns = new DnsClient(server.dns)
  const get = async (route: string): Promise<unknown> =>
    JSON.parse(await new NacosApi(server.url).call('GET', `/cairn/v1/${route}`))
  expect(await dns.query('www.example', 'A')).toMatchObject({ flag_ra: false, answers: [] })

  const forward = `forward = ["${UNROUTABLE}", "${upstream.address}"]`
  const rule = `forward_zones = { "10.in-addr.arpa" = ["${upstream.address}"] }`
  writeFileSync(`${folder}/cairn.toml`, `[dns]\n${forward}\n${rule}\n`)
  server.signal('SIGHUP')
  await eventually(async () => {
    const down = [{ server: UNROUTABLE, failure: 'unreachable' }]
    expect(await get('dns/forwarding')).toMatchObject({ routes: [{ down: [] }, { down }] })
  })
  expect(await dns.addresses('www.example')).toEqual(['192.0.2.7'])
  expect(JSON.stringify(await get('settings'))).toContain(UNROUTABLE)
  expect(await get('dns/explain?name=1.0.0.10.in-addr.arpa&type=PTR')).toMatchObject({
    forwarded: { suffix: '10.in-addr.arpa.', by: upstream.address },
  })

  upstream.behaviour = respondWith({ answers: ['www.example. 300 A 192.0.2.8'] })
  expect(await dns.addresses('www.example')).toEqual(['192.0.2.7'])
  const flush = await runCairn(['cache', 'flush', 'Example', '-o', 'json', '--server', server.url])
  expect(JSON.parse(flush.stdout)).toMatchObject([{ result: 'flushed', dropped: 1 }])
  expect(await dns.addresses('www.example')).toEqual(['192.0.2.8'])
  expect(await runCairn(['cache', 'flush', '', '--server', server.url])).toMatchObject({
    stderr: expect.stringContaining('NAME is empty'),
  })
  expect(server.log.filter(({ event }) => event === 'dns_upstream_down')).toMatchObject([
    { upstream: UNROUTABLE, failure: 'unreachable' },
  ])
  upstream.behaviour = respondWith({ answers: ['alias.example. 300 CNAME nas.Onion.'] })
  expect(await get('dns/explain?name=alias.example')).toMatchObject({
    rcode: 'NXDOMAIN',
    hint: "the alias's target nas.Onion. has no answer: names below onion. are forwarded only if dns.forward_zones lists their domain",
  })
  const types: unknown[] = []
  upstream.behaviour = (query, reply) => {
    if (/^new\./i.test(query.name)) types.push(query.type)
    WELL_BEHAVED(query, reply)
  }
  await runCairn(['why', 'new.example', '--server', server.url])
  expect(new Set(types).size, 'the types that `why` asks upstream').toBe(1)
  expect(server.log.filter(({ level }) => level === 'error')).toEqual([])
})

test('a stored wildcard neither answers for a service, nor passes its name upstream', async () => {
  await using upstream = await FakeUpstream.start()
  await using server = await TestServer.start({ flags: [`--dns.forward=${upstream.address}`] })
  const cairn = (...args: string[]) => runCairn([...args, `--server=${server.url}`])
  await cairn('record', 'add', '*.corp.example', '10.0.0.80')
  using dns = new DnsClient(server.dns)
  expect(await dns.addresses('other.corp.example')).toEqual(['10.0.0.80'])
  expect(rcodeOf(await dns.query('db.nacos.corp.example', 'A'))).toBe('NXDOMAIN')
  expect((await cairn('why', 'db.nacos.corp.example')).stdout).toContain('never stands in')
  expect(upstream.names.filter((name) => name.includes('nacos'))).toEqual([])
})

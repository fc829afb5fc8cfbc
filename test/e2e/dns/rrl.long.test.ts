import { encode } from 'dns-packet'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { queryOverTcp, DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { FloodSource } from '../../support/udp-flood.ts'

/** Throughput under rate limiting is measured in bench/limits. */

const ZONE = `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 30
@ NS ns
ns A 192.0.2.1
www A 192.0.2.2
`
const WWW = encode({
  type: 'query',
  id: 7,
  flags: 0x100,
  questions: [{ name: 'www.example.test', type: 'A' }],
})
let server: TestServer

/** Loopback is not exempt here, so its addresses can act as untrusted clients. */
beforeAll(async () => {
  const folder = makeDirectory()
  mkdirSync(join(folder, 'zones'))
  writeFileSync(join(folder, 'zones', 'example.test.zone'), ZONE)
  const flags = ['--listen=127.0.0.1', '--dns.workers=2', '--dns.rrl-exempt=127.0.77.0/24']
  server = await TestServer.start({ flags }, folder)
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
})

/** Floods from `address` until some responses are truncated and some are dropped. */
async function exceed(address: string): Promise<void> {
  await eventually(async () => {
    await using source = await FloodSource.open(address, server.dns)
    const { sent, full, truncated } = await source.flood(2_000, 500, () => WWW)
    expect(full).toBeGreaterThan(0)
    expect(truncated).toBeGreaterThan(0)
    expect(full + truncated).toBeLessThan(sent)
  })
}

test('a client over the rate limit gets TC or nothing, and others are unaffected', async () => {
  await exceed('127.0.1.1')
  using other = new DnsClient(server.dns)
  expect(await other.addresses('www.example.test')).toEqual(['192.0.2.2'])
  await using exempt = await FloodSource.open('127.0.77.1', server.dns)
  const { truncated } = await exempt.flood(2_000, 500, () => WWW)
  expect(truncated).toBe(0)
  const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
  expect(metrics).toMatch(/cairn_dns_dropped_total\{cause="rate"\} [1-9]/)
  expect(metrics).toMatch(/cairn_dns_rate_slipped_total [1-9]/)
  await eventually(async () => {
    const { stdout } = await runCairn(['status', '--server', server.url])
    expect(stdout).toContain('has dropped queries from 127.0.1.0/24 for existing names')
  })
})

test('a client that is rate limited over UDP is answered over TCP', async () => {
  await exceed('127.0.0.1')
  for (let i = 0; i < 20; i++) {
    expect((await queryOverTcp(server.dns, 'www.example.test', 'A')).answers).toHaveLength(1)
  }
})

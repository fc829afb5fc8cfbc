import { encode } from 'dns-packet'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { queryOverTcp } from '../../test/support/dns-client.ts'
import { makeDirectory, TestServer } from '../../test/support/server.ts'
import { FloodSource } from '../../test/support/udp-flood.ts'

const ZONE = `$TTL 60
@ SOA ns hostmaster 1 3600 600 86400 30
@ NS ns
ns A 192.0.2.1
www A 192.0.2.2
`
let server: TestServer

/** Only one loopback subnet is exempt, so that the others act as untrusted sources. */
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

test('at 2,000/s from one source, at most 10% get full answers and half the rest TC', async () => {
  await using loud = await FloodSource.open('127.0.1.1', server.dns)
  await using quiet = await FloodSource.open('127.0.2.1', server.dns)
  await using own = await FloodSource.open('127.0.77.1', server.dns)
  const www = question('www.example.test')
  const [flooded, other, exempt] = await Promise.all([
    loud.flood(2_000, 5_000, () => www),
    quiet.flood(50, 5_000, () => www),
    own.flood(500, 5_000, () => www),
  ])
  expect(flooded.full / flooded.sent).toBeLessThanOrEqual(0.1)
  const rest = flooded.sent - flooded.full
  expect(flooded.truncated / rest).toBeGreaterThan(0.45)
  expect(flooded.truncated / rest).toBeLessThan(0.55)
  // Spoofing the source address yields no amplification.
  expect(flooded.answered / flooded.asked).toBeLessThan(1)
  expect(other.full / other.sent).toBeGreaterThan(0.99)
  expect(exempt.full / exempt.sent).toBeGreaterThan(0.99)
})

test('sources in one network share a limit, and each network has its own', async () => {
  const addresses = ['127.3.1.1', '127.3.1.2', '127.3.1.3', '127.3.2.1']
  const sources = await Promise.all(addresses.map((one) => FloodSource.open(one, server.dns)))
  const www = question('www.example.test')
  const seen = await Promise.all(
    sources.map((one, i) => one.flood(i < 3 ? 200 : 80, 3_000, () => www)),
  )
  const shared = seen.slice(0, 3).reduce((sum, { full }) => sum + full, 0)
  // One second of burst plus three seconds at the rate limit.
  expect(shared).toBeLessThanOrEqual(420)
  expect(seen[3]?.full).toBe(seen[3]?.sent)
  await Promise.all(sources.map((one) => one[Symbol.asyncDispose]()))
})

test('nonexistent names share one limit', async () => {
  await using source = await FloodSource.open('127.0.4.1', server.dns)
  const seen = await source.flood(1_000, 2_000, (i) => question(`n${i}.example.test`))
  expect(seen.errors).toBeLessThanOrEqual(320)
  expect(seen.truncated).toBeGreaterThan(700)
})

test('a source that is limited over UDP is still answered over TCP', async () => {
  await using source = await FloodSource.open('127.0.0.1', server.dns)
  const www = question('www.example.test')
  await source.flood(2_000, 500, () => www)
  for (let i = 0; i < 20; i++) {
    expect((await queryOverTcp(server.dns, 'www.example.test', 'A')).answers).toHaveLength(1)
  }
})

test('metrics report the rate-limited queries', async () => {
  const metrics = await (await fetch(`${server.url}/metrics`)).text()
  expect(metrics).toMatch(/cairn_dns_dropped_total\{cause="rate"\} [1-9]/)
  expect(metrics).toMatch(/cairn_dns_rate_slipped_total [1-9]/)
})

function question(name: string): Buffer {
  return encode({ type: 'query', id: 7, flags: 0x100, questions: [{ name, type: 'A' }] })
}

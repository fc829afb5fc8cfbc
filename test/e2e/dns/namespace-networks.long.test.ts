import { spawnSync } from 'node:child_process'
import { get } from 'node:http'
import { text } from 'node:stream/consumers'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { freeHttpPort } from '../../support/free-port.ts'
import { hasOpenssl, makeCertificate, tlsFlags } from '../../support/certificate.ts'
import { HAS_DIG } from '../../support/dig.ts'
import { portIn } from '../../support/dot-doh-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'

/** All of 127.0.0.0/8 is loopback, so tests can simulate clients in different networks. */
const INSIDE = '127.1.2.3'
const OUTSIDE = '127.2.2.3'
const NAME = 'orders.default.prod.nacos'

let server: TestServer
let port = ''

beforeAll(async () => {
  const folder = makeDirectory()
  port = `--http.port=${await freeHttpPort()}`
  const secure = hasOpenssl ? tlsFlags(makeCertificate(folder)) : []
  const networks = '--dns.namespace-networks=prod=127.1.0.0/16'
  const flags = [port, networks, '--dns.reverse-zones=10.in-addr.arpa.', ...secure]
  server = await TestServer.start({ flags }, folder)
  const api = new NacosApi(server.url)
  await api.register('orders', '10.0.0.1', 80, '&namespaceId=prod&ephemeral=false&healthy=false')
  await api.register('orders', '10.0.0.2', 80, '&ephemeral=false')
  await eventually(() => {
    expect(dig(INSIDE, NAME)).toContain('NOERROR')
    expect(dig(INSIDE, 'orders.nacos')).toContain('10.0.0.2')
  })
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
})

/** Runs dig and returns the status and records, without output that varies between queries. */
function dig(from: string, ...question: readonly string[]): string {
  const where = ['@127.0.0.1', '-b', from, '-p', String(server.dns), '+tries=1', '+nocookie']
  const { stdout } = spawnSync('dig', [...where, ...question], { encoding: 'utf8' })
  const rcode = /status: (\w+)/.exec(stdout)?.[1] ?? stdout
  return [rcode, ...stdout.split('\n').filter((line) => /^[^;].*\sIN\s/.test(line))].join('\n')
}

describe.skipIf(!HAS_DIG)('with dig (skipped without dig: apt-get install bind9-dnsutils)', () => {
  const ways = ['+notcp', '+tcp', ...(hasOpenssl ? ['+tls', '+https'] : [])]

  test.each(ways)('a namespace resolves only from its networks: %s', (way) => {
    const at = { '+tls': 'tls', '+https': 'https' }[way]
    const how = at === undefined ? [way] : [way, '-p', String(portIn(server.banner, at))]
    // The only instance is unhealthy, so it is returned anyway.
    expect(dig(INSIDE, ...how, NAME)).toContain('10.0.0.1')
    const never = dig(OUTSIDE, ...how, 'orders.default.prodd.nacos')
    expect(never).toMatch(/^NXDOMAIN\n.*\sSOA\s/)
    expect(dig(OUTSIDE, ...how, NAME)).toBe(never)
    expect(dig(INSIDE, ...how, '-x', '10.0.0.1')).toContain('10-0-0-1.nacos.')
    expect(dig(OUTSIDE, ...how, '-x', '10.0.0.1')).toMatch(/^NXDOMAIN/)
    expect(dig(OUTSIDE, ...how, 'orders.nacos')).toContain('10.0.0.2')
  })

  test('zone transfers are refused', () => {
    const output = spawnSync('dig', ['@127.0.0.1', '-p', String(server.dns), 'nacos', 'AXFR'])
    expect(output.stdout.toString()).toContain('Transfer failed')
  })
})

async function explain(from: string, query: string, key = ''): Promise<Record<string, unknown>> {
  const url = `${server.url}/cairn/v1/dns/explain?${query}`
  const headers = key === '' ? {} : { authorization: `Bearer ${key}` }
  const { promise, resolve } = Promise.withResolvers<string>()
  get(url, { localAddress: from, headers }, (answer) => resolve(text(answer)))
  return JSON.parse(await promise) as Record<string, unknown>
}

test('explain shows unauthorized callers only their DNS view, and readers more', async () => {
  const cairn = async (...args: readonly string[]): Promise<string> => {
    const { code, stdout, stderr } = await runCairn([...args, port], { folder: server.folder })
    expect(code, stderr).toBe(0)
    return stdout.trim()
  }
  await cairn('user', 'add', 'shop', '--role', 'client@prod', '--without-password')
  await cairn('user', 'add', 'web', '--role', 'client@public', '--without-password')
  const shop = await cairn('key', 'add', 'shop')
  const web = await cairn('key', 'add', 'web')
  await cairn('auth', 'enable', '--yes')
  const rcode = async (from: string, client: string, key?: string): Promise<unknown> =>
    (await explain(from, `name=${NAME}&client=${client}`, key))['rcode']
  expect(await rcode(INSIDE, INSIDE)).toBe('NOERROR')
  expect(await rcode(OUTSIDE, OUTSIDE)).toBe('NXDOMAIN')
  expect(await rcode(OUTSIDE, INSIDE)).toBe('NXDOMAIN')
  expect(await rcode(OUTSIDE, INSIDE, web)).toBe('NXDOMAIN')
  expect(await rcode(OUTSIDE, INSIDE, shop)).toBe('NOERROR')
  // Operators see the client's view.
  expect(await cairn('why', NAME, '--client', INSIDE)).toContain('10.0.0.1')
  const output = await runCairn(['why', NAME, '--client', OUTSIDE, port], { folder: server.folder })
  expect(output.stdout).toContain('dns.namespace_networks restricts')
  const hidden = await explain(OUTSIDE, `name=${NAME}`)
  const never = await explain(OUTSIDE, 'name=orders.default.prodd.nacos')
  expect({ ...hidden, name: '' }).toEqual(
    JSON.parse(JSON.stringify({ ...never, name: '' }).replaceAll('prodd', 'prod')),
  )
})

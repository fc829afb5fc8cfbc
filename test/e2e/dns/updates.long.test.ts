import { createSocket } from 'node:dgram'
import { expect, test } from 'vitest'
import type { NewZoneKeyResponse } from '../../../src/api/records.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd } from '../../support/etcd-process.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import {
  encodeUpdate,
  rcodeOf,
  sendOverTcp,
  sendUpdate,
  type TestKey,
} from '../../support/update-client.ts'

const ADD = 'add pc.dyn.lan 60 A 10.0.0.1'
const WRONG_SECRET = new Uint8Array(32).toBase64()

async function call(server: TestServer, method: string, path: string): Promise<string> {
  const response = await sendRequest(`${server.url}${path}`, { method })
  const text = await response.text()
  expect(response.status, text).toBe(200)
  return text
}

/** Adds the zone `lan` if it is missing, and a key for it. */
async function addKey(server: TestServer, name: string, limits = ''): Promise<TestKey> {
  await eventually(() => call(server, 'POST', '/cairn/v1/zone?name=lan'))
  const path = `/cairn/v1/zone/key?zones=lan&name=${name}&wait=true&${limits}`
  const { secret } = JSON.parse(await call(server, 'POST', path)) as NewZoneKeyResponse
  return { name, secret }
}

async function countUpdates(server: TestServer): Promise<Record<string, number>> {
  const rows = (await call(server, 'GET', '/metrics')).matchAll(
    /^cairn_dns_updates_total{result="(\w+)"} (\d+)/gm,
  )
  return Object.fromEntries(Array.from(rows, ([, result, count]) => [result, Number(count)]))
}

/** Over UDP, an update that fails for a temporary reason would get no response. */
async function askOverTcp(port: number, message: ReturnType<typeof encodeUpdate>): Promise<string> {
  return (await sendOverTcp(port, [message])).map(rcodeOf).join()
}

/** Repeats an update that a busy host has made the server discard. */
async function update(server: TestServer, key: TestKey, ...lines: string[]): Promise<string> {
  for (let attempt = 1; ; attempt++) {
    const code = await askOverTcp(server.dns, encodeUpdate('lan', lines, key))
    if (code !== 'SERVFAIL' || attempt === 1_000) return code
    await new Promise((resolve) => setTimeout(resolve, 20))
  }
}

test.each(['batch', 'dgram'])('each kind of rejection is logged (%s)', async (engine) => {
  const flags = [`--dns.engine=${engine}`, `--dns.tsig-keys=xfr=${WRONG_SECRET}`]
  await using server = await TestServer.start({ flags })
  const key = await addKey(server, 'dhcp', 'names=*.dyn.lan&types=A')
  const deleted = await addKey(server, 'old')
  await call(server, 'DELETE', '/cairn/v1/zone/key?name=old')
  const before = await call(server, 'GET', '/cairn/v1/records/export')
  const cases = [
    [undefined, ADD, 'REFUSED', 'not signed'],
    [{ ...key, secret: WRONG_SECRET }, ADD, 'NOTAUTH', 'secret is wrong'],
    [deleted, ADD, 'NOTAUTH', 'key does not exist'],
    [{ name: 'xfr', secret: WRONG_SECRET }, ADD, 'REFUSED', 'only transfers'],
    [key, 'add www.lan 60 A 10.0.0.1', 'REFUSED', 'records of www.lan'],
    [key, 'add pc.dyn.lan 60 TXT x', 'REFUSED', 'TXT records'],
    [{ ...key, seconds: 1 }, ADD, 'NOTAUTH', 'min behind'],
  ] as const
  for (const [signer, line, rcode, reason] of cases) {
    await eventually(async () => {
      expect(await sendUpdate(server.dns, encodeUpdate('lan', [ADD, line], signer))).toBe(rcode)
      const event = { event: 'dns_update_rejected', key: signer?.name ?? '', client: '127.0.0.1' }
      const logged = { ...event, reason: expect.stringContaining(reason) }
      expect(server.log).toContainEqual(expect.objectContaining(logged))
    })
  }
  expect(await call(server, 'GET', '/cairn/v1/records/export')).toBe(before)
  await eventually(async () => {
    await update(server, { ...key, seconds: 1 }, ADD)
    const { stdout } = await runCairn(['status', `--server=${server.url}`])
    expect(stdout).toMatch(/key\s+dhcp\s+keep\s+being\s+rejected.*clock/s)
  })
  expect(await update(server, key, ADD)).toBe('NOERROR')
  const history = (): Promise<string> => call(server, 'GET', '/cairn/v1/records/history')
  await eventually(async () => expect(await history()).toContain('"by":"zone key dhcp"'))
})

test('a flood of bad signatures is answered, and logged in few lines', async () => {
  await using server = await TestServer.start()
  const key = { ...(await addKey(server, 'dhcp')), secret: WRONG_SECRET }
  const flood = Array.from({ length: 20_000 }, () => encodeUpdate('lan', [ADD], key))
  const responses = await sendOverTcp(server.dns, flood)
  expect(responses.filter((response) => rcodeOf(response) === 'NOTAUTH')).toHaveLength(20_000)
  expect(await countUpdates(server)).toMatchObject({ unauthenticated: 20_000, refused: 0 })
  await server.logged('dns_update_rejected')
  expect(server.log.filter(({ event }) => event === 'dns_update_rejected').length).toBeLessThan(3)
})

test("heartbeats and other keys get through a key holder's flood", async () => {
  await using server = await TestServer.start({ flags: ['--dns.updates-waiting-max=100'] })
  const [flooder, other] = [await addKey(server, 'flood'), await addKey(server, 'other')]
  const api = new NacosApi(server.url)
  await api.register('web', '10.0.0.7', 80, EPHEMERAL)
  const state = { isOver: false, round: 0 }
  const flood = async (): Promise<void> => {
    while (!state.isOver) {
      const ttl = ++state.round
      const lines = Array.from({ length: 90 }, (_, i) => `add h${i}.lan ${ttl} A 10.0.0.1`)
      const burst = Array.from({ length: 20 }, () => encodeUpdate('lan', lines, flooder))
      await sendOverTcp(server.dns, burst)
    }
  }
  const floods = Array.from({ length: 8 }, flood)
  for (let i = 0; i < 30; i++) {
    const beat = '/nacos/v1/ns/instance/beat?serviceName=web&ip=10.0.0.7&port=80'
    expect(await call(server, 'PUT', beat)).toContain('"code":10200')
    expect(await update(server, other, `add o${i}.lan 60 A 10.0.0.2`)).toBe('NOERROR')
  }
  state.isOver = true
  await Promise.all(floods)
  expect((await countUpdates(server))['limited']).toBeGreaterThan(0)
})

test('an update that has waited through a pause of the server is discarded', async () => {
  await using server = await TestServer.start()
  const key = await addKey(server, 'dhcp')
  server.signal('SIGSTOP')
  const responses: Buffer[] = []
  await using socket = createSocket('udp4', (response) => responses.push(response))
  socket.send(encodeUpdate('lan', [ADD], key), server.dns, '127.0.0.1')
  await new Promise((resolve) => setTimeout(resolve, 3_000))
  server.signal('SIGCONT')
  await eventually(async () => expect(Object.values(await countUpdates(server))).toContain(1))
  expect(await update(server, key, 'lacks pc.dyn.lan')).toBe('NOERROR')
  expect(responses).toEqual([])
})

test('a restore with credentials lists the key that it revives, which then works', async () => {
  const folder = makeDirectory()
  await using first = await TestServer.start({}, folder)
  const key = await addKey(first, 'dhcp')
  await runCairn(['backup', 'saved', `--server=${first.url}`], { folder })
  await call(first, 'DELETE', '/cairn/v1/zone/key?name=dhcp')
  await first.stop()
  const { stdout } = await runCairn(['restore', '--with-credentials', 'saved', '--yes'], { folder })
  expect(stdout).toContain('the zone key dhcp for lan.')
  await using second = await TestServer.start({}, folder)
  expect(await update(second, key, ADD)).toBe('NOERROR')
})

test.skipIf(!hasEtcd)('one claim wins, and no acknowledged update dies with a member', async () => {
  await using cluster = await Cluster.start(['a', 'b', 'c'])
  const { servers } = cluster
  const [a, b, c] = servers as [TestServer, TestServer, TestServer]
  const key = await addKey(a, 'dhcp')
  using dns = new DnsClient(c.dns)
  for (let i = 0; i < 50; i++) {
    const name = `claim${i}.lan`
    const claims = servers.map(({ dns: port }, k) =>
      askOverTcp(port, encodeUpdate('lan', [`lacks ${name}`, `add ${name} 60 A 10.0.0.${k}`], key)),
    )
    const codes = await Promise.all(claims)
    // A busy host may discard an update, but never lets two win.
    if (codes.includes('SERVFAIL')) expect(codes.join()).not.toMatch(/NOERROR.*NOERROR/)
    else expect(codes.toSorted()).toEqual(['NOERROR', 'YXDOMAIN', 'YXDOMAIN'])
    if (!codes.includes('NOERROR')) continue
    const winner = [`10.0.0.${codes.indexOf('NOERROR')}`]
    await eventually(async () => expect(await dns.addresses(name)).toEqual(winner))
  }

  const acknowledged: string[] = []
  const write = async (server: TestServer, name: string): Promise<void> => {
    const message = encodeUpdate('lan', [`add ${name} 60 A 10.0.0.1`], key)
    const responses = await sendOverTcp(server.dns, [message]).catch(() => [])
    if (responses.map(rcodeOf).includes('NOERROR')) acknowledged.push(name)
  }
  const writers = servers.map(async (server, k) => {
    for (let i = 0; i < 100; i++) {
      const written = write(server, `w${k}-${i}.lan`)
      if (server === a && i === 30) await Promise.all([written, a.stop('SIGKILL')])
      await written
    }
  })
  await Promise.all(writers)
  expect(acknowledged.filter((name) => name.startsWith('w0-')).length).toBeGreaterThan(0)
  for (const survivor of [b, c]) {
    expect(await update(survivor, key, ADD)).toBe('NOERROR')
    using client = new DnsClient(survivor.dns)
    for (const name of acknowledged) expect(await client.addresses(name)).toEqual(['10.0.0.1'])
  }

  await cluster.etcd.kill()
  expect(await askOverTcp(b.dns, encodeUpdate('lan', ['delete pc.dyn.lan'], key))).toBe('SERVFAIL')
})

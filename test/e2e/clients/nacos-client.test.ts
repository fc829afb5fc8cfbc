import { spawnSync } from 'node:child_process'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { digTarget, HAS_DIG } from '../../support/dig.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { NacosProcess, type NacosHost } from './nacos-process.ts'
import { eventually, TestServer } from '../../support/server.ts'

/** The npm client `nacos` in processes of its own, against a real server. */

const INSTANCES = [
  { ip: '10.1.0.1', port: 8081, weight: 1 },
  { ip: '10.1.0.2', port: 8082, weight: 2 },
  { ip: '10.1.0.5', port: 8085, weight: 5 },
]
/** Returns metadata that sets an instance's heartbeat and removal timeouts. */
function leased(unhealthyMs: number, removeMs: number): Readonly<Record<string, string>> {
  return {
    'preserved.heart.beat.interval': '1000',
    'preserved.heart.beat.timeout': String(unhealthyMs),
    'preserved.ip.delete.timeout': String(removeMs),
  }
}
/** Two instances of a client that is killed. DOOMED stays listed, and BRIEF is removed. */
const DOOMED = { ip: '10.2.0.9', port: 9009, metadata: leased(3_000, 3_600_000) }
const BRIEF = { ip: '10.2.0.8', port: 9008, metadata: leased(3_000, 3_000) }

const resources = new AsyncDisposableStack()
let server: TestServer
let dns: DnsClient
let api: NacosApi
let members: readonly NacosProcess[]

beforeAll(async () => {
  server = resources.use(await TestServer.start({ flags: ['--dns.zone=nacos.,svc.test.'] }))
  dns = resources.use(new DnsClient(server.dns))
  api = new NacosApi(server.url)
  const at = `127.0.0.1:${server.http}`
  members = await Promise.all(
    INSTANCES.map(async () => resources.use(await NacosProcess.start(at))),
  )
  await members[0]?.register('mortal', { ip: '10.2.0.1', port: 9001 })
  await members[0]?.subscribe('mortal')
  const doomed = resources.use(await NacosProcess.start(at))
  await doomed.register('mortal', DOOMED)
  await doomed.register('mortal', BRIEF)
  await eventually(async () => expect(await dns.addresses('mortal.nacos')).toHaveLength(3))
  await eventually(() => expect(lastList()).toHaveLength(3))
  doomed.kill()
  await Promise.all(members.map((member, i) => member.register('orders', instanceAt(i))))
})

afterAll(async () => await resources.disposeAsync())

function instanceAt(i: number): (typeof INSTANCES)[number] {
  return INSTANCES[i] ?? { ip: '', port: 0, weight: 0 }
}

function lastList(): readonly NacosHost[] {
  return members[0]?.lists.get('mortal')?.at(-1) ?? []
}

/** Returns the address and health of each instance in the last list pushed to the subscriber. */
function lastHealth(): readonly (readonly [string, boolean])[] {
  return lastList().map(({ ip, healthy }) => [ip, healthy] as const)
}

test('the client sees the server as up and finds its service in the list', async () => {
  expect(await members[0]?.status()).toBe('UP')
  expect(await members[0]?.services()).toEqual({
    count: 2,
    data: expect.arrayContaining(['orders', 'mortal']) as unknown,
  })
})

test('the client gets all instances with their weights', async () => {
  const hosts = (await members[1]?.list('orders')) ?? []
  expect(hosts.map(({ ip, port, weight }) => ({ ip, port, weight }))).toEqual(
    expect.arrayContaining(INSTANCES),
  )
  expect(hosts.map(({ healthy }) => healthy)).toEqual([true, true, true])
})

function dig(...args: readonly string[]): readonly string[] {
  const where = [...digTarget(server.dns), '+noall', '+time=60', '+tries=1']
  const { stdout, status } = spawnSync('dig', [...where, ...args], { encoding: 'utf8' })
  expect(status).toBe(0)
  return stdout.split('\n').filter((line) => line !== '' && !line.startsWith(';'))
}

describe.skipIf(!HAS_DIG)('dig (skipped without it: apt-get install bind9-dnsutils)', () => {
  test('finds three SRV records whose targets resolve, with glue', async () => {
    const records = dig('+answer', 'orders.nacos', 'SRV')
    const fields = records.map((line) => line.split(/\s+/))
    const sorted = fields.map(([, , , , ...data]) => data.slice(0, 3).join(' ')).toSorted()
    expect(sorted).toEqual(['0 10000 8081', '0 20000 8082', '0 50000 8085'])
    const targets = fields.map((line) => line.at(-1) ?? '')
    expect(targets.toSorted()).toEqual(
      INSTANCES.map(({ ip }) => `${ip.replaceAll('.', '-')}.nacos.`),
    )
    const glue = dig('+additional', 'orders.nacos', 'SRV').map((line) => line.split(/\s+/))
    for (const target of targets) {
      const address = target.replace('.nacos.', '').replaceAll('-', '.')
      expect(await dns.addresses(target)).toEqual([address])
      expect(glue).toContainEqual([target, '0', 'IN', 'A', address])
    }
  })

  test('resolves all instances under every variant of the name, over UDP and TCP', () => {
    const names = ['orders.nacos', 'orders.default.nacos', 'orders.DEFAULT.public.NACOS']
    const all = INSTANCES.map(({ ip }) => ip)
    for (const name of [...names, 'orders.DEFAULT_GROUP.ns.nacos', 'orders.svc.test']) {
      expect(dig('+short', `_all.${name}`).toSorted()).toEqual(all)
      expect(dig('+short', '+tcp', `_all.${name}`).toSorted()).toEqual(all)
    }
  })

  test("gets NXDOMAIN with the zone's SOA for an unknown name", async () => {
    expect(rcodeOf(await dns.query('nobody.nacos', 'A'))).toBe('NXDOMAIN')
    const [soa = ''] = dig('+authority', 'nobody.nacos')
    expect(soa).toMatch(/^nacos\.\s+5\s+IN\s+SOA\s/)
  })
})

test('SRV weights preserve the ratio of fractional weights', async () => {
  await api.register('scaled', '10.3.0.1', 80, '&weight=0.5&ephemeral=false')
  await api.register('scaled', '10.3.0.2', 80, '&weight=1.25&ephemeral=false')
  await eventually(async () => {
    const { answers = [] } = await dns.query('scaled.nacos', 'SRV')
    const weights = answers.flatMap((record) => (record.type === 'SRV' ? [record.data.weight] : []))
    const [light = 0, heavy = 0] = weights.toSorted((a = 0, b = 0) => a - b)
    expect(heavy / light).toBeCloseTo(2.5, 2)
  })
})

/** Returns Pearson's chi-square for the first address of each answer (two degrees of freedom). */
async function chiSquare(questions: number): Promise<number> {
  const seen = new Map<string, number>()
  let sent = 0
  const queryAll = async (): Promise<void> => {
    while (sent++ < questions) {
      const [first = ''] = await dns.addresses('orders.nacos')
      seen.set(first, (seen.get(first) ?? 0) + 1)
    }
  }
  await Promise.all(Array.from({ length: 32 }, queryAll))
  return INSTANCES.reduce((sum, { ip, weight }) => {
    const expected = (questions * weight) / 8
    return sum + ((seen.get(ip) ?? 0) - expected) ** 2 / expected
  }, 0)
}

test('in 8,000 answers, each address comes first in proportion to its weight', async () => {
  // Fails by chance once in a billion runs: -2 ln p, with two degrees of freedom.
  expect(await chiSquare(8_000)).toBeLessThan(41.4)
})

test("a killed client's instances leave DNS, then the list when they expire", async () => {
  await eventually(async () => expect(await dns.addresses('mortal.nacos')).toEqual(['10.2.0.1']))
  await eventually(async () => {
    expect(await api.listed('mortal')).toEqual(['10.2.0.1', DOOMED.ip])
  })
  // The other clients keep sending heartbeats.
  expect(await dns.addresses('_all.orders.nacos')).toHaveLength(3)
})

test('subscribers are notified of heartbeat timeouts and recoveries', async () => {
  await eventually(() => expect(lastHealth()).toContainEqual([DOOMED.ip, false]))
  using back = await NacosProcess.start(`127.0.0.1:${server.http}`)
  await back.register('mortal', DOOMED)
  await eventually(async () => expect(await dns.addresses('mortal.nacos')).toContain(DOOMED.ip))
  await eventually(() => expect(lastHealth()).toContainEqual([DOOMED.ip, true]))
  await back.deregister('mortal', DOOMED)
  await eventually(async () => expect(await dns.addresses('mortal.nacos')).toHaveLength(1))
  await eventually(() => expect(lastHealth()).toEqual([['10.2.0.1', true]]))
})

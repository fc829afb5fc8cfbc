import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { fetchWithKey } from '../../../../src/app/remote/api-client.ts'
import type { CommandContext } from '../../../../src/app/cli/command-types.ts'
import { parseJob } from '../../../support/parse-job.ts'
import { hashLabel } from '../../../../src/core/dns/labels.ts'
import {
  parseGroupName,
  parseNamespaceId,
  parseServiceName,
} from '../../../../src/core/registry/ids.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'

let fixture: HttpFixture
let url = ''
let stop: (isOver: true) => void = () => {}
beforeEach(async () => {
  fixture = new HttpFixture()
  // Otherwise a registration would fail over to these members.
  fixture.members = []
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture[Symbol.asyncDispose]())

/** Runs a command and returns its output, followed by the exit code if it is not 0. */
async function cairn(line: string, flags: Readonly<Record<string, string>> = {}): Promise<string> {
  const job = parseJob(line, flags)
  if (typeof job === 'string') return job
  let printed = ''
  const stopped = new Promise<true>((resolve) => (stop = resolve))
  const write = (text: string): string => (printed += text)
  const code = await job({
    get url() {
      return url
    },
    zone: 'nacos.',
    write,
    writeStderr: (text: string) => void (printed += `note: ${text}`),
    waitForSignal: () => stopped,
  } as unknown as CommandContext)
  return code === 0 ? printed : `${printed}exit ${code}`
}

interface Row {
  readonly dns: string
  readonly namespace: string
}

test('services are listed with their health and their names in DNS', async () => {
  expect(await cairn('service list')).toBe('note: no services found\n')
  expect(await cairn('service list', { output: 'json' })).toBe('[]\n')
  await cairn('register orders 10.0.0.7:8080', { persistent: 'true' })
  await cairn('register pay.ment 10.0.0.8:80', { persistent: 'true', group: 'shop' })
  expect(await cairn('service list')).toBe(
    'SERVICE   STATUS  HEALTHY  GROUP          NAMESPACE  DNS                         NOTE\n' +
      'orders    ok      1/1      DEFAULT_GROUP  public     orders.nacos\n' +
      'pay.ment  ok      1/1      shop           public     pay.ment.shop.public.nacos\n',
  )
  expect(await cairn('service list pay*t')).toContain('pay.ment')
  expect(await cairn('service list o*t')).toBe('note: no services found\n')
})

test('services of all namespaces are listed, and why finds one by its namespace', async () => {
  await cairn('register orders 10.0.0.7:8080', { persistent: 'true' })
  await cairn('register orders 10.0.0.8:8080', { persistent: 'true', namespace: 'prod' })
  const dnsOf = async (flags = {}): Promise<readonly string[]> => {
    const rows = JSON.parse(await cairn('service list', { output: 'json', ...flags })) as Row[]
    return rows.map(({ dns, namespace }) => `${namespace} ${dns}`)
  }
  const inProd = 'prod orders.default.prod.nacos.'
  expect(await dnsOf()).toEqual(['public orders.nacos.', inProd])
  expect(await dnsOf({ namespace: 'prod' })).toEqual([inProd])
  await expect(cairn('service list', { namespace: 'test' })).rejects.toThrow('does not exist')
  const why = await cairn('why orders', { namespace: 'prod' })
  expect(why).toContain('DEFAULT_GROUP@@orders in prod')
  expect(why).toContain('10.0.0.8:8080')
  expect(await cairn('why orders', { group: 'shop' })).toContain('exit 4')
})

test('why finds a service by namespace when its DNS name collides with another', async () => {
  await cairn('register billing 10.0.0.8:8080', { persistent: 'true' })
  await cairn('register Billing 10.0.0.7:8080', { persistent: 'true' })
  for (const [name, address] of [
    ['billing', '10.0.0.8'],
    ['Billing', '10.0.0.7'],
  ]) {
    expect(await cairn(`why ${name}`, { namespace: 'public' })).toContain(`${address}:8080`)
  }
})

test('a colliding DNS name is shown only for the service that owns it', async () => {
  // This service would own the name if it had an instance that DNS can return.
  await fixture.text('POST /nacos/v1/ns/service?serviceName=billing')
  await cairn('register Billing 10.0.0.7:8080', { persistent: 'true' })
  const rows = async (): Promise<Record<string, string>> => {
    const listed = JSON.parse(await cairn('service list', { output: 'json' })) as readonly {
      readonly service: string
      readonly dns: string
    }[]
    return Object.fromEntries(listed.map(({ service, dns }) => [service, dns]))
  }
  const hash = expect.stringMatching(/^h--\w{26}\.nacos\.$/)
  expect(await rows()).toEqual({ billing: hash, Billing: 'billing.nacos.' })
  await cairn('register billing 10.0.0.8:8080', { persistent: 'true' })
  const { billing, Billing = '' } = await rows()
  expect([billing, Billing]).toEqual(['billing.nacos.', hash])
  expect(await cairn(`why ${Billing}`)).toContain('service DEFAULT_GROUP@@Billing in public')
})

test('service patterns are case-insensitive', async () => {
  await cairn('register Pay 10.0.0.7:8080', { persistent: 'true', group: 'Shop' })
  for (const pattern of ['pay', 'PA', 'p*Y']) {
    expect(await cairn(`service list ${pattern}`, { group: 'shop' })).toMatch(/^Pay .* Shop/m)
  }
})

test('a registration lasts as long as its command', async () => {
  const running = cairn('register orders 10.0.0.7:8080', { weight: '2', metadata: 'zone=a,v=' })
  await expect.poll(() => fixture.hosts('serviceName=orders')).toBe('10.0.0.7:8080/DEFAULT+')
  const { hosts } = await fixture.json('GET /nacos/v1/ns/instance/list?serviceName=orders')
  expect(hosts).toMatchObject([{ weight: 2, metadata: { zone: 'a', v: '' } }])
  stop(true)
  expect(await running).toBe(
    'note: created the service orders\nregistered; press Ctrl+C to deregister\nDNS name: orders.nacos\n',
  )
  expect(await fixture.hosts('serviceName=orders')).toBe('')
})

/** Returns the server URL with the operator key or an account key as its password. */
function withKey(key: string): string {
  const { origin, host } = new URL(url)
  return origin.replace(host, `:${key}@${host}`)
}

test('a registration continues when the server key changes', async () => {
  const { operatorKey } = fixture.member.logins
  const open = url
  const running = cairn('register orders 10.0.0.7:8080')
  await expect.poll(() => fixture.hosts('serviceName=orders')).toBe('10.0.0.7:8080/DEFAULT+')
  url = withKey(operatorKey)
  expect((await fetchWithKey(`${url}/cairn/v1/access/close`, { method: 'POST' })).status).toBe(200)
  stop(true)
  expect(await running).toBe(
    'note: created the service orders\nregistered; press Ctrl+C to deregister\nDNS name: orders.nacos\n',
  )
  await fetchWithKey(`${url}/cairn/v1/access/open`, { method: 'POST' })
  url = open
  expect(await fixture.hosts('serviceName=orders')).toBe('')
})

test('a user sees only the services of permitted namespaces', async () => {
  for (const namespace of ['prod', 'dev', '']) {
    await cairn('register orders 10.0.0.7:8080', { persistent: 'true', namespace })
  }
  url = withKey(fixture.member.logins.operatorKey)
  const post = async (path: string, form: Record<string, string>): Promise<string> => {
    const body = new URLSearchParams(form)
    return (await fetchWithKey(`${url}/cairn/v1/${path}`, { method: 'POST', body })).text()
  }
  await post('users', { username: 'ann', role: 'reader@prod' })
  const { key } = JSON.parse(await post('users/keys', { username: 'ann' })) as { key: string }
  await post('access/close', {})
  url = withKey(key)
  const rows = JSON.parse(await cairn('service list', { output: 'json' })) as Row[]
  expect(rows.map(({ namespace }) => namespace)).toEqual(['prod'])
  url = withKey('none')
  await expect(cairn('service list')).rejects.toThrow('the API key in CAIRN_KEY is invalid')
})

test('registration errors use the same messages as other commands', async () => {
  const at = 'register orders 10.0.0.7:8080'
  await fetchWithKey(`${withKey(fixture.member.logins.operatorKey)}/cairn/v1/access/close`, {
    method: 'POST',
  })
  await expect(cairn(at)).rejects.toThrow(
    'authentication required. Use sudo on the server, or set CAIRN_KEY',
  )
  await fixture[Symbol.asyncDispose]()
  await expect(cairn(at)).rejects.toThrow('cannot connect to')
})

test('why spells clusters as they were registered, and JSON keeps the DNS label', async () => {
  for (const [i, cluster] of ['SH', 'Bj', 'BJ'].entries()) {
    await cairn(`register orders 127.0.0.${i + 1}:80`, { persistent: 'true', cluster })
  }
  const table = await cairn('why orders')
  for (const row of [/\.1:80 +SH /, /\.2:80 +Bj /, /\.3:80 +BJ /]) expect(table).toMatch(row)
  expect(JSON.parse(await cairn('why orders', { output: 'json' }))).toHaveProperty(
    'instances',
    expect.arrayContaining([expect.objectContaining({ cluster: 'sh', clusterName: 'SH' })]),
  )
})

test('why shows which instances DNS returns, and drain removes one', async () => {
  await cairn('register orders 10.0.0.7:8080', { persistent: 'true' })
  const why = await cairn('why orders')
  expect(why).toMatch(/^orders\.nacos\. SRV: NOERROR, service DEFAULT_GROUP@@orders in public\n/)
  expect(why).toMatch(/ A: NOERROR, 10\.0\.0\.7\nStatus: ok\n.*\nyes +10\.0/)
  expect(await cairn('instance drain orders 10.0.0.7:8080')).toMatch(
    /^note: .*\nDEFAULT_GROUP@@orders 10\.0\.0\.7:8080 is drained; .* DNS caches by \d{4}-.*Z\n$/,
  )
  expect(await cairn('instance undrain orders 10.0.0.7:8080')).toBe(
    'DEFAULT_GROUP@@orders 10.0.0.7:8080 is no longer drained\n',
  )
  await cairn('instance delete orders 10.0.0.7:8080', { persistent: 'true' })
  expect(await cairn('why orders')).toBe(
    'orders.nacos. SRV: NOERROR, service DEFAULT_GROUP@@orders in public: ' +
      'the service has no instances. See cairn history orders.nacos\n' +
      'orders.nacos. A: NOERROR, no records\n' +
      'Status: stopped: all instances have deregistered or disconnected\n',
  )
  expect(await cairn('history orders.nacos')).toMatch(/10\.0\.0\.7:8080 +left/)
  await expect(cairn('instance drain orders 10.0.0.7:8080', { cluster: 'east' })).rejects.toThrow(
    'instance 10.0.0.7:8080 does not exist in cluster east of orders',
  )
  expect(await cairn('why orderz')).toMatch(/^orderz\.nacos\. SRV: NXDOMAIN.*exit 4$/s)
})

test('drain and override accept the DNS name of a service', async () => {
  const scope = { namespace: 'prod', group: 'shop' }
  const query = 'serviceName=shop@@orders&namespaceId=prod&ip=10.0.0.7&port=80'
  await fetchWithKey(`${url}/nacos/v1/ns/instance?${query}`, { method: 'POST' })
  const target = 'orders.shop.prod.nacos 10.0.0.7:80'
  expect(await cairn(`instance set ${target}`, { weight: '2' })).toMatch(/^orders .* overridden/m)
  expect(await cairn(`instance drain ${target}`)).toMatch(
    /^shop@@orders 10\.0\.0\.7:80 is drained/m,
  )
  expect(await cairn('why orders', scope)).toMatch(
    / 10\.0\.0\.7:80 .*drained.*weight 2 instead of 1\)/,
  )
  // Without the zone, or with a group, the argument is only ever a service name.
  const missing = { code: 'not_found' }
  await expect(cairn('instance drain orders.shop.prod 10.0.0.7:80')).rejects.toMatchObject(missing)
  await expect(cairn(`instance drain ${target}`, { group: 'other' })).rejects.toMatchObject(missing)
  await expect(cairn('instance drain none.nacos 10.0.0.7:80')).rejects.toMatchObject(missing)
})

test('override replaces client values, why shows both, and --reset removes it', async () => {
  const client = 'nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=8080'
  await fetchWithKey(`${url}/${client}`, { method: 'POST' })
  const at = 'instance set orders 10.0.0.7:8080'
  const orders = 'orders 10.0.0.7:8080'
  expect(await cairn(at, { weight: '0.5', metadata: 'zone=b', for: '8h' })).toContain(
    `${orders} is overridden until 2026-11-20T08:00:00.000Z, or until the instance is removed\n`,
  )
  await fetchWithKey(`${url}/${client}`, { method: 'POST' })
  expect(await cairn('why orders')).toContain(
    '(overridden, last by 127.0.0.1: weight 0.5 instead of 1 until 2026-11-20T08:00:00.000Z; ' +
      'metadata {"zone":"b"} instead of {"zone":null} until 2026-11-20T08:00:00.000Z)',
  )
  expect(await cairn('service list', { output: 'json' })).toContain('"overridden": 1')
  expect(await cairn(at, { reset: 'true' })).toContain('set weight to 1 (was 0.5)')
  expect(await cairn(at, { reset: 'true' })).toBe('no changes\n')
  expect(await cairn(at, { enabled: 'maybe' })).toBe('--enabled must be one of true, false')
})

test.each([
  ['register orders', {}, 'usage: cairn register SERVICE ADDRESS:PORT'],
  ['register orders 10.0.0.7', {}, '10.0.0.7 is not ADDRESS:PORT: the port is missing'],
  ['service list', { output: 'xml' }, '--output must be one of table, json, yaml'],
  [
    'register orders 10.0.0.7:80',
    { weight: 'much' },
    '--weight must be a number from 0 to 10000, not "much"',
  ],
  [
    'instance set orders 10.0.0.7:80',
    { weight: 'abc' },
    '--weight must be a number from 0 to 10000, not "abc"',
  ],
  [
    'instance set orders 10.0.0.7:80',
    { weight: '2', for: 'soon' },
    '--for must be a duration such as 90m, 8h or 7d, not "soon"',
  ],
  [
    'instance set orders 10.0.0.7:80',
    { metadata: 'zone' },
    '--metadata must be KEY=VALUE,KEY=VALUE; got zone',
  ],
  ['history orders', { limit: '0' }, '--limit must be a positive integer, not "0"'],
  [
    'history orders',
    { at: 'noon' },
    '--at must be a time such as 14:03 (UTC), 2026-12-24T14:03+01:00 or "20m ago"; got noon',
  ],
] as const)('%s %j is rejected: %s', async (line, flags, text) => {
  expect(await cairn(line, flags)).toBe(text)
})

test('history shows changes and the DNS answer at a given time', async () => {
  expect(await cairn('history orders')).toBe('note: no history for orders\nexit 4')
  await fixture.text(
    'POST /nacos/v1/ns/instance?serviceName=stock&groupName=shop&ip=10.0.0.9&port=80',
  )
  expect(await cairn('history stock.shop.nacos')).toMatch(/10\.0\.0\.9:80 +joined/)
  await cairn('register orders 10.0.0.7:8080', { persistent: 'true' })
  await fixture.text('PUT /nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=8080&weight=2')
  await cairn('instance drain orders 10.0.0.7:8080')
  fixture.clock.pass(60_000)
  const time = String.raw`2026-11-20T00:00:00.000Z`
  const rows = [
    'TIME +INSTANCE +EVENT +REASON +BY',
    `${time} +10.0.0.7:8080 +drained +127.0.0.1`,
    `${time} +10.0.0.7:8080 +weight 1 to 2 +127.0.0.1`,
    `${time} +10.0.0.7:8080 +joined +127.0.0.1`,
  ]
  expect(await cairn('history orders')).toMatch(new RegExp(`^${rows.join('\n')}\n$`))
  expect(await cairn('history')).toMatch(/service +DEFAULT_GROUP +orders +10.0.0.7:8080 +drained/)
  const then = await cairn('history orders', { at: '2026-12-01 12:00' })
  expect(then).toMatch(/^orders at 2026-12-01T12:00:00Z: DNS returned 0 of 1 instances\nRETURNED/)
  expect(then).toMatch(/\nno +10.0.0.7:8080 +DEFAULT +2 +drained/)
  expect(then).toMatch(/\n\nPreceding changes:\nTIME/)
  await fixture.text('POST /nacos/v1/ns/instance?serviceName=bills&ip=10.0.0.7&port=80')
  await cairn('instance set bills 10.0.0.7:80', { weight: '0.5' })
  expect(await cairn('history bills', { at: '2026-12-01 12:00' })).toMatch(
    /healthy \(overridden by 127.0.0.1: weight 0.5 instead of 1\)/,
  )
  const none = await cairn('history orders', { at: '2020-01-01 00:00' })
  expect(none).toContain('the history does not go back that far')
  const flags = { output: 'json', limit: '1', at: '2026-12-01 12:00' }
  expect(JSON.parse(await cairn('history orders', flags))).toMatchObject({
    instances: [{ host: '10.0.0.7', in: false, reason: 'drained' }],
    changes: [{ what: 'draining' }],
  })
  const justBefore = new Date(fixture.clock.wall() - 30_000).toISOString()
  await cairn('instance undrain orders 10.0.0.7:8080')
  const earlier = await cairn('history orders', { at: justBefore })
  expect(earlier).toMatch(/\nChanges in the next minute:\nTIME.*\n.* undrained /)
})

const PERSISTENT = { persistent: 'true' }

test('deregister removes instances of both kinds and prints what it removed', async () => {
  await cairn('register orders 10.0.0.7:80', PERSISTENT)
  await fixture.text('POST /nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.8&port=80')
  await cairn('register orders [2001:DB8:0::7]:80', { ...PERSISTENT, cluster: 'east' })
  expect(await cairn('instance delete orders 10.0.0.7:80')).toBe(
    'deregistered orders 10.0.0.7:80 (persistent, cluster DEFAULT)\n',
  )
  // The name loses its last IPv4 address.
  expect(await cairn('instance delete orders 10.0.0.8:80', { accept: 'orders.nacos' })).toContain(
    '(ephemeral, cluster DEFAULT)',
  )
  expect(await cairn('instance delete orders [2001:db8::7]:80')).toContain(
    '(persistent, cluster east)',
  )
  expect(await cairn('why orders')).toContain('the service has no instances')
})

test('instance delete fails for an absent instance', async () => {
  await cairn('register orders 10.0.0.7:80', PERSISTENT)
  const missing = { code: 'not_found' }
  for (const instance of ['orders 10.0.0.7:81', 'odrers 10.0.0.7:80'])
    await expect(cairn(`instance delete ${instance}`)).rejects.toMatchObject(missing)
  await expect(
    cairn('instance delete orders 10.0.0.7:80', { cluster: 'east' }),
  ).rejects.toMatchObject(missing)
})

test('deregister fails if the instance stays registered', async () => {
  await cairn('register orders 10.0.0.7:80', { ...PERSISTENT, cluster: 'east' })
  await cairn('register orders 10.0.0.7:80', { ...PERSISTENT, cluster: 'west' })
  expect(await cairn('instance delete orders 10.0.0.7:80')).toMatch(
    /cluster east.*--cluster.*\nexit 1$/,
  )
  await fixture.text('POST /nacos/v1/ns/instance?serviceName=pay&ip=10.0.0.8&port=80')
  expect(await cairn('instance delete pay 10.0.0.8:80', PERSISTENT)).toMatch(/ephemeral.*\nexit 1$/)
})

test.each([
  ['pay.shop.nacos', 'pay', 'shop', 'public'],
  ['_all.pay.shop.nacos.', 'pay', 'shop', 'public'],
  ['http://pay.shop:8080/health', 'pay', 'shop', 'public'],
  ['pay.nacos', 'pay', 'DEFAULT_GROUP', 'public'],
  ['pay.v2.default.prod.nacos', 'pay.v2', 'DEFAULT_GROUP', 'prod'],
  ['payments.shop_group.nacos', 'Payments', 'SHOP_GROUP', 'public'],
  ['HASH.nacos', 'pay', 'shop', 'public'],
])('history finds a removed service by its DNS name: %s', async (typed, name, group, namespace) => {
  const ref = {
    namespace: parseNamespaceId(namespace),
    group: parseGroupName(group),
    name: parseServiceName(name),
  }
  const dnsName = typed.replace('HASH', hashLabel(ref))
  await cairn(`register ${name} 10.0.0.7:80`, { ...PERSISTENT, group, namespace })
  await cairn(`instance delete ${name} 10.0.0.7:80`, { group, namespace })
  const service = `serviceName=${name}&groupName=${group}&namespaceId=${namespace}`
  expect(await fixture.text(`DELETE /nacos/v1/ns/service?${service}`)).toBe('ok')
  expect(await cairn(`why ${dnsName}`)).toContain('exit 4')

  expect(await cairn(`history ${dnsName}`)).toMatch(/10\.0\.0\.7:80 +left/)
  expect(await cairn('history never.shop.nacos')).toContain('exit 4')
})

test('register refuses a URL as the address', async () => {
  expect(await cairn('register web http://10.0.0.7:80', PERSISTENT)).toContain('use ADDRESS:PORT')
})

test('register reports the change and the DNS name', async () => {
  const line = 'register web.shop.prod.nacos :8443'
  const name = 'DNS name: web.shop.prod.nacos\n'
  expect(await cairn(line, PERSISTENT)).toContain(
    `created the service web\nregistered 127.0.0.1:8443\n${name}`,
  )
  expect(await cairn(line, PERSISTENT)).toContain('nothing changed')
  expect(await cairn(line, { ...PERSISTENT, weight: '2' })).toContain(
    `updated 127.0.0.1:8443\n${name}note: warning: replaced the instance: set weight to 2 (was 1)`,
  )
  expect(await cairn('service list web.shop.prod.nacos')).toMatch(/^web .* shop +prod /m)
  await cairn('instance drain web.shop.prod.nacos :8443')
  expect(await cairn(line, PERSISTENT)).toContain('note: the instance is still drained')
  expect(await cairn('instance delete web.shop.prod.nacos :8443')).toContain('deregistered web')
  expect(await cairn('register primary.db :5432', PERSISTENT)).toContain('or primary.db.nacos')
})

test('a service whose name looks like a DNS name keeps that name', async () => {
  await cairn('register web.nacos :80', { ...PERSISTENT, group: 'DEFAULT_GROUP' })
  await cairn('register web :80', PERSISTENT)
  expect(await cairn('instance drain web.nacos :80')).toMatch(/^DEFAULT_GROUP@@web\.nacos /m)
})

test('an instance registered with a check is pending in why, services and history', async () => {
  const flags = { ...PERSISTENT, check: 'https:/healthz,interval=5s,rise=2' }
  expect(await cairn('register web :8443', flags)).toMatch(
    /check of web to https:\/healthz,interval=5s,rise=2,.*status=200\n.*registered .*pending/s,
  )
  expect(await cairn('why web')).toMatch(/A: NOERROR, no records.*\nno +127.0.0.1:8443 .*pending/s)
  expect(await cairn('service list')).toMatch(/\nweb +stopped +0\/1 .*starting/)
  expect(await cairn('history web')).toMatch(/joined +pending/)
  expect(await cairn('service show web.nacos')).toMatch(/Check +https:.* pending .*no result yet/s)
  fixture.clock.pass(100)
  expect(await cairn('service show web')).toMatch(/ healthy .* passed/)
  expect(JSON.parse(await cairn('register web :8443', { ...flags, output: 'json' }))).toEqual([
    { changed: false, outcome: 'unchanged', address: '127.0.0.1:8443', dns: 'web.nacos' },
  ])
})

test('service add and set change single keys and report what changed', async () => {
  const policy = 'db ttl=5s names.db-read=role=replica;role=primary check=postgres,user=m'
  expect(await cairn(`service add ${policy}`)).toBe(
    'created the service db\nset the check of db to postgres,user=m\nset ttl to 5s\n' +
      'set names.db-read to role=replica;role=primary\n',
  )
  expect(await cairn(`service set ${policy}`)).toBe('no changes\n')
  expect(await cairn('service set db.nacos ttl= check= fail_open=false')).toBe(
    'removed the check of db (was postgres,user=m)\nremoved ttl (was 5s)\nset fail_open to false\n',
  )
  expect(JSON.parse(await cairn('service show db', { output: 'json' })).metadata).toEqual({
    'dns.name.db-read': 'role=replica;role=primary',
    'dns.fail_open': 'false',
  })
  await expect(cairn('register db-read.nacos :5432', PERSISTENT)).rejects.toThrow('extra name')
  await expect(cairn('service set absent ttl=')).rejects.toMatchObject({ code: 'not_found' })
})

test('drain --wait returns after the caches expire, and fails if the drain is ended', async () => {
  await cairn('register web :80', PERSISTENT)
  await cairn('instance drain web :80', { owner: 'host1' })
  expect(await cairn('instance undrain web :80', { owner: 'host2' })).toContain('stays drained')
  fixture.clock.pass(2_500)
  const waiting = cairn('instance drain web :80', { wait: 'true' })
  const undo = (): Promise<unknown> =>
    fixture.json('DELETE /cairn/v1/instance/drain?serviceName=web&ip=127.0.0.1&port=80&force=true')
  const revision = fixture.member.registry.snapshot.revision
  await expect.poll(() => fixture.member.registry.snapshot.revision).not.toBe(revision)
  await undo()
  expect(await waiting).toMatch(/was ended.*\nexit 1$/)

  await cairn('instance drain web :80')
  fixture.clock.pass(3_000)
  expect(await cairn('instance drain web :80', { wait: 'true' })).toMatch(
    /already drained.*has expired/s,
  )
})

test.each([
  ['register web :80', { check: 'htps:/x' }, 'the check type must be one of'],
  ['register web :80', { check: 'http://web/x' }, 'write it as http:/PATH'],
  ['register web :80', { check: 'tcp:/x' }, 'tcp has no option "path"'],
  ['register web :80', { check: 'http,rise=often' }, 'rise must be an integer'],
  ['register web :80', { check: 'redis,password=x' }, 'use password_file'],
  ['register web :80', { check: '{"type":' }, 'not valid JSON'],
  ['service set web tll=5s', {}, 'did you mean ttl'],
  ['service set web ttl=soon', {}, 'ttl: expected a duration'],
  ['service set web route=role=master', {}, 'role must be primary or replica'],
  ['service set web ttl=1s ttl=2s', {}, 'ttl is set twice'],
  ['service set web ttl=1s', { cluster: 'a' }, '--cluster applies only to check='],
] as const)('%s %j is a usage error: %s', async (line, flags, text) => {
  expect(await cairn(line, flags)).toContain(text)
})

test('a password that only server_name seems to protect causes a warning', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'cairn-check-'))
  const file = join(directory.path, 'password')
  writeFileSync(file, 'secret')
  const check = `check=redis,password_file=${file},server_name=db.test`
  const warning = 'warning: the check verifies no certificate'
  expect(await cairn(`service add db ${check}`)).toContain(`note: ${warning}`)
  expect(await cairn('service show db')).toContain(warning)
  expect(await cairn(`service set db ${check},verify=true`)).not.toContain('warning')
})

test('a changed check is shown with the password that it keeps', async () => {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'cairn-check-'))
  const file = join(directory.path, 'password')
  writeFileSync(file, 'secret')
  const check = `check=redis,password_file=${file}`
  await cairn(`service add db ${check},interval=2s`)
  expect(await cairn(`service set db ${check},interval=1s`)).toBe(
    'set the check of db to redis,interval=1s,password=(set) ' +
      '(was redis,interval=2s,password=(set))\n',
  )
})

test("an extra name cannot be used to register or to change its service's policy", async () => {
  await cairn('service add db route=role=primary names.db-read=role=replica')
  const error = 'db-read.nacos is an extra name of the service db'
  await expect(cairn('service set db-read.nacos route=role=replica')).rejects.toThrow(error)
  await expect(cairn('register db-read.nacos 10.0.0.7:80', { persistent: 'true' })).rejects.toThrow(
    error,
  )
  expect(await cairn('service show db-read.nacos')).toMatch(/ route=role=primary$/m)
})

test.each([{}, { group: 'shop', namespace: 'prod' }] as Record<string, string>[])(
  'no command creates a service that shadows an extra name, with %j',
  async (scope) => {
    await cairn('namespace add prod')
    await cairn('service add db names.db-read=role=replica', scope)
    const error = 'db-read is an extra name of the service db'
    await expect(cairn('service add db-read ttl=5s', scope)).rejects.toThrow(error)
    for (const flags of [PERSISTENT, { check: 'tcp' }]) {
      await expect(cairn('register db-read :80', { ...scope, ...flags })).rejects.toThrow(error)
    }
    expect(await cairn('service list')).not.toContain('db-read')
    await cairn('service set db names.db-read=', scope)
    expect(await cairn('service add db-read ttl=5s', scope)).toContain(
      'created the service db-read',
    )
  },
)

test.each([{}, { cluster: 'east' }] as Record<string, string>[])(
  'register --check prints the check that it replaces, with %j',
  async (scope) => {
    await cairn('service add web')
    await cairn('service set web check=http:/up', scope)
    expect(await cairn('register web :80', { ...PERSISTENT, ...scope, check: 'tcp' })).toMatch(
      /^set the check of .* to tcp \(was http:\/up,status=200\)\n/,
    )
  },
)

test('service set warns about a split selector that matches no instance', async () => {
  await cairn('register api :79', PERSISTENT)
  await cairn('register api :80', { ...PERSISTENT, metadata: 'version=v2' })
  expect(await cairn('service set api split=version=v2:5')).toBe('set split to version=v2:5\n')
  expect(await cairn('service set api split=version=v3:5', { accept: 'api.nacos' })).toContain(
    'note: no instance in DNS matches version=v3',
  )
})

test('a drain is refused only when no instance remains', async () => {
  for (const port of [80, 81]) await cairn(`register web :${port}`, PERSISTENT)
  expect(await cairn('instance drain web :80')).not.toContain('note:')
  await expect(cairn('instance drain web :81')).rejects.toThrow('puts web.nacos at risk')
})

test('why retries while explanations are rate-limited', async () => {
  await cairn('register orders 10.0.0.7:8080', { persistent: 'true' })
  const explain = 'GET /cairn/v1/dns/explain?name=unknown.nacos'
  for (let i = 0; i < 10; i++) await fixture.request(explain)
  expect(await fixture.text(explain)).toMatch(/^503 /)
  let first: unknown
  fixture.server.server.prependOnceListener('request', (_, response) => {
    first = response.once('finish', () => fixture.clock.pass(1_000))
  })
  expect(await cairn('why orders')).toContain('10.0.0.7:8080')
  expect(first).toHaveProperty('statusCode', 503)
})

test('why names the cause that keeps a pending instance from being checked', async () => {
  const finding = { outcome: 'untried', error: 'unknown_name' } as const
  fixture.prober.targets.set('typo.test:80', { afterMs: 1, finding })
  await cairn('register web typo.test:80', { persistent: 'true', check: 'tcp' })
  await expect
    .poll(() => {
      fixture.clock.pass(500)
      return cairn('why web')
    })
    .toMatch(/^Check of typo\.test not run: .*name/m)
})

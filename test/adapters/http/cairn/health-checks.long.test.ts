import { describe, expect, test } from 'vitest'
import { secretOf } from '../../../../src/core/registry/checkers/checker.ts'
import { checkerOf } from '../../../../src/core/registry/clusters.ts'
import { DEFAULT_CLUSTER } from '../../../../src/core/registry/ids.ts'
import {
  encodeServiceSettings,
  readServiceSettings,
} from '../../../../src/core/registry/storage-format.ts'
import {
  DEFAULT_SETTINGS,
  findService,
  type ServiceSettings,
} from '../../../../src/core/registry/state.ts'
import { asObjects, parseRecordJson, type JsonObject } from '../../../../src/kernel/json.ts'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'

const CHECK = '/cairn/v1/service/check?serviceName=db'
const ONE = 'serviceName=db&ip=10.0.0.1&port=5432'
const OWN = '&clusterName=DEFAULT'
const CA = '-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----\n'
const POSTGRES = { type: 'postgres', user: 'monitor', password: 'secret' }

class Fixture extends HttpFixture {
  async put(check: unknown, params = ''): Promise<JsonObject> {
    const form = `check=${encodeURIComponent(JSON.stringify(check))}`
    const text = await this.text(`PUT ${CHECK}${params}`, form)
    return parseRecordJson(text.replace(/^400 /, ''))
  }

  putNacos(checker: unknown, metadata = ''): Promise<string> {
    const form = `serviceName=db${OWN}&checkPort=80&useInstancePort4Check=true&metadata=${metadata}`
    const json = encodeURIComponent(JSON.stringify(checker))
    return this.text('PUT /nacos/v1/ns/cluster', `${form}&healthChecker=${json}`)
  }

  async nacosChecker(): Promise<unknown> {
    const { clusters } = await this.json('GET /nacos/v1/ns/service?serviceName=db')
    return asObjects(clusters)[0]?.['healthChecker']
  }

  checks(): Promise<JsonObject> {
    return this.json('GET /cairn/v1/service/checks?serviceName=db')
  }

  get settings(): ServiceSettings {
    return findService(this.member.registry.snapshot, ref('db'))?.settings ?? DEFAULT_SETTINGS
  }

  get password(): string {
    return secretOf(checkerOf(this.settings, DEFAULT_CLUSTER).checker)
  }
}

async function withInstance(): Promise<Fixture> {
  const fixture = new Fixture()
  await fixture.text('POST /nacos/v1/ns/instance', `${ONE}&ephemeral=false`)
  return fixture
}

const CHECKS = [
  { type: 'none' },
  { type: 'tcp' },
  { type: 'tcp', interval: '2m', timeout: '750ms', rise: 1, fall: 10, port: 81 },
  { type: 'http', path: '/up', headers: { Host: 'web' }, status: 204 },
  { type: 'http', status: ['2xx', 401] },
  { type: 'https', status: 200, server_name: 'web.example', ca: CA, verify: true },
  { type: 'grpc', service: 'a.B', tls: true },
  { type: 'mysql', user: 'u', query: 'select 2', port: 3307 },
  { type: 'postgres', user: 'u', database: 'd', tls: false },
  { type: 'redis', user: 'u' },
]

describe('PUT /service/check', () => {
  test.each(['', OWN])('stores every type once and returns it as sent (%s)', async (scope) => {
    await using fixture = await withInstance()
    for (const check of CHECKS) {
      expect(await fixture.put(check, scope)).toMatchObject({ changed: true })
      const { revision } = fixture.member.registry.snapshot
      expect(await fixture.put(check, scope)).toMatchObject({ changed: false })
      expect(fixture.member.registry.snapshot.revision).toBe(revision)
      const all = await fixture.checks()
      expect((asObjects(all['clusters'])[0] ?? all)['check']).toEqual(check)
    }
  })

  test.each<[unknown, string]>([
    [[], 'must be a JSON object'],
    [{ type: 'ftp' }, 'one of none, tcp, http, https'],
    [{ type: 'http', tls: true }, 'http has no option "tls"'],
    [{ type: 'none', interval: '5s' }, 'none has no option "interval"'],
    [{ type: 'tcp', interval: '999ms' }, 'interval must be a duration from "1s"'],
    [{ type: 'tcp', interval: '5000' }, 'interval must be'],
    [{ type: 'tcp', timeout: '31s' }, 'timeout must be'],
    [{ type: 'tcp', fall: 0 }, 'fall must be'],
    [{ type: 'tcp', port: 65_536 }, 'port must be'],
    [{ type: 'http', status: [200, '6xx'] }, 'status must be'],
    [{ type: 'http', path: 'https://a/up' }, 'path must be'],
    [{ type: 'http', headers: { a: 'b\r\nc: d' } }, 'headers must be'],
    [{ type: 'https', server_name: '10.0.0.1' }, 'server_name must be'],
    [
      { type: 'https', ca: CA.replaceAll('CERTIFICATE', 'PRIVATE KEY') },
      'ca contains a private key',
    ],
    [{ type: 'redis', tls: false, verify: true }, 'verify requires tls'],
    [{ type: 'postgres', user: 'a\0b' }, 'user must be'],
  ])('rejects %j', async (check, message) => {
    await using fixture = new Fixture()
    expect((await fixture.put(check))['message']).toContain(message)
    expect(fixture.settings).toBe(DEFAULT_SETTINGS)
  })

  test('a dry run reports the change and stores nothing', async () => {
    await using fixture = new Fixture()
    const changed = { changed: true, passwordChanged: true }
    expect(await fixture.put(POSTGRES, '&dryRun=true')).toMatchObject(changed)
    expect((await fixture.put(POSTGRES, '&dryRun=ture'))['message']).toContain('dryRun')
    expect(fixture.settings).toBe(DEFAULT_SETTINGS)
    expect(await fixture.put(POSTGRES)).toMatchObject(changed)
    expect(await fixture.put(POSTGRES, '&dryRun=true')).toMatchObject({ changed: false })
  })

  test('an omitted password is kept only for the same type, user and TLS options', async () => {
    await using fixture = await withInstance()
    const verified = { type: 'postgres', user: 'monitor', ca: CA }
    const responses = [await fixture.put({ ...verified, password: 'secret' })]
    responses.push(await fixture.put({ ...verified, fall: 1 }), await fixture.checks())
    expect(responses[1]).toMatchObject({ changed: true, passwordChanged: false, hasPassword: true })
    expect(JSON.stringify([responses, await fixture.nacosChecker()])).not.toContain('secret')
    const weakened = await fixture.put({ ...verified, verify: false })
    expect(weakened['message']).toContain('send the password again')
    expect(fixture.password).toBe('secret')
    for (const change of [{ type: 'redis' }, { user: 'other' }, { password: '' }]) {
      await fixture.put({ ...verified, password: 'secret' })
      expect(await fixture.put({ ...verified, ...change })).toMatchObject({ passwordChanged: true })
      expect(fixture.password).toBe('')
    }
  })

  test("a cluster inherits the service's check unless it has its own", async () => {
    await using fixture = await withInstance()
    const type = async (): Promise<unknown> =>
      (await fixture.json(`GET /cairn/v1/instance/checks?${ONE}`))['checker']
    await fixture.putNacos({ type: 'TCP' }, 'a=b')
    await fixture.put(POSTGRES)
    expect(await type()).toBe('POSTGRES')
    await fixture.put({ type: 'tcp' }, OWN)
    expect(await type()).toBe('TCP')
    expect(await fixture.json(`DELETE ${CHECK}${OWN}`)).toMatchObject({ changed: true })
    expect(await type()).toBe('POSTGRES')
    expect(fixture.settings.clusters.get(DEFAULT_CLUSTER)?.metadata.get('a')).toBe('b')
    expect(await fixture.json(`DELETE ${CHECK}`)).toMatchObject({ changed: true, check: null })
    expect(await fixture.json(`DELETE ${CHECK}`)).toMatchObject({ changed: false })
    expect(await type()).toBe('TCP')
  })

  test('stores only types that release 8c63b976 reads, and ignores a newer type', async () => {
    await using fixture = await withInstance()
    const types = []
    for (const check of CHECKS) {
      await fixture.put(check, OWN)
      types.push(/"checker":\{"type":"(\w+)"/.exec(encodeServiceSettings(fixture.settings))?.[1])
    }
    expect(types.join(' ')).toBe('NONE TCP TCP HTTP TCP TCP TCP MYSQL TCP TCP')
    const newer = encodeServiceSettings(fixture.settings).replace('REDIS', 'KAFKA')
    expect(encodeServiceSettings(readServiceSettings(newer))).toBe(newer)
  })
})

describe("Nacos' PUT /cluster", () => {
  test.each(['', OWN])('changes no check when a Java tool writes it back (%s)', async (scope) => {
    await using fixture = await withInstance()
    const javaFields = ['type', 'path', 'headers', 'expectedResponseCode', 'user', 'pwd', 'cmd']
    const mysql = { ...POSTGRES, type: 'mysql', rise: 2 }
    for (const check of [...CHECKS.filter((other) => !('port' in other)), POSTGRES, mysql]) {
      await fixture.put(check, scope)
      const before = await fixture.checks()
      const read: unknown = JSON.parse(JSON.stringify(await fixture.nacosChecker(), javaFields))
      expect(await fixture.putNacos(read, 'a=b')).toBe('ok')
      expect(await fixture.checks()).toEqual(before)
    }
  })

  test('applies tls and interval, and adds the leading slash', async () => {
    await using fixture = await withInstance()
    await fixture.putNacos({ type: 'HTTP', path: 'up', tls: true, interval: 5_000, verify: true })
    const common = { path: '/up', interval: '5s' }
    const https = { ...common, type: 'https', verify: true }
    expect(await fixture.checks()).toMatchObject({ clusters: [{ check: https }] })
    expect(await fixture.nacosChecker()).toMatchObject({ ...common, type: 'HTTP', tls: true })
    await fixture.putNacos({ type: 'HTTP', path: 'up', tls: false })
    expect(await fixture.checks()).toMatchObject({ clusters: [{ check: { type: 'http' } }] })
    expect(await fixture.putNacos({ type: 'TCP', tls: true })).toContain('400 the check option tls')
  })

  test('ignores timing options that are invalid, as release 8c63b976 did', async () => {
    await using fixture = await withInstance()
    const options = { interval: 5, timeout: 'soon', rise: 0, fall: 2 }
    expect(await fixture.putNacos({ type: 'TCP', tls: 'false', ...options })).toBe('ok')
    expect(await fixture.nacosChecker()).toEqual({ type: 'TCP', fall: 2 })
  })

  test("a different check overrides the service's check", async () => {
    await using fixture = await withInstance()
    await fixture.put({ type: 'https' })
    await fixture.putNacos({ type: 'TCP' })
    expect(await fixture.nacosChecker()).toEqual({ type: 'TCP' })
  })
})

test('the cause of the last failure is returned until the instance recovers', async () => {
  await using fixture = await withInstance()
  await fixture.put({ type: 'http', interval: '1s', rise: 1, fall: 1 })
  const explain = async (outcome: 'failed' | 'passed', error: string): Promise<unknown> => {
    fixture.prober.targets.set('10.0.0.1:5432', { afterMs: 1, finding: { outcome, error } })
    fixture.clock.pass(1_100)
    await fixture.text('POST /nacos/v1/ns/instance', `${ONE}&ephemeral=false&weight=2`)
    return asObjects(
      (await fixture.json('GET /cairn/v1/dns/explain?name=db.nacos'))['instances'],
    )[0]
  }
  expect(await explain('failed', 'refused')).toMatchObject({ error: 'refused' })
  expect(await explain('failed', 'status_503')).toMatchObject({
    text: expect.stringContaining('(last check: HTTP 503)'),
  })
  expect(await fixture.json('GET /cairn/v1/service?serviceName=db')).toMatchObject({
    instances: [{ error: 'status_503' }],
  })
  const at = new Date(fixture.clock.wall()).toISOString()
  const past = await fixture.json(`GET /cairn/v1/service/history?serviceName=db&at=${at}`)
  expect(past).toMatchObject({ instances: [{ error: 'status_503' }] })
  expect(asObjects(past['changes']).find(({ what }) => what === 'unhealthy')).toMatchObject({
    text: 'health checks are failing (last check: connection refused)',
  })
  expect(await explain('failed', 'text from the instance')).not.toHaveProperty('error')
  await explain('failed', 'refused')
  expect(await explain('passed', '')).not.toHaveProperty('error')
})

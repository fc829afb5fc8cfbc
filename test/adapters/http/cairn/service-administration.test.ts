import { describe, expect, test, vi } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { secretOf } from '../../../../src/core/registry/checkers/checker.ts'
import { parseHost, parsePort } from '../../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { asObjects, type JsonObject } from '../../../../src/kernel/json.ts'
import { LOST, REFUSED } from '../../../sim/prober.ts'
import { HttpFixture } from '../fixture.ts'

const SERVICE = '/cairn/v1/service'
const POSTGRES = { type: 'postgres', user: 'monitor' }

const encode = (value: unknown): string => encodeURIComponent(JSON.stringify(value))

class Fixture extends HttpFixture {
  async add(ip: string, more = '', service = 'db'): Promise<void> {
    const form = `serviceName=${service}&ip=${ip}&port=5432${more}`
    expect(await this.text('PUT /cairn/v1/instance', form)).toContain('registered')
  }

  testCheck(check: unknown, more = ''): Promise<JsonObject> {
    return this.#send('POST', 'check/test', `serviceName=db&check=${encode(check)}${more}`)
  }

  setCheck(check: unknown): Promise<JsonObject> {
    return this.#send('PUT', 'check', `serviceName=db&check=${encode(check)}`)
  }

  release(definition: unknown, more = ''): Promise<JsonObject> {
    return this.#send('PUT', 'definition', `serviceName=db&definition=${encode(definition)}${more}`)
  }

  async #send(method: string, path: string, form: string): Promise<JsonObject> {
    const response = await this.whileTimePasses(this.request(`${method} ${SERVICE}/${path}`, form))
    return { status: response.status, ...JSON.parse(response.text) }
  }

  /** Enables authentication, and returns the headers of a user with one role. */
  async signIn(role: string): Promise<Record<string, string>> {
    const { accountAdmin } = this.member
    const admin = internalGrant({ action: 'admin' })
    const account = { password: 'walnut34', roles: [parseRoleName(role)] }
    await accountAdmin.create(admin, { ...account, name: parseAccountName('ann'), isAdmin: false })
    await accountAdmin.create(admin, { ...account, name: parseAccountName('ops'), isAdmin: true })
    await accountAdmin.setAdmin(admin, ANONYMOUS, false)
    return { username: 'ann', password: account.password }
  }
}

describe('a release', () => {
  test('sends a stored password only where the stored check sends it', async () => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const stored = { ...POSTGRES, password: 'secret' }
    await fixture.setCheck(stored)
    const probe = vi.spyOn(fixture.prober, 'probe')
    const check = { ...POSTGRES, timeout: '2s' }
    await fixture.release({ check })
    await fixture.release({ check: { ...check, port: 82, password: 'secret' } })
    const sent = probe.mock.calls
      .filter(([{ checker }]) => checker.timeoutMs === 2_000)
      .map(([{ port, checker }]) => `${port} ${secretOf(checker)}`)
    expect(new Set(sent)).toEqual(new Set(['5432 secret', '82 secret']))
    expect(await fixture.release({ check: { ...check, port: 81 } })).toMatchObject({
      trials: [{ instances: [{ outcome: 'unchecked', error: 'needs_password' }] }],
    })
  })

  test('tries the instances that hold up the switch before a large idle colour', async () => {
    await using fixture = new Fixture()
    for (let i = 1; i <= 60; i++) await fixture.add(`10.0.0.${i}`, '&weight=0')
    await fixture.add('10.0.1.1')
    for (let i = 1; i <= 60; i++) fixture.prober.targets.set(`10.0.0.${i}:81`, LOST)
    const check = { type: 'tcp', port: 81, timeout: '2500ms', rise: 1 }
    const began = fixture.clock.now()
    expect(await fixture.release({ check })).toMatchObject({ status: 200 })
    expect(fixture.clock.now() - began).toBeLessThan(2_500)
  })

  test('runs no check for a client that asks too fast', async () => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const statuses = []
    for (let port = 1; port <= 25; port++) {
      const check = { type: 'http', port, rise: 1 }
      statuses.push((await fixture.release({ check }, '&timeout=0'))['status'])
    }
    expect([statuses[0], statuses.at(-1)]).toEqual([200, 409])
  })

  test('is refused while too many others are waiting', async () => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const form = `serviceName=db&definition=${encode({ route: 'v=2' })}&timeout=2`
    const send = () => fixture.request(`PUT ${SERVICE}/definition`, form)
    const responses = await fixture.whileTimePasses(Promise.all(Array.from({ length: 51 }, send)))
    const refused = responses.filter(({ status }) => status === 503)
    expect(refused.map(({ text }) => text)).toEqual([expect.stringContaining('releases_max')])
    expect(fixture.member.releases.waiting).toBe(0)
  })

  test.each([
    ['reader@public', 403],
    ['client@public', 200],
  ])('answers the role %s with %d', async (role, status) => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const route = `PUT ${SERVICE}/definition`
    const form = `serviceName=db&definition=${encode({ ttl: '5s' })}`
    expect(await fixture.request(route, form, await fixture.signIn(role))).toMatchObject({ status })
  })
})

describe('POST /service/check/test', () => {
  test('tests the instances that the check would apply to, and changes nothing', async () => {
    await using fixture = new Fixture()
    for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) await fixture.add(ip)
    await fixture.add('10.0.0.4', '&ephemeral=true&metadata=health.check=false')
    await fixture.add('10.0.0.5', '&clusterName=east')
    await fixture.text(
      `PUT ${SERVICE}/check?serviceName=db&clusterName=east`,
      'check={"type":"tcp"}',
    )
    fixture.prober.targets.set('10.0.0.2:81', REFUSED)
    fixture.prober.targets.set('10.0.0.3:81', LOST)
    const { revision } = fixture.member.registry.snapshot
    expect(await fixture.testCheck({ type: 'http', port: 81, fall: 1 })).toMatchObject({
      total: 3,
      results: [
        { ip: '10.0.0.1', port: 5432, result: 'passed' },
        { ip: '10.0.0.2', result: 'failed', error: 'refused' },
        { ip: '10.0.0.3', result: 'silent', error: 'timeout' },
      ],
    })
    expect(await fixture.testCheck({ type: 'http' }, '&clusterName=east')).toMatchObject({
      results: [{ ip: '10.0.0.5' }],
    })
    expect(fixture.member.registry.snapshot.revision).toBe(revision)
  })

  test('logs the query of a MySQL test', async () => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const event = vi.spyOn(fixture.telemetry, 'event')
    await fixture.testCheck({ type: 'mysql', user: 'monitor', query: 'SELECT 2' })
    const fields = expect.objectContaining({ what: 'check_tested', query: 'SELECT 2' })
    expect(event).toHaveBeenCalledWith('info', 'audit', fields)
  })

  test('sends a stored password only where the stored check sends it', async () => {
    await using fixture = new Fixture()
    await fixture.add('10.0.0.1')
    const stored = { ...POSTGRES, password: 'secret', tls: true }
    await fixture.setCheck(stored)
    const same = { ...POSTGRES, tls: true, timeout: '2s' }
    const probe = vi.spyOn(fixture.prober, 'probe')
    const sent = (): readonly string[] =>
      probe.mock.calls
        .filter(([{ checker }]) => checker.timeoutMs === 2_000)
        .map(([{ ip, checker }]) => `${ip} ${secretOf(checker)}`)
    const elsewhere = '&ip=10.0.0.9&port=5432'
    const rejected = { status: 400, message: expect.stringContaining('send the password again') }
    expect(await fixture.testCheck(same, elsewhere)).toMatchObject(rejected)
    expect(await fixture.testCheck({ ...same, port: 81 })).toMatchObject(rejected)
    expect(await fixture.testCheck({ ...same, tls: false })).toMatchObject(rejected)
    expect(sent()).toEqual([])
    expect(JSON.stringify(await fixture.testCheck(same))).not.toContain('secret')
    await fixture.testCheck({ ...same, type: 'redis' })
    await fixture.testCheck({ ...same, user: 'other' })
    await fixture.testCheck(same, '&clusterName=DEFAULT')
    await fixture.testCheck({ ...same, password: 'typed' }, elsewhere)
    const without = '10.0.0.1 '
    expect(sent()).toEqual(['10.0.0.1 secret', without, without, without, '10.0.0.9 typed'])
  })

  test('limits the instances per request and the requests per client', async () => {
    await using fixture = new Fixture()
    for (let i = 1; i <= 12; i++) await fixture.add(`10.0.0.${i}`)
    const { total, results } = await fixture.testCheck({ type: 'tcp' })
    expect([total, asObjects(results).length]).toEqual([12, 10])
    const statuses = []
    for (let i = 0; i < 5; i++) statuses.push((await fixture.testCheck({ type: 'tcp' }))['status'])
    expect(statuses).toEqual([200, 200, 200, 200, 429])
    fixture.clock.pass(1_000)
    expect(await fixture.testCheck({ type: 'tcp' })).toMatchObject({ status: 200 })
  })

  test('tests occupy at most a tenth of the slots', async () => {
    await using fixture = new Fixture()
    fixture.clock.pass(1_000)
    const ip = parseHost('10.0.0.1')
    const port = parsePort('80')
    const tests = Array.from({ length: 201 }, () =>
      fixture.member.probes.test({ checker: { type: 'TCP' }, ip, port }),
    )
    fixture.clock.pass(10)
    const errors = (await Promise.all(tests)).map(({ error }) => error)
    expect(errors).toEqual([...Array.from({ length: 200 }, () => ''), 'busy'])
  })

  test('opens no connection for invalid input or while checks are disabled', async () => {
    await using fixture = new Fixture()
    const address = '&ip=10.0.0.9&port=80'
    expect(await fixture.testCheck({ type: 'none' }, address)).toMatchObject({ status: 400 })
    for (const more of ['&ip=10.0.0.9', '&ip=10.0.0.9&port=0']) {
      expect(await fixture.testCheck({ type: 'tcp' }, more)).toMatchObject({ status: 400 })
    }
    await fixture.text('PUT /nacos/v1/ns/operator/switches?entry=check&value=false')
    expect(await fixture.testCheck({ type: 'tcp' }, address)).toMatchObject({
      results: [{ result: 'untried', error: 'checks_disabled' }],
    })
    expect(fixture.prober.checked).toEqual([])
  })
})

test('routing reports the shares of every name, and previews other metadata', async () => {
  await using fixture = new Fixture()
  await fixture.add('10.0.0.1')
  await fixture.add('10.0.0.2', '&metadata=version=v2')
  const routing = `GET ${SERVICE}/routing?serviceName=db`
  const metadata = { 'dns.split': 'version=v2:5', 'dns.name.db-v3': 'version=v3' }
  expect(await fixture.json(`${routing}&metadata=${encode(metadata)}`)).toMatchObject({
    names: [
      { name: 'db.nacos', returned: 2 },
      { name: 'db-v3.nacos', returned: 0 },
    ],
    instances: [{ shares: [expect.closeTo(0.95), 0] }, { shares: [expect.closeTo(0.05), 0] }],
  })
  expect(await fixture.json(`${routing}&limit=1`)).toMatchObject({
    total: 2,
    instances: [{ shares: [0.5] }],
  })
  expect(await fixture.text(`${routing}&metadata=dns.split=5`)).toMatch(/^400 .*dns\.split/)
  expect(await fixture.text(`${routing}x`)).toMatch(/^404 /)
})

test('setting the threshold keeps the metadata and the owners', async () => {
  await using fixture = new Fixture()
  const definition = encode({ split: { 'version=v2': 5 }, check: { type: 'redis' } })
  await fixture.text(
    `PUT ${SERVICE}/definition`,
    `serviceName=db&owner=shop&definition=${definition}`,
  )
  const put = (value: string, name = 'db'): Promise<string> =>
    fixture.text(`PUT ${SERVICE}/threshold`, `serviceName=${name}&protectThreshold=${value}`)
  expect(JSON.parse(await put('0.3'))).toMatchObject({ protectThreshold: 0.3, isRefused: false })
  for (const value of ['1.1', '-1', 'x']) expect(await put(value)).toMatch(/^400 /)
  expect(await put('0', 'other')).toMatch(/^404 /)
  expect(await fixture.json(`GET ${SERVICE}?serviceName=db`)).toMatchObject({
    protectThreshold: 0.3,
    hasRoleCheck: true,
    metadata: { 'dns.split': 'version=v2:5' },
    owners: [{ name: 'shop', keys: expect.arrayContaining(['split', 'check']) }],
  })
})

test('a host has the instances of all namespaces that the caller may read', async () => {
  await using fixture = new Fixture()
  for (const ip of ['10.0.0.1', '10.0.0.11']) await fixture.add(ip)
  await fixture.add('10.0.0.1', '&namespaceId=prod', 'web')
  await fixture.text('POST /cairn/v1/instance/drain?serviceName=db&ip=10.0.0.1&port=5432&owner=me')
  const host = 'GET /cairn/v1/host?ip=10.0.0.1'
  const { instances } = await fixture.json(host)
  expect(asObjects(instances)).toHaveLength(2)
  expect(instances).toEqual(
    expect.arrayContaining([
      expect.objectContaining({
        name: 'db',
        isLast: false,
        drain: expect.objectContaining({ owner: 'me' }),
      }),
      expect.objectContaining({ name: 'web', namespace: 'prod', isLast: true }),
    ]),
  )
  expect(await fixture.json(`${host}&limit=1`)).toMatchObject({ count: 2, instances: [{}] })
  expect(await fixture.json('GET /cairn/v1/hosts?search=.11')).toEqual({
    count: 1,
    hosts: [{ ip: '10.0.0.11', well: 1, unhealthy: 0, draining: 0, off: 0, services: ['db'] }],
  })
  for (const name of ['x', 'y']) await fixture.add('10.0.0.1', '', name)
  expect(await fixture.json('GET /cairn/v1/hosts?limit=1')).toMatchObject({
    hosts: [{ services: { length: 3 }, hasMoreServices: true }],
  })
  const headers = await fixture.signIn('reader@prod')
  const read = async (route: string): Promise<unknown> =>
    JSON.parse((await fixture.request(route, undefined, headers)).text)
  expect(await read(host)).toMatchObject({ count: 1, instances: [{ name: 'web' }] })
  expect(await read('GET /cairn/v1/hosts')).toMatchObject({
    count: 1,
    hosts: [{ draining: 0, services: ['web'] }],
  })
})

test('a list of hosts that the limit cuts keeps the hosts that are down', async () => {
  await using fixture = new Fixture()
  for (const last of [1, 2, 3]) {
    const instance = `serviceName=web&ip=10.0.0.${last}&port=80&ephemeral=false`
    await fixture.text(`POST /nacos/v1/ns/instance?${instance}&healthy=${last !== 3}`)
  }
  const list = async (limit: number): Promise<unknown[]> => {
    const { hosts } = await fixture.json(`GET /cairn/v1/hosts?limit=${limit}`)
    return asObjects(hosts).map(({ ip, isDown }) => (isDown ? `${String(ip)} down` : ip))
  }
  expect(await list(2)).toEqual(['10.0.0.3 down', '10.0.0.1'])
  // A complete list keeps its released order.
  expect(await list(3)).toEqual(['10.0.0.1', '10.0.0.2', '10.0.0.3 down'])
})

test.each([
  ['reader@public', [200, 403, 403]],
  ['writer@other', [403, 403, 403]],
  ['writer@public', [200, 200, 200]],
])('%s reads routing, sets the threshold and tests a check: %j', async (role, expected) => {
  await using fixture = new Fixture()
  await fixture.text('POST /nacos/v1/ns/service?serviceName=db')
  const headers = await fixture.signIn(role)
  const statuses = []
  for (const route of [
    `GET ${SERVICE}/routing?serviceName=db`,
    `PUT ${SERVICE}/threshold?serviceName=db&protectThreshold=1`,
    `POST ${SERVICE}/check/test?serviceName=db&check=${encode({ type: 'tcp' })}`,
  ]) {
    statuses.push((await fixture.request(route, undefined, headers)).status)
  }
  expect(statuses).toEqual(expected)
})

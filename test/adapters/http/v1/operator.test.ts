import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

test.each(['operator', 'ops'])('/%s/metrics is UP and counts', async (base) => {
  await using fixture = new HttpFixture()
  expect(await fixture.json(`GET /nacos/v1/ns/${base}/metrics?onlyStatus=true`)).toEqual({
    status: 'UP',
    serviceCount: 3,
    instanceCount: 5,
    subscribeCount: 7,
    raftNotifyTaskCount: 0,
    responsibleServiceCount: 3,
    responsibleInstanceCount: 5,
    clientCount: 7,
    connectionBasedClientCount: 2,
    ephemeralIpPortClientCount: 4,
    persistentIpPortClientCount: 1,
    responsibleClientCount: 7,
    cpu: 0.02,
    load: 0.5,
    mem: 0.3,
  })
})

test.each(['v1/ns/operator', 'v2/ns/ops'])(
  '%s/metrics: a cluster member counts the services and instances it owns',
  async (base) => {
    await using fixture = new HttpFixture()
    fixture.owned = { services: 1, instances: 2 }
    const body = await fixture.json(`GET /nacos/${base}/metrics`)
    expect(body['data'] ?? body).toMatchObject({
      serviceCount: 3,
      instanceCount: 5,
      responsibleServiceCount: 1,
      responsibleInstanceCount: 2,
      // Includes the two connected clients.
      responsibleClientCount: 4,
    })
  },
)

test('switches are those of Nacos', async () => {
  await using fixture = new HttpFixture()
  const switches = await fixture.json('GET /nacos/v1/ns/operator/switches')
  expect(Object.keys(switches)).toHaveLength(39)
  expect(switches).toMatchObject({
    name: '00-00---000-NACOS_SWITCH_DOMAIN-000---00-00',
    clientBeatInterval: 5_000,
    defaultCacheMillis: 3_000,
    lightBeatEnabled: true,
    tcpHealthParams: { max: 5_000, min: 1_000, factor: 0.75 },
    overriddenServerStatus: null,
  })
})

/** Sets a switch and returns the response text. */
function set(fixture: HttpFixture, entry: string, value: string): Promise<string> {
  return fixture.text(`PUT ${SWITCHES}`, `entry=${entry}&value=${value}`)
}

const SWITCHES = '/nacos/v1/ns/operator/switches'
const ONE = 'serviceName=x&ip=1.1.1.1&port=1'

test('switches take effect', async () => {
  await using fixture = new HttpFixture()
  expect(await set(fixture, 'clientBeatInterval', '7000')).toBe('ok')
  expect(await set(fixture, 'lightBeatEnabled', 'false')).toBe('ok')
  expect(await set(fixture, 'defaultCacheMillis', '4s')).toBe('ok')
  expect(await set(fixture, 'defaultInstanceEphemeral', 'false')).toBe('ok')
  await fixture.request(`POST /nacos/v1/ns/instance?${ONE}`)
  expect(await fixture.json('GET /nacos/v1/ns/instance/list?serviceName=x')).toMatchObject({
    cacheMillis: 4_000,
    hosts: [{ ephemeral: false }],
  })
  const beat = { clientBeatInterval: 7_000, code: 10_200, lightBeatEnabled: false }
  expect(await fixture.json(`PUT /nacos/v1/ns/instance/beat?${ONE}`)).toEqual(beat)
  expect(await fixture.json(`GET ${SWITCHES}`)).toMatchObject({ clientBeatInterval: 7_000 })
  await fixture.request(`DELETE /nacos/v1/ns/instance?${ONE}`)
  expect(await fixture.hosts('serviceName=x')).toBe('')
})

test('a server that is switched off can be switched on again', async () => {
  await using fixture = new HttpFixture()
  expect(await set(fixture, 'overriddenServerStatus', 'READ_ONLY')).toBe('ok')
  expect(await fixture.json('GET /nacos/v1/ns/operator/metrics')).toMatchObject({
    status: 'READ_ONLY',
  })
  expect((await fixture.request(`POST /nacos/v1/ns/instance?${ONE}`)).status).toBe(503)
  expect(await set(fixture, 'overriddenServerStatus', 'null')).toBe('ok')
  expect((await fixture.request(`POST /nacos/v1/ns/instance?${ONE}`)).status).toBe(200)
})

test.each([
  ['noSuchEntry', '1', 'ok'],
  ['pushEnabled', 'true', 'ok'],
  [
    'pushEnabled',
    'false',
    '400 the switch pushEnabled has no effect on this server: it stays true',
  ],
  ['distro', 'false', '400 the switch distro has no effect on this server: it stays true'],
  ['check', 'maybe', '400 the switch check should be true or false'],
  ['clientBeatInterval', '0', '400 the switch clientBeatInterval should be 1000 or more'],
  [
    'overriddenServerStatus',
    'SLEEPY',
    '400 the switch overriddenServerStatus should be UP, DOWN, READ_ONLY, WRITE_ONLY or null',
  ],
  ['check', '', "400 Param 'value' is required."],
])('the switch %s=%s is answered with %s', async (entry, value, expected) => {
  await using fixture = new HttpFixture()
  const before = await fixture.text(`GET ${SWITCHES}`)
  expect(await set(fixture, entry, value)).toBe(expected)
  expect(await fixture.text(`GET ${SWITCHES}`)).toBe(before)
})

test('the servers are the members of the cluster', async () => {
  await using fixture = new HttpFixture()
  const { servers } = await fixture.json('GET /nacos/v1/ns/operator/servers')
  expect(servers).toMatchObject([
    {
      ip: '10.0.0.1',
      port: 8_848,
      state: 'UP',
      address: '10.0.0.1:8848',
      extendInfo: { raftPort: '7848', lastRefreshTime: 1_700_000_000_000 },
    },
    { ip: '10.0.0.2', state: 'SUSPICIOUS' },
    { ip: '10.0.0.3', state: 'DOWN' },
  ])
  const up = await fixture.json('GET /nacos/v1/ns/operator/servers?healthy=true')
  expect(up['servers']).toHaveLength(1)
})

test('the owner of a service and of a client is reported', async () => {
  await using fixture = new HttpFixture()
  const responsible = 'GET /nacos/v1/ns/operator/distro'
  expect(await fixture.text(`${responsible}/server?serviceName=x`)).toBe(
    '{"responsibleServer":"10.0.0.2:8848"}',
  )
  expect(await fixture.text(`${responsible}/client?ip=10.1.1.1&port=80`)).toBe(
    '{"responsibleServer":"127.0.0.1:8848"}',
  )
})

test('health/server returns the Nacos greeting', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /nacos/v1/ns/health/server')).toBe(
    '{"msg":"Hello! I am Nacos-Naming and healthy! total services: raft 3, local port:8848"}',
  )
})

test('a starting server rejects only requests for its status', async () => {
  await using fixture = new HttpFixture()
  fixture.status = 'STARTING'
  for (const request of [
    'GET /nacos/v1/ns/instance/list?serviceName=x',
    'POST /nacos/v1/ns/instance?serviceName=x&ip=1.1.1.1&port=1',
  ]) {
    expect((await fixture.request(request)).status).toBe(200)
  }
  expect(await fixture.text('GET /nacos/v1/ns/operator/metrics')).toBe(
    '503 server is STARTINGnow, please try again later!',
  )
  expect((await fixture.request('POST /nacos/v1/auth/login')).status).toBe(200)
  expect((await fixture.request('GET /livez')).status).toBe(200)
})

test.each([
  [1, 'standalone'],
  [3, 'cluster'],
])('the state of a server among %i has string fields and the mode %s', async (size, mode) => {
  await using fixture = new HttpFixture()
  fixture.members = fixture.members.slice(0, size)
  const state = await fixture.json('GET /nacos/v1/console/server/state')
  expect(state).toMatchObject({
    standalone_mode: mode,
    startup_mode: mode,
    function_mode: null,
    server_port: '8848',
    auth_enabled: 'false',
    cairn_version: '0.1.0',
  })
})

test('console health returns OK, or 500 while not ready', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text('GET /nacos/v1/console/health/liveness')).toBe('OK')
  expect(await fixture.text('GET /nacos/v1/console/health/readiness')).toBe('OK')
  fixture.reasons = ['zones are being read']
  expect(await fixture.text('GET /nacos/v1/console/health/readiness')).toBe(
    '500 Naming is not in readiness',
  )
})

test.each([
  ['POST /nacos/v1/auth/login?username=nacos&password=nacos', undefined],
  ['POST /nacos/v1/auth/users/login', 'username=nacos&password=nacos'],
  ['POST /nacos/v1/auth/users/login?username=nacos', 'password=nacos'],
  ['POST /nacos/v3/auth/user/login', 'username=nacos&password=nacos'],
])('login lets anyone in while auth is off: %s', async (request, form) => {
  await using fixture = new HttpFixture()
  const { status, text, headers } = await fixture.request(request, form)
  expect(status).toBe(200)
  expect(text).toBe(
    '{"accessToken":"AUTH_DISABLED","tokenTtl":600,"globalAdmin":true,"username":"nacos"}',
  )
  expect(headers['authorization']).toBe('Bearer AUTH_DISABLED')
})

test('the server state tells a bridge if the member has lost most of its cluster', async () => {
  await using fixture = new HttpFixture()
  const read = (): Promise<unknown> => fixture.json('GET /nacos/v1/console/server/state')
  expect(await read()).not.toHaveProperty('cairn_outnumbered')
  fixture.isOutnumbered = true
  expect(await read()).toHaveProperty('cairn_outnumbered', 'true')
})

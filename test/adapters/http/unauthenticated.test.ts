import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from './fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })

/** Routes that stay public when authentication is required, such as health and identity. */
const OPEN = new Set([
  'GET /',
  'GET /assets/:name',
  'GET /livez',
  // The same for all servers.
  'GET /openapi.json',
  'GET /readyz',
  'GET /metrics',
  'GET /nacos',
  'GET /nacos/index.html',
  'GET /nacos/next',
  'GET /nacos/serverlist',
  'GET /nacos/v1/console/server/state',
  'GET /nacos/v1/console/health/liveness',
  'GET /nacos/v1/console/health/readiness',
  'GET /nacos/v1/core/cluster/self',
  'GET /nacos/v1/core/cluster/health',
  'GET /nacos/v1/cs/health',
  'GET /nacos/v1/ns/operator/metrics',
  'GET /nacos/v1/ns/ops/metrics',
  'GET /nacos/v2/ns/operator/metrics',
  'GET /nacos/v3/admin/core/state',
  'GET /nacos/v3/admin/core/state/liveness',
  'GET /nacos/v3/admin/core/state/readiness',
  'GET /nacos/v3/admin/core/ops/readiness',
  'GET /nacos/v2/console/health/liveness',
  'GET /nacos/v2/console/health/readiness',
  'GET /v3/console/health/liveness',
  'GET /v3/console/health/readiness',
  'GET /nacos/actuator/prometheus',
  'GET /nacos/actuator/health',
  'GET /nacos/actuator/health/liveness',
  'GET /nacos/actuator/health/readiness',
  // An administrator exists, so these routes do nothing.
  'POST /nacos/v1/auth/users/admin',
  'POST /nacos/v3/auth/user/admin',
  // Reveals only data that DNS also serves.
  'GET /cairn/v1/dns/explain',
  // Returns the caller's own (empty) permissions.
  'GET /cairn/v1/me',
  // Has the same access rule as the metrics.
  'GET /cairn/v1/series',
])

/** Routes that return only liveness or data that is the same for all servers of a version. */
const CONSTANT = [
  'selector/types',
  'health/checkers',
  'distro/client',
  'client/distro',
  'node/self',
  'node/self/health',
  'ops/metrics',
]

function isConstant(route: string): boolean {
  return route.startsWith('GET ') && CONSTANT.some((end) => route.endsWith(`/${end}`))
}

/** Routes whose response is filtered to the namespaces that the caller can read. */
const ACROSS_NAMESPACES =
  /namespace|overview|busiest|targets|prometheus|\/host|\/rules|services\/search/

/** Routes that parse the body before authorizing, and so return 400 without a valid one. */
const WITH_BODY = new Set([
  'POST /cairn/v1/import/check',
  'POST /cairn/v1/configs/unpack',
  'PUT /cairn/v1/service/weights',
  'PUT /cairn/v1/service/metadata',
  'PUT /cairn/v1/webhooks',
  'POST /nacos/v3/admin/cs/config/clone',
  'POST /nacos/v3/admin/cs/config/import',
])

/** Parameters that make every other request valid. */
const PARAMS = new URLSearchParams({
  serviceName: 'a',
  key: 'public##g@@a',
  protectThreshold: '0',
  pageNo: '1',
  pageSize: '1',
  'Listening-Configs': 'a\u0002b\u0002\u0001',
  groupName: 'g',
  ip: '10.0.0.1',
  port: '80',
  metadata: '{"a":"b"}',
  instances: '[]',
  services: '[]',
  healthy: 'true',
  clusterName: 'DEFAULT',
  checkPort: '80',
  useInstancePort4Check: 'true',
  healthChecker: '{"type":"TCP"}',
  check: '{"type":"tcp"}',
  definition: '{}',
  definitions: '[{"serviceName":"a","definition":"{}"}]',
  owner: 'a',
  selector: '{"type":"none"}',
  entry: 'pushEnabled',
  value: 'true',
  clientId: '10.0.0.1:80#true',
  namespaceId: 'public',
  namespaceName: 'a',
  customNamespaceId: 'a',
  namespaceDesc: 'a',
  dataId: 'a',
  tag: 'blue',
  group: 'b',
  content: 'c',
  tenant: '',
  nid: '1',
  id: '1',
  ids: '1',
  username: 'eve',
  newPassword: 'walnut12',
  role: 'ROLE_ADMIN',
  resource: '*:*:*',
  action: 'rw',
  name: 'a.nacos',
  beat: '{"ip":"10.0.0.1","port":80,"serviceName":"a"}',
  search: 'accurate',
  quota: '1',
  maxSize: '1',
  connectionId: '1',
  count: '1',
  logLevel: 'INFO',
  command: 'doSnapshot',
  type: 'text',
  decision: 'promote',
  values: 'a',
  zones: 'a',
})

const ROLES = { ann: 'reader@other', ben: 'reader@public', eve: 'writer@public' }

async function securedFixture(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const { accountAdmin } = fixture.member
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  for (const [name, role] of Object.entries(ROLES)) {
    const account = { name: parseAccountName(name), password: 'walnut34', isAdmin: false }
    await accountAdmin.create(ADMIN, { ...account, roles: [parseRoleName(role)] })
  }
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return fixture
}

/** Unauthorized callers, each given as headers or as an account to log in with. */
const CALLERS = [
  ['nobody', {}],
  ['a server, as it says', { 'user-agent': 'Nacos-Server', serveridentity: 'security' }],
  ['a wrong token', { authorization: 'Bearer abc' }],
  ['a login that has ended', 'eve'],
  ['a user of another namespace', 'ann'],
  ['a user who may only read', 'ben'],
] as const

/** Matches read-only routes. */
const READING = /^GET |\/impact$|\/(?:listener|export|check|free)$/

async function headersOf(
  fixture: HttpFixture,
  who: (typeof CALLERS)[number][1],
): Promise<Readonly<Record<string, string>>> {
  if (typeof who !== 'string') return who
  const login = await fixture.json('POST /nacos/v1/auth/login', `username=${who}&password=walnut34`)
  if (who === 'eve') await fixture.member.accountAdmin.remove(ADMIN, parseAccountName(who))
  return { authorization: `Bearer ${String(login['accessToken'])}` }
}

test.each(CALLERS)(
  'with authentication required, %s is denied on every protected route',
  async (_, who) => {
    await using fixture = await securedFixture()
    const sent = await headersOf(fixture, who)
    const answered: string[] = []
    for (const route of fixture.endpoints) {
      const [method = '', path = ''] = route.split(' ')
      const isLogin = path.endsWith('/login') || path === '/login/sso'
      if (OPEN.has(route) || isConstant(route) || isLogin || path.includes('*')) continue
      if (who === 'ben' && READING.test(route)) continue
      const query = new URLSearchParams(PARAMS)
      if (/\/auth\/|v1\/(?:users|roles)/.test(path)) query.set('password', 'walnut12')
      else query.delete('username')
      if (/\/records?$/.test(path)) query.set('type', 'TXT')
      if (path.endsWith('/records/address')) query.set('address', '10.0.0.7')
      if (path.endsWith('/records/address')) query.set('to', '10.0.0.8')
      if (path.endsWith('/capacity')) query.delete('group')
      if (path.endsWith('/free')) query.set('services', '[{"serviceName":"orders"}]')
      // Avoid the delay applied to rapid repeated denials.
      fixture.clock.pass(2_000)
      const target = `${method} ${path.replaceAll(':name', 'public')}?${query.toString()}`
      const { status, text } = await fixture.request(target, undefined, sent)
      const isGet =
        (method === 'GET' || path.endsWith('/host/impact')) && ACROSS_NAMESPACES.test(path)
      // Checking a draft needs no permission on a config.
      const isNames = who === 'ann' && (isGet || path.endsWith('/config/check'))
      if (status === 400 && WITH_BODY.has(route)) continue
      if (status !== 403 && !isNames) answered.push(`${route} ${status} ${text.slice(0, 80)}`)
    }
    expect(answered).toEqual([])
  },
)

test.each([
  ['v1/console/server/state', 'cairn_version'],
  ['v3/admin/core/state', 'cairn_version'],
  ['v1/core/cluster/self', 'cairnVersion'],
  ['v3/admin/core/cluster/node/self', 'cairnVersion'],
])('%s shows all that login is required, and %s only to logged-in users', async (path, name) => {
  await using fixture = await securedFixture()
  const get = async (headers = {}): Promise<string> => {
    const { status, text } = await fixture.request(`GET /nacos/${path}`, undefined, headers)
    expect(status).toBe(200)
    // Clients read this one.
    expect(text).toContain('"version":"2.5.1"')
    return new RegExp(`"${name}":"([^"]*)`).exec(text)?.[1] ?? ''
  }
  const isState = path.endsWith('state')
  const login = (): Promise<string> => fixture.text(`GET /nacos/${path}`)
  if (isState) expect(await login()).toContain('"auth_enabled":"true","login_page_enabled":"true"')
  expect(await get()).toBe('')
  expect(await get({ authorization: 'Bearer abc' })).toBe('')
  expect(await get({ username: 'ann', password: 'walnut34' })).toBe('0.1.0')
  await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
  expect(await get()).toBe('0.1.0')
  if (isState) expect(await login()).toContain('"auth_enabled":"false"')
})

test('metrics are public until that role is revoked from the anonymous account', async () => {
  await using fixture = await securedFixture()
  const get = async (headers = {}): Promise<readonly number[]> => {
    const paths = ['/metrics', '/nacos/actuator/prometheus']
    const answers = paths.map((path) => fixture.request(`GET ${path}`, undefined, headers))
    return (await Promise.all(answers)).map(({ status }) => status)
  }
  const scraper = parseAccountName('prometheus')
  const role = parseRoleName('metrics')
  const { accountAdmin } = fixture.member
  const account = { name: scraper, password: undefined, roles: [role], isAdmin: false }
  await accountAdmin.create(ADMIN, account)
  const key = await accountAdmin.addKey(ADMIN, scraper, { endsAt: undefined, note: '' })
  expect(await get()).toEqual([200, 200])
  await accountAdmin.revokeRole(ADMIN, ANONYMOUS, role)
  expect(await get()).toEqual([403, 403])
  expect(await get({ authorization: `Bearer ${key}` })).toEqual([200, 200])
  expect((await fixture.request('GET /readyz')).status).toBe(200)
})

test('rapidly repeated denials are delayed', async () => {
  await using fixture = await securedFixture()
  const get = async (): Promise<number> =>
    (await fixture.request('GET /nacos/v1/cs/configs?dataId=a&group=b')).status
  for (let i = 0; i < 20; i++) expect(await get()).toBe(403)
  let isAnswered = false
  const next = get().finally(() => (isAnswered = true))
  // Other requests are served in the meantime.
  expect((await fixture.request('GET /livez')).status).toBe(200)
  expect(isAnswered).toBe(false)
  fixture.clock.pass(1_000)
  expect(await next).toBe(403)
  fixture.clock.pass(2_000)
  expect(await get()).toBe(403)
})

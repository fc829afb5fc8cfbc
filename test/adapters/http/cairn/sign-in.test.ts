import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { parseRight } from '../../../../src/core/auth/permissions.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'
import { ReverseProxies } from '../../../../src/adapters/proxy/reverse-proxies.ts'

const ADMIN = internalGrant({ action: 'admin' })
const INSTANCE = 'POST /nacos/v1/ns/instance?ip=10.0.0.7&port=80'

/**
 * Starts a server that requires authentication. `ann` may write in `shop` and read one group of
 * `prod`.
 */
async function securedFixture(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  for (const service of ['serviceName=a', 'serviceName=b&groupName=pay', 'serviceName=c']) {
    await fixture.text(`${INSTANCE}&namespaceId=prod&${service}`)
  }
  await fixture.text(`${INSTANCE}&namespaceId=shop&serviceName=a`)
  await fixture.text('POST /nacos/v1/cs/configs', 'tenant=shop&dataId=a&group=g&content=c')
  const { accountAdmin } = fixture.member
  await accountAdmin.addPermission(
    ADMIN,
    parseRoleName('payer'),
    parseRight('prod:pay:naming/*', 'r'),
  )
  const roles = [parseRoleName('writer@shop'), parseRoleName('payer')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return fixture
}

const SHOP = {
  id: 'shop',
  name: 'shop',
  services: 1,
  configs: 1,
  mayWriteServices: true,
  mayReadConfigs: true,
  mayWriteConfigs: true,
  isStrict: false,
}
const PROD = {
  id: 'prod',
  name: 'prod',
  services: 1,
  configs: 0,
  mayWriteServices: false,
  mayReadConfigs: false,
  mayWriteConfigs: false,
  isStrict: false,
}

test('signing in sets an HttpOnly cookie that works like a token', async () => {
  await using fixture = await securedFixture()
  const signIn = await fixture.request('POST /login', 'username=ann&password=walnut34')
  expect(signIn.status).toBe(200)
  const [cookie = '', ...rest] = String(signIn.headers['set-cookie']).split('; ')
  expect(rest).toEqual(['HttpOnly', 'SameSite=Strict'])
  const me = JSON.parse(signIn.text) as Record<string, unknown>
  expect(me).toMatchObject({ name: 'ann', isOpen: false, isAdmin: false, canSave: true })
  expect(me).toMatchObject({ zone: 'nacos', dns: { address: '127.0.0.1', port: 5300 }, members: 3 })
  expect(me['namespaces']).toEqual([PROD, SHOP])

  const headers = { cookie: `theme=dark; ${cookie}` }
  const again = await fixture.request('GET /cairn/v1/me', undefined, headers)
  expect(JSON.parse(again.text)).toEqual(me)
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=a&namespaceId='
  expect((await fixture.request(`${list}shop`, undefined, headers)).status).toBe(200)
  expect((await fixture.request(`${list}prod`, undefined, headers)).status).toBe(403)
  // Explicit credentials take precedence over the cookie, which is sent with every request.
  const named = { ...headers, authorization: 'Bearer abc' }
  expect((await fixture.request(`${list}shop`, undefined, named)).status).toBe(403)
})

test('a signed-out browser gets 401, also from the Nacos API', async () => {
  await using fixture = await securedFixture()
  const services = 'GET /cairn/v1/services?namespaceId=shop'
  const configs = 'GET /nacos/v3/admin/cs/config/list?namespaceId=shop'
  const statusOf = async (request: string, headers: object): Promise<number> =>
    (await fixture.request(request, undefined, { ...headers })).status
  for (const request of [services, configs]) {
    expect(await statusOf(request, { cookie: 'cairn=' })).toBe(401)
    expect(await statusOf(request, { cookie: 'cairn=abc' })).toBe(401)
    expect(await statusOf(request, { cookie: 'theme=dark' })).toBe(403)
  }
})

test('signing out ends only the session of that browser', async () => {
  await using fixture = await securedFixture()
  const signIn = async (): Promise<string> => {
    const { headers } = await fixture.request('POST /login', 'username=ann&password=walnut34')
    return String(headers['set-cookie']).split(';')[0] ?? ''
  }
  const program = await fixture.json('POST /nacos/v1/auth/login', 'username=ann&password=walnut34')
  const first = await signIn()
  const other = await signIn()
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=a&namespaceId=shop'
  const statuses = async (): Promise<readonly number[]> => {
    const { accessToken } = program
    const copy = { authorization: `Bearer ${first.slice('cairn='.length)}` }
    const all = [{ cookie: first }, copy, { cookie: other }, { accesstoken: String(accessToken) }]
    return Promise.all(all.map(async (it) => (await fixture.request(list, undefined, it)).status))
  }
  expect(await statuses()).toEqual([200, 200, 200, 200])
  for (let n = 0; n < 2; n++) {
    const signOut = await fixture.request('DELETE /login', undefined, { cookie: first })
    expect(signOut.status).toBe(200)
    expect(signOut.headers['set-cookie']).toBe('cairn=; HttpOnly; SameSite=Strict')
    expect(await statuses()).toEqual([401, 403, 200, 200])
  }
})

test('a page of another origin changes nothing with the cookie', async () => {
  await using fixture = await securedFixture()
  const signIn = await fixture.request('POST /login', 'username=ann&password=walnut34')
  const [cookie = ''] = String(signIn.headers['set-cookie']).split('; ')
  const register = `${INSTANCE}&namespaceId=shop&serviceName=new`
  const send = async (origin: string): Promise<number> =>
    (await fixture.request(register, undefined, { cookie, origin, host: 'cairn.test' })).status
  expect(await send('http://evil.test')).toBe(403)
  expect(await send('http://cairn.test')).toBe(200)
})

test('over TLS the cookie has the Secure attribute', async () => {
  await using fixture = new HttpFixture({ proxies: new ReverseProxies(['127.0.0.1'], '') })
  const headers = { 'x-forwarded-proto': 'https' }
  const signOut = await fixture.request('DELETE /login', undefined, headers)
  expect(signOut.headers['set-cookie']).toBe('cairn=; HttpOnly; SameSite=Strict; Secure')
})

test.each(['username=ann&password=wrong', 'username=nobody&password=walnut34', ''])(
  'sign-in fails with %s, even with authentication disabled',
  async (form) => {
    await using fixture = await securedFixture()
    const refusal = { code: 'permission_denied', message: 'incorrect user name or password' }
    const signIn = async (): Promise<object> => {
      const { text, headers } = await fixture.request('POST /login', form)
      expect(headers['set-cookie']).toBeUndefined()
      return JSON.parse(text) as object
    }
    expect(await signIn()).toEqual(refusal)
    await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
    expect(await signIn()).toEqual(refusal)
  },
)

test('anonymous users can read their identity, and are admins if auth is disabled', async () => {
  await using fixture = await securedFixture()
  expect(await fixture.json('GET /cairn/v1/me')).toMatchObject({
    name: null,
    isOpen: false,
    isAdmin: false,
    namespaces: [],
  })
  await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, true)
  const open = await fixture.json('GET /cairn/v1/me')
  expect(open).toMatchObject({ name: null, isOpen: true, isAdmin: true })
  expect(open['namespaces']).toMatchObject([{ id: 'public' }, { id: 'prod', services: 3 }, SHOP])
})

test('a username and password identify the caller on the first request', async () => {
  await using fixture = await securedFixture()
  const query = 'username=ann&password=walnut34'
  expect(await fixture.json(`GET /cairn/v1/me?${query}`)).toMatchObject({ name: 'ann' })
})

const MINUTE_MS = 60_000
const SERVICES = 'GET /cairn/v1/services?namespaceId=shop'

type SessionHeaders = Record<'cookie' | 'cairn-session', string>

function cookieOf({ headers }: Awaited<ReturnType<HttpFixture['request']>>): string {
  return String(headers['set-cookie']).split(';')[0] ?? ''
}

async function consoleLogin(fixture: HttpFixture): Promise<SessionHeaders> {
  const response = await fixture.request(
    'POST /login',
    'username=ann&password=walnut34&session=console',
  )
  const { session }: { session: { secret: string } } = JSON.parse(response.text)
  return { cookie: cookieOf(response), 'cairn-session': session.secret }
}

async function renew(fixture: HttpFixture, session: SessionHeaders): Promise<SessionHeaders> {
  const response = await fixture.request('PUT /login', undefined, session)
  expect(response.status).toBe(200)
  expect(response.text).not.toContain(session['cairn-session'])
  return { ...session, cookie: cookieOf(response) }
}

async function statusWith(
  fixture: HttpFixture,
  headers: Record<string, string>,
  request: string = SERVICES,
): Promise<number> {
  return (await fixture.request(request, undefined, headers)).status
}

test('the cookie of a console session is valid only with its own secret', async () => {
  await using fixture = await securedFixture()
  const session = await consoleLogin(fixture)
  const other = await consoleLogin(fixture)
  const { cookie, 'cairn-session': secret } = session
  expect(cookie).not.toContain(secret)
  expect(await statusWith(fixture, session)).toBe(200)
  expect(await statusWith(fixture, { cookie }, `${SERVICES}&sessionSecret=${secret}`)).toBe(200)
  for (const headers of [{ cookie }, { cookie: cookie.slice(0, -1) }, { ...other, cookie }]) {
    expect(await statusWith(fixture, headers)).toBe(401)
    expect(await statusWith(fixture, headers, 'PUT /login')).toBe(401)
  }
  expect(await statusWith(fixture, { accesstoken: cookie.slice('cairn='.length) })).toBe(403)
  expect(await statusWith(fixture, { 'cairn-session': secret })).toBe(403)
})

test('a console session expires after 30 minutes without a renewal', async () => {
  await using fixture = await securedFixture()
  const session = await consoleLogin(fixture)
  fixture.clock.pass(29 * MINUTE_MS)
  expect(await statusWith(fixture, session)).toBe(200)
  fixture.clock.pass(MINUTE_MS)
  expect(await statusWith(fixture, session)).toBe(401)
  expect(await statusWith(fixture, session, 'PUT /login')).toBe(401)
})

test('renewals extend a console session to 8 hours at most', async () => {
  await using fixture = await securedFixture()
  let session = await consoleLogin(fixture)
  for (let minutes = 25; minutes < 8 * 60; minutes += 25) {
    fixture.clock.pass(25 * MINUTE_MS)
    session = await renew(fixture, session)
  }
  expect(await statusWith(fixture, session)).toBe(200)
  fixture.clock.pass(5 * MINUTE_MS)
  expect(await statusWith(fixture, session)).toBe(401)
})

test('signing out ends every token of a console session', async () => {
  await using fixture = await securedFixture()
  const first = await consoleLogin(fixture)
  fixture.clock.pass(MINUTE_MS)
  const second = await renew(fixture, first)
  expect(await statusWith(fixture, second, 'DELETE /login')).toBe(200)
  for (const session of [first, second]) {
    expect(await statusWith(fixture, session)).toBe(401)
    expect(await statusWith(fixture, session, 'PUT /login')).toBe(401)
  }
})

test('a plain login and a Nacos token last 30 days, and cannot be renewed', async () => {
  await using fixture = await securedFixture()
  const form = 'username=ann&password=walnut34'
  const plain = {
    cookie: cookieOf(await fixture.request('POST /login', form)),
    'cairn-session': 'stale',
  }
  const { accessToken } = await fixture.json('POST /nacos/v1/auth/login', form)
  fixture.clock.stepWall(30 * 24 * 60 * MINUTE_MS - MINUTE_MS)
  expect(await statusWith(fixture, plain)).toBe(200)
  expect(await statusWith(fixture, { accesstoken: String(accessToken) })).toBe(200)
  expect(await statusWith(fixture, plain, 'PUT /login')).toBe(401)
})

import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { HttpFixture } from './fixture.ts'
import { ReverseProxies } from '../../../src/adapters/proxy/reverse-proxies.ts'
import { whenClosed } from '../../support/sockets.ts'

const ADMIN = internalGrant({ action: 'admin' })

/** Starts a server that requires authentication, with the administrator `nacos`. */
async function securedServer(): Promise<{ fixture: HttpFixture; token: string }> {
  const fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/auth/users', 'username=nacos&password=walnut12')
  await fixture.text('POST /nacos/v1/auth/roles', 'role=ROLE_ADMIN&username=nacos')
  await fixture.member.accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const { accessToken } = await fixture.json(
    'POST /nacos/v1/auth/users/login?username=nacos',
    'password=walnut12',
  )
  return { fixture, token: String(accessToken) }
}

test('login responses match Nacos in each API version', async () => {
  const { fixture } = await securedServer()
  for (const path of [
    '/nacos/v1/auth/login',
    '/nacos/v1/auth/users/login',
    '/nacos/v3/auth/user/login',
  ]) {
    const { status, text, headers } = await fixture.request(
      `POST ${path}`,
      'username=nacos&password=walnut12',
    )
    const answer = JSON.parse(text) as Record<string, unknown>
    expect(status).toBe(200)
    expect(answer).toEqual({
      accessToken: expect.stringMatching(/^[\w.-]+$/) as string,
      tokenTtl: expect.any(Number) as number,
      globalAdmin: true,
      username: 'nacos',
    })
    expect(headers['authorization']).toBe(`Bearer ${String(answer['accessToken'])}`)
    const wrong = await fixture.request(`POST ${path}`, 'username=nacos&password=wrong')
    expect(wrong.status).toBe(403)
    expect(JSON.parse(wrong.text)).toMatchObject({ status: 403, message: 'unknown user!', path })
  }
  await fixture[Symbol.asyncDispose]()
})

test('many wrong passwords result in 429 with Retry-After', async () => {
  const { fixture } = await securedServer()
  const answers: Awaited<ReturnType<HttpFixture['request']>>[] = []
  for (const path of ['/nacos/v1/auth/users/login', '/nacos/v3/auth/user/login', '/login']) {
    for (let n = 0; n < 6; n++) {
      answers.push(await fixture.request(`POST ${path}`, `username=nacos&password=${path}${n}`))
    }
  }
  const text = 'too many failed logins: try again in 10 s'
  for (const { status, text: body, headers } of [5, 6, 17].flatMap((n) => answers[n] ?? [])) {
    expect([status, headers['retry-after']]).toEqual([429, '10'])
    expect(body).toContain(text)
  }
  const config = 'GET /nacos/v1/cs/configs?dataId=a&group=b&username=nacos&password=other'
  const refused = await fixture.request(config)
  expect([refused.status, refused.text, refused.headers['retry-after']]).toEqual([429, text, '10'])
  // A password that was verified earlier is limited too.
  const right = await fixture.request('POST /login', 'username=nacos&password=walnut12')
  expect(right.status).toBe(429)
  await fixture[Symbol.asyncDispose]()
})

test('credentials are read from every place that Nacos clients use', async () => {
  const { fixture, token } = await securedServer()
  const path = 'GET /nacos/v1/ns/instance/list?serviceName=a'
  const headers = [
    { authorization: `Bearer ${token}` },
    { accesstoken: token },
    { authorization: '{"accessToken":"x"}', accesstoken: token },
    { username: 'nacos', password: 'walnut12' },
  ]
  for (const credentials of headers)
    expect((await fixture.request(path, undefined, credentials)).status).toBe(200)
  expect((await fixture.request(`${path}&accessToken=${token}`)).status).toBe(200)
  expect((await fixture.request(`${path}&username=nacos&password=walnut12`)).status).toBe(200)
  const config = 'dataId=a&group=b&content=c&username=nacos&password=walnut12'
  expect(await fixture.text('POST /nacos/v1/cs/configs', config)).toBe('true')
  await fixture[Symbol.asyncDispose]()
})

test.each([
  ['', 'unknown user!'],
  ['accessToken=abc', 'token invalid!'],
  ['username=nacos&password=wrong', 'unknown user!'],
])('with authentication required, %s is denied with %s', async (query, message) => {
  const { fixture } = await securedServer()
  for (const path of [
    '/nacos/v1/ns/instance/list',
    '/nacos/v1/cs/configs',
    '/nacos/v3/client/ns/instance/list',
  ]) {
    const { status, text } = await fixture.request(
      `GET ${path}?serviceName=a&dataId=a&group=b&${query}`,
    )
    expect(status).toBe(403)
    expect(JSON.parse(text)).toMatchObject({ status: 403, error: 'Forbidden', message, path })
  }
  await fixture[Symbol.asyncDispose]()
})

const done = (data: string) => JSON.stringify({ code: 200, message: null, data })

test('users, roles and permissions are managed through the Nacos 2 API', async () => {
  const { fixture, token } = await securedServer()
  const send = (request: string, form?: string) => {
    const [method = '', path = ''] = request.split(' ')
    const sign = path.includes('?') ? '&' : '?'
    return fixture.text(`${method} /nacos/v1/auth/${path}${sign}accessToken=${token}`, form)
  }
  const ann = 'username=ann&password=walnut34'
  expect(await send('POST users', ann)).toBe(done('create user ok!'))
  expect(await send('POST users', ann)).toBe("400 caused: user 'ann' already exist!;")
  expect(await send('GET users?pageNo=1&pageSize=10&search=accurate')).toBe(
    '{"totalCount":2,"pageNumber":1,"pagesAvailable":1,"pageItems":[' +
      '{"username":"nacos","password":""},{"username":"ann","password":""}]}',
  )
  expect(await send('GET users/search?username=an')).toBe('["ann"]')
  expect(await send('POST roles', 'role=dev&username=ann')).toBe(done('add role ok!'))
  expect(await send('POST roles', 'role=dev&username=ann')).toBe(
    "400 caused: user 'ann' already bound to the role 'dev'!;",
  )
  expect(await send('POST roles', 'role=dev&username=nobody')).toBe(
    "400 caused: user 'nobody' not found!;",
  )
  const permission = 'role=dev&resource=public%3A*%3A*&action=r'
  expect(await send('POST permissions', permission)).toBe(done('add permission ok!'))
  expect(await send('GET permissions?pageNo=1&pageSize=10&role=dev&search=accurate')).toContain(
    '"pageItems":[{"role":"dev","resource":"public:*:*","action":"r"}]',
  )
  const own = { username: 'ann', password: 'walnut34' }
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=a'
  expect((await fixture.request(list, undefined, own)).status).toBe(200)
  expect((await fixture.request(`${list}&namespaceId=dev`, undefined, own)).status).toBe(403)
  expect(await send(`DELETE permissions?${permission}`)).toBe(done('delete permission ok!'))
  expect((await fixture.request(list, undefined, own)).status).toBe(403)
  expect(await send('DELETE users?username=ann')).toBe(done('delete user ok!'))
  expect(await send('DELETE users?username=nacos')).toBe('400 caused: cannot delete admin: nacos;')
  await fixture[Symbol.asyncDispose]()
})

const FIRST_ADMIN = [
  [
    'v1/auth/users/admin',
    (data: string) => data,
    '{"code":409,"message":null,"data":"have admin user cannot use it"}',
  ],
  [
    'v3/auth/user/admin',
    (data: string) => `{"code":0,"message":"success","data":${data}}`,
    '{"code":409,"message":"have admin user cannot use it.","data":null}',
  ],
] as const

test.each(FIRST_ADMIN)(
  '%s creates the first administrator only once',
  async (path, wrap, hasOne) => {
    await using fixture = new HttpFixture()
    const url = `POST /nacos/${path}`
    expect((await fixture.request(url, 'password=short')).text).toContain(
      'a password must be 8 to 256 bytes long',
    )
    const made = wrap('{"username":"nacos","password":"walnut12"}')
    expect(await fixture.text(url, 'password=walnut12')).toBe(made)
    expect(await fixture.text(url, 'password=walnut12')).toBe(hasOne)
    const login = await fixture.json(
      'POST /nacos/v1/auth/login',
      'username=nacos&password=walnut12',
    )
    expect(login['globalAdmin']).toBe(true)
    await fixture.member.anonymousAccess.close(ADMIN, undefined)
    // Provisioning scripts repeat the request and must be able to continue.
    expect(await fixture.text(url, 'password=walnut12')).toBe(hasOne)
  },
)

test.each(FIRST_ADMIN)(
  '%s needs the operator key when authentication is required',
  async (path) => {
    await using fixture = new HttpFixture()
    await fixture.member.anonymousAccess.close(ADMIN, undefined)
    const url = `POST /nacos/${path}`
    const { status, text } = await fixture.request(url, 'password=walnut12')
    expect([status, (JSON.parse(text) as { message: string }).message]).toEqual([
      403,
      expect.stringContaining('`cairn user add NAME --admin`'),
    ])
    expect(fixture.member.accounts.hasAdministrator).toBe(false)
    const headers = { authorization: `Bearer ${fixture.member.logins.operatorKey}` }
    const made = /"username":"nacos","password":"([\w-]{20})"/.exec(
      (await fixture.request(url, '', headers)).text,
    )
    const form = `username=nacos&password=${made?.[1]}`
    expect((await fixture.request('POST /nacos/v1/auth/login', form)).status).toBe(200)
  },
)

test('unknown roles, repeated revocation and the admin role behave as in Nacos', async () => {
  const { fixture, token } = await securedServer()
  const send = (request: string, form?: string) => {
    const [method = '', path = ''] = request.split(' ')
    const sign = path.includes('?') ? '&' : '?'
    return fixture.text(`${method} /nacos/v1/auth/${path}${sign}accessToken=${token}`, form)
  }
  await send('POST users', 'username=ann&password=walnut34')
  const permission = 'role=dev&resource=dev%3A*%3A*&action=r'
  expect(await send('POST permissions', permission)).toBe('400 caused: role dev not found!;')
  // A role is created when it is first granted.
  expect(await send('POST roles', 'role=dev&username=ann')).toBe(done('add role ok!'))
  expect(await send('POST permissions', permission)).toBe(done('add permission ok!'))
  for (let n = 0; n < 2; n++) {
    const taken = await send('DELETE roles?role=dev&username=ann')
    expect(taken).toBe(done('delete role of user ann ok!'))
  }
  expect(await send('DELETE roles?role=ROLE_ADMIN')).toBe(
    "400 caused: role 'ROLE_ADMIN' is not permitted to delete!;",
  )
  expect(await send('DELETE roles?role=ROLE_ADMIN&username=ann')).toBe(
    "400 caused: user 'ann' has no role 'ROLE_ADMIN'!;",
  )
  expect(await send('DELETE roles?role=ROLE_ADMIN&username=nacos')).toBe(
    "400 caused: 'nacos' is the last administrator who can log in;",
  )
  expect(await send('POST roles', 'role=ROLE_ADMIN&username=ann')).toBe(done('add role ok!'))
  expect(await send('DELETE roles?role=ROLE_ADMIN&username=ann')).toBe(
    done('delete role of user ann ok!'),
  )
  expect(fixture.member.accounts.isAdmin(parseAccountName('ann'))).toBe(false)
  // The CLI shows administrators with this role name.
  expect(await send('POST roles', 'role=admin&username=ann')).toContain(
    'the role name admin is reserved',
  )
  expect(await send('PUT users', 'username=bob&newPassword=walnut34')).toBe(
    '400 caused: user bob not exist!;',
  )
  await fixture[Symbol.asyncDispose]()
})

test('the anonymous account is not listed as a Nacos user and cannot be removed', async () => {
  const { fixture, token } = await securedServer()
  await fixture.member.accountAdmin.assignRole(ADMIN, ANONYMOUS, parseRoleName('reader@dev'))
  const get = (path: string): Promise<string> => {
    return fixture.text(`GET /nacos/v3/auth/${path}&accessToken=${token}`)
  }
  expect(await get('user/list?pageNo=1&pageSize=9')).toContain('"totalCount":1,')
  expect(await get('user/search?username=a')).toContain('"data":["nacos"]')
  expect(await get('role/list?pageNo=1&pageSize=9')).toContain(
    '"pageItems":[{"role":"ROLE_ADMIN","username":"nacos"}]',
  )
  const removed = `DELETE /nacos/v1/auth/users?username=anonymous&accessToken=${token}`
  expect(await fixture.text(removed)).toContain('400 anonymous represents unauthenticated clients')
  await fixture[Symbol.asyncDispose]()
})

test('an account created with the role admin is an administrator', async () => {
  await using fixture = new HttpFixture()
  await fixture.json('POST /cairn/v1/users', 'username=ops&password=walnut12&role=admin,reader@dev')
  expect(fixture.member.accounts.isAdmin(parseAccountName('ops'))).toBe(true)
  const [ops] = JSON.parse(await fixture.text('GET /cairn/v1/users')) as readonly object[]
  expect(ops).toMatchObject({ name: 'ops', roles: ['admin', 'reader@dev'] })
})

test('users can change their own password by supplying the old one', async () => {
  const { fixture, token } = await securedServer()
  const path = '/nacos/v3/auth/user'
  await fixture.text(`POST ${path}?accessToken=${token}`, 'username=ann&password=walnut34')
  const login = await fixture.json(`POST ${path}/login`, 'username=ann&password=walnut34')
  const own = `PUT ${path}?accessToken=${String(login['accessToken'])}`
  const change = 'username=ann&newPassword=walnut56'
  expect((await fixture.request(own, change)).status).toBe(403)
  expect((await fixture.request(own, `${change}&oldPassword=walnut34`)).status).toBe(200)
  expect((await fixture.request(own, 'username=nacos&newPassword=walnut56')).status).toBe(403)
  const again = await fixture.json(`POST ${path}/login`, 'username=ann&password=walnut56')

  const set = async (who: unknown, form: string): Promise<number> =>
    (await fixture.request(`PUT /cairn/v1/users/password?accessToken=${String(who)}`, form)).status
  const ann = again['accessToken']
  expect(await set(ann, 'username=ann&newPassword=walnut78')).toBe(403)
  expect(await set(ann, 'username=ann&newPassword=walnut78&oldPassword=wrong')).toBe(403)
  expect(await set(ann, 'username=nacos&newPassword=walnut78&oldPassword=walnut12')).toBe(403)
  expect(await set(ann, 'username=ann&newPassword=walnut78&oldPassword=walnut56')).toBe(200)
  // Administrators need no old password, but if they supply one it must be correct.
  expect(await set(token, 'username=nacos&newPassword=walnut90&oldPassword=wrong')).toBe(403)
  expect(await set(token, 'username=ann&newPassword=walnut90')).toBe(200)
  await fixture[Symbol.asyncDispose]()
})

test('X-Forwarded-For is trusted only from configured proxies', async () => {
  const headers = { 'x-forwarded-for': '192.0.2.7' }
  for (const [proxies, address] of [
    [['127.0.0.0/8'], '192.0.2.7'],
    [['10.0.0.1'], '127.0.0.1'],
    [[], '127.0.0.1'],
  ] as const) {
    await using fixture = new HttpFixture({ proxies: new ReverseProxies(proxies, '') })
    await fixture.request('GET /nacos/v1/ns/service/list?pageNo=1&pageSize=1', undefined, headers)
    const { onlyByAnonymous } = await fixture.json('GET /cairn/v1/access')
    expect(onlyByAnonymous).toContainEqual(expect.objectContaining({ address, does: 'reads' }))
  }
})

test('config history records the authenticated account, not the claimed user', async () => {
  const { fixture, token } = await securedServer()
  const login = { authorization: `Bearer ${token}` }
  const configs = '/nacos/v1/cs/configs'
  const send = (request: string, body?: string) => fixture.request(request, body, login)
  await send('POST /nacos/v1/console/namespaces?customNamespaceId=dev&namespaceName=dev')
  await send(`POST ${configs}`, 'dataId=a&group=g&content=1&src_user=boss')
  const known = JSON.parse((await send(`GET ${configs}?dataId=a&group=g&show=all`)).text) as object
  const cfgId = 'id' in known ? known.id : undefined
  await send(`POST ${configs}?clone=true&tenant=dev&src_user=boss`, JSON.stringify([{ cfgId }]))
  await send(`DELETE ${configs}?dataId=a&group=g&srcUser=boss`)
  const history = async (tenant: string): Promise<unknown> => {
    const query = `search=accurate&dataId=a&group=g&tenant=${tenant}`
    const { text } = await send(`GET /nacos/v1/cs/history?${query}`)
    const { pageItems } = JSON.parse(text) as { pageItems: readonly Record<string, string>[] }
    return pageItems.map(({ srcUser, opType = '' }) => `${opType.trim()} ${srcUser}`)
  }
  expect(await history('')).toEqual(['D nacos', 'I nacos'])
  expect(await history('dev')).toEqual(['I nacos'])
  await fixture[Symbol.asyncDispose]()
})

test('a slow login is not timed out', async () => {
  const open = { token: undefined, account: undefined, isAdmin: true, ttlMs: millis(1_000) }
  const started = Promise.withResolvers<void>()
  const login = Promise.withResolvers<typeof open>()
  await using fixture = new HttpFixture()
  fixture.member.sessions.login = () => {
    started.resolve()
    return login.promise
  }
  const url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
  const served: Socket[] = []
  fixture.server.server.on('request', (request) => served.push(request.socket))
  const socket = connect(Number(new URL(url).port), '127.0.0.1')
  const other = connect(Number(new URL(url).port), '127.0.0.1')
  const head = 'HTTP/1.1\r\nHost: x\r\n'
  socket.write(`POST /nacos/v1/auth/login?username=a&password=b ${head}Content-Length: 0\r\n\r\n`)
  other.write(`POST /nacos/v1/ns/instance ${head}Content-Length: 9\r\n\r\nabc`)
  await started.promise
  await expect.poll(() => served).toHaveLength(2)
  // Both idle timers expire, which closes only the connection that stalls mid-request.
  await Promise.all(served.map((each) => once(each.setTimeout(1), 'timeout')))
  await whenClosed(other.resume())
  login.resolve(open)
  const [answer] = (await once(socket, 'data')) as [Buffer]
  expect(answer.toString()).toContain('HTTP/1.1 200 OK')
  socket.destroy()
})

import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName, parseRoleName } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const INSTANCE = '/nacos/v1/ns/instance'

/** Creates a down service and a half-healthy one in `prod`, and a disabled one in `shop`. */
async function withProblems(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  const all = [
    'namespaceId=prod&serviceName=half&ip=10.0.0.1',
    'namespaceId=prod&serviceName=half&ip=10.0.0.2',
    'namespaceId=prod&serviceName=lost&ip=10.0.0.3',
    'namespaceId=shop&serviceName=gone&ip=10.0.0.4&enabled=false',
    'serviceName=fine&ip=10.0.0.5',
  ]
  for (const query of all) await fixture.text(`POST ${INSTANCE}?${query}&port=80&ephemeral=false`)
  fixture.clock.pass(1_000)
  for (const query of [all[1], all[2]]) {
    await fixture.text(`PATCH ${INSTANCE}?${query}&port=80&ephemeral=false&healthy=false`)
  }
  await fixture.text('POST /nacos/v1/cs/configs', 'tenant=shop&dataId=a&group=g&content=c')
  return fixture
}

const SINCE = '2026-11-20T00:00:01.000Z'
const GROUP = 'DEFAULT_GROUP'
const COUNTS = {
  no_majority: 1,
  no_healthy: 1,
  member_silent: 1,
  unhealthy: 1,
  all_drained: 1,
  open: 1,
}

test('problems that need attention are listed, most severe first', async () => {
  await using fixture = await withProblems()
  fixture.concerns = [
    { code: 'no_majority', count: 2, of: 3 },
    { code: 'member_silent', name: '10.0.0.2:8848', count: 1, of: 3, since: 0 },
    { code: 'open', count: 1, of: 1 },
  ]
  const place = { namespace: null, group: null, name: null, instance: null }
  expect(await fixture.json('GET /cairn/v1/overview')).toEqual({
    problems: [],
    services: 4,
    well: 1,
    empty: 0,
    removed: 0,
    namespaces: 3,
    configs: 1,
    instances: 5,
    count: 6,
    counts: COUNTS,
    needs: [
      { code: 'no_majority', level: 'bad', ...place, count: 2, of: 3, since: null },
      {
        code: 'no_healthy',
        level: 'bad',
        namespace: 'prod',
        group: GROUP,
        name: 'lost',
        instance: null,
        dnsAnswer: 'fail_open',
        status: 'down',
        reasons: ['all_unhealthy'],
        failing: [{ ip: '10.0.0.3', port: 80, reason: 'told_unhealthy', since: SINCE }],
        count: 1,
        of: 1,
        since: SINCE,
      },
      {
        code: 'member_silent',
        level: 'bad',
        ...place,
        name: '10.0.0.2:8848',
        count: 1,
        of: 3,
        since: '1970-01-01T00:00:00.000Z',
      },
      {
        code: 'unhealthy',
        level: 'warn',
        namespace: 'prod',
        group: GROUP,
        name: 'half',
        instance: null,
        dnsAnswer: 'healthy',
        status: 'degraded',
        reasons: ['some_unhealthy'],
        failing: [{ ip: '10.0.0.2', port: 80, reason: 'told_unhealthy', since: SINCE }],
        count: 1,
        of: 2,
        since: SINCE,
      },
      {
        code: 'all_drained',
        level: 'warn',
        namespace: 'shop',
        group: GROUP,
        name: 'gone',
        status: 'stopped',
        reasons: ['drained'],
        instance: null,
        count: 1,
        of: 1,
        since: '2026-11-20T00:00:00.000Z',
      },
      { code: 'open', level: 'warn', ...place, count: 1, of: 1, since: null },
    ],
  })
  const { count, counts, needs } = await fixture.json('GET /cairn/v1/overview?limit=2')
  expect([count, counts]).toEqual([6, COUNTS])
  expect(needs).toMatchObject([{ code: 'no_majority' }, { code: 'no_healthy' }])
})

test('a problem reports an empty DNS answer if the routing excludes every instance', async () => {
  await using fixture = await withProblems()
  for (const [serviceName, metadata] of [
    ['lost', '{"dns.fail_open":"false"}'],
    ['half', '{"dns.route":"version=v2"}'],
  ] as const) {
    const query = new URLSearchParams({ namespaceId: 'prod', serviceName, metadata }).toString()
    await fixture.text(`PUT /nacos/v1/ns/service?${query}&protectThreshold=0`)
  }
  const { needs } = await fixture.json('GET /cairn/v1/overview')
  expect(needs).toMatchObject([
    { name: 'half', dnsAnswer: 'empty', code: 'no_healthy', reasons: ['no_match'] },
    { name: 'lost', dnsAnswer: 'empty' },
    { name: 'gone' },
  ])
})

test('users see the problems of what they may read, and any loss of quorum', async () => {
  await using fixture = await withProblems()
  fixture.concerns = [
    { code: 'no_majority', count: 2, of: 3 },
    { code: 'disk_full', name: 'durable', count: 1, of: 1 },
  ]
  const { accountAdmin } = fixture.member
  const roles = [parseRoleName('reader@shop')]
  const ann = { name: parseAccountName('ann'), password: 'walnut34', roles, isAdmin: false }
  await accountAdmin.create(ADMIN, ann)
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect((await fixture.request('GET /cairn/v1/overview')).status).toBe(403)
  const shown = await fixture.json('GET /cairn/v1/overview?username=ann&password=walnut34')
  expect(shown).toMatchObject({
    services: 1,
    configs: 1,
    instances: 1,
    count: 2,
    needs: [{ code: 'no_majority' }, { code: 'all_drained', namespace: 'shop' }],
  })
})

test('a service whose last instance expired is reported, even after its removal', async () => {
  await using fixture = new HttpFixture()
  const billing = 'namespaceId=prod&serviceName=billing&ip=fd00::7&port=80'
  await fixture.text(`POST ${INSTANCE}?${billing}`)
  await fixture.text(`POST ${INSTANCE}?serviceName=fine&ip=10.0.0.5&port=80&ephemeral=false`)
  fixture.clock.pass(31_000)
  const need = {
    code: 'no_instance',
    level: 'bad',
    namespace: 'prod',
    group: GROUP,
    name: 'billing',
    instance: '[fd00::7]:80',
    count: 0,
    of: 0,
    status: 'down',
    reasons: ['expired'],
    // The outage began when the instance became unhealthy.
    since: expect.stringMatching(/^2026-11-20T00:00:15/) as string,
  }
  const counts = { no_instance: 1 }
  const shown = { well: 1, empty: 0, configs: 0, instances: 1, count: 1, counts, needs: [need] }
  expect(await fixture.json('GET /cairn/v1/overview')).toEqual({
    problems: [],
    services: 2,
    removed: 0,
    namespaces: 2,
    ...shown,
  })
  fixture.clock.pass(61_000)
  expect(await fixture.json('GET /cairn/v1/overview')).toEqual({
    problems: [],
    services: 1,
    removed: 1,
    namespaces: 1,
    ...shown,
  })

  const { accountAdmin } = fixture.member
  for (const space of ['shop', 'prod']) {
    const roles = [parseRoleName(`reader@${space}`)]
    const who = { name: parseAccountName(space), password: 'walnut34', roles, isAdmin: false }
    await accountAdmin.create(ADMIN, who)
  }
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  const seenBy = async (name: string): Promise<unknown> => {
    const { needs } = await fixture.json(
      `GET /cairn/v1/overview?username=${name}&password=walnut34`,
    )
    return needs
  }
  expect(await seenBy('shop')).toEqual([])
  expect(await seenBy('prod')).toEqual([need])

  await fixture.text(`POST ${INSTANCE}?${billing}&username=ops&password=walnut12`)
  expect(await seenBy('prod')).toEqual([])
})

test('the series covers at most one hour', async () => {
  await using fixture = new HttpFixture()
  fixture.dnsSteps = [
    { answers: 40, failed: 10, took: [0, 30, 10], delays: [] },
    { answers: 50, failed: 0, took: [50], delays: [0, 0, 0, 1] },
  ]
  const nulls = Array.from({ length: 10 }, () => null)
  expect(await fixture.json('GET /cairn/v1/series?minutes=2')).toEqual({
    from: expect.stringMatching(/Z$/) as unknown,
    stepSeconds: 10,
    answers: [...nulls, 4, 5],
    failed: [...nulls, 1, 0],
    // The 99th percentile, assuming that the last ten are spread evenly between 2 and 4 µs.
    tookMs: [...nulls, 0.003_92, 0.000_99],
    delayMs: [...nulls, null, 0.079_6],
    total: { answers: 90, failed: 10, tookMs: 0.003_82, delayMs: 0.079_6 },
    silentMembers: [],
  })
  for (const minutes of ['0', '61', 'x']) {
    expect((await fixture.request(`GET /cairn/v1/series?minutes=${minutes}`)).status).toBe(400)
  }
})

test('a service that never had an instance is counted as empty, not as a problem', async () => {
  await using fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/ns/service?serviceName=planned')
  const overview = await fixture.json('GET /cairn/v1/overview')
  expect(overview).toMatchObject({ services: 1, well: 0, empty: 1, removed: 0, count: 0 })
})

test('the search for services covers only the namespaces that the caller can read', async () => {
  await using fixture = await withProblems()
  const find = async (query: string): Promise<readonly string[]> => {
    const { services } = await fixture.json(`GET /cairn/v1/services/search?${query}`)
    const refs = services as { namespace: string; name: string }[]
    return refs.map(({ namespace, name }) => `${namespace}/${name}`).toSorted()
  }
  expect(await find('search=ne')).toEqual(['public/fine', 'shop/gone'])
  expect(await find('search=ne&exceptNamespaceId=public')).toEqual(['shop/gone'])
  expect(await find('search=10.0.0.3')).toEqual(['prod/lost'])
  expect(await find('limit=3')).toHaveLength(3)
  const { accountAdmin } = fixture.member
  for (const [name, role] of [
    ['ann', 'reader@shop'],
    ['ops', undefined],
  ] as const) {
    const roles = role === undefined ? [] : [parseRoleName(role)]
    const account = { name: parseAccountName(name), password: 'walnut34', roles }
    await accountAdmin.create(ADMIN, { ...account, isAdmin: role === undefined })
  }
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect(await find('username=ann&password=walnut34')).toEqual(['shop/gone'])
})

test('a host is named while several services have failed on it and none is healthy', async () => {
  await using fixture = await withProblems()
  const problems = async (query = ''): Promise<unknown> =>
    (await fixture.json(`GET /cairn/v1/overview${query}`))['problems']
  const register = `POST ${INSTANCE}?namespaceId=shop&serviceName=mail&ip=10.0.0.2&port=80`
  await fixture.text(register)
  await fixture.text(register.replace('shop', 'prod'))
  expect(await problems()).toEqual([])
  fixture.clock.pass(31_000)
  const named = [
    {
      code: 'host_down',
      severity: 'error',
      subjects: ['10.0.0.2'],
      // An operator has marked the instance of `half` on this host unhealthy.
      services: [{ name: 'mail' }, { name: 'mail' }],
    },
  ]
  expect(await problems()).toMatchObject(named)
  await fixture.text(register.replace('mail', 'alive'))
  expect(await problems()).toEqual([])

  fixture.clock.pass(31_000)
  const { accountAdmin } = fixture.member
  for (const [name, isAdmin] of [
    ['ann', false],
    ['ops', true],
  ] as const) {
    const roles = [parseRoleName('reader@shop')]
    await accountAdmin.create(ADMIN, {
      name: parseAccountName(name),
      password: 'walnut34',
      roles,
      isAdmin,
    })
  }
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  expect(await problems('?username=ops&password=walnut34')).toHaveLength(1)
  expect(await problems('?username=ann&password=walnut34')).toEqual([])
})

test('a host whose instances were deregistered is not blamed for their outages', async () => {
  await using fixture = await withProblems()
  for (const name of ['mail', 'news']) {
    const instance = `${INSTANCE}?serviceName=${name}&ip=10.0.0.77&port=80`
    await fixture.text(`POST ${instance}`)
    await fixture.text(`DELETE ${instance}`)
    await fixture.text(`GET ${INSTANCE}/list?serviceName=${name}`)
  }
  const overview = await fixture.json('GET /cairn/v1/overview')
  expect(JSON.stringify(overview)).toMatch(/in_demand.*in_demand/)
  expect(overview['problems']).toEqual([])
})

test('the removal of an instance is the last change of its service', async () => {
  await using fixture = await withProblems()
  fixture.clock.pass(1_000)
  await fixture.text(
    `DELETE ${INSTANCE}?namespaceId=prod&serviceName=half&ip=10.0.0.2&port=80&ephemeral=false`,
  )
  expect(await fixture.json('GET /cairn/v1/services?namespaceId=prod&search=half')).toMatchObject({
    services: [{ changedAt: '2026-11-20T00:00:02.000Z' }],
  })
})

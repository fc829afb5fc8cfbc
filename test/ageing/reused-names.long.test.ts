import { expect, test } from 'vitest'
import type { AccessResponse } from '../../src/api/administration.ts'
import { SeededRng } from '../../src/kernel/rng.ts'
import { describeLife, PASSWORD, type Action } from './operator-actions.ts'
import { SimulatedSite, WEBHOOK_URL } from './simulated-site.ts'

const IP = '127.0.0.2'
const SHOP = { namespaceId: 'shop', serviceName: 'shop', groupName: 'DEFAULT_GROUP' }
const CONFIG = { namespaceId: 'shop', groupName: 'G', dataId: 'shop' }
const VIEWS: readonly Action[] = [
  ['GET /cairn/v1/dns/explain', { name: 'shop.default.shop.nacos', type: 'A' }],
  ['GET /nacos/v1/ns/instance/list', SHOP],
  ['GET /cairn/v1/service', SHOP],
  ['GET /cairn/v1/service/definition', SHOP],
  ['GET /cairn/v1/service/primary', { ...SHOP, serviceName: 'shop-db' }],
  ['GET /cairn/v1/host', { ip: IP }],
  ['GET /cairn/v1/config', CONFIG],
  ['GET /cairn/v1/config/versions', CONFIG],
  ['GET /nacos/v1/cs/capacity', { tenant: 'shop' }],
  ...['me', 'users', 'roles', 'webhooks', 'overview'].map((path): Action => [
    `GET /cairn/v1/${path}`,
    {},
  ]),
]

/** Returns what the subjects called `shop` show, 400 days after an earlier life has ended. */
async function observeSecondLife(
  firstName: string,
  firstIp: string,
  seed: number,
): Promise<unknown> {
  await using site = await SimulatedSite.start()
  const rng = new SeededRng(seed)
  const first = describeLife(firstName, firstIp, WEBHOOK_URL)
  await site.perform(
    ...first.creation,
    ...first.changes.filter(() => seed === 0 || rng.f64() < 0.5).flat(),
  )
  await site.pass(25)
  await site.perform(...first.deletion)
  await site.pass(90)
  await site.skipDays(400)
  site.events.length = 0
  await site.perform(...describeLife('shop', IP, WEBHOOK_URL).creation)
  await site.pass(12)
  const views: unknown[] = []
  for (const view of VIEWS) views.push(JSON.parse((await site.send(...view)).text))
  for (const login of ['', `&username=shop&password=${PASSWORD}`])
    views.push(await site.text(`GET /nacos/v1/cs/configs?tenant=shop&group=G&dataId=shop${login}`))
  return { views, events: site.events.toSorted(), plain: site.member.unencryptedConfigs }
}

test.each([0, 1, 2])('reused names and addresses behave like new ones (seed %i)', async (seed) => {
  expect(await observeSecondLife('shop', IP, seed)).toEqual(
    await observeSecondLife('mail', '127.0.0.3', seed),
  )
})

test.each([
  [0, 'false', ['service_down shop down']],
  [3, 'true', ['service_up shop ok']],
  [31, 'true', []],
])(
  'a service that returns after %i days with healthy=%s sends %j',
  async (days, healthy, events) => {
    await using site = await SimulatedSite.start()
    const instance = { serviceName: 'shop', ip: IP, port: '1', ephemeral: 'false' }
    const uncheck: Action = [
      'PUT /cairn/v1/service/check',
      { ...instance, check: '{"type":"none"}' },
    ]
    await site.perform(['POST /nacos/v1/ns/instance', instance])
    await site.pass(1)
    await site.perform(
      ['DELETE /nacos/v1/ns/instance', instance],
      ['DELETE /nacos/v1/ns/service', instance],
    )
    await site.pass(20)
    await site.skipDays(days)
    expect(site.events.splice(0)).toEqual(['service_down shop stopped'])
    await site.perform(uncheck, ['POST /nacos/v1/ns/instance', { ...instance, healthy }])
    await site.pass(60)
    expect(site.events).toEqual(events)
  },
)

const CREATE: Action = ['POST /nacos/v3/admin/core/namespace', { ...SHOP, namespaceName: 'shop' }]
const DELETE: Action = ['DELETE /nacos/v3/admin/core/namespace', SHOP]
const OPEN: Action = ['POST /cairn/v1/access/open', SHOP]

async function listLeftovers(site: SimulatedSite): Promise<readonly string[]> {
  const { leftoverGrants = [] } = await site.read<AccessResponse>('/cairn/v1/access')
  return leftoverGrants.map((grant) => Object.values(grant).join(' '))
}

test('deleting an empty namespace ends only its anonymous grants', async () => {
  await using site = await SimulatedSite.start()
  await site.perform(
    CREATE,
    OPEN,
    ['POST /cairn/v1/users', { username: 'anna', role: 'reader@shop' }],
    ['POST /cairn/v1/roles/rights', { role: 'guest', resource: 'shop:*:*', action: 'r' }],
    ['POST /cairn/v1/roles/rights', { role: 'guest', resource: 'public:*:*', action: 'r' }],
    ['POST /cairn/v1/roles/users', { username: 'anonymous', role: 'guest' }],
    DELETE,
  )
  expect(await listLeftovers(site)).toEqual(['shop anna reader@shop missing'])
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=a&namespaceId='
  expect(await site.request(`${list}shop`)).toMatchObject({ status: 403 })
  expect(await site.request(`${list}public`)).toMatchObject({ status: 200 })
})

test.each<[string, Action[1]]>([
  ['POST /nacos/v3/admin/cs/config', { ...CONFIG, content: 'a' }],
  ['POST /nacos/v1/ns/instance', { ...SHOP, ip: IP, port: '1' }],
])('a namespace that is in use stays open, and is listed (%s)', async (...use) => {
  await using site = await SimulatedSite.start()
  await site.perform(CREATE, OPEN, use, DELETE)
  expect(await listLeftovers(site)).toEqual(['shop anonymous writer@shop implicit'])
  await site.perform(CREATE)
  expect(await listLeftovers(site)).toEqual(['shop anonymous writer@shop recreated'])
  await site.perform(OPEN)
  expect(await listLeftovers(site)).toEqual([])
})

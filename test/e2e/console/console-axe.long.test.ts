import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser } from './config-page.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { auditPage, LOCALES } from './page-audit.ts'
import {
  DUBBO_SERVICE,
  loadRealisticData,
  LONG_CONFIG,
  LONG_GROUP,
  PRODUCTION,
  routeOf,
  SHARED_HOST,
  SPRING_SERVICE,
  STAGING,
} from './realistic-data.ts'
import { TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { GONE, alivePeers, MEMBERS, showMembers } from './three-members.ts'

/** The cluster page with three members, two of which are partitioned from each other. */
const THREE = '#/cluster?members=3'
/** An unknown route, which removes the previous page. */
const BLANK = '#/blank'
const DUBBO = routeOf('services', 'DEFAULT_GROUP', DUBBO_SERVICE)
const CONFIG = routeOf('configs', LONG_GROUP, LONG_CONFIG)
const ROUTES = [
  '#/overview',
  `#/overview?namespace=${PRODUCTION.id}`,
  `#/overview?namespace=${STAGING.id}`,
  '#/services',
  '#/services?search=nothing-has-it',
  '#/services/DEFAULT_GROUP/orders',
  routeOf('services', 'DEFAULT_GROUP', SPRING_SERVICE),
  DUBBO,
  `${DUBBO}/clients`,
  `${DUBBO}/names`,
  `${DUBBO}/routing`,
  `${DUBBO}/checks`,
  `${DUBBO}/changes`,
  '#/records',
  '#/hosts',
  `#/hosts/${SHARED_HOST}`,
  '#/configs',
  CONFIG,
  `${CONFIG}/review`,
  `${CONFIG}/clients`,
  `${CONFIG}/history`,
  `${CONFIG}/history?from=1&to=2`,
  `${CONFIG}/about`,
  '#/configs/listeners',
  '#/configs/import',
  '#/configs/compare',
  '#/configs/compare?from=prod&config=shop/orders.yaml',
  '#/dns',
  '#/dns?name=orders.nacos&client=10.1.2.3',
  '#/dns?name=nothing.nacos&type=SRV',
  `#/dns?name=${DUBBO_SERVICE}&type=SRV`,
  '#/cluster',
  '#/changes',
  '#/namespaces',
  '#/people',
  '#/people/ops',
  '#/integrations',
  '#/settings',
]

const instance = (ip: string): string => `serviceName=orders&ip=${ip}&port=80&ephemeral=false`

const browser = new TestBrowser()
const server = sharedServer(async () => {
  const started = await TestServer.start()
  await loadRealisticData(started.url)
  const api = new NacosApi(started.url)
  for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) await api.register('orders', ip, 80)
  await api.call('PUT', `/nacos/v3/admin/ns/instance/partial?${instance('10.0.0.1')}&healthy=false`)
  await api.call('POST', `/cairn/v1/instance/drain?${instance('10.0.0.2')}`)
  const other = new OtherUser(started.url)
  await other.publish('a: 1  # one\nb: x\n', { changeMessage: 'first' })
  await other.publish('a: 2  # two\nb: x\n')
  await api.call('POST', '/nacos/v3/admin/core/namespace?customNamespaceId=prod&namespaceName=prod')
  await other.publish('a: 3\n', { namespaceId: 'prod' })
  using dns = new DnsClient(started.dns)
  await dns.addresses('orders.nacos')
  await api.call('POST', '/cairn/v1/users?username=ops&password=a-long-one&admin=true')
  await api.call('POST', '/cairn/v1/roles/rights?role=deploy&resource=*&action=rw')
  return started
})

async function showPartition(page: Page): Promise<void> {
  const [a, b] = MEMBERS
  const cut = ['suspect', 'dead'].map((state) => ({ name: state, state, silentMs: 9_000 }))
  const deaf = { ...b, hears: [...alivePeers('a').hears, ...cut] }
  const gone = { name: 'c', address: '10.0.0.3', ...GONE }
  await showMembers(page, () => ({ leader: 'a', isFull: false, members: [a, deaf, gone] }))
  await page.locator('.hearings').waitFor()
}

async function expectNoDefects(page: Page, route: string): Promise<void> {
  await page.getByRole('heading', { level: 1 }).waitFor()
  await page.locator('.panel').first().waitFor()
  await page.locator('.waiting').first().waitFor({ state: 'detached' })
  if (route === THREE) await showPartition(page)
  expect(await auditPage(page, route)).toEqual([])
}

describe.skipIf(!HAS_CHROMIUM).each(LOCALES)('in %s (skipped without Chromium)', (locale) => {
  // The routes share a tab, because loading the console and axe takes longer than an audit.
  const tab = sharedServer(() => browser.open(`${server().url}/${BLANK}`, { locale }))

  test.for(ROUTES)('nothing overflows and axe finds nothing: %s', async (route) => {
    const page = tab()
    await page.goto(`${server().url}/${BLANK}`)
    await page.locator('.panel').first().waitFor({ state: 'detached' })
    await page.goto(`${server().url}/${route}`)
    await expectNoDefects(page, route)
    expect(browser.takeErrors()).toEqual([])
  })

  test('nothing overflows and axe finds nothing in a partitioned cluster', async () => {
    const url = `${server().url}/${THREE}`
    await browser.visit(url, (page) => expectNoDefects(page, THREE), { locale })
  })
})

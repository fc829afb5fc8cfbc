import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { subscribe } from '../../adapters/grpc/requests.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'
import { button } from './config-site.ts'

const browser = new TestBrowser()
const NACOS_TERMS = /group|cluster|subscri|ephemeral|persistent|分组|集群|订阅|临时实例|持久化/i
const WEB = 'services/DEFAULT_GROUP/web'

interface View {
  readonly route: string
  /** A text that shows that the page has loaded its data. */
  readonly shows: string | RegExp
  /** The button to press then. */
  readonly opens?: RegExp
}

const VIEWS = {
  services: { route: 'services', shows: 'web.nacos' },
  newService: { route: 'services', shows: 'web.nacos', opens: /^(?:Create service|创建服务)$/ },
  details: { route: WEB, shows: '10.0.0.1:80', opens: /^Details of 10.0.0.1|10.0.0.1:80 的详情$/ },
  newInstance: { route: WEB, shows: '10.0.0.1:80', opens: /^(?:Add instance|添加实例)$/ },
  checks: { route: `${WEB}/checks`, shows: /^(?:Edit check|编辑检查)$/ },
  callers: { route: `${WEB}/clients`, shows: /web\.nacos/ },
  host: { route: 'hosts/10.0.0.1', shows: /^web$/ },
  answer: { route: 'dns?name=web.nacos', shows: /namespace public|命名空间 public/ },
  noAnswer: { route: 'dns?name=absent.nacos', shows: /absent in public/ },
} satisfies Record<string, View>

/** Opens a view, and returns its visible text without the menu. */
async function read(page: Page, url: string, { route, shows, opens }: View): Promise<string> {
  await page.goto('about:blank')
  await page.goto(`${url}/#/${route}`)
  const main = page.getByRole('main')
  await main.getByText(shows).first().waitFor()
  if (opens !== undefined) {
    await page.getByRole('button', { name: opens }).click()
    await page.locator('dialog[open], .more dl').waitFor()
  }
  return (await main.or(page.getByRole('dialog')).allInnerTexts()).join('\n')
}

describe.skipIf(!HAS_CHROMIUM)('the terms of Nacos (skipped without Chromium)', () => {
  test('are on no page of a site that has only the defaults', async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('web', '10.0.0.1', 80)
    const readAll = async (page: Page): Promise<void> => {
      for (const view of Object.values<View>(VIEWS))
        expect(await read(page, server.url, view)).not.toMatch(NACOS_TERMS)
    }
    for (const locale of ['en-GB', 'zh-CN']) await browser.visit(server.url, readAll, { locale })
  })

  test('are shown once a site uses them', async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('web', '10.0.0.1', 80)
    await api.register('web', '10.0.0.1', 81, `&clusterName=HZ${EPHEMERAL}`)
    using client = new GrpcClient(server.grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    await client.request('SubscribeServiceRequest', subscribe('web'))
    await browser.visit(server.url, async (page) => {
      const open = (view: View): Promise<string> => read(page, server.url, view)
      // The first service of another group is created with the field that is folded away.
      await open(VIEWS.newService)
      const dialog = page.getByRole('dialog')
      await dialog.getByLabel('Service name').fill('cart')
      await dialog.getByText('More options').click()
      await dialog.getByLabel('Group').fill('shop')
      await button(dialog, 'Create').click()
      await page.locator('.trail').getByRole('link', { name: 'shop' }).waitFor()

      expect(await open(VIEWS.services)).toMatch(/All groups.*Subscribers/s)
      await open(VIEWS.newService)
      await dialog.getByLabel('Group').waitFor()
      const details = { ...VIEWS.details, opens: /^Details of 10.0.0.1:80$/ }
      expect(await open(details)).toMatch(/Cluster\s+DEFAULT\s+Type\s+Persistent/)
      await open(VIEWS.newInstance)
      await dialog.getByLabel('Cluster').waitFor()
      expect(await open(VIEWS.checks)).toContain('Add a check for one cluster')
      await open(VIEWS.callers)
      await page.getByRole('heading', { name: 'Nacos subscribers' }).waitFor()
      expect(await open(VIEWS.host)).toMatch(/Cluster\s+Type.*HZ\s+Ephemeral/s)
      const cart = { ...VIEWS.answer, route: 'dns?name=cart.shop.nacos' }
      expect(await open(cart)).toContain('cart in group shop, namespace public')
    })
  })
})

import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'
import { findOverflow } from './page-audit.ts'

const browser = new TestBrowser()
const PHONE = { viewport: { width: 390, height: 844 } }
const DESKTOP = { width: 1_280, height: 900 }
/** Interval at which the console reloads the current user, in ms. */
const POLL_MS = 10_000

test.skipIf(!HAS_CHROMIUM)(
  'weights can be edited on a phone and across a window resize (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    for (const ip of ['10.0.0.1', '10.0.0.2']) await api.register('orders', ip, 80)
    const url = `${server.url}/#/services/DEFAULT_GROUP/orders`
    await browser.visit(
      url,
      async (page) => {
        const row = page.getByRole('row', { name: '10.0.0.1:80' })
        const field = page.getByLabel('Weight of 10.0.0.1:80')
        await field.fill('3')
        await row.locator('.weighs', { hasText: '75%' }).waitFor()
        await page.setViewportSize(DESKTOP)
        await row.locator('.share', { hasText: '75%' }).waitFor()
        expect([await field.count(), await field.inputValue()]).toEqual([1, '3'])
        await page.setViewportSize(PHONE.viewport)
        await row.locator('.weighs', { hasText: '75%' }).waitFor()
        expect([await field.count(), await field.inputValue()]).toEqual([1, '3'])
        await page.getByRole('button', { name: 'Save weights' }).click()
        await page.getByText('Weights saved and applied to DNS.').waitFor()
        const text = await api.call('GET', '/nacos/v1/ns/instance/list?serviceName=orders')
        const { hosts } = JSON.parse(text) as { hosts: { ip: string; weight: number }[] }
        expect(hosts.find(({ ip }) => ip === '10.0.0.1')?.weight).toBe(3)
      },
      PHONE,
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'language and theme switch on a phone without an account (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await browser.visit(
      server.url,
      async (page) => {
        const menu = page.getByRole('button', { name: 'Language and theme' })
        await menu.click()
        await page.getByRole('button', { name: 'Toggle theme', exact: true }).click()
        await page.locator(':root[data-theme=dark]').waitFor()
        await menu.click()
        await page.getByRole('button', { name: '中文' }).click()
        await page.getByRole('link', { name: '概览' }).waitFor()
      },
      { ...PHONE, colorScheme: 'light' },
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a page whose first request fails goes live on recovery (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('orders', '10.0.0.1', 80)
    const url = `${server.url}/#/services`
    await browser.visit(url, async (page) => {
      await page.clock.install()
      await page.route('**/cairn/v1/**', (route) => route.abort())
      await page.reload()
      await page.getByText('Cannot reach the server.').first().waitFor()
      await page.unroute('**/cairn/v1/**')
      await page.clock.runFor(POLL_MS)
      await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
      await page.clock.runFor(1_000)
      await page.getByRole('link', { name: 'orders', exact: true }).waitFor()
      expect(await page.getByText('Cannot reach the server.').count()).toBe(0)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'the tables of instances fit a small phone and a laptop (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    for (const host of [1, 2, 3, 4])
      await api.register('orders', `127.0.10.${host}`, 28_010, `${EPHEMERAL}&weight=${host}`)
    await api.call('POST', '/cairn/v1/instance/drain?serviceName=orders&ip=127.0.10.1&port=28010')
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/orders`, async (page) => {
      await page.getByRole('button', { name: 'Return to service' }).waitFor()
      for (const width of [1_280, 1_366, 1_401, 1_440])
        expect(await findOverflow(page, width), `at ${width} px`).toEqual([])

      await page.goto(`${server.url}/#/dns?name=orders.nacos&type=A`)
      await page.getByText('Not in this answer').first().waitFor()
      expect(await findOverflow(page, 375)).toEqual([])
      const reason = page.getByText('but not selected').filter({ visible: true }).first()
      expect((await reason.boundingBox())?.width).toBeGreaterThan(120)
    })
  },
)

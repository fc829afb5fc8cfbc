import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()

async function jumpTo(page: Page, service: string): Promise<void> {
  await page.getByRole('combobox', { name: 'Search, or query DNS' }).fill(service)
  await page.getByRole('option', { name: service }).first().waitFor()
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: service, level: 1 }).waitFor()
}

test.skipIf(!HAS_CHROMIUM)(
  'selections and input do not carry over to other pages (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    const prod = 'customNamespaceId=prod&namespaceName=prod'
    await api.call('POST', `/nacos/v3/admin/core/namespace?${prod}`)
    for (const name of ['aaa', 'bbb']) await api.register(name, '127.0.0.2', 80)
    await api.register('aaa', '127.0.0.2', 80, '&namespaceId=prod')
    await browser.visit(`${server.url}/#/services`, async (page) => {
      const tick = page.getByRole('checkbox', { name: 'Select aaa' })
      await tick.check()
      await page.getByRole('region', { name: '1 service selected' }).waitFor()
      await page.getByRole('combobox', { name: 'Namespace' }).selectOption('prod')
      await page.getByRole('link', { name: 'bbb' }).waitFor({ state: 'detached' })
      await tick.waitFor()
      expect(await tick.isChecked()).toBe(false)

      await page.goto(`${server.url}/#/services/DEFAULT_GROUP/aaa`)
      const weight = page.getByLabel('Weight of 127.0.0.2:80')
      const save = page.getByRole('button', { name: 'Save weights' })
      await weight.fill('3')
      await save.waitFor()
      await jumpTo(page, 'bbb')
      await weight.waitFor()
      expect([await weight.inputValue(), await save.count()]).toEqual(['1', 0])

      await page.getByRole('button', { name: 'Edit', exact: true }).click()
      await page.getByRole('dialog').getByLabel('Key 1').fill('owner')
      await page.goBack()
      await page.getByRole('heading', { name: 'aaa', level: 1 }).waitFor()
      expect(await page.getByRole('dialog').count()).toBe(0)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'leaving a page cancels its dialogs and pending navigation (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('aaa', '127.0.0.2', 80)
    await new OtherUser(server.url).publish('a: 1\n')
    await new OtherUser(server.url).publish('a: 2\n')
    await browser.visit(`${server.url}/#/configs`, async (page) => {
      await page.goto(`${server.url}/#/services`)
      await page.getByRole('checkbox', { name: 'Select aaa' }).check()
      await page.getByRole('button', { name: 'Take offline' }).click()
      await page.getByRole('dialog').waitFor()
      await page.goBack()
      await page.getByRole('dialog').waitFor({ state: 'detached' })

      await page.goto(`${server.url}/#/configs/shop/orders.yaml/history`)
      const hasLeft = Promise.withResolvers<void>()
      await page.route('**/cairn/v1/config/version?*', async (route) => {
        await hasLeft.promise
        await route.continue()
      })
      await page.getByRole('button', { name: 'Roll back to version 1' }).click()
      await page.goto(`${server.url}/#/services`)
      await page.getByRole('link', { name: 'aaa' }).waitFor()
      hasLeft.resolve()
      await page.getByText('Version 1 loaded into your draft').waitFor()
      expect(page.url()).toBe(`${server.url}/#/services`)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'old data is hidden once access is denied (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('aaa', '127.0.0.2', 80)
    await browser.visit(`${server.url}/#/services`, async (page) => {
      await page.getByRole('link', { name: 'aaa' }).waitFor()
      await page.route('**/cairn/v1/services?*', async (route) => {
        await route.fulfill({ status: 403, json: { message: 'no' } })
      })
      await page.getByRole('searchbox').fill('a')
      await page.getByText('Permission denied.').waitFor()
      expect(await page.getByRole('link', { name: 'aaa' }).count()).toBe(0)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a page whose scripts fail to load explains why and recovers (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await browser.visit(`${server.url}/#/services`, async (page) => {
      await page.getByRole('heading', { name: 'Services' }).waitFor()
      const scripts = '**/assets/*.js*'
      await page.route(scripts, async (route) => await route.abort())
      await page.goto(`${server.url}/#/configs/shop/orders.yaml`)
      await page.getByText('Cannot reach the server.').waitFor()
      await page.unroute(scripts)
      await page.route(scripts, async (route) => await route.fulfill({ status: 404 }))
      await page.getByRole('button', { name: 'Retry' }).click()
      await page.getByText('Cairn was upgraded.').waitFor()
      await page.unroute(scripts)
      await page.getByRole('button', { name: 'Reload' }).click()
      await page.getByRole('heading', { name: 'orders.yaml' }).waitFor()
    })
  },
)

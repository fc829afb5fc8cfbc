import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { subscribe } from '../../adapters/grpc/requests.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()
/** Polling interval for data that no event reports, in ms. */
const POLL_MS = 10_000

/** Opens a page with a fake clock that the test can advance. */
async function open(page: Page, url: string): Promise<void> {
  await page.clock.install()
  await page.goto(url)
  await page.reload()
}

test.skipIf(!HAS_CHROMIUM)(
  'the overview shows problems in another namespace (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '127.0.0.1', 80)
    await api.register('billing', '127.0.0.2', 80, '&namespaceId=prod&ephemeral=false')
    await browser.visit(server.url, async (page) => {
      await open(page, server.url)
      await page.getByRole('heading', { name: 'Everything is healthy' }).waitFor()
      const billing = 'namespaceId=prod&serviceName=billing&ip=127.0.0.2&port=80&ephemeral=false'
      await api.call('PUT', `/nacos/v3/admin/ns/instance/partial?${billing}&healthy=false`)
      await page.clock.runFor(POLL_MS)
      await page.getByText('billing has no healthy instance').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a page shows when saving is impossible or Cairn was updated (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await browser.visit(server.url, async (page) => {
      let more: object = {}
      await page.route('**/cairn/v1/me', async (route) => {
        const answer = (await (await route.fetch()).json()) as object
        await route.fulfill({ json: { ...answer, ...more } })
      })
      await open(page, server.url)
      await page.getByRole('heading', { level: 1 }).waitFor()
      const cannotSave = page.getByText('Changes cannot be saved')
      const updated = page.getByText('Cairn was upgraded. Reload the page.')
      more = { canSave: false }
      await page.clock.runFor(POLL_MS)
      await cannotSave.waitFor()
      expect(await updated.count()).toBe(0)
      more = { version: '999.0.0' }
      await page.clock.runFor(POLL_MS)
      await cannotSave.waitFor({ state: 'detached' })
      await updated.waitFor()
      await page.getByRole('button', { name: 'Reload' }).press('Enter')
      await updated.waitFor({ state: 'detached' })
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a constantly changing service still shows its current clients (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '127.0.0.1', 80)
    const url = `${server.url}/#/services/DEFAULT_GROUP/orders/clients`
    await browser.visit(url, async (page) => {
      const firstList = page.waitForResponse(/\/service\/clients/)
      await open(page, url)
      await firstList
      using client = new GrpcClient(server.grpc)
      client.setUp({ abilityTable: {} })
      await client.next()
      await client.request('SubscribeServiceRequest', subscribe('orders'))
      let requests = 0
      page.on('request', (request) => {
        if (request.url().includes('/service/clients')) requests++
      })
      const instances = page.getByRole('link', { name: /^Instances/ })
      for (let count = 2; count <= 5; count++) {
        await api.register('orders', `127.0.0.${count}`, 80)
        await page.clock.runFor(POLL_MS / 2)
        await instances.getByText(String(count), { exact: true }).waitFor()
      }
      expect(requests).toBeGreaterThan(0)
      await page.getByRole('row', { name: '127.0.0.1' }).locator('time').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'the recent checks of an instance show which passed (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start({ flags: ['--health.checks=true'] })
    const instance = createServer()
    await new Promise<void>((resolve) => void instance.listen(0, '127.0.0.1', resolve))
    const { port } = instance.address() as AddressInfo
    await new NacosApi(server.url).register('db', '127.0.0.1', port, '&ephemeral=false')
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/db/checks`, async (page) => {
      const row = page.getByRole('row', { name: `127.0.0.1:${port}` })
      await row.getByText('passed').first().waitFor()
    })
    instance.close()
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'an empty service is deleted, and disabled shortcuts stay off (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.call('POST', '/nacos/v1/ns/service?serviceName=empty')
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/empty`, async (page) => {
      await page.getByRole('button', { name: 'Delete service' }).press('Enter')
      const confirmation = page.getByRole('dialog', { name: 'Delete empty?' })
      await confirmation.getByRole('button', { name: 'Delete', exact: true }).press('Enter')
      await page.getByText('Service empty deleted.').waitFor()
      const text = await api.call('GET', '/cairn/v1/services')
      expect(JSON.parse(text)).toMatchObject({ count: 0 })

      const keys = page.getByRole('dialog', { name: 'Keyboard shortcuts' })
      await page.keyboard.press('?')
      await keys.getByLabel('Enable shortcuts in this browser').uncheck()
      await keys.getByRole('button', { name: 'Close' }).press('Enter')
      await page.reload()
      await page.getByRole('heading', { level: 1 }).waitFor()
      await page.keyboard.press('?')
      expect(await keys.count()).toBe(0)
      await page.getByRole('button', { name: 'Keyboard shortcuts' }).press('Enter')
      await keys.getByLabel('Enable shortcuts in this browser').check()
      await keys.getByRole('button', { name: 'Close' }).press('Enter')
      await page.keyboard.press('?')
      await keys.waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'access control shows a user who was added elsewhere (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.call('POST', '/cairn/v1/users?username=first&password=')
    await browser.visit(`${server.url}/#/people`, async (page) => {
      await page.getByRole('link', { name: 'first', exact: true }).waitFor()
      await api.call('POST', '/cairn/v1/users?username=second&password=')
      await page.getByRole('link', { name: 'second', exact: true }).waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a page misses neither an early change nor a keystroke (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '127.0.0.1', 80, '&ephemeral=false')
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/orders`, async (page) => {
      const stream = Promise.withResolvers<void>()
      await page.route(/v1\/events/, (route) => stream.promise.then(() => route.continue()))
      await page.reload()
      await page.getByRole('row', { name: '127.0.0.1' }).waitFor()
      await api.register('orders', '127.0.0.2', 80, '&ephemeral=false')
      stream.resolve()
      await page.getByRole('row', { name: '127.0.0.2' }).waitFor()

      await page.goto(`${server.url}/#/services`)
      // Type one more character as soon as the filter has written its text to the URL.
      await page.evaluate(`history.replaceState = (...args) => {
        delete history.replaceState
        history.replaceState(...args)
        setTimeout(() => document.execCommand('insertText', false, 'd'))
      }; undefined`)
      await page.getByRole('searchbox', { name: 'Filter services' }).fill('or')
      await page.waitForURL(/search=ord$/)
    })
  },
)

import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'the service page shows past DNS answers (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.7', 80, '&ephemeral=false')
    await api.register('orders', '10.0.0.8', 80, '&ephemeral=false&enabled=false')
    const at = new Date().toISOString()
    const gone = 'serviceName=orders&ip=10.0.0.7&port=80&ephemeral=false'
    await api.call('DELETE', `/nacos/v1/ns/instance?${gone}`)
    const path = `${server.url}/#/services/DEFAULT_GROUP/orders/changes`
    await browser.visit(path, async (page) => {
      await page.getByText('10.0.0.7:80 deregistered').waitFor()
      await page.getByLabel('Show the DNS answer at this time').fill('2020-01-01T00:00')
      await page.getByText('The history does not go back that far.').waitFor()
      await page.getByRole('button', { name: 'Back to now' }).click()
      await page.getByText('10.0.0.7:80 deregistered').waitFor()
    })
    await browser.visit(`${path}?at=${at}`, async (page) => {
      await page.getByText('DNS returned 1 of 2 instances').waitFor()
      const rows = await page.getByRole('table').getByRole('row').allTextContents()
      expect(rows).toEqual([
        'InstanceReturnedReason',
        '10.0.0.7:80Yeshealthy',
        '10.0.0.8:80Nooffline',
      ])
      await page.getByRole('button', { name: '中文' }).click()
      await page.getByText('当时可解析实例 1/2').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'the history of a deleted service is linked from the changes (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.7', 80)
    const at = new Date().toISOString()
    await api.call('DELETE', '/nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=80')
    await api.call('DELETE', '/nacos/v1/ns/service?serviceName=orders')
    await browser.visit(`${server.url}/#/changes`, async (page) => {
      await page.getByRole('link', { name: 'orders' }).first().click()
      await page.getByText(/This service was removed at \d\d:\d\d\./).waitFor()
      await page.getByText('10.0.0.7:80 registered').waitFor()
      expect(await page.getByRole('alert').count()).toBe(0)
      await api.register('orders', '10.0.0.8', 80)
      await page.getByText('resolves to 1 of 1 instance').waitFor()
    })
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/none`, async (page) => {
      await page.getByText('Service not found.').waitFor()
    })
    await browser.visit(`${server.url}/#/changes?at=${at}`, async (page) => {
      const rows = page.getByRole('table').getByRole('row')
      await page.getByText('10.0.0.7:80 registered').waitFor()
      expect((await rows.allTextContents()).join()).not.toContain('deregistered')
      await page.getByLabel('Up to').fill('2020-01-01T00:00')
      await page.getByText('No changes recorded before this time.').waitFor()
    })
  },
)

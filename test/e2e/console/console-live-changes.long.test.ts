import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'lists all changes, filtered by subject and by author (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.1', 80)
    await api.call('POST', '/nacos/v1/cs/configs?dataId=app.yaml&group=G&content=a')
    await browser.visit(`${server.url}/#/changes`, async (page) => {
      const names = page.getByRole('table').getByRole('link')
      await names.first().waitFor()
      expect(new Set(await names.allTextContents())).toEqual(new Set(['app.yaml', 'orders']))
      await page.getByLabel('Service, config or record').fill('ORD')
      await page.getByRole('link', { name: 'app.yaml' }).waitFor({ state: 'detached' })
      expect(await names.first().textContent()).toBe('orders')
      // The filter copies its text from the URL after the next frame, which would undo the input.
      await page.evaluate('new Promise((done) => requestAnimationFrame(() => setTimeout(done)))')
      await page.getByLabel('Service, config or record').fill('')
      await page.getByRole('link', { name: 'app.yaml' }).waitFor()
      await page.getByRole('button', { name: 'Configs' }).press('Enter')
      await page.getByRole('link', { name: 'orders' }).waitFor({ state: 'detached' })
      expect(await names.allTextContents()).toEqual(['app.yaml'])
      await page.getByLabel('Changed by').fill('nobody')
      await page.getByText('No matching changes.').waitFor()
      expect(page.url()).toContain('#/changes?what=config&who=nobody')
    })
  },
)

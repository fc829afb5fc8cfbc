import type { Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser, publishFromReview, reviewAndPublish, write } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

const browser = new TestBrowser()
const PAGE = '#/configs/shop/orders.yaml'

describe.skipIf(!HAS_CHROMIUM)('configs in the console (skipped without Chromium)', () => {
  test('a stale publish does not overwrite a concurrent change', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\nb: 2\n')
    await browser.visit(`${server.url}/${PAGE}`, async (page) => {
      await write(page, 'a: 9\nb: 2\n')
      await page.getByRole('button', { name: 'Review 1 change' }).click()
      // Another user publishes while the draft is in flight.
      const publish = async (route: Route): Promise<void> => {
        await other.publish('a: 1\nb: 8\n')
        await route.continue()
      }
      await page.route('**/nacos/v3/admin/cs/config', publish, { times: 1 })
      await page.getByRole('button', { name: 'Publish' }).click()
      await page.getByText('Their changes were merged into your draft').waitFor()
      expect(await other.read()).toBe('a: 1\nb: 8\n')
      await publishFromReview(page, 3)
      expect(await other.read()).toBe('a: 9\nb: 8\n')
    })
  })

  test('markup in contents, names and reasons stays text', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    const evil = '<img src=x onerror=document.title="broken">'
    const more = { srcUser: evil, changeMessage: evil, desc: evil, appName: evil }
    await other.publish(`a: '${evil}'\n`, more)
    await other.publish(`b: '${evil}'\n`, more)
    const routes = [
      '#/configs',
      `#/configs?text=${encodeURIComponent(evil)}`,
      PAGE,
      `${PAGE}/review`,
      `${PAGE}/history`,
      `${PAGE}/history?from=1&to=2`,
      `${PAGE}/about`,
      `#/configs/${encodeURIComponent(evil)}/${encodeURIComponent(evil)}`,
    ]
    await browser.visit(`${server.url}/${PAGE}`, async (page) => {
      await write(page, `c: '${evil}'\n`)
      for (const path of routes) {
        await page.goto(`${server.url}/${path}`)
        await page.locator('main').getByText(evil).filter({ visible: true }).first().waitFor()
        expect(await page.locator('img').count()).toBe(0)
        expect(await page.title()).not.toBe('broken')
      }
    })
  })

  test('a beta release reaches only some clients until it is published to all', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\n')
    await browser.visit(`${server.url}/${PAGE}`, async (page) => {
      await write(page, 'a: 2\n')
      await page.getByRole('button', { name: 'Review 1 change' }).click()
      await page.getByRole('button', { name: 'Gray release…' }).click()
      await page.getByLabel('Client IP addresses').fill('10.0.0.7')
      await page.getByRole('button', { name: 'Start gray release' }).click()
      await page.getByText('Version 2 is in beta on 10.0.0.7.').waitFor()
      expect(await other.read()).toBe('a: 1\n')
      await page.getByRole('button', { name: 'Publish to all' }).click()
      await page.getByRole('dialog').getByRole('button', { name: 'Publish to all' }).click()
      await page.getByText('Version 3 published').waitFor()
      expect(await other.read()).toBe('a: 2\n')
      await page.getByText('Version 2 is in beta on 10.0.0.7.').waitFor({ state: 'detached' })
    })
  })

  test('a deleted config can be restored, and its version numbers continue', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\n')
    await browser.visit(`${server.url}/#/configs`, async (page) => {
      await page.getByRole('button', { name: 'More actions for orders.yaml' }).click()
      await page.getByRole('button', { name: 'Delete', exact: true }).click()
      await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
      await page.getByText('orders.yaml deleted').waitFor()
      expect(await other.read()).toBeUndefined()
      await page.goto(`${server.url}/${PAGE}/history`)
      await page.getByRole('button', { name: 'Roll back to version 1' }).click()
      await publishFromReview(page, 3)
      expect(await other.read()).toBe('a: 1\n')
    })
  })

  test('Enter leaves no trailing whitespace', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('{}', { type: 'json' })
    await browser.visit(`${server.url}/${PAGE}`, async (page) => {
      await write(page, '{')
      for (const line of ['"a": 1, ', '"b": 2', '']) {
        await page.keyboard.press('Enter')
        await page.keyboard.type(line)
      }
      // The editor indents the last line, ready for more input.
      expect(await page.locator('.cm-line').last().textContent()).toBe('  ')
      await page.getByRole('button', { name: /^Review \d/ }).click()
      await page.getByRole('button', { name: 'Publish', exact: true }).click()
      await page.getByRole('button', { name: 'Publish anyway' }).click()
      await page.getByText('Version 2 published').waitFor()
      expect(await other.read()).toBe('{\n  "a": 1,\n  "b": 2\n')
    })
  })

  test('a differing config can be copied to either namespace', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    const api = new NacosApi(server.url)
    const prod = 'customNamespaceId=prod&namespaceName=prod'
    await api.call('POST', `/nacos/v3/admin/core/namespace?${prod}`)
    await other.publish('a: 1\n')
    await browser.visit(`${server.url}/#/configs/compare`, async (page) => {
      await page.getByRole('link', { name: 'Clone to prod…' }).click()
      const missing = page.getByRole('row', { name: 'missing' }).getByRole('checkbox')
      await page.getByRole('link', { name: 'Clone to public…' }).waitFor()
      expect(await missing.isChecked()).toBe(false)
      await missing.check()
      await page.getByRole('button', { name: 'Clone 1 config to prod' }).click()
      await page.getByText('Cloned 1 config').waitFor()
      await other.publish('a: 2\n')
      await page.goto(`${server.url}/#/configs/compare?from=prod&config=shop/orders.yaml`)
      // Remove the first clone's toast, which has the same text and its own Undo.
      await page.reload()
      await page.getByRole('button', { name: 'Clone to public' }).waitFor()
      await page.getByRole('button', { name: 'Clone to prod' }).click()
      await eventually(async () => {
        expect(await other.read({ namespaceId: 'prod' })).toBe('a: 2\n')
      })
      await page.getByRole('button', { name: 'Undo' }).click()
      await eventually(async () => {
        expect(await other.read({ namespaceId: 'prod' })).toBe('a: 1\n')
      })
    })
  })

  test('line endings are preserved', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\r\nb: 2\r\n')
    await browser.visit(`${server.url}/${PAGE}`, async (page) => {
      await page.locator('.cm-content').click()
      await page.keyboard.press('Control+Home')
      await page.keyboard.type('c: 3')
      await page.keyboard.press('Enter')
      await reviewAndPublish(page, 2)
      expect(await other.read()).toBe('c: 3\r\na: 1\r\nb: 2\r\n')
    })
  })
})

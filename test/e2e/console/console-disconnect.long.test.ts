import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { freePort } from '../../support/free-port.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()
const ORDERS = '#/services/DEFAULT_GROUP/orders'

async function startWith(ip: string, port: number): Promise<TestServer> {
  const server = await TestServer.start({ flags: [`--http.port=${port}`] })
  await new NacosApi(server.url).register('orders', ip, 80)
  return server
}

/** Records the path of each request that the page sends, without the query string. */
function recordRequests(page: Page): string[] {
  const paths: string[] = []
  page.on('request', (request) => paths.push(new URL(request.url()).pathname))
  return paths
}

test.skipIf(!HAS_CHROMIUM)(
  'a page shows a server outage and refreshes when it ends (skipped without Chromium)',
  async () => {
    const port = await freePort()
    await using before = await startWith('10.0.0.1', port)
    await browser.visit(`${before.url}/${ORDERS}`, async (page) => {
      const old = page.getByRole('row', { name: '10.0.0.1:80' })
      await old.waitFor()
      await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
      // The page reads its data again once the stream is open, and the menu's counts last.
      await page.waitForResponse('**/cairn/v1/me')
      const paths = recordRequests(page)
      await before.stop()
      await page.getByText(/^Disconnected since \d\d:\d\d:\d\d\. Reconnecting…$/).waitFor()
      // Loaded data stays visible and is marked as stale.
      await page.locator('main.old').waitFor()
      expect(await old.count()).toBe(1)
      expect(await page.getByRole('alert').count()).toBe(0)
      expect(new Set(paths)).toEqual(new Set(['/cairn/v1/events']))
      paths.splice(0)
      await using _ = await startWith('10.0.0.2', port)
      await page.getByRole('row', { name: '10.0.0.2:80' }).waitFor()
      await old.waitFor({ state: 'detached' })
      await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
      expect(await page.locator('main.old').count()).toBe(0)
      // One request on reconnect, and one for the new instance.
      const times = paths.filter((path) => path === '/cairn/v1/service').length
      expect(times).toBeLessThanOrEqual(2)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a page detects an unresponsive server on an open connection (skipped without Chromium)',
  async () => {
    await using server = await startWith('10.0.0.1', 0)
    await browser.visit(`${server.url}/${ORDERS}`, async (page) => {
      await page.clock.install()
      // The fake clock resets `performance.now()`, and does not control the timers set before it.
      await page.reload()
      await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
      server.signal('SIGSTOP')
      await page.clock.runFor(50_000)
      await page.getByText('Disconnected since').waitFor()
      server.signal('SIGCONT')
      await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
    })
  },
)

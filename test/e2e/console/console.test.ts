import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

const INSTANCE = '/nacos/v3/admin/ns/instance/partial'
const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'the console explains a problem and shows when a drain is done (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start({ flags: ['--dns.ttl=1s'] })
    using dns = new DnsClient(server.dns)
    const api = new NacosApi(server.url)
    await api.register('billing', '10.0.0.1', 80)
    for (const ip of ['10.0.0.1', '10.0.0.2', '10.0.0.3']) await api.register('orders', ip, 80)
    const unhealthy = 'serviceName=orders&ip=10.0.0.3&port=80&ephemeral=false&healthy=false'
    await api.call('PUT', `${INSTANCE}?${unhealthy}`)
    await browser.visit(`${server.url}/#/services`, async (page) => {
      await page
        .getByRole('row', { name: 'orders' })
        .getByText('1 unhealthy', { exact: true })
        .waitFor()
      // Degraded services are listed first.
      expect(await page.locator('.name').allTextContents()).toEqual(['orders', 'billing'])
      await page.getByRole('link', { name: 'orders' }).click()
      await page.getByText('Marked unhealthy by its client or an operator').waitFor()
      const row = page.getByRole('row', { name: '10.0.0.1:80' })
      await row.getByRole('button', { name: 'Drain' }).click()
      await page.getByText('Safe to stop. DNS caches expired at').waitFor()
      expect(await dns.addresses('_all.orders.nacos')).toEqual(['10.0.0.2'])
      await page.getByRole('button', { name: 'Return to service' }).click()
      await eventually(async () => {
        expect(await dns.addresses('_all.orders.nacos')).toHaveLength(2)
      })
      await page.getByText('Proxy', { exact: true }).click()
      await page.getByText('server orders.nacos service=http resolve;').waitFor()
      await page.getByText('nginx < 1.27.3').click()
      await page.getByText(/a full share[^]*proxy_set_header Host \$host;/).waitFor()
    })
  },
)

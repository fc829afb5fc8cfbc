import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { queryOverTcp, DnsClient } from '../../support/dns-client.ts'
import { IS_LONG, sampleOf } from '../../support/long.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()

interface Answer {
  readonly seconds: number
  readonly names: readonly { name: string; perSecond: number; service: object | null }[]
}

/** Queries `orders` six times, an unknown name three times, and `cart` once. */
async function sendQueries(server: TestServer): Promise<void> {
  const api = new NacosApi(server.url)
  await api.register('orders', '10.0.0.1', 80)
  await api.register('cart', '10.0.0.2', 80, '&groupName=shop')
  using dns = new DnsClient(server.dns)
  for (let i = 0; i < 5; i++) await dns.addresses('Orders.nacos')
  for (let i = 0; i < 3; i++) await dns.addresses('www.example')
  await queryOverTcp(server.dns, 'orders.nacos', 'A')
  await queryOverTcp(server.dns, 'cart.shop.nacos', 'A')
}

test.each(sampleOf(['auto', 'dgram'], 1))(
  'DNS reports its most queried names (engine: %s)',
  async (engine) => {
    await using server = await TestServer.start({ flags: [`--dns.engine=${engine}`] })
    await sendQueries(server)
    const answer = await sendRequest(`${server.url}/cairn/v1/dns/busiest`)
    const { names, seconds } = (await answer.json()) as Answer
    expect(names.map(({ name, service }) => [name, service])).toEqual([
      ['orders.nacos', { namespace: 'public', group: 'DEFAULT_GROUP', name: 'orders' }],
      ['www.example', null],
      ['cart.shop.nacos', { namespace: 'public', group: 'shop', name: 'cart' }],
    ])
    // Rates have three digits, and the seconds are an integer.
    const [first = 0, second = 0, third = 0] = names.map(({ perSecond }) => perSecond)
    expect(Math.round(first / third)).toBe(6)
    expect(Math.round(second / third)).toBe(3)
    expect(seconds).toBeGreaterThan(0)
  },
)

test.runIf(IS_LONG && HAS_CHROMIUM)(
  'the overview links the top names to their services (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await sendQueries(server)
    await browser.visit(server.url, async (page) => {
      const most = page.getByRole('table', { name: 'Top queries' })
      await most.waitFor()
      expect(await most.getByRole('link').allInnerTexts()).toEqual([
        'orders.nacos',
        'www.example',
        'cart.shop.nacos',
      ])
      await most.getByRole('link', { name: 'cart.shop.nacos' }).press('Enter')
      await page.getByRole('heading', { level: 1, name: 'cart' }).waitFor()
    })
  },
)

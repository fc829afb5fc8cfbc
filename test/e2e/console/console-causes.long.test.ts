import type { Locator, Page, Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import type { RulesResponse } from '../../../src/api/rules.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { auditLanguages } from './page-audit.ts'

const browser = new TestBrowser()

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

const textOf = (page: Page): Promise<string> => page.locator('main').innerText()

describe.skipIf(!HAS_CHROMIUM)('what the pages explain (skipped without Chromium)', () => {
  const server = sharedServer(() => TestServer.start())
  const api = (): NacosApi => new NacosApi(server().url)
  const pageOf = (path: string): string => `${server().url}/#/services/DEFAULT_GROUP/${path}`
  const call = (request: string, form: Readonly<Record<string, string>>): Promise<string> => {
    const [method = '', path = ''] = request.split(' ')
    return api().call(method, `${path}?${new URLSearchParams(form).toString()}`)
  }
  const define = (serviceName: string, definition: object): Promise<string> =>
    call('PUT /cairn/v1/service/definition', {
      serviceName,
      definition: JSON.stringify({ check: { type: 'none' }, ...definition }),
    })
  const drain = (serviceName: string, ip: string, port: string): Promise<string> =>
    call('POST /cairn/v1/instance/drain', { serviceName, ip, port })
  const markUnhealthy = (serviceName: string, ip: string): Promise<string> =>
    call('PUT /nacos/v1/ns/health/instance', { serviceName, ip, port: '80', healthy: 'false' })

  test('the protect threshold is named as the reason why DNS returns a dead instance', async () => {
    await define('guarded', { instances: ['127.0.1.1:80', '127.0.1.2:80'], protect_threshold: 0.5 })
    await markUnhealthy('guarded', '127.0.1.1')
    await browser.visit(pageOf('guarded'), async (page) => {
      await page.getByText('The protect threshold of 0.5 is reached.').waitFor()
      expect(await textOf(page)).not.toContain('No instance is healthy')
      await markUnhealthy('guarded', '127.0.1.2')
      await page.getByText('No instance is healthy.').waitFor()
    })
  })

  test('the dialog of a deletion says which callers it leaves out, and since when it counts', async () => {
    await define('popular', { instances: ['127.0.2.1:80'] })
    for (let i = 0; i < 12; i++) await api().register(`caller-${i}`, '127.0.2.9', 80)
    using dns = new DnsClient(server().dns, '127.0.0.1', '127.0.2.9')
    await dns.addresses('popular.nacos')
    await browser.visit(pageOf('popular'), async (page) => {
      await button(page, 'Delete service').click()
      const warning = await page.getByRole('dialog').getByText('is in use').innerText()
      expect(warning).toMatch(/Clients since .*\d\d:\d\d: 1\. .* and at least 2 more\./)
      await page.getByRole('link', { name: 'Show all callers' }).press('Enter')
      await page.getByText('and others').waitFor()
    })
  })

  test('a drained instance is not safe to stop while A answers have its address', async () => {
    await define('twins', { instances: ['127.0.3.1:80', '127.0.3.1:81', '127.0.3.2:80'] })
    await drain('twins', '127.0.3.1', '80')
    await browser.visit(pageOf('twins'), async (page) => {
      await page.getByText('DNS caches have expired. A and AAAA answers still have this').waitFor()
      expect(await textOf(page)).not.toContain('Safe to stop')
      await drain('twins', '127.0.3.1', '81')
      await page.getByText('Safe to stop.').nth(1).waitFor()
    })
  })

  test('a promoted canary is told the next step, and is not said to serve once it is dead', async () => {
    const instances = ['127.0.4.1:80', { address: '127.0.4.2:80', metadata: { v: '2' } }]
    await define('shop', { instances, split: { 'v=2': 100 } })
    await browser.visit(pageOf('shop'), async (page) => {
      await page.getByText('v=2 receives all lookups.').waitFor()
      await button(page, 'Remove split').click()
      const advice = await page.getByRole('dialog').getByRole('alert').innerText()
      expect(advice).toContain('drain or remove the instances that have 0%')
      expect(advice).not.toContain('promote')
      await page.keyboard.press('Escape')
      await markUnhealthy('shop', '127.0.4.2')
      await page
        .getByText('v=2 is meant to receive 100% of the lookups. It receives none')
        .waitFor()
      expect(await textOf(page)).not.toMatch(/v=2 receives all|Drain or remove/)
    })
  })

  test('a drained host, its service and a new instance on it are described alike', async () => {
    await define('lone', { instances: ['127.0.5.1:80'] })
    await call('POST /cairn/v1/hosts/drain', { ip: '127.0.5.1', keep: 'true', acceptAll: 'true' })
    await browser.visit(`${server().url}/#/hosts/127.0.5.1`, async (page) => {
      await page.getByText(/^Out of service while this host is drained.*: lone\.$/).waitFor()
      await page.getByText('New instances are drained until the host returns.').waitFor()
      expect(await textOf(page)).not.toContain('may write')

      await page.goto(`${server().url}/#/services`)
      await page.getByText(/^Out of service ?1$/).click()
      await page.getByRole('link', { name: 'lone', exact: true }).click()
      await button(page, 'Add instance').click()
      await page.getByLabel('IP address or host name').fill('127.0.5.1')
      await page.getByLabel('Port', { exact: true }).fill('81')
      await page.keyboard.press('Enter')
      await page.getByText('127.0.5.1:81 added. It is drained').waitFor()
      const { rules }: RulesResponse = JSON.parse(
        await call('GET /cairn/v1/rules', { ip: '127.0.5.1' }),
      )
      const since = page.getByRole('row', { name: '127.0.5.1:81' }).locator('time')
      expect(await since.getAttribute('datetime')).toBe(rules[0]?.at)
      expect(await textOf(page)).not.toMatch(/host-drain=|instance-drain=/)
    })
  })

  test('a host whose instances are all drained can be drained, and says when it returns', async () => {
    await define('single', { instances: ['127.0.8.1:80', '127.0.8.2:80'] })
    await drain('single', '127.0.8.1', '80')
    await browser.visit(`${server().url}/#/hosts/127.0.8.1`, async (page) => {
      await button(page, 'Drain host').click()
      await button(page.getByRole('dialog'), 'Drain host').click()
      await button(page, 'Return to service').waitFor()
      await button(page, 'Drain host').first().waitFor({ state: 'detached' })
      await button(page.getByRole('row', { name: 'whole host' }), 'End').press('Enter')
      await page.getByRole('dialog').getByText('The host returns to traffic').waitFor()
    })
  })

  test('a deletion that hangs has no result yet, and an unknown outcome once it is dropped', async () => {
    await define('stuck', { instances: ['127.0.9.1:80'] })
    await browser.visit(pageOf('stuck'), async (page) => {
      const note = page.getByText('The change has been sent, and has no result yet.')
      await button(page, 'Delete service').click()
      const confirm = page.getByRole('dialog').getByRole('button', { name: /^Delete/ })
      await confirm.waitFor()
      const held = Promise.withResolvers<Route>()
      await page.route('**/cairn/v1/service?*', (route) =>
        route.request().method() === 'DELETE' ? held.resolve(route) : route.fallback(),
      )
      await confirm.click()
      await note.waitFor()
      expect(await page.getByRole('dialog').count()).toBe(0)
      await (await held.promise).abort()
      await page.getByText('The outcome is unknown').waitFor()
      expect(await note.count()).toBe(0)
    })
  })

  test('unsaved weights outlast a visit to another tab, and underscores are explained', async () => {
    await define('user_service', { instances: ['127.0.6.1:80', '127.0.6.2:80'] })
    using dns = new DnsClient(server().dns)
    expect(await dns.addresses('user_service.nacos')).not.toEqual([])
    await browser.visit(pageOf('user_service'), async (page) => {
      const weight = page.getByLabel('Weight of 127.0.6.1:80').first()
      await page.getByText('(or user_service.nacos)').waitFor()
      await weight.fill('7')
      await page.getByRole('link', { name: /^DNS names/ }).click()
      await page.getByText('user_service.nacos resolves too.').waitFor()
      await page.getByText('weights that you have not saved').waitFor()
      await page.getByRole('link', { name: /^Instances/ }).click()
      expect(await weight.inputValue()).toBe('7')
      await button(page, 'Save weights').click()
      await button(page, 'Undo').waitFor()
      expect(await call('GET /cairn/v1/service', { serviceName: 'user_service' })).toContain(
        '"weight":7',
      )
    })
  })

  test('a service shows its spare, its minimum and its grace, in both languages', async () => {
    const instances = ['10.0.7.1:80', '10.0.7.2:80', '10.0.7.3:80']
    await define('orders', { instances, min_healthy: 2, grace: '10m' })
    using dns = new DnsClient(server().dns)
    await dns.addresses('orders.nacos')
    await call('POST /cairn/v1/hosts/drain', { ip: '10.0.7.1', keep: 'true' })
    await browser.visit(pageOf('orders'), async (page) => {
      await page.getByText('The wait includes the grace').waitFor()
      expect(await textOf(page)).toMatch(/Minimum of healthy instances\s+2\s+Grace\s+600 s/)
      expect(await textOf(page)).toContain('after an A or AAAA lookup within that time')
      const history = page.getByText('Only since this server started.').getByRole('link')
      expect(await history.getAttribute('href')).toContain('/orders/changes')
      expect(await auditLanguages(page, 'grace')).toEqual([])

      await page.locator('.top-end > button[lang="zh-CN"]').click()
      await page.getByText('等待时间包含宽限期').waitFor()
      expect(await textOf(page)).toMatch(/健康实例下限\s+2\s+宽限期\s+600 秒/)
      await button(page.getByRole('row', { name: '10.0.7.2:80' }), '摘流').click()
      await page.getByText('orders.nacos 要求至少 2 个健康实例').waitFor()
      await page.goto(`${server().url}/#/dns?name=orders.nacos&type=A&client=10.0.0.21`)
      await page.getByText('第二个地址是备用地址').waitFor()
      await page.locator('.top-end > button[lang="en"]').dispatchEvent('click')
      await page.getByText('The second address is a spare. Most programs try it').waitFor()
      expect(await textOf(page)).toContain('some programs keep an address')
    })
  })
})

/** What the pages of services and hosts say while instances fail, drain and return. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Locator, Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { ServiceResponse } from '../../../src/api/services.ts'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { subscribe } from '../../adapters/grpc/requests.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { auditPage } from './page-audit.ts'

const browser = new TestBrowser()
const QUICK_CHECK = { type: 'http', interval: '1s', timeout: '500ms', rise: 1, fall: 1 }
const PHONE = { width: 390, height: 844 }

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

describe.skipIf(!HAS_CHROMIUM)('failures in the console (skipped without Chromium)', () => {
  const server = sharedServer(() =>
    TestServer.start({ flags: ['--health.checks=true', '--dns.ttl=1s'] }),
  )
  const api = (): NacosApi => new NacosApi(server().url)
  const pageOf = (path: string): string => `${server().url}/#/services/DEFAULT_GROUP/${path}`
  const serviceOf = async (name: string): Promise<ServiceResponse> =>
    JSON.parse(await api().call('GET', `/cairn/v1/service?serviceName=${name}`))

  /** The HTTP status of each host that does not respond with 200. */
  const statuses = new Map<string, number | 'hangs'>()
  const webs = new Map<string, ReturnType<typeof createServer>>()
  const addressOf = (ip: string): string =>
    `${ip}:${(webs.get(ip)?.address() as AddressInfo | undefined)?.port}`

  beforeAll(async () => {
    for (let last = 1; last <= 6; last++) {
      const ip = `127.0.7.${last}`
      const web = createServer((_, response) => {
        const status = statuses.get(ip) ?? 200
        if (status !== 'hangs') response.writeHead(status, { connection: 'close' }).end()
      })
      await once(web.listen(0, ip), 'listening')
      webs.set(ip, web)
    }
  })
  afterAll(() => {
    for (const web of webs.values()) web.close().closeAllConnections()
  })

  async function create(name: string, addresses: readonly string[], check: object): Promise<void> {
    const params = { serviceName: name, addresses: addresses.join(), check: JSON.stringify(check) }
    const query = new URLSearchParams(params).toString()
    await api().call('PUT', `/cairn/v1/service/policy?create=true&${query}`)
  }

  /** Creates a service on the web servers of some hosts, and waits until all are healthy. */
  async function createChecked(name: string, ...ips: readonly string[]): Promise<void> {
    await create(name, ips.map(addressOf), QUICK_CHECK)
    await eventually(async () => expect(await serviceOf(name)).toMatchObject({ well: ips.length }))
  }

  /** Creates a service whose instances have no check, and so stay healthy. */
  async function createUnchecked(name: string, ...ips: readonly string[]): Promise<void> {
    await create(name, [], { type: 'none' })
    for (const ip of ips) await api().register(name, ip, 80)
  }

  test('the overview names each failed instance with its cause, which stays current', async () => {
    const [first, second] = ['127.0.7.1', '127.0.7.2']
    await createChecked('web', first, second, '127.0.7.3')
    await createChecked('mail', first)
    await browser.visit(`${server().url}/#/overview`, async (page) => {
      await page.getByRole('heading', { name: 'Everything is healthy' }).waitFor()
      statuses.set(first, 'hangs').set(second, 500)
      const rows = page.locator('.todo li')
      const row = rows.filter({ hasText: 'web has 2 of 3 instances unhealthy' })
      await row.getByText(`${addressOf(first)}: no response within 500 ms`).waitFor()
      await row.getByText(`${addressOf(second)}: HTTP 500`).waitFor()
      await page.locator('.feed').getByText('HTTP 500').waitFor()
      const host = rows.filter({ hasText: `Host ${first} has no healthy instance left` })
      await host.getByText(`mail ${addressOf(first)}: no response within 500 ms`).waitFor()
      expect(await host.innerText()).not.toContain('cairn history')
      expect(await auditPage(page, 'overview with failures')).toEqual([])

      await page.goto(pageOf('web'))
      await page.getByText(/^Health check failing since .*: no response within 500 ms/).waitFor()
      statuses.set(first, 503)
      await page.getByText(/^Health check failing since .*: HTTP 503/).waitFor()
    })
  })

  test('a new service that fails its check is called neither waiting nor stopped', async () => {
    statuses.set('127.0.7.4', 404)
    await create('typo', [addressOf('127.0.7.4')], QUICK_CHECK)
    await browser.visit(`${server().url}/#/overview`, async (page) => {
      const row = page.locator('.todo li', { hasText: 'typo fails its first health checks' })
      await row.getByText(`${addressOf('127.0.7.4')}: HTTP 404`).waitFor()
      await page.goto(pageOf('typo'))
      await page.getByText('No instance has passed its first check: clients get no').waitFor()

      // A service gets this status only after a minute, so the response is altered.
      await page.route('**/cairn/v1/services?*', async (route) => {
        const text = await (await route.fetch()).text()
        const json = text.replace(
          '"stopped","reasons":["starting"]',
          '"down","reasons":["never_healthy"]',
        )
        await route.fulfill({ json: JSON.parse(json) })
      })
      await page.setViewportSize(PHONE)
      await page.goto(`${server().url}/#/services?search=typo`)
      const label = page.locator('.health').getByText('No instance has passed its first check')
      const { x, width } = (await label.boundingBox()) ?? expect.fail('no label')
      expect(x + width).toBeLessThan(PHONE.width)
    })
  })

  test.for(['routing', 'names'])('the %s tab follows a drain that ends by time', async (tab) => {
    await createUnchecked(tab, '127.0.8.1', '127.0.8.2')
    await api().call('PUT', `/cairn/v1/service/policy?serviceName=${tab}&metadata=dns.ttl=3`)
    await browser.visit(pageOf(`${tab}/${tab}`), async (page) => {
      await page.getByText('resolves to 2 of 2 instances').waitFor()
      const instance = `serviceName=${tab}&ip=127.0.8.1&port=80`
      await api().call('POST', `/cairn/v1/instance/drain?${instance}&nacos=false`)
      await page.getByText('resolves to 1 of 2 instances').waitFor()
      const remaining = page.getByRole('row', { name: '127.0.8.2:80' })
      if (tab === 'routing') await remaining.getByText('100%').waitFor()
      const answers = page.locator('.lines', { hasText: /127.0.8.1/ })
      await eventually(async () => expect(await answers.count()).toBe(0))
    })
  })

  test('a refused creation leaves nothing, and its errors name the fields', async () => {
    await browser.visit(`${server().url}/#/services`, async (page) => {
      const form = page.locator('dialog[data-name]')
      const expectRefusal = async (text: string): Promise<void> => {
        await form.getByLabel('Service name').press('Enter')
        await form.getByRole('alert').getByText(text).waitFor()
      }
      await button(page, 'Create service').click()
      await form.getByLabel('Service name').fill('my stock')
      await expectRefusal('A service name has up to 512 characters. It cannot contain spaces')
      await form.getByLabel('Service name').fill('stock')
      await form.getByLabel('Addresses').fill('127.0.8.3:1, 127.0.8.300:1')
      await expectRefusal('Enter an IP address or a host name')
      await form.getByLabel('Addresses').fill('127.0.8.3:1')
      await form.getByLabel('Check type').selectOption('http')
      await form.getByLabel('Expected statuses').fill('200 OK')
      await expectRefusal('Expected statuses: enter up to 16 status codes')
      await expect(serviceOf('stock')).rejects.toThrow('404')

      const writes: string[] = []
      page.on('request', (request) => request.method() === 'PUT' && writes.push(request.url()))
      await form.getByLabel('Expected statuses').fill('200')
      await button(form, 'Create').click()
      await page.getByRole('row', { name: '127.0.8.3:1' }).waitFor()
      expect(writes).toHaveLength(1)

      await page.goto(`${server().url}/#/services`)
      await button(page, 'Create service').click()
      await form.getByLabel('Service name').fill('Stock')
      await form.getByLabel('Service name').press('Enter')
      const question = page.getByRole('dialog', { name: 'stock already exists' })
      await question
        .getByText('only one of the two services can have the name stock.nacos')
        .waitFor()
      await button(question, 'Cancel').press('Enter')
      await expect(serviceOf('Stock')).rejects.toThrow('404')
    })
  })

  test('weights are previewed as DNS would use them, and an invalid one blocks the save', async () => {
    await createUnchecked('weighed', '127.0.8.5')
    await api().register('weighed', '127.0.8.4', 80, '&weight=0')
    await browser.visit(pageOf('weighed'), async (page) => {
      const shareOf = (ip: string): Locator => page.getByRole('row', { name: ip }).locator('.share')
      await page.getByLabel('Weight of 127.0.8.4:80').fill('3')
      await shareOf('127.0.8.4').getByText('75%').waitFor()
      await shareOf('127.0.8.5').getByText('25%').waitFor()

      const other = page.getByLabel('Weight of 127.0.8.5:80')
      await other.fill('2,5')
      await button(page, 'Save weights').click({ force: true })
      await page.getByLabel('Weight of 127.0.8.4:80').press('Enter')
      await page.getByText('Correct the marked weight before you save.').waitFor()
      expect(await other.inputValue()).toBe('2,5')
      await other.fill('2.5')
      await shareOf('127.0.8.5').getByText('45.5%').waitFor()
      expect(await serviceOf('weighed')).toMatchObject({
        instances: [{ weight: 0 }, { weight: 1 }],
      })
      await button(page, 'Save weights').click()
      await page.getByText('edited by 127.0.0.1').nth(1).waitFor()
      const saved = [{ weight: 3 }, { weight: 2.5 }]
      expect(await serviceOf('weighed')).toMatchObject({ instances: saved })
    })
  })

  test('a drained host shows the outage that it causes, and the health of its instances', async () => {
    const host = '127.0.7.5'
    await createChecked('cart', host)
    await createChecked('pay', host, '127.0.7.6')
    await browser.visit(`${server().url}/#/hosts/${host}`, async (page) => {
      await button(page, 'Drain host').click()
      await page.getByText('cart.nacos would have no healthy instance.').waitFor()
      await button(page.getByRole('dialog'), 'Drain host').press('Enter')
      await page.getByText('because no other instance can answer: cart.').waitFor()
      await page.getByText('All instances are out of traffic.').waitFor()
      expect(await page.locator('.note.good').count()).toBe(0)
      statuses.set(host, 503)
      await page.getByRole('row', { name: /pay.*drained.*Unhealthy: HTTP 503/i }).waitFor()
      await page.getByRole('row', { name: /cart.*drained.*Unhealthy: HTTP 503/i }).waitFor()
      expect(await auditPage(page, 'host with failures')).toEqual([])
      const failedAt = (await serviceOf('pay')).instances[0]?.since

      await page.goto(`${server().url}/#/services?search=pay`)
      await page.getByText(/^Draining\s*1$/).waitFor()
      await page.getByText(/^Offline\s*0$/).waitFor()
      await page.goto(pageOf('pay'))
      await page.getByText('Unhealthy: HTTP 503').waitFor()
      expect(await page.getByText(/(?:overridden|edited) by/).count()).toBe(0)
      await button(page, `More actions for ${addressOf(host)}`).click()
      await button(page, 'Edit metadata').first().press('Enter')
      expect(await page.getByLabel('Key 1').inputValue()).toBe('')
      await page.getByLabel('Key 1').fill('zone')
      await page.getByLabel('Key 1').press('Enter')
      await page.getByText('edited by 127.0.0.1').waitFor()

      await page.goto(`${server().url}/#/hosts/${host}`)
      await button(page, 'Return to service').click()
      await page.getByText(/Not healthy yet: .*pay \(HTTP 503\)/).waitFor()
      await page.goto(pageOf('pay'))
      const row = page.getByRole('row', { name: /unhealthy/i }).first()
      await page.getByText('Health check failing since').waitFor()
      expect(await row.locator('time').getAttribute('datetime')).toBe(failedAt)
    })
  })

  test('a user who cannot read every service is not told that a host has no instances', async () => {
    await browser.visit(`${server().url}/#/hosts/127.0.9.9`, async (page) => {
      await page.getByText('No instance is registered with this address.').waitFor()
      await page.route('**/cairn/v1/me', async (route) => {
        const response = await route.fetch()
        const json = { ...(await response.json()), isAdmin: false, seesAllServices: false }
        await route.fulfill({ response, json })
      })
      await page.reload()
      await page.getByText('No service that you can read has an instance at this address').waitFor()
      await page.goto(`${server().url}/#/hosts`)
      await page.getByText('in the services that you can read').waitFor()
    })
  })

  test('a drain reaches a gRPC subscriber, and a deletion warns of all callers', async () => {
    await createUnchecked('ledger', '127.0.8.6', '127.0.8.7')
    await createUnchecked('orders', '127.0.0.1')
    await api().call('POST', '/cairn/v1/record?name=books.lan&values=ledger.nacos')
    using dns = new DnsClient(server().dns)
    await dns.addresses('ledger.nacos')
    using client = new GrpcClient(server().grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    await client.request('SubscribeServiceRequest', subscribe('ledger'))
    await browser.visit(pageOf('ledger'), async (page) => {
      await button(page.getByRole('row', { name: '127.0.8.6:80' }), 'Drain').click()
      await eventually(async () => {
        const push = JSON.stringify(await client.next())
        expect([push.includes('127.0.8.7'), push.includes('127.0.8.6')]).toEqual([true, false])
      })
      await page.getByText('Safe to stop. DNS caches expired at').waitFor()

      const dialog = page.getByRole('dialog', { name: 'Delete ledger?' })
      await button(page, 'Delete service').press('Enter')
      await dialog.getByText('deleted while Nacos clients subscribe to it: 127.0.0.1').waitFor()
      await dialog.getByText(/Clients since .+: 1\. Services on them include orders\./).waitFor()
      await dialog.getByRole('link', { name: 'Show all callers' }).press('Enter')
      await page.getByRole('heading', { name: 'Nacos subscribers' }).waitFor()
      expect(await serviceOf('ledger')).toMatchObject({ well: 1 })

      await api().call('DELETE', '/cairn/v1/service?serviceName=ledger&acceptAll=true')
      await dns.addresses('books.lan')
      await page.goto(`${server().url}/#/overview`)
      await page.getByRole('link', { name: /^Details ?: books\.lan$/ }).click()
      await page.getByRole('row', { name: 'books.lan' }).waitFor()
      expect(page.url()).toContain('#/records?search=books.lan')
    })
  })
})

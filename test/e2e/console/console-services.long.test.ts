import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { auditLanguages, auditPage, LOCALES } from './page-audit.ts'
import {
  DUBBO_SERVICE,
  loadRealisticData,
  LONG_GROUP,
  routeOf,
  SHARED_HOST,
  SPRING_SERVICE,
} from './realistic-data.ts'
import { runCairn, eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const browser = new TestBrowser()

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })
const waitForShare = (within: Page | Locator, last: number, text: string): Promise<void> =>
  within
    .getByRole('row', { name: `127.0.1.${last}:80` })
    .getByText(text, { exact: true })
    .waitFor()
/** Finds the current answer of a name on the tab of DNS names. */
const answerOf = (page: Page, name: string): Locator =>
  page
    .getByRole('row')
    .filter({ has: page.getByText(name, { exact: true }) })
    .getByRole('cell')
    .last()
const encode = (value: unknown): string => encodeURIComponent(JSON.stringify(value))

/** Clicks a button of the open dialog and waits until the dialog has closed. */
async function submit(page: Page, name: string): Promise<void> {
  await button(page.getByRole('dialog'), name).click()
  // A slow trial of a check opens a second dialog meanwhile.
  await page.getByRole('dialog').first().waitFor({ state: 'detached' })
}

test.skipIf(!HAS_CHROMIUM || !HAS_REDIS)(
  'a database is put into DNS and fails over (skipped without Chromium and Redis)',
  async () => {
    const flags = ['--health.checks=true', '--health.check_never=127.0.0.3/32']
    await using server = await TestServer.start({ flags })
    await using first = await Redis.start()
    await using second = await first.startReplica({ host: '127.0.0.2' })
    await using prohibited = await Redis.start({ host: '127.0.0.3' })
    using dns = new DnsClient(server.dns)
    const resolves = (...ips: readonly string[]): Promise<void> =>
      eventually(async () => expect(await dns.addresses('db.nacos')).toEqual(ips))
    await browser.visit(`${server.url}/#/services`, async (page) => {
      const dialog = page.getByRole('dialog')
      const row = ({ host, port }: Redis): Locator =>
        page.getByRole('row', { name: `${host}:${port}` })
      await button(page, 'Create service').click()
      await dialog.getByLabel('Service name').fill('db')
      await dialog.getByLabel('DNS returns only the primary').check()
      await submit(page, 'Create')
      await button(page, 'Edit check').waitFor()
      await page.getByRole('link', { name: /^Instances/ }).click()
      for (const { host, port } of [first, second]) {
        await button(page, 'Add instance').click()
        await dialog.getByLabel('IP address or host name').fill(host)
        await dialog.getByLabel('Port').fill(`${port}`)
        await submit(page, 'Add')
      }
      await page.getByRole('link', { name: 'Set up the check' }).click()
      await button(page, 'Edit check').click()
      await dialog.getByLabel('Check type').selectOption('Redis')
      await dialog.getByLabel('User').fill('monitor')
      await dialog.getByLabel('Password').fill('wrong')
      await button(dialog, 'Test now').click()
      await dialog.getByText('authentication failed').nth(1).waitFor()
      await dialog.getByLabel('Password').fill('secret')
      await dialog.getByText('authentication failed').first().waitFor({ state: 'detached' })
      await dialog.getByLabel('Address to test').fill(`${prohibited.host}:${prohibited.port}`)
      await dialog.getByLabel('Address to test').press('Enter')
      await dialog.getByText('not run: the server may not connect to this address').waitFor()
      await dialog.getByLabel('Address to test').clear()
      await button(dialog, 'Test now').click()
      await dialog
        .getByRole('listitem')
        .filter({ hasText: /127.0.0.2.*passed.*replica/ })
        .waitFor()
      expect(await auditPage(page, 'check-test')).toEqual([])
      await resolves()
      await submit(page, 'Save')
      await resolves(first.host)
      await row(second).getByText('replica').nth(2).waitFor()
      expect(await auditPage(page, 'check-results')).toEqual([])

      await page.getByRole('link', { name: /^Instances/ }).click()
      // Until the tab has changed, the row has the role of every recent check.
      await button(page, `Details of ${first.host}:${first.port}`).waitFor()
      await row(first).getByText('primary', { exact: true }).waitFor()
      await first.kill()
      await page.getByText('Cairn does not promote replicas').waitFor()
      await second.promote()
      await row(second).getByText('primary', { exact: true }).waitFor()
      await resolves(second.host)
      await first.start()
      await button(page, `Details of ${first.host}:${first.port}`).click()
      await page.getByText('another instance has replaced it').waitFor()
      expect(await auditPage(page, 'superseded')).toEqual([])
      await second.kill()
      await resolves()
      await button(page, `Make primary: ${first.host}:${first.port}`).click()
      await submit(page, 'Make primary')
      await resolves(first.host)

      await button(page, 'Delete service').click()
      await dialog.getByText('2 instances are removed').waitFor()
      await submit(page, 'Delete')
      await page.getByText('Service db deleted.').waitFor()
    })
  },
)

describe.skipIf(!HAS_CHROMIUM)('service administration (skipped without Chromium)', () => {
  const server = sharedServer(async () => {
    const started = await TestServer.start()
    await loadRealisticData(started.url)
    return started
  })
  const api = (): NacosApi => new NacosApi(server().url)
  const urlOf = (name: string, tab = ''): string =>
    `${server().url}/${routeOf('services', 'DEFAULT_GROUP', name)}/${tab}`
  const read = async (path: string): Promise<unknown> =>
    JSON.parse(await api().call('GET', `/cairn/v1/${path}`))
  const restartApp = async (): Promise<unknown> => {
    await api().call('DELETE', '/nacos/v1/ns/instance?serviceName=app&ip=127.0.4.1&port=80')
    await api().register('app', '127.0.4.1', 80, EPHEMERAL)
    return read('service?serviceName=app')
  }
  const hostCounts = (): Promise<unknown> => read(`hosts?search=${SHARED_HOST}`)
  const apply = (name: string, definition: unknown): Promise<string> =>
    api().call(
      'PUT',
      `/cairn/v1/service/definition?serviceName=${name}&owner=shop&acceptAll=true&definition=${encode(definition)}`,
    )

  test('a 5% canary is previewed, started and undone', async () => {
    for (const [i, version] of ['v1', 'v1', 'v2'].entries()) {
      await api().register('web', `127.0.1.${i + 1}`, 80, `&metadata=version=${version}`)
    }
    await browser.visit(urlOf('web', 'routing'), async (page) => {
      const dialog = page.getByRole('dialog')
      await button(page, 'Start a canary').click()
      await waitForShare(dialog, 3, '5%')
      await dialog.getByLabel('Selector 1').clear()
      await dialog.getByRole('button', { name: 'Save', disabled: true }).waitFor()
      await dialog.getByLabel('Selector 1').fill('version=v3')
      await dialog.getByText('No healthy instance receives the share of version=v3.').waitFor()
      await dialog.getByLabel('Percentage 1').fill('101')
      await dialog.getByText(/^Canary \(traffic split\): .*add up to more than 100/).waitFor()
      await dialog.getByLabel('Selector 1').fill('version=v2')
      await dialog.getByLabel('Percentage 1').fill('5%')
      await submit(page, 'Save')
      await waitForShare(page, 1, '47.5%')
      await page.getByRole('button', { name: 'Undo' }).click()
      await waitForShare(page, 1, '33.3%')
      await page.getByLabel('Use 127.0.1.3:80 as a standby').click()
      await waitForShare(page, 1, '50%')
    })
  })

  test('a canary is found from the overview and the list, and rolled back', async () => {
    const instances = ['v1', 'v2'].map((version, i) => {
      return { address: `127.0.2.${i + 1}:80`, metadata: { version } }
    })
    await apply('shop', { instances, check: { type: 'none' }, split: { 'version=v2': 5 } })
    await browser.visit(`${server().url}/#/services`, async (page) => {
      const mark = page.getByRole('link', { name: 'Canary: version=v2 5%' })
      await mark.waitFor()
      await page.goto(`${server().url}/#/overview`)
      await page.getByRole('heading', { name: 'Running canaries' }).waitFor()
      await mark.click()
      await button(page, 'Roll back').click()
      await page.getByText('cairn apply keeps your decision').waitFor()
      await submit(page, 'Roll back')
      await page.getByText('version=v2 receives no lookups.').waitFor()
      await button(page, 'Remove split').click()
      const dialog = page.getByRole('dialog')
      await dialog.getByRole('alert').getByText('both versions would get traffic').waitFor()
      expect(await button(dialog, 'Remove split').isDisabled()).toBe(true)
    })
  })

  test('edits of what a service file owns carry a warning, and keep a password', async () => {
    const check = { type: 'postgres', user: 'monitor', password: 'secret' }
    await apply('owned', { check, protect_threshold: 0.3, instances: ['127.0.2.1:5432'] })
    await browser.visit(urlOf('owned'), async (page) => {
      const dialog = page.getByRole('dialog')
      const warning = dialog.getByText('The next cairn apply overwrites changes made here.')
      await button(page, 'Edit protect threshold').click()
      await warning.waitFor()
      await dialog.getByRole('spinbutton').fill('0.5')
      await submit(page, 'Save')
      expect(await read('service?serviceName=owned')).toMatchObject({ protectThreshold: 0.5 })
      await page.getByRole('link', { name: 'Health checks' }).click()
      await button(page, 'Edit check').click()
      await warning.waitFor()
      await dialog.getByLabel('User').fill('other')
      await dialog.getByText('Saving deletes the stored password.').waitFor()
      await dialog.getByLabel('User').fill('monitor')
      await dialog.getByLabel('Interval').fill('9s')
      await submit(page, 'Save')
      const checks = (): Promise<unknown> => read('service/checks?serviceName=owned')
      expect(await checks()).toMatchObject({ check: { interval: '9s' }, hasPassword: true })
      await page.getByRole('button', { name: 'Undo' }).click()
      await page.getByText('Health check restored.').waitFor()
      expect(await checks()).toMatchObject({ hasPassword: true })
      expect(await checks()).not.toHaveProperty('check.interval')
    })
  })

  test('an instance is neither replaced nor removed without a warning', async () => {
    await api().register('only', '127.0.3.1', 80, '&weight=7')
    await browser.visit(urlOf('only'), async (page) => {
      const dialog = page.getByRole('dialog')
      await button(page, 'Add instance').click()
      await dialog.getByLabel('IP address or host name').fill('127.0.3.1')
      await dialog.getByText('More options').click()
      await dialog.getByLabel('Cluster').fill(' ')
      await button(dialog, 'Add').click()
      await dialog.getByText('127.0.3.1:80 is already registered').waitFor()
      await submit(page, 'Cancel')
      for (const choice of ['Cancel', 'Remove now']) {
        expect(await read('service?serviceName=only')).toMatchObject({ instances: [{ weight: 7 }] })
        await button(page, 'More actions for 127.0.3.1:80').click()
        await button(page, 'Remove now').click()
        await dialog.getByText('only.nacos would have no healthy instance.').waitFor()
        await submit(page, choice)
      }
      await page.getByText('127.0.3.1:80 removed.').waitFor()
    })
  })

  test('an ephemeral instance stays offline across restarts', async () => {
    for (const ip of ['127.0.4.1', '127.0.4.2']) await api().register('app', ip, 80, EPHEMERAL)
    await browser.visit(urlOf('app'), async (page) => {
      await button(page, 'More actions for 127.0.4.1:80').click()
      await button(page, 'Take offline').click()
      await page.getByText('127.0.4.1:80 is offline.').waitFor()
      expect(await restartApp()).toMatchObject({ off: 1 })
      // A click below a menu that has just closed would count as half of a double click.
      await button(page, 'Return to service').press('Enter')
      await page.getByText('127.0.4.1:80 is online.').waitFor()
      expect(await restartApp()).toMatchObject({ off: 0, overrides: [] })
    })
  })

  test('a host is drained in all namespaces, and only that drain is ended', async () => {
    await api().register('parked', SHARED_HOST, 81, '&enabled=false')
    await api().register('single', SHARED_HOST, 82)
    await browser.visit(`${server().url}/#/hosts`, async (page) => {
      await page.getByRole('link', { name: SHARED_HOST }).click()
      await button(page, 'Drain host').click()
      await page.getByText('single.nacos would have no healthy instance.').waitFor()
      await submit(page, 'Drain host')
      await page.getByText('5 instances drained.').waitFor()
      expect(await api().listed(SPRING_SERVICE)).not.toContain(SHARED_HOST)
      await page.getByText('All instances are out of traffic.').waitFor()
      expect(await hostCounts()).toMatchObject({ hosts: [{ well: 0, off: 6 }] })
      expect(await auditPage(page, 'drained-host')).toEqual([])
      await page.reload()
      await button(page, 'Return to service').click()
      await page.getByText('5 instances returned to service. 1 instance still offline').waitFor()
      expect(await hostCounts()).toMatchObject({ hosts: [{ well: 5, draining: 0, off: 1 }] })
    })
  })

  test('the host page reports only what is true of the whole host', async () => {
    const host = '127.0.5.1'
    await api().register('leaving', host, 80)
    await api().register('staying', host, 81)
    await api().call('POST', `/cairn/v1/instance/drain?serviceName=leaving&ip=${host}&port=80`)
    await browser.visit(`${server().url}/#/hosts/${host}`, async (page) => {
      const drain = async (): Promise<void> => {
        await button(page, 'Drain host').click()
        await submit(page, 'Drain host')
        await page.getByText('2 instances drained.').waitFor()
      }
      await drain()
      await page.getByRole('button', { name: 'Undo' }).click()
      await page
        .getByText('1 instance returned to service. 1 instance drained separately')
        .waitFor()
      await drain()
      await page.getByText('All instances are out of traffic.').waitFor()
      // Without the host's rule, an instance that registers later gets traffic.
      await api().call('DELETE', `/cairn/v1/hosts/drain?ip=${host}`)
      await api().call('POST', `/cairn/v1/hosts/drain?ip=${host}&keep=false`)
      await api().register('late', host, 82, '&namespaceId=elsewhere')
      await page.getByText('Not safe to stop: 1 instance').waitFor()
      const late = `serviceName=late&ip=${host}&port=82&namespaceId=elsewhere&ephemeral=false`
      await api().call('DELETE', `/nacos/v1/ns/instance?${late}`)
      await page.route('**/cairn/v1/me', async (route) => {
        const response = await route.fetch()
        const json = { ...(await response.json()), isAdmin: false, seesAllServices: false }
        await route.fulfill({ response, json })
      })
      await page.reload()
      await page.getByText('The host may have others').waitFor()
    })
  })

  test.for(LOCALES)('details and dialogs fit the screen and pass axe: %s', async (locale) => {
    await apply(DUBBO_SERVICE, {
      check: { type: 'https', path: '/actuator/health', server_name: 'settlement.example.com' },
      split: { 'release=3.2.11': 5 },
      names: { 'international-order-settlement-provider': 'side=provider' },
    })
    const views = [
      ['details', urlOf(DUBBO_SERVICE), /^Details of|的详情$/],
      [
        'unhealthy',
        `${server().url}/${routeOf('services', LONG_GROUP, DUBBO_SERVICE)}`,
        /^Details of|的详情$/,
      ],
      ['add', urlOf(DUBBO_SERVICE), /^(?:Add instance|添加实例)$/],
      ['metadata', urlOf(DUBBO_SERVICE), /^(?:Edit|编辑)$/],
      ['check', urlOf(DUBBO_SERVICE, 'checks'), /^(?:Edit check|编辑检查)$/],
      ['routing', urlOf(DUBBO_SERVICE, 'routing'), /^(?:Edit routing|编辑路由)$/],
      ['create', `${server().url}/#/services`, /^(?:Create service|创建服务)$/],
    ] as const
    const defects: string[] = []
    for (const [label, url, name] of views) {
      const audit = async (page: Page): Promise<void> => {
        await page.getByRole('button', { name }).first().click()
        const content = label === 'routing' ? 'dialog table' : 'dialog, .more dl'
        await page.locator(content).waitFor()
        defects.push(...(await auditPage(page, label)))
      }
      await browser.visit(url, audit, { locale })
    }
    expect(defects).toEqual([])
  })
})

test.skipIf(!HAS_CHROMIUM)(
  'one dialog creates a checked service with its addresses (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start({ flags: ['--health.checks=true'] })
    await using web = createServer(({ url }, response) => {
      response.writeHead(url === '/ready' ? 200 : 404, { connection: 'close' }).end()
    })
    await once(web.listen(0, '127.0.0.2'), 'listening')
    using dns = new DnsClient(server.dns)
    await browser.visit(`${server.url}/#/services`, async (page) => {
      const dialog = page.getByRole('dialog')
      await button(page, 'Create service').click()
      await dialog.getByLabel('Service name').fill('web')
      await dialog.getByLabel('Addresses').fill('127.0.0.2')
      await button(dialog, 'Create').click()
      await dialog.getByText('127.0.0.2 is not HOST:PORT').waitFor()
      const { port } = web.address() as AddressInfo
      await dialog.getByLabel('Addresses').fill(`127.0.0.2:${port}, 127.0.0.3:1`)
      await dialog.getByLabel('Check type').selectOption('http')
      await dialog.getByLabel('Path').fill('/ready')
      await submit(page, 'Create')
      await page.getByRole('row', { name: '127.0.0.3:1' }).waitFor()
    })
    await eventually(async () =>
      expect(await dns.addresses('_all.web.nacos')).toEqual(['127.0.0.2']),
    )
    expect((await runCairn(['service', 'show', 'web', '--server', server.url])).stdout).toContain(
      '/ready',
    )
  },
)

describe.skipIf(!HAS_CHROMIUM)('what is down stands out (skipped without Chromium)', () => {
  const server = sharedServer(async () => await TestServer.start())
  const api = (): NacosApi => new NacosApi(server().url)
  const urlOf = (path: string): string => `${server().url}/#/services/DEFAULT_GROUP/${path}`
  const apply = (name: string, definition: object): Promise<string> => {
    const text = encode({ check: { type: 'none' }, ...definition })
    const query = `serviceName=${name}&owner=git&definition=${text}`
    return api().call('PUT', `/cairn/v1/service/definition?${query}`)
  }
  const markUnhealthy = (name: string, ip: string, cluster = 'DEFAULT'): Promise<string> => {
    const query = `serviceName=${name}&ip=${ip}&port=80&clusterName=${cluster}&ephemeral=false`
    return api().call('PUT', `/nacos/v3/admin/ns/instance/partial?${query}&healthy=false`)
  }

  test('a dead name says what clients get, and a name without A records is not dead', async () => {
    const instances = [
      '10.1.0.1:80',
      { address: '10.1.0.2:80', cluster: 'b', metadata: { v: '2' } },
    ]
    await apply('web', { instances, names: { 'web-v2': 'v=2' }, fail_open: false })
    await markUnhealthy('web', '10.1.0.2', 'b')
    await apply('open', { instances: ['10.1.0.3:80'], fail_open: true })
    await markUnhealthy('open', '10.1.0.3')
    await apply('six', { instances: ['[fd00::1]:80'] })
    await api().register('parked', '10.1.0.4', 80, '&enabled=false')
    for (const label of ['web', 'web-v2'])
      await api().call('PUT', `/cairn/v1/record?name=${label}.example&values=${label}.nacos`)
    await browser.visit(urlOf('web/names'), async (page) => {
      const dead = answerOf(page, 'web-v2.nacos').locator('.state.bad')
      await dead.getByText('Down: clients get no address').waitFor()
      await answerOf(page, 'web.nacos').getByText('10.1.0.1').waitFor()
      await answerOf(page, 'web-v2.example').getByText('Down: clients get no address').waitFor()
      await answerOf(page, 'web.example').getByText('10.1.0.1').waitFor()
      // The extra name, its alias and the name of the cluster `b` are down.
      await expect.poll(() => page.locator('td .state.bad').count()).toBe(3)
      expect(await page.getByRole('main').innerText()).not.toContain('NOERROR')
      expect(await auditLanguages(page, 'dead-name')).toEqual([])
      for (const [name, text] of [
        ['open', /^Down: clients get unhealthy instances\s*10.1.0.3$/],
        ['six', /^No A records$/],
        ['parked', /^Stopped: clients get no address/],
      ] as const) {
        await page.goto(urlOf(`${name}/names`))
        await expect.poll(() => answerOf(page, `${name}.nacos`).innerText()).toMatch(text)
      }
      await page.goto(urlOf('open'))
      await page.getByText('Down: clients get unhealthy instances').waitFor()
      expect(await auditPage(page, 'dead-service')).toEqual([])
      await page.goto(urlOf('web/names'))
      await button(page, '中文').click()
      await dead.getByText('不可用：客户端解析不到地址').waitFor()
    })
  })

  test('an owner is named once while all instances share it', async () => {
    await apply('db', { instances: ['10.2.0.1:80', '10.2.0.2:80'] })
    await browser.visit(urlOf('db'), async (page) => {
      const note = page.getByText('All instances come from the service file of git.')
      const marks = page.getByRole('row').getByText('service file: git')
      await note.waitFor()
      expect(await marks.count()).toBe(0)
      expect(await auditLanguages(page, 'shared-owner')).toEqual([])
      await button(page, '中文').click()
      await page.getByText('所有实例均来自 git 的服务文件。').waitFor()
      await page.locator('.top-end > button[lang="en"]').click()
      await note.waitFor()
      await api().register('db', '10.2.0.3', 80)
      await note.waitFor({ state: 'detached' })
      expect(await marks.count()).toBe(2)
    })
  })

  test('hosts that are down come first, and look like an outage', async () => {
    for (const last of [1, 2, 9, 10]) await api().register('a', `10.3.0.${last}`, 80)
    await api().register('b', '10.3.0.2', 80)
    await api().register('b', '10.3.0.3', 80, '&enabled=false')
    for (const last of [2, 9, 10]) await markUnhealthy('a', `10.3.0.${last}`)
    await browser.visit(`${server().url}/#/hosts?search=10.3.`, async (page) => {
      await expect
        .poll(() => page.locator('td .name').allInnerTexts())
        .toEqual(['10.3.0.9', '10.3.0.10', '10.3.0.1', '10.3.0.2', '10.3.0.3'])
      const down = 'down: 1 unhealthy'
      expect(await page.locator('td .tag.bad').allInnerTexts()).toEqual([down, down])
      expect(await page.locator('td .tag.warn').allInnerTexts()).toEqual(['1 unhealthy'])
      expect(await auditLanguages(page, 'dead-hosts')).toEqual([])
      await button(page, '中文').click()
      await page.getByText('不可用：1 个不健康').first().waitFor()
    })
  })

  test('every spelling of public in a URL selects the same namespace', async () => {
    await api().register('gone', '10.4.0.1', 80)
    await markUnhealthy('gone', '10.4.0.1')
    for (const query of ['', '?namespace=', '?namespace=public']) {
      await browser.visit(`${server().url}/#/services${query}`, async (page) => {
        const link = page.getByRole('link', { name: 'gone', exact: true })
        expect(await link.getAttribute('href')).toBe('#/services/DEFAULT_GROUP/gone')
        expect(await page.getByRole('combobox', { name: 'Namespace' }).inputValue()).toBe('public')
        expect(await page.getByText('down in other namespaces').count()).toBe(0)
      })
    }
  })
})

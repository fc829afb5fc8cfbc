import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import type { ServiceChecksResponse, ServiceResponse } from '../../../src/api/services.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { auditPage } from './page-audit.ts'

const browser = new TestBrowser()

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

/** Collects what each request to a path accepts. Previews are left out. */
function watchAccepts(page: Page, path: string): readonly string[] {
  const accepts: string[] = []
  page.on('request', (request) => {
    const url = new URL(request.url())
    const params = new URLSearchParams(`${url.search}&${request.postData() ?? ''}`)
    if (url.pathname !== `/cairn/v1/${path}` || params.has('dryRun')) return
    accepts.push(params.has('acceptAll') ? 'all' : (params.get('accept') ?? ''))
  })
  return accepts
}

/** Runs `meanwhile` after the page's preview, and before its first write reaches the server. */
async function beforeWrite(
  page: Page,
  path: string,
  meanwhile: () => Promise<unknown>,
): Promise<void> {
  let done: Promise<unknown> | undefined
  await page.route(`**/cairn/v1/${path}`, async (route) => {
    await (done ??= meanwhile())
    await route.continue()
  })
}

describe.skipIf(!HAS_CHROMIUM)('the guard in the console (skipped without Chromium)', () => {
  const server = sharedServer(() => TestServer.start({ flags: ['--health.checks=true'] }))
  const api = (): NacosApi => new NacosApi(server().url)
  const pageOf = (path: string): string => `${server().url}/#/services/DEFAULT_GROUP/${path}`
  const serviceOf = async (name: string): Promise<ServiceResponse> =>
    JSON.parse(await api().call('GET', `/cairn/v1/service?serviceName=${name}`))
  const checkOf = async (name: string): Promise<ServiceChecksResponse['check']> =>
    JSON.parse(await api().call('GET', `/cairn/v1/service/checks?serviceName=${name}`)).check
  const register = async (name: string, ...ips: readonly string[]): Promise<void> => {
    for (const ip of ips) await api().register(name, ip, 80, EPHEMERAL)
  }
  const drain = (name: string, ip: string): Promise<string> =>
    api().call('POST', `/cairn/v1/instance/drain?serviceName=${name}&ip=${ip}&port=80`)

  test('a confirmed preview accepts its names, and needs no second question', async () => {
    await register('seen', '127.0.1.1', '127.0.1.2')
    await drain('seen', '127.0.1.2')
    await browser.visit(pageOf('seen'), async (page) => {
      const accepts = watchAccepts(page, 'instance/override')
      await button(page, 'More actions for 127.0.1.1:80').click()
      await button(page, 'Take offline').first().click()
      const dialog = page.getByRole('dialog', { name: 'This change has risks' })
      await dialog.getByText('seen.nacos would have no healthy instance.').waitFor()
      await button(dialog, 'Take offline').click()
      await page.getByText('127.0.1.1:80 is offline.').waitFor()
      expect(accepts).toEqual(['seen.nacos'])
    })
  })

  test('a refusal after a harmless preview is shown, and can be declined or accepted', async () => {
    await register('raced', '127.0.2.1', '127.0.2.2')
    await browser.visit(pageOf('raced'), async (page) => {
      const accepts = watchAccepts(page, 'instance/drain')
      const dialog = page.getByRole('dialog', { name: 'This change has risks' })
      const row = page.getByRole('row', { name: '127.0.2.1:80' })
      const race = async (): Promise<void> => {
        await beforeWrite(page, 'instance/drain', () => drain('raced', '127.0.2.2'))
        await button(row, 'Drain').click()
        await dialog.getByText('Cairn has refused the change.').waitFor()
        await dialog.getByText('raced.nacos would have no healthy instance.').waitFor()
      }
      await race()
      expect(await auditPage(page, 'refusal')).toEqual([])
      await button(dialog, 'Cancel').click()
      expect(await serviceOf('raced')).toMatchObject({ well: 1 })

      await api().call('DELETE', '/cairn/v1/instance/drain?serviceName=raced&ip=127.0.2.2&port=80')
      await eventually(async () => expect(await serviceOf('raced')).toMatchObject({ well: 2 }))
      await race()
      await button(dialog, 'Continue anyway').click()
      await page.getByText('127.0.2.1:80 is draining.').waitFor()
      expect(await serviceOf('raced')).toMatchObject({ well: 0 })
      expect(accepts).toEqual(['', '', 'raced.nacos'])
    })
  })

  test('a name that appears after the confirmation is not accepted with the others', async () => {
    await register('late', '127.0.3.1', '127.0.3.2')
    await browser.visit(`${server().url}/#/services?search=late`, async (page) => {
      const accepts = watchAccepts(page, 'instance/drain')
      await beforeWrite(page, 'instance/drain', () =>
        api().call('POST', '/cairn/v1/record?name=crm.lan&values=late.nacos'),
      )
      await page.getByLabel('Select late').check()
      await button(page, 'Drain').click()
      const dialog = page.getByRole('dialog')
      await dialog.getByText('late.nacos would have no healthy instance.').waitFor()
      await button(dialog, 'Drain').click()
      await dialog.getByText('crm.lan, an alias of late.nacos, would have no healthy').waitFor()
      expect(await serviceOf('late')).toMatchObject({ well: 1 })
      await button(dialog, 'Continue anyway').click()
      await page.getByText('2 instances are draining.').waitFor()
      expect(accepts).toEqual(['late.nacos', 'late.nacos', 'late.nacos,crm.lan'])
    })
  })

  test('a new check is tried, and saved only if it passes or the user accepts it', async () => {
    /** The server responds to `/ready` with 200, never to `/silent`, and otherwise with 404. */
    await using web = createServer(({ url }, response) => {
      if (url === '/silent') return
      response.writeHead(url === '/ready' ? 200 : 404, { connection: 'close' }).end()
    })
    await once(web.listen(0, '127.0.0.1'), 'listening')
    const { port } = web.address() as AddressInfo
    await api().call('PUT', `/cairn/v1/instance?serviceName=web&ip=127.0.0.1&port=${port}`)
    const waiting = async (): Promise<string | undefined> =>
      /^cairn_releases_waiting (\d+)/m.exec(await api().call('GET', '/metrics'))?.[1]
    await browser.visit(pageOf('web/checks'), async (page) => {
      const accepts = watchAccepts(page, 'service/check')
      const form = page.locator('dialog[data-name]')
      const wait = page.getByRole('dialog', { name: 'Trying the new check' })
      const refusal = page.getByRole('dialog', { name: 'The new check has not passed' })
      const save = async (path: string): Promise<void> => {
        await form.getByLabel('Path').fill(path)
        await button(form, 'Save').click()
      }
      await button(page, 'Edit check').click()
      await form.getByLabel('Check type').selectOption('http')

      await save('/silent')
      await wait.waitFor()
      await eventually(async () => expect(await waiting()).toBe('1'))
      await button(wait, 'Cancel').click()
      await eventually(async () => expect(await waiting()).toBe('0'))
      expect(await checkOf('web')).toBeNull()

      await save('/typo')
      await wait.waitFor()
      await refusal.getByText(`127.0.0.1:${port} fails the new check: HTTP 404`).waitFor()
      expect(await auditPage(page, 'not-ready')).toEqual([])
      await button(refusal, 'Cancel').click()
      expect(await form.getByLabel('Path').inputValue()).toBe('/typo')
      expect(await checkOf('web')).toBeNull()

      await save('/ready')
      await form.waitFor({ state: 'detached' })
      expect(await checkOf('web')).toMatchObject({ path: '/ready' })

      await button(page, 'Edit check').click()
      await save('/typo')
      await button(refusal, 'Save anyway').click()
      await form.waitFor({ state: 'detached' })
      expect(await checkOf('web')).toMatchObject({ path: '/typo' })
      expect(accepts).toEqual(['', '', '', '', 'web.nacos'])
    })
    web.closeAllConnections()
  })
})

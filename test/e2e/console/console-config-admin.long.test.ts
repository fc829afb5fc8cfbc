import { once } from 'node:events'
import { request, type IncomingMessage } from 'node:http'
import { text as readText } from 'node:stream/consumers'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { md5 } from '../../../src/kernel/hash.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser, write } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { auditPage } from './page-audit.ts'
import { loadRealisticData, LONG_CONFIG, LONG_GROUP, PRODUCTION } from './realistic-data.ts'
import { eventually, TestServer } from '../../support/server.ts'

const browser = new TestBrowser()
const ORDERS = '#/configs/shop/orders.yaml'

/** A long-polling client of `orders.yaml` at a loopback address. */
class Listener implements AsyncDisposable {
  content = ''
  readonly #stop = new AbortController()
  readonly #loop: Promise<void>

  constructor(url: string, localAddress: string, tag = '') {
    const { signal } = this.#stop
    const send = async (method: string, path: string, body?: string): Promise<string> => {
      const headers = {
        'content-type': 'application/x-www-form-urlencoded',
        'long-pulling-timeout': '30000',
        'vipserver-tag': tag,
      }
      const options = { method, localAddress, headers, signal }
      const sent = request(`${url}/nacos/v1/cs/configs${path}`, options).end(body)
      const [response] = (await once(sent, 'response')) as [IncomingMessage]
      const text = await readText(response)
      return response.statusCode === 200 ? text : ''
    }
    const run = async (): Promise<void> => {
      while (!signal.aborted) {
        this.content = await send('GET', '?group=shop&dataId=orders.yaml')
        const held = this.content && md5(this.content)
        await send('POST', '/listener', `Listening-Configs=orders.yaml%02shop%02${held}%01`)
      }
    }
    this.#loop = run().catch((error: unknown) => {
      if (!signal.aborted) throw error
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort()
    await this.#loop
  }
}

/** Audits the current view in English and Chinese. The switch also works below an open dialog. */
async function audit(page: Page, label: string): Promise<void> {
  for (const next of ['zh-CN', 'en']) {
    expect.soft(await auditPage(page, label)).toEqual([])
    await page.locator(`.top button[lang=${next}]`).first().dispatchEvent('click')
  }
}

function click(page: Page, name: string): Promise<void> {
  return page.getByRole('button', { name, exact: true }).click()
}

function submit(page: Page, name: string): Promise<void> {
  return page.getByRole('dialog').getByRole('button', { name, exact: true }).click()
}

describe.skipIf(!HAS_CHROMIUM)('config administration (skipped without Chromium)', () => {
  test('details are edited and searched, and a clone is renamed', async () => {
    await using server = await TestServer.start()
    await loadRealisticData(server.url)
    const other = new OtherUser(server.url)
    await other.publish('a: 1\nport: 8080\n')
    await browser.visit(`${server.url}/${ORDERS}/about`, async (page) => {
      const dialog = page.getByRole('dialog')
      await click(page, 'Edit details')
      await dialog.getByLabel('Description').fill('订单服务 Checkout')
      await dialog.getByLabel('Application').fill('orders-app')
      await dialog.getByLabel('Tags').fill('a,b,c,d,e,f')
      await submit(page, 'Save')
      await dialog.getByText('Use at most 5 tags').waitFor()
      await dialog.getByLabel('Tags').fill('web， 核心链路')
      await submit(page, 'Save')
      await page.getByText('web, 核心链路').waitFor()

      const both = [LONG_CONFIG, 'orders.yaml']
      for (const [query, names] of [
        ['search=order', both],
        ['search=order*', ['orders.yaml']],
        ['search=*.production.*', [LONG_CONFIG]],
        ['search=checkout', ['orders.yaml']],
        ['tag=核心链路', both],
        ['app=orders-app', ['orders.yaml']],
        ['tag=datasource', [LONG_CONFIG]],
        ['text=80', ['orders.yaml']],
      ] as const) {
        await page.goto(`${server.url}/#/configs?${query}`)
        await eventually(async () => {
          expect(await page.locator('td .name').allTextContents()).toEqual(names)
        })
      }
      await page.getByRole('cell', { name: /Line 2 port: 80 ?80/ }).waitFor()
      await page.goto(`${server.url}/#/configs?text=:`)
      await page.getByRole('link', { name: LONG_CONFIG }).waitFor()
      await audit(page, 'config list')

      await page.getByLabel('Select all listed configs').check()
      await click(page, 'Clone…')
      await dialog.getByLabel('Target namespace').selectOption('public')
      await submit(page, 'Preview')
      await dialog.getByText('change the Data ID or the group').waitFor()
      const names = dialog.getByRole('group', { name: LONG_GROUP })
      await names.getByLabel('Data ID').fill('orders.yaml')
      await names.getByLabel('Group').fill('shop')
      await submit(page, 'Preview')
      await dialog.getByText('Two clones have the name shop/orders.yaml.').waitFor()
      await audit(page, 'clone dialog')
      await names.getByLabel('Data ID').fill('db.yaml')
      await submit(page, 'Preview')
      await page.getByText(`renamed from ${LONG_GROUP}/${LONG_CONFIG}`).waitFor()
      await audit(page, 'clone preview')
      await click(page, 'Clone 1 config to public')
      await page.getByText('Cloned 1 config').waitFor()
      expect(await other.read({ dataId: 'db.yaml' })).toContain('maximum-pool-size: 20')
    })
  })

  test('gray releases by address and by label are reported truthfully', async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\n')
    await using plain = new Listener(server.url, '127.0.0.1')
    await using beta = new Listener(server.url, '127.0.0.2')
    await using blue = new Listener(server.url, '127.0.0.3', 'blue')
    const expectValues = (...values: readonly number[]): Promise<void> =>
      eventually(async () => {
        const expected = values.map((value) => (value === 0 ? '' : `a: ${value}\n`))
        expect([plain.content, beta.content, blue.content]).toEqual(expected)
      })
    await expectValues(1, 1, 1)
    // The explicit default namespace must share its drafts with the links that omit it.
    await browser.visit(`${server.url}/${ORDERS}?namespace=public`, async (page) => {
      const dialog = page.getByRole('dialog')
      const review = async (value: number): Promise<void> => {
        await page.getByRole('link', { name: 'Edit', exact: true }).click()
        await write(page, `a: ${value}\n`)
        await click(page, 'Review 1 change')
      }
      await write(page, 'a: 2\n')
      await click(page, 'Review 1 change')
      await click(page, 'Gray release…')
      await dialog.getByLabel('Client IP addresses').fill('web-1')
      await submit(page, 'Start gray release')
      await dialog.getByText('web-1 is not an IP address.').waitFor()
      await dialog.getByLabel('Client IP addresses').fill('127.0.0.2')
      await submit(page, 'Start gray release')
      await expectValues(1, 2, 1)
      await review(3)
      await click(page, 'Gray release…')
      await submit(page, 'Connection label')
      await dialog.getByLabel('Vipserver-Tag').fill('blue')
      await dialog.getByText('Matches 1 current listener.').waitFor()
      await audit(page, 'gray dialog')
      await submit(page, 'Start gray release')
      await expectValues(1, 2, 3)

      await review(4)
      await click(page, 'Publish to 1 of 3 clients')
      await dialog.getByRole('button', { name: 'Publish to 2 of 3 clients' }).waitFor()
      await dialog.getByLabel('Stop the beta on 127.0.0.2').uncheck()
      await submit(page, 'Publish to 1 of 3 clients')
      await page.getByText('Version 4 published, except to the clients of a gray release').waitFor()
      await page.getByText('1 of 3 listeners on the current version, 2 on a gray release').waitFor()
      await audit(page, 'listeners')
      await review(5)
      await click(page, 'Publish to 1 of 3 clients')
      await submit(page, 'Publish to 2 of 3 clients')
      // Listeners may get a change while the previous toast still offers its own Undo.
      await page.getByText('Version 5 published, except').waitFor()
      await expectValues(5, 5, 3)
      await click(page, 'Undo')
      await page.getByText('Version 5 undone').waitFor()
      await expectValues(4, 2, 3)

      await click(page, 'Stop the gray release of version 3')
      await expectValues(4, 2, 4)
      await click(page, 'Undo')
      await expectValues(4, 2, 3)
      const banner = page.locator('.note', { hasText: 'Vipserver-Tag=blue' })
      await banner.getByRole('button', { name: 'Publish to all' }).click()
      await dialog.getByRole('radio', { name: 'Gray release' }).check()
      await submit(page, 'Merge and publish to all')
      await expectValues(3, 2, 3)
      await banner.waitFor({ state: 'detached' })
      await page.getByRole('link', { name: /^History/ }).click()
      await page.getByText('gray release ended').first().waitFor()
      expect(await page.locator('main .tag.bad').count()).toBe(0)
      await audit(page, 'history')

      await page.getByRole('link', { name: /^Listeners/ }).click()
      await page.getByRole('link', { name: '127.0.0.3' }).click()
      await page.getByRole('row', { name: /orders.yaml.*Up to date/ }).waitFor()
      await audit(page, 'listeners by address')

      await page.goto(`${server.url}/${ORDERS}/about`)
      await click(page, 'Delete this config')
      await dialog.getByText('Gray releases are stopped as well.').waitFor()
      await submit(page, 'Delete')
      await page.getByText('orders.yaml deleted').waitFor()
      await expectValues(0, 0, 0)
      await click(page, 'Undo')
      await expectValues(3, 2, 3)
    })
  })

  test('unchecked content needs confirmation, and a strict namespace offers no override', async () => {
    await using server = await TestServer.start()
    await loadRealisticData(server.url)
    const api = new NacosApi(server.url)
    const other = new OtherUser(server.url)
    await api.call('PUT', `/cairn/v1/namespace/strict?namespaceId=${PRODUCTION.id}&value=true`)
    await browser.visit(`${server.url}/${ORDERS}`, async (page) => {
      await write(page, `a: ${'x'.repeat(110_000)}\n[[[`)
      await page.getByText('Not validated: too large').waitFor()
      await page.getByRole('button', { name: /^Review \d/ }).click()
      await click(page, 'Publish')
      await page.getByRole('dialog', { name: 'Publish without validation?' }).waitFor()
      await submit(page, 'Cancel')
      expect(await other.read()).toBeUndefined()

      await page.goto(`${server.url}/${ORDERS}?namespace=${PRODUCTION.id}`)
      await page.getByText('Press Esc').waitFor()
      await write(page, 'a: [')
      await page.getByRole('button', { name: /^Review \d/ }).click()
      await page.getByText('accepts only configs that pass the syntax check').waitFor()
      await click(page, 'Publish')
      await page.getByText('Not published: this namespace requires valid syntax.').waitFor()
      expect(await page.getByRole('dialog').count()).toBe(0)
    })
  })

  test('namespace and account changes are confirmed and described truthfully', async () => {
    await using server = await TestServer.start()
    await loadRealisticData(server.url)
    const api = new NacosApi(server.url)
    await api.call(
      'POST',
      '/nacos/v3/admin/core/namespace?customNamespaceId=p2&namespaceName=production',
    )
    await api.call('POST', `/cairn/v1/users?username=shop&role=client@${PRODUCTION.id}`)
    await api.call('POST', '/cairn/v1/users/keys?username=shop&desc=deploy')
    await browser.visit(`${server.url}/#/namespaces`, async (page) => {
      const dialog = page.getByRole('dialog')
      await page.getByRole('option', { name: 'production (p2)' }).waitFor({ state: 'attached' })
      const row = page.getByRole('row', { name: PRODUCTION.id })
      await row.getByRole('button', { name: 'More actions' }).click()
      await click(page, 'Delete')
      await dialog.getByLabel('Type production to confirm').fill('production')
      await submit(page, 'Delete')
      await page.getByText(`It stays listed as ${PRODUCTION.id}`).waitFor()
      await dialog.waitFor({ state: 'hidden' })

      await page.goto(`${server.url}/#/people`)
      await click(page, 'Enable authentication…')
      await dialog.getByLabel('New password').fill('a long secret')
      await dialog.getByLabel('Repeat password').fill('a long secert')
      await submit(page, 'Enable')
      await audit(page, 'first administrator')
      expect(await api.call('GET', '/cairn/v1/users')).not.toContain('"name":"admin"')
      await dialog.getByRole('button', { name: 'Show password' }).last().click()
      expect(await dialog.getByLabel('Repeat password').getAttribute('type')).toBe('text')
      await dialog.getByLabel('Repeat password').fill('a long secret')
      await submit(page, 'Enable')
      await page.getByRole('button', { name: 'admin: account' }).waitFor()
      await page.getByText('Enabled for all namespaces.').waitFor()

      await page.getByRole('link', { name: 'shop' }).click()
      await click(page, 'Revoke key deploy')
      await audit(page, 'key revocation')
      await submit(page, 'Cancel')
      await click(page, 'Delete user')
      await submit(page, 'Cancel')
      await page.reload()
      await click(page, 'Revoke key deploy')
      await submit(page, 'Revoke')
      await page.getByText('API key revoked').waitFor()
      await click(page, 'Delete user')
      await submit(page, 'Delete user')
      await page.getByText('User shop deleted').waitFor()
    })
  })
})

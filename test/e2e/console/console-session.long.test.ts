import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { startSecured } from './secured-server.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { auditLanguages } from './page-audit.ts'

const browser = new TestBrowser()

async function signIn(page: Page, password: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Username' }).fill('ops')
  await page.getByRole('textbox', { name: 'Password' }).fill(password)
  await page.getByRole('button', { name: 'Sign in' }).click()
  await waitUntilLive(page)
}

async function waitUntilLive(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
}

/** Opens a page on another port of the host, and returns the cookies that it received. */
async function cookiesSentToOtherPort(page: Page): Promise<string> {
  await using other = createServer((request, response) => {
    response.writeHead(200, { 'content-type': 'text/plain', connection: 'close' })
    response.end(request.headers.cookie)
  })
  await once(other.listen(0, '127.0.0.1'), 'listening')
  const address = other.address()
  const tab = await page.context().newPage()
  await tab.goto(`http://127.0.0.1:${typeof address === 'object' ? address?.port : ''}/`)
  const cookies = await tab.locator('body').innerText()
  await tab.close()
  other.closeAllConnections()
  return cookies
}

describe.skipIf(!HAS_CHROMIUM)('console sessions (skipped without Chromium)', () => {
  test('a session works in other tabs and for downloads, but not from another port', async () => {
    const closed = await startSecured()
    await using server = closed.server
    await browser.visit(`${server.url}/#/cluster`, async (page) => {
      await signIn(page, closed.password)
      const cookie = await cookiesSentToOtherPort(page)
      expect(cookie).toMatch(/^cairn=.+/)
      expect(
        (await sendRequest(`${server.url}/cairn/v1/users`, { headers: { cookie } })).status,
      ).toBe(401)

      const tab = await page.context().newPage()
      await tab.goto(`${server.url}/#/cluster`)
      await waitUntilLive(tab)
      const download = tab.waitForEvent('download')
      await tab.getByRole('table', { name: 'Backup' }).getByRole('link').first().click()
      expect(readFileSync(await (await download).path(), 'utf8')).toContain('sha256')
    })
  })

  test('the cookie of a plain login still opens the console', async () => {
    const closed = await startSecured()
    await using server = closed.server
    await browser.visit(server.url, async (page) => {
      const form = { username: 'ops', password: closed.password }
      await page.request.post(`${server.url}/login`, { form })
      await page.reload()
      await waitUntilLive(page)
    })
  })

  test('a page asks for a password when somebody enables authentication', async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.call('POST', '/cairn/v1/users?username=root&password=a-long-one&admin=true')
    await api.call('POST', '/cairn/v1/users?username=ops&password=a-long-one&role=writer@public')
    await browser.visit(`${server.url}/#/services`, async (page) => {
      await page.getByRole('button', { name: 'Create service' }).click()
      await page.getByLabel('Service name').fill('billing')
      await api.call('POST', '/cairn/v1/access/close')
      await page.getByRole('heading', { name: 'now requires authentication' }).waitFor()
      expect(await auditLanguages(page, 'sign in again')).toEqual([])
      await signIn(page, 'a-long-one')
      await page.getByRole('dialog').getByRole('button', { name: 'Create' }).click()
      await page.getByRole('heading', { name: 'billing' }).waitFor()
      const settings = page.getByRole('navigation', { name: 'Settings' }).getByRole('link')
      expect(await settings.allInnerTexts()).toEqual(['Namespaces'])
    })
  })

  test('input extends a session, and an unattended page is signed out', async () => {
    const closed = await startSecured(['--access.console-idle-timeout=8s'])
    await using server = closed.server
    await browser.visit(`${server.url}/#/services`, async (page) => {
      const renewals: number[] = []
      page.on('response', (response) => {
        if (response.request().method() === 'PUT') renewals.push(response.status())
      })
      await signIn(page, closed.password)
      // A renewal is due every two seconds, so five of them outlast the first token.
      await eventually(async () => {
        await page.keyboard.press('Shift')
        expect(renewals).toEqual([200, 200, 200, 200, 200])
      })
      await page.getByRole('link', { name: 'orders' }).click()
      await page.getByRole('row', { name: '10.0.0.1:80' }).waitFor()
      await page.getByRole('heading', { name: 'Your session has ended' }).waitFor()
      await signIn(page, closed.password)
      await page.getByRole('dialog').waitFor({ state: 'detached' })
    })
  })
})

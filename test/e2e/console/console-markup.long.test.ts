import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { ZipFile } from 'yazl'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const EVIL = '<img src=x onerror=document.title="broken">'
const ENCODED = encodeURIComponent(EVIL)
const browser = new TestBrowser()

/** Waits until the page renders the markup as text. */
async function seeText(page: Page, within = 'main'): Promise<void> {
  await page.locator(within).getByText('<img').filter({ visible: true }).first().waitFor()
  expect(await page.locator('img').count()).toBe(0)
  expect(await page.title()).not.toBe('broken')
}

/** Builds a ZIP archive like one made by another tool. */
async function archiveOf(entries: Readonly<Record<string, string>>): Promise<Buffer> {
  const zip = new ZipFile()
  for (const [name, text] of Object.entries(entries)) zip.addBuffer(Buffer.from(text), name)
  zip.end()
  return await buffer(zip.outputStream)
}

test.skipIf(!HAS_CHROMIUM)(
  'markup is escaped in metadata, archives, diffs, zones, members (skipped without Chromium)',
  async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones', 'a.example.zone'), `@ 60 IN TXT "${EVIL}\n`)
    await using server = await TestServer.start({}, folder)
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.1', 80)
    const metadata = encodeURIComponent(JSON.stringify({ [EVIL]: EVIL }))
    await api.call(
      'PUT',
      `/nacos/v1/ns/service?serviceName=orders&protectThreshold=0&metadata=${metadata}`,
    )
    const other = new OtherUser(server.url)
    await other.publish(`a: '${EVIL}'\n`, { changeMessage: EVIL, srcUser: EVIL })
    const spaces = '/nacos/v3/admin/core/namespace'
    await api.call('POST', `${spaces}?customNamespaceId=prod&namespaceName=${ENCODED}`)
    await other.publish(`b: '${EVIL}'\n`, { namespaceId: 'prod' })

    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/orders`, async (page) => {
      const checkPage = async (path: string): Promise<void> => {
        await page.goto(`${server.url}/#/${path}`)
        await seeText(page)
      }
      await seeText(page)
      await checkPage('namespaces')
      await checkPage(`dns?name=${ENCODED}`)
      await checkPage('configs/compare?from=prod')
      await checkPage('configs/compare?from=prod&config=shop/orders.yaml')

      await page.goto(`${server.url}/#/configs/import`)
      const bytes = await archiveOf({ 'shop/orders.yaml': `c: '${EVIL}'\n`, [EVIL]: EVIL })
      const file = { name: `${EVIL}.zip`, mimeType: 'application/zip', buffer: bytes }
      await page.getByLabel('Select ZIP file').setInputFiles(file)
      await page.getByText('1 different').waitFor()
      await page.locator('summary').click()
      await seeText(page, '.left-out')
      await page.getByRole('link', { name: 'orders.yaml' }).click()
      await page.getByText('1 line changed').waitFor()
      await seeText(page)

      await page.route('**/cairn/v1/dns/forwarding', async (route) => {
        const counts = { tookMs: 1, answers: 1, errors: 0, silences: 0 }
        const servers = [{ server: EVIL, state: 'well', ...counts }]
        const routes = [{ suffix: EVIL, servers: [EVIL], down: [] }]
        await route.fulfill({
          json: { routes, servers, cache: { hits: 0, misses: 0, entries: 0 } },
        })
      })
      await checkPage('dns')
      await page.route('**/cairn/v1/dns/busiest?*', async (route) => {
        const names = [{ name: EVIL, perSecond: 1, service: null }]
        await route.fulfill({ json: { seconds: 60, names, silentMembers: [] } })
      })
      await page.goto(`${server.url}/#/`)
      await seeText(page, '.most')
      await page.route('**/cairn/v1/cluster', async (route) => {
        const answer = await route.fetch()
        const { members } = (await answer.json()) as { members: readonly object[] }
        const [member] = members
        const hears = [{ name: EVIL, state: 'dead', silentMs: 1 }]
        const named = { ...member, name: EVIL, address: EVIL, version: EVIL, hears }
        const problem = { code: EVIL, members: [], subjects: [], message: EVIL, advice: EVIL }
        const health = { status: 'degraded', problems: [{ ...problem, command: EVIL }] }
        await route.fulfill({
          json: { leader: EVIL, isFull: false, members: [named, member, member], health },
        })
      })
      await checkPage('cluster')
    })
  },
)

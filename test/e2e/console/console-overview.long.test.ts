import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'
import { GONE, healthWith, MEMBERS, showMembers } from './three-members.ts'

const browser = new TestBrowser()

/** Adds the fields of `more` to the server's responses for a path. */
async function alter(page: Page, path: string, more: object): Promise<void> {
  await page.route(`**/cairn/v1/${path}*`, async (route) => {
    const answer = await route.fetch()
    await route.fulfill({ json: { ...((await answer.json()) as object), ...more } })
  })
}

test.skipIf(!HAS_CHROMIUM)(
  'the overview shows DNS statistics and one row per member (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('orders', '10.0.0.1', 80)
    await browser.visit(server.url, async (page) => {
      const fact = (name: string): Promise<string> =>
        page.locator('.facts > div', { hasText: name }).innerText()
      await page.getByText('no queries in the last 10 minutes').waitFor()
      expect(await page.getByRole('heading', { name: 'Members' }).count()).toBe(0)

      const total = { answers: 50, failed: 3, tookMs: 0.031, delayMs: 0.92 }
      await alter(page, 'series', { total, silentMembers: ['b', 'c'] })
      await alter(page, 'me', { members: 3 })
      const [a, b] = MEMBERS
      const c = { name: 'c', address: '10.0.0.3', ...GONE }
      await showMembers(page, () => ({
        leader: 'a',
        isFull: false,
        members: [{ ...a, answersPerSecond: 6_204 }, b, c],
        health: healthWith('member_down', 'Member c is unreachable.'),
      }))
      await page.reload()
      await page.getByText('Excludes unreachable members b and c.').waitFor()
      expect(await fact('Response time')).toMatch(/31 µs\s+p99/)
      expect(await fact('Failed queries')).toMatch(/3\s+in the last 10 minutes/)
      expect(await fact('DNS update delay')).toMatch(/0\.9 ms/)
      const rows = page.getByRole('table', { name: 'Members' }).getByRole('row')
      await rows.first().waitFor()
      const lines = (await rows.allInnerTexts()).map((row) => row.replaceAll(/\s+/g, ' ').trim())
      expect(lines).toEqual(['c Unreachable', 'a leader Up 6,204 /s', 'b Up'])
      await page.getByRole('link', { name: 'Cluster', exact: true }).last().press('Enter')
      await page.getByRole('heading', { name: 'Member c is unreachable' }).waitFor()
      await page.getByText('6,204').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a service without instances explains why it has no checks (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).call('POST', '/nacos/v1/ns/service?serviceName=empty')
    const place = '#/services/DEFAULT_GROUP/empty/checks'
    await browser.visit(`${server.url}/${place}`, async (page) => {
      await page.getByText('This service has no instances to check.').waitFor()
    })
  },
)

import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { expect, onTestFinished, test } from 'vitest'
import type { BridgeJson } from '../../../src/api/bridges.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { OtherUser, reviewAndPublish, write } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { auditLanguages, auditPage, LOCALES } from './page-audit.ts'
import {
  DATABASE_SERVICE,
  loadRealisticData,
  LONG_CONFIG,
  LONG_GROUP,
  PRODUCTION,
  routeOf,
} from './realistic-data.ts'
import { eventually, makeDirectory, type TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const browser = new TestBrowser()
const SERVICE = routeOf('services', 'DEFAULT_GROUP', DATABASE_SERVICE)
const CONFIG = routeOf('configs', LONG_GROUP, LONG_CONFIG)
const IN_PRODUCTION = `?namespace=${PRODUCTION.id}`

/** Opens a page and waits until all of its requests have succeeded. */
async function expectToLoad(page: Page, url: string): Promise<void> {
  await page.goto('about:blank')
  const pending = new Set<unknown>()
  const failed = new Array<string>()
  page.on('request', (request) => request.url().includes('/events') || pending.add(request))
  page.on('response', (response) => {
    pending.delete(response.request())
    if (!response.ok()) failed.push(`${response.status()} ${response.url()}`)
  })
  await page.goto(url)
  await page.getByRole('heading', { level: 1 }).waitFor()
  await page.locator('.panel').first().waitFor()
  await eventually(() => expect(pending.size).toBe(0))
  page.removeAllListeners('request').removeAllListeners('response')
  expect([url, failed, await page.getByRole('alert').allInnerTexts()]).toEqual([url, [], []])
}

async function holderSeenBy({ url }: TestServer): Promise<string | null | undefined> {
  const text = await new NacosApi(url).call('GET', '/cairn/v1/bridges')
  return (JSON.parse(text) as BridgeJson[])[0]?.holder
}

test.skipIf(!HAS_CHROMIUM || !hasOpenssl || !hasEtcd)(
  `the console works with a stopped member, a broken bridge and a broken webhook ${NO_ETCD}`,
  async () => {
    const folder = makeDirectory()
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'cairn.toml')
    const closed = `http://127.0.0.1:${await freeHttpPort()}`
    const webhook = `[notify.team]\nurl = "${closed}/hook"\nevents = ["config_published"]\n`
    writeFileSync(file, `[bridge.old]\nurl = "${closed}"\n${webhook}`)
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: [`--config=${file}`] })
    const [a, b, c] = cluster.servers as [TestServer, TestServer, TestServer]
    await loadRealisticData(a.url)
    await c.stop('SIGKILL')
    // Use the member that does not run the bridge, so that the status has to come from its peer.
    const [used, other] = await eventually(async () => {
      const holders = [await holderSeenBy(a), await holderSeenBy(b)]
      expect([
        [null, 'a'],
        ['b', null],
      ]).toContainEqual(holders)
      return holders[0] === null ? [b, a] : [a, b]
    })
    await new OtherUser(other.url).publish('a: 1\n')

    await browser.visit(used.url, async (page) => {
      const problems = page.locator('.todo')
      await problems.getByText('Member c is unreachable').waitFor()
      await problems.getByText('Bridge old is disconnected').waitFor()
      await problems.getByText('Webhook team is failing').waitFor()
      await page.getByText('The cluster tolerates no further failure.').waitFor()
      await problems.getByRole('link', { name: /^Details ?: c$/ }).click()
      await page.getByRole('button', { name: 'cairn cluster remove c', exact: true }).waitFor()
      await page.getByRole('button', { name: 'cairn cluster token c', exact: true }).waitFor()
      await page
        .getByRole('button', { name: /^cairn cluster join [\d.]+ --token TOKEN$/ })
        .waitFor()
      expect(await auditLanguages(page, 'cluster with a dead member')).toEqual([])
      const menu = await page.locator('.side .nav a').all()
      const pages = await Promise.all(menu.map((link) => link.getAttribute('href')))
      expect(pages).toContain('#/integrations')
      const details = [
        ...['', '/clients', '/names', '/checks', '/changes'].map((tab) => SERVICE + tab),
        ...['', '/clients', '/history', '/about'].map((tab) => CONFIG + tab),
      ]
      for (const route of [...pages, ...details]) {
        await expectToLoad(page, `${used.url}/${route}${IN_PRODUCTION}`)
      }

      await page.goto(`${used.url}/${SERVICE}${IN_PRODUCTION}`)
      await page.getByLabel('Weight of 127.101.205.31:3306').fill('5')
      await page.getByRole('button', { name: 'Save weights' }).click()
      await page.getByText('Weights saved').waitFor()
      await page.goto(`${used.url}/#/configs/shop/orders.yaml`)
      await write(page, 'a: 2\n')
      await reviewAndPublish(page, 2)
      await eventually(async () => expect(await new OtherUser(other.url).read()).toBe('a: 2\n'))
      // Only the member that took the write knows its author.
      await page.goto(`${other.url}/#/changes${IN_PRODUCTION}`)
      await page.getByRole('row', { name: 'weight 1 → 5 127.0.0.1' }).waitFor()

      await page.goto(`${used.url}/#/integrations`)
      await page.getByRole('row', { name: /old Runs on member [ab] Disconnected/ }).waitFor()
      await page.getByRole('row', { name: /team .* Failing/ }).waitFor()
      await page.getByText('Excludes unreachable member c.').waitFor()
      await page.getByRole('button', { name: 'Send a test message to team' }).click()
      await page.getByText('The test of team failed:').waitFor()
    })
    for (const locale of LOCALES) {
      for (const [route, loaded] of [
        ['overview', '.todo :text("team")'],
        ['integrations', 'td :text("team")'],
      ] as const) {
        await browser.visit(
          `${used.url}/#/${route}`,
          async (page) => {
            await page.locator(loaded).first().waitFor()
            expect(await auditPage(page, `cluster ${route}`)).toEqual([])
          },
          { locale },
        )
      }
    }
  },
)

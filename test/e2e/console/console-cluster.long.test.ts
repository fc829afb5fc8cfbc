import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { frameBackup } from '../../../src/adapters/backup/stream-backup.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser } from './config-page.ts'
import { auditLanguages } from './page-audit.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'
import { GONE, alivePeers, healthWith, MEMBERS, showMembers } from './three-members.ts'

const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'the cluster page shows which members may stop, in order (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await browser.visit(`${server.url}/#/cluster`, async (page) => {
      await page.getByRole('heading', { name: 'Standalone mode' }).waitFor()
      await page.getByText('Running since').waitFor()
      let answer: object = { leader: 'a', isFull: false, members: MEMBERS }
      await showMembers(page, () => answer)
      await page.getByRole('heading', { name: 'All 3 members are healthy' }).waitFor()
      await page.getByText('tolerates the loss of 1 member').waitFor()
      const order = page.getByRole('table', { name: 'Upgrade or restart order' }).getByRole('row')
      expect((await order.allInnerTexts()).map((row) => /Member \w/.exec(row)?.[0])).toEqual([
        'Member b',
        'Member c',
        'Member a',
      ])
      const [a, b, c] = MEMBERS
      await page.getByText('148 services, 512 instances').first().waitFor()
      const connectivity = page
        .getByRole('table', { name: 'Connectivity between members' })
        .getByRole('row')
      expect(await connectivity.nth(1).innerText()).toMatch(/^a\s+b\s+0\.4 s ago\s+c\s+0\.4 s ago/)
      const cut = { name: 'a', state: 'dead', silentMs: 180_000 }
      const deaf = { ...b, hears: [...alivePeers('c').hears, cut] }
      answer = {
        leader: 'a',
        isFull: false,
        members: [a, deaf, c],
        health: healthWith('peer_lost', 'Member b has lost contact with a.'),
      }
      await page.getByRole('heading', { name: 'Member b has lost contact with a' }).waitFor()
      expect(await connectivity.nth(1).innerText()).toMatch(
        /^b\s+a\s+no contact for 3 min\s+c\s+0\.4 s ago/,
      )
      await page.getByText('cairn cluster sync a').waitFor()
      const little = { ...c, freeBytes: 2 ** 20 }
      answer = {
        leader: 'a',
        isFull: false,
        members: [a, b, little],
        health: healthWith('disk_low', 'Low disk space on c.'),
      }
      await page.getByRole('heading', { name: 'Low disk space on c' }).waitFor()
      const cards = page.getByRole('article', { name: /^Member/ })
      expect(await cards.last().innerText()).toMatch(/Member c.*Free disk space\s+1 MiB/s)
      const needsThird = page.getByRole('heading', { name: 'The cluster needs a third member' })
      expect(await needsThird.count()).toBe(0)
      const pair = [
        { ...a, mayStop: false },
        { ...b, mayStop: false },
      ]
      answer = {
        leader: 'a',
        isFull: false,
        members: pair,
        health: healthWith('two_members', 'The cluster needs a third member.'),
      }
      await needsThird.waitFor()
      expect(await page.locator('.problem li').allInnerTexts()).toEqual([
        expect.stringContaining('cairn cluster token NAME'),
        expect.stringContaining('cairn cluster join 10.0.0.1 --token TOKEN'),
      ])
      await page.getByText('Add a third first.').waitFor()
      expect(await auditLanguages(page, 'cluster of two')).toEqual([])
      const members = [
        { name: 'b', address: '10.0.0.2', ...GONE },
        { name: 'c', address: '10.0.0.3', ...GONE },
      ]
      answer = {
        leader: null,
        isFull: false,
        members,
        health: healthWith('no_quorum', 'No quorum. Writes fail.'),
      }
      await page.getByRole('heading', { name: 'No quorum' }).waitFor()
      await page.getByText('Users wait.').waitFor()
      await page.getByText('Do not restart any member until all members are up.').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'deleting a config warns about its clients on all members (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new OtherUser(server.url).publish('a: 1\n')
    await browser.visit(server.url, async (page) => {
      let usage = { isWhole: true, clients: [{ address: '10.0.0.7', md5: '', isCurrent: true }] }
      await page.route('**/cairn/v1/config/clients*', async (route) => {
        await route.fulfill({ json: { md5: '', ...usage } })
      })
      await page.route('**/cairn/v1/me', async (route) => {
        const answer = await route.fetch()
        await route.fulfill({ json: { ...((await answer.json()) as object), members: 3 } })
      })
      await page.reload()
      await page.goto(`${server.url}/#/configs`)
      await page.getByRole('link', { name: 'orders.yaml' }).waitFor()
      expect(await page.getByRole('columnheader', { name: 'Listeners' }).count()).toBe(0)
      const remove = async (): Promise<void> => {
        await page.getByRole('button', { name: 'More actions for orders.yaml' }).click()
        await page.getByRole('button', { name: 'Delete', exact: true }).click()
      }
      await remove()
      const dialog = page.getByRole('dialog')
      await dialog.getByText('1 listener will no longer be able to read this config.').waitFor()
      await dialog.getByRole('button', { name: 'Cancel' }).click()
      usage = { isWhole: false, clients: [] }
      await remove()
      await dialog.getByText('Clients will no longer be able to read this config.').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'recent backups are listed and can be downloaded (skipped without Chromium)',
  async () => {
    const folder = makeDirectory()
    const backupDir = join(folder, 'data/backups')
    mkdirSync(backupDir, { recursive: true })
    const pages = await Array.fromAsync(frameBackup([`["a",1,"${'x'.repeat(2_964)}"]\n`]))
    writeFileSync(join(backupDir, 'cairn-2026-01-17T12-17-00Z.backup'), pages.join(''))
    await using server = await TestServer.start({}, folder)
    await browser.visit(`${server.url}/#/cluster`, async (page) => {
      const rows = page.getByRole('table', { name: 'Backup' }).getByRole('row')
      await rows.nth(1).waitFor()
      expect(await rows.nth(1).innerText()).toMatch(/^17 Jan, \d\d:17\s+3 KiB\s+Download/)
      await page.getByText(`1 backup stored in ${backupDir}.`).waitFor()
      const download = page.waitForEvent('download')
      await rows.nth(1).getByRole('link').press('Enter')
      const path = await (await download).path()
      expect(readFileSync(path, 'utf8')).toBe(pages.join(''))
      const now = page.waitForEvent('download')
      await rows.nth(0).getByRole('link').press('Enter')
      expect(readFileSync(await (await now).path(), 'utf8')).toContain('sha256')
    })
  },
)

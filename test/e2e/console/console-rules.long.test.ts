import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import type { RulesResponse } from '../../../src/api/rules.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { auditLanguages, auditPage } from './page-audit.ts'

const browser = new TestBrowser()

function button(parent: Page | Locator, name: string): Locator {
  return parent.getByRole('button', { name, exact: true })
}

describe.skipIf(!HAS_CHROMIUM)('rules in the console (skipped without Chromium)', () => {
  /** The page is anonymous, and `ann` is the other user. */
  let annKey = ''
  const server = sharedServer(async () => {
    const started = await TestServer.start()
    const cairn = (line: string): Promise<CairnRunResult> =>
      runCairn([...line.split(' '), `--http.port=${started.http}`], { folder: started.folder })
    await cairn('user add ann --admin --without-password')
    const { stdout } = await cairn('key add ann')
    annKey = /cairn_[\w-]+/.exec(stdout)?.[0] ?? expect.fail(stdout)
    return started
  })
  const api = (): NacosApi => new NacosApi(server().url)

  async function asAnn(line: string): Promise<void> {
    const args = [...line.split(' '), '--server', server().url]
    expect(await runCairn(args, { env: { CAIRN_KEY: annKey } })).toMatchObject({ code: 0 })
  }

  async function listAuthors(ip: string): Promise<readonly string[]> {
    const { rules }: RulesResponse = JSON.parse(await api().call('GET', `/cairn/v1/rules?ip=${ip}`))
    return rules.map(({ by, owner }) => owner ?? by)
  }

  /** Registers a service on the hosts 1 and 2 of a network. */
  async function register(service: string, network: string): Promise<void> {
    for (const host of [1, 2]) await api().register(service, `${network}.${host}`, 80, EPHEMERAL)
  }

  test('the hosts page lists the rules, and ends them without their instances', async () => {
    await register('listed', '127.0.1')
    await asAnn('instance drain listed 127.0.1.1:80')
    await asAnn('instance set listed 127.0.1.2:80 --weight 3 --for 2h')
    await asAnn('host drain 127.0.1.9 --allow-empty --owner repair')
    await asAnn('host drain 127.0.1.9 --allow-empty')
    await api().call('DELETE', '/nacos/v1/ns/instance?serviceName=listed&ip=127.0.1.1&port=80')
    await browser.visit(`${server().url}/#/hosts`, async (page) => {
      const table = page.getByRole('table', { name: 'Drains and overrides' })
      const end = async (row: RegExp, line: RegExp): Promise<void> => {
        await button(table.getByRole('row', { name: row }), 'End').press('Enter')
        await page.getByRole('dialog').getByText(line).waitFor()
        await button(page.getByRole('dialog'), 'End').press('Enter')
        await table.getByRole('row', { name: row }).waitFor({ state: 'detached' })
      }
      await table.getByRole('row', { name: /Weight 3 ann .* With the registration/ }).waitFor()
      expect(await auditLanguages(page, 'rules')).toEqual([])
      await end(/listed 127.0.1.1:80 Drained ann/, /Drained: by ann, since/)
      await end(/Weight 3/, /Weight 3: by ann/)
      await end(/label repair/, /by ann, with the label repair/)
      expect(await listAuthors('')).toEqual(['ann'])
    })
  })

  test("an instance's return names another user's drain, and asks", async () => {
    await register('asked', '127.0.2')
    await asAnn('instance drain asked 127.0.2.1:80')
    await browser.visit(`${server().url}/#/services/DEFAULT_GROUP/asked`, async (page) => {
      const dialog = page.getByRole('dialog', { name: 'End the drains of others too?' })
      await button(page, 'Return to service').click()
      await dialog.getByText('127.0.2.1:80: by ann, since').waitFor()
      expect(await auditPage(page, 'other-drains')).toEqual([])
      await button(dialog, 'Cancel').click()
      await page.getByText('127.0.2.1:80 stays drained by others.').waitFor()
      expect(await listAuthors('127.0.2.1')).toEqual(['ann'])
      await button(page, 'Return to service').press('Enter')
      await button(dialog, 'End these too').press('Enter')
      await page.getByText('127.0.2.1:80 is no longer draining.').waitFor()
      expect(await listAuthors('127.0.2.1')).toEqual([])
    })
  })

  test("the undo of a host's drain leaves another user's, and its return asks", async () => {
    await register('hosted', '127.0.3')
    await browser.visit(`${server().url}/#/hosts/127.0.3.1`, async (page) => {
      await button(page, 'Drain host').click()
      await page.getByRole('dialog').waitFor()
      await asAnn('host drain 127.0.3.1')
      await button(page.getByRole('dialog'), 'Drain host').click()
      await button(page, 'Undo').press('Enter')
      await page.getByText('127.0.3.1 stays drained by others.').waitFor()
      expect(await listAuthors('127.0.3.1')).toEqual(['ann'])
      await button(page, 'Return to service').press('Enter')
      await button(page.getByRole('dialog'), 'End these too').press('Enter')
      await page.getByText('1 instance returned to service.').waitFor()
      expect(await listAuthors('127.0.3.1')).toEqual([])
    })
  })

  test("a bulk undrain asks once about other users' drains", async () => {
    await register('bulk', '127.0.4')
    await asAnn('instance drain bulk 127.0.4.1:80')
    await browser.visit(`${server().url}/#/services?search=bulk`, async (page) => {
      await page.getByRole('row', { name: 'bulk' }).getByRole('checkbox').check()
      await button(page, 'Return to service').click()
      await page.getByRole('dialog').getByText('bulk 127.0.4.1:80: by ann').waitFor()
      await button(page.getByRole('dialog'), 'End these too').press('Enter')
      await eventually(async () => expect(await listAuthors('127.0.4.1')).toEqual([]))
    })
  })
})

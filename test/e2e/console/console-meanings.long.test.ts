import { afterEach, describe, expect, test } from 'vitest'
import type { User } from '../../../src/api/administration.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { button, ConfigSite, signIn } from './config-site.ts'
import { PASSWORD } from './dialog-cases.ts'

const browser = new TestBrowser()
const KINDS = ['client', 'reader', 'writer']

describe.skipIf(!HAS_CHROMIUM)(
  'choices and names mean what they show (skipped without Chromium)',
  () => {
    const site = sharedServer(() => ConfigSite.start(browser))
    afterEach(() => {
      expect(browser.takeErrors()).toEqual([])
    })
    const addRole = (role: string, resource: string): Promise<string> =>
      site().call('POST /cairn/v1/roles/rights', { role, resource, action: 'rw' })
    const addService = (serviceName: string): Promise<string> =>
      site().call('POST /nacos/v1/ns/instance', { serviceName, ip: '127.0.0.51', port: '80' })
    const addRecord = (name: string, values: string, more = {}): Promise<string> =>
      site().call('POST /cairn/v1/record', { name, values, acceptAll: 'true', ...more })

    test('a custom role with the name of a built-in kind is granted as itself', async () => {
      for (const role of KINDS) await addRole(role, 'public:G:config/one')
      const page = await site().load('ann', '#/people')
      const dialog = page.getByRole('dialog')
      await button(page, 'New user').click()
      await dialog.getByLabel('Username').fill('narrow')
      await dialog.getByLabel('Role').selectOption({ label: 'writer' })
      await dialog.locator('[type=submit]').click()
      await page.getByRole('link', { name: 'narrow' }).waitFor()
      for (const label of ['client', 'reader']) {
        await site().load('ann', '#/people/narrow')
        await button(page, 'Grant role').click()
        await dialog.getByLabel('Role').selectOption({ label })
        await dialog.locator('[type=submit]').click()
        await dialog.waitFor({ state: 'detached' })
      }
      const users: User[] = JSON.parse(await site().call('GET /cairn/v1/users'))
      expect(users.find(({ name }) => name === 'narrow')?.roles.toSorted()).toEqual(KINDS)
    })

    test('a filter tells apart values that differ only in their spaces', async () => {
      await site().publish('one-space', 'a', { appName: 'a b' })
      await site().publish('two-spaces', 'a', { appName: 'a  b' })
      const page = await site().load('ann', '#/configs')
      await page.getByLabel('Application', { exact: true }).selectOption({ index: 1 })
      await expect
        .poll(() => page.locator('.config-name a').allInnerTexts())
        .toEqual(['two-spaces'])
    })

    test('access control names a namespace for which authentication is disabled', async () => {
      const scope = { namespaceId: 'lab' }
      await site().call('POST /nacos/v3/admin/core/namespace', { ...scope, namespaceName: 'lab' })
      await site().call('POST /cairn/v1/access/open', scope)
      const page = await site().load('ann', '#/people')
      const mode = await page.locator('.access > p').innerText()
      await site().call('POST /cairn/v1/access/close', scope)
      expect(mode).toBe('Disabled for lab, and enabled for the rest of the server.')
      await page.getByText('Enabled for all namespaces.', { exact: true }).waitFor()
    })

    test('on a phone, a role stays on one line', async () => {
      const account = {
        username: 'a-user-with-a-name-that-is-long-enough-to-wrap',
        role: 'writer@public',
      }
      await site().call('POST /cairn/v1/users', account)
      const page = await site().load('bob', '#/people')
      await page.setViewportSize({ width: 390, height: 800 })
      const tags = await Promise.all(
        ['writer@public', 'admin'].map((role) =>
          page.getByTitle(role, { exact: true }).first().boundingBox(),
        ),
      )
      for (const tag of tags) expect(tag?.height).toBeLessThan(25)
    })

    test('the DNS page leads to the host that shares its label with a service', async () => {
      await addService('db01')
      await addRecord('db01.lan', '10.0.0.5', { short: 'true' })
      const page = await site().load('ann', '#/dns?name=db01')
      const answer = page.getByRole('region', { name: 'Answer' })
      await answer.getByText('127.0.0.51').first().waitFor()
      const note = page.getByText('In DNS records, db01 means the host')
      await note.getByRole('link', { name: 'db01.lan' }).click()
      await answer.getByText('10.0.0.5').waitFor()
    })

    test('an ALIAS shows no TTL of its own, and tells of the addresses behind it', async () => {
      await addService('shop')
      await addRecord('shop.lan', '10.0.0.7', { ttl: '777' })
      const page = await site().load('ann', '#/records')
      const dialog = page.getByRole('dialog')
      await button(page, 'Actions for shop.lan A').click()
      await button(page, 'Edit').click()
      await dialog.getByLabel('Type').selectOption('ALIAS')
      await dialog.getByText('answer again if you delete the ALIAS').waitFor()
      expect(await dialog.getByLabel('TTL').count()).toBe(0)
      await dialog.getByLabel('Value').fill('shop')
      await dialog.locator('[type=submit]').click()
      const row = page.getByRole('row', { name: 'ALIAS shop.nacos' })
      expect(await row.getByRole('cell').nth(3).innerText()).toBe('of the service')
      await button(page, 'Actions for shop.lan ALIAS').click()
      await button(page, 'Delete').click()
      await dialog.getByText('shop.lan answers with its addresses 10.0.0.7').waitFor()
    })

    test('a user with a role only for records starts there, and reads a denial once', async () => {
      await addService('secret')
      await addRole('dns-team', 'record/*')
      await site().call('POST /cairn/v1/users', {
        username: 'dan',
        password: PASSWORD,
        role: 'dns-team',
      })
      await browser.visit(site().url, async (page) => {
        await signIn(page, 'dan')
        await button(page, 'Add record').waitFor()
        expect(await page.getByRole('link', { name: 'Overview' }).count()).toBe(0)
        await page.goto(`${site().url}/#/dns?name=secret.nacos`)
        await page.getByText('Clients receive 1 record').waitFor()
        expect((await page.getByRole('main').innerText()).match(/permission/gi)).toHaveLength(1)
      })
    })
  },
)

import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { TestServer } from '../../support/server.ts'

const EVIL = '<img src=x onerror=document.title="broken">'
const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'a namespace is created, filled by copy and import, and deleted (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await browser.visit(`${server.url}/#/namespaces`, async (page) => {
      await page.getByRole('button', { name: 'New namespace' }).press('Enter')
      await page.getByLabel('Name', { exact: true }).fill(EVIL)
      await page.getByRole('dialog').getByLabel('ID').fill('prod')
      await page.keyboard.press('Enter')
      const row = page.getByRole('row', { name: EVIL })
      await row.getByRole('checkbox').press('Space')
      await page.getByText('now rejects configs with syntax errors').waitFor()
      const broken = 'dataId=a.json&tenant=prod&group=G&type=json&content={'
      await expect(api.call('POST', `/nacos/v1/cs/configs?${broken}`)).rejects.toThrow()
      expect(await page.locator('img').count()).toBe(0)
      expect(await page.title()).toBe('Namespaces · Cairn')

      for (const [name, content] of [
        ['a.json', '{}'],
        ['b.json', '{'],
      ]) {
        await api.call('POST', `/nacos/v1/cs/configs?dataId=${name}&group=G&content=${content}`)
      }
      const read = (name: string): Promise<string> =>
        api.call('GET', `/nacos/v1/cs/configs?dataId=${name}&group=G&tenant=prod`)
      await page.goto(`${server.url}/#/configs`)
      await page.getByRole('link', { name: 'a.json' }).waitFor()
      for (const key of ['j', 'x', 'j', 'x']) await page.keyboard.press(key)
      const download = page.waitForEvent('download')
      await page
        .getByText('2 selected')
        .locator('..')
        .getByRole('button', { name: 'Export' })
        .click()
      const archive = await (await download).path()
      await page.getByRole('button', { name: 'Clone…' }).press('Enter')
      await page.getByLabel('Target namespace').selectOption('prod')
      await page.getByRole('dialog').getByRole('button', { name: 'Preview' }).press('Enter')
      // The strict namespace rejects invalid content.
      await page.getByRole('row', { name: 'b.json' }).locator('.state.bad').waitFor()
      await page.getByRole('button', { name: `Clone 1 config to ${EVIL}` }).press('Enter')
      await page.getByRole('button', { name: 'Skip and continue' }).press('Enter')
      await page.getByText('Cloned 1 config').waitFor()
      expect(await read('a.json')).toBe('{}')
      await page.getByRole('button', { name: 'Undo' }).press('Enter')
      await page.getByText('Changes undone').waitFor()
      await expect(read('a.json')).rejects.toThrow()

      await api.call('POST', '/nacos/v1/cs/configs?dataId=a.json&group=G&tenant=prod&content=[]')
      await page.goto(`${server.url}/#/configs/import?namespace=prod`)
      await page.getByLabel('Select ZIP file').setInputFiles(archive)
      await page.getByText('1 missing, 1 different').waitFor()
      // Existing configs are replaced only if selected.
      expect(await page.getByLabel('Select a.json').isChecked()).toBe(false)
      await page.getByRole('link', { name: 'a.json' }).press('Enter')
      await page.getByText('1 line added, 1 removed').waitFor()
      await page.getByRole('button', { name: `Import into ${EVIL}` }).press('Enter')
      await page.getByText('The contents are identical.').waitFor()
      expect(await read('a.json')).toBe('{}')
      expect(await page.locator('img').count()).toBe(0)

      await page.goto(`${server.url}/#/configs`)
      await page.getByRole('button', { name: 'Delete…' }).press('Enter')
      await page.getByLabel('Type 2 to confirm').fill('2')
      await page.keyboard.press('Enter')
      await page.getByText('Deleted 2 configs').waitFor()

      await page.goto(`${server.url}/#/namespaces`)
      await row.getByRole('button', { name: 'More actions for' }).press('Enter')
      await page.getByRole('button', { name: 'Delete' }).press('Enter')
      const deletes = page.getByRole('dialog').getByRole('button', { name: 'Delete' })
      expect(await deletes.isDisabled()).toBe(true)
      await page.getByLabel(`Type ${EVIL} to confirm`).fill(EVIL)
      await deletes.press('Enter')
      await row.waitFor({ state: 'detached' })
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'an account gets a role and a key, then login is required (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    const users = '/cairn/v1/users'
    await browser.visit(`${server.url}/#/people`, async (page) => {
      const dialog = page.getByRole('dialog')
      const create = async (name: string, kind: string): Promise<string> => {
        await page.getByRole('button', { name: 'New user' }).press('Enter')
        await dialog.getByLabel('Username').fill(name)
        await dialog.getByLabel('Role').selectOption(kind)
        const password = await dialog.getByLabel('Password').inputValue()
        await page.keyboard.press('Enter')
        await page.getByRole('link', { name }).waitFor()
        // The dialog cannot be opened again until its `close` event has removed it.
        await page.locator('dialog').waitFor({ state: 'detached' })
        return password
      }
      const password = await create('ops', 'admin')
      await create('shop', 'client')
      await page.getByRole('link', { name: 'shop' }).press('Enter')
      await page.getByText('Read and write all services in public').waitFor()
      await page.getByRole('button', { name: 'New API key' }).press('Enter')
      await dialog.getByLabel('Description').fill(EVIL)
      await page.keyboard.press('Enter')
      await dialog.getByText(/^cairn_/).waitFor()
      await dialog.getByRole('button', { name: 'Done' }).press('Enter')
      await page.getByText(EVIL).waitFor()
      expect(await page.locator('img').count()).toBe(0)
      await page.getByRole('button', { name: 'Revoke client@public' }).press('Enter')
      await page.getByText('Revoked client@public from shop').waitFor()
      const reply = await api.call('GET', `${users}?username=shop`)
      expect(JSON.parse(reply)).toMatchObject([{ roles: [], keys: [{ note: EVIL }] }])

      await page.goto(`${server.url}/#/overview`)
      await page.getByRole('main').getByRole('link', { name: 'Access control' }).press('Enter')
      await page.getByRole('button', { name: 'Enable authentication…' }).press('Enter')
      await dialog.getByText('You will also need to sign in.').waitFor()
      await dialog.getByRole('button', { name: 'Enable' }).press('Enter')
      await page.getByRole('textbox', { name: 'Username' }).fill('ops')
      await page.getByRole('textbox', { name: 'Password' }).fill(password)
      await page.keyboard.press('Enter')
      await page.getByText('Enabled for all namespaces.', { exact: true }).waitFor()

      await page.getByRole('button', { name: 'ops: account' }).press('Enter')
      await page.getByRole('button', { name: 'Change password' }).press('Enter')
      await dialog.getByLabel('Current password').fill('wrong')
      await dialog.getByLabel('New password').fill('another secret')
      await dialog.getByLabel('Repeat password').fill('another secret')
      await page.keyboard.press('Enter')
      await dialog.getByText('The current password is incorrect.').waitFor()
      await dialog.getByLabel('Current password').fill(password)
      await page.keyboard.press('Enter')
      await page.getByText('Password changed').waitFor()

      // A role can be granted again, so only losing one's own administrator role is confirmed.
      await page.getByRole('link', { name: 'ops' }).press('Enter')
      await page.getByRole('button', { name: 'Revoke admin' }).press('Enter')
      await dialog.getByText('Revoke your own administrator role?').waitFor()
      await dialog.getByRole('button', { name: 'Continue' }).press('Enter')
      await page.getByText('ops is the last administrator').waitFor()
    })
  },
)

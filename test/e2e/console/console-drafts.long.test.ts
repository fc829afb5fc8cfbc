import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser, write } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const browser = new TestBrowser()
const NAME = 'groupName=shop&dataId=orders.yaml'

describe.skipIf(!HAS_CHROMIUM)('drafts of configs (skipped without Chromium)', () => {
  const server = sharedServer(async () => await TestServer.start())
  const urlOf = (tab = ''): string => `${server().url}/#/configs/shop/orders.yaml${tab}`

  test('encrypted content keeps its key through restore, beta and full release', async () => {
    const other = new OtherUser(server().url)
    const api = new NacosApi(server().url)
    const published = async (): Promise<unknown> => {
      const text = await api.call('GET', `/cairn/v1/config?${NAME}`)
      return (JSON.parse(text) as { published: unknown }).published
    }
    await other.publish('one', { type: 'text', encryptedDataKey: 'k1' })
    await other.publish('two', { type: 'text', encryptedDataKey: 'k2' })
    await browser.visit(urlOf('/history'), async (page) => {
      await page.getByRole('button', { name: 'Roll back to version 1' }).click()
      await page.getByRole('button', { name: 'Gray release…' }).click()
      await page.getByLabel('Client IP addresses').fill('127.0.0.2')
      // The page below the dialog would publish to all.
      await page.keyboard.press('Control+Enter')
      await page.getByRole('button', { name: 'Start gray release' }).click()
      await page.getByText('Version 3 is in beta on 127.0.0.2.').waitFor()
      expect(await published()).toMatchObject({ content: 'two', encryptedDataKey: 'k2' })
      await page.getByRole('button', { name: 'Discard' }).click()
      await page.getByRole('button', { name: 'Publish to all' }).click()
      await page.getByRole('dialog').getByRole('button', { name: 'Publish to all' }).click()
      await page.getByText('Version 4 published').waitFor()
      expect(await published()).toMatchObject({ content: 'one', encryptedDataKey: 'k1' })
    })
  })

  test('a draft in public keeps the storage key of earlier releases', async () => {
    await new OtherUser(server().url).publish('published', { type: 'text' })
    await browser.visit(urlOf('?namespace=public'), async (page) => {
      await write(page, 'unpublished')
      await expect
        .poll(() => page.evaluate("localStorage.getItem('cairn.draft./shop/orders.yaml')"))
        .toContain('unpublished')
    })
  })

  test('plain text needs a confirmation, and a rollback restores key and attributes', async () => {
    const api = new NacosApi(server().url)
    const read = async (): Promise<unknown> =>
      JSON.parse(await api.call('GET', `/cairn/v1/config?${NAME}`))
    await new OtherUser(server().url).publish('c1', {
      type: 'text',
      encryptedDataKey: 'k',
      desc: 'Old',
    })
    await browser.visit(urlOf(), async (page) => {
      const publish = page.getByRole('button', { name: /^Publish/ })
      await write(page, 'secret')
      await page.goto(urlOf('/review'))
      await publish.click()
      await page.getByRole('button', { name: 'Publish anyway' }).click()
      await page.getByText(/Version \d+ published/).waitFor()
      expect(await read()).toMatchObject({ published: { content: 'secret', encryptedDataKey: '' } })
      await api.call('PUT', `/cairn/v1/config/details?${NAME}&desc=New&configTags=new`)
      await page.goto(urlOf('/history'))
      await page.reload()
      await page.getByRole('button', { name: 'Roll back to version' }).first().click()
      await page.getByText('The rollback also restores').waitFor()
      await publish.click()
      await expect.poll(read).toMatchObject({
        published: { content: 'c1', encryptedDataKey: 'k' },
        about: { description: 'Old', labels: [] },
      })
    })
  })

  test('after a conflict the type is the one that was chosen last', async () => {
    const other = new OtherUser(server().url)
    await other.publish('a: 1\n')
    await browser.visit(urlOf(), async (page) => {
      await write(page, 'a: 2\n')
      await other.publish('a: 3\n', { type: 'properties' })
      await page.getByRole('radio', { name: 'Yours' }).check()
      await page.getByRole('button', { name: 'Resolve conflicts' }).click()
      expect(await page.getByRole('combobox', { name: 'Format' }).inputValue()).toBe('properties')
    })
  })

  test('an import asks before it replaces an encrypted config with plain text', async () => {
    const other = new OtherUser(server().url)
    const read = (): Promise<string> =>
      new NacosApi(server().url).call('GET', `/cairn/v1/config?${NAME}`)
    await other.publish('a: plain\n')
    const answer = await sendRequest(`${server().url}/cairn/v1/configs/export`, { method: 'POST' })
    const buffer = Buffer.from(await answer.arrayBuffer())
    await other.publish('ciphertext', { encryptedDataKey: 'k' })
    await browser.visit(`${server().url}/#/configs/import`, async (page) => {
      const file = { name: 'configs.zip', mimeType: 'application/zip', buffer }
      await page.getByLabel('Select ZIP file').setInputFiles(file)
      await page.getByRole('checkbox', { name: 'Select orders.yaml' }).check()
      const start = page.getByRole('button', { name: /^Import 1 config/ })
      const dialog = page.getByRole('dialog', { name: 'Publish without encryption?' })
      await start.click()
      await dialog.getByText('1 encrypted config: shop/orders.yaml').waitFor()
      await dialog.getByRole('button', { name: 'Cancel' }).click()
      expect(await read()).toContain('ciphertext')
      await start.click()
      await dialog.getByRole('button', { name: 'Publish anyway' }).click()
      await expect.poll(read).toContain('a: plain')
    })
  })

  test('the selection in one archive does not carry over to the next', async () => {
    const other = new OtherUser(server().url)
    const exported = async (content: string): Promise<Buffer> => {
      await other.publish(content)
      const answer = await sendRequest(`${server().url}/cairn/v1/configs/export`, {
        method: 'POST',
      })
      return Buffer.from(await answer.arrayBuffer())
    }
    const archives = [await exported('a: 1\n'), await exported('a: 2\n')]
    await other.publish('a: 3\n')
    await browser.visit(`${server().url}/#/configs/import`, async (page) => {
      const tick = page.getByRole('checkbox', { name: 'Select orders.yaml' })
      for (const buffer of archives) {
        const file = { name: 'configs.zip', mimeType: 'application/zip', buffer }
        await page.getByLabel('Select ZIP file').setInputFiles(file)
        await eventually(async () => expect(await tick.isChecked()).toBe(false))
        await tick.check()
      }
    })
  })
})

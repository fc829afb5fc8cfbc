import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { OtherUser, publishFromReview, reviewAndPublish, write } from './config-page.ts'
import { sendRequest } from '../../support/send-request.ts'
import { TestServer } from '../../support/server.ts'

const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'a config is written, fixed, reviewed, published and restored (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await browser.visit(`${server.url}/#/configs`, async (page) => {
      await page.getByRole('button', { name: 'New config' }).click()
      await page.getByRole('dialog').getByLabel('Data ID').fill('orders.yaml')
      await page.getByRole('dialog').getByLabel('Group').fill('shop')
      await page.keyboard.press('Enter')
      await page.getByRole('link', { name: 'Details' }).click()
      await page.getByRole('button', { name: 'Edit details' }).click()
      await page.getByRole('dialog').getByLabel('Description').fill('Checkout')
      await page.getByRole('dialog').getByLabel('Tags').fill('web, prod')
      await page.keyboard.press('Enter')
      await page.getByRole('link', { name: 'Edit' }).click()
      await write(page, 'pool: 20\n\ttimeout: 5s\n')
      await page.getByText('Line 2: use spaces instead of tabs').waitFor()
      await write(page, 'pool: 20\n')
      await page.getByText('Valid YAML').waitFor()
      await page.keyboard.press('Control+Enter')
      const note = page.getByPlaceholder('Shown in the version history')
      for (const width of [1280, 390]) {
        await page.setViewportSize({ width, height: 720 })
        const field = await note.boundingBox()
        const changes = await page.locator('.diff').boundingBox()
        expect(field?.y).toBeLessThan(changes?.y ?? 0)
      }
      await page.setViewportSize({ width: 1280, height: 720 })
      await note.fill('the first one')
      await page.keyboard.press('Control+Enter')
      await page.getByText('Version 1 published').waitFor()
      expect(await other.read()).toBe('pool: 20\n')
      const stored = await sendRequest(
        `${server.url}/cairn/v1/config?groupName=shop&dataId=orders.yaml`,
      )
      expect(await stored.json()).toMatchObject({
        about: { description: 'Checkout', labels: ['web', 'prod'] },
      })

      await page.getByRole('link', { name: 'Edit' }).click()
      await write(page, 'pool: 40\n')
      await page.getByRole('button', { name: 'Review 1 change' }).click()
      await page.locator('.diff').waitFor()
      expect(await page.locator('.diff ins').allTextContents()).toEqual(['40'])
      await publishFromReview(page, 2)

      // Reading the config made this test a client, so the Listeners tab opens first.
      const history = page.getByRole('link', { name: 'History' })
      await history.click()
      await page.getByRole('row', { name: 'the first one' }).getByRole('button').click()
      await publishFromReview(page, 3)
      expect(await other.read()).toBe('pool: 20\n')
      await history.click()
      await page.getByRole('row', { name: 'Rollback to version 1' }).waitFor()
      await page.getByRole('button', { name: 'Undo' }).click()
      await page.getByText('Version 3 undone').waitFor()
      expect(await other.read()).toBe('pool: 40\n')

      await page.getByRole('link', { name: 'Edit' }).click()
      await write(page, 'pool: 20\n\ttimeout: 5s\n')
      await page.getByRole('button', { name: /^Review \d/ }).click()
      const publish = page.getByRole('button', { name: /^Publish( to \d+ clients?)?$/ })
      const confirmation = page.getByRole('dialog', { name: 'Publish with 1 syntax error?' })
      await publish.click()
      await confirmation.getByText('Line 2: use spaces instead of tabs').waitFor()
      // Nothing is published while the confirmation is open.
      expect(await publish.count()).toBe(1)
      await confirmation.getByRole('button', { name: 'Cancel' }).click()
      expect(await other.read()).toBe('pool: 40\n')
      await publish.click()
      await confirmation.getByRole('button', { name: 'Publish anyway' }).click()
      await page.getByText('Version 5 published').waitFor()

      // Insert text the way a phone keyboard pastes it.
      const long = Array.from({ length: 99 }, (_, i) => `key${i}: 1\n`).join('')
      await other.publish(long)
      await page.getByRole('link', { name: 'Edit' }).click()
      await page.getByText('key0').click()
      await page.keyboard.press('Control+End')
      await page.keyboard.insertText('more: 1\nyet: 1\n')
      await reviewAndPublish(page, 7)
      expect(await other.read()).toBe(`${long}more: 1\nyet: 1\n`)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'two users edit a config at once, and nothing is lost (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const other = new OtherUser(server.url)
    await other.publish('a: 1\nb: 2\nc: 3\n')
    await browser.visit(`${server.url}/#/configs/shop/orders.yaml`, async (page) => {
      await write(page, 'a: 9\nb: 2\nc: 3\n')
      await other.publish('a: 1\nb: 2\nc: 8\n')
      await page.getByText('release published version 2 while you were editing.').waitFor()
      await reviewAndPublish(page, 3)
      expect(await other.read()).toBe('a: 9\nb: 2\nc: 8\n')

      await page.getByRole('link', { name: 'Edit' }).click()
      await write(page, 'a: 9\nb: mine\nc: 8\n')
      await other.publish('a: 9\nb: theirs\nc: 8\n')
      await page.getByText('changed the same lines').waitFor()
      // The browser stores the draft, so it survives closing the window.
      await page.reload()
      await page.getByText('b: theirs').waitFor()
      await page.getByRole('radio', { name: 'Both' }).check()
      await page.getByRole('button', { name: 'Resolve conflicts' }).click()
      await page.getByRole('button', { name: /^Review \d/ }).click()
      await page.getByRole('button', { name: /^Publish/ }).click()
      // The merged content has a duplicate key.
      await page.getByRole('button', { name: 'Publish anyway' }).click()
      await page.getByText('Version 5 published').waitFor()
      expect(await other.read()).toBe('a: 9\nb: mine\nb: theirs\nc: 8\n')
    })
    // A window opened in the background refreshes when it becomes visible.
    await browser.visit(`${server.url}/#/configs/shop/orders.yaml`, async (page) => {
      await page.addInitScript(
        'Object.defineProperty(document, "hidden", { value: true, writable: true })',
      )
      await page.reload()
      await page.getByRole('link', { name: /^History ?5$/ }).waitFor()
      await other.publish('a: 2\n')
      await page.evaluate(
        'document.hidden = false; document.dispatchEvent(new Event("visibilitychange")); 0',
      )
      await page.getByRole('link', { name: /^History ?6$/ }).waitFor()
    })
  },
)

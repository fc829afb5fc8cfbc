import type { Page } from 'playwright-core'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { pressPageShortcut } from './page-shortcut.ts'
import { startSecured } from './secured-server.ts'

const browser = new TestBrowser()
/** Maximum number of focus steps. It exceeds the focusable elements of any page in this test. */
const STEPS_MAX = 100

interface Focused {
  readonly label: string
  readonly outline: string
}
const FOCUSED = `(() => {
  const { activeElement: one } = document
  const label = one.ariaLabel ?? one.labels?.[0]?.innerText ?? one.innerText
  return { label, outline: getComputedStyle(one).outlineStyle }
})()`

/**
 * Presses the key until an element with the given name has the focus, and checks that the focus is
 * visible.
 */
async function stepTo(page: Page, name: RegExp, key = 'Tab'): Promise<void> {
  const seen: string[] = []
  for (let i = 0; i < STEPS_MAX; i++) {
    await page.keyboard.press(key)
    const { label, outline } = await page.evaluate<Focused>(FOCUSED)
    seen.push(label)
    if (!name.test(label)) continue
    expect(outline).toBe('solid')
    return
  }
  expect.fail(`no ${String(name)} in ${seen.join(' | ')}`)
}

async function type(page: Page, ...keys: readonly string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key)
}

async function expectFocus(page: Page, selector: string): Promise<void> {
  await page.locator(`${selector}:focus`).waitFor()
}

async function heal(page: Page): Promise<void> {
  await stepTo(page, /^Details/)
  await page.keyboard.press('Enter')
  await page.getByText('Marked unhealthy by its client or an operator').waitFor()
  await expectFocus(page, 'main')
  await stepTo(page, /^Drain$/)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Return to service' }).waitFor()
  // The button has been removed, so its neighbour has the focus.
  await expectFocus(page, 'tr button')
  await page.getByRole('button', { name: 'Undo' }).waitFor()
  await type(page, 'u')
  await page.getByRole('button', { name: 'Return to service' }).waitFor({ state: 'detached' })
  await stepTo(page, /^Weight of 10.0.0.2:80$/)
  await type(page, 'Control+a', '3', 'Enter')
  await page.getByText('Weights saved and applied to DNS.').waitFor()
  await type(page, 'Escape', 'u')
  await page.getByRole('row', { name: '10.0.0.2:80' }).getByText('50%', { exact: true }).waitFor()
}

async function publish(page: Page): Promise<void> {
  await pressPageShortcut(page, 'c')
  await page.getByRole('link', { name: 'orders.yaml' }).waitFor()
  await type(page, 'j', 'Enter')
  await page.getByRole('button', { name: 'Review' }).waitFor()
  await page.keyboard.press('e')
  await expectFocus(page, '.editor')
  await page.keyboard.press('Control+a')
  await page.keyboard.type('a: 2')
  // The editor captures Tab until Escape is pressed.
  await page.keyboard.press('Escape')
  await stepTo(page, /^Review 1 change$/, 'Shift+Tab')
  await page.keyboard.press('Enter')
  await expectFocus(page, '.why')
  await page.keyboard.type('a reason')
  await stepTo(page, /^Publish/)
  await page.keyboard.press('Enter')
  await page.getByText('Version 2 published').waitFor()
  await expectFocus(page, 'main')
  await stepTo(page, /^Roll back to version 1$/)
  await page.keyboard.press('Enter')
  await page.getByRole('button', { name: 'Publish' }).waitFor()
  await stepTo(page, /^Publish/)
  await page.keyboard.press('Enter')
  await page.getByText('Version 3 published').waitFor()
}

test.skipIf(!HAS_CHROMIUM)(
  'every task can be done by keyboard (skipped without Chromium)',
  async () => {
    const { server, password } = await startSecured()
    await using _ = server
    await browser.visit(server.url, async (page) => {
      await expectFocus(page, '#name')
      await page.keyboard.type('ops')
      await page.keyboard.press('Tab')
      await page.keyboard.type(password)
      await page.keyboard.press('Enter')
      await page.getByRole('heading', { name: 'Needs attention' }).waitFor()
      await heal(page)
      await publish(page)
      // Closing a dialog restores the focus.
      await pressPageShortcut(page, 's')
      await page.getByRole('link', { name: 'orders' }).waitFor()
      await type(page, 'j', '?')
      await page.getByRole('dialog', { name: 'Keyboard shortcuts' }).waitFor()
      await page.keyboard.press('Escape')
      await expectFocus(page, 'a.name')
      await stepTo(page, /^ops: account$/, 'Shift+Tab')
      await page.keyboard.press('Enter')
      await stepTo(page, /^Sign out$/)
      await page.keyboard.press('Enter')
      await expectFocus(page, '#name')
    })
  },
)

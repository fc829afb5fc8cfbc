import type { Page } from 'playwright-core'

/**
 * Presses `g` and the key of a page. The console accepts the second key for only one second, so
 * both events carry the same timestamp, even if a busy host delays one of them.
 */
export async function pressPageShortcut(page: Page, pageKey: string): Promise<void> {
  const session = await page.context().newCDPSession(page)
  const timestamp = Date.now() / 1_000
  for (const key of ['g', pageKey]) {
    await session.send('Input.dispatchKeyEvent', { type: 'keyDown', key, text: key, timestamp })
    await session.send('Input.dispatchKeyEvent', { type: 'keyUp', key, timestamp })
  }
  await session.detach()
}

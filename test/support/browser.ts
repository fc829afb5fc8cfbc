import { existsSync } from 'node:fs'
import { chromium, type Browser, type BrowserContextOptions, type Page } from 'playwright-core'
import { afterAll, expect } from 'vitest'
import { HANG_MS, MAIN } from './server.ts'

/**
 * Path of the browser. Debian's chromium-headless-shell is preferred: the full browser builds a
 * window with its toolbars for every context, which takes several times as much CPU time.
 */
const PROGRAM = ['/usr/bin/chromium-headless-shell', '/usr/bin/chromium'].find(existsSync)
export const HAS_CHROMIUM: boolean = PROGRAM !== undefined

/** One browser shared by all tests of a file. Each page has its own browser context. */
export class TestBrowser {
  #browser: Promise<Browser> | undefined
  readonly #errors: string[] = []

  constructor() {
    afterAll(async () => await (await this.#browser)?.close())
  }

  /**
   * Runs `job` on the page at `url`. Page and console errors, including CSP violations, fail the
   * test.
   */
  async visit(
    url: string,
    job: (page: Page) => Promise<void>,
    options: BrowserContextOptions = {},
  ): Promise<void> {
    const errors: string[] = []
    const page = await this.#newPage(options, errors)
    const context = page.context()
    try {
      await loadFirstPage(page, url)
      await job(page)
      expect(errors).toEqual([])
    } finally {
      // An intercepted request may still be in flight.
      for (const tab of context.pages()) await tab.unrouteAll({ behavior: 'ignoreErrors' })
      await context.close()
    }
  }

  /** Opens a page that several tests share. Each of them should check `takeErrors`. */
  async open(url: string, options: BrowserContextOptions = {}): Promise<Page> {
    const page = await this.#newPage(options, this.#errors)
    await loadFirstPage(page, url)
    return page
  }

  /** Returns the errors that the pages from `open` have reported since the last call. */
  takeErrors(): readonly string[] {
    return this.#errors.splice(0)
  }

  async #newPage(options: BrowserContextOptions, errors: string[]): Promise<Page> {
    // Chromium's sandbox does not work as root.
    const args = process.getuid?.() === 0 ? ['--no-sandbox'] : []
    this.#browser ??= chromium.launch({ executablePath: PROGRAM ?? '', args })
    const browser = await this.#browser
    const context = await browser.newContext({ locale: 'en-GB', ...options })
    context.setDefaultTimeout(HANG_MS)
    const page = await context.newPage()
    page.on('pageerror', (error) => errors.push(error.message))
    page.on('console', (message) => {
      // Each test checks rejected requests itself.
      const isRefusal = message.text().startsWith('Failed to load resource')
      if (message.type() === 'error' && !isRefusal) errors.push(message.text())
    })
    return page
  }
}

/**
 * Opens `url`. A server that runs from source bundles the console during the first request. On an
 * overloaded host, that outlasts the 30 s after which the server closes a silent connection. The
 * build continues, so the request is repeated. A built server gets no second attempt.
 */
async function loadFirstPage(page: Page, url: string): Promise<void> {
  try {
    await page.goto(url)
  } catch (error) {
    if (MAIN.endsWith('.js') || !String(error).includes('ERR_EMPTY_RESPONSE')) throw error
    // The browser's error page would interrupt the next navigation.
    await page.waitForURL(/^chrome-error:/)
    await page.goto(url)
  }
}

import type { Page, Request, Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { HAS_REDIS } from '../../support/databases/redis.ts'
import { eventually } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { startDialogSite, type DialogSite } from './dialog-site.ts'
import { PREPARATION, WRITE_CASES, type WriteCase } from './write-cases.ts'

const browser = new TestBrowser()
const REFUSAL = 'the disk is full'

/** Collects each later message of success in `claims`, however briefly it is shown. */
const WATCH_CLAIMS = `{
  const read = () =>
    document.querySelector('[role=status] > .toast:not(.failed) > span')?.textContent
  const earlier = read()
  globalThis.claims = []
  new MutationObserver(() => {
    if (read() !== undefined && read() !== earlier) claims.push(read())
  }).observe(document, { subtree: true, childList: true, characterData: true, attributes: true })
}`

/** Clicks the confirming button of the topmost dialog, if there is one. */
const CONFIRM = `[...document.querySelectorAll('dialog[open]')].at(-1)
  ?.querySelector('.actions > button:last-child:not(:first-child)')?.click()`

async function startSite(): Promise<DialogSite> {
  await using stack = new AsyncDisposableStack()
  const site = stack.use(await startDialogSite(browser))
  for (const request of PREPARATION) await site.api(...request)
  stack.move()
  return site
}

function isWriteTo(route: string, request: Request): boolean {
  const { pathname, search } = new URL(request.url())
  const isPreview = `${search} ${request.postData()}`.includes('dryRun=true')
  return !isPreview && `${request.method()} ${pathname.replace('/cairn/v1', '')}` === route
}

/** Starts an action unless its form is open, and confirms it. Returns its write, which is held. */
async function sendWrite(page: Page, { sends, start }: WriteCase): Promise<Route> {
  let held: Route | undefined
  const [, path] = sends.split(' ')
  const urls = new RegExp(`${path}(?:\\?|$)`)
  await page.route(urls, async (route) => {
    if (held === undefined && isWriteTo(sends, route.request())) held = route
    else await route.fallback()
  })
  if (!(await hasForm(page))) await start(page)
  return eventually(async () => {
    if (held === undefined) await page.evaluate(CONFIRM)
    return held ?? expect.unreachable(`the page has not sent ${sends}`)
  })
}

async function hasForm(page: Page): Promise<boolean> {
  return (await page.locator('dialog[open] form').count()) > 0
}

describe.skipIf(!HAS_CHROMIUM)('writes that do not succeed (skipped without Chromium)', () => {
  const site = sharedServer(startSite)
  let loads = 0

  async function load({ prepare = [], route, before }: WriteCase): Promise<void> {
    const { url, api, pages } = site()
    for (const request of prepare) await api(...request)
    await pages.ann.unrouteAll({ behavior: 'ignoreErrors' })
    // A new query string reloads the page.
    await pages.ann.goto(`${url}/?${++loads}${route}`)
    await before?.(pages.ann)
    await pages.ann.evaluate(WATCH_CLAIMS)
  }

  test.for(Object.entries(WRITE_CASES))(
    '%s: a delayed, dropped or refused write is not reported as done',
    async ([name, writeCase], { skip }) => {
      skip(name === 'name a primary' && !HAS_REDIS, 'redis-server is not installed')
      const page = site().pages.ann
      const failure = page.locator('.toast.failed, .save-error').first()
      await load(writeCase)
      const delayed = await sendWrite(page, writeCase)
      // A form that closes says that it has saved.
      const isForm = writeCase.isForm === true
      const expectNoClaim = async (): Promise<void> => {
        await page.evaluate('new Promise(requestAnimationFrame)')
        expect(await page.evaluate('claims')).toEqual([])
        if (isForm) expect(await hasForm(page)).toBe(true)
      }
      await expectNoClaim()

      await delayed.abort()
      await failure.waitFor()
      await expectNoClaim()

      if (writeCase.isOfferedOnce) await load(writeCase)
      const refused = await sendWrite(page, writeCase)
      await refused.fulfill({ status: 500, json: { message: REFUSAL } })
      await page.getByText(REFUSAL).first().waitFor()
      await expectNoClaim()
      expect(browser.takeErrors()).toEqual([])
    },
  )
})

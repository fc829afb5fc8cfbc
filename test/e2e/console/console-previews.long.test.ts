import type { Locator, Page, Request, Route } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { FakeUpstream } from '../../adapters/dns/forward/fake-upstream.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { auditPage } from './page-audit.ts'
import { PREPARATION, PREVIEW_CASES } from './preview-cases.ts'

const browser = new TestBrowser()
const CHECKING = 'Checking what this change would break'
const FAILED = 'Cairn could not work out what this change would break.'
const UNCHECKED = 'Continue without a preview'

interface Site extends AsyncDisposable {
  readonly url: string
  readonly api: NacosApi
}

async function startSite(): Promise<Site> {
  await using stack = new AsyncDisposableStack()
  const upstream = stack.use(await FakeUpstream.start())
  const { url } = stack.use(
    await TestServer.start({ flags: [`--dns.forward=${upstream.address}`] }),
  )
  const api = new NacosApi(url)
  for (const [request, form] of PREPARATION) {
    const [method = '', path = ''] = request.split(' ')
    await api.call(method, `${path}?${new URLSearchParams(form).toString()}`)
  }
  const owned = stack.move()
  return { url, api, [Symbol.asyncDispose]: () => owned.disposeAsync() }
}

const button = (within: Page | Locator, name: string): Locator =>
  within.getByRole('button', { name, exact: true })

function isPreview(request: Request): boolean {
  if (request.url().includes('/import/check?')) return true
  return /\/impact\b|dryRun=true|\/config\/clients\?|\/service\/routing\?.*metadata=/.test(
    `${request.url()} ${request.postData()}`,
  )
}

function isWrite(request: Request): boolean {
  const isQuestion = isPreview(request) || request.url().endsWith('/instances/free')
  return request.method() !== 'GET' && !isQuestion
}

/** Holds the requests that match. Returns a function that waits for the next of them. */
async function hold(
  page: Page,
  matches: (request: Request) => boolean,
): Promise<() => Promise<Route>> {
  const held: Route[] = []
  await page.route('**/cairn/v1/**', async (route) => {
    if (matches(route.request())) held.push(route)
    else await route.fallback()
  })
  return () => eventually(() => held.shift() ?? expect.unreachable('no request has been sent'))
}

function watchWrites(page: Page): readonly string[] {
  const writes: string[] = []
  page.on('request', (request) => isWrite(request) && writes.push(request.url()))
  return writes
}

/** The enabled buttons of the topmost dialog. */
function choicesOf(page: Page): Promise<readonly string[]> {
  return page.getByRole('dialog').last().locator('.actions button:enabled').allInnerTexts()
}

describe.skipIf(!HAS_CHROMIUM)('requests without an answer (skipped without Chromium)', () => {
  const site = sharedServer(startSite)

  test.for(Object.entries(PREVIEW_CASES))(
    '%s: a delayed, dropped or refused preview does not look harmless',
    ([, { route, before, open, isIllustration }]) =>
      browser.visit(`${site().url}/${route}`, async (page) => {
        await before?.(page)
        const nextPreview = await hold(page, isPreview)
        await open(page)
        const delayed = await nextPreview()
        const writes = watchWrites(page)
        await page.getByRole('dialog').getByText(CHECKING).waitFor()
        if (!isIllustration) expect(await choicesOf(page)).toEqual(['Cancel'])

        const failure = page.getByRole('alert').filter({ hasText: FAILED })
        await delayed.abort()
        await failure.getByText('Cannot reach the server').waitFor()
        // A real click would wait for the shield against double clicks, in each of these cases.
        await button(failure, 'Retry').dispatchEvent('click')

        await (await nextPreview()).fulfill({ status: 503, json: { message: 'too busy' } })
        await failure.getByText('too busy').waitFor()
        const usual = (await choicesOf(page)).filter((text) => text !== UNCHECKED)
        if (!isIllustration) expect(usual).toEqual(['Cancel'])
        await button(page.getByRole('dialog').last(), 'Cancel').dispatchEvent('click')
        await failure.waitFor({ state: 'detached' })
        expect(writes).toEqual([])
      }),
  )

  test('a preview that works on the second try shows its risks and the usual button', () =>
    browser.visit(`${site().url}/#/hosts/127.0.0.31`, async (page) => {
      const nextPreview = await hold(page, isPreview)
      await button(page, 'Drain host').click()
      await (await nextPreview()).abort()
      await page.getByText(FAILED).waitFor()
      expect(await auditPage(page, 'failed-preview')).toEqual([])
      await button(page, 'Retry').click()
      await (await nextPreview()).continue()
      await page.getByText('The 95% of shop.nacos for the rest would have no healthy').waitFor()
      expect(await choicesOf(page)).toEqual(['Cancel', 'Drain host'])
    }))

  test('a preview fails after 20 s, and going on without it accepts no risk', async () => {
    const { api, url } = site()
    for (const ip of ['127.0.0.61', '127.0.0.62']) await api.register('pair', ip, 80, EPHEMERAL)
    await api.call('POST', '/cairn/v1/instance/drain?serviceName=pair&ip=127.0.0.62&port=80')
    await browser.visit(`${url}/#/services/DEFAULT_GROUP/pair`, async (page) => {
      await page.clock.install()
      const nextPreview = await hold(page, isPreview)
      await button(page.getByRole('row', { name: '127.0.0.61:80' }), 'Drain').click()
      await nextPreview()
      await page.clock.fastForward(20_000)
      await page.getByText('The server has not answered in time.').waitFor()
      await button(page, UNCHECKED).click()
      await page.getByText('Cairn has refused the change.').waitFor()
      expect(await api.listed('pair')).toEqual([expect.stringContaining('127.0.0.61')])
    })
  })

  test('enabling authentication does not name its effect from an old response', () =>
    browser.visit(`${site().url}/#/people`, async (page) => {
      await button(page, 'Enable authentication…').click()
      const dialog = page.getByRole('dialog')
      const effect = dialog.getByText(/anonymous access/)
      await effect.waitFor()
      await page.route('**/v1/access', (route) => route.abort())
      await dialog.getByText(FAILED).waitFor()
      expect(await effect.count()).toBe(0)
      expect(await choicesOf(page)).toEqual(['Cancel', UNCHECKED])
      await page.unrouteAll()
      await button(dialog, 'Retry').dispatchEvent('click')
      await effect.waitFor()
    }))

  test('a form whose write hangs can be closed after 20 s, and a late failure is reported', () =>
    browser.visit(`${site().url}/#/hosts/127.0.0.11`, async (page) => {
      await page.clock.install()
      const nextWrite = await hold(page, isWrite)
      await button(page, 'Drain host').click()
      const form = page.getByRole('dialog')
      await button(form, 'Drain host').click()
      const write = await nextWrite()
      expect(await button(form, 'Cancel').isDisabled()).toBe(true)
      await page.clock.fastForward(20_000)
      await form.getByText('the outcome is unknown').waitFor()
      expect(await choicesOf(page)).toEqual(['Close anyway'])
      await page.keyboard.press('Escape')
      await page.locator('dialog[data-name]').waitFor({ state: 'detached' })
      await write.fulfill({ status: 503, json: { message: 'too busy' } })
      await page.locator('.toast').getByText('too busy').waitFor()
    }))

  test('the failed preview of unsaved weights can be repeated', () =>
    browser.visit(`${site().url}/#/services/DEFAULT_GROUP/web`, async (page) => {
      await page.route('**/service/routing?*', (route) => route.abort())
      await page.getByLabel('Weight of 127.0.0.11:80').first().fill('3')
      await page.getByText(FAILED).waitFor()
      await page.unrouteAll()
      await button(page, 'Retry').click()
      await page.getByText(FAILED).waitFor({ state: 'detached' })
    }))

  test.for(['create a service', 'import records'])(
    '%s: neither Cancel nor Escape closes the form while it saves',
    (name) => {
      const { route, before, open } = PREVIEW_CASES[name] ?? expect.unreachable()
      return browser.visit(`${site().url}/${route}`, async (page) => {
        await before?.(page)
        const nextWrite = await hold(page, isWrite)
        const form = page.locator('dialog[data-name]')
        await open(page)
        if (name === 'import records') await button(form, 'Import').click()
        const write = await nextWrite()
        expect(await button(form, 'Cancel').isDisabled()).toBe(true)
        await button(form, 'Cancel').dispatchEvent('click')
        for (const _ of [1, 2, 3]) await page.keyboard.press('Escape')
        await write.abort()
        await form.getByText('Cannot reach the server').waitFor()
        await button(form, 'Cancel').click()
        await form.waitFor({ state: 'detached' })
      })
    },
  )
})

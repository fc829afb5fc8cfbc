import type { Locator, Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import type { HostResponse } from '../../../src/api/hosts.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { HAS_REDIS } from '../../support/databases/redis.ts'
import { EPHEMERAL } from '../../support/nacos-api.ts'
import { eventually } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { DIALOG_CASES, type DialogCase, type User } from './dialog-cases.ts'
import { signIn, startDialogSite } from './dialog-site.ts'
import { auditLanguages } from './page-audit.ts'

const browser = new TestBrowser()

/** Revokes the page's session on the server, without telling the page. */
async function endSession(page: Page): Promise<void> {
  await page.evaluate(`{
    const session = Object.values(localStorage).find((text) => text.includes('"secret"'))
    globalThis.fetch('login', { method: 'DELETE', headers: { 'cairn-session': JSON.parse(session).secret } })
  }`)
}

/** Submits a dialog, even if the sign-in dialog already covers it. */
async function submit(dialog: Locator): Promise<void> {
  await dialog.locator('[type=submit]:enabled').dispatchEvent('click')
}

function inputOf(page: Page): Promise<unknown> {
  return page.evaluate(`[...document.querySelectorAll('[data-name] :is(input, select, textarea)')]
    .map(({ value, checked }) => [value, checked])`)
}

async function saveAfterExpiry(
  page: Page,
  dialog: Locator,
  { isLocal }: DialogCase,
): Promise<void> {
  const typed = await inputOf(page)
  await endSession(page)
  await submit(dialog)
  if (!isLocal) await dialog.getByText('Not saved, because your session had ended').waitFor()
  const reauth = page.getByRole('dialog', { name: 'Your session has ended' })
  await signIn(reauth, 'bob')
  await reauth.waitFor({ state: 'detached' })
  if (isLocal) return
  expect(await inputOf(page)).toEqual(typed)
  await submit(dialog)
}

describe.skipIf(!HAS_CHROMIUM)('dialogs in two browsers (skipped without Chromium)', () => {
  const site = sharedServer(() => startDialogSite(browser))

  test('returning a host to service undoes exactly its drain', async () => {
    const { url, api, pages } = site()
    const ip = '127.0.0.31'
    const register = (name: string): Promise<string> =>
      api(`POST /nacos/v1/ns/instance?serviceName=${name}&ip=${ip}&port=80${EPHEMERAL}`)
    const states = async (): Promise<unknown> => {
      const { instances } = JSON.parse(await api(`GET /cairn/v1/host?ip=${ip}`)) as HostResponse
      return Object.fromEntries(instances.map(({ name, state, drain }) => [name, [state, drain]]))
    }
    for (const name of ['drained', 'plain']) await register(name)
    await api(`POST /cairn/v1/instance/drain?serviceName=drained&ip=${ip}&port=80`)
    const before = await states()
    const page = pages.ann
    await page.goto(`${url}/#/hosts/${ip}`)
    await page.getByRole('button', { name: 'Drain host' }).click()
    await page.getByLabel('Keep the host drained when its applications restart').check()
    await submit(page.getByRole('dialog'))
    await page.getByText('2 instances drained.').waitFor()
    await page.getByText('All instances are').waitFor()
    await page.getByRole('button', { name: 'Return to service' }).click()
    await page.getByText('1 instance returned to service. 1 instance drained separately').waitFor()
    await api(`DELETE /nacos/v1/ns/instance?serviceName=plain&ip=${ip}&port=80`)
    await register('plain')
    expect(await states()).toEqual(before)
  })

  test('a page that lags behind a change does not call itself live', async () => {
    const { url, api, pages } = site()
    const page = pages.ann
    const register = (ip: string): Promise<string> =>
      api(`POST /nacos/v1/ns/instance?serviceName=slow&ip=${ip}&port=80${EPHEMERAL}`)
    await register('127.0.0.41')
    await page.goto(`${url}/#/services/DEFAULT_GROUP/slow`)
    await page.getByRole('row', { name: '127.0.0.41' }).waitFor()
    const { promise: released, resolve } = Promise.withResolvers<void>()
    await page.route('**/cairn/v1/service?*', (route) => released.then(() => route.continue()))
    await register('127.0.0.42')
    await page.getByRole('button', { name: 'Updating…' }).waitFor()
    resolve()
    await page.getByRole('row', { name: '127.0.0.42' }).waitFor()
    await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
    await page.unrouteAll({ behavior: 'wait' })
  })

  test.skipIf(!HAS_REDIS)('a contest shows the evidence of each server', async () => {
    const { url, pages } = site()
    await pages.ann.goto(`${url}/#/services/DEFAULT_GROUP/db`)
    await pages.ann.getByText('Database ID').nth(1).waitFor()
    expect(await auditLanguages(pages.ann, 'contest')).toEqual([])
  })

  test.for(Object.entries(DIALOG_CASES))(
    '%s loses nothing to a colleague or an ended session',
    async ([name, dialogCase], { skip }) => {
      skip(name === 'name-primary' && !HAS_REDIS, 'redis-server is not installed')
      const { prepare = [], route, open, fill, message, retry, stored, isAudited } = dialogCase
      const { url, api, pages } = site()
      const dialogOf = (user: User): Locator => pages[user].locator(`dialog[data-name="${name}"]`)
      for (const [request, form] of prepare) await api(request, form)
      for (const user of ['ann', 'bob'] as const) {
        // A new query string reloads the page.
        await pages[user].goto(`${url}/?${name}${route}`)
        await open(pages[user], user)
        await fill?.(dialogOf(user), user)
      }
      const ann = dialogOf('ann')
      const bob = dialogOf('bob')
      await submit(ann)
      await ann.waitFor({ state: 'detached' })
      const audit = async (): Promise<void> => {
        if (isAudited) expect(await auditLanguages(pages.bob, `dialog ${name}`)).toEqual([])
      }
      if (message === undefined) await audit()
      await saveAfterExpiry(pages.bob, bob, dialogCase)
      if (message !== undefined) {
        await pages.bob.getByText(message).first().waitFor()
        await retry?.(bob)
        await audit()
        if (retry !== undefined) await submit(bob)
      }
      if (message === undefined || retry !== undefined) await bob.waitFor({ state: 'detached' })
      const [request, ...texts] = stored ?? []
      await eventually(async () => {
        for (const text of texts) expect(await api(request ?? '')).toContain(text)
      })
      expect(browser.takeErrors()).toEqual([])
    },
  )
})

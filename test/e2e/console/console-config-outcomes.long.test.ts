import type { Locator, Page, Route } from 'playwright-core'
import { afterEach, describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { publishFromReview, write } from './config-page.ts'
import { button, ConfigSite, uploadArchive } from './config-site.ts'
import { PASSWORD } from './dialog-cases.ts'
import { auditLanguages } from './page-audit.ts'

const browser = new TestBrowser()
const NAMESPACE = '/nacos/v3/admin/core/namespace'
const IMPORT_CHECK = '**/import/check?*'
const BLUE = { tag: 'blue' }

const toastOf = (page: Page): Locator => page.locator('.toast > span')
const confirm = (page: Page, name: string | RegExp): Promise<void> =>
  button(page.getByRole('dialog').last(), name).press('Enter')

const END_SESSION = `fetch('login', { method: 'DELETE', headers: { 'cairn-session':
  JSON.parse(Object.values(localStorage).find((text) => text.includes('"secret"'))).secret } })`

async function signInAgain(page: Page): Promise<void> {
  const dialog = page.getByRole('dialog', { name: 'Your session has ended' })
  await dialog.locator('#name').fill('ann')
  await dialog.locator('#password').fill(PASSWORD)
  await dialog.locator('#password').press('Enter')
  await dialog.waitFor({ state: 'detached' })
}

/** Holds the next request for a URL pattern. The result's `route` resolves once it has been sent. */
async function holdNext(page: Page, url: string): Promise<{ route: Promise<Route> }> {
  const { promise, resolve } = Promise.withResolvers<Route>()
  await page.route(url, resolve, { times: 1 })
  return { route: promise }
}

describe.skipIf(!HAS_CHROMIUM)('what config pages report (skipped without Chromium)', () => {
  const site = sharedServer(() => ConfigSite.start(browser))
  afterEach(async () => {
    await site().pages.ann.unrouteAll({ behavior: 'ignoreErrors' })
    expect(browser.takeErrors()).toEqual([])
  })
  const createNamespace = async (namespaceId: string): Promise<{ namespaceId: string }> => {
    await site().call(`POST ${NAMESPACE}`, { namespaceId, namespaceName: namespaceId })
    return { namespaceId }
  }
  const contentOf = async (name: string, scope = {}): Promise<string | undefined> =>
    (await site().read(name, scope)).published?.content

  test('the undo of an import goes on after a conflict and a failure, and names both', async () => {
    const scope = await createNamespace('undone')
    const names = Array.from({ length: 12 }, (_, i) => `c${i + 10}`)
    const page = await site().load('ann', '#/configs/import?namespace=undone')
    await uploadArchive(page, Object.fromEntries(names.map((name) => [`G/${name}`, 'new'])))
    await button(page, 'Import 12 configs into undone').click()
    await page.getByText('Imported 12 configs').hover()
    await site().publish('c10', 'hotfix', scope)
    await page.route('**/cs/config?*dataId=c11*', (route) => route.abort(), { times: 1 })
    await button(page, 'Undo').click()
    await page.getByText('Reverted 10 of 12 configs').waitFor()
    const message = await toastOf(page).innerText()
    expect(message).toContain('G/c10: Not reverted, because somebody has changed it since.')
    expect(message).toContain('G/c11: Cannot reach the server.')
    await button(page, 'Undo').click()
    await page.getByText('Changes undone').waitFor()
    const contents = await Promise.all(names.map((name) => contentOf(name, scope)))
    expect(contents.filter(Boolean)).toEqual(['hotfix'])
  })

  test('an import names each config that would fail, and writes only once they are skipped', async () => {
    const scope = await createNamespace('checked')
    await site().publish('tried', 'gray', { ...scope, ...BLUE })
    const page = await site().load('ann', '#/configs/import?namespace=checked')
    await uploadArchive(page, {
      'G/huge': 'x'.repeat(1_200_000),
      'G/blank': ' \n',
      'G/tried': 'new',
    })
    await page.getByRole('row', { name: /blank.*will reject.*content/ }).waitFor()
    await page.getByRole('row', { name: /huge.*will reject/ }).waitFor()
    expect(await page.getByLabel('Select huge').isChecked()).toBe(false)
    await page.getByRole('row', { name: /tried.*gray release/ }).waitFor()
    await page.getByText('its clients do not get the new content').waitFor()
    await button(page, 'Import 1 config into checked').click()
    const question = page.getByRole('dialog', { name: 'Skip 2 configs?' })
    await question.waitFor()
    expect(await question.getByRole('listitem').allInnerTexts()).toEqual([
      expect.stringMatching(/^G\/huge: /),
      expect.stringMatching(/^G\/blank: .*content/),
    ])
    expect(await auditLanguages(page, 'skip configs')).toEqual([])
    await confirm(page, 'Cancel')

    await page.route(IMPORT_CHECK, (route) => route.abort(), { times: 1 })
    await button(page, 'Import 1 config into checked').click()
    await page.getByRole('dialog').getByText('Cannot reach the server.').waitFor()
    expect(await contentOf('tried', scope)).toBeUndefined()

    await confirm(page, 'Retry')
    await confirm(page, 'Skip and continue')
    await page.getByText('Imported 1 config').waitFor()
    expect(await contentOf('tried', scope)).toBe('new')
  })

  test('a comparison follows the changes of its source', async () => {
    const [source, target] = [await createNamespace('source'), await createNamespace('target')]
    for (const name of ['equal', 'moved']) {
      await site().publish(name, 'old', source)
      await site().publish(name, 'new', target)
    }
    const page = await site().load('ann', '#/configs/compare?namespace=target&from=source')
    await page.getByText('2 different').waitFor()
    await site().publish('moved', 'unseen', source)
    await site().publish('equal', 'new', source)
    await page.getByText('1 different, 1 identical').waitFor()
    await page.getByRole('row', { name: /moved.*has changed since the comparison/ }).waitFor()
  })

  test('an import writes nothing if the user leaves the namespace during its check', async () => {
    const [left, entered] = [await createNamespace('left'), await createNamespace('entered')]
    const page = await site().load('ann', '#/configs/import?namespace=left')
    const firstCheck = page.waitForResponse(IMPORT_CHECK)
    await uploadArchive(page, { 'G/stray': 'a' })
    await firstCheck
    const check = await holdNext(page, IMPORT_CHECK)
    await button(page, 'Import 1 config into left').click()
    const route = await check.route
    await page.evaluate(`location.hash = '#/configs/import?namespace=entered'`)
    await button(page, 'Import 1 config into entered').waitFor()
    await route.continue()
    // This import is checked after the abandoned one, so it also ends after that one would have.
    await uploadArchive(page, { 'G/wanted': 'a' })
    await page.getByRole('row', { name: 'wanted' }).waitFor()
    await button(page, 'Import 1 config into entered').click()
    await expect.poll(() => contentOf('wanted', entered)).toBe('a')
    expect(await contentOf('stray', left)).toBeUndefined()
    expect(await contentOf('stray', entered)).toBeUndefined()
  })

  test('the deletion of several configs can be stopped from its dialog', async () => {
    const scope = await createNamespace('stopped')
    const names = ['a', 'b', 'c', 'd', 'e']
    await Promise.all(names.map((name) => site().publish(name, 'kept', scope)))
    const page = await site().load('ann', '#/configs?namespace=stopped')
    await page.getByLabel('Select all listed configs').check()
    await button(page, 'Delete…').click()
    await page.getByLabel('Type 5 to confirm').fill('5')
    const stopped = Promise.withResolvers<void>()
    await page.route('**/cs/config?*', (route) => stopped.promise.then(() => route.continue()))
    await confirm(page, 'Delete')
    await button(page.getByRole('dialog'), 'Stop').click()
    stopped.resolve()
    await page.getByText(/3 of 5/).waitFor()
    const contents = await Promise.all(names.map((name) => contentOf(name, scope)))
    expect(contents.filter(Boolean)).toHaveLength(2)
  })

  test('an import says that its check is pending or has failed, and repeats it', async () => {
    const page = await site().load('ann', '#/configs/import')
    const check = await holdNext(page, IMPORT_CHECK)
    await uploadArchive(page, { 'G/blank': ' ' })
    await page.getByText('Checking what this change would break').waitFor()
    await (await check.route).abort()
    const failure = page.getByRole('alert').filter({ hasText: 'Cairn could not work out' })
    await button(failure, 'Retry').click()
    await page.getByRole('row', { name: /blank.*will reject/ }).waitFor()
    await page.locator('.preview-note').waitFor({ state: 'detached' })
  })

  test('a form whose preview finds the session ended offers Retry after the sign-in', async () => {
    const instance = { serviceName: 'web', ip: '127.0.0.71', port: '80' }
    await site().call('POST /nacos/v1/ns/instance', instance)
    const page = await site().load('ann', '#/hosts/127.0.0.71')
    const preview = await holdNext(page, '**/host/impact')
    await button(page, 'Drain host').click()
    const route = await preview.route
    await page.evaluate(END_SESSION)
    await route.continue()
    await signInAgain(page)
    const form = page.locator('dialog[data-name=drain-host]')
    await button(form, 'Retry').click()
    await expect.poll(() => button(form, 'Drain host').isEnabled()).toBe(true)
  })

  test('a comparison whose source fails says so, and no longer counts identical configs', async () => {
    for (const id of ['failing', 'twin'])
      await site().publish('same', 'a', await createNamespace(id))
    const page = await site().load('ann', '#/configs/compare?namespace=twin&from=failing')
    const summary = page.getByText('1 identical')
    await summary.waitFor()
    await page.route('**/v1/configs?namespaceId=failing', (route) =>
      route.fulfill({ status: 503, json: { message: 'too busy' } }),
    )
    await page.getByRole('alert').getByText('too busy').waitFor()
    expect(await summary.count()).toBe(0)
    await page.unrouteAll()
    await button(page, 'Retry').click()
    await summary.waitFor()
  })

  test('the export of a namespace names the configs that it omits', async () => {
    const scope = await createNamespace('exported')
    await site().publish('formal', 'a', scope)
    await site().publish('trial', 'b', { ...scope, ...BLUE })
    const page = await site().load('ann', '#/configs?namespace=exported&text=a')
    const download = page.waitForEvent('download')
    await button(page, 'Export').click()
    await download
    expect(await toastOf(page).innerText()).toMatch(/omits .* only a gray release: G\/trial$/)
  })

  test('stopping a gray release that a colleague has promoted claims no stop', async () => {
    await site().publish('promoted', 'old')
    await site().publish('promoted', 'gray', BLUE)
    const page = await site().load('ann', '#/configs/G/promoted')
    const stop = button(page, 'Stop the gray release of version 2')
    await stop.waitFor()
    // The page learns of the promotion only after the click.
    const clicked = Promise.withResolvers<void>()
    await page.route('**/v1/config?*', (route) => clicked.promise.then(() => route.continue()))
    await site().call('POST /cairn/v1/config/promote', {
      groupName: 'G',
      dataId: 'promoted',
      ...BLUE,
    })
    await stop.click()
    clicked.resolve()
    expect(await toastOf(page).innerText()).toMatch(/^Nothing was stopped/)

    await site().load('ann', '#/changes?search=promoted')
    await page.getByText('ends the gray release of version 2 for the label blue').waitFor()
  })

  test('a publication stops no gray release that its dialog has not shown', async () => {
    await site().publish('replaced', 'old')
    await site().publish('replaced', 'seen', BLUE)
    const page = await site().load('ann', '#/configs/G/replaced')
    await write(page, 'mine')
    await button(page, 'Review 1 change').click()
    await button(page, 'Publish').click()
    const box = page.getByLabel('Stop the gray release for Vipserver-Tag=blue')
    await box.check()
    await site().publish('replaced', 'unseen', BLUE)
    await page.getByText('Version 3 is released').waitFor()
    await confirm(page, 'Publish')
    await page.getByText('the gray releases have just changed').waitFor()
    await page.getByRole('dialog').getByText('Version 3 by ops').waitFor()
    expect(await box.isChecked()).toBe(false)
    expect(await site().read('replaced')).toMatchObject({
      published: { content: 'old' },
      tagged: [{ number: 3 }],
    })
    await confirm(page, 'Publish')
    await page.getByText('Version 4 published, except to the clients of a gray release').waitFor()
  })

  test('the list leads to a deleted config, also behind 500 newer changes', async () => {
    const scope = await createNamespace('busy')
    await site().publish('gone', 'a', scope)
    await site().delete('gone', scope)
    for (let round = 0; round < 10; round++) {
      const names = Array.from({ length: 51 }, (_, i) => `n${i}`)
      await Promise.all(names.map((name) => site().publish(name, `${round}`, scope)))
    }
    const page = await site().load('ann', '#/configs?namespace=busy')
    await page.getByRole('link', { name: 'Deleted configs' }).click()
    const link = page.getByRole('row', { name: 'deleted' }).getByRole('link', { name: 'gone' })
    await link.waitFor()
    expect(await page.locator('td.sentence a').count()).toBe(1)
    await link.click()
    await page.getByRole('link', { name: /^History/ }).waitFor()
  })

  test('a merge that repeats a key of a properties config asks before publishing', async () => {
    const name = 'app.properties'
    await site().publish(name, 'a=1\nb=2\nc=3')
    const page = await site().load('ann', `#/configs/G/${name}`)
    await write(page, 'pool=5\na=1\nb=2\nc=3')
    await site().publish(name, 'a=1\nb=2\nc=3\npool = 9')
    await page.getByText('Their changes were merged').waitFor()
    await button(page, 'Review 1 change').click()
    await button(page, 'Publish').click()
    await page.getByRole('dialog').getByText('Set more than once: pool').waitFor()
    await confirm(page, 'Cancel')
    expect((await site().read(name)).published?.number).toBe(2)
  })

  test('a conflict names everybody who has published since the draft began', async () => {
    await site().publish('shared', 'a\nb\nc')
    const ann = await site().load('ann', '#/configs/G/shared')
    await write(ann, 'ann\nb\nc')
    await site().publish('shared', 'ops\nb\nc')
    const bob = await site().load('bob', '#/configs/G/shared')
    await write(bob, 'ops\nb\nbob')
    await button(bob, 'Review 1 change').click()
    await publishFromReview(bob, 3)
    await ann.getByRole('heading', { name: 'ops, bob published versions' }).waitFor()
    await ann.getByRole('radio', { name: 'Theirs (ops, bob)' }).waitFor()
  })

  test('the deletion of a namespace notices a config that has arrived', async () => {
    const scope = await createNamespace('filled')
    const page = await site().load('ann', '#/namespaces')
    await button(page, 'More actions for filled').click()
    await button(page, 'Delete').click()
    await page.getByText('This namespace has no services or configs.').waitFor()
    await page.getByLabel('Type filled to confirm').fill('filled')
    const clicked = Promise.withResolvers<void>()
    await page.route('**/v1/me', (route) => clicked.promise.then(() => route.continue()))
    await site().publish('late', 'a', scope)
    await confirm(page, 'Delete')
    clicked.resolve()
    await page.getByText('Not deleted: the namespace is no longer empty.').waitFor()
    await page.getByRole('dialog').getByText('1 config').waitFor()
    expect(await site().call(`GET ${NAMESPACE}`, scope)).toContain('filled')
  })

  test('an administrator is told that a namespace is gone, not that it is read-only', async () => {
    const page = await site().load('ann', '#/configs/G/any?namespace=deleted')
    await page.getByText('The namespace deleted does not exist.').waitFor()
    expect(await page.getByText('read-only').count()).toBe(0)

    const instance = { namespaceId: 'deleted', serviceName: 'orphan', ip: '127.0.0.72', port: '80' }
    await site().call('POST /nacos/v1/ns/instance', instance)
    await site().load('ann', '#/services/DEFAULT_GROUP/orphan?namespace=deleted')
    await page.getByRole('row', { name: '127.0.0.72:80' }).waitFor()
    expect(await page.getByText('read-only').count()).toBe(0)
  })

  test('a draft and its change message outlast a session that ends before the publication', async () => {
    await site().publish('expiring', 'old')
    const page = await site().load('ann', '#/configs/G/expiring')
    await write(page, 'typed')
    await button(page, 'Review 1 change').click()
    await page.getByLabel('Change note').fill('my reason')
    // The session ends while the request is on its way.
    await page.route(
      '**/cs/config',
      (route) => page.evaluate(END_SESSION).then(() => route.continue()),
      { times: 1 },
    )
    await button(page, 'Publish').click()
    expect(await toastOf(page).innerText()).toMatch(/^Not saved, because your session had ended/)
    expect(await contentOf('expiring')).toBe('old')
    await signInAgain(page)
    await publishFromReview(page, 2)
    expect((await site().read('expiring')).published).toMatchObject({
      content: 'typed',
      message: 'my reason',
      by: 'ann',
    })
  })
})

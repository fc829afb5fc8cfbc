import type { Page } from 'playwright-core'
import { afterEach, describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { seedCount } from '../../support/long.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { publishFromReview, write } from './config-page.ts'
import { ConfigRace } from './config-race.ts'
import { button, ConfigSite, signIn, uploadArchive } from './config-site.ts'
import { PASSWORD } from './dialog-cases.ts'

const browser = new TestBrowser()
const DETAILS = { desc: 'first', appName: 'a1', configTags: 'x' }
const ABOUT = { description: 'first', app: 'a1', labels: ['x'] }
const NAMESPACE = 'POST /nacos/v3/admin/core/namespace'
const SEEDS = Array.from({ length: seedCount(6, 1) }, (_, index) => index + 1)

const linesOf = (page: Page): Promise<string[]> => page.locator('.cm-line').allTextContents()
const confirm = (page: Page, name: string): Promise<void> =>
  button(page.getByRole('dialog'), name).press('Enter')

describe.skipIf(!HAS_CHROMIUM)(
  'configs that several users change (skipped without Chromium)',
  () => {
    const site = sharedServer(() => ConfigSite.start(browser))
    afterEach(() => {
      expect(browser.takeErrors()).toEqual([])
    })

    test("a draft takes over a colleague's format, and diffs show a format", async () => {
      await site().publish('gateway', 'a: 1\n')
      const ann = await site().load('ann', '#/configs/G/gateway')
      await write(ann, 'a: 2\n')
      const bob = await site().load('bob', '#/configs/G/gateway')
      await bob.getByLabel('Format').selectOption('yaml')
      await button(bob, 'Review 1 change').click()
      await bob.getByText('Format: text → yaml').waitFor()
      await bob.getByText('The text is the same.').waitFor()
      await publishFromReview(bob, 2)
      await ann.getByText('bob published version 2 while you were editing').waitFor()
      await button(ann, 'Review 1 change').click()
      await publishFromReview(ann, 3)
      expect((await site().read('gateway')).published).toMatchObject({
        content: 'a: 2\n',
        type: 'yaml',
      })
      await bob.goto(`${bob.url()}?from=1&to=2`)
      await bob.getByText('Format: text → yaml').waitFor()
    })

    test("Ctrl+Z undoes the user's typing, and never a colleague's change", async () => {
      await site().publish('undo', 'a\nb\nc\nd\ne')
      const page = await site().load('ann', '#/configs/G/undo')
      await page.locator('.cm-line').nth(2).click()
      await page.keyboard.type(' mine')
      await site().publish('undo', 'A\nb\nc\nd\nE\nf')
      await expect.poll(() => linesOf(page)).toEqual(['A', 'b', 'c mine', 'd', 'E', 'f'])
      await page.keyboard.press('Control+z')
      await page.keyboard.press('Control+z')
      expect(await linesOf(page)).toEqual(['A', 'b', 'c', 'd', 'E', 'f'])

      await site().publish('undo', 'new')
      await expect.poll(() => linesOf(page)).toEqual(['new'])
      await page.keyboard.press('Control+z')
      expect(await linesOf(page)).toEqual(['new'])
    })

    test('other line endings create no draft, and later typing uses them', async () => {
      await site().publish('endings', 'a\nb')
      const page = await site().load('ann', '#/configs/G/endings')
      await page.locator('.cm-content').click()
      for (const [index, content] of ['a\r\nb', 'a\nb', 'a\r\nb'].entries()) {
        await site().publish('endings', content)
        await page.getByText(`Version ${index + 2}, published`).waitFor()
        expect(await linesOf(page)).toEqual(['a', 'b'])
        expect(await button(page, 'Discard draft').count()).toBe(0)
      }
      await page.keyboard.type('\nc')
      await button(page, 'Review 1 change').click()
      await publishFromReview(page, 5)
      expect((await site().read('endings')).published?.content).toBe('a\r\nb\r\nc')
    })

    test('a draft is shown only to its user, who can delete it on signing out', async () => {
      await site().publish('secret', 'published')
      await site().call('POST /cairn/v1/users', {
        username: 'carol',
        password: PASSWORD,
        role: 'reader@public',
      })
      const page = await site().load('bob', '#/configs/G/secret')
      const switchTo = async (user: string, choice?: string): Promise<void> => {
        await button(page, /: account$/).click()
        await button(page, 'Sign out').click()
        if (choice !== undefined) await confirm(page, choice)
        await signIn(page, user)
        await page.locator('.cm-line').waitFor()
      }
      await write(page, 'password: unpublished')
      // This draft is as an earlier release has stored it.
      await page.evaluate(`localStorage.setItem('cairn.draft./G/secret',
      localStorage.getItem('cairn.draft-of.bob//G/secret').replace('unpublished', 'older'))`)
      await switchTo('carol', 'Keep and sign out')
      expect(await linesOf(page)).toEqual(['published'])
      await switchTo('bob')
      expect(await linesOf(page)).toEqual(['password: unpublished'])
      await switchTo('bob', 'Delete and sign out')
      expect(await page.evaluate('JSON.stringify(localStorage)')).not.toContain('unpublished')
      expect(await linesOf(page)).toEqual(['password: older'])
      await button(page, 'Discard draft').click()
    })

    test('recreating a deleted config keeps its details', async () => {
      await site().publish('gone', 'a: 1', DETAILS)
      const page = await site().load('ann', '#/configs/G/gone')
      await write(page, 'a: 2')
      await site().delete('gone')
      await page.getByText('Publishing will recreate it').waitFor()
      await button(page, 'Review 1 change').click()
      await page.getByText('Description: Not set → first').waitFor()
      await publishFromReview(page, 3)
      expect((await site().read('gone')).about).toMatchObject(ABOUT)
    })

    test('the second creator of a config keeps the description, after a question', async () => {
      const page = await site().load('ann', '#/configs/G/twice/about')
      await button(page, 'Edit details').click()
      await page.getByLabel('Description').fill('by ann')
      await confirm(page, 'Save')
      await page.getByRole('link', { name: 'Edit', exact: true }).click()
      await write(page, 'ann')
      await site().publish('twice', 'ops', DETAILS)
      await page.getByRole('radio', { name: 'Yours' }).check()
      await button(page, 'Resolve conflicts').click()
      await button(page, 'Review 1 change').click()
      await button(page, 'Publish').click()
      await page.getByRole('dialog').getByText('Description: first → by ann').waitFor()
      await confirm(page, 'Publish anyway')
      await page.getByText('Version 2 published').waitFor()
      expect((await site().read('twice')).about).toMatchObject({ ...ABOUT, description: 'by ann' })
    })

    test.for(['deleted', 'replaced'])(
      'a rollback of a %s config through a gray release restores its details',
      async (dataId) => {
        await site().publish(dataId, 'old', DETAILS)
        if (dataId === 'deleted') await site().delete(dataId)
        else await site().publish(dataId, 'new', { desc: 'second', appName: '', configTags: '' })
        const ann = await site().load('ann', `#/configs/G/${dataId}/history`)
        await button(ann, 'Roll back to version 1').click()
        await button(ann, 'Gray release…').click()
        await ann.getByLabel('Client IP addresses').fill('127.0.0.2, 127.0.0.3')
        await confirm(ann, 'Start gray release')
        await ann.getByText('Gray release started').waitFor()
        await button(ann, 'Gray release…').press('Enter')
        await ann.getByLabel('Client IP addresses').fill('127.0.0.3')
        await ann.getByText('These clients lose the beta: 127.0.0.2.').waitFor()
        // Another user has no draft that could supply the details.
        const bob = await site().load('bob', `#/configs/G/${dataId}`)
        await button(bob, 'Publish to all').click()
        if (dataId === 'replaced') await bob.getByText('Description: second → first').waitFor()
        await confirm(bob, 'Publish to all')
        await bob.getByText('Version 4 published').waitFor()
        expect((await site().read(dataId)).about).toMatchObject(ABOUT)
      },
    )

    test('Changes names edits of details, the start and the end of a gray release, and the group', async () => {
      const pay = { groupName: 'PAY' }
      await site().publish('logged', 'a', pay)
      await site().call('PUT /cairn/v1/config/details', {
        ...pay,
        dataId: 'logged',
        desc: 'Payments',
      })
      await site().publish('logged', 'b', { ...pay, tag: 'blue' })
      await site().delete('logged', { ...pay, tag: 'blue' })
      await site().delete('logged', pay)
      const page = await site().load('ann', '#/changes?what=config&search=logged')
      await expect
        .poll(async () =>
          (await page.locator('td.sentence').allTextContents()).map((text) => text.trim()),
        )
        .toEqual(
          [
            'deleted',
            'gray release of version 2 stopped for the label blue',
            'gray release of version 2 started for the label blue',
            'description none → Payments',
            'published version 1',
          ].flatMap((text) => [`logged PAY ${text}`, 'ops']),
        )
    })

    test('the list has gray-only configs, and a bulk delete names groups and spares a hotfix', async () => {
      await site().publish('bulk', 'a', { groupName: 'PAY' })
      await site().publish('bulk', 'a', { groupName: 'DEFAULT_GROUP' })
      await site().publish('bulk-gray', 'a', { tag: 'blue' })
      const page = await site().load('ann', '#/configs?search=bulk')
      await page.getByRole('row', { name: /bulk-gray.*only a gray release/ }).waitFor()
      await page.getByLabel('Select all listed configs').check()
      await button(page, 'Delete…').click()
      const dialog = page.getByRole('dialog')
      await dialog.getByLabel('Type 3 to confirm').fill('3')
      const names = await dialog.getByRole('listitem').allTextContents()
      expect(names).toEqual(['PAY/bulk', 'DEFAULT_GROUP/bulk', 'G/bulk-gray'])
      await site().publish('bulk', 'hotfix', { groupName: 'PAY', srcUser: 'ops' })
      await page.locator('td', { hasText: 'version 2' }).waitFor()
      await confirm(page, 'Delete')
      await page
        .getByText(/Deleted 2 of 3 configs · PAY\/bulk: .*Somebody else has changed/)
        .waitFor()
      expect((await site().read('bulk', { groupName: 'PAY' })).published?.content).toBe('hotfix')
      expect((await site().read('bulk-gray')).about).toBeNull()
    })

    test("a deletion spares a gray release that has replaced the one on the user's page", async () => {
      await site().publish('tried', 'first', { tag: 'blue' })
      const page = await site().load('ann', '#/configs?search=tried')
      await button(page, 'More actions for tried').click()
      await button(page, 'Delete').press('Enter')
      await page.getByRole('dialog').waitFor()
      await site().publish('tried', 'second', { tag: 'blue' })
      await confirm(page, 'Delete')
      const toast = page.locator('.toast')
      expect(await toast.innerText()).toContain('Somebody else has changed this config')

      await page.locator('td', { hasText: 'version 2' }).waitFor()
      await button(page, 'More actions for tried').press('Enter')
      await button(page, 'Delete').press('Enter')
      await confirm(page, 'Delete')
      await toast.getByText('G/tried deleted').waitFor()
    })

    test('an import does not overwrite a hotfix until its diff has been reviewed', async () => {
      await site().publish('fixed', 'old')
      const page = await site().load('ann', '#/configs/import')
      await uploadArchive(page, { 'G/fixed': 'imported' })
      await page.getByRole('link', { name: 'fixed' }).click()
      await page.getByText('imported', { exact: true }).waitFor()
      await page.getByRole('link', { name: 'All differences' }).click()
      await page.getByLabel('Select fixed').check()
      await site().publish('fixed', 'hotfix')
      await page.getByText('This config has changed since the comparison').waitFor()
      await button(page, 'Import 1 config into public').click()
      await page.getByText('Imported 0 of 1 config').waitFor()
      expect((await site().read('fixed')).published?.content).toBe('hotfix')

      await page.getByRole('link', { name: 'fixed' }).click()
      await page.getByText('hotfix', { exact: true }).waitFor()
      await site().publish('fixed', 'second')
      await button(page, 'Compare again').click()
      await page.getByText('second', { exact: true }).waitFor()
      await button(page, 'Import into public').click()
      await page.getByText('Imported 1 config').waitFor()
    })

    test('an import previews format, details, rejections and files that are not UTF-8', async () => {
      const strict = { namespaceId: 'strict' }
      await site().call(NAMESPACE, { ...strict, namespaceName: 'strict' })
      await site().call('PUT /cairn/v1/namespace/strict', { ...strict, value: 'true' })
      await site().publish('same', 'a: 1', { ...strict, appName: 'kept' })
      const page = await site().load('ann', '#/configs/import?namespace=strict')
      await uploadArchive(page, {
        'G/same': 'a: 1',
        'G/bad.json': '{',
        'G/gbk.txt': Buffer.from([0xd6, 0xd0]),
        '.metadata.yml': 'metadata:\n- group: G\n  dataId: same\n  type: yaml\n  desc: Archived\n',
      })
      await page.getByText('Format: text → yaml · Description: Not set → Archived').waitFor()
      await page.getByRole('row', { name: /bad.json.*This namespace will reject/ }).waitFor()
      expect(await page.locator('.left-out li').allTextContents()).toEqual(['G/gbk.txt'])
      await page.getByLabel('Select same').check()
      await button(page, 'Import 1 config into strict').click()
      await confirm(page, 'Skip and continue')
      await page.getByText('Imported 1 config').waitFor()
      expect(await site().read('same', strict)).toMatchObject({
        published: { type: 'yaml' },
        about: { description: 'Archived', app: 'kept' },
      })
      await button(page, 'Undo').click()
      await page.getByText('Changes undone').waitFor()
      expect(await site().read('same', strict)).toMatchObject({
        published: { type: 'text' },
        about: { description: '', app: 'kept' },
      })
    })

    test('New config names an existing config, and a clone survives a reload', async () => {
      await site().publish('c1', 'a')
      const page = await site().load('ann', '#/configs?search=c1')
      const dialog = page.getByRole('dialog')
      await button(page, 'New config').click()
      await dialog.getByLabel('Data ID').fill('c1')
      await dialog.getByLabel('Group').fill('G')
      await confirm(page, 'Continue')
      await dialog.getByText('G/c1 already exists.').waitFor()
      await confirm(page, 'Cancel')

      await button(page, 'More actions for c1').click()
      await button(page, 'Clone…').click()
      await dialog.getByLabel('Target namespace').selectOption('public')
      await dialog.getByLabel('Data ID').fill('c1-copy')
      await confirm(page, 'Preview')
      await page.getByText('renamed from G/c1').waitFor()
      await page.reload()
      await page.getByText('renamed from G/c1').waitFor()
      const bob = await site().load('bob', new URL(page.url()).hash)
      await bob.getByText('This browser tab does not have the selection').waitFor()
    })

    test('a publish whose reply is lost is reported as far as it is known', async () => {
      await site().publish('lost', 'a')
      const page = await site().load('ann', '#/configs/G/lost')
      await page.route('**/nacos/v3/admin/cs/config', async (route) => {
        await route.fetch()
        await route.abort()
      })
      await write(page, 'b')
      await button(page, 'Review 1 change').click()
      await publishFromReview(page, 2)

      await page.getByRole('link', { name: 'Edit', exact: true }).click()
      await write(page, 'c')
      await button(page, 'Review 1 change').click()
      await page.route('**/cairn/v1/config?*', (route) => route.abort())
      await button(page, 'Publish').click()
      await page.getByText('your draft may or may not be published').waitFor()
      await page.unrouteAll({ behavior: 'wait' })
      await page.reload()
      await page.getByText('Version 3 published').waitFor()
    })

    test('namespaces are described truthfully, also on a phone', async () => {
      for (const namespaceId of ['dev1', 'dev2'])
        await site().call(NAMESPACE, { namespaceId, namespaceName: 'dev' })
      await site().publish('kept', 'a', { namespaceId: 'dev1' })
      const instance = { serviceName: 'web', ip: '127.0.0.9', port: '80', ephemeral: 'false' }
      await site().call('POST /nacos/v1/ns/instance', { ...instance, namespaceId: 'dev2' })
      await site().call('PUT /cairn/v1/namespace/alias', { namespaceId: 'dev2', alias: 'test' })
      await site().call('POST /cairn/v1/record', { name: 'nas.lan', values: '192.168.100.200' })
      const page = await site().load('ann', '#/namespaces')
      const dialog = page.getByRole('dialog')
      const openDelete = async (id: string): Promise<void> => {
        await button(page.getByRole('row', { name: id }), 'More actions for dev').press('Enter')
        await button(page, 'Delete').press('Enter')
      }
      await button(page, 'New namespace').click()
      await dialog.getByLabel('Name', { exact: true }).fill('again')
      await dialog.getByLabel('ID').fill('dev1')
      await confirm(page, 'Create')
      expect(await dialog.getByRole('alert').innerText()).toBe(
        'A namespace with the ID dev1 already exists. Choose another ID.',
      )
      await confirm(page, 'Cancel')
      await openDelete('dev2')
      await dialog.getByText('first remove the alias').waitFor()
      expect(await dialog.getByRole('textbox').count()).toBe(0)
      await confirm(page, 'Cancel')
      await openDelete('dev1')
      await dialog.getByLabel('Type dev to confirm').fill('dev')
      await confirm(page, 'Delete')
      await page
        .getByRole('row', { name: /dev1.*listed while it has services or configs/ })
        .waitFor()

      await page.setViewportSize({ width: 390, height: 800 })
      await page.getByRole('cell', { name: 'dev dev2' }).waitFor()
      await site().load('ann', '#/changes?what=record')
      const value = page.getByText('192.168.100.200').filter({ visible: true })
      // The value fits on one line.
      expect((await value.boundingBox())?.height).toBeLessThan(30)
      await page.setViewportSize({ width: 1280, height: 720 })
    })

    test.for(SEEDS)('no change is lost unannounced in the order of seed %i', async (seed) => {
      const pages = Object.values(site().pages)
      for (const page of pages) await page.route('**/cairn/v1/events?*', () => undefined)
      const race = new ConfigRace(site(), seed)
      await race.run(2)
      for (const page of pages) await page.unrouteAll({ behavior: 'ignoreErrors' })
      for (const outcome of ['done', 'refused']) expect(race.outcomes.join()).toContain(outcome)
    })
  },
)

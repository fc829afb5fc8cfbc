import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { openStorage } from '../../../src/app/server/storage.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { ROLE_PREFIX } from '../../../src/core/auth/storage-format.ts'
import { newWriteId } from '../../../src/core/store/ids.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { sendRequest } from '../../support/send-request.ts'
import { makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { button, signIn } from './config-site.ts'
import { PASSWORD } from './dialog-cases.ts'
import { auditPage } from './page-audit.ts'

const browser = new TestBrowser()

type Params = Readonly<Record<string, string>>

/** Stores permissions for two built-in roles, as Cairn 0.11.0 allowed. */
async function storeExtendedRoles(folder: string): Promise<void> {
  const env = { CAIRN_SERVER_DATA_DIR: join(folder, 'data'), CAIRN_HISTORY_SIZE: '0B' }
  const { settings } = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  const storage = await openStorage(settings, { event: () => undefined })
  const added = ['vault:*:config/*', 'r']
  const roles = { metrics: [added], 'reader@prod': [['prod:*:*', 'r'], added] }
  const changes = Object.entries(roles).map(([role, rights]) => ({
    key: ROLE_PREFIX + role,
    value: JSON.stringify({ rights }),
  }))
  await storage.store.commit({ id: newWriteId(new SeededRng(1)), expect: [], changes })
  await storage.stop()
}

/** Starts a server without authentication. `call` sends a request as the administrator `ops`. */
async function startSite() {
  const folder = makeDirectory()
  await storeExtendedRoles(folder)
  const server = await TestServer.start({ flags: ['--health.check-networks=127.0.0.0/8'] }, folder)
  const headers: Record<string, string> = {}
  const call = async (request: string, params: Params = {}, body?: string): Promise<string> => {
    const [method = '', path = ''] = request.split(' ')
    const url = `${server.url}${path}?${new URLSearchParams(params).toString()}`
    const response = await sendRequest(url, { method, headers, ...(body && { body }) })
    const text = await response.text()
    expect(response.status, text).toBe(200)
    return text
  }
  const ops = { username: 'ops', password: PASSWORD }
  await call('POST /cairn/v1/users', { ...ops, admin: 'true' })
  const { key } = JSON.parse(await call('POST /cairn/v1/users/keys', { username: 'ops' }))
  headers['authorization'] = `Bearer ${key}`
  for (const namespaceId of ['public', 'prod']) {
    const instance = { serviceName: 'orders', ip: '127.0.0.9', port: '80', ephemeral: 'false' }
    await call('POST /nacos/v1/ns/instance', { ...instance, namespaceId })
  }
  return { url: server.url, call, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() }
}

describe.skipIf(!HAS_CHROMIUM)('access and administration (skipped without Chromium)', () => {
  const site = sharedServer(startSite)

  /** Requires authentication everywhere, and runs `job` on a view as `user`. */
  async function visitAs(user: string, route: string, job: (page: Page) => Promise<void>) {
    await site().call('POST /cairn/v1/access/close')
    await browser.visit(`${site().url}/${route}`, async (page) => {
      await signIn(page, user)
      await job(page)
    })
  }

  async function addUser(username: string, ...roles: readonly string[]): Promise<void> {
    await site().call('POST /cairn/v1/users', { username, password: PASSWORD })
    for (const role of roles) await site().call('POST /cairn/v1/roles/users', { username, role })
  }

  test('there is a way to sign in while some namespace is open', async () => {
    await site().call('POST /cairn/v1/access/open')
    await browser.visit(`${site().url}/#/people`, async (page) => {
      const dialog = page.getByRole('dialog')
      await button(page, 'Enable authentication…').click()
      await dialog.getByLabel('Scope').selectOption('prod')
      await button(dialog, 'Enable').click()
      await signIn(page, 'ops')
      await page.getByText('Enabled for server administration and prod').waitFor()

      await button(page, 'ops: account').click()
      await button(page, 'Sign out').click()
      await button(page.getByRole('banner'), 'Sign in').waitFor()
      await page.goto(`${site().url}/#/login`)
      await button(dialog, 'Cancel').click()
      await page.goto(`${site().url}/#/services`)
      await page.getByRole('link', { name: 'orders' }).waitFor()
      await page.setViewportSize({ width: 390, height: 800 })
      await button(page, 'Sign in').click()
      await dialog.waitFor()
      expect(await auditPage(page, 'sign in')).toEqual([])
      await signIn(page, 'ops')
      await page.getByRole('option', { name: 'prod' }).waitFor({ state: 'attached' })
      expect(await button(page, 'Sign in').count()).toBe(0)
    })
  })

  test('permissions that a built-in role was given earlier are shown, and can be revoked', async () => {
    await visitAs('ops', '#/people', async (page) => {
      await site().call('POST /cairn/v1/roles/users', { username: 'anonymous', role: 'metrics' })
      const anonymous = page.getByText('Anonymous permissions:')
      await anonymous.getByText('Read all configs in vault').waitFor()
      for (const role of ['metrics', 'reader@prod']) {
        const row = page.getByRole('row', { name: `${role} Read all configs in vault` })
        // A role's own permission has no button, or this would match two.
        await button(row, /^Revoke/).press('Enter')
        await row.waitFor({ state: 'detached' })
      }
      await anonymous.waitFor({ state: 'detached' })
      expect(await site().call('GET /cairn/v1/roles')).not.toContain('vault')

      await button(page, 'Add permission').click()
      await page.getByRole('dialog').getByLabel('Role').fill('metrics')
      await button(page, 'Add').click()
      await page.getByRole('dialog').getByText('the role metrics is built in').waitFor()
    })
  })

  test('a revoked role says so, and the page returns with the role', async () => {
    // The URL does not name `public`, and the user keeps another namespace.
    await addUser('dev', 'writer@public', 'reader@prod')
    const role = { username: 'dev', role: 'writer@public' }
    await visitAs('dev', '#/services', async (page) => {
      const service = page.getByRole('link', { name: 'orders' })
      await button(page, 'Live').waitFor()
      await service.waitFor()
      await site().call('DELETE /cairn/v1/roles/users', role)
      const notice = page.getByText('You no longer have access to namespace public.')
      await notice.waitFor()
      await page.getByText('Permission denied.').waitFor()
      await button(page, 'No live updates').waitFor()
      expect(await service.count()).toBe(0)

      await site().call('POST /cairn/v1/roles/users', role)
      await service.waitFor()
      await button(page, 'Live').waitFor()
      expect(await notice.count()).toBe(0)
    })
  })

  test('a permission for DNS records can be granted, and a denial asks for that one', async () => {
    await addUser('lab', 'writer@prod')
    await site().call('POST /cairn/v1/record', { name: 'nas.lab.example', values: '127.0.0.7' })
    await visitAs('lab', '#/records/nas.lab.example.', async (page) => {
      const menuEntry = page.getByRole('navigation').getByRole('link', { name: 'Records' })
      await page.getByText('a role with a permission for these DNS records').waitFor()
      expect(await menuEntry.count()).toBe(0)

      await visitAs('ops', '#/people', async (admin) => {
        const dialog = admin.getByRole('dialog')
        await button(admin, 'Add permission').click()
        await dialog.getByLabel('Role').fill('lab-dns')
        await dialog.getByLabel('Action').selectOption('Read and write')
        await dialog.getByLabel('Resource').selectOption('DNS records')
        await dialog.getByLabel('Group').waitFor({ state: 'detached' })
        await dialog.getByLabel('Name pattern').fill('*.lab.example')
        await button(dialog, 'Add').click()
        await admin.getByText('Read and write the DNS records of *.lab.example').waitFor()
      })
      await site().call('POST /cairn/v1/roles/users', { username: 'lab', role: 'lab-dns' })
      await page.reload()
      await menuEntry.click()
      await page.getByRole('row', { name: /nas.lab.example.*127.0.0.7/ }).waitFor()
    })
  })

  test("a webhook's row reflects its last test, and a failed test looks like a failure", async () => {
    let status = 500
    await using receiver = createServer((_, response) => {
      response.writeHead(status, { connection: 'close' }).end()
    })
    await once(receiver.listen(0, '127.0.0.1'), 'listening')
    const url = `http://127.0.0.1:${(receiver.address() as AddressInfo).port}/`
    await site().call('PUT /cairn/v1/webhooks', {}, JSON.stringify({ name: 'team', url }))
    await visitAs('ops', '#/integrations', async (page) => {
      const colourOfToast = (): Promise<string> =>
        page.evaluate("getComputedStyle(document.querySelector('.toast')).backgroundColor")
      await button(page, 'Send a test message to team').click()
      await page.getByText('The test of team failed: status 500').waitFor()
      const colourOfFailure = await colourOfToast()
      await page.reload()
      await page.getByRole('row', { name: /Failing Last test: .*failed: status 500/ }).waitFor()

      status = 200
      await button(page, 'Send a test message to team').click()
      await page.getByRole('row', { name: /Test passed Last test: .*passed/ }).waitFor()
      expect(await colourOfToast()).not.toBe(colourOfFailure)
    })
  })

  test('the Backup panel says what a download lacks, and its command restores it', async () => {
    await visitAs('ops', '#/cluster', async (page) => {
      await page.getByText(/lacks TLS files .* webhooks.* sudo cairn restore FILE/).waitFor()
      const download = page.waitForEvent('download')
      await page.getByRole('link', { name: 'Download : Current data' }).click()
      const file = join(newTempDir(), 'cairn.backup')
      await (await download).saveAs(file)
      const folder = newTempDir()
      const env = { CAIRN_CONFIG: join(folder, 'cairn.toml') }
      writeFileSync(env.CAIRN_CONFIG, '')
      // The first restore is on a new host. After it, the manual offers `--with-settings`.
      for (const flags of [[], ['--with-settings']]) {
        const { code, stderr } = await runCairn(['restore', file, ...flags], { folder, env })
        expect(code, stderr).toBe(0)
      }
    })
  })
})

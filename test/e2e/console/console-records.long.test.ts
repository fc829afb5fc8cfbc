import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { TestServer } from '../../support/server.ts'
import { encodeUpdate, parseKeyFile, sendUpdate } from '../../support/update-client.ts'
import { auditLanguages } from './page-audit.ts'
import { pressPageShortcut } from './page-shortcut.ts'

const browser = new TestBrowser()
const PHONE = { viewport: { width: 390, height: 844 } }
const MARKUP = '<img src=x onerror=alert(1)><b>bold</b>'

test.skipIf(!HAS_CHROMIUM)(
  'a record is added, found and deleted by keyboard (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).register('gitlab', '10.0.0.31', 443)
    using dns = new DnsClient(server.dns)
    await browser.visit(server.url, async (page) => {
      await page.getByRole('link', { name: 'Records' }).waitFor()
      await pressPageShortcut(page, 'r')
      await page.getByText('No records yet').waitFor()
      await page.getByRole('button', { name: 'Add record' }).press('Enter')
      await page.locator('dialog [name=name]:focus').waitFor()
      await page.keyboard.type('git.corp.example')
      await page.keyboard.press('Tab')
      await page.keyboard.press('Tab')
      await page.locator('datalist option[value^="gitlab.nacos"]').waitFor({ state: 'attached' })
      await page.keyboard.type('gitlab.nacos\n')
      await page.getByRole('row', { name: 'git.corp.example CNAME gitlab.nacos.' }).waitFor()
      expect(await dns.addresses('git.corp.example')).toEqual(['10.0.0.31'])

      await pressPageShortcut(page, 's')
      await page.getByRole('search').getByRole('combobox').fill('git.corp')
      await page.getByRole('option', { name: 'git.corp.example', selected: true }).waitFor()
      await page.keyboard.press('Enter')
      await page.getByRole('button', { name: 'Actions for git.corp.example' }).press('Enter')
      await page.getByRole('button', { name: 'Delete', exact: true }).press('Enter')
      await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).press('Enter')
      await page.getByText('No matching records.').waitFor()
      expect(await dns.addresses('git.corp.example')).toEqual([])
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a phone imports records, and shows markup in them as text (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const long = `${'a'.repeat(60)}.corp.example`
    const content = `note.lan. TXT "${MARKUP}"\n${long}. TXT "${'x'.repeat(250)}"\n`
    await browser.visit(
      `${server.url}/#/dns`,
      async (page) => {
        await page.getByRole('main').getByRole('link', { name: 'Records' }).click()
        await page.getByRole('button', { name: 'Import' }).click()
        const dialog = page.getByRole('dialog')
        const file = { name: 'extra', mimeType: 'text/plain', buffer: Buffer.from(content) }
        await dialog.locator('[type=file]').setInputFiles(file)
        await dialog.getByRole('button', { name: 'Preview' }).click()
        await dialog.getByText('2 record sets to add').waitFor()
        await dialog.getByRole('button', { name: 'Import' }).click()
        await dialog.waitFor({ state: 'detached' })
        await page.getByRole('cell', { name: MARKUP }).waitFor()
        expect(await page.locator('main img, main td b').count()).toBe(0)
        expect(await auditLanguages(page, 'records')).toEqual([])

        await page.goto(`${server.url}/#/changes?what=record`)
        await page.getByRole('cell', { name: 'note.lan. TXT' }).waitFor()
        expect(await page.locator('main img, main td b').count()).toBe(0)
        expect(await auditLanguages(page, 'changes of records')).toEqual([])
      },
      PHONE,
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'an import skips an edit, and previews its deletion if forced (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    await new NacosApi(server.url).call('POST', '/cairn/v1/record?name=shop.lan&values=a.example')
    await browser.visit(`${server.url}/#/records`, async (page) => {
      await page.getByRole('button', { name: 'Import' }).click()
      const dialog = page.getByRole('dialog')
      await dialog.locator('textarea').fill('10.0.0.15 shop.lan')
      await dialog.getByRole('button', { name: 'Preview' }).click()
      await dialog.getByText('shop.lan. CNAME was edited in Cairn').waitFor()
      await dialog.getByLabel('Overwrite edited records').check()
      await dialog.getByRole('button', { name: 'Preview' }).click()
      await dialog.getByText('1 record set to add, 0 to change, 1 to delete.').waitFor()
      await dialog.getByText('shop.lan CNAME will be deleted').waitFor()
      await dialog.getByRole('button', { name: 'Import' }).click()
      await dialog.waitFor({ state: 'detached' })
      await page.getByRole('cell', { name: '10.0.0.15' }).first().waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a phone adds a key that updates its zone, and deletes it (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    for (const zone of ['lan', 'other']) await api.call('POST', `/cairn/v1/zone?name=${zone}`)
    await browser.visit(
      `${server.url}/#/records`,
      async (page) => {
        await page.getByRole('button', { name: 'Add key' }).click()
        const dialog = page.getByRole('dialog')
        await dialog.getByLabel('Key name').fill('dhcp')
        await dialog.getByLabel('Zone lan').check()
        await dialog.getByLabel('Only these types').fill('a, txt')
        await dialog.getByRole('button', { name: 'Create' }).click()
        const key = parseKeyFile(await dialog.locator('pre').innerText())
        const update = (line: string): Promise<string> =>
          sendUpdate(server.dns, encodeUpdate('lan', [line], key))
        expect(await update('add pc.lan 60 A 10.0.0.1')).toBe('NOERROR')
        expect(await update('add pc.lan 60 AAAA fd00::1')).toBe('REFUSED')
        await dialog.getByRole('button', { name: 'Done' }).click()
        await page.getByRole('row', { name: /^dhcp lan: all names A ?TXT/ }).waitFor()
        expect(await page.content()).not.toContain(key.secret)
        expect(await auditLanguages(page, 'zone keys')).toEqual([])

        await page.getByRole('button', { name: 'Delete the key dhcp' }).click()
        await dialog.getByRole('button', { name: 'Delete' }).click()
        await page.getByText('A key lets a DHCP server').waitFor()
        expect(await update('delete pc.lan')).toBe('NOTAUTH')
      },
      PHONE,
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  "an edit offers to move the host's other names (skipped without Chromium)",
  async () => {
    await using server = await TestServer.start()
    using dns = new DnsClient(server.dns)
    const body = new URLSearchParams({ content: '10.0.0.5 nas files', domain: 'lan' })
    await sendRequest(`${server.url}/cairn/v1/records/import`, { method: 'POST', body })
    await browser.visit(`${server.url}/#/records`, async (page) => {
      await page.getByRole('button', { name: 'Actions for nas.lan A' }).click()
      await page.getByRole('button', { name: 'Edit' }).click()
      await page.locator('dialog [name=values]').fill('10.0.0.6')
      await page.getByRole('button', { name: 'Save' }).click()
      const offer = page.getByRole('dialog', { name: 'other names of 10.0.0.5 to 10.0.0.6' })
      await offer.getByRole('button', { name: 'Save' }).click()
      await page.getByRole('row', { name: 'files.lan A 10.0.0.6' }).waitFor()
      expect(await dns.addresses('files')).toEqual(['10.0.0.6'])
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'forms show what they would break, and a record its target (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    const { port } = new URL(server.url)
    await api.call('PUT', `/cairn/v1/instance?serviceName=web&ip=127.0.0.1&port=${port}`)
    await api.call('POST', '/cairn/v1/record?name=crm.lan&values=web.nacos')
    using dns = new DnsClient(server.dns)
    expect(await dns.addresses('crm.lan')).toEqual(['127.0.0.1'])
    await browser.visit(
      `${server.url}/#/records`,
      async (page) => {
        await page.getByRole('button', { name: 'Actions for crm.lan' }).click()
        await page.getByRole('button', { name: 'Edit' }).click()
        const form = page.locator('dialog[data-name]')
        await form.locator('[name=values]').fill('wbe.nacos')
        await form.getByRole('button', { name: 'Save' }).click()
        const question = page.getByRole('dialog', { name: 'This change has risks' })
        await question.getByText('crm.lan is an alias of wbe.nacos').waitFor()
        await question.getByRole('button', { name: 'Cancel' }).click()
        await form.getByRole('button', { name: 'Cancel' }).click()
        expect(await dns.addresses('crm.lan')).toEqual(['127.0.0.1'])

        await page.getByRole('link', { name: 'target healthy' }).click()
        await page.getByRole('link', { name: 'DNS names' }).click()
        await page.getByRole('row', { name: /crm.lan.*127.0.0.1/ }).waitFor()
        await page.getByRole('button', { name: 'Delete service' }).click()
        await page.getByRole('dialog').getByText('web.nacos is in use').waitFor()
        await page.getByRole('dialog').getByText('crm.lan is an alias of web.nacos').waitFor()
        await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
        await page.waitForURL(/#\/services$/)
        await page.goto(`${server.url}/#/records`)
        await page.getByText('target missing').waitFor()
        await page.goto(`${server.url}/#/`)
        await page.getByText('no usable target: crm.lan').first().waitFor()
      },
      PHONE,
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'an address becomes an ALIAS, is explained, and comes back (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('shop', '10.0.0.31', 443)
    await api.call('POST', '/cairn/v1/record?name=shop.example&values=192.0.2.1')
    using dns = new DnsClient(server.dns)
    await browser.visit(`${server.url}/#/records`, async (page) => {
      const dialog = page.getByRole('dialog')
      const convert = async (from: string, to: string, value: string): Promise<void> => {
        await page.getByRole('button', { name: `Actions for shop.example ${from}` }).click()
        await page.getByRole('button', { name: 'Edit', exact: true }).click()
        await dialog.locator('[name=type]').selectOption(to)
        await dialog.locator('[name=values]').fill(value)
        await dialog.getByRole('button', { name: 'Save' }).click()
        await dialog.waitFor({ state: 'detached' })
      }
      await convert('A', 'ALIAS', 'shop.nacos')
      await page.getByText('only for secondaries').waitFor()
      expect(await dns.addresses('shop.example')).toEqual(['10.0.0.31'])
      await page.getByRole('row', { name: /ALIAS/ }).getByRole('link').first().click()
      await page.getByText('shop.example is an alias of shop.nacos').waitFor()
      await page.goBack()
      await convert('ALIAS', 'A', '192.0.2.2')
      expect(await dns.addresses('shop.example')).toEqual(['192.0.2.2'])
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a record takes one line on a wide screen (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    const api = new NacosApi(server.url)
    await api.register('web', '10.0.0.31', 80)
    for (const record of [
      'name=web.service.consul&type=CNAME&values=web.nacos&note=Moved from Consul',
      'name=vm1.corp.example&type=A&values=10.0.0.31&reverse=true',
      'name=plain.corp.example&type=TXT&values=text',
    ]) {
      await api.call('POST', `/cairn/v1/record?${encodeURI(record)}`)
    }
    const wide = { viewport: { width: 1_440, height: 900 } }
    await browser.visit(
      `${server.url}/#/records`,
      async (page) => {
        await page.getByText('target healthy').waitFor()
        await page.getByText('Moved from Consul').waitFor()
        const rows = await page.locator('tr:has(.record-value)').all()
        expect(rows).toHaveLength(3)
        // A row with one line is about 40 px high, and a second line adds 20 px.
        for (const row of rows) expect((await row.boundingBox())?.height).toBeLessThan(50)
        expect(await auditLanguages(page, 'record-lines')).toEqual([])
      },
      wide,
    )
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'dialogs name the right address, speak of their fields, and say what happened (skipped without Chromium)',
  async () => {
    await using server = await TestServer.start()
    using dns = new DnsClient(server.dns)
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.31', 443)
    await api.call('POST', '/cairn/v1/zone?name=lan')
    await api.call('POST', '/cairn/v1/record?name=pool.lan&values=10.0.6.11%0A10.0.6.12&ttl=300')
    await api.call('POST', '/cairn/v1/record?name=web2.lan&values=10.0.6.12&reverse=true')
    await api.call('POST', '/cairn/v1/record?name=hi.lan&type=TXT&values=%E4%BD%A0')
    await browser.visit(`${server.url}/#/records`, async (page) => {
      const form = page.locator('dialog[data-name]')
      const click = (name: string) => page.getByRole('button', { name, exact: true }).last().click()
      await page.getByRole('cell', { name: '"你"' }).waitFor()

      await click('Actions for pool.lan A')
      await click('Edit')
      const values = form.locator('[name=values]')
      expect((await values.boundingBox())?.height).toBeGreaterThan(50)
      // An empty field keeps the TTL.
      expect(await form.getByLabel('TTL').getAttribute('placeholder')).toBe('300')
      await values.fill('10.0.6.11\n10.0.6.13')
      await click('Save')
      await page.getByRole('dialog', { name: 'other names of 10.0.6.12 to 10.0.6.13' }).waitFor()
      await click('Save')
      await expect.poll(() => dns.addresses('web2.lan')).toEqual(['10.0.6.13'])

      await click('Add record')
      await form.getByLabel('Name', { exact: true }).fill('shop.lan')
      await values.fill('10.0.6.13')
      await form.getByLabel('reverse lookups').check()
      await click('Save')
      await form.getByText('untick "Also answer reverse lookups"').waitFor()
      await form.getByLabel('reverse lookups').uncheck()
      await values.fill('orders')
      await click('Save')
      await page.getByRole('row', { name: 'shop.lan CNAME orders.nacos.' }).waitFor()
      expect(await dns.addresses('shop.lan')).toEqual(['10.0.0.31'])

      await click('Actions for pool.lan A')
      await click('Delete')
      await page.getByRole('dialog', { name: 'Delete pool.lan A?' }).waitFor()
      await click('Delete')
      await page.getByRole('dialog', { name: 'Also delete the other names' }).waitFor()
      await click('Delete')
      await page.getByText('Deleted web2.lan').waitFor()

      await click('Delete the zone lan')
      await page.getByText('It has 2 record sets.').waitFor()
      await click('Keep the records')
      await page.getByText('This deletes 0 record sets.').waitFor()
      await click('Delete')
      await page.getByRole('table', { name: 'Zones' }).waitFor({ state: 'detached' })
      expect(await dns.addresses('shop.lan')).toEqual(['10.0.0.31'])
    })
  },
)

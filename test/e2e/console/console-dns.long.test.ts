import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { pressPageShortcut } from './page-shortcut.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { makeDirectory, TestServer } from '../../support/server.ts'

const ZONE = '@ 60 IN SOA ns ops 1 60 60 60 60\n@ 60 IN NS ns\nns 60 IN A 10.0.0.999\n'
const GOOD =
  '@ 60 IN SOA ns ops 1 60 60 60 60\n@ 60 IN NS ns\nns 60 IN A 10.0.0.9\nwww 60 IN CNAME ns\n'
const browser = new TestBrowser()

test.skipIf(!HAS_CHROMIUM)(
  'the DNS page explains an answer, using only the keyboard (skipped without Chromium)',
  async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    writeFileSync(join(folder, 'zones', 'corp.example.zone'), ZONE)
    writeFileSync(join(folder, 'zones', 'good.example.zone'), GOOD)
    await using server = await TestServer.start({}, folder)
    const api = new NacosApi(server.url)
    await api.register('orders', '10.0.0.1', 80)
    await api.register('orders', '10.0.0.2', 80, '&enabled=false')
    await browser.visit(server.url, async (page) => {
      await page.getByRole('heading', { level: 1 }).waitFor()
      await pressPageShortcut(page, 'd')
      await page.getByText('corp.example.zone:3:12').waitFor()
      await page.keyboard.press('/')
      await page.keyboard.type('ordres.nacos')
      await page.keyboard.press('Enter')
      await page.getByText(/no service \w+ in public/).waitFor()
      await page.getByRole('link', { name: 'orders.nacos' }).press('Enter')
      const answer = page.getByRole('region', { name: 'Answer' })
      await answer.getByText('10.0.0.1', { exact: true }).waitFor()
      await answer.getByText('1 of 2 instances eligible for DNS answers').waitFor()
      const reasons = page.getByRole('table', { name: 'Instance selection' })
      const rows = await reasons.getByRole('row', { name: '10.0.0.' }).allInnerTexts()
      expect(rows.map((row) => row.split(/\s*\t\s*/))).toEqual([
        ['10.0.0.1:80', 'Yes', 'healthy'],
        ['10.0.0.2:80', 'No', 'offline'],
      ])
      const lookUp = async (text: string): Promise<void> => {
        await page.keyboard.press('Escape')
        await page.keyboard.press('/')
        await page.keyboard.press('ControlOrMeta+a')
        await page.keyboard.type(text)
        await page.keyboard.press('Enter')
      }
      await lookUp('http://Orders:80/health')
      await answer.getByText('Orders.nacos', { exact: true }).waitFor()
      await answer.getByText('10.0.0.1', { exact: true }).waitFor()
      await lookUp('www.good.example')
      await answer.getByText('www.good.example is an alias of ns.good.example').waitFor()
      await answer.getByText('The name is in the local zone good.example').waitFor()
      await page.getByLabel('Type').selectOption('MX')
      await page.getByRole('button', { name: 'Query', exact: true }).press('Enter')
      await answer.getByText('the name has only these record types').waitFor()
      await answer.getByRole('link', { name: 'A', exact: true }).press('Enter')
      await answer.getByText('10.0.0.9', { exact: true }).waitFor()
      await lookUp('10.0.0.1:80')
      await answer.getByRole('link', { name: 'Services with 10.0.0.1' }).waitFor()
      await lookUp('orders.nacos')
      await answer.getByText('1 of 2 instances eligible for DNS answers').waitFor()
      await page.getByLabel('Client IP').fill('nobody')
      await page.keyboard.press('Enter')
      await page.getByText('client must be an IP address, got nobody').waitFor()
      await page.goBack()
      await answer.waitFor()
      expect(await page.getByLabel('Client IP').inputValue()).toBe('')
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  "the DNS page gives the cause at an alias's end, and follows records (skipped without Chromium)",
  async () => {
    const folder = makeDirectory()
    mkdirSync(join(folder, 'zones'))
    const flags = ['--dns.forward-zones=ad=127.0.0.1:9']
    await using server = await TestServer.start({ flags }, folder)
    const api = new NacosApi(server.url)
    const add = (name: string, value: string) =>
      api.call('POST', `/cairn/v1/record?name=${name}&values=${value}&acceptAll=true`)
    await add('mail.corp.example', 'ghs.googlehosted.com')
    await add('l1.corp.example', 'l2.corp.example')
    await add('l2.corp.example', 'l1.corp.example')
    await add('nas.good.example', '10.0.0.8')
    await add('files.corp.example', 'nas.good.example')
    writeFileSync(join(folder, 'zones', 'good.example.zone'), GOOD)
    server.signal('SIGHUP')
    await browser.visit(`${server.url}/#/dns?name=l1.corp.example`, async (page) => {
      const answer = page.getByRole('region', { name: 'Answer' })
      await answer.getByText(/chain loops at l1.corp.example/).waitFor()

      await page.goto(`${server.url}/#/dns?name=mail.corp.example`)
      await answer.getByText(/ghs.googlehosted.com.*no forwarders are configured/).waitFor()
      expect(await answer.innerText()).not.toContain('special-use')

      await page.goto(`${server.url}/#/dns?name=nas.good.example`)
      await answer.getByText(/the zone good.example. hides the stored record/).waitFor()
      await page.goto(`${server.url}/#/dns?name=files.corp.example`)
      await answer.getByText(/target nas.good.example.*hides the stored record/).waitFor()

      await page.goto(`${server.url}/#/dns?name=new.corp.example`)
      await answer.getByText(/no forwarders are configured/).waitFor()
      expect(await answer.innerText()).not.toContain('has no A records')
      await add('new.corp.example', '10.0.0.7')
      await answer.getByText('10.0.0.7', { exact: true }).waitFor()
    })
    await browser.visit(
      `${server.url}/#/dns?name=l1.corp.example`,
      (page) => page.getByText(/CNAME 链.*循环/).waitFor(),
      { locale: 'zh-CN' },
    )
  },
)

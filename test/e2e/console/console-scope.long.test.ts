import { expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { auditPage, LOCALES } from './page-audit.ts'
import {
  DATABASE_SERVICE,
  DUBBO_SERVICE,
  loadRealisticData,
  LONG_GROUP,
  PRODUCTION,
  SPRING_SERVICE,
  STAGING,
} from './realistic-data.ts'
import { runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const browser = new TestBrowser()
const server = sharedServer(async () => {
  const started = await TestServer.start()
  await loadRealisticData(started.url)
  return started
})

test.skipIf(!HAS_CHROMIUM)(
  'the overview and the search name the namespace of each row (skipped without Chromium)',
  async () => {
    await browser.visit(server().url, async (page) => {
      await page.getByText('All namespaces: 7 services with 16 instances.').waitFor()
      await page.getByRole('link', { name: 'Services 3' }).waitFor()
      await page.getByRole('heading', { name: 'Recent changes in public' }).waitFor()
      const problem = page.getByRole('listitem').filter({ hasText: DATABASE_SERVICE })
      await problem.getByText(PRODUCTION.name, { exact: true }).waitFor()
      await page.getByRole('search').getByRole('combobox').fill('settlement')
      await page.getByRole('option', { name: 'in namespace production' }).first().waitFor()
      expect(await auditPage(page, 'search')).toEqual([])
      await page.getByRole('search').getByRole('combobox').fill(DATABASE_SERVICE)
      await page.getByRole('option', { name: 'prod-db in namespace production' }).click()
      await page.getByRole('heading', { level: 1, name: DATABASE_SERVICE }).waitFor()
      expect(page.url()).toContain(`namespace=${PRODUCTION.id}`)
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'the DNS page looks up a service name in the selected namespace (skipped without Chromium)',
  async () => {
    await browser.visit(`${server().url}/#/dns?namespace=${PRODUCTION.id}`, async (page) => {
      const answer = page.getByRole('region', { name: 'Answer' })
      const lookUp = async (text: string): Promise<void> => {
        await page.getByLabel('Name', { exact: true }).fill(text)
        await page.keyboard.press('Enter')
      }
      await lookUp(SPRING_SERVICE)
      await answer.getByText('order-service in namespace production').waitFor()
      await answer.getByText(`NOERROR, from 127.0.0.1:${server().dns}`).waitFor()
      await lookUp(DUBBO_SERVICE)
      await answer.getByText(':green in namespace production').waitFor()
      await page.getByRole('link', { name: LONG_GROUP, exact: true }).click()
      await answer.getByText(`:green in group ${LONG_GROUP}, namespace production`).waitFor()
      await lookUp(`${SPRING_SERVICE}.nacos`)
      await page.getByText('belongs to namespace public, not to the selected').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'the history shows what changed and who changed it (skipped without Chromium)',
  async () => {
    const { url } = server()
    const api = new NacosApi(url)
    const service = `namespaceId=${STAGING.id}&serviceName=orders`
    const instance = `/nacos/v1/ns/instance?${service}&ip=127.1.1.2&port=80&ephemeral=false`
    await api.call('POST', `${instance}&weight=2`)
    await api.call('POST', '/cairn/v1/users?username=ops&password=a-long-one&admin=true')
    const login = await api.call('POST', '/nacos/v1/auth/login?username=ops&password=a-long-one')
    const ops = `&accessToken=${(JSON.parse(login) as { accessToken: string }).accessToken}`
    await api.call('PUT', `${instance}&weight=5${ops}`)
    await api.call('PUT', `/nacos/v1/ns/service?${service}&protectThreshold=0.3${ops}`)
    const { stdout } = await runCairn([
      'history',
      'orders',
      '--namespace',
      STAGING.id,
      '--server',
      url,
    ])
    expect(stdout).toMatch(/protectThreshold 0 to 0\.3 +ops\n.*weight 2 to 5 +ops\n/)
    await browser.visit(`${url}/#/overview?namespace=${STAGING.id}`, async (page) => {
      await page.getByText(/127\.1\.1\.2:80 updated: weight 2 → 5\s*by ops/).waitFor()
      await page.getByRole('link', { name: 'Changes', exact: true }).click()
      await page.getByRole('row', { name: 'protect threshold 0 → 0.3 ops' }).waitFor()
      await page.getByLabel('Go back').selectOption('1 hour ago')
      await page.getByText('No changes recorded before this time.').waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'Back restores the scroll position, and a search loads older changes (skipped without Chromium)',
  async () => {
    await using own = await TestServer.start()
    const api = new NacosApi(own.url)
    await Promise.all(
      Array.from({ length: 10 }, async (_, lane) => {
        for (let i = lane; i < 520; i += 10) await api.register(`s${1_000 + i}`, '127.0.0.2', 80)
      }),
    )
    await browser.visit(`${own.url}/#/services`, async (page) => {
      await page.getByRole('link', { name: 's1000', exact: true }).waitFor()
      await page.evaluate('scrollTo(0, 8_000)')
      const link = page.getByRole('link', { name: 's1200', exact: true })
      await link.focus()
      const position = await page.evaluate<number>('scrollY')
      await page.keyboard.press('Enter')
      await page.getByRole('heading', { level: 1, name: 's1200' }).waitFor()
      expect(await page.evaluate('scrollY')).toBe(0)
      await page.goBack()
      await link.waitFor()
      expect(await page.evaluate('scrollY')).toBe(position)

      await page.getByRole('link', { name: 'Changes', exact: true }).click()
      // The filter copies its text from the URL after its first frame, which would erase the input.
      await page.getByRole('button', { name: 'Load older changes' }).waitFor()
      await page.getByLabel('Service, config or record').fill('s1000')
      await page.getByRole('link', { name: 's1000' }).waitFor()
      await api.register('s1000', '127.0.0.3', 80)
      await page.getByText(/127\.0\.0\.3:80 registered|2 instances registered/).waitFor()
    })
  },
)

test.skipIf(!HAS_CHROMIUM)(
  'a server without services or history shows how to connect (skipped without Chromium)',
  async () => {
    await using empty = await TestServer.start({ flags: ['--history.size=0B'] })
    for (const locale of LOCALES) {
      await browser.visit(
        empty.url,
        async (page) => {
          await page.getByText(`spring.cloud.nacos.server-addr=127.0.0.1:${empty.http}`).waitFor()
          await page.getByText(`dig @127.0.0.1 -p ${empty.dns} orders.nacos`).waitFor()
          await page.getByText('cairn apply').waitFor()
          await page.getByText('cairn import nacos').waitFor()
          expect(await auditPage(page, 'empty')).toEqual([])
        },
        { locale },
      )
    }
    await new NacosApi(empty.url).register('orders', '127.0.0.2', 80)
    await browser.visit(`${empty.url}/#/changes`, async (page) => {
      await page.getByText('127.0.0.2:80 registered').waitFor()
      await page.getByText('History is disabled').waitFor()
    })
  },
)

import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { GrpcClient } from '../../adapters/grpc/client.ts'
import { register, subscribe } from '../../adapters/grpc/requests.ts'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const browser = new TestBrowser()

async function clickRemove(page: Page, address: string): Promise<void> {
  await page.getByRole('button', { name: `More actions for ${address}` }).click()
  await page.getByRole('button', { name: 'Remove now' }).first().click()
}

describe.skipIf(!HAS_CHROMIUM)('instances in the console (skipped without Chromium)', () => {
  const server = sharedServer(async () => await TestServer.start({ flags: ['--dns.ttl=1s'] }))
  const pageOf = (name: string): string => `${server().url}/#/services/DEFAULT_GROUP/${name}`

  test('the weight field keeps typed input, and Enter saves it', async () => {
    const api = new NacosApi(server().url)
    for (const ip of ['10.0.0.1', '10.0.0.2']) await api.register('typed', ip, 80)
    await browser.visit(pageOf('typed'), async (page) => {
      const field = page.getByLabel('Weight of 10.0.0.1:80')
      const hint = page.getByText('Enter a weight from 0 to 10000')
      const type = async (keys: string): Promise<string> => {
        await field.press('Control+a')
        await page.keyboard.type(keys, { delay: 20 })
        return await field.inputValue()
      }
      expect(await type('0.')).toBe('0.')
      expect(await type('-1')).toBe('-1')
      await hint.waitFor()
      await field.press('Enter')
      expect(await type('0.25')).toBe('0.25')
      expect(await hint.count()).toBe(0)
      await page
        .getByRole('row', { name: '10.0.0.1:80' })
        .getByText('20%', { exact: true })
        .waitFor()
      await field.press('Enter')
      await page.getByText('Weights saved and applied to DNS.').waitFor()
      const text = await api.call('GET', '/nacos/v1/ns/instance/list?serviceName=typed')
      const { hosts } = JSON.parse(text) as { hosts: { ip: string; weight: number }[] }
      expect(hosts.find(({ ip }) => ip === '10.0.0.1')?.weight).toBe(0.25)
      await eventually(async () => expect(await field.inputValue()).toBe('0.25'))
      // A percentage is converted to the weight that yields it.
      await type('10%')
      await page
        .getByRole('row', { name: '10.0.0.1:80' })
        .getByText('10%', { exact: true })
        .waitFor()
      await field.press('Enter')
      await eventually(async () => expect(await field.inputValue()).toBe('0.1111'))
      expect(await type('100%')).toBe('100%')
      await hint.waitFor()
    })
  })

  test('selection and typed input survive while a weight is being saved', async () => {
    const api = new NacosApi(server().url)
    for (const ip of ['10.0.0.1', '10.0.0.2']) await api.register('slow', ip, 80)
    await browser.visit(pageOf('slow'), async (page) => {
      const field = page.getByLabel('Weight of 10.0.0.1:80')
      const unsaved = page.getByRole('button', { name: 'Save weights' })
      await field.fill('2')
      // Simulate a slow network: service requests hang, and a save completes when the test releases
      // it.
      await page.route('**/cairn/v1/service?*', () => {})
      const saveDuring = async (meanwhile: () => Promise<void>): Promise<void> => {
        const held = Promise.withResolvers<() => Promise<void>>()
        await page.route('**/service/weights', (route) => held.resolve(() => route.continue()))
        await unsaved.waitFor()
        await field.press('Enter')
        const release = await held.promise
        await meanwhile()
        await release()
      }
      await saveDuring(() => field.press('Control+a'))
      await unsaved.waitFor({ state: 'detached' })
      expect(await field.inputValue()).toBe('2')
      await page.keyboard.type('0')
      expect(await field.inputValue()).toBe('0')
      const other = page.getByLabel('Weight of 10.0.0.2:80')
      await saveDuring(async () => {
        await other.fill('4')
        await other.blur()
      })
      // The header counts instances with a share, so "1 of 2" shows that the response has arrived.
      await page.getByText('resolves to 1 of 2 instances').waitFor()
      expect(await other.inputValue()).toBe('4')
      expect(await unsaved.count()).toBe(1)
    })
  })

  test('the second half of a double click in a menu hits nothing below', async () => {
    const api = new NacosApi(server().url)
    for (const last of [1, 2, 3, 4, 5, 6]) await api.register('twice', `10.0.0.${last}`, 80)
    await browser.visit(pageOf('twice'), async (page) => {
      // At this width a row has one line, so "Take offline" opens above the next row's button.
      await page.setViewportSize({ width: 1_440, height: 900 })
      const below = page.getByRole('row', { name: '10.0.0.2:80' }).getByRole('button', {
        name: 'Drain',
      })
      const { x, y, width, height } = (await below.boundingBox()) ?? expect.fail('no button')
      await page.getByRole('button', { name: 'More actions for 10.0.0.1:80' }).click()
      await page.mouse.dblclick(x + width / 2, y + height / 2)
      await page.getByText('10.0.0.1:80 is offline.').waitFor()
      // This row is below the menu. An accidental drain of the second instance would finish before
      // this drain.
      const last = page.getByRole('row', { name: '10.0.0.6:80' })
      await last.getByRole('button', { name: 'Drain' }).click()
      await last.getByRole('button', { name: 'Return to service' }).waitFor()
      expect(await below.count()).toBe(1)
    })
  })

  test('an operator override is shown beside the client value and can be removed', async () => {
    const api = new NacosApi(server().url)
    const where = 'serviceName=set&ip=10.0.0.1&port=80'
    await api.register('set', '10.0.0.1', 80, EPHEMERAL)
    await api.call('POST', `/cairn/v1/instance/override?${where}&weight=3&metadata=zone=b`)
    await browser.visit(pageOf('set'), async (page) => {
      await page.getByText('overridden by 127.0.0.1').waitFor()
      const tooltip = 'Weight: 3 (client value: 1)\nzone: b (client value: not set)'
      await page.getByTitle(tooltip).waitFor()
      await page.getByRole('button', { name: 'More actions for 10.0.0.1:80' }).click()
      await page.getByRole('button', { name: 'Remove override' }).click()
      const dialog = page.getByRole('dialog', { name: 'Remove the override of 10.0.0.1:80?' })
      await dialog.getByText('Weight: 3 (client value: 1)').waitFor()
      await dialog.getByRole('button', { name: 'Remove override' }).click()
      await page.getByText('Override removed from 10.0.0.1:80.').waitFor()
      await page.getByText('overridden by 127.0.0.1').waitFor({ state: 'detached' })
      expect(await page.getByLabel('Weight of 10.0.0.1:80').inputValue()).toBe('1')
    })
  })

  test('an instance drained only from DNS is safe to stop when Nacos clients no longer use it', async () => {
    const api = new NacosApi(server().url)
    for (const ip of ['10.0.0.1', '10.0.0.2']) await api.register('used', ip, 80)
    using client = new GrpcClient(server().grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    await client.request('SubscribeServiceRequest', subscribe('used'))
    await browser.visit(pageOf('used'), async (page) => {
      const row = page.getByRole('row', { name: '10.0.0.1:80' })
      await row.waitFor()
      const id = 'serviceName=used&ip=10.0.0.1&port=80'
      await api.call('POST', `/cairn/v1/instance/drain?${id}&nacos=false`)
      const note = page.getByRole('row', { name: 'DNS caches have expired.' })
      await note
        .getByText('1 Nacos client still uses this instance. Take it offline too.')
        .waitFor()
      expect(await page.getByText('Safe to stop').count()).toBe(0)
      await note.getByRole('button', { name: 'Take offline' }).click()
      await page.getByText('Safe to stop. DNS caches expired at').waitFor()
    })
  })

  test('a drained instance and its host are safe to stop only after the grace', async () => {
    const api = new NacosApi(server().url)
    const setGrace = (grace: string): Promise<string> => {
      const metadata = encodeURIComponent(JSON.stringify({ 'dns.grace': grace }))
      return api.call('PUT', `/cairn/v1/service/policy?serviceName=called&metadata=${metadata}`)
    }
    for (const name of ['called', 'uncalled'])
      for (const ip of ['10.0.35.1', '10.0.35.2']) await api.register(name, ip, 80)
    await setGrace('1h')
    using dns = new DnsClient(server().dns)
    await dns.addresses('called.nacos')
    await api.call('POST', '/cairn/v1/hosts/drain?ip=10.0.35.1')
    // Nobody has looked up the other service, so it is free as soon as DNS caches have expired.
    const uncalled = JSON.stringify([{ serviceName: 'uncalled', ip: '10.0.35.1', port: 80 }])
    await eventually(async () => {
      const path = `/cairn/v1/instances/free?services=${encodeURIComponent(uncalled)}`
      expect(await api.call('POST', path)).toContain('"freeInMs":0')
    })
    await browser.visit(pageOf('called'), async (page) => {
      await page.getByText('Callers may keep its address until').waitFor()
      await page.goto(`${server().url}/#/hosts/10.0.35.1`)
      await page.getByText('Callers may use them until').waitFor()
      await setGrace('0s')
      await page.getByText('All instances are out of traffic.').waitFor()
    })
  })

  test('one button returns an instance that is offline and drained twice', async () => {
    const api = new NacosApi(server().url)
    const id = 'serviceName=out&ip=127.0.9.1&port=80&ephemeral=false'
    await api.register('out', '127.0.9.1', 80, '&enabled=false')
    await api.call('POST', `/cairn/v1/instance/drain?${id}&nacos=true`)
    await api.call('POST', '/cairn/v1/hosts/drain?ip=127.0.9.1')
    await browser.visit(pageOf('out'), async (page) => {
      await page.getByRole('button', { name: 'Return to service' }).click()
      const dialog = page.getByRole('dialog')
      await dialog.getByText(/taken offline.*drain of its own.*host is drained/).waitFor()
      await dialog.getByRole('button', { name: 'Return to service' }).click()
      await page.getByText('127.0.9.1:80 is online.').waitFor()
      expect(await api.listed('out')).toContain('127.0.9.1')
    })
  })

  async function connectAndRegister(service: string): Promise<GrpcClient> {
    const client = new GrpcClient(server().grpc)
    client.setUp({ abilityTable: {} })
    await client.next()
    await client.request('InstanceRequest', register(service, 1))
    return client
  }

  test("removing a connected client's instance offers to drain or disable it", async () => {
    await new NacosApi(server().url).register('held', '10.0.0.2', 80, EPHEMERAL)
    using client = await connectAndRegister('held')
    await browser.visit(pageOf('held'), async (page) => {
      const dialog = page.getByRole('dialog', { name: '10.0.0.1:8080 cannot be removed' })
      await clickRemove(page, '10.0.0.1:8080')
      await dialog.getByText('A connected gRPC client holds the instance').waitFor()
      await dialog.getByRole('button', { name: 'Drain' }).click()
      await page.getByRole('button', { name: 'Return to service' }).waitFor()
      await clickRemove(page, '10.0.0.1:8080')
      await dialog.waitFor()
      expect(await dialog.getByRole('button').allInnerTexts()).toEqual(['Cancel', 'Take offline'])
      await dialog.getByRole('button', { name: 'Take offline' }).click()
      await page.getByText('10.0.0.1:8080 is offline.').waitFor()

      client[Symbol.dispose]()
      await eventually(async () => {
        const text = await new NacosApi(server().url).call(
          'GET',
          '/cairn/v1/service?serviceName=held',
        )
        expect(text).toContain('"isConnected":false')
      })
      await page.reload()
      await clickRemove(page, '10.0.0.1:8080')
      await page.getByRole('dialog').getByRole('button', { name: 'Remove now' }).click()
      await page.getByText('10.0.0.1:8080 removed.').waitFor()
      await page.getByRole('row', { name: '10.0.0.1:8080' }).waitFor({ state: 'detached' })
    })
  })

  test('no removal is reported if a connected client waited behind an HTTP client', async () => {
    using _client = await connectAndRegister('behind')
    await new NacosApi(server().url).register('behind', '10.0.0.1', 8080, EPHEMERAL)
    await browser.visit(
      pageOf('behind'),
      async (page) => {
        await page.getByRole('button', { name: '10.0.0.1:8080 的更多操作' }).click()
        await page.getByRole('button', { name: '立即移除' }).click()
        await page.getByRole('dialog').getByRole('button', { name: '立即移除' }).click()
        const dialog = page.getByRole('dialog', { name: '无法移除 10.0.0.1:8080' })
        await dialog.waitFor()
        expect(await dialog.getByRole('button').allInnerTexts()).toEqual(['取消', '摘流', '下线'])
        expect(await page.getByText('已移除').count()).toBe(0)
        // The instance is the last one, so a second question follows.
        await dialog.getByRole('button', { name: '下线' }).click()
        await page.getByRole('dialog', { name: '此变更存在风险' }).waitFor()
      },
      { locale: 'zh-CN' },
    )
  })

  test('a drained instance is not safe to stop when the others miss heartbeats', async () => {
    const api = new NacosApi(server().url)
    for (const ip of ['127.0.0.1', '127.0.0.2']) await api.register('alone', ip, 80, EPHEMERAL)
    await browser.visit(pageOf('alone'), async (page) => {
      const row = page.getByRole('row', { name: '127.0.0.1:80' })
      await row.getByRole('button', { name: 'Drain' }).click()
      await page.getByText('Safe to stop. DNS caches expired at').waitFor()
      const soon = 'timeout=1000,preserved.heart.beat.interval=500'
      const silent = EPHEMERAL.replace('timeout=3600000', soon)
      await api.register('alone', '127.0.0.2', 80, silent)
      await page.getByText('This may be the last working instance').waitFor()
      expect(await page.getByText('Safe to stop. DNS caches').count()).toBe(0)
    })
  })

  test('weight 0 for the last healthy instance requires confirmation', async () => {
    await new NacosApi(server().url).register('last', '10.0.0.1', 80)
    await browser.visit(pageOf('last'), async (page) => {
      const field = page.getByLabel('Weight of 10.0.0.1:80')
      await field.fill('0')
      await field.press('Enter')
      const dialog = page.getByRole('dialog', { name: 'This change has risks' })
      await dialog.getByRole('button', { name: 'Cancel' }).click()
      expect(await field.inputValue()).toBe('0')
      await page.getByRole('button', { name: 'Save weights' }).click()
      await dialog.getByRole('button', { name: 'Save weights' }).click()
      await page.getByText('Not returned by DNS because its weight is 0.').waitFor()
    })
  })

  test('an instance that a release has staged, or a check has left, is explained', async () => {
    await using own = await TestServer.start({ flags: ['--health.checks=true'] })
    const apply = (definition: object): Promise<string> => {
      const form = {
        serviceName: 'left',
        definition: JSON.stringify(definition),
        acceptAll: 'true',
      }
      const query = new URLSearchParams(form).toString()
      return new NacosApi(own.url).call('PUT', `/cairn/v1/service/definition?${query}`)
    }
    const [old, staged] = [`127.0.0.1:${own.http}`, '127.0.0.2:1']
    await apply({ instances: [old] })
    await browser.visit(`${own.url}/#/services/DEFAULT_GROUP/left`, async (page) => {
      await page.getByRole('row', { name: old }).getByText('healthy', { exact: true }).waitFor()
      await apply({ check: { type: 'tcp', port: 1, fall: 1 } })
      await page.getByText('Health check failing since').waitFor()
      await apply({ check: { type: 'none' } })
      await page.getByText('before that was turned off, and stays unhealthy').waitFor()

      // This is what a release of 0.11.0 has stored before its switch.
      await new NacosApi(own.url).register(
        'left',
        '127.0.0.2',
        1,
        '&weight=0&metadata=cairn.staged=1',
      )
      await page.getByRole('row', { name: staged }).getByText('staged', { exact: true }).waitFor()
      await page.getByText('A release has added this instance with weight 0').waitFor()
    })
  })

  test('several services can be disabled at once and restored, by keyboard', async () => {
    const api = new NacosApi(server().url)
    for (const name of ['many-a', 'many-b']) await api.register(name, '10.0.0.1', 80)
    await api.register('many-b', '10.0.0.2', 80, '&enabled=false')
    await browser.visit(`${server().url}/#/services?search=many`, async (page) => {
      await page.getByRole('link', { name: 'many-b', exact: true }).waitFor()
      for (const key of ['j', 'x', 'j', 'x']) await page.keyboard.press(key)
      const chosen = page.getByRole('region', { name: '2 services selected' })
      await chosen.getByRole('button', { name: 'Take offline' }).press('Enter')
      const dialog = page.getByRole('dialog', { name: 'This change has risks' })
      for (const name of ['many-a', 'many-b'])
        await dialog.getByText(`${name}.nacos would have no healthy instance.`).waitFor()
      await dialog.getByRole('button', { name: 'Take offline' }).press('Enter')
      await page.getByText('2 instances are offline.').waitFor()
      await page.getByRole('button', { name: 'Undo' }).press('Enter')
      await page.getByText('2 instances are online.').waitFor()
      // The instance that was already disabled stays disabled.
      const text = await api.call('GET', '/cairn/v1/services?search=many-b')
      expect(JSON.parse(text)).toMatchObject({ services: [{ well: 1, off: 1 }] })
    })
  })

  test('metadata is edited by keyboard, rendered as text, and can be restored', async () => {
    await new NacosApi(server().url).register('said', '10.0.0.1', 80, '&metadata=zone=a,version=1')
    await browser.visit(pageOf('said'), async (page) => {
      const dialog = page.getByRole('dialog')
      const save = dialog.getByRole('button', { name: 'Save' })
      await page.getByRole('button', { name: 'Edit', exact: true }).press('Enter')
      await dialog.getByLabel('Key 1').fill('owner')
      await dialog.getByLabel('Value 1').fill('<b>shop</b>')
      await save.press('Enter')
      await page.getByText('owner=<b>shop</b>').waitFor()
      await page.getByRole('button', { name: 'Undo' }).press('Enter')
      await page.getByText('This service has no metadata.').waitFor()
      await page.getByRole('button', { name: 'More actions for 10.0.0.1:80' }).press('Enter')
      await page.getByRole('button', { name: 'Edit metadata' }).press('Enter')
      await dialog.getByRole('button', { name: 'Delete entry 1' }).press('Enter')
      await save.press('Enter')
      const row = page.getByRole('row', { name: '10.0.0.1:80' })
      await row.getByText('zone=a').waitFor({ state: 'detached' })
      await row.getByText('version=1').waitFor()
    })
  })
})

import { createServer, request, type IncomingMessage, type ServerResponse } from 'node:http'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import type { AddressInfo } from 'node:net'
import type { Page } from 'playwright-core'
import { describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { pressPageShortcut } from './page-shortcut.ts'
import { OtherUser } from './config-page.ts'
import { dig, HAS_DIG } from '../../support/dig.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { sharedServer } from '../../support/shared-server.ts'

const browser = new TestBrowser()

describe.skipIf(!HAS_CHROMIUM)('the console (skipped without Chromium)', () => {
  const server = sharedServer(async () => await TestServer.start({ flags: ['--dns.ttl=1s'] }))

  test.skipIf(!HAS_DIG)('new weights show their shares, and DNS applies them', async () => {
    const api = new NacosApi(server().url)
    for (const ip of ['10.0.1.1', '10.0.1.2']) await api.register('weighed', ip, 80)
    await browser.visit(`${server().url}/#/services/DEFAULT_GROUP/weighed`, async (page) => {
      const row = page.getByRole('row', { name: '10.0.1.1:80' })
      await row.getByText('50%', { exact: true }).waitFor()
      await page.getByLabel('Weight of 10.0.1.1:80').fill('3')
      await row.getByText('75%', { exact: true }).waitFor()
      await page.getByRole('button', { name: 'Save weights' }).click()
      await page.getByText('Weights saved and applied to DNS.').waitFor()
      await eventually(() => {
        const [low = 0, high = 0] = weightsIn(server().dns, 'weighed.nacos')
        expect(high / low).toBeCloseTo(3, 1)
      })
      await page.getByRole('button', { name: 'Undo' }).click()
      await row.getByText('50%', { exact: true }).waitFor()
    })
  })

  test('a concurrent weight change is not overwritten', async () => {
    const api = new NacosApi(server().url)
    await api.register('twice', '10.0.1.1', 80)
    await browser.visit(`${server().url}/#/services/DEFAULT_GROUP/twice`, async (page) => {
      await page.getByLabel('Weight of 10.0.1.1:80').fill('3')
      const other = 'serviceName=twice&ip=10.0.1.1&port=80&ephemeral=false&weight=7'
      await api.call('PUT', `/nacos/v3/admin/ns/instance/partial?${other}`)
      // The page has loaded the other weight, which the edited field hides.
      await api.register('twice', '10.0.1.2', 80)
      await page.getByLabel('Weight of 10.0.1.2:80').waitFor()
      await page.getByRole('button', { name: 'Save weights' }).click()
      await page.getByText('A weight has changed since you loaded this page.').waitFor()
      const read = async () =>
        JSON.parse(
          await api.call('GET', '/nacos/v1/ns/instance?serviceName=twice&ip=10.0.1.1&port=80'),
        ) as unknown
      expect(await read()).toMatchObject({ weight: 7 })
      await page.getByRole('button', { name: 'Save weights' }).click()
      await expect.poll(read).toMatchObject({ weight: 3 })
    })
  })

  test('markup in names and metadata stays text on every page', async () => {
    const api = new NacosApi(server().url)
    const evil = '<img src=x onerror=document.title="broken">'
    const pairs = encodeURIComponent(JSON.stringify({ [evil]: evil }))
    await api.register('marked', '10.0.1.1', 80, `&metadata=${pairs}`)
    const encoded = encodeURIComponent(evil)
    const { url } = server()
    await browser.visit(`${url}/#/services/DEFAULT_GROUP/marked`, async (page) => {
      await page.getByTitle(evil).waitFor()
      const routes = [
        `#/services?search=${encoded}`,
        `#/services/${encoded}/${encoded}`,
        `#/${encoded}`,
        `#/overview?namespace=${encoded}`,
      ]
      for (const route of routes) {
        await page.goto(`${url}/${route}`)
        await page.locator('main').waitFor()
        expect(await page.locator('img').count()).toBe(0)
        expect(await page.title()).not.toBe('broken')
      }
    })
  })

  test('subscribers of a service are listed with address and library', async () => {
    await new NacosApi(server().url).register('followed', '10.0.1.1', 80)
    const headers = { 'user-agent': 'Nacos-Java-Client:v1.4.1' }
    // The UDP socket that receives pushed instance lists.
    await using client = createSocket('udp4')
    await once(client.bind(0, '127.0.0.1'), 'listening')
    const { port } = client.address()
    const query = `serviceName=followed&udpPort=${port}`
    await sendRequest(`${server().url}/nacos/v1/ns/instance/list?${query}`, { headers })
    await browser.visit(
      `${server().url}/#/services/DEFAULT_GROUP/followed/clients`,
      async (page) => {
        const row = page.getByRole('row', { name: `127.0.0.1:${port}` })
        await row.getByText('Nacos-Java-Client:v1.4.1').waitFor()
      },
    )
  })

  test.skipIf(!HAS_DIG)('the keyboard leads from a service to its callers on a phone', async () => {
    const api = new NacosApi(server().url)
    await api.register('called', '127.0.0.7', 80)
    await api.register('billing', '127.0.0.2', 80)
    await api.call('POST', '/cairn/v1/record?name=app.lan&values=127.0.0.2&reverse=true')
    await api.call('POST', '/cairn/v1/record?name=crm.lan&values=called.nacos&wait=true')
    dig(server().dns, 'crm.lan')
    const viewport = { width: 390, height: 800 }
    const job = async (page: Page): Promise<void> => {
      for (const name of [/^Callers\s*1$/, '127.0.0.2', 'crm.lan', 'billing']) {
        const link = page.getByRole('link', { name })
        await link.waitFor()
        expect(await page.evaluate('document.documentElement.scrollWidth')).toBe(viewport.width)
        while ((await link.and(page.locator(':focus')).count()) === 0)
          await page.keyboard.press('Tab')
        await page.keyboard.press('Enter')
        if (name === 'crm.lan') await page.getByText('crm.lan was last asked for').waitFor()
      }
      await page.getByText('billing.nacos has not been asked for since').waitFor()
    }
    await browser.visit(`${server().url}/#/services/DEFAULT_GROUP/called`, job, { viewport })
  })

  test('works behind a proxy with a path prefix', async () => {
    const api = new NacosApi(server().url)
    await api.register('behind', '10.0.1.1', 80)
    const proxy = createServer((incoming, answer) => pass(server().http, incoming, answer))
    await once(proxy.listen(0, '127.0.0.1'), 'listening')
    const { port } = proxy.address() as AddressInfo
    try {
      await browser.visit(`http://127.0.0.1:${port}/tools/cairn/#/services`, async (page) => {
        await page.getByRole('link', { name: 'behind' }).click()
        await page.getByRole('button', { name: 'Live' }).waitFor()
        await page.getByRole('heading', { name: 'behind' }).waitFor()
      })
    } finally {
      proxy.closeAllConnections()
      proxy.close()
    }
  })

  test.each(['/', '/nacos/'])('the page at %s calls the Nacos API at /nacos', async (path) => {
    await browser.visit(`${server().url}${path}#/services`, async (page) => {
      const listed = page.waitForResponse(/namespace\/list/)
      await page.goto(`${server().url}${path}#/namespaces`)
      const response = await listed
      expect(new URL(response.url()).pathname).toBe('/nacos/v3/admin/core/namespace/list')
      expect(response.status()).toBe(200)
    })
  })

  test('the first load is below 200 KB', async () => {
    let bytes = 0
    await browser.visit(server().url, async (page) => {
      page.on('response', (response) => {
        const counted = response.request().sizes()
        counted.then(
          (sizes) => (bytes += sizes.responseBodySize),
          () => undefined,
        )
      })
      await page.reload()
      await page.getByRole('heading', { level: 1 }).waitFor()
      await eventually(() => expect(bytes).toBeGreaterThan(10_000))
    })
    expect(bytes).toBeLessThan(200_000)
  })

  test('one field finds services, configs, and why a name has no address', async () => {
    await new NacosApi(server().url).register('found', '10.0.1.1', 80)
    await new OtherUser(server().url).publish('a: 1\n')
    await browser.visit(server().url, async (page) => {
      const find = async (text: string, found: string): Promise<void> => {
        await page.getByRole('heading', { level: 1 }).waitFor()
        await page.getByRole('combobox', { name: 'Search, or query DNS' }).fill(text)
        await page.getByRole('option', { name: found }).first().waitFor()
        await page.keyboard.press('Enter')
      }
      await find('found.nacos', 'Resolves to 10.0.1.1')
      await page.getByText('The name matches a service').waitFor()
      await find('orders.y', 'orders.yaml')
      await page.getByRole('heading', { name: 'orders.yaml' }).waitFor()
      await find('fund.nacos', 'This name does not resolve: see why')
      await page.getByText(/no service \w+ in public/).waitFor()
    })
  })

  test('the keyboard navigates from the list to a service', async () => {
    await new NacosApi(server().url).register('keys', '10.0.1.1', 80)
    await browser.visit(server().url, async (page) => {
      await page.getByRole('heading', { level: 1 }).waitFor()
      await pressPageShortcut(page, 's')
      await page.getByRole('link', { name: 'keys' }).waitFor()
      await page.keyboard.press('/')
      await page.keyboard.type('keys')
      await page.getByText(/^1 of /).waitFor()
      await page.keyboard.press('Escape')
      await page.keyboard.press('j')
      await page.keyboard.press('Enter')
      await page.getByRole('heading', { name: 'keys' }).waitFor()
    })
  })
})

test.skipIf(!HAS_CHROMIUM)(
  'login is required, and read-only users see disabled buttons (skipped without Chromium)',
  async () => {
    const folder = makeDirectory()
    await using server = await TestServer.start(
      { flags: ['--access.allow-unauthenticated=false'] },
      folder,
    )
    const api = new NacosApi(server.url)
    for (const ip of ['10.0.1.1', '10.0.1.2']) await api.register('orders', ip, 80)
    const port = `--http.port=${server.http}`
    const cairn = async (command: string, status = ''): Promise<string> => {
      const { code, stdout, stderr } = await runCairn([...command.split(' '), port], { folder })
      expect([code, stderr]).toEqual([0, status])
      return stdout
    }
    const add = async (name: string, flags: string): Promise<string> => {
      const output = await cairn(`user add ${name} ${flags} --generate`, `added user ${name}\n`)
      return /: (\S+)$/m.exec(output)?.[1] ?? ''
    }
    const ops = await add('ops', '--admin')
    const reader = await add('reader', '--role reader@public')
    await cairn('auth enable --yes')
    await browser.visit(`${server.url}/#/services/DEFAULT_GROUP/orders`, async (page) => {
      await signIn(page, 'ops', 'wrong')
      await page.getByText('Incorrect username or password.').waitFor()
      await signIn(page, 'ops', ops)
      const drain = page.getByRole('button', { name: 'Drain' }).first()
      await drain.waitFor()
      // After a sign-out in another window, the page stays and a dialog prompts for login.
      await page.context().clearCookies()
      await page.context().addCookies([{ name: 'cairn', value: 'old', url: server.url }])
      // A background request may already have opened the dialog, which covers the button.
      await drain.dispatchEvent('click')
      await signIn(page, 'reader', reader)
      await page.getByRole('button', { name: 'reader: account' }).waitFor()
      await page.getByText('You have read-only access.').waitFor()
      expect(await drain.getAttribute('aria-disabled')).toBe('true')
      expect(await drain.getAttribute('title')).toBe('You have read-only access.')
      await page.goto(`${server.url}/#/configs/shop/orders.yaml`)
      await page.getByRole('button', { name: 'Review' }).waitFor()
      await page.getByText('You have read-only access.').waitFor()
    })
  },
)

/** Returns the weights of the SRV records in ascending order. */
function weightsIn(port: number, name: string): readonly number[] {
  const weights = dig(port, `${name} SRV`).answers.map((line) => Number(line.split(/\s+/)[4]))
  return weights.toSorted((a, b) => a - b)
}

async function signIn(page: Page, name: string, password: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Username' }).fill(name)
  await page.getByRole('textbox', { name: 'Password' }).fill(password)
  await page.getByRole('button', { name: 'Sign in' }).click()
}

/** Forwards a request like a typical reverse proxy, stripping the path prefix. */
function pass(port: number, incoming: IncomingMessage, answer: ServerResponse): void {
  const path = incoming.url?.replace('/tools/cairn', '') ?? '/'
  const { method, headers } = incoming
  const passed = request({ port, host: '127.0.0.1', path, method, headers }, (upstream) => {
    answer.writeHead(upstream.statusCode ?? 500, upstream.headers)
    upstream.pipe(answer)
  })
  passed.once('error', () => answer.destroy())
  answer.once('close', () => passed.destroy())
  incoming.pipe(passed)
}

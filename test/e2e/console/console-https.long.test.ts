import { request, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import type { AddressInfo } from 'node:net'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { hasOpenssl, makeCertificate, type CertificateFiles } from '../../support/certificate.ts'
import { startSecured } from './secured-server.ts'
import { write } from './config-page.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { makeDirectory, type TestServer } from '../../support/server.ts'

const PREFIX = '/tools/cairn'
const browser = new TestBrowser()

/**
 * Starts a typical reverse proxy that terminates TLS, strips its path prefix and rewrites the Host
 * header.
 */
async function startProxy({ cert, key }: CertificateFiles, to: number): Promise<Server> {
  const pass = (incoming: IncomingMessage, response: ServerResponse): void => {
    const { method, url = '' } = incoming
    if (!url.startsWith(`${PREFIX}/`)) {
      response.writeHead(404).end()
      return
    }
    const headers = {
      ...incoming.headers,
      host: `127.0.0.1:${to}`,
      'x-forwarded-for': incoming.socket.remoteAddress,
      'x-forwarded-proto': 'https',
    }
    const path = url.slice(PREFIX.length)
    const passed = request({ port: to, host: '127.0.0.1', path, method, headers }, (upstream) => {
      response.writeHead(upstream.statusCode ?? 500, upstream.headers)
      upstream.pipe(response)
    })
    passed.once('error', () => response.destroy())
    response.once('close', () => passed.destroy())
    incoming.pipe(passed)
  }
  const proxy = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, pass)
  await once(proxy.listen(0, '127.0.0.1'), 'listening')
  return proxy
}

describe.skipIf(!HAS_CHROMIUM || !hasOpenssl)(
  'the console over HTTPS (skipped without Chromium or openssl)',
  () => {
    let server: TestServer
    let proxy: Server
    let password = ''
    beforeAll(async () => {
      const folder = makeDirectory()
      const files = makeCertificate(folder)
      const tls = [`--http.tls-cert=${files.cert}`, `--http.tls-key=${files.key}`]
      ;({ server, password } = await startSecured([...tls, '--http.proxies=127.0.0.1'], folder))
      proxy = await startProxy(files, server.http)
    })
    afterAll(async () => {
      proxy.closeAllConnections()
      proxy.close()
      await server[Symbol.asyncDispose]()
    })

    const ways = [
      ['at the port of the server', () => `https://localhost:${server.http}`, '/'],
      [
        'below a path of a proxy',
        () => `https://localhost:${(proxy.address() as AddressInfo).port}${PREFIX}`,
        PREFIX,
      ],
    ] as const
    test.each(ways)(
      'a user signs in, sees live updates and makes changes %s',
      async (_, base, path) => {
        const url = `${base()}/#/services/DEFAULT_GROUP/orders`
        const job = async (page: Page): Promise<void> => {
          await page.getByRole('textbox', { name: 'Username' }).fill('ops')
          await page.getByRole('textbox', { name: 'Password' }).fill(password)
          await page.keyboard.press('Enter')
          await page.getByRole('button', { name: 'Live', exact: true }).waitFor()
          const [cookie] = await page.context().cookies()
          expect(cookie).toMatchObject({
            path,
            httpOnly: true,
            secure: true,
            sameSite: 'Strict',
          })
          const login = new URLSearchParams({ username: 'ops', password }).toString()
          await new NacosApi(server.url).register('orders', '10.0.0.4', 80, `&${login}`)
          const row = page.getByRole('row', { name: '10.0.0.4:80' })
          await row.getByRole('button', { name: 'Drain' }).click()
          await row.getByText(/^drain(?:ing|ed)$/i).waitFor()
          await page.getByRole('button', { name: 'Return to service' }).click()
          await row.getByRole('button', { name: 'Drain' }).waitFor()
          await page.goto(`${base()}/#/configs/shop/orders.yaml`)
          await write(page, `way: '${path}'\n`)
          await page.getByRole('button', { name: /^Review \d/ }).click()
          await page.getByRole('button', { name: 'Publish', exact: true }).click()
          await page.getByText(/^Version \d published/).waitFor()
          await page.getByRole('button', { name: 'ops: account' }).click()
          await page.getByRole('button', { name: 'Sign out' }).click()
          await page.getByRole('heading', { name: 'Sign in' }).waitFor()
          await page.reload()
          await page.getByRole('heading', { name: 'Sign in' }).waitFor()
        }
        await browser.visit(url, job, { ignoreHTTPSErrors: true })
      },
    )
  },
)

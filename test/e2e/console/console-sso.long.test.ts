import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { HAS_CHROMIUM, TestBrowser } from '../../support/browser.ts'
import { freePort } from '../../support/free-port.ts'
import { CLIENT_SECRET, OpenIdProvider } from '../../support/openid-provider.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, type TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const hasPrograms = ['nginx', 'etcd'].every((name) => spawnSync(name, ['-h']).error === undefined)
const browser = new TestBrowser()
const resources = new AsyncDisposableStack()
const LOCAL = { username: 'local', password: 'a local password' }
let provider: OpenIdProvider
let url = ''
let a: TestServer
let b: TestServer

function post(target: string, form: Record<string, string> | string): Promise<Response> {
  return sendRequest(target, { method: 'POST', body: new URLSearchParams(form) })
}

/** Serves the console below a path. Member a begins each sign-in, and member b finishes it. */
function startNginx(folder: string, port: number): void {
  const paths = ['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map(
    (kind) => `${kind}_temp_path ${folder};`,
  )
  const config = `daemon off; master_process off; pid ${folder}/pid; events {}
    http { access_log off; proxy_buffering off; ${paths.join(' ')} server {
      listen 127.0.0.1:${port};
      location /tools/cairn/ { proxy_pass ${b.url}/; }
      location = /tools/cairn/login/sso { proxy_pass ${a.url}/login/sso; }
    } }`
  writeFileSync(join(folder, 'nginx.conf'), config)
  const nginx = spawn('nginx', ['-e', 'stderr', '-c', join(folder, 'nginx.conf')], {
    stdio: 'ignore',
  })
  const exited = once(nginx, 'exit')
  resources.defer(async () => {
    nginx.kill('SIGKILL')
    await exited
  })
}

const clickSso = (page: Page): Promise<void> => page.getByText('Use single sign-on').click()
const waitForAlice = (page: Page): Promise<void> => page.getByLabel(/alice/).first().waitFor()

async function expectRefusal(page: Page, reason: string): Promise<void> {
  await clickSso(page)
  expect(await page.getByRole('alert').textContent()).toContain(reason)
  expect((await page.context().cookies()).map(({ name }) => name)).not.toContain('cairn')
}

describe.skipIf(!HAS_CHROMIUM || !hasPrograms)('single sign-on', () => {
  beforeAll(async () => {
    const folder = resources.use(mkdtempDisposableSync(join(tmpdir(), 'cairn-sso-'))).path
    const port = await freePort()
    url = `http://127.0.0.1:${port}/tools/cairn/`
    provider = resources.use(new OpenIdProvider(await freePort(), url))
    writeFileSync(join(folder, 'secret'), `${CLIENT_SECRET}\n`)
    const own = [`--oidc.client-secret-file=${folder}/secret`, `--http.console-url=${url}`]
    const flags = [...provider.flags, ...own, '--log.level=error']
    const cluster = resources.use(await Cluster.start(['a', 'b'], { flags }))
    ;[a, b] = cluster.servers as [TestServer, TestServer]
    startNginx(folder, port)
    await eventually(async () =>
      expect((await post(`${url}cairn/v1/users`, { ...LOCAL, admin: 'true' })).status).toBe(200),
    )
    await post(`${url}cairn/v1/access/close`, {})
    // The members have started, and local users sign in, while the provider is down.
    expect((await post(`${url}login`, LOCAL)).status).toBe(200)
    await browser.visit(url, (page) => expectRefusal(page, `cannot use ${provider.issuer}`))
    await provider.start()
    await eventually(async () =>
      expect((await post(`${url}login/sso`, { returnTo: url })).status).toBe(200),
    )
  })
  afterAll(() => resources.disposeAsync())
  beforeEach(() => {
    provider.user = { sub: 'id-1', preferred_username: 'alice', groups: ['ops'] }
    provider.wrongClaims = undefined
  })

  test('begins on one member, ends on another behind nginx, and cannot be replayed', async () => {
    await browser.visit(`${a.url}/#/people`, async (page) => {
      const request = page.waitForRequest(`${url}login`)
      await clickSso(page)
      await page.getByRole('row', { name: /alice.*single sign-on/ }).waitFor()
      expect(page.url()).toBe(`${url}#/people`)
      const replay = await post(`${a.url}/login`, (await request).postData() ?? '')
      expect([replay.status, await replay.text()]).toEqual([
        403,
        expect.stringContaining('invalid_grant'),
      ])
    })
    expect(b.log).toContainEqual(
      expect.objectContaining({ what: 'signed_in', subject: 'sso', account: 'alice' }),
    )
  })

  test('an ended session is resumed from a new tab, and the page stays', async () => {
    await browser.visit(`${url}?sso`, async (page) => {
      await waitForAlice(page)
      await page.context().clearCookies({ name: 'cairn' })
      await page.goto(`${url}#/people`)
      await clickSso(page)
      await page.getByText('Your session has ended').waitFor({ state: 'detached' })
      await waitForAlice(page)
    })
  })

  test.each(['nonce', 'iss', 'aud'])('refuses an ID token with a wrong %s', async (claim) => {
    provider.wrongClaims = { [claim]: 'another' }
    await browser.visit(url, (page) => expectRefusal(page, `"${claim}"`))
  })

  test.each([
    ['login', 'state%3D', '"state"'],
    ['login/sso', 'tools', 'returns only to'],
  ])('refuses a request to %s with a change after %s', async (path, text, reason) => {
    await browser.visit(url, async (page) => {
      await page.route(url + path, (route) =>
        route.continue({ postData: route.request().postData()?.replace(text, `${text}x`) }),
      )
      await expectRefusal(page, reason)
    })
  })

  test('refuses a user without a mapped group, and logs the reason', async () => {
    provider.user = { sub: 'id-2', preferred_username: 'bob', groups: ['sales'] }
    await browser.visit(url, (page) => expectRefusal(page, 'no group of bob'))
    expect(b.log).toContainEqual(
      expect.objectContaining({ what: 'access_denied', result: expect.stringContaining('bob') }),
    )
  })
})

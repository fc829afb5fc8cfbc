import type { Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { FakeUpstream } from '../../adapters/dns/forward/fake-upstream.ts'
import type { TestBrowser } from '../../support/browser.ts'
import { HAS_REDIS, Redis } from '../../support/databases/redis.ts'
import { EPHEMERAL } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { HOST, PASSWORD, type Api, type User } from './dialog-cases.ts'
import { startSecured } from './secured-server.ts'

export interface DialogSite extends AsyncDisposable {
  readonly url: string
  readonly api: Api
  readonly pages: Readonly<Record<User, Page>>
}

/** Starts a server with a contested database, and a signed-in browser for each user. */
export async function startDialogSite(browser: TestBrowser): Promise<DialogSite> {
  await using stack = new AsyncDisposableStack()
  const upstream = stack.use(await FakeUpstream.start())
  const flags = ['--health.checks=true', `--dns.forward=${upstream.address}`]
  const { server, password } = await startSecured(flags, undefined, false)
  const { url } = stack.use(server)
  const form = new URLSearchParams({ username: 'ops', password })
  const login = await sendRequest(`${url}/nacos/v1/auth/login`, { method: 'POST', body: form })
  const { accessToken } = (await login.json()) as { accessToken: string }
  const api: Api = async (request, params) => {
    const [method = '', path = ''] = request.split(' ')
    const headers = { authorization: `Bearer ${accessToken}` }
    const body = typeof params === 'object' ? new URLSearchParams(params) : (params ?? null)
    const response = await sendRequest(url + path, { method, headers, body })
    const text = await response.text()
    expect(response.status, text).toBe(200)
    return text
  }
  await api(`POST /nacos/v1/ns/instance?serviceName=orders&ip=${HOST}&port=80${EPHEMERAL}`)
  const metadata = '{"dns.route":"role=primary"}'
  await api('POST /nacos/v3/admin/ns/service', { serviceName: 'db', metadata })
  await api('PUT /cairn/v1/service/check', {
    serviceName: 'db',
    check: '{"type":"redis","interval":"10s","timeout":"30s"}',
  })
  for (const _ of HAS_REDIS ? [1, 2] : []) {
    const { host, port } = stack.use(await Redis.start())
    await api('PUT /cairn/v1/instance', { serviceName: 'db', ip: host, port: `${port}` })
  }
  const open = async (username: User): Promise<Page> => {
    await api('POST /cairn/v1/users', { username, password: PASSWORD, admin: 'true' })
    const page = await browser.open(url)
    stack.defer(() => page.context().close())
    await signIn(page.getByRole('main'), username)
    await page.getByRole('button', { name: `${username}: account` }).waitFor()
    return page
  }
  const pages = { ann: await open('ann'), bob: await open('bob') }
  const owned = stack.move()
  return { url, api, pages, [Symbol.asyncDispose]: () => owned.disposeAsync() }
}

export async function signIn(form: Locator, user: User): Promise<void> {
  await form.locator('#name').fill(user)
  await form.locator('#password').fill(PASSWORD)
  await form.locator('#password').press('Enter')
}

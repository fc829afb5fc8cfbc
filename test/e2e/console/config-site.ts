import { buffer } from 'node:stream/consumers'
import type { Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { ZipFile } from 'yazl'
import type { ConfigResponse } from '../../../src/api/configs.ts'
import type { TestBrowser } from '../../support/browser.ts'
import { sendRequest } from '../../support/send-request.ts'
import { PASSWORD, type User } from './dialog-cases.ts'
import { startSecured } from './secured-server.ts'

type Params = Readonly<Record<string, string>>

export function button(within: Page | Locator, name: string | RegExp): Locator {
  return within.getByRole('button', { name, exact: true })
}

export async function signIn(page: Page, user: string): Promise<void> {
  await page.locator('#name').fill(user)
  await page.locator('#password').fill(PASSWORD)
  await page.locator('#password').press('Enter')
  await button(page, `${user}: account`).waitFor()
}

/** Chooses an archive with these files on the Import page. */
export async function uploadArchive(
  page: Page,
  files: Readonly<Record<string, string | Buffer>>,
): Promise<void> {
  const zip = new ZipFile()
  for (const [name, content] of Object.entries(files)) zip.addBuffer(Buffer.from(content), name)
  zip.end()
  const file = {
    name: 'a.zip',
    mimeType: 'application/zip',
    buffer: await buffer(zip.outputStream),
  }
  await page.getByLabel('Select ZIP file').setInputFiles(file)
}

/** A server that requires authentication, with a signed-in browser for each of two users. */
export class ConfigSite implements AsyncDisposable {
  readonly url: string
  readonly pages: Readonly<Record<User, Page>>
  readonly #token: string
  readonly #resources: AsyncDisposableStack
  #loads = 0

  private constructor(
    url: string,
    pages: ConfigSite['pages'],
    token: string,
    resources: AsyncDisposableStack,
  ) {
    this.url = url
    this.pages = pages
    this.#token = token
    this.#resources = resources
  }

  static async start(browser: TestBrowser): Promise<ConfigSite> {
    await using stack = new AsyncDisposableStack()
    const { server, password } = await startSecured([], undefined, false)
    const { url } = stack.use(server)
    const body = new URLSearchParams({ username: 'ops', password })
    const login = await sendRequest(`${url}/nacos/v1/auth/login`, { method: 'POST', body })
    const { accessToken } = (await login.json()) as { accessToken: string }
    const open = async (username: User): Promise<Page> => {
      const account = { username, password: PASSWORD, admin: 'true' }
      await call(url, accessToken, 'POST /cairn/v1/users', account)
      const page = await browser.open(url)
      stack.defer(() => page.context().close())
      await signIn(page, username)
      return page
    }
    const pages = { ann: await open('ann'), bob: await open('bob') }
    return new ConfigSite(url, pages, accessToken, stack.move())
  }

  /** Sends a request such as `POST /cairn/v1/users` as a third user, `ops`. */
  call(request: string, params: Params = {}): Promise<string> {
    return call(this.url, this.#token, request, params)
  }

  /** Publishes a config of the group `G` as `ops`. */
  async publish(dataId: string, content: string, more: Params = {}): Promise<void> {
    await this.call('POST /nacos/v3/admin/cs/config', { groupName: 'G', dataId, content, ...more })
  }

  async delete(dataId: string, more: Params = {}): Promise<void> {
    await this.call('DELETE /nacos/v3/admin/cs/config', { groupName: 'G', dataId, ...more })
  }

  async read(dataId: string, more: Params = {}): Promise<ConfigResponse> {
    return JSON.parse(await this.call('GET /cairn/v1/config', { groupName: 'G', dataId, ...more }))
  }

  /** Loads a view such as `#/configs` afresh in a user's browser. */
  async load(user: User, route: string): Promise<Page> {
    // A new query string reloads the page.
    await this.pages[user].goto(`${this.url}/?${++this.#loads}${route}`)
    return this.pages[user]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#resources.disposeAsync()
  }
}

async function call(url: string, token: string, request: string, params: Params): Promise<string> {
  const [method = '', path = ''] = request.split(' ')
  const headers = { authorization: `Bearer ${token}` }
  const query = new URLSearchParams(params).toString()
  const response = await sendRequest(`${url}${path}?${query}`, { method, headers })
  const text = await response.text()
  expect(response.status, text).toBe(200)
  return text
}

import type { Page } from 'playwright-core'
import { NacosApi } from '../../support/nacos-api.ts'

const NAME = { groupName: 'shop', dataId: 'orders.yaml' }

/** A second user who changes and reads the config `orders.yaml` through the API. */
export class OtherUser {
  readonly #api: NacosApi

  constructor(url: string) {
    this.#api = new NacosApi(url)
  }

  async publish(content: string, more: Readonly<Record<string, string>> = {}): Promise<void> {
    // An earlier test may have left the config encrypted.
    const params = { ...NAME, type: 'yaml', srcUser: 'release', force: 'true', content, ...more }
    await this.#api.call(
      'POST',
      `/nacos/v3/admin/cs/config?${new URLSearchParams(params).toString()}`,
    )
  }

  /** Returns the published content. */
  async read(more: Readonly<Record<string, string>> = {}): Promise<string | undefined> {
    const text = await this.#api.call(
      'GET',
      `/cairn/v1/config?${new URLSearchParams({ ...NAME, ...more }).toString()}`,
    )
    const { published } = JSON.parse(text) as { published: { content: string } | null }
    return published?.content
  }
}

/** Replaces the text in the editor. */
export async function write(page: Page, content: string): Promise<void> {
  await page.locator('.cm-content').click()
  await page.keyboard.press('Control+a')
  await page.keyboard.insertText(content)
}

/** Reviews and publishes from the Edit page. `version` is the expected new version number. */
export async function reviewAndPublish(page: Page, version: number): Promise<void> {
  await page.getByRole('button', { name: /^Review \d/ }).click()
  await publishFromReview(page, version)
}

/** Publishes from the Review page. */
export async function publishFromReview(page: Page, version: number): Promise<void> {
  await page.getByRole('button', { name: /^Publish( to \d+ clients?)?$/ }).click()
  await page.getByText(`Version ${version} published`).waitFor()
}

import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect } from 'vitest'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, makeDirectory, type TestServer } from '../../support/server.ts'

/** A request received by the test webhook. */
export interface WebhookDelivery {
  readonly path: string
  readonly id: string
  readonly server: string
  readonly texts: readonly string[]
  readonly servicesDown: number
}

type WebhookHandler = (request: IncomingMessage, answer: ServerResponse) => void

/** A local webhook receiver whose response depends on the path. */
export class TestWebhook implements AsyncDisposable {
  readonly deliveries: WebhookDelivery[] = []
  readonly #server = createServer((request, answer) => void this.#onRequest(request, answer))
  readonly #answers: Readonly<Record<string, WebhookHandler>>

  private constructor(answers: Readonly<Record<string, WebhookHandler>>) {
    this.#answers = answers
  }

  static async start(
    answers: Readonly<Record<string, WebhookHandler>> = {},
    port = 0,
  ): Promise<TestWebhook> {
    const webhook = new TestWebhook(answers)
    webhook.#server.listen(port, '127.0.0.1')
    await once(webhook.#server, 'listening')
    return webhook
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port
  }

  textsAt(path: string): readonly string[] {
    return this.deliveries
      .filter((delivery) => delivery.path === path)
      .flatMap(({ texts }) => texts)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections()
    this.#server.close()
    await once(this.#server, 'close')
  }

  async #onRequest(request: IncomingMessage, answer: ServerResponse): Promise<void> {
    let body = ''
    for await (const chunk of request) body += String(chunk)
    const { id, server, servicesDown, events } = JSON.parse(body) as {
      id: string
      server: string
      servicesDown: number
      events: readonly { text: string }[]
    }
    const path = request.url ?? ''
    this.deliveries.push({ path, id, server, servicesDown, texts: events.map(({ text }) => text) })
    const handler = this.#answers[path]
    if (handler === undefined) answer.end('ok')
    else handler(request, answer)
  }
}

/** Publishes a config, which triggers a notification immediately. */
export async function publish({ url }: Pick<TestServer, 'url'>, dataId: string): Promise<void> {
  const path = `/nacos/v1/cs/configs?dataId=${dataId}&group=DEFAULT_GROUP&content=a`
  await new NacosApi(url).call('POST', path)
}

/** Creates a webhook that subscribes to `config_published`. */
export async function setOverHttp(server: Pick<TestServer, 'url'>, url: string): Promise<void> {
  const body = JSON.stringify({ name: 'set', url, events: ['config_published'] })
  const answer = await sendRequest(`${server.url}/cairn/v1/webhooks`, { method: 'PUT', body })
  expect([answer.status, await answer.text()]).toEqual([200, '{}'])
}

/** Resolves when `count` events are queued for the only webhook and written to disk. */
export async function waitingOnDisk(
  { url }: Pick<TestServer, 'url'>,
  count: number,
): Promise<void> {
  await eventually(async () => {
    const metrics = await (await sendRequest(`${url}/metrics`)).text()
    expect(/^cairn_notify_waiting\{.*\} (\d+)$/m.exec(metrics)?.[1]).toBe(`${count}`)
    expect(metrics).toContain('cairn_storage_waiting_writes{file="copy"} 0\n')
  })
}

/** Writes a settings file with the named webhooks to a new directory and returns its path. */
export function settingsWith(urls: Readonly<Record<string, string>>): string {
  const events = 'events = ["service_down", "service_up", "member_lost", "config_published"]'
  const sections = Object.entries(urls).map(([name, url]) => {
    return `[notify.${name}]\nurl = "${url}"\n${events}\n`
  })
  const file = join(makeDirectory(), 'cairn.toml')
  writeFileSync(file, sections.join('\n'))
  return file
}

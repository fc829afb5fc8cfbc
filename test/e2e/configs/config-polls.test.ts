import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

const CURRENT = 'c4ca4238a0b923820dcc509a6f75849b'

/** Starts a long poll for a config that does not change. */
async function poll({ url }: TestServer, signal?: AbortSignal): Promise<Response> {
  return await sendRequest(`${url}/nacos/v1/cs/configs/listener`, {
    method: 'POST',
    headers: { 'long-pulling-timeout': '30000' },
    body: `Listening-Configs=a%02G%02${CURRENT}%01`,
    signal: signal ?? null,
  })
}

async function countPolls({ url }: TestServer): Promise<string> {
  const page = await (await sendRequest(`${url}/metrics`)).text()
  return /^cairn_config_polls (\d+)$/m.exec(page)?.[1] ?? ''
}

test('a long poll ends when its client aborts or the server stops', async () => {
  await using server = await TestServer.start()
  const form = 'dataId=a&group=G&content=1'
  await sendRequest(`${server.url}/nacos/v1/cs/configs?${form}`, { method: 'POST' })
  const gone = new AbortController()
  const aborted = poll(server, gone.signal).catch(() => 'aborted')
  await eventually(async () => expect(await countPolls(server)).toBe('1'))
  gone.abort()
  expect(await aborted).toBe('aborted')
  await eventually(async () => expect(await countPolls(server)).toBe('0'))
  const waiting = poll(server)
  await eventually(async () => expect(await countPolls(server)).toBe('1'))
  expect(await server.stop()).toBe(0)
  const answer = await waiting
  expect([answer.status, await answer.text()]).toEqual([200, ''])
})

import { expect, test } from 'vitest'
import { eventually, TestServer } from '../../support/server.ts'

test('invalid content is published and logged, unless its namespace is strict', async () => {
  await using server = await TestServer.start()
  const publish = async (content: string): Promise<string> => {
    const body = new URLSearchParams({ dataId: 'a', group: 'G', type: 'yaml', content })
    const url = `${server.url}/nacos/v1/cs/configs`
    const answer = await fetch(url, { method: 'POST', body })
    const text = await answer.text()
    // A busy machine can stall the server, which then requests a retry.
    return text.includes('send it again') ? publish(content) : `${answer.status} ${text}`
  }
  expect(await publish('a: b: c')).toBe('200 true')
  const isNamed = (): boolean => server.log.some(({ event }) => event === 'config_content_faulty')
  await eventually(() => expect(isNamed()).toBe(true))
  await fetch(`${server.url}/cairn/v1/namespace/strict`, { method: 'PUT' })
  expect(await publish('a: b: c')).toMatch(/^400 caused: the content is not valid yaml: .*line 1, /)
  expect(await publish('a: {b: c}')).toBe('200 true')
})

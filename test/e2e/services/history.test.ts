import { expect, test } from 'vitest'
import { IS_LONG } from '../../support/long.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer } from '../../support/server.ts'

interface ServiceHistory {
  readonly state: string
  readonly instances: readonly { readonly host: string; readonly in: boolean }[]
  readonly changes: readonly { readonly at: string; readonly what: string }[]
}

async function fetchHistory({ url }: TestServer, query = ''): Promise<ServiceHistory> {
  const answer = await sendRequest(`${url}/cairn/v1/service/history?serviceName=orders${query}`)
  return (await answer.json()) as ServiceHistory
}

test('history, including earlier DNS answers, survives kill -9', async () => {
  await using killed = await TestServer.start()
  await new NacosApi(killed.url).register('orders', '10.0.0.7', 80, '&ephemeral=false')
  const before = await fetchHistory(killed)
  expect(before).toMatchObject({ changes: [{ what: 'joined' }] })
  await killed.stop('SIGKILL')
  await using server = await TestServer.start({}, killed.folder)
  const api = new NacosApi(server.url)
  await api.call(
    'DELETE',
    '/nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=80&ephemeral=false',
  )
  const after = await fetchHistory(server, `&at=${new Date().toISOString()}`)
  expect(after.changes.map(({ what }) => what)).toEqual(['left', 'joined'])
  expect(after.instances).toEqual([])
  const then = await fetchHistory(server, `&at=${before.changes[0]?.at}`)
  expect(then.instances).toMatchObject([{ host: '10.0.0.7', in: true }])
})

test.runIf(IS_LONG)('history suggests the intended name, as the why command does', async () => {
  await using server = await TestServer.start()
  await new NacosApi(server.url).register('stock', '10.0.0.7', 80, '&groupName=shop')
  const { stderr, code } = await runCairn(['history', 'stock', '--server', server.url])
  expect([stderr, code]).toEqual([
    'no history for stock: no service stock in public / DEFAULT_GROUP, did you mean stock.shop.nacos.?\n',
    4,
  ])
  const { stdout } = await runCairn(['history', 'stock.shop.nacos.', '--server', server.url])
  expect(stdout).toMatch(/10\.0\.0\.7:80 +joined/)
})

test.runIf(IS_LONG)('history is disabled when history.size is 0', async () => {
  await using server = await TestServer.start({ flags: ['--history.size=0B'] })
  const answer = await sendRequest(`${server.url}/cairn/v1/history`)
  expect([answer.status, await answer.text()]).toEqual([
    404,
    '{"code":"not_found","message":"history is disabled on this server (history.size)"}',
  ])
})

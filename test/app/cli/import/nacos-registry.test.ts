import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { NacosRegistry } from '../../../../src/app/remote/nacos-registry.ts'

test('an invalid remote namespace does not hide the others', async () => {
  const data = ['', 'n'.repeat(100), 'dev'].map((namespace) => ({ namespace }))
  const server = createServer((request, response) => {
    const isKnown = request.url?.startsWith('/nacos/v1/console/namespaces') === true
    response.writeHead(isKnown ? 200 : 404).end(JSON.stringify({ data }))
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  using registry = new NacosRegistry({ url, username: '', password: '', ca: '' })
  expect(await registry.namespaces()).toEqual(['public', 'dev'])
  server.close().closeAllConnections()
})

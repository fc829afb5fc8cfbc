import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { runCairn } from '../../support/server.ts'

test.each([
  [['policy', 'db', 'route=role=primary']],
  [['drain', 'db', '10.0.0.1:80', '--undo', '--owner', 'deploy']],
])('%j writes nothing to a server that would ignore it', async (args) => {
  const methods = new Set<string | undefined>()
  await using server = createServer(({ method, url = '' }, response) => {
    methods.add(method)
    const [path = ''] = url.split('?')
    const isKnown = path !== '/cairn/v1/service/checks'
    response.writeHead(isKnown ? 200 : 404, { 'content-type': 'application/json' })
    response.end(JSON.stringify(isKnown ? { namespaces: [], instances: [] } : { path }))
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const { stderr } = await runCairn([...args, '--server', `http://127.0.0.1:${port}`])
  expect(stderr).toContain('the server is too old for this command')
  expect([...methods]).toEqual(['GET'])
})

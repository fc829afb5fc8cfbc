import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, TestServer } from '../../support/server.ts'

// The effects of health checks are tested on virtual time. This test only shows that a real check
// runs.
test('a real server checks a real instance within 7 s and reports the result', async () => {
  await using server = await TestServer.start({ flags: ['--health.checks=true'] })
  const instance = createServer((socket) => socket.on('error', () => {}))
  await once(instance.listen(0, '127.0.0.1'), 'listening')
  const { port } = instance.address() as AddressInfo
  await new NacosApi(server.url).register('db', '127.0.0.1', port, '&ephemeral=false')
  await once(instance, 'connection')
  const query = `serviceName=db&ip=127.0.0.1&port=${port}`
  await eventually(async () => {
    const answer = await fetch(`${server.url}/cairn/v1/instance/checks?${query}`)
    expect(await answer.json()).toMatchObject({
      healthy: true,
      checker: 'TCP',
      results: [{ result: 'passed' }],
    })
  })
  instance.close()
})

import { once } from 'node:events'
import { createServer, type AddressInfo } from 'node:net'
import { expect, onTestFinished, test } from 'vitest'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

/** Listens only on 127.0.0.11, and returns the port. */
async function listen(): Promise<number> {
  const server = createServer((socket) => socket.on('error', () => {}).resume())
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.11'), 'listening')
  return (server.address() as AddressInfo).port
}

async function cairn(server: TestServer, line: string): Promise<string> {
  const { stdout, stderr, code } = await runCairn([
    ...line.split(' '),
    `--http.port=${server.http}`,
  ])
  expect(code, stderr).toBe(0)
  return stdout
}

async function expectState(server: TestServer, state: string): Promise<void> {
  await eventually(async () => {
    const text = await new NacosApi(server.url).call('GET', '/cairn/v1/service?serviceName=web')
    expect(JSON.parse(text)).toMatchObject({ instances: [{ state }] })
  })
}

test("a check follows the record of an instance's host name", async () => {
  await using server = await TestServer.start({ flags: ['--health.checks=true'] })
  await cairn(server, 'record add web1.corp.example 127.0.0.11')
  await cairn(
    server,
    `instance add web web1.corp.example:${await listen()} --check tcp,interval=1s`,
  )
  await expectState(server, 'well')
  await cairn(server, 'record set web1.corp.example 127.0.0.12 --accept-all')
  await expectState(server, 'unhealthy')
})

test('a check resolves an outside name through the upstream servers', async () => {
  await using upstream = await TestServer.start()
  await cairn(upstream, 'record add db.cloud.example 127.0.0.11')
  const flags = ['--health.checks=true', `--dns.forward=127.0.0.1:${upstream.dns}`]
  await using server = await TestServer.start({ flags })
  await cairn(server, `instance add web db.cloud.example:${await listen()} --check tcp,interval=1s`)
  await expectState(server, 'well')
})

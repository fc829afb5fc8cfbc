import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, HANG_MS, makeDirectory, TestServer } from '../../support/server.ts'

const ROLE_REPLIES = {
  primary: '*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n',
  replica: '*5\r\n$5\r\nslave\r\n$9\r\n127.0.0.1\r\n:1\r\n$9\r\nconnected\r\n:0\r\n',
}

/** A Redis server whose role the test sets. Without a role, it drops every connection. */
class FakeRedis implements Disposable {
  role: keyof typeof ROLE_REPLIES | undefined
  readonly #server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (data) => {
      if (this.role === undefined) {
        socket.destroy()
        return
      }
      if (/PING/i.test(String(data))) socket.write('+PONG\r\n')
      if (/ROLE/i.test(String(data))) socket.write(ROLE_REPLIES[this.role])
      if (/INFO/i.test(String(data))) socket.write('$0\r\n\r\n')
    })
  })

  /** Returns the address. */
  async listen(host: string, role: FakeRedis['role']): Promise<string> {
    this.role = role
    await once(this.#server.listen(0, host), 'listening')
    return `${host}:${(this.#server.address() as AddressInfo).port}`
  }

  [Symbol.dispose](): void {
    this.#server.close()
  }
}

test('Nacos clients and a bridged Cairn follow the roles of a database', async () => {
  using first = new FakeRedis()
  using second = new FakeRedis()
  const instances = [
    await first.listen('127.0.0.1', 'primary'),
    await second.listen('127.0.0.2', 'replica'),
  ]
  const flags = [`--http.port=${await freeHttpPort()}`, '--health.checks=true']
  await using east = await TestServer.start({ flags })
  const api = new NacosApi(east.url)
  const names = { 'db-read': 'role=replica', taken: '*' }
  // The client picks a database by its role, so it needs the whole list.
  const policy = { route: 'role=primary', names, nacos_routing: false }
  const definition = { instances, check: { type: 'redis' }, ...policy }
  const query = new URLSearchParams({ serviceName: 'db', definition: JSON.stringify(definition) })
  await api.call('PUT', `/cairn/v1/service/definition?${query.toString()}`)
  const folder = makeDirectory()
  const file = join(folder, 'bridge.toml')
  writeFileSync(file, `[bridge.east]\nurl = "${east.url}"\nplace = "far"\n`)
  await using west = await TestServer.start({ flags: [`--config=${file}`] }, folder)
  await new NacosApi(west.url).register('taken', '10.0.0.9', 80, '&ephemeral=false')
  using dns = new DnsClient(west.dns)
  const client = new Nacos(east.url, { timeout: HANG_MS })
  onTestFinished(() => client.close())
  let pushed: readonly unknown[] = []
  void (async () => {
    for await (const list of client.watch('db')) {
      pushed = list
        .filter(({ healthy }) => healthy)
        .flatMap(({ metadata }) => metadata['cairn.role'] ?? [])
    }
  })().catch(() => {})
  const expectState = (answers: readonly string[][], listed: readonly string[]): Promise<void> =>
    eventually(async () => {
      const found = [await dns.addresses('_all.db.nacos'), await dns.addresses('db-read.nacos')]
      expect(found).toEqual(answers)
      expect(pushed).toEqual(listed)
    })
  await expectState([['127.0.0.1'], ['127.0.0.2']], ['primary', 'replica'])
  expect(await dns.addresses('taken.nacos')).toEqual(['10.0.0.9'])

  // A switchover changes no instance's health.
  ;[first.role, second.role] = ['replica', 'primary']
  await expectState([['127.0.0.2'], ['127.0.0.1']], ['replica', 'primary'])
  ;[first.role, second.role] = ['primary', undefined]
  await expectState([['127.0.0.1'], []], ['primary'])
  second.role = 'primary'
  await eventually(async () => {
    expect(await api.call('GET', '/cairn/v1/service/checks?serviceName=db')).toContain(
      '"role":"superseded"',
    )
  })
  await expectState([['127.0.0.1'], []], ['primary'])
  expect(await api.call('GET', '/metrics')).toContain('service="db",state="unhealthy"} 1')

  await east.stop('SIGKILL')
  await eventually(async () => expect(rcodeOf(await dns.query('db.nacos', 'A'))).toBe('SERVFAIL'))
})

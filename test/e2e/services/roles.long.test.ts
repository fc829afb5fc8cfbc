import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, type AddressInfo } from 'node:net'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

/** Makes SIGUSR2 block the server's main thread for 6 s, while its DNS workers keep running. */
const BLOCKER = `data:text/javascript,${encodeURIComponent(
  "process.on('SIGUSR2', () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 6000))",
)}`

/** A Redis primary that stops responding properly while `isUp` is false. */
class FakePrimary implements Disposable {
  isUp = true
  readonly #server = createServer((socket) => {
    socket.on('error', () => {})
    socket.on('data', (data) => {
      if (!this.isUp) socket.destroy()
      if (/PING/i.test(String(data))) socket.write('+PONG\r\n')
      if (/ROLE/i.test(String(data))) socket.write('*3\r\n$6\r\nmaster\r\n:0\r\n*0\r\n')
    })
  })

  /** Returns the port. */
  async listen(host: string): Promise<number> {
    await once(this.#server.listen(0, host), 'listening')
    return (this.#server.address() as AddressInfo).port
  }

  [Symbol.dispose](): void {
    this.#server.close()
  }
}

test('a superseded primary is reported, backed up and reinstated, and roles expire in a stall', async () => {
  using first = new FakePrimary()
  using second = new FakePrimary()
  second.isUp = false
  const ports = [await first.listen('127.0.0.1'), await second.listen('127.0.0.2')]
  const env = { NODE_OPTIONS: `--import=${BLOCKER}` }
  await using server = await TestServer.start({ flags: ['--health.checks=true'], env })
  using dns = new DnsClient(server.dns)
  const api = new NacosApi(server.url)
  const metadata = encodeURIComponent('{"dns.route":"role=primary"}')
  for (const [name, interval] of Object.entries({ db: '1s', slow: '1m' })) {
    const service = `serviceName=${name}`
    const check = JSON.stringify({ type: 'redis', interval })
    await api.call('POST', `/nacos/v1/ns/service?${service}&metadata=${metadata}`)
    await api.call('PUT', `/cairn/v1/service/check?${service}&check=${check}`)
    for (const [i, port] of ports.entries()) {
      const address = `ip=127.0.0.${i + 1}&port=${port}`
      await api.call('POST', `/nacos/v1/ns/instance?${service}&ephemeral=false&${address}`)
    }
  }
  const answers = (...addresses: readonly string[]): Promise<void> =>
    eventually(async () => {
      const response = await dns.query('db.nacos', 'A')
      expect(response).toMatchObject({ answers: addresses.map((address) => ({ data: address })) })
    })
  await answers('127.0.0.1')
  const slowAnswer = { answers: [{ data: '127.0.0.1' }] }
  await eventually(async () => expect(await dns.query('slow.nacos', 'A')).toMatchObject(slowAnswer))

  first.isUp = false
  second.isUp = true
  await answers('127.0.0.2')
  first.isUp = true
  second.isUp = false
  expect(await server.logged('role_conflict')).toMatchObject({ kind: 'superseded' })
  await answers()
  expect(await api.call('GET', '/metrics')).toContain('service="db",kind="superseded"} 1')

  const cli = async (...args: string[]): Promise<string> =>
    (await runCairn([...args, '--server', server.url])).stdout
  expect(await cli('why', 'db.nacos')).toMatch(
    / ROLE .*\n(?:.*\n)?.* 127\.0\.0\.1:\d+ .* superseded /,
  )
  // The second instance counts as healthy until several of its checks have failed.
  await eventually(async () => {
    const services: unknown = JSON.parse(await cli('service', 'list', 'db', '-o', 'json'))
    expect(services).toMatchObject([{ healthy: 0, instances: 2 }])
  })

  const backup = join(server.folder, 'backup.jsonl')
  expect(await runCairn(['backup', backup, '--server', server.url])).toMatchObject({ code: 0 })
  expect(readFileSync(backup, 'utf8')).toContain('"primary/public/DEFAULT_GROUP/db"')
  const old = `127.0.0.1:${ports[0]}`
  const { stdout } = await runCairn(['reinstate', 'db.nacos', old, '--server', server.url])
  expect(stdout).toBe(`DEFAULT_GROUP@@db ${old} is no longer superseded\n`)
  await answers('127.0.0.1')

  server.signal('SIGUSR2')
  await eventually(async () => {
    expect(await dns.query('db.nacos', 'A')).toMatchObject({ rcode: 'SERVFAIL' })
    // The roles of another service have their own expiry.
    expect(await dns.query('slow.nacos', 'A')).toMatchObject(slowAnswer)
    // The main thread is still blocked.
    await expect(sendRequest(server.url, { signal: AbortSignal.timeout(200) })).rejects.toThrow(
      'timeout',
    )
  })
  await answers('127.0.0.1')
})

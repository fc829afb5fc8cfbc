import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'

/** Other tests' servers have no grace. */
const GRACE = ['--dns.grace=35s']

function run({ url, folder }: TestServer, line: string): Promise<CairnRunResult> {
  return runCairn([...line.split(' '), '--server', url], { folder })
}

function apply(server: TestServer, hosts: string, { ttl = 0, flags = '' } = {}) {
  const instances = JSON.stringify(hosts.split(' ').map((host) => `10.0.0.${host}:80`))
  const keys = [`ttl = "${ttl}s"`, 'check = { type = "none" }', `instances = ${instances}`]
  writeFileSync(join(server.folder, 'web.toml'), `[service.web]\n${keys.join('\n')}`)
  return run(server, `apply web.toml --owner git --wait${flags}`)
}

test.concurrent('apply waits for proxies if it takes an instance from them', async () => {
  await using server = await TestServer.start({ flags: GRACE })
  using dns = new DnsClient(server.dns)
  expect(await apply(server, '1')).toMatchObject({ code: 0, stderr: '' })
  expect((await apply(server, '2')).stderr).not.toContain('proxies')
  await dns.query('_http._tcp.web.nacos', 'SRV')
  // nginx asks for the address of each target, which is no lookup of the service.
  await dns.query('10-0-0-2.nacos', 'A')
  expect(await apply(server, '2 3')).toMatchObject({ code: 0, stderr: '' })
  const { code, stderr } = await apply(server, '3')
  expect(stderr).toMatch(/^waiting \d s for proxies$/m)
  expect(code).toBe(0)
  expect(await apply(server, '3')).toMatchObject({ code: 0, stderr: '' })
})

test.concurrent('apply counts the caches of a canary that was just rolled back', async () => {
  await using server = await TestServer.start()
  const canary = '{ address = "10.0.0.2:80", metadata = { v = "2" } }'
  const keys = ['check = { type = "none" }', `instances = ["10.0.0.1:80", ${canary}]`]
  const table = ['[service.web]', 'ttl = "300s"', ...keys, 'split = { "v=2" = 50 }']
  writeFileSync(join(server.folder, 'web.toml'), table.join('\n'))
  expect(await run(server, 'apply web.toml --owner git --wait')).toMatchObject({ code: 0 })
  expect((await run(server, 'canary rollback web')).stderr).not.toContain('canary finish')
  const { code, stderr } = await apply(server, '1', { ttl: 300, flags: ' --timeout 2' })
  expect(stderr).toMatch(/keep the old instances running for (30|2\d)\d s more/)
  expect(code).toBe(1)
})

test.concurrent('apply fails if its timeout is too short for the old TTL', async () => {
  await using server = await TestServer.start()
  await apply(server, '1', { ttl: 300 })
  const { code, stderr } = await apply(server, '2', { flags: ' --timeout 2' })
  expect(stderr).toMatch(/keep the old instances running for (30|2\d)\d s more/)
  expect(code).toBe(1)
  // The repeated command changes nothing, but the old instance is still in caches.
  const repeated = await apply(server, '2', { flags: ' --timeout 2' })
  expect(repeated.stderr).toMatch(/keep the old instances running for (30|2\d)\d s more/)
  expect(repeated.code).toBe(1)
})

test.concurrent.each(['instance drain web 10.0.0.1:80', 'host drain 10.0.0.1'])(
  '%s --wait waits for proxies',
  async (command) => {
    await using server = await TestServer.start()
    using dns = new DnsClient(server.dns)
    await apply(server, '1 2')
    await dns.query('web.nacos', 'SRV')
    const { code, stderr } = await run(server, `${command} --wait`)
    expect(stderr).toMatch(/^waiting \d s for proxies$/m)
    expect(code).toBe(0)
  },
)

test.concurrent('a repeated apply waits for direct callers, even after a crash', async () => {
  await using server = await TestServer.start({ flags: GRACE })
  using dns = new DnsClient(server.dns)
  await apply(server, '1')
  await dns.query('web.nacos', 'A')
  const advice = /keep the old instances running for [123]\d s more/
  expect((await apply(server, '2', { flags: ' --timeout 1' })).stderr).toMatch(advice)
  await server.stop('SIGKILL')
  await using restarted = await TestServer.start({ flags: GRACE }, server.folder)
  expect((await apply(restarted, '2', { flags: ' --timeout 1' })).stderr).toMatch(advice)
})

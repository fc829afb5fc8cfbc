import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { DnsConnection } from '../../../src/app/cli/service-watch/dns-connection.ts'
import { Nacos } from '../../../src/client/index.ts'
import { DnsClient } from '../../support/dns-client.ts'
import {
  eventually,
  HANG_MS,
  runCairn,
  spawnCairn,
  TestServer,
  type CairnRunResult,
} from '../../support/server.ts'

const FILE = `[service.web]
check = { type = "none" }
instances = ["10.0.0.1:80", { address = "10.0.0.2:80", metadata = { v = "2" } }]
split = { "v=2" = 50 }
`

function run({ url, folder }: TestServer, line: string): Promise<CairnRunResult> {
  return runCairn([...line.split(' '), '--server', url], { folder })
}

async function startWithCanary(grace: string): Promise<TestServer> {
  const server = await TestServer.start({ flags: [`--dns.grace=${grace}`] })
  writeFileSync(join(server.folder, 'web.toml'), FILE)
  await run(server, 'apply web.toml')
  return server
}

async function lookUp(server: TestServer): Promise<readonly string[]> {
  using dns = new DnsClient(server.dns)
  return await dns.addresses('_all.web.nacos')
}

test.concurrent.each([
  ['canary rollback web', 'stop the canary now'],
  ['canary promote web', 'stop the old instances gracefully'],
  ['service set web split=v=2:0', 'stop the old instances gracefully'],
  ['instance set web 10.0.0.2:80 --weight 0 --accept web.nacos', 'stop the instance gracefully'],
  ['instance delete web 10.0.0.2:80 --accept web.nacos', 'stop the instance gracefully'],
  ['instance drain web 10.0.0.2:80 --accept web.nacos', 'stop the instance gracefully'],
  ['host drain 10.0.0.2 --accept web.nacos', 'stop its programs gracefully'],
])('a repeated %s waits for direct callers until the grace is lowered', async (line, advice) => {
  await using server = await startWithCanary('1h')
  await lookUp(server)
  expect((await run(server, line)).code).toBe(0)
  const args = [...line.split(' '), '--wait', '--server', server.url]
  const child = spawnCairn(args, { folder: server.folder })
  const closed = once(child, 'close')
  let stderr = ''
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  await eventually(() => expect(stderr).toMatch(/waiting 3\d{3} s for callers.*\n.*grace=0/))
  expect(stderr).not.toContain(advice)
  await run(server, 'service set web grace=0')
  expect(await closed).toEqual([0, null])
  expect(stderr).toContain(advice)
})

test.concurrent('a wait fails if somebody gives the traffic back', async () => {
  await using server = await startWithCanary('1h')
  await lookUp(server)
  const args = ['canary', 'rollback', 'web', '--wait', '--server', server.url]
  const child = spawnCairn(args, { folder: server.folder })
  const closed = once(child, 'close')
  let stderr = ''
  child.stderr?.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  await eventually(() => expect(stderr).toContain('for callers'))
  await run(server, 'service set web split=v=2:5')
  expect(await closed).toEqual([1, null])
  expect(stderr).toMatch(/traffic has returned to \S*web 10.0.0.2:80/)
})

test.concurrent('a deletion does not call an instance free that its client holds', async () => {
  await using server = await startWithCanary('0s')
  await using client = new Nacos(server.url, { timeout: HANG_MS })
  await client.register('web', { ip: '10.0.0.3', port: 80 })
  const { code, stderr } = await run(server, 'instance delete web 10.0.0.3:80 --wait')
  expect(stderr).toContain('10.0.0.3:80 still gets traffic')
  expect(code).toBe(1)
})

test.concurrent('an address lookup of cairn service watch counts as that of a proxy', async () => {
  await using server = await startWithCanary('35s')
  using connection = new DnsConnection({ host: '127.0.0.1', port: server.dns })
  expect(await connection.ask('web.nacos', 'A')).toMatchObject({ records: [expect.anything()] })
  expect((await run(server, 'canary rollback web --wait')).stderr).toContain('s for proxies\n')
})

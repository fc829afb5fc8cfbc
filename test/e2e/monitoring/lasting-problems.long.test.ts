import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { eventually } from '../../support/eventually.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { runCairn, TestServer } from '../../support/server.ts'

const ZONE = '$TTL 60\n@ SOA ns admin 1 2 3 4 5\n@ NS ns\nns A 192.0.2.'
const PROBLEMS = [
  'bridge_disconnected',
  'config_unencrypted',
  'forwarding_down',
  'webhook_disabled',
  'webhook_failing',
  'zone_broken',
  'zone_serial_unchanged',
  'zone_unserved',
]

async function expectProblems(server: TestServer): Promise<void> {
  await eventually(async () => {
    const { stdout } = await runCairn(['status', '-o', 'json', `--server=${server.url}`])
    expect(PROBLEMS.filter((code) => !stdout.includes(`"${code}"`))).toEqual([])
  })
}

test('a restart ends no problem whose cause remains', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-problems-'))
  const write = (name: string, text: string): void => writeFileSync(join(folder.path, name), text)
  const closed = `127.0.0.1:${await freeHttpPort()}`
  mkdirSync(join(folder.path, 'zones'))
  write('zones/a.test.zone', `${ZONE}1\n`)
  write('zones/b.test.zone', 'no zone\n')
  write(
    'cairn.toml',
    `[dns]
zones_dir = "zones"
transfer_allow = ["127.0.0.1"]
forward = ["${closed}"]
[bridge.old]
url = "http://${closed}"
[notify.dead]
url = "http://${closed}"
events = ["config_published"]
[notify.locked]
url = "http://${closed}"
secret_file = "missing"
`,
  )
  const options = { flags: ['--config=cairn.toml'] }
  await using first = await TestServer.start(options, folder.path)
  for (const rest of ['content=a&encryptedDataKey=k', 'content=b&force=true'])
    await new NacosApi(first.url).call(
      'POST',
      `/nacos/v1/cs/configs?group=G&dataId=cipher-a&${rest}`,
    )
  write('zones/a.test.zone', `${ZONE}2\n`)
  await expectProblems(first)
  const flush = await runCairn(['cache', 'flush', `--server=${first.url}`])
  expect(flush).toMatchObject({ code: 0, stderr: expect.stringContaining('forwarding is down') })
  await first.stop()
  await using second = await TestServer.start(options, folder.path)
  await expectProblems(second)
})

test('a zone outlasts a typo and a restart, and `why` names the rejected file', async () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'cairn-problems-'))
  const path = join(folder.path, 'zones/a.test.zone')
  mkdirSync(join(folder.path, 'zones'))
  writeFileSync(path, `${ZONE}1\n`)
  const options = { flags: ['--dns.zones_dir=zones'] }
  await using first = await TestServer.start(options, folder.path)
  await first.stop()
  writeFileSync(path, `${ZONE}1\nnew A 192.0.2.300\n`)
  await using second = await TestServer.start(options, folder.path)
  const run = (...args: string[]) => runCairn([...args, `--server=${second.url}`])
  expect((await run('why', 'ns.a.test')).stdout).toContain('192.0.2.1')
  expect((await run('why', 'new.a.test')).stdout).toMatch(/NXDOMAIN.*a\.test\. has errors/)
  expect(await run('status')).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('has errors'),
  })
})

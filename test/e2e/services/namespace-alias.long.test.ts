import { expect, test } from 'vitest'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

async function cairn({ folder, url }: TestServer, line: string): Promise<string> {
  const { code, stdout, stderr } = await runCairn([...line.split(' '), '--server', url], { folder })
  expect(code, stderr).toBe(0)
  return stdout
}

async function expectAnswer(server: TestServer, name: string, ...addresses: string[]) {
  using dns = new DnsClient(server.dns)
  await eventually(async () => expect(await dns.addresses(name)).toEqual(addresses))
}

test('a DNS alias resolves at once and after a restore, and yields to the setting', async () => {
  await using first = await TestServer.start()
  const { folder } = first
  await cairn(first, 'register my_app 10.0.0.1:80 --persistent --namespace 7f3c-2a9e')
  await cairn(first, 'register my_app 10.0.0.2:80 --persistent --namespace other')
  await cairn(first, 'namespace set 7f3c-2a9e --alias=prod')
  const name = 'x--6dy--5fapp.default.prod.nacos'
  expect(await cairn(first, 'service list')).toContain(name)
  await expectAnswer(first, name, '10.0.0.1')
  await expectAnswer(first, 'my_app.default_group.7f3c-2a9e.nacos', '10.0.0.1')
  await cairn(first, 'backup saved.backup')
  await cairn(first, 'namespace set 7f3c-2a9e --alias= --accept-all')
  await expectAnswer(first, name)
  await first.stop()

  expect(await runCairn(['restore', 'saved.backup'], { folder })).toMatchObject({ code: 0 })
  await using second = await TestServer.start({}, folder)
  await expectAnswer(second, name, '10.0.0.1')
  await second.stop()

  const flags = ['--dns.namespace-aliases=prod=other']
  await using third = await TestServer.start({ flags }, folder)
  await expectAnswer(third, name, '10.0.0.2')
  expect(await cairn(third, 'service list')).toContain('x--6dy--5fapp.default.7f3c-2a9e.nacos')
})

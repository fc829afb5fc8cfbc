import { expect, onTestFinished, test } from 'vitest'
import { ignore } from '../../../src/kernel/errors.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'

const DELETED = [
  'nas.lan, deleted by 127.0.0.1, asked for by 127.0.0.9',
  'printer.office, deleted by 127.0.0.1, asked for by 127.0.0.9',
  'pay.nacos, deleted by 127.0.0.1, asked for by 127.0.0.1',
  'shop.nacos, deleted by 127.0.0.1, asked for by 127.0.0.9',
  'web.nacos, deleted by 127.0.0.1, asked for by 127.0.0.9',
]

async function run(server: TestServer, command: string): Promise<string> {
  const flags = [...command.split(' '), `--server=${server.url}`]
  const { code, stdout, stderr } = await runCairn(flags)
  expect(code, stderr).toBe(0)
  return stdout
}

async function listDeleted(server: TestServer): Promise<readonly string[]> {
  const response = await sendRequest(`${server.url}/cairn/v1/cluster`)
  const { health } = (await response.json()) as {
    health: { problems: { code: string; detail: string }[] }
  }
  return health.problems.filter(({ code }) => code === 'deleted_in_use').map(({ detail }) => detail)
}

/** Asks for all deleted names but `unused.nacos`, and for one that has never existed. */
function keepAsking(server: TestServer): Disposable {
  const dns = new DnsClient(server.dns, '127.0.0.1', '127.0.0.9')
  const timer = setInterval(() => {
    for (const name of ['web.nacos', 'shop.nacos', 'nas.lan', 'printer.office', 'typo.nacos'])
      dns.query(name, 'A').catch(ignore)
    sendRequest(`${server.url}/nacos/v1/ns/instance/list?serviceName=pay`)
      .then((response) => response.text())
      .catch(ignore)
  }, 300)
  onTestFinished(() => dns[Symbol.dispose]())
  return { [Symbol.dispose]: () => clearInterval(timer) }
}

test('a deleted name is a problem while clients ask for it, also after a restart', async () => {
  await using first = await TestServer.start()
  for (const name of ['web', 'pay', 'cart', 'unused'])
    await run(first, `instance add ${name} 127.0.0.2:80 --check none`)
  await run(first, 'service set cart names.shop=* --accept-all')
  await run(first, 'zone add lan')
  await run(first, 'record add nas.lan 10.0.0.5')
  for (const name of ['web', 'pay', 'unused'])
    await run(first, `service delete ${name} --yes --accept-all`)
  // An empty service gives its clients no address either.
  await run(first, 'service add web')
  await run(first, 'service set cart names.shop= --accept-all')
  await run(first, 'record delete nas.lan --yes --accept-all')
  await run(first, 'record add printer.office 10.0.0.6')
  await run(first, 'record delete printer.office --yes --accept-all')
  {
    using _ = keepAsking(first)
    await eventually(async () => expect(await listDeleted(first)).toEqual(DELETED))
    expect(await run(first, 'status')).toContain('for a deleted name: nas.lan')
  }

  await first.stop()
  await using second = await TestServer.start({}, first.folder)
  using _ = keepAsking(second)
  await eventually(async () => expect(await listDeleted(second)).toEqual(DELETED))
  await run(second, 'instance add web 127.0.0.2:80 --check none')
  await run(second, 'record add nas.lan 10.0.0.5')
  await eventually(async () => expect(await listDeleted(second)).toEqual(DELETED.slice(1, 4)))
})

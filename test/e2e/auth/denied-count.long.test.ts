import { expect, test } from 'vitest'
import { sendRequest } from '../../support/send-request.ts'
import { runCairn, TestServer } from '../../support/server.ts'

test('commands that succeed with limited permissions are not counted as denied', async () => {
  await using server = await TestServer.start()
  const run = async (command: string, key = ''): Promise<string> => {
    const args = [...command.split(' '), `--server=${server.url}`]
    const { code, stdout, stderr } = await runCairn(args, { env: { CAIRN_KEY: key } })
    expect(code, `${command}: ${stderr}`).toBe(0)
    return stdout
  }
  const namespace = new URLSearchParams({ customNamespaceId: 'prod', namespaceName: 'prod' })
  await sendRequest(`${server.url}/nacos/v1/console/namespaces`, {
    method: 'POST',
    body: namespace,
  })
  await run('user add ops --admin --without-password')
  await run('user add vms --role client@prod --without-password')
  const [key] = /cairn_\S+/.exec(await run('key add vms')) ?? []
  const keyFor = async (name: string, ...permissions: string[]): Promise<string> => {
    for (const permission of permissions) await run(`role allow ${name} ${permission}`)
    await run(`user add ${name} --role ${name} --without-password`)
    return /cairn_\S+/.exec(await run(`key add ${name}`))?.[0] ?? ''
  }
  const writeOnly = await keyFor('pusher', 'prod:*:naming/* w')
  const partial = await keyFor('partial', 'public:*:naming/web r', 'prod:*:naming/* r')
  const upperCase = await keyFor('upper', 'prod:*:naming/Cart r')
  await run('register Cart 127.0.0.2:80 --persistent --group shop --namespace prod')
  await run('instance delete Cart 127.0.0.2:80 --group shop --namespace prod')
  const cart = 'serviceName=Cart&groupName=shop&namespaceId=prod'
  const removal = await sendRequest(`${server.url}/nacos/v1/ns/service?${cart}`, {
    method: 'DELETE',
  })
  expect(await removal.text()).toBe('ok')
  await run('role grant anonymous metrics')
  await run('auth enable --yes')
  expect(await run('history cart.shop.prod.nacos', upperCase)).toContain('joined')
  await run('register pay 127.0.0.2:80 --persistent --group shop --namespace prod', key)
  expect(await run('service list', key)).toContain('pay')
  expect(await run('why pay.shop.prod.nacos', key)).toContain('127.0.0.2:80')
  expect(await run('history pay.shop.prod.nacos', key)).toContain('joined')
  expect(await run('history pay.shop.prod.nacos', partial)).toContain('joined')
  expect(await run('service show pay.shop.prod.nacos', partial)).toContain('127.0.0.2:80')
  await run('register pay 127.0.0.3:80 --persistent --group shop --namespace prod', writeOnly)
  await run('instance delete pay 127.0.0.3:80 --group shop --namespace prod', writeOnly)
  await run('instance delete pay.shop.prod.nacos 127.0.0.2:80', key)
  // A client that still asks for the emptied service makes it down.
  const pay = 'serviceName=pay&groupName=shop&namespaceId=prod'
  const headers = { authorization: `Bearer ${key}` }
  await (await sendRequest(`${server.url}/nacos/v1/ns/instance/list?${pay}`, { headers })).text()
  const metrics = await (await sendRequest(`${server.url}/metrics`)).text()
  const counts = metrics.match(/^cairn_refused_total.*/gm) ?? []
  expect(counts.length).toBeGreaterThan(0)
  expect(counts.filter((line) => !line.endsWith(' 0'))).toEqual([])
  // The page is public, but the emptied service is not.
  expect(metrics).not.toContain('"pay"')
  expect(metrics).toContain('cairn_services_omitted{health="down"} 1\n')
})

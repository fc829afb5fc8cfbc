import { expect, test } from 'vitest'
import { runCairn, TestServer } from './server.ts'

test('commands that succeed with limited permissions are not counted as denied', async () => {
  await using server = await TestServer.start()
  const run = async (command: string, key = ''): Promise<string> => {
    const args = [...command.split(' '), `--server=${server.url}`]
    const { code, stdout, stderr } = await runCairn(args, { env: { CAIRN_KEY: key } })
    expect(code, `${command}: ${stderr}`).toBe(0)
    return stdout
  }
  const namespace = new URLSearchParams({ customNamespaceId: 'prod', namespaceName: 'prod' })
  await fetch(`${server.url}/nacos/v1/console/namespaces`, { method: 'POST', body: namespace })
  await run('user add ops --admin --without-password')
  await run('user add vms --role client@prod --without-password')
  const [key] = /cairn_\S+/.exec(await run('user key vms')) ?? []
  await run('auth enable --yes')
  await run('register pay 127.0.0.2:80 --persistent --group shop --namespace prod', key)
  expect(await run('services', key)).toContain('pay')
  expect(await run('why pay.shop.prod.nacos', key)).toContain('127.0.0.2:80')
  expect(await run('history pay.shop.prod.nacos', key)).toContain('joined')
  await run('deregister pay.shop.prod.nacos 127.0.0.2:80', key)
  const metrics = await (await fetch(`${server.url}/metrics`)).text()
  const counts = metrics.match(/^cairn_refused_total.*/gm) ?? []
  expect(counts.length).toBeGreaterThan(0)
  expect(counts.filter((line) => !line.endsWith(' 0'))).toEqual([])
  // The page is public, but the service is not.
  expect(metrics).not.toContain('"pay"')
  expect(metrics).toContain('cairn_services_omitted{health="down"} 1\n')
})

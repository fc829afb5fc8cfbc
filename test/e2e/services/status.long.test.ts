import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer, type CairnRunResult } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

function cairn({ http, folder }: TestServer, command: string): Promise<CairnRunResult> {
  return runCairn([...command.split(' '), `--http.port=${http}`], { folder })
}

/** Returns the status and the reason that the metrics give for `orders`, or '' if it is absent. */
async function statusOf({ url }: TestServer): Promise<string> {
  const text = await (await sendRequest(`${url}/metrics`)).text()
  const match = /^cairn_name_status.*"orders".*status="(\w+)",reason="(\w*)"/m.exec(text)
  return match?.slice(1).join(' ').trim() ?? ''
}

async function queryOrders({ dns }: TestServer): Promise<void> {
  using client = new DnsClient(dns)
  await client.query('orders.nacos', 'A')
}

const ORDERS = '/nacos/v1/ns/instance?serviceName=orders&ip=127.0.0.2&port=80'
const DELETE_ORDERS = '/nacos/v1/ns/service?serviceName=orders'

test('apply --wait ends when the names are up, and names those that are not', async () => {
  await using server = await TestServer.start({ flags: ['--health.checks=true'] })
  const web = `[service.web]\ninstances = ["127.0.0.1:${server.http}"]\n`
  writeFileSync(join(server.folder, 'up.toml'), web)
  expect(await cairn(server, 'apply up.toml --wait')).toMatchObject({ code: 0, stderr: '' })
  using client = new DnsClient(server.dns)
  expect(await client.addresses('web.nacos')).toEqual(['127.0.0.1'])

  const broken = `${web}names.canary = "version=v2"\n[service.db]\ninstances = ["127.0.0.1:1"]\n`
  writeFileSync(join(server.folder, 'broken.toml'), broken)
  const { code, stderr } = await cairn(server, 'apply broken.toml --wait --timeout 1')
  expect(code).toBe(1)
  expect(stderr).toMatch(/^canary of web\.nacos is down since .*: the route matches no instance$/m)
  expect(stderr).toMatch(
    /^db\.nacos is stopped since .*: the instances are starting, and none has passed a check yet$/m,
  )
  expect(stderr).toContain('2 names are not up after 1 s')
  expect((await cairn(server, 'why canary')).stdout).toMatch(/^Status: down since /m)
  expect((await cairn(server, 'service list web')).stdout).toMatch(/^web +down .* canary: /m)
  expect((await cairn(server, 'history web')).stdout).toContain(
    'status.canary ok to down (no_match)',
  )
  const { stdout } = await cairn(server, 'doctor canary -o json')
  expect(JSON.parse(stdout)).toContainEqual(
    expect.objectContaining({ check: 'status', status: 'fail' }),
  )
})

test('a queried name without instances is down across a restart, until it is deleted', async () => {
  await using first = await TestServer.start()
  await new NacosApi(first.url).register('orders', '127.0.0.2', 80, '&ephemeral=true')
  await new NacosApi(first.url).call('DELETE', ORDERS)
  await cairn(first, 'why orders')
  expect(await statusOf(first)).toBe('stopped deregistered')
  await queryOrders(first)
  await eventually(async () => expect(await statusOf(first)).toBe('down in_demand'))
  await first.stop()

  await using second = await TestServer.start({}, first.folder)
  expect(await statusOf(second)).toBe('down in_demand')
  expect((await cairn(second, 'why orders')).stdout).toContain('clients still use the name')
  await new NacosApi(second.url).call('DELETE', DELETE_ORDERS)
  expect(await statusOf(second)).toBe('')
})

const NAME = `a query on one member and a deletion on another decide the status on all ${NO_ETCD}`

test.skipIf(!hasOpenssl || !hasEtcd)(NAME, async () => {
  await using cluster = await Cluster.start(['a', 'b', 'c'])
  const [a, b, c] = cluster.servers
  if (a === undefined || b === undefined || c === undefined) throw new Error('no server')
  const agreeOn = (expected: RegExp): Promise<unknown> =>
    eventually(async () => {
      for (const server of [a, b, c]) expect(await statusOf(server)).toMatch(expected)
    })
  await new NacosApi(a.url).register('orders', '127.0.0.2', 80, '&ephemeral=true')
  await agreeOn(/^ok$/)
  await new NacosApi(a.url).call('DELETE', ORDERS)
  await agreeOn(/^stopped deregistered$/)
  await queryOrders(b)
  await agreeOn(/^down in_demand$/)
  await new NacosApi(c.url).call('DELETE', DELETE_ORDERS)
  await agreeOn(/^(?:stopped deleted)?$/)
})

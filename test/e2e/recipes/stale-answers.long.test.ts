import { describe, expect, test } from 'vitest'
import { EDE, OPTION } from '../../../src/core/dns/protocol.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { hasServer } from '../../support/recipe.ts'
import { eventually, TestServer } from '../../support/server.ts'
import { STALLS_ON_SIGWINCH } from '../../support/stalled-main.ts'
import { HAS_UNBOUND } from '../../support/unbound.ts'
import { ExternalResolver } from './external-resolver.ts'
import { startWatch } from './service-watch.ts'

async function startServer(address: string): Promise<TestServer> {
  const server = await TestServer.start({ env: { NODE_OPTIONS: STALLS_ON_SIGWINCH } })
  await new NacosApi(server.url).register('orders', address, 80)
  return server
}

async function isMarked({ dns: port }: TestServer): Promise<boolean> {
  using dns = new DnsClient(port)
  const { additionals = [] } = await dns.query('orders.nacos', 'A', undefined, 1232)
  const options = additionals.flatMap((record) => (record.type === 'OPT' ? record.options : []))
  return options.some(
    ({ code, data }) =>
      (code as number) === OPTION.EDE && data?.readUInt16BE(0) === EDE.STALE_ANSWER,
  )
}

/** The server can then be ended only by SIGKILL. */
async function stall(server: TestServer): Promise<void> {
  await eventually(async () => expect(await isMarked(server)).toBe(false))
  process.kill(server.pid, 'SIGWINCH')
  await eventually(async () => expect(await isMarked(server)).toBe(true))
}

test.concurrent('the watch leaves a stale server, and stays with the last one', async () => {
  await using first = await startServer('10.0.0.1')
  await using second = await startServer('10.0.0.2')
  const servers = `127.0.0.1:${first.dns},127.0.0.1:${second.dns}`
  await using watch = startWatch(first.folder, ['orders', '--dns-server', servers])
  await eventually(() => expect(watch.read('orders.conf')).toContain('10.0.0.1'))
  await stall(first)
  await eventually(() => expect(watch.read('orders.conf')).toContain('10.0.0.2'))
  expect(watch.stderr()).not.toContain('warning')
  await stall(second)
  await eventually(() => expect(watch.stderr()).toContain(`${second.dns} says that its data may`))
  expect(watch.read('orders.conf')).toContain('10.0.0.2')
})

describe.each([
  ['Unbound, stub', HAS_UNBOUND, (port: number) => ExternalResolver.unbound('unbound-stub', port)],
  [
    'Unbound, forward',
    HAS_UNBOUND,
    (port: number) => ExternalResolver.unbound('unbound-forward', port),
  ],
  ['dnsmasq', hasServer('dnsmasq', '-v'), (port: number) => ExternalResolver.dnsmasq(port)],
  ['BIND', hasServer('named', '-v'), (port: number) => ExternalResolver.bind(port)],
])('%s', (_name, isInstalled, startResolver) => {
  test.skipIf(!isInstalled).concurrent('uses an answer that is marked as stale', async () => {
    await using server = await startServer('10.20.0.1')
    await stall(server)
    await using resolver = await startResolver(server.dns)
    using dns = new DnsClient(resolver.port)
    // dnsmasq uses EDNS only if its client does.
    const { answers } = await dns.query('orders.nacos', 'A', undefined, 1232)
    expect(answers).toMatchObject([{ data: '10.20.0.1' }])
  })
})

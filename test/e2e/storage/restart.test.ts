import { expect, test } from 'vitest'
import { freeHttpPort, freePort } from '../../support/free-port.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sampleOf } from '../../support/long.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, TestServer } from '../../support/server.ts'

const NAMESPACES = '/nacos/v1/console/namespaces'
const DRAIN = '/cairn/v1/instance/drain'
const GRPC_OFF = '--grpc.port=off'

/** Returns the client-visible state of everything that was registered. */
async function seen(api: NacosApi): Promise<unknown> {
  const get = async (path: string): Promise<unknown> => JSON.parse(await api.call('GET', path))
  const hosts = async (service: string): Promise<unknown> => {
    const { hosts: list } = (await get(`/nacos/v1/ns/instance/list?serviceName=${service}`)) as {
      hosts: readonly Record<string, unknown>[]
    }
    return list
      .map(({ ip, ephemeral, healthy, weight, metadata }) => ({
        ip,
        ephemeral,
        healthy,
        weight,
        metadata,
      }))
      .toSorted((a, b) => String(a.ip).localeCompare(String(b.ip)))
  }
  return {
    namespaces: await get(NAMESPACES),
    service: await get('/nacos/v1/ns/service?serviceName=declared'),
    mixed: await hosts('mixed'),
    drained: await hosts('drained'),
    prod: await get('/nacos/v1/ns/instance/list?serviceName=mixed&namespaceId=prod').then(
      (list) => (list as { hosts: readonly unknown[] }).hosts.length,
    ),
  }
}

async function fill(api: NacosApi): Promise<void> {
  await api.call('POST', `${NAMESPACES}?customNamespaceId=prod&namespaceName=Prod&namespaceDesc=x`)
  await api.call(
    'POST',
    '/nacos/v1/ns/service?serviceName=declared&protectThreshold=0.4&metadata=dns.ttl=30',
  )
  await api.register('mixed', '10.0.0.1', 80, '&ephemeral=false&weight=3&metadata=zone=a')
  await api.register('mixed', '10.0.0.2', 80, `&weight=3${EPHEMERAL},zone=b`)
  await api.register('mixed', '10.0.0.3', 80, `&namespaceId=prod${EPHEMERAL}`)
  for (const [ip, kind] of [
    ['10.0.1.1', ''],
    ['10.0.1.2', EPHEMERAL],
    ['10.0.1.3', EPHEMERAL],
  ]) {
    await api.register('drained', ip ?? '', 80, kind)
    const drain = `${DRAIN}?serviceName=drained&ip=${ip}&port=80&accept=drained.nacos`
    if (ip !== '10.0.1.3') await api.call('POST', drain)
  }
}

/** Waits until ephemeral instances are on disk. They are written within a second, best effort. */
async function untilCopied(server: TestServer): Promise<void> {
  await eventually(async () => {
    const page = await (await sendRequest(`${server.url}/metrics`)).text()
    expect(page).toContain('cairn_storage_waiting_writes{file="copy"} 0\n')
  })
}

test.each(sampleOf(['SIGKILL', 'SIGTERM'] as const, 1))(
  'after %s all state is restored before the first response',
  async (signal) => {
    const http = await freeHttpPort()
    const dns = await freePort()
    const flags = [`--http.port=${http}`, `--dns.port=${dns}`, GRPC_OFF]
    await using first = await TestServer.start({ flags })
    const api = new NacosApi(first.url)
    await fill(api)
    using client = new DnsClient(dns)
    await eventually(async () => {
      expect(await client.addresses('drained.nacos')).toEqual(['10.0.1.3'])
    })
    const before = await seen(api)
    await untilCopied(first)
    await first.stop(signal)

    const starting = TestServer.start({ flags }, first.folder)
    // The server is unreachable at first, and its first response is complete.
    const firstSeen = eventually(() => seen(api))
    const firstNamed = eventually(async () => {
      const answer = await client.query('mixed.nacos', 'SRV', 100)
      return (answer.answers ?? []).length
    })
    await using _ = await starting
    expect(await firstSeen).toEqual(before)
    expect(await firstNamed).toBe(2)
    expect(await client.addresses('drained.nacos')).toEqual(['10.0.1.3'])
  },
)

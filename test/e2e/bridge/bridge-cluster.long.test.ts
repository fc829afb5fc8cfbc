import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Nacos } from '../../../src/client/index.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, HANG_MS, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

async function status(server: TestServer | undefined): Promise<string> {
  return (await runCairn(['bridge', 'status', '--server', server?.url ?? ''])).stdout
}

/** Returns the only member that exports the local instance. */
async function findExporter(servers: readonly TestServer[]): Promise<TestServer | undefined> {
  const texts = await Promise.all(servers.map(status))
  const exporters = servers.filter((_, i) => /^old +connected +0 +0 +1 /m.test(texts[i] ?? ''))
  expect(exporters).toHaveLength(1)
  return exporters[0]
}

const isSkipped = !hasOpenssl || !hasEtcd

test.skipIf(isSkipped)(
  `DNS answers do not change when the owner of a bridge is killed ${NO_ETCD}`,
  async () => {
    await using remote = await TestServer.start({ flags: [`--http.port=${await freeHttpPort()}`] })
    const file = join(remote.folder, 'bridge.toml')
    writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\n`)
    const remoteClient = new Nacos(remote.url, { timeout: HANG_MS })
    await remoteClient.register('orders', { ip: '10.0.0.1', port: 80 })
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: [`--config=${file}`] })
    const clients = cluster.servers.map(({ dns }) => new DnsClient(dns))
    const areAll = async (servers: readonly number[], ...expected: readonly string[]) => {
      for (const i of servers) {
        expect((await clients[i]?.addresses('orders.nacos'))?.toSorted()).toEqual(expected)
      }
    }
    await eventually(() => areAll([0, 1, 2], '10.0.0.1'))
    const statuses = await Promise.all(cluster.servers.map(status))
    const owner = statuses.findIndex((text) => /^old +connected/m.test(text))
    expect(statuses.filter((text) => /^old +runs on [abc] /m.test(text))).toHaveLength(2)
    await eventually(async () => {
      const text = await status(cluster.servers[(owner + 1) % 3])
      expect(text).toContain('no subscribers left\nClients that poll')
    })
    // The other members ask the owner whether the imports are current.
    for (const { url } of cluster.servers) {
      const { stdout } = await runCairn(['why', 'orders', '-o', 'table', '--server', url])
      expect(stdout).toContain('Status: ok')
      expect(stdout).not.toContain('out of date')
    }
    const left = [0, 1, 2].filter((i) => i !== owner)
    const looking = new AbortController()
    const watching = (async () => {
      while (!looking.signal.aborted) await areAll(left, '10.0.0.1')
    })()
    await cluster.servers[owner]?.stop('SIGKILL')
    await eventually(async () => {
      const texts = await Promise.all(left.map((i) => status(cluster.servers[i])))
      expect(texts.filter((text) => /^old +connected/m.test(text))).toHaveLength(1)
    })
    looking.abort()
    await watching
    await remoteClient.register('orders', { ip: '10.0.0.2', port: 80 })
    await eventually(() => areAll(left, '10.0.0.1', '10.0.0.2'))
    await remoteClient.close()
    await eventually(() => areAll(left))
    for (const item of clients) item[Symbol.dispose]()
  },
)

test.skipIf(isSkipped)(
  `another member takes over exporting when the owner of a bridge stops ${NO_ETCD}`,
  async () => {
    await using remote = await TestServer.start({ flags: [`--http.port=${await freeHttpPort()}`] })
    const file = join(remote.folder, 'bridge.toml')
    writeFileSync(file, `[bridge.old]\nurl = "${remote.url}"\ngive = ["*"]\n`)
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: [`--config=${file}`] })
    const body = 'serviceName=billing&ip=10.0.0.7&port=80&ephemeral=false'
    await eventually(async () => {
      const url = `${cluster.servers[0]?.url}/nacos/v1/ns/instance?${body}`
      expect(await (await sendRequest(url, { method: 'POST' })).text()).toBe('ok')
    })
    const first = await eventually(() => findExporter(cluster.servers))
    expect(await first?.stop()).toBe(0)
    await first?.logged('stopped')
    // `bridge_left` is logged when the wait for the next owner ends, however long it takes.
    const steps = ['stopping', 'bridge_left', 'stopped']
    const events = first?.log.map(({ event }) => event)
    expect(events?.filter((event) => steps.includes(event))).toEqual(steps)
    await eventually(() => findExporter(cluster.servers.filter((item) => item !== first)))
    using dns = new DnsClient(remote.dns)
    await eventually(async () => expect(await dns.addresses('billing.nacos')).toEqual(['10.0.0.7']))
  },
)

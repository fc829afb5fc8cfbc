import { expect, test } from 'vitest'
import { FakeUpstream, respondWith } from '../../adapters/dns/forward/fake-upstream.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd } from '../../support/etcd-process.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

test.skipIf(!hasEtcd)(
  'a flush reaches all threads and members, and names a missed member',
  async () => {
    await using upstream = await FakeUpstream.start()
    const flags = [`--dns.forward=${upstream.address}`, '--dns.workers=2']
    await using cluster = await Cluster.start(['a', 'b', 'c'], { flags })
    using stack = new DisposableStack()
    // The kernel chooses the thread by the client's port.
    const clients = cluster.servers.flatMap(({ dns }) =>
      Array.from({ length: 16 }, () => stack.use(new DnsClient(dns))),
    )
    const answers = async (): Promise<readonly string[]> => {
      const all = await Promise.all(clients.map((dns) => dns.addresses('www.example')))
      return [...new Set(all.map(String))]
    }
    const flush = () =>
      runCairn(['cache', 'flush', 'example', `--server=${cluster.servers[0]?.url}`])
    expect(await answers()).toEqual(['192.0.2.7'])
    upstream.behaviour = respondWith({ answers: ['www.example. 300 A 192.0.2.8'] })
    expect(await answers()).toEqual(['192.0.2.7'])
    await eventually(async () => expect(await flush()).toMatchObject({ code: 0 }))
    expect(await answers()).toEqual(['192.0.2.8'])
    await cluster.servers[2]?.stop('SIGKILL')
    await eventually(async () => {
      expect(await flush()).toMatchObject({ code: 1, stderr: expect.stringContaining('missed c.') })
    })
  },
)

test('a flush needs permission', async () => {
  await using server = await TestServer.start({
    flags: ['--listen=0.0.0.0', '--access.allow-unauthenticated=false'],
  })
  const response = await sendRequest(`${server.url}/cairn/v1/dns/cache`, { method: 'DELETE' })
  expect(response.status).toBe(403)
})

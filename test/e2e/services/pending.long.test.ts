import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { expect, test } from 'vitest'
import { hasEtcd } from '../../support/etcd-process.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

test.skipIf(!hasOpenssl || !hasEtcd)('no member returns a pending instance', async () => {
  let status = 503
  await using web = createServer((_, response) => response.writeHead(status).end())
  await once(web.listen(0, '127.0.0.1'), 'listening')
  const { port } = web.address() as AddressInfo
  await using cluster = await Cluster.start(['a', 'b', 'c'], { flags: ['--health.checks=true'] })
  const register = ['register', 'web', `:${port}`, '--persistent', '--check', 'http,interval=1s']
  await eventually(async () => {
    const result = await runCairn([...register, '--server', cluster.servers[0]?.url ?? ''])
    expect(result).toMatchObject({ code: 0 })
  })
  for (const server of cluster.servers) {
    await eventually(async () => {
      const service = await (
        await sendRequest(`${server.url}/cairn/v1/service?serviceName=web`)
      ).json()
      expect(service).toMatchObject({ instances: [{ reason: 'pending', error: 'status_503' }] })
    })
    using dns = new DnsClient(server.dns)
    expect(await dns.addresses('web.nacos')).toEqual([])
  }
  status = 200
  for (const server of cluster.servers) {
    using dns = new DnsClient(server.dns)
    await eventually(async () => expect(await dns.addresses('web.nacos')).toEqual(['127.0.0.1']))
  }
  await eventually(async () => {
    const backup = await (await sendRequest(`${cluster.servers[0]?.url}/cairn/v1/backup`)).text()
    expect(backup).toContain('instance/public/DEFAULT_GROUP/web/')
    expect(backup).not.toContain('pending')
  })
})

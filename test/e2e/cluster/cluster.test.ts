import { once } from 'node:events'
import { createServer } from 'node:net'
import { join } from 'node:path'
import { describe, expect, test } from 'vitest'
import { CLUSTER } from '../../../grafana/cluster.ts'
import type { ClusterResponse } from '../../../src/api/cluster.ts'
import { readGitCommit } from '../../../src/app/build.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { absentIn } from '../../support/board-metrics.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { EPHEMERAL } from '../../support/nacos-api.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, runCairn } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

describe.skipIf(!hasOpenssl || !hasEtcd)(`three members ${NO_ETCD}:`, () => {
  test('each member serves all data, is discoverable, and its data survives its loss', async () => {
    await using cluster = await Cluster.start(['a', 'b', 'c'])
    const [a, b, c] = cluster.servers
    const all = cluster.servers.map(({ http }) => `127.0.0.1:${http}`).toSorted()
    for (const { url } of cluster.servers) {
      await eventually(async () => {
        expect((await text(`${url}/nacos/serverlist`)).split('\r\n')).toEqual(all)
      })
    }
    expect(a?.banner).toMatch(/^ {2}members +127\.0\.0\.1:\d+ tls +one of a b c$/m)
    const commit = readGitCommit(join(import.meta.dirname, '../../..')) ?? null
    const status = JSON.parse(await text(`${a?.url}/cairn/v1/cluster`)) as ClusterResponse
    const servers = status.members.filter(({ server }) => server !== null)
    expect(servers.map((member) => member.commit)).toEqual([commit, commit, commit])
    const where = 'serviceName=orders&ip=10.0.0.7&port=8080'
    const instance = `/nacos/v1/ns/instance?${where}${EPHEMERAL}`
    await sendRequest(`${a?.url}${instance}`, { method: 'POST' })
    // The report includes the client's access through the other member.
    expect(JSON.parse(await text(`${b?.url}/cairn/v1/access`))).toMatchObject({
      silentMembers: [],
      onlyByAnonymous: expect.arrayContaining([
        expect.objectContaining({ namespace: 'public', does: 'writes' }),
      ]) as unknown,
    })
    using dns = new DnsClient(c?.dns ?? 0)
    expect((await dns.query('_members.nacos', 'SRV')).answers).toHaveLength(3)
    await eventually(async () => {
      expect(await dns.addresses('orders.nacos')).toEqual(['10.0.0.7'])
    })
    await eventually(async () => {
      const shares = await Promise.all(cluster.servers.map(({ url }) => ownedBy(url)))
      expect(shares.toSorted()).toEqual(['0', '0', '1'])
    })
    // Some metrics appear only after the member's first assessment of the cluster.
    await eventually(async () => {
      expect(absentIn(await text(`${b?.url}/metrics`), CLUSTER)).toEqual(['cairn_notify_waiting'])
    })
    const loads = `${b?.url}/nacos/v3/admin/core/loader/cluster`
    expect(JSON.parse(await text(loads))).toMatchObject({
      data: { memberCount: 3, metricsCount: 3, completed: true },
    })
    await queryOnce(a?.dns ?? 0, 'only-a.example')
    await queryOnce(b?.dns ?? 0, 'only-b.example')
    // Member `c` reports names that only the other members were queried for.
    expect(await fetchTopNames(c?.url ?? '')).toMatchObject({
      names: ['only-a.example', 'only-b.example'],
      silent: [],
    })
    const callers = `${b?.url}/cairn/v1/service/callers?serviceName=orders`
    // Only member `c` was asked for this name.
    expect(await text(callers)).toMatch(/"ip":"127\.0\.0\.1".*"silentMembers":\[\]/)
    const proxies = `${b?.url}/cairn/v1/service/proxies?serviceName=`
    expect(await text(`${proxies}orders`)).toBe('{"mayHaveProxies":false,"silentMembers":[]}')
    await dns.query('orders.nacos', 'SRV')
    expect(await text(`${proxies}orders`)).toBe('{"mayHaveProxies":true,"silentMembers":[]}')
    await a?.stop('SIGKILL')
    expect(await text(`${proxies}unasked`)).toBe('{"mayHaveProxies":true,"silentMembers":["a"]}')
    expect(await text(callers)).toContain('"silentMembers":["a"]')
    await eventually(async () => {
      const left = { names: ['only-b.example'], silent: ['a'] }
      expect(await fetchTopNames(c?.url ?? '')).toEqual(left)
    })
    await sendRequest(`${b?.url}${instance}`, { method: 'DELETE' })
    await eventually(async () => expect(await dns.addresses('orders.nacos')).toEqual([]))
    await eventually(async () => {
      expect(await text(`${b?.url}/nacos/v1/core/cluster/nodes`)).toContain('"state":"DOWN"')
    })
  })

  test('a port in use fails the start with exit code 75 and names its setting', async () => {
    await using cluster = await Cluster.start([])
    const other = createServer().listen(cluster.portOf('a'), '127.0.0.1')
    await once(other, 'listening')
    const { code, stderr } = await runCairn([...cluster.flagsOf('a'), '--http.port=0'])
    other.close()
    expect(code).toBe(75)
    expect(stderr).toContain('(peer.port)')
  })
})

async function queryOnce(port: number, name: string): Promise<void> {
  using dns = new DnsClient(port)
  await dns.addresses(name)
}

/**
 * Returns the top names under `example` that a member reports, and the members that did not reply
 * to it.
 */
async function fetchTopNames(url: string): Promise<object> {
  const { names, silentMembers } = JSON.parse(await text(`${url}/cairn/v1/dns/busiest`)) as Busiest
  const found = names.map(({ name }) => name).filter((name) => name.endsWith('.example'))
  const series = JSON.parse(await text(`${url}/cairn/v1/series`)) as Omit<Busiest, 'names'>
  expect(series.silentMembers).toEqual(silentMembers)
  return { names: found.toSorted(), silent: silentMembers }
}

interface Busiest {
  readonly names: readonly { readonly name: string }[]
  readonly silentMembers: readonly string[]
}

/** Returns the number of services that a member owns. */
async function ownedBy(url: string): Promise<string> {
  const body = await text(`${url}/nacos/v1/ns/operator/metrics`)
  return /"responsibleServiceCount":(\d+)/.exec(body)?.[1] ?? body
}

async function text(url: string): Promise<string> {
  return (await sendRequest(url)).text()
}

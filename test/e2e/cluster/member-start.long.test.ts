import { readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, onTestFinished, test } from 'vitest'
import { RealPeers } from '../../adapters/peers/real-peers.ts'
import { hasOpenssl } from '../../support/certificate.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freePort } from '../../support/free-port.ts'
import { NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'

const ZONE = '$ORIGIN corp.test.\n@ 60 SOA ns admin 1 60 60 60 60\n@ 60 NS ns\nns 60 A 10.0.0.1\n'

function newDirectory(): string {
  const folder = makeDirectory()
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

describe.skipIf(!hasOpenssl || !hasEtcd)(`a starting member ${NO_ETCD}`, () => {
  test('answers zones and forwarded names while it waits for dead peers', async () => {
    const own = newDirectory()
    const upstreams = newDirectory()
    writeFileSync(join(own, 'corp.test.zone'), ZONE)
    writeFileSync(join(upstreams, 'far.example.zone'), ZONE.replace('corp.test', 'far.example'))
    await using upstream = await TestServer.start({ flags: [`--dns.zones-dir=${upstreams}`] })
    await using cluster = await Cluster.start([])
    const port = await freePort()
    const flags = [
      `--dns.port=${port}`,
      `--dns.zones-dir=${own}`,
      `--dns.forward=127.0.0.1:${upstream.dns}`,
    ]
    await using member = TestServer.spawn({ flags: [...cluster.flagsOf('a'), ...flags] })
    await eventually(async () => {
      using dns = new DnsClient(port)
      expect(await dns.addresses('ns.corp.test')).toEqual(['10.0.0.1'])
      expect(await dns.addresses('ns.far.example')).toEqual(['10.0.0.1'])
    })
    expect(member.log.map(({ event }) => event)).not.toContain('instances_loaded_from_members')
  })

  test('refuses to run beside a member that is two releases older, and writes nothing', async () => {
    await using peers = await RealPeers.start(['b'], ['a'])
    peers.members[0]?.announce({ version: '0.11.0' })
    const members = peers.addresses().map(({ name, host, port }) => `${name}=${host}:${port}`)
    const files = Object.entries(peers.certificates.get('a') ?? {})
    const folder = newDirectory()
    const flags = [
      '--server.name=a',
      `--peer.port=${peers.ports[1]}`,
      `--cluster.members=${members.join()}`,
      `--cluster.etcd=http://127.0.0.1:${await freePort()}`,
      ...files.map(([name, path]) => `--cluster.${name}=${path}`),
    ]
    const { code, stderr } = await runCairn(flags, { folder })
    expect(stderr).toMatch(/member b runs 0.11.0.* upgrade every member to 0.12.0 first/)
    expect([code, readdirSync(folder)]).toEqual([75, []])
  })

  test('runs without its address until the original answers there, and then never again', async () => {
    await using cluster = await Cluster.start([])
    const flags = [...cluster.flagsOf('c'), '--server.listen=127.0.0.2']
    const starting = [flags, cluster.flagsOf('a'), cluster.flagsOf('b')].map((own) =>
      TestServer.start({ flags: own }),
    )
    cluster.servers.push(...(await Promise.all(starting)))
    const [clone, a] = cluster.servers
    await using original = await TestServer.start({ flags: cluster.flagsOf('c') })
    await clone?.logged('cluster_member_cloned')
    await clone?.ended()
    await expect(TestServer.start({ flags })).rejects.toThrow(
      'member c already runs at its address',
    )
    await original.logged('member_duplicated')
    await eventually(async () => {
      expect(await new NacosApi(a?.url ?? '').call('GET', '/cairn/v1/cluster')).toContain(
        'member_duplicated',
      )
    })
  })
})

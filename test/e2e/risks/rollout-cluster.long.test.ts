import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { hasEtcd, NO_ETCD } from '../../support/etcd-process.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { seedCount } from '../../support/long.ts'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually } from '../../support/server.ts'
import { Cluster } from '../../support/test-cluster.ts'
import { Backends } from '../release/backends.ts'
import { Shop } from './rollout.ts'
import { Site } from './site.ts'

const DRAINS = 20

let cluster: Cluster
let site: Site

describe.skipIf(!hasEtcd)(`on three members ${NO_ETCD}`, () => {
  beforeAll(async () => {
    cluster = await Cluster.start([])
    site = await Site.start({ cluster })
  })

  afterAll(async () => {
    await site[Symbol.asyncDispose]()
    await cluster[Symbol.asyncDispose]()
  })

  test('no member fails a request during replacements', { timeout: 300_000 }, async () => {
    await using shop = await Shop.start(site.servers)
    await shop.replace(seedCount(20, 3))
    expect(await shop.apply([99], '', '--timeout=1')).toMatchObject({ code: 3 })
    await shop.waitForRequests()
    expect(shop.failures).toEqual([])
  })

  test.each([
    { name: 'pool', network: '127.4.1', minHealthy: '17', staying: 17 },
    { name: 'farm', network: '127.4.2', minHealthy: '"50%"', staying: 10 },
  ])(
    'twenty drains at once keep min_healthy = $minHealthy',
    async ({ name, network, minHealthy, staying }) => {
      const hosts = Array.from({ length: DRAINS }, (_, i) => `${network}.${i + 1}`)
      using backends = new Backends(await freeHttpPort())
      for (const host of hosts) await backends.start(host)
      await deploy(name, hosts, backends.port, minHealthy)
      await expectAnswers(name, hosts)

      // Each member gets both kinds of drain, each for both kinds of instance.
      const draining = Promise.all(
        hosts.map((host, i) => {
          const ofInstance = ['instance', 'drain', name, `${host}:${backends.port}`]
          const argv = i % 4 < 2 ? ['host', 'drain', host] : ofInstance
          return site.run(argv, site.server(site.pickMember(i)).url)
        }),
      )
      const smallest = await findSmallestAnswer(name, draining)
      const results = await draining

      expect(smallest).toBeGreaterThanOrEqual(staying)
      expect(results.filter(({ code }) => code !== 0 && code !== EXIT.RISK)).toEqual([])
      const refused = hosts.filter((_, i) => results[i]?.code === EXIT.RISK)
      expect(refused).toHaveLength(staying)
      await expectAnswers(name, refused)
    },
  )
})

/** Lists every second host in a file. The others register themselves, through all members. */
async function deploy(
  name: string,
  hosts: readonly string[],
  port: number,
  minHealthy: string,
): Promise<void> {
  const listed = hosts.filter((_, i) => i % 2 === 0)
  const lines = [
    `[service.${name}]`,
    `instances = ${JSON.stringify(listed.map((host) => `${host}:${port}`))}`,
    'check = { type = "http", path = "/ok", timeout = "20s" }',
    `min_healthy = ${minHealthy}`,
  ]
  const path = join(site.folder, `${name}.toml`)
  writeFileSync(path, `${lines.join('\n')}\n`)
  expect(await site.run(['apply', path], site.server(0).url)).toMatchObject({ code: 0 })
  for (const [i, host] of hosts.entries()) {
    const { url } = site.server(site.pickMember(i))
    if (!listed.includes(host)) await new NacosApi(url).register(name, host, port, EPHEMERAL)
  }
}

/** Returns the sorted addresses that each member has for a service. */
function listAnswers(name: string): Promise<readonly (readonly string[])[]> {
  const asking = site.servers.map(async (server) => {
    using dns = new DnsClient(server.dns)
    return (await dns.addresses(`_all.${name}.nacos`)).toSorted()
  })
  return Promise.all(asking)
}

function expectAnswers(name: string, hosts: readonly string[]): Promise<void> {
  const expected = site.servers.map(() => hosts.toSorted())
  return eventually(async () => expect(await listAnswers(name)).toEqual(expected))
}

/** Keeps asking all members until `end`, and returns the fewest addresses that one has given. */
async function findSmallestAnswer(name: string, end: Promise<unknown>): Promise<number> {
  const over = new AbortController()
  const stop = (): void => over.abort()
  void end.then(stop, stop)
  let smallest = Infinity
  while (!over.signal.aborted)
    smallest = Math.min(smallest, ...(await listAnswers(name)).map(({ length }) => length))
  return smallest
}

import { Resolver } from 'node:dns'
import dns from 'node:dns/promises'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import { createServer, type AddressInfo, type LookupFunction } from 'node:net'
import { join } from 'node:path'
import { MongoClient } from 'mongodb'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { EPHEMERAL, NacosApi } from '../../support/nacos-api.ts'
import { eventually, makeDirectory, runCairn, TestServer } from '../../support/server.ts'
import { HAS_UNBOUND, Unbound } from '../../support/unbound.ts'

const ZONE = '$TTL 60\n@ SOA ns host 1 1h 10m 1d 60\n@ NS ns\nns A 127.0.0.1\ndb A 127.0.0.7\n'

let server: TestServer
let upstream: Unbound | undefined
let api: NacosApi
const resolver = new dns.Resolver()

beforeAll(async () => {
  const directory = makeDirectory()
  mkdirSync(join(directory, 'zones'))
  writeFileSync(join(directory, 'zones/corp.test.zone'), ZONE)
  if (HAS_UNBOUND) upstream = await Unbound.start(['pg.cloud.example. 60 IN A 127.0.0.8'])
  const forward = upstream === undefined ? [] : [`--dns.forward=127.0.0.1:${upstream.port}`]
  const flags = [...forward, '--dns.recursion-allow=127.0.0.1/32', '--dns.group-aliases=s=shop']
  server = await TestServer.start({ flags }, directory)
  api = new NacosApi(server.url)
  resolver.setServers([`127.0.0.1:${server.dns}`])
})

afterAll(async () => {
  await server[Symbol.asyncDispose]()
  await upstream?.[Symbol.asyncDispose]()
})

function explain(query: string): Promise<unknown> {
  return api.call('GET', `/cairn/v1/dns/explain?${query}`).then(JSON.parse)
}

test('a host name in a local zone resolves, and cairn why shows the chain', async () => {
  await api.register('local', 'db.corp.test', 5432, EPHEMERAL)
  await eventually(async () =>
    expect(await resolver.resolve4('local.nacos')).toEqual(['127.0.0.7']),
  )
  const { stdout } = await runCairn(['why', 'local', '--type=A', `--http.port=${server.http}`])
  expect(stdout).toContain('CNAME db.corp.test., A 127.0.0.7')
  expect(stdout).toMatch(/yes +db\.corp\.test:5432/)
})

test.skipIf(!HAS_UNBOUND)(
  'a forwarded host name resolves for clients that may recurse',
  async () => {
    await api.register('cloud', 'pg.cloud.example', 5432, EPHEMERAL)
    await eventually(async () =>
      expect(await resolver.resolve4('cloud.nacos')).toEqual(['127.0.0.8']),
    )
    expect(await explain('name=cloud.nacos')).toMatchObject({
      answer: [{ type: 'CNAME', ttl: 0 }, { data: '127.0.0.8' }],
      forwarded: { by: expect.stringContaining('127.0.0.1') as string },
      instances: [{ host: 'pg.cloud.example', in: true }],
    })
    expect(await explain('name=cloud.nacos&client=127.0.0.2')).toMatchObject({
      rcode: 'NOERROR',
      answer: [{ type: 'CNAME' }],
      hint: expect.stringMatching(/dns\.recursion_allow|only an administrator/) as string,
    })
  },
)

test('the explanation names the cause when a host name is not returned', async () => {
  for (const host of ['127.0.0.9', 'db.corp.test', 'db01', 'mixed.s.nacos']) {
    await api.register('mixed', host, 80, `${EPHEMERAL}&groupName=shop`)
  }
  await eventually(async () => {
    expect(await explain('name=mixed.shop.nacos')).toMatchObject({
      answer: [{ data: '127.0.0.9' }],
      instances: [
        { in: true },
        { noCname: 'mixed', text: expect.stringContaining('dns.cname=true') as string },
        { noCname: 'single_label' },
        { noCname: 'own_name' },
      ],
    })
  })
})

/** Resolves the seeds through Cairn instead of the host's resolver. */
const lookup: LookupFunction = (name, { all }, callback) => {
  const seedResolver = new Resolver()
  seedResolver.setServers(resolver.getServers())
  seedResolver.resolve4(name, (error, addresses) => {
    const [address = ''] = error === null ? addresses : []
    callback(error, all === true ? [{ address, family: 4 }] : address, 4)
  })
}

test.each([
  { service: 'seeds', group: 'DEFAULT_GROUP', name: 'seeds.nacos', replicaSet: undefined },
  { service: 'seeds', group: 'shop', name: 'seeds.shop.nacos', replicaSet: 'rs0' },
])('the MongoDB driver connects to a seed of mongodb+srv://$name', async (seeds) => {
  const { service, group, name, replicaSet } = seeds
  await using mongod = createServer((socket) => socket.destroy()).listen(0, '127.0.0.1')
  await once(mongod, 'listening')
  const { port } = mongod.address() as AddressInfo
  const identity = `serviceName=${service}&groupName=${group}`
  if (replicaSet !== undefined) {
    const metadata = `dns.txt.replicaSet=${replicaSet},dns.txt.team=a`
    await api.call('POST', `/nacos/v1/ns/service?${identity}&metadata=${metadata}`)
  }
  // Without health checks, only the driver connects to the port.
  await api.register(service, '127.0.0.1', port, `&groupName=${group}${EPHEMERAL},protocol=mongodb`)
  await eventually(() => resolver.resolveSrv(`_mongodb._tcp.${name}`))
  const servers = dns.getServers()
  onTestFinished(() => dns.setServers(servers))
  dns.setServers(resolver.getServers())

  await using client = new MongoClient(`mongodb+srv://${name}/?tls=false`, { lookup })
  await Promise.race([once(mongod, 'connection'), client.connect()])
  expect(client.options.hosts.map(String)).toEqual([`127-0-0-1.${name}:${port}`])
  expect(client.options.replicaSet).toBe(replicaSet)
})

import { expect, test } from 'vitest'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import type { PushCallback } from '../../../../src/engine/push-delivery.ts'
import { ref } from '../../../core/registry/build.ts'
import { HttpFixture } from '../fixture.ts'

const CANARY = '10.0.0.2'
const GO_CLIENT = { 'user-agent': 'Nacos-Go-Client:v1.1.4' }

async function define(http: HttpFixture, fields: object): Promise<void> {
  const form = new URLSearchParams({ serviceName: 'web', definition: JSON.stringify(fields) })
  const { status } = await http.request('PUT /cairn/v1/service/definition', form.toString())
  expect(status).toBe(200)
}

test('clients get the routed list, and readers that copy get the registered one', async () => {
  await using http = new HttpFixture()
  await define(http, { split: { 'version=v2': 0 } })
  for (const fields of ['ip=10.0.0.1', `ip=${CANARY}&metadata=version=v2`]) {
    await http.text(`POST /nacos/v1/ns/instance?serviceName=web&port=80&ephemeral=false&${fields}`)
  }
  for (const api of ['v1', 'v2', 'v3/client']) {
    const text = await http.text(`GET /nacos/${api}/ns/instance/list?serviceName=web`)
    expect(text).toContain('"weight":9973')
    expect(text).not.toContain(CANARY)
  }
  for (const path of [
    '/nacos/v1/ns/instance/list?app=cairn-bridge&',
    '/nacos/v3/admin/ns/instance/list?',
    '/nacos/v1/ns/catalog/instances?clusterName=DEFAULT&pageNo=1&pageSize=9&',
    `/nacos/v1/ns/instance?ip=${CANARY}&port=80&ephemeral=false&`,
    '/cairn/v1/service?',
    '/cairn/v1/service/definition?',
    '/cairn/v1/targets?',
  ]) {
    const { status, text } = await http.request(`GET ${path}serviceName=web`)
    expect([status, text], path).toEqual([200, expect.stringContaining(CANARY)])
    expect(text, path).not.toMatch(/weight":"?9973/)
  }
})

test('a Java 1.x provider never recognizes an entry with a computed weight as its own', async () => {
  await using http = new HttpFixture()
  // Enough instances for the list to be cached.
  for (let port = 1; port <= 20; port++)
    await http.text(`POST /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.1&port=${port}`)
  const readEntry = async (agent: string): Promise<string> => {
    const request = 'GET /nacos/v1/ns/instance/list?serviceName=web'
    const { text } = await http.request(request, undefined, { 'user-agent': agent })
    const { hosts } = JSON.parse(text) as { hosts: { serviceName: string; weight: number }[] }
    return `${hosts[0]?.serviceName} ${hosts[0]?.weight}`
  }
  const java = 'Nacos-Java-Client:v1.4.8'
  expect(await readEntry(java)).toBe('DEFAULT_GROUP@@web 1')
  await define(http, { split: { 'version=v2': 0 } })
  for (const agent of [java, 'Nacos-Java-Client:v1.3.1', 'Nacos-Java-Client:vnull'])
    expect(await readEntry(agent), agent).toBe('DEFAULT_GROUP@@web@@ 9973')
  for (const agent of [
    'Nacos-Java-Client:v1.0.0',
    'Nacos-Java-Client:v2.2.3',
    'Nacos-Java-Client:v10.0.0',
    'Nacos-Go-Client:v1.1.4',
    'curl/8.0',
  ])
    expect(await readEntry(agent), agent).toBe('DEFAULT_GROUP@@web 9973')
  await define(http, { nacos_routing: false })
  expect(await readEntry(java)).toBe('DEFAULT_GROUP@@web 1')
})

test.each([{ nacos_routing: true }, { nacos_routing: false }, { ttl: 0 }])(
  "with %j, a library's list does not become empty when its last host is drained",
  async (fields) => {
    await using http = new HttpFixture()
    await define(http, fields)
    const ips = ['10.0.0.1', CANARY]
    for (const ip of ips)
      await http.text(`POST /nacos/v1/ns/instance?serviceName=web&port=80&ip=${ip}`)
    await http.text('POST /cairn/v1/hosts/drain?ip=10.0.0.1')
    expect(await http.hosts('serviceName=web')).toBe(`${CANARY}:80/DEFAULT+`)
    await http.text(`POST /cairn/v1/hosts/drain?ip=${CANARY}&accept=web.nacos`)
    const list = 'GET /nacos/v1/ns/instance/list?serviceName=web'
    const { text } = await http.request(list, undefined, GO_CLIENT)
    const hosts = ips.map((ip) => ({ ip, healthy: false, enabled: false }))
    expect(JSON.parse(text)).toMatchObject({ hosts })
    expect(text).not.toContain('host-drain')
    const healthy = await http.request(`${list}&healthyOnly=true`, undefined, GO_CLIENT)
    expect(JSON.parse(healthy.text)).toMatchObject({ hosts: [] })
    expect(await http.hosts('serviceName=web')).toBe('')
  },
)

test.each(['v1', 'v2', 'v3/client'])('only libraries get disabled instances in %s', async (api) => {
  await using http = new HttpFixture()
  await define(http, { nacos_routing: true })
  const register = `POST /nacos/v1/ns/instance?serviceName=web&ip=${CANARY}&enabled=false`
  // Enough instances for the list to be cached.
  for (let port = 1; port <= 20; port++) await http.text(`${register}&port=${port}`)
  const isListed = async (headers: Record<string, string>): Promise<boolean> => {
    const request = `GET /nacos/${api}/ns/instance/list?serviceName=web`
    const { status, text } = await http.request(request, undefined, headers)
    expect(status).toBe(200)
    return text.includes(CANARY)
  }
  const curl = { 'user-agent': 'curl/8.0' }
  expect(await isListed(GO_CLIENT)).toBe(true)
  expect(await isListed(curl)).toBe(false)
  expect(await isListed({ ...curl, 'client-version': '1.0' })).toBe(true)
})

test.each([
  [true, true],
  [false, false],
])("a routed list follows the server's fail-open (%s)", async (failOpen, healthy) => {
  await using http = new HttpFixture({ failOpen })
  await define(http, { nacos_routing: true })
  await http.text('POST /nacos/v1/ns/instance?serviceName=web&ip=10.0.0.1&port=80&healthy=false')
  for (const api of ['v1', 'v3/client']) {
    const text = await http.text(`GET /nacos/${api}/ns/instance/list?serviceName=web`)
    expect(text).toContain(`"healthy":${healthy}`)
  }
})

test('subscribers get a push for the key and the threshold, and confirm a drain', async () => {
  await using http = new HttpFixture()
  const target = `serviceName=web&ip=${CANARY}&port=80`
  await http.text(`POST /nacos/v1/ns/instance?${target}`)
  const pushes: PushCallback[] = []
  http.member.subscriptions.subscribe(internalGrant({ action: 'read', service: ref('web') }), {
    client: { id: 'c', ip: '127.0.0.9', port: 9, agent: '', app: '' },
    push: (_, end) => void pushes.push(end),
  })
  const acknowledge = (): void => {
    http.clock.pass(600)
    expect(pushes).toHaveLength(1)
    pushes.pop()?.('taken')
  }
  for (const fields of [{ nacos_routing: true }, { protect_threshold: 0.5 }, { ttl: 0 }]) {
    await define(http, fields)
    acknowledge()
  }
  await http.text(`POST /cairn/v1/instance/drain?${target}&nacos=false`)
  http.clock.pass(5_000)
  const readTraffic = (): Promise<string> => http.text(`GET /cairn/v1/host/traffic?ip=${CANARY}`)
  expect(await readTraffic()).toContain('127.0.0.9:9')
  while (pushes.length > 0) {
    acknowledge()
    http.clock.pass(600)
  }
  expect(await readTraffic()).not.toContain('127.0.0.9:9')
  await define(http, { nacos_routing: false })
  acknowledge()
})

test.each([
  [{}, 'nacos=true', '10.0.0.3'],
  [{}, 'nacos=false', '10.0.0.1'],
  [{ nacos_routing: true }, 'nacos=false', '10.0.0.3'],
])('with %j and a standby, a drain with %s leaves %s', async (fields, scope, ip) => {
  await using http = new HttpFixture()
  const instances = ['10.0.0.1:80', { address: '10.0.0.3:80', standby: true }]
  await define(http, { ...fields, instances })
  http.clock.pass(100)
  http.clock.pass(100)
  expect(await http.hosts('serviceName=web')).toBe('10.0.0.1:80/DEFAULT+')
  await http.text(`POST /cairn/v1/instance/drain?serviceName=web&ip=10.0.0.1&port=80&${scope}`)
  http.clock.pass(100)
  expect(await http.hosts('serviceName=web')).toBe(`${ip}:80/DEFAULT+`)
})

test.each([
  ['POST', 'its metadata', 'during'],
  ['POST', 'its metadata', 'after'],
  ['POST', 'other metadata', 'during'],
  ['PUT', 'its metadata', 'during'],
  ['PUT', 'its metadata', 'after'],
  ['PUT', 'other metadata', 'during'],
])(
  '%s of a listed instance with %s, %s its split, keeps its weight',
  async (method, sent, time) => {
    await using http = new HttpFixture()
    const instance = `/nacos/v1/ns/instance?serviceName=web&port=80&ip=${CANARY}`
    await define(http, { split: { 'version=v2': 5 } })
    await http.text('POST /nacos/v1/ns/instance?serviceName=web&port=80&ip=10.0.0.1')
    await http.text(`POST ${instance}&weight=2&metadata=version=v2`)
    const { hosts } = await http.json('GET /nacos/v1/ns/instance/list?serviceName=web')
    const listed = (hosts as { weight: number; metadata: object }[])[1]
    expect(listed?.weight).toBe(525)
    if (time === 'after') await define(http, { split: { 'version=v2': 50 } })

    const metadata = { ...(sent === 'its metadata' && listed?.metadata), version: 'v2', new: 'key' }
    const write = (weight = 0): Promise<string> =>
      http.text(`${method} ${instance}&weight=${weight}`, `metadata=${JSON.stringify(metadata)}`)
    await write(listed?.weight)
    const stored = await http.json(`GET ${instance}`)
    expect([stored['weight'], stored['metadata']]).toEqual([2, { version: 'v2', new: 'key' }])
    await write(7)
    expect(await http.json(`GET ${instance}`)).toMatchObject({ weight: 7 })
  },
)

test('without a cluster, the v3 list has all clusters', async () => {
  await using http = new HttpFixture()
  await http.text(
    `POST /nacos/v1/ns/instance?serviceName=web&port=80&ip=${CANARY}&clusterName=east`,
  )
  const list = 'GET /nacos/v3/client/ns/instance/list?serviceName=web'
  expect(await http.text(list)).toContain(CANARY)
  expect(await http.text(`${list}&clusterName=DEFAULT`)).not.toContain(CANARY)
})

import { expect, test } from 'vitest'
import { encodeServiceInfo } from '../../../src/core/nacos/grpc/encode-naming.ts'
import { listQueryOf } from '../../../src/core/nacos/parse-service.ts'
import { findService } from '../../../src/core/registry/state.ts'
import { millis } from '../../../src/kernel/brand.ts'
import { instance, ref } from '../../core/registry/build.ts'
import { HttpFixture } from './fixture.ts'

const DB = ref('db')

function json(value: unknown): string {
  return encodeURIComponent(JSON.stringify(value))
}

/** The instances 1 to 3 are a primary, a superseded primary and one that only pretends. */
async function withRoles(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.text('POST /nacos/v1/ns/service?serviceName=db&protectThreshold=1')
  const forged = json({ 'cairn.role': 'primary', 'cairn.dns': '{"role":"primary"}' })
  for (const n of [1, 2, 3]) {
    const address = `ip=10.0.0.${n}&port=8080`
    await fixture.text(`POST /nacos/v1/ns/instance?serviceName=db&${address}&metadata=${forged}`)
  }
  const roles = new Map([
    [instance(1).key, 'primary'],
    [instance(2).key, 'superseded'],
  ] as const)
  fixture.member.registry.commitRoles([{ ref: DB, roles }])
  return fixture
}

function hostsIn(text: string): readonly string[] {
  return Array.from(text.matchAll(/"healthy":(\w+),.*?"metadata":(\{.*?\})/g), (match) => {
    return `${match[1]} ${match[2]}`
  })
}

const HOSTS = ['true {"cairn.role":"primary"}', 'false {"cairn.role":"superseded"}', 'true {}']

test.each([
  ['/nacos/v1/ns/instance/list?', HOSTS],
  ['/nacos/v1/ns/instance/list?healthyOnly=true', [HOSTS[0], HOSTS[2]]],
  ['/nacos/v2/ns/instance/list?', HOSTS],
  ['/nacos/v3/client/ns/instance/list?', HOSTS],
  ['/nacos/v1/ns/catalog/instances?clusterName=DEFAULT&pageNo=1&pageSize=9', HOSTS],
  ['/nacos/v1/ns/catalog/services?withInstances=true&pageNo=1&pageSize=9', HOSTS],
  ['/nacos/v1/ns/instance?ip=10.0.0.2&port=8080', [HOSTS[1]]],
])('%s shows the true roles, and a superseded primary as unhealthy', async (path, expected) => {
  await using fixture = await withRoles()
  expect(hostsIn(await fixture.text(`GET ${path}&serviceName=db`))).toEqual(expected)
})

test('gRPC lists, targets and hosts report a superseded primary as unhealthy', async () => {
  await using fixture = await withRoles()
  const service = findService(fixture.member.registry.snapshot, DB)
  expect(hostsIn(encodeServiceInfo(service, listQueryOf(DB, '', false), millis(1)))).toEqual(HOSTS)
  const read = async (path: string): Promise<unknown> =>
    JSON.parse(await fixture.text(`GET /cairn/v1/${path}`))
  expect(await read('targets')).toMatchObject(
    ['well', 'unhealthy', 'well'].map((state) => ({ labels: { __meta_cairn_state: state } })),
  )
  expect(await read('hosts?search=10.0.0.2')).toMatchObject({ hosts: [{ well: 0, unhealthy: 1 }] })
  expect(await read('host?ip=10.0.0.2')).toMatchObject({
    instances: [{ state: 'unhealthy', role: 'superseded' }],
  })
})

test('only a bridge gets the verdicts of DNS', async () => {
  await using fixture = await withRoles()
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=db'
  expect(await fixture.text(`${list}&app=cairn-bridge`)).toContain('"cairn.dns":"{}"')
  expect(await fixture.text(`${list}&app=shop`)).not.toContain('cairn.dns')
})

test.each(['v1/ns', 'v2/ns', 'v3/admin/ns'])(
  'an update through %s keeps the DNS keys that it omits',
  async (api) => {
    await using fixture = new HttpFixture()
    const define = (query: string, definition: object): Promise<string> =>
      fixture.text(
        `PUT /cairn/v1/service/definition?serviceName=db${query}&definition=${json(definition)}`,
      )
    const stored = (): unknown =>
      Object.fromEntries(findService(fixture.member.registry.snapshot, DB)?.settings.metadata ?? [])
    await define('&owner=shop', { ttl: '5s', metadata: { team: 'shop' } })
    const names = { read: 'role=replica', canary: 'version=v2' }
    await define('', { route: 'role=primary', names })
    const update = `PUT /nacos/${api}/service?serviceName=db&protectThreshold=0.5`
    await fixture.text(update)
    const kept = {
      'dns.route': 'role=primary',
      'dns.name.read': 'role=replica',
      'dns.name.canary': 'version=v2',
    }
    expect(stored()).toEqual({ ...kept, 'dns.ttl': expect.stringMatching(/^5/) })
    await fixture.text(`${update}&metadata=${json({ 'dns.route': '*', 'dns.ttl': '9' })}`)
    expect(stored()).toEqual({ ...kept, 'dns.route': '*', 'dns.ttl': '9' })
  },
)

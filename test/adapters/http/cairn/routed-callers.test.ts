import { describe, expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const JAVA_1 = 'Nacos-Java-Client:v1.4.8'
const JAVA_3 = 'Nacos-Java-Client:v3.2.1'
const PREFER_EAST = { route: ['cluster=east', '*'] }

function define(http: HttpFixture, definition: object, more = ''): Promise<string> {
  const json = encodeURIComponent(JSON.stringify(definition))
  const form = `serviceName=cart&owner=git&definition=${json}${more}`
  return http.text('PUT /cairn/v1/service/definition', form)
}

function register(http: HttpFixture, ip: string, more: string): Promise<string> {
  return http.text(`POST /nacos/v1/ns/instance?serviceName=cart&ip=${ip}&port=80&${more}`)
}

/** Starts a service in two clusters. A request for UDP pushes subscribes a client with `agent`. */
async function start(agent: string): Promise<HttpFixture> {
  const http = new HttpFixture()
  await register(http, '10.0.0.1', 'clusterName=east')
  await register(http, '10.0.0.2', 'clusterName=west')
  const list = 'GET /nacos/v1/ns/instance/list?serviceName=cart&udpPort=45000&clientIP=127.0.0.1'
  await http.request(list, undefined, { 'user-agent': agent })
  return http
}

describe('a route that prefers another cluster', () => {
  test('leaves a client that sends its filter the instances of its cluster', async () => {
    await using http = await start(JAVA_1)
    await define(http, PREFER_EAST)
    expect(await http.hosts('serviceName=cart')).toBe('10.0.0.1:80/east+')
    expect(await http.hosts('serviceName=cart&clusters=west')).toBe('10.0.0.2:80/west+')
    expect(await http.hosts('serviceName=cart&clusters=east,west')).toBe('10.0.0.1:80/east+')
  })

  test.each<readonly [string, object, boolean]>([
    [JAVA_1, PREFER_EAST, false],
    ['Nacos-Java-Client:v2.3.2', PREFER_EAST, false],
    ['Nacos-Java-Client:v2.4.0', PREFER_EAST, true],
    [JAVA_3, PREFER_EAST, true],
    ['Nacos-Go-Client:v2.3.6', PREFER_EAST, true],
    [JAVA_1, { route: 'cluster=east' }, true],
    [JAVA_3, { ...PREFER_EAST, nacos_routing: false }, false],
    [JAVA_3, { names: { 'cart-east': 'cluster=east' } }, false],
  ])('beside a subscriber %s, %j warns: %s', async (agent, definition, warns) => {
    await using http = await start(agent)
    const reply = await define(http, definition)
    expect(reply).toContain('"isRefused":false')
    expect(/"kind":"cluster_excluded".*"clusters":\["west"\]/.test(reply)).toBe(warns)
    const details = await http.text('GET /cairn/v1/service?serviceName=cart')
    expect(details.includes('set nacos_routing = false')).toBe(warns)
  })

  test('is refused in the strict mode, and is no risk of later changes', async () => {
    await using http = await start(JAVA_3)
    expect(await define(http, PREFER_EAST, '&safe=true')).toMatch(/^409 .*cluster_excluded/)
    await define(http, PREFER_EAST)
    expect(await define(http, { ...PREFER_EAST, ttl: 1 })).not.toContain('cluster_excluded')
  })
})

test('a Nacos client fails open to the old version, and not to a rolled-back canary', async () => {
  await using http = new HttpFixture()
  await register(http, '10.0.0.1', 'healthy=true')
  await register(http, '10.0.0.2', 'metadata={"version":"v2"}')
  await define(http, { split: { 'version=v2': 10 } })
  const rollback = await http.text(
    'PUT /cairn/v1/service/canary',
    'serviceName=cart&decision=rollback',
  )
  expect(rollback).toContain('version=v2:0')
  await register(http, '10.0.0.1', 'healthy=false')
  expect(await http.hosts('serviceName=cart')).toBe('10.0.0.1:80/DEFAULT+')
  http.clock.pass(1_000)
  expect(await http.text('GET /cairn/v1/services')).toMatch(/"down".*"only_zero_share"/)
})

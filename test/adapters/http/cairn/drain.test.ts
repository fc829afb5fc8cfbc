import { expect, test, vi } from 'vitest'
import type { DrainResponse, ServiceResponse } from '../../../../src/api/services.ts'
import { HttpFixture } from '../fixture.ts'

const WHO = 'serviceName=orders&ip=10.0.0.7&port=8080'
const INSTANCE = '/nacos/v1/ns/instance'
const DRAIN = '/cairn/v1/instance/drain'

async function withInstance(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  await fixture.text(`POST ${INSTANCE}?${WHO}&ephemeral=false`)
  return fixture
}

async function phaseOf(fixture: HttpFixture): Promise<unknown> {
  const { instances } = await fixture.json('GET /cairn/v1/dns/explain?name=orders.nacos')
  return (instances as readonly { reason: string }[])[0]?.reason
}

test('a drain takes an instance out of DNS and lists at once, and is called a drain', async () => {
  await using fixture = await withInstance()
  expect(await fixture.json(`POST ${DRAIN}?${WHO}`)).toMatchObject({ nacos: true })
  expect(await phaseOf(fixture)).toBe('drained')
  expect(await fixture.hosts('serviceName=orders')).toBe('')
})

test('a drain from DNS reports when the instance leaves answers and caches', async () => {
  await using fixture = await withInstance()
  expect(await fixture.json(`POST ${DRAIN}?${WHO}&nacos=false`)).toMatchObject({
    risks: [{ kind: 'no_healthy_instance', name: 'orders.nacos' }],
    namespace: 'public',
    service: 'DEFAULT_GROUP@@orders',
    ip: '10.0.0.7',
    port: 8080,
    cluster: 'DEFAULT',
    drain: 'leaving',
    by: 'operator',
    outOfAnswersAt: '2026-11-20T00:00:00.000Z',
    clearOfCachesAt: '2026-11-20T00:00:03.000Z',
    clearInMs: 3_000,
    changed: true,
  })
  expect(await phaseOf(fixture)).toBe('leaving')
  fixture.clock.pass(1)
  expect(await phaseOf(fixture)).toBe('drained')
  // Still registered, still listed.
  expect(await fixture.hosts('serviceName=orders')).toBe('10.0.0.7:8080/DEFAULT+')
  expect(await fixture.json(`POST ${DRAIN}`, WHO)).toMatchObject({ drain: 'drained' })
})

test('a drain can be cancelled regardless of who started it', async () => {
  await using fixture = await withInstance()
  await fixture.text(`PATCH ${INSTANCE}?${WHO}&ephemeral=false&metadata=dns.drain=true`)
  expect(await phaseOf(fixture)).toBe('leaving')
  expect(await fixture.json(`DELETE ${DRAIN}?${WHO}`)).toMatchObject({ drain: 'undrained' })
  expect(await phaseOf(fixture)).toBe('healthy')
  expect(await fixture.json(`DELETE ${DRAIN}?${WHO}`)).toMatchObject({ drain: 'not_draining' })
})

test.each([
  ['POST', `${DRAIN}?serviceName=orders&ip=10.0.0.9&port=8080`, 404, 'not_found'],
  ['DELETE', `${DRAIN}?serviceName=nobody&ip=10.0.0.7&port=8080`, 404, 'not_found'],
  ['POST', `${DRAIN}?serviceName=orders`, 400, 'invalid_argument'],
  ['POST', `${DRAIN}?${WHO}&namespaceId=%20x`, 404, 'not_found'],
])('%s %s is %i %s', async (method, url, status, code) => {
  await using fixture = await withInstance()
  const answer = await fixture.request(`${method} ${url}`)
  expect(answer.status).toBe(status)
  expect(JSON.parse(answer.text)).toMatchObject({ code })
  expect(fixture.faults).toEqual([])
})

test('an oversized body is rejected in the Cairn error format', async () => {
  await using fixture = await withInstance()
  const answer = await fixture.request(`POST ${DRAIN}`, 'a'.repeat(11 * 2 ** 20))
  expect([answer.status, JSON.parse(answer.text)]).toEqual([
    413,
    { code: 'too_large', message: expect.stringMatching(/too large; the limit is \d+ bytes/) },
  ])
})

test('an owner ends only the drain that has its label', async () => {
  await using fixture = await withInstance()
  const as = (method: string, owner: string): Promise<unknown> =>
    fixture.json(`${method} ${DRAIN}?${WHO}&owner=${owner}`)
  expect(await as('POST', 'web1')).toMatchObject({ owner: 'web1', changed: true })
  expect(await as('POST', 'web1')).toMatchObject({ changed: false })
  expect(await as('POST', 'web2')).toMatchObject({ changed: true })
  const kept = { drain: 'kept', otherDrains: [{ owner: 'web1' }] }
  expect(await as('DELETE', 'web2')).toMatchObject({ ...kept, changed: true })
  expect(await as('DELETE', '')).toMatchObject({ ...kept, changed: false })
  expect(await as('DELETE', 'web1')).toMatchObject({ drain: 'undrained', changed: true })
  expect((await fixture.request(`POST ${DRAIN}?${WHO}&owner=a%20b`)).status).toBe(400)
})

test.each([
  ['before', ['', 'web1']],
  ['after', ['web1', '']],
])("an operator's drain that starts %s an owner's drain stays", async (_, owners) => {
  await using fixture = await withInstance()
  for (const owner of owners) await fixture.json(`POST ${DRAIN}?${WHO}&owner=${owner}`)
  expect(await fixture.json(`DELETE ${DRAIN}?${WHO}&owner=web1`)).toMatchObject({ drain: 'kept' })
  expect(await fixture.json(`DELETE ${DRAIN}?${WHO}`)).toMatchObject({ drain: 'undrained' })
})

test.each(['fd00::7', '[fd00::7]'])('errors and the audit log bracket %s once', async (ip) => {
  await using fixture = new HttpFixture()
  const address = `serviceName=v6&ip=${encodeURIComponent(ip)}&port=`
  await fixture.request(`POST /nacos/v1/ns/instance?${address}80`)
  const drain = (port: number) => fixture.text(`POST /cairn/v1/instance/drain?${address}${port}`)
  expect(await drain(81)).toContain('has no instance [fd00::7]:81')
  const events = vi.spyOn(fixture.telemetry, 'event')
  await drain(80)
  expect(JSON.stringify(events.mock.calls)).toContain('v6 [fd00::7]:80')
})

test.each([
  [['POST east', 'POST', 'DELETE'], ['east']],
  [['POST', 'POST east', 'DELETE'], ['east']],
  [['POST DEFAULT', 'DELETE'], ['DEFAULT']],
  [['POST east web1', 'DELETE  web1'], []],
  [['POST east', 'DELETE east'], []],
  [['POST', 'DELETE'], []],
])('after %j, an address in two clusters is drained in %j', async (requests, expected) => {
  await using fixture = await withInstance()
  await fixture.text(`POST ${INSTANCE}?${WHO}&clusterName=east`)
  let response: unknown
  for (const request of requests) {
    const [method, cluster = '', owner = ''] = request.split(' ')
    response = await fixture.json(`${method} ${DRAIN}?${WHO}&clusterName=${cluster}&owner=${owner}`)
  }
  const text = await fixture.text('GET /cairn/v1/service?serviceName=orders')
  const { instances } = JSON.parse(text) as ServiceResponse
  expect(instances.flatMap(({ cluster, drain }) => (drain ? cluster : []))).toEqual(expected)
  expect((response as DrainResponse).keptClusters ?? []).toEqual(expected)
})

test('a drain in the only cluster of an address ends without its name', async () => {
  await using fixture = await withInstance()
  await fixture.json(`POST ${DRAIN}?${WHO}&clusterName=DEFAULT`)
  expect(await fixture.json(`DELETE ${DRAIN}?${WHO}`)).toMatchObject({ drain: 'undrained' })
})

import { expect, test } from 'vitest'
import { ANONYMOUS, parseAccountName } from '../../../../src/core/auth/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { HttpFixture } from '../fixture.ts'

const ADMIN = internalGrant({ action: 'admin' })
const ORDERS = 'serviceName=orders&port=80'
const BEAT_MS = 5_000

/** Registers two anonymous clients, then requires authentication. */
async function securedFixture(): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  for (const ip of ['10.0.0.1', '10.0.0.2']) {
    await fixture.text(`POST /nacos/v1/ns/instance?${ORDERS}&ip=${ip}`)
  }
  const { accountAdmin } = fixture.member
  const ops = { name: parseAccountName('ops'), password: 'walnut12', roles: [], isAdmin: true }
  await accountAdmin.create(ADMIN, ops)
  await accountAdmin.setAdmin(ADMIN, ANONYMOUS, false)
  return fixture
}

/** Sends heartbeats for the first client only. The second has stopped. */
async function beat(fixture: HttpFixture, times: number): Promise<void> {
  for (let i = 0; i < times; i++) {
    fixture.clock.pass(BEAT_MS)
    const { status } = await fixture.request(`PUT /nacos/v1/ns/instance/beat?${ORDERS}&ip=10.0.0.1`)
    expect(status).toBe(403)
  }
}

test('an instance with denied heartbeats is distinguished from one that sends none', async () => {
  await using fixture = await securedFixture()
  const { headers } = await fixture.request('POST /login', 'username=ops&password=walnut12')
  const cookie = String(headers['set-cookie']).split(';')[0] ?? ''
  const show = async (what: string): Promise<Record<string, unknown>> => {
    const { text } = await fixture.request(`GET /cairn/v1/${what}`, undefined, { cookie })
    return JSON.parse(text) as Record<string, unknown>
  }
  await beat(fixture, 4)
  const { instances } = await show('service?serviceName=orders')
  expect(instances).toMatchObject([
    { ip: '10.0.0.1', reason: 'silent', refused: 'none' },
    { ip: '10.0.0.2', reason: 'silent' },
  ])
  expect((instances as readonly object[])[1]).not.toHaveProperty('refused')

  const why = 'unhealthy, but returned: no instance is healthy (dns.fail_open)'
  const explained = await show('dns/explain?name=_all.orders.nacos')
  expect(explained['instances']).toMatchObject([
    {
      host: '10.0.0.1',
      refused: 'none',
      text: `${why}; heartbeats are rejected: no credentials`,
    },
    { host: '10.0.0.2', text: `${why}; heartbeats have stopped` },
  ])
  // A healthy instance replaces them in DNS.
  const third = `POST /nacos/v1/ns/instance?${ORDERS}&ip=10.0.0.3`
  expect((await fixture.request(third, '', { cookie })).status).toBe(200)
  expect((await show('dns/explain?name=_all.orders.nacos'))['instances']).toMatchObject([
    { host: '10.0.0.1', reason: 'silent', text: 'heartbeats are rejected: no credentials' },
    { host: '10.0.0.2', reason: 'silent', text: 'heartbeats have stopped' },
    { host: '10.0.0.3', reason: 'healthy' },
  ])
})

test('a service emptied by denied heartbeats reports that until its clients stop', async () => {
  await using fixture = await securedFixture()
  const { headers } = await fixture.request('POST /login', 'username=ops&password=walnut12')
  const cookie = String(headers['set-cookie']).split(';')[0] ?? ''
  const needs = async (): Promise<unknown> => {
    const { text } = await fixture.request('GET /cairn/v1/overview', undefined, { cookie })
    return (JSON.parse(text) as Record<string, unknown>)['needs']
  }
  // Make the first client the last instance to be removed.
  await fixture.request(`DELETE /nacos/v1/ns/instance?${ORDERS}&ip=10.0.0.2`, undefined, { cookie })
  await beat(fixture, 7)
  const lost = { code: 'no_instance', name: 'orders', instance: '10.0.0.1:80' }
  expect(await needs()).toMatchObject([{ ...lost, refused: 'none' }])
  fixture.clock.pass(30_000)
  const [given] = (await needs()) as readonly object[]
  expect(given).toMatchObject(lost)
  expect(given).not.toHaveProperty('refused')
})

import { expect, test } from 'vitest'
import { as, securedFixture } from '../secured-fixture.ts'
import type { HttpFixture } from '../fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const NAME = 'orders.hush.prod.nacos'

/** Ann has full access to the namespace `web`. The namespace `prod` has a service and a config. */
async function withSecrets(): Promise<HttpFixture> {
  const fixture = await securedFixture({ ann: 'web:*:*' })
  const orders = 'namespaceId=prod&groupName=HUSH&serviceName=orders&ephemeral=false'
  await fixture.text(`POST ${INSTANCE}?${orders}&ip=10.9.9.9&port=80&${as('ops')}`)
  const config = 'tenant=prod&group=HUSH&dataId=app&content=HUSH'
  await fixture.text(`POST /nacos/v1/cs/configs?${as('ops')}`, config)
  const shop = 'namespaceId=web&serviceName=shop&ip=10.0.0.1&port=80'
  await fixture.text(`POST ${INSTANCE}?${shop}&${as('ann')}`)
  return fixture
}

test('an account sees nothing of namespaces that it may not read', async () => {
  await using fixture = await withSecrets()
  const all = `groupName=HUSH&serviceName=orders&dataId=app&ip=10.9.9.9&port=80&name=${NAME}`
  const routes = fixture.endpoints.filter((route) => route.startsWith('GET /cairn/v1/'))
  const seen = { ann: new Set<string>(), ops: new Set<string>() }
  for (const route of routes) {
    // The event stream never ends, and carries the same data as `changes`.
    if (route.endsWith('/events')) continue
    for (const account of ['ann', 'ops'] as const) {
      for (const what of ['', 'namespaceId=web', 'namespaceId=prod', `namespaceId=prod&${all}`]) {
        fixture.clock.pass(2_000)
        const { text } = await fixture.request(`${route}?${what}&${as(account)}`)
        if (/10\.9\.9\.9|HUSH|"prod"/.test(text)) seen[account].add(route)
      }
    }
  }
  expect([...seen.ann]).toEqual([])
  expect([...seen.ops]).toContain('GET /cairn/v1/services')
})

test("an owner's name reveals no removed service of another namespace", async () => {
  await using fixture = await withSecrets()
  const service = `namespaceId=prod&serviceName=gone&owner=git&${as('ops')}`
  const definition = JSON.stringify({ instances: ['10.9.9.8:80'], check: { type: 'none' } })
  await fixture.text(`PUT /cairn/v1/service/definition?${service}`, `definition=${definition}`)
  await fixture.text(`DELETE /cairn/v1/service/definition?${service}`)
  const ask = (account: string): Promise<string> =>
    fixture.text(`POST /cairn/v1/instances/free?services=[]&owner=git&${as(account)}`)
  expect(await ask('ops')).toContain('10.9.9.8')
  expect(await ask('ann')).toBe('{"instances":[],"silentMembers":[]}')
})

test('a caller who may not read a service sees whether DNS answers, but no records', async () => {
  await using fixture = await withSecrets()
  const explain = (name: string): Promise<unknown> =>
    fixture.json(`GET /cairn/v1/dns/explain?name=${name}&${as('ann')}`)
  expect(await explain(NAME)).toEqual({
    name: `${NAME}.`,
    type: 'A',
    client: '127.0.0.1',
    rcode: 'NOERROR',
    hint: 'you do not have permission to read this service; records in the answer: 1',
    hidden: 1,
    truncated: false,
    serial: expect.any(Number) as number,
    answer: [],
    in: 0,
    out: 0,
    instances: [],
    place: { kind: 'service', zone: 'nacos.', types: [] },
  })
  expect(await explain('shop.default.web.nacos')).toMatchObject({ answer: [{ data: '10.0.0.1' }] })
})

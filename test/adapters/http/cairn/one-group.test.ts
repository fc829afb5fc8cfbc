import { expect, test } from 'vitest'
import { md5 } from '../../../../src/kernel/hash.ts'
import { eventually } from '../../../support/eventually.ts'
import { as, securedFixture } from '../secured-fixture.ts'
import type { HttpFixture } from '../fixture.ts'

/** Ann may read and write the configs of the group `web`; there are three in two groups. */
async function withGroups(): Promise<HttpFixture> {
  const fixture = await securedFixture({ ann: 'shop:web:config/*', ben: 'shop:*:naming/*' })
  const made = 'customNamespaceId=shop&namespaceName=shop'
  await fixture.text(`POST /nacos/v1/console/namespaces?${as('ops')}`, made)
  for (const name of ['group=web&dataId=a', 'group=web&dataId=b', 'group=pay&dataId=key']) {
    await fixture.text(`POST /nacos/v1/cs/configs?${as('ops')}`, `tenant=shop&${name}&content=x`)
  }
  return fixture
}

test('a reader of one group sees only its configs in all lists', async () => {
  await using fixture = await withGroups()
  const list = 'GET /cairn/v1/configs?namespaceId=shop'
  expect(await fixture.json(`${list}&${as('ann')}`)).toMatchObject({
    count: 2,
    configs: [{ name: 'a' }, { name: 'b' }],
  })
  expect(await fixture.json(`${list}&text=x&${as('ann')}`)).toMatchObject({ count: 2 })
  expect(await fixture.json(`${list}&${as('ops')}`)).toMatchObject({ count: 3 })
  const nacos = 'search=blur&dataId=*&group=*&pageNo=1&pageSize=10&tenant=shop'
  const found = await fixture.json(`GET /nacos/v1/cs/configs?${nacos}&${as('ann')}`)
  expect(found).toMatchObject({ totalCount: 2, pageItems: [{ dataId: 'a' }, { dataId: 'b' }] })
  const { namespaces } = await fixture.json(`GET /cairn/v1/me?${as('ann')}`)
  expect(namespaces).toMatchObject([{ id: 'shop', configs: 2, services: 0 }])
})

test('a caller who may read no config is denied', async () => {
  await using fixture = await withGroups()
  for (const who of [`namespaceId=shop&${as('ben')}`, `namespaceId=prod&${as('ann')}`]) {
    expect((await fixture.request(`GET /cairn/v1/configs?${who}`)).status).toBe(403)
  }
})

test('the configs that an address listens to are limited to the readable ones', async () => {
  await using fixture = await withGroups()
  const watched = ['a%02web', 'key%02pay'].map((name) => `${name}%02${md5('x')}%02shop%01`)
  const poll = fixture.request(
    `POST /nacos/v1/cs/configs/listener?${as('ops')}`,
    `Listening-Configs=${watched.join('')}`,
    { 'long-pulling-timeout': '30000' },
  )
  const route = 'GET /cairn/v1/configs/listened?namespaceId='
  const list = (query: string): Promise<object> => fixture.json(route + query)
  const row = { group: 'web', name: 'a', md5: md5('x'), isCurrent: true }
  await eventually(async () => {
    expect(await list(`shop&ip=127.0.0.1&${as('ops')}`)).toMatchObject({
      isWhole: true,
      configs: [row, { name: 'key' }],
    })
  })
  expect(await list(`shop&ip=127.0.0.1&${as('ann')}`)).toMatchObject({ configs: [row] })
  expect(await list(`shop&ip=127.0.0.2&${as('ops')}`)).toMatchObject({ configs: [] })
  expect(await list(`public&ip=127.0.0.1&${as('ops')}`)).toMatchObject({ configs: [] })
  expect((await fixture.request(`${route}shop&ip=host&${as('ops')}`)).status).toBe(400)
  expect((await fixture.request(`${route}shop&ip=127.0.0.1&${as('ben')}`)).status).toBe(403)
  fixture.clock.pass(40_000)
  expect((await poll).status).toBe(200)
})

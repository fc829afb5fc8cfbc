import { expect, test } from 'vitest'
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

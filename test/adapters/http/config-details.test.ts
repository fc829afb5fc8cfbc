import { expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const CONFIG = '/nacos/v3/admin/cs/config'
const APP = 'dataId=app.yaml&groupName=G'

test('changing config metadata creates no new version', async () => {
  await using fixture = new HttpFixture()
  await fixture.json(`POST ${CONFIG}`, `${APP}&content=a&desc=old&configTags=x,y&appName=shop`)
  const describe = (what: string): Promise<string> => fixture.text(`PUT ${CONFIG}/metadata`, what)
  const read = async (): Promise<unknown> => (await fixture.json(`GET ${CONFIG}?${APP}`))['data']
  expect(await describe(`${APP}&desc=new&configTags=z`)).toContain('"data":true')
  const known = { content: 'a', appName: 'shop' }
  expect(await read()).toMatchObject({ ...known, desc: 'new', configTags: 'z' })
  await describe(`${APP}&desc=`)
  expect(await read()).toMatchObject({ ...known, desc: '', configTags: 'z' })
  const { versions } = await fixture.json(`GET /cairn/v1/config/versions?${APP}`)
  expect(versions).toHaveLength(1)
  const { changes } = await fixture.json('GET /cairn/v1/changes')
  expect(changes).toMatchObject([{ what: 'changed' }, { what: 'changed' }, { what: 'published' }])
})

test('changing the metadata of a missing config returns 404', async () => {
  await using fixture = new HttpFixture()
  const answer = await fixture.request(`PUT ${CONFIG}/metadata`, `${APP}&desc=new`)
  expect([answer.status, answer.text]).toEqual([
    404,
    '{"code":20004,"message":"resource not found",' +
      '"data":"Config not exist, please publish Config first."}',
  ])
})

// What scripts and gateways expect of Nacos' API, beyond what the client libraries use.

import { expect, test } from 'vitest'
import { encodeRows } from '../../../src/core/nacos/encode-rows.ts'
import { AUTHOR, publicationOf, refOf, toWrite } from '../../engine/configs.ts'
import { HttpFixture } from './fixture.ts'
import { as, securedFixture } from './secured-fixture.ts'

test('only the plain v1 list calls the instances of a dead service healthy', async () => {
  await using fixture = new HttpFixture()
  await fixture.request('POST /nacos/v1/ns/instance?serviceName=a&ip=10.0.0.1&port=80')
  fixture.clock.pass(20_000)
  const list = (query: string): Promise<unknown[]> =>
    Promise.all(
      ['v1', 'v2', 'v3/client'].map(async (api) => {
        const text = await fixture.text(`GET /nacos/${api}/ns/instance/list?serviceName=a${query}`)
        return /"healthy":(\w+)/.exec(text)?.[1]
      }),
    )
  expect(await list('')).toEqual(['true', 'false', 'false'])
  await fixture.request('PUT /nacos/v1/ns/service?serviceName=a&protectThreshold=0')
  expect(await list('&healthyOnly=true')).toEqual([undefined, undefined, undefined])
})

test('a page has the size that was asked for, or fails', async () => {
  await using fixture = new HttpFixture()
  for (let i = 0; i < 501; i++)
    await fixture.member.configs.publish(toWrite(refOf(`c${i}`)), publicationOf('x'), AUTHOR)
  for (const path of ['v1/cs/configs', 'v3/admin/cs/config/list']) {
    const text = await fixture.text(`GET /nacos/${path}?search=blur&pageSize=2147483647`)
    expect(text.match(/"dataId"/g)).toHaveLength(501)
  }
  expect(() => encodeRows([2 ** 24, 1], (length) => 'x'.repeat(length))).toThrow('smaller page')
})

test('plain text in an encrypted config is reported until it is encrypted again', async () => {
  await using fixture = new HttpFixture()
  const publish = async (form: string): Promise<number> => {
    expect(await fixture.text('POST /nacos/v1/cs/configs?group=G&dataId=cipher-a', form)).toBe(
      'true',
    )
    return fixture.member.unencryptedConfigs.size
  }
  expect(await publish('content=0')).toBe(0)
  expect(await publish('content=1&encryptedDataKey=k')).toBe(0)
  expect(await publish('content=2&force=true')).toBe(1)
  expect(await publish('content=3')).toBe(1)
  expect(await publish('content=4&encryptedDataKey=l')).toBe(0)
  expect(await publish('content=5&tag=blue&force=true')).toBe(1)
})

test('a denial names its resource, and an access key gets advice', async () => {
  await using fixture = await securedFixture({ shop: 'public:*:naming/*' })
  for (const group of ['dubbo', 'mapping'])
    await fixture.request(
      `POST /nacos/v1/cs/configs?group=${group}&dataId=a&content=x&${as('shop')}`,
    )
  expect(await fixture.text('GET /nacos/v1/ns/instance/list?serviceName=b&ak=id')).toMatch(
    /^403 .*set username and password/,
  )
  expect((await fixture.json(`GET /cairn/v1/access?${as('ops')}`))['refused']).toMatchObject([
    { why: 'access_key', resource: 'public:DEFAULT_GROUP:naming/b' },
    { why: 'no_right', resource: 'public:mapping:config/a' },
  ])
})

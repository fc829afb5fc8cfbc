import { expect, test } from 'vitest'
import { md5 } from '../../../src/kernel/hash.ts'
import { HttpFixture } from './fixture.ts'

const ID = 'dataId=cipher-db&group=G&groupName=G'
const V1 = `POST /nacos/v1/cs/configs?${ID}`
const READ = `GET /cairn/v1/config?${ID}`
const ENCRYPTED = 'content=c1&encryptedDataKey=k1'

async function withConfig(...forms: readonly string[]): Promise<HttpFixture> {
  const fixture = new HttpFixture()
  for (const form of forms) expect(await fixture.text(V1, form)).toBe('true')
  return fixture
}

test.each<[route: string, form: string, published: readonly string[]]>([
  ['/nacos/v1/cs/configs', 'content=plain', [ENCRYPTED]],
  ['/nacos/v2/cs/config', 'content=plain', [ENCRYPTED]],
  ['/nacos/v3/admin/cs/config', 'content=plain', [ENCRYPTED]],
  ['/nacos/v1/cs/configs', 'content=plain&tag=blue', [ENCRYPTED]],
  ['/nacos/v1/cs/configs', 'content=plain&tag=blue', ['content=old', `${ENCRYPTED}&tag=blue`]],
  ['/cairn/v1/config/promote', 'tag=blue', [ENCRYPTED, 'content=plain&tag=blue&force=true']],
])('POST %s with %s replaces ciphertext only if it is forced', async (route, form, published) => {
  await using fixture = await withConfig(...published)
  const before = await fixture.json(READ)
  const refusal = await fixture.request(`POST ${route}?${ID}`, form)
  expect([refusal.status, refusal.headers['cairn-reason']]).toEqual([409, 'encrypted'])
  expect(await fixture.json(READ)).toEqual(before)
  expect((await fixture.request(`POST ${route}?${ID}`, `${form}&force=true`)).status).toBe(200)
})

test('merged text does not pass for the ciphertext of a gray release', async () => {
  await using fixture = await withConfig(ENCRYPTED, 'content=c2&encryptedDataKey=k2&tag=blue')
  const merge = (more: string) =>
    fixture.request(`POST /cairn/v1/config/merge?${ID}`, `tag=blue&content=plain${more}`, {
      casmd5: md5('c1'),
    })
  expect((await merge('')).headers['cairn-reason']).toBe('encrypted')
  expect((await merge('&force=true')).status).toBe(200)
  expect(await fixture.json(READ)).toMatchObject({ published: { encryptedDataKey: '' } })
})

test('ciphertext that is written back without its data key keeps the key', async () => {
  await using fixture = await withConfig(ENCRYPTED, 'content=c1&desc=new')
  expect(await fixture.json(READ)).toMatchObject({ published: { encryptedDataKey: 'k1' } })
})

test('a config that was deleted can start again as plain text', async () => {
  await using fixture = await withConfig(ENCRYPTED)
  await fixture.request(`DELETE /nacos/v1/cs/configs?${ID}`)
  expect(await fixture.text(V1, 'content=plain')).toBe('true')
})

import { afterEach, beforeEach, expect, test } from 'vitest'
import { HttpFixture } from './fixture.ts'

const V1 = '/nacos/v1/cs'
const V3 = '/nacos/v3/admin/cs'

let fixture: HttpFixture
beforeEach(() => {
  fixture = new HttpFixture()
})
afterEach(() => fixture[Symbol.asyncDispose]())

async function publish(dataId: string, content: string, more = ''): Promise<void> {
  const form = `dataId=${dataId}&group=G&content=${encodeURIComponent(content)}${more}`
  expect(await fixture.text(`POST ${V1}/configs`, form)).toBe('true')
}

interface Item {
  readonly id: string
  readonly dataId: string
  readonly content: string
  readonly opType: string
}

async function page(path: string): Promise<{ total: unknown; pages: unknown; items: Item[] }> {
  const body = await fixture.json(`GET ${path}`)
  const { totalCount, pagesAvailable, pageItems } = (body['data'] ?? body) as typeof body
  return { total: totalCount, pages: pagesAvailable, items: pageItems as Item[] }
}

async function found(path: string): Promise<unknown> {
  return (await page(path)).items.map(({ dataId }) => dataId)
}

async function search(query: string): Promise<string> {
  const { items } = await page(`${V1}/configs?${query}`)
  return items.map(({ dataId, content }) => `${dataId}=${content}`).join(' ')
}

test('a search matches exact names and wildcards, and returns contents', async () => {
  await publish('app.yaml', '1', '&type=yaml&appName=shop&config_tags=red,blue')
  await publish('app.json', '2', '&type=json')
  await publish('web.json', '3', '&type=json&appName=shop')
  await publish('other', '4', '&tenant=dev')
  expect(await search('search=accurate&dataId=&group=')).toBe('app.yaml=1 app.json=2 web.json=3')
  expect(await search('search=accurate&dataId=app.*&group=')).toBe('')
  expect(await search('search=accurate&dataId=app.json&group=G')).toBe('app.json=2')
  expect(await search('search=blur&dataId=app.*&group=*')).toBe('app.yaml=1 app.json=2')
  expect(await search('search=blur&dataId=*p*.*n&group=G')).toBe('app.json=2')
  expect(await search('search=blur&dataId=app&group=')).toBe('')
  expect(await search('search=blur&dataId=&group=&types=json,xml')).toBe('app.json=2 web.json=3')
  expect(await search('search=blur&dataId=&group=&appName=shop')).toBe('app.yaml=1 web.json=3')
  expect(await search('search=blur&dataId=&group=&config_tags=blue')).toBe('app.yaml=1')
  expect(await search('search=blur&dataId=&group=&config_tags=x,bl*')).toBe('app.yaml=1')
  expect(await search('search=blur&dataId=&group=&config_tags=*')).toBe('app.yaml=1')
  expect(await search('search=accurate&dataId=&group=&config_tags=bl*')).toBe('')
  expect(await search('search=blur&dataId=&group=&tenant=dev')).toBe('other=4')
})

test('pages contain the requested range and the totals', async () => {
  for (const n of [1, 2, 3, 4, 5]) await publish(`c${n}`, 'x')
  const second = await page(`${V1}/configs?search=blur&dataId=c*&group=&pageNo=2&pageSize=2`)
  expect(second).toMatchObject({ total: 5, pages: 3, items: [{ dataId: 'c3' }, { dataId: 'c4' }] })
  const beyond = await page(`${V3}/config/list?pageNo=9&pageSize=2`)
  expect(beyond).toMatchObject({ total: 5, pages: 3, items: [] })
})

test('a page with more than 16 MiB of content is rejected', async () => {
  for (let n = 0; n < 17; n++) await publish(`c${n}`, 'x'.repeat(1_000_000))
  const query = `GET ${V1}/configs?search=blur&dataId=&group=&pageSize`
  expect(await fixture.text(`${query}=100`)).toContain('413 caused: the response would exceed')
  expect(await fixture.text(`${query}=16`)).toContain('"totalCount":17')
})

test('the history has the content from before each change', async () => {
  await publish('a', 'first')
  await publish('a', 'second')
  await fixture.request(`DELETE ${V1}/configs?dataId=a&group=G`)
  const { items } = await page(`${V1}/history?search=accurate&dataId=a&group=G`)
  expect(items.map(({ opType }) => opType.trim())).toEqual(['D', 'U', 'I'])
  const contents = items.map(async ({ id }) => {
    const v1 = await fixture.json(`GET ${V1}/history?nid=${id}&dataId=a&group=G`)
    const v3 = await fixture.json(`GET ${V3}/history?nid=${id}&dataId=a&groupName=G`)
    expect((v3['data'] as Item).content).toBe(v1['content'])
    return v1['content']
  })
  expect(await Promise.all(contents)).toEqual(['second', 'first', 'first'])
  const pairs = items.map(async ({ id }) => {
    const pair = await fixture.json(`GET ${V1}/history/detail?nid=${id}&dataId=a&group=G`)
    const v2 = `GET /nacos/v2/cs/history/detail?nid=${id}&dataId=a&group=G`
    expect((await fixture.json(v2))['data']).toEqual(pair)
    return [pair['opType'], pair['originalContent'], pair['updatedContent']]
  })
  expect(await Promise.all(pairs)).toEqual([
    ['D', 'second', ''],
    ['U', 'first', 'second'],
    ['I', '', 'first'],
  ])
  // Another config has no such entry.
  expect(await fixture.text(`GET ${V1}/history?nid=${items[0]?.id}&dataId=b&group=G`)).toBe('')
})

test('the latest entry of a config is found by the id of the config', async () => {
  await publish('a', 'first')
  await publish('a', 'second')
  const { id } = await fixture.json(`GET ${V1}/configs?dataId=a&group=G&show=all`)
  const latest = await fixture.json(`GET ${V1}/history/previous?id=${String(id)}&dataId=a&group=G`)
  expect(latest).toMatchObject({ content: 'first', opType: 'U         ' })
})

test('a search matches contents, up to a size limit', async () => {
  await publish('one', 'db.url=first\ndb.user=me')
  await publish('two', 'db.url=second')
  expect(await found(`${V3}/config/list?configDetail=*url*user*`)).toEqual(['one'])
  expect(await found(`${V3}/config/list?configDetail=db.url=second`)).toEqual(['two'])
  expect(await found(`${V3}/config/list?configDetail=db`)).toEqual([])
  expect(await found(`${V3}/config/list?dataId=t*&configDetail=*db*`)).toEqual(['two'])
  const v2 = '/nacos/v2/cs/config/searchDetail?dataId=&group='
  expect(await found(`${v2}&config_detail=*first*`)).toEqual(['one'])
  await publish('long', 'x'.repeat(2 ** 20 - 100))
  const refused = await fixture.request(`GET ${V3}/config/list?configDetail=*db*`)
  expect(refused).toMatchObject({ status: 413, text: expect.stringMatching('config.searched_by') })
  expect(await found(`${V3}/config/list?dataId=o*&configDetail=*db*`)).toEqual(['one'])
})

test('listeners are listed by config and by address', async () => {
  const waiting = fixture.request(
    `POST ${V1}/configs/listener`,
    'Listening-Configs=a%02G%02%01b%02G%02%02dev%01',
    { 'long-pulling-timeout': '10000' },
  )
  await expect.poll(() => fixture.member.configs.count().waiting).toBe(1)
  const held = async (query: string): Promise<unknown> => {
    return (await fixture.json(`GET ${V3}/listener?ip=127.0.0.1${query}`))['data']
  }
  expect(await held('')).toEqual({ queryType: 'ip', listenersStatus: { 'a+G': '' } })
  expect(await held('&namespaceId=dev')).toMatchObject({ listenersStatus: { 'b+G+dev': '' } })
  expect(await held('&all=true')).toMatchObject({ listenersStatus: { 'a+G': '', 'b+G+dev': '' } })
  expect(await fixture.json(`GET ${V3}/config/listener?dataId=a&groupName=G`)).toMatchObject({
    data: { queryType: 'config', listenersStatus: { '127.0.0.1': '' } },
  })
  fixture.clock.pass(10_100)
  await waiting
})

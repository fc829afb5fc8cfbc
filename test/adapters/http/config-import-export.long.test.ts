import { once } from 'node:events'
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { PassThrough, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import type { FastifyReply } from 'fastify'
import { packConfigs } from '../../../src/adapters/config-archive/pack.ts'
import { unpackConfigs } from '../../../src/adapters/config-archive/unpack.ts'
import { sendReply } from '../../../src/adapters/http/messages/send.ts'
import {
  parseConfigGroup,
  parseDataId,
  versionId,
  type VersionId,
} from '../../../src/core/config/ids.ts'
import { ALL_CONFIGS } from '../../../src/core/config/search.ts'
import { PUBLIC_NAMESPACE } from '../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../src/engine/auth/authorizer.ts'
import { md5 } from '../../../src/kernel/hash.ts'
import { HttpFixture } from './fixture.ts'
import { runCount } from '../../support/long.ts'

const V1 = '/nacos/v1/cs/configs'
const V3 = '/nacos/v3/admin/cs/config'

interface Published {
  readonly dataId: string
  readonly content: string
  readonly type: string
  readonly appName: string
  readonly desc: string
}

async function publish(
  fixture: HttpFixture,
  config: Partial<Published>,
  tenant = '',
): Promise<void> {
  const form = new URLSearchParams({ group: 'G', tenant, content: 'x', ...config })
  expect(await fixture.text(`POST ${V1}`, form.toString())).toBe('true')
}

async function exported(fixture: HttpFixture, query: string): Promise<Buffer> {
  const { rawPayload, headers } = await fixture.server.inject({ method: 'GET', url: query })
  expect(headers['content-disposition']).toMatch(
    /^attachment;filename=nacos_config_export_\d{14}\.zip$/,
  )
  return rawPayload
}

async function imported(
  fixture: HttpFixture,
  path: string,
  zip: Buffer,
  policy = '',
): Promise<unknown> {
  const form = new FormData()
  form.set('policy', policy)
  form.set('file', new File([new Uint8Array(zip)], 'x.zip'))
  const request = new Response(form)
  const type = request.headers.get('content-type') ?? ''
  const payload = Buffer.from(await request.arrayBuffer())
  const headers = { 'content-type': type }
  const { payload: said } = await fixture.server.inject({
    method: 'POST',
    url: path,
    headers,
    payload,
  })
  return JSON.parse(said)
}

async function contentsOf(fixture: HttpFixture, tenant = ''): Promise<Record<string, unknown>> {
  const query = `search=accurate&dataId=&group=&tenant=${tenant}&pageNo=1&pageSize=100`
  const { pageItems } = await fixture.json(`GET ${V1}?${query}`)
  const items = pageItems as readonly Published[]
  return Object.fromEntries(items.map(({ dataId, content }) => [dataId, content]))
}

/** Returns the config fields that an archive preserves. */
async function stateOf(fixture: HttpFixture): Promise<readonly unknown[]> {
  const names = Object.keys(await contentsOf(fixture))
  const shown = names.map(async (dataId) => {
    const all = await fixture.json(`GET ${V1}?dataId=${dataId}&group=G&show=all`)
    const { content, md5, type, appName, desc } = all
    return { dataId, content, md5, type, appName, desc }
  })
  return Promise.all(shown)
}

const text = fc.string({ unit: 'grapheme', maxLength: 20 }).map((text) => text.trim())
const config: fc.Arbitrary<Published> = fc.record({
  dataId: fc.stringMatching(/^[a-z][\w.-]{1,10}$/),
  content: fc.string({ unit: 'grapheme', minLength: 1 }).filter((content) => content.trim() !== ''),
  type: fc.constantFrom('text', 'json', 'yaml', 'toml'),
  appName: text,
  desc: text,
})

test('configs exported from one server import identically on another', async () => {
  const configs = fc.uniqueArray(config, {
    selector: ({ dataId }) => dataId,
    minLength: 1,
    maxLength: 8,
  })
  const flag = fc.constantFrom(`${V1}?exportV2=true&tenant=`, `${V3}/export?namespaceId=public`)
  await fc.assert(
    fc.property(configs, flag, async (configs, query) => {
      await using source = new HttpFixture()
      await using target = new HttpFixture()
      for (const config of configs) await publish(source, config)
      const result = await imported(
        target,
        `${V1}?import=true&namespace=`,
        await exported(source, query),
      )
      expect(result).toMatchObject({ code: 200, data: { succCount: configs.length, skipCount: 0 } })
      expect(await stateOf(target)).toEqual(await stateOf(source))
    }),
    { numRuns: runCount(15, 4) },
  )
})

test.each([`${V1}?export=true&tenant=`, `${V1}?exportV2=true&tenant=`, `${V3}/export?dataId=`])(
  'a config with an odd name is exported and imported with all others: %s',
  async (query) => {
    await using source = new HttpFixture()
    await using target = new HttpFixture()
    for (const dataId of ['.', '..', 'a:b', 'plain']) await publish(source, { dataId })
    await source.request(`POST ${V1}`, 'dataId=x&group=a:b&content=x')
    await source.request(`POST ${V1}`, 'dataId=y&group=..&content=x')
    const zip = await exported(source, query)
    expect(await imported(target, `${V3}/import?namespaceId=`, zip)).toMatchObject({
      data: { succCount: 6, skipCount: 0 },
    })
    expect(await contentsOf(target)).toEqual(await contentsOf(source))
  },
)

test('an export that takes 30 s is aborted in favour of the next one', async () => {
  const slow = new PassThrough()
  const bodies = [slow, Readable.from(['second'])]
  const pack = (): Readable => bodies.shift() ?? Readable.from([])
  await using fixture = new HttpFixture({ archives: { pack, unpack: unpackConfigs } })
  const request = `GET ${V3}/export?namespaceId=`
  const first = fixture.request(request)
  await once(slow, 'resume')
  fixture.clock.pass(29_000)
  expect((await fixture.request(request)).status).toBe(503)
  fixture.clock.pass(1_000)
  expect(await fixture.text(request)).toBe('second')
  expect((await first).status).toBe(503)
})

test('an existing config aborts an import, is skipped or is overwritten, by policy', async () => {
  await using fixture = new HttpFixture()
  for (const dataId of ['a', 'b', 'c']) await publish(fixture, { dataId, content: 'old' })
  const zip = await exported(fixture, `${V3}/export?dataId=&groupName=`)
  await fixture.request(`DELETE ${V1}?dataId=a&group=G`)
  await publish(fixture, { dataId: 'b', content: 'new' })
  const path = `${V3}/import?namespaceId=`
  expect(await imported(fixture, path, zip)).toMatchObject({
    data: {
      succCount: 1,
      skipCount: 1,
      failData: [{ dataId: 'b', group: 'G' }],
      skipData: [{ dataId: 'c', group: 'G' }],
    },
  })
  expect(await imported(fixture, path, zip, 'SKIP')).toMatchObject({
    data: { succCount: 0, skipCount: 3 },
  })
  expect(await contentsOf(fixture)).toEqual({ a: 'old', b: 'new', c: 'old' })
  expect(await imported(fixture, path, zip, 'OVERWRITE')).toMatchObject({ data: { succCount: 3 } })
  expect(await contentsOf(fixture)).toEqual({ a: 'old', b: 'old', c: 'old' })
})

test('a type unknown to Nacos is imported as text, as when publishing', async () => {
  await using fixture = new HttpFixture()
  const strange = { group: parseConfigGroup('G'), dataId: parseDataId('a'), type: 'a\nb' }
  const zip = await buffer(packConfigs([{ ...strange, content: '1', app: '', description: '' }]))
  expect(await imported(fixture, `${V3}/import?namespaceId=`, zip)).toMatchObject({
    data: { succCount: 1 },
  })
  const { status, headers } = await fixture.request(`GET ${V1}?dataId=a&group=G`)
  expect([status, headers['config-type']]).toEqual([200, 'text'])
})

test('a clone of an encrypted config can be decrypted', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(
    'POST /nacos/v1/console/namespaces',
    'customNamespaceId=dev&namespaceName=dev',
  )
  await fixture.request(`POST ${V1}`, 'dataId=a&group=G&content=x&encryptedDataKey=KEY')
  const { id: cfgId } = await fixture.json(`GET ${V1}?dataId=a&group=G&show=all`)
  await fixture.request(`POST ${V1}?clone=true&tenant=dev`, JSON.stringify([{ cfgId }]))
  const { headers } = await fixture.request(`GET ${V1}?dataId=a&group=G&tenant=dev`)
  expect(headers['encrypted-data-key']).toBe('KEY')
})

test('a clone keeps the schema, and v3 shows it with the description and tags', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${V1}`, 'dataId=a&group=G&content=x&desc=d&config_tags=t&schema=s')
  const { id: cfgId } = await fixture.json(`GET ${V1}?dataId=a&group=G&show=all`)
  await fixture.request(`POST ${V1}?clone=true`, JSON.stringify([{ cfgId, dataId: 'b' }]))
  const listed = { desc: 'd', configTags: 't' }
  expect(await fixture.json(`GET ${V3}?dataId=b&groupName=G`)).toMatchObject({
    data: { ...listed, schema: 's' },
  })
  expect(await fixture.json(`GET ${V3}/list?pageNo=1&pageSize=9`)).toMatchObject({
    data: { pageItems: [listed, listed] },
  })
})

test.each([
  ['&namespaceId=dev', [200, 404]],
  ['&namespaceId=public', [404, 200]],
  ['&namespaceId=', [404, 404]],
  ['', [404, 404]],
])('a batch deletion with "%s" leaves public and dev at %j', async (scope, statuses) => {
  await using fixture = new HttpFixture()
  const reads = ['', 'dev'].map((tenant) => `GET ${V1}?dataId=a&group=G&tenant=${tenant}`)
  for (const tenant of ['', 'dev']) await publish(fixture, { dataId: 'a' }, tenant)
  const configs = await Promise.all(reads.map((read) => fixture.json(`${read}&show=all`)))
  const ids = configs.map(({ id }) => String(id)).join()
  await fixture.request(`DELETE ${V3}/batch?ids=${ids}${scope}`)
  const responses = await Promise.all(reads.map((read) => fixture.request(read)))
  expect(responses.map(({ status }) => status)).toEqual(statuses)
})

test('v3 cloning has its own field names, and omitted names are kept', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(
    'POST /nacos/v1/console/namespaces',
    'customNamespaceId=dev&namespaceName=dev',
  )
  await publish(fixture, { dataId: 'a', content: 'text' })
  const { id: configId } = await fixture.json(`GET ${V1}?dataId=a&group=G&show=all`)
  const list = [
    { configId, dataId: 'ignored' },
    { configId, targetDataId: 'copy' },
  ]
  const clone = 'POST /nacos/v3/admin/cs/config/clone?namespaceId=dev'
  expect(await fixture.json(clone, JSON.stringify(list))).toMatchObject({ data: { succCount: 2 } })
  expect(await contentsOf(fixture, 'dev')).toEqual({ a: 'text', copy: 'text' })
})

test('clones go into another namespace under the requested name', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(
    'POST /nacos/v1/console/namespaces',
    'customNamespaceId=dev&namespaceName=dev',
  )
  await publish(fixture, { dataId: 'a', content: 'text' })
  const { id } = await fixture.json(`GET ${V1}?dataId=a&group=G&show=all`)
  const list = JSON.stringify([{ cfgId: id, dataId: 'copy', group: 'G' }])
  const clone = `POST ${V1}?clone=true&policy=SKIP&tenant`
  expect(await fixture.json(`${clone}=dev`, list)).toMatchObject({
    code: 200,
    data: { succCount: 1 },
  })
  expect(await fixture.json(`${clone}=dev`, list)).toMatchObject({
    data: { succCount: 0, skipCount: 1 },
  })
  expect(await contentsOf(fixture, 'dev')).toEqual({ copy: 'text' })
  expect(await fixture.json(`${clone}=nowhere`, list)).toMatchObject({ code: 100001 })
  expect(await fixture.json(`${clone}=dev`, '[]')).toMatchObject({ code: 100006 })
  expect(await fixture.text(`${clone}=dev`, '{}')).toMatch(/^400/)
  expect(await fixture.text(`${clone}=dev`, `[${'1,'.repeat(9_000)}1]`)).toMatch(/^413/)
})

test('a clone fails if none of its ids exists', async () => {
  await using fixture = new HttpFixture()
  const known = { cfgId: await publishWithId(fixture, 'a', ''), dataId: 'copy' }
  const unknown = { cfgId: 7, dataId: 'other' }
  for (const clone of [`POST ${V1}?clone=true`, `POST ${V3}/clone`]) {
    const response = await fixture.json(clone, JSON.stringify([unknown]))
    const message = 'none of the selected configs exists'
    expect(response).toMatchObject({ code: 100005, message, data: { succCount: 0 } })
  }
  const partial = await fixture.json(`POST ${V1}?clone=true`, JSON.stringify([unknown, known]))
  expect(partial).toMatchObject({ code: 200, data: { succCount: 1 } })
})

async function publishWithId(
  fixture: HttpFixture,
  dataId: string,
  tenant: string,
): Promise<string> {
  await publish(fixture, { dataId }, tenant)
  const config = await fixture.json(`GET ${V1}?dataId=${dataId}&group=G&tenant=${tenant}&show=all`)
  return String(config['id'])
}

test.each([`${V1}?delType=ids&ids=`, `${V3}/batch?ids=`])(
  'configs are deleted by id in every namespace: %s',
  async (path) => {
    await using fixture = new HttpFixture()
    await publish(fixture, { dataId: 'b' })
    const ids = [
      await publishWithId(fixture, 'a', ''),
      await publishWithId(fixture, 'c', 'dev'),
      '1',
    ]
    expect(await fixture.json(`DELETE ${path}${ids.join()}`)).toMatchObject({ data: true })
    expect(await contentsOf(fixture)).toEqual({ b: 'x' })
    expect(await contentsOf(fixture, 'dev')).toEqual({})
  },
)

test('a deletion by ids needs write permission for each config, not for public', async () => {
  await using fixture = new HttpFixture()
  const dev = await publishWithId(fixture, 'a', 'dev')
  const prod = await publishWithId(fixture, 'b', 'prod')
  const login = 'username=anna&password=long-enough'
  await fixture.request('POST /cairn/v1/users', `${login}&role=writer@dev,reader@prod`)
  await fixture.request('POST /cairn/v1/access/close')
  const read = async (query: string): Promise<number> =>
    (await fixture.request(`GET ${V1}?group=G&${query}&${login}`)).status

  expect((await fixture.request(`DELETE ${V3}/batch?ids=${dev}`)).status).toBe(403)
  expect((await fixture.request(`DELETE ${V3}/batch?ids=${dev},${prod}&${login}`)).status).toBe(403)
  expect(await read('dataId=a&tenant=dev')).toBe(200)
  expect((await fixture.request(`DELETE ${V3}/batch?ids=${dev}&${login}`)).status).toBe(200)
  expect([await read('dataId=a&tenant=dev'), await read('dataId=b&tenant=prod')]).toEqual([
    404, 200,
  ])
})

test('an export refuses an id of another namespace instead of omitting it', async () => {
  await using fixture = new HttpFixture()
  const id = await publishWithId(fixture, 'a', 'dev')
  expect(await fixture.text(`GET ${V3}/export?ids=${id}`)).toMatch(/^400.*in the namespace dev/)
  const archive = await exported(fixture, `${V3}/export?ids=${id}&namespaceId=dev`)
  expect((await unpackConfigs(archive)).configs).toMatchObject([{ dataId: 'a' }])
})

test('an export reads each content when its turn comes', async () => {
  await using fixture = new HttpFixture()
  for (const dataId of ['a', 'b']) await publish(fixture, { dataId, content: 'old' })
  const grant = internalGrant({ action: 'see_configs', namespace: PUBLIC_NAMESPACE })
  const configs = await fixture.member.copies.exportConfigs(grant, ALL_CONFIGS)
  await fixture.request(`DELETE ${V1}?dataId=a&group=G`)
  await publish(fixture, { dataId: 'b', content: 'new' })
  expect(await Array.fromAsync(configs)).toMatchObject([{ dataId: 'b', content: 'new' }])
})

test('concurrent clones run one after the other', async () => {
  await using fixture = new HttpFixture()
  const id = versionId(Number(await publishWithId(fixture, 'a', '')))
  const second = versionId(Number(await publishWithId(fixture, 'b', '')))
  await publish(fixture, { dataId: 'a', content: 'from a' })
  const grant = internalGrant({ action: 'copy_configs', namespace: PUBLIC_NAMESPACE })
  const clone = (source: VersionId, name: string): Promise<unknown> => {
    const copy = { id: source, group: undefined, dataId: parseDataId(name) }
    return fixture.member.copies.clone(grant, [copy], 'overwrite', '')
  }
  await Promise.all([clone(id, 'b'), clone(second, 'c')])
  expect(await contentsOf(fixture)).toEqual({ a: 'from a', b: 'from a', c: 'from a' })
})

test('a streamed body is released if its client has already disconnected', () => {
  const response = new ServerResponse(new IncomingMessage(new Socket())).destroy()
  const body = new PassThrough()
  sendReply({ raw: response } as FastifyReply, {
    status: 200,
    type: 'application/octet-stream',
    body,
  })
  expect(body.destroyed).toBe(true)
})

test('an invalid archive is rejected and does not block the next import', async () => {
  await using fixture = new HttpFixture()
  const path = `${V3}/import`
  expect(await imported(fixture, path, Buffer.from('hello'))).toMatchObject({ code: 20002 })
  expect(await imported(fixture, path, Buffer.alloc(0))).toMatchObject({ code: 100005 })
  expect(await fixture.text(`POST ${path}`, 'file=x')).toMatch(/^400/)
  const type = { 'content-type': 'multipart/form-data; boundary=x' }
  const part = '--x\r\nContent-Disposition: form-data; name="a"\r\n\r\n\r\n'
  const many = Array.from({ length: 17 }, (_, n) => part.replace('"a"', `"${n}"`)).join('')
  const repeated = `${part.repeat(17)}--x--`
  for (const body of ['--y', '--x', part, '--x\r\n\r\n\r\n--x--', `${many}--x--`, repeated]) {
    expect((await fixture.request(`POST ${path}`, body, type)).status).toBe(400)
  }
  expect((await fixture.request(`POST ${path}`, `${part}--x--`, type)).text).toContain('100005')
})

test('unpacking an archive lists its configs without publishing them', async () => {
  await using fixture = new HttpFixture()
  await publish(fixture, { dataId: 'a.yaml', content: 'a: ü', type: 'yaml', appName: 'shop' })
  const ids = JSON.parse(await fixture.text('GET /cairn/v1/configs')).configs[0].id
  const { rawPayload } = await fixture.server.inject({
    method: 'POST',
    url: '/cairn/v1/configs/export',
    headers: { 'content-type': 'application/x-www-form-urlencoded' },
    payload: `ids=${ids}`,
  })
  await fixture.request(`DELETE ${V1}?dataId=a.yaml&group=G`)
  expect(await imported(fixture, '/cairn/v1/configs/unpack', rawPayload)).toEqual({
    configs: [
      {
        group: 'G',
        name: 'a.yaml',
        type: 'yaml',
        md5: md5('a: ü'),
        bytes: 5,
        content: 'a: ü',
        about: { app: 'shop', labels: [], description: '', use: '', effect: '', schema: '' },
      },
    ],
    others: [],
  })
  expect(await contentsOf(fixture)).toEqual({})
  const empty = await imported(fixture, '/cairn/v1/configs/unpack', Buffer.alloc(0))
  expect(empty).toEqual({
    code: 'invalid_argument',
    message: 'the request has no file: upload the archive as a multipart form',
  })
})

test('an import writes nothing if it would replace an encrypted config with plain text', async () => {
  await using source = new HttpFixture()
  await using fixture = new HttpFixture()
  await publish(source, { dataId: 'a' })
  await publish(source, { dataId: 'cipher-x', content: 'plain' })
  await fixture.text(`POST ${V1}`, 'group=G&dataId=cipher-x&content=CIPHER&encryptedDataKey=KEY')
  const importFrom = async (from: HttpFixture): Promise<string> => {
    const zip = await exported(from, `${V1}?export=true`)
    return JSON.stringify(await imported(fixture, `${V3}/import`, zip, 'OVERWRITE'))
  }
  expect(await importFrom(source)).toContain('G/cipher-x: the config is encrypted')
  expect((await fixture.request(`GET ${V1}?group=G&dataId=a`)).status).toBe(404)
  expect(await importFrom(fixture)).toContain('"succCount":1')
  expect(await fixture.text(`GET ${V1}?group=G&dataId=cipher-x&show=all`)).toContain('"KEY"')
})

test('an archive without metadata leaves the application and the description', async () => {
  await using fixture = new HttpFixture()
  await publish(fixture, { dataId: 'a', content: 'archived' })
  const whole = await exported(fixture, `${V1}?exportV2=true`)
  const zip = Buffer.from(whole.toString('latin1').replaceAll('.meta', 'other'), 'latin1')
  await publish(fixture, { dataId: 'a', appName: 'shop', desc: 'prices' })
  await imported(fixture, `${V1}?import=true`, zip, 'OVERWRITE')
  expect(await fixture.json(`GET ${V1}?show=all&dataId=a&group=G`)).toMatchObject({
    content: 'archived',
    appName: 'shop',
    desc: 'prices',
  })
})

import { expect, test } from 'vitest'
import { HttpFixture } from '../fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const WHO = 'serviceName=x&ip=1.1.1.1&port=80'

test.each([
  ['application/x-www-form-urlencoded'],
  ['application/x-www-form-urlencoded; charset=utf8'],
  ['application/x-www-form-urlencoded;charset=GBK'],
  ['application/json'],
  ['text/plain'],
  ['multipart/form-data'],
  ['nonsense'],
  [';;;'],
  [''],
])('a form is read regardless of its Content-Type: %s', async (type) => {
  await using fixture = new HttpFixture()
  for (const method of ['POST', 'PUT', 'DELETE', 'PATCH']) {
    const { status, text } = await fixture.request(`${method} ${INSTANCE}`, WHO, {
      'content-type': type,
    })
    expect([method, status, text]).toEqual(
      method === 'PATCH' ? ['PATCH', 404, 'no matched ip found!'] : [method, 200, 'ok'],
    )
  }
})

test('a form may be multipart, as curl -F and Postman send it', async () => {
  await using fixture = new HttpFixture()
  const form = new FormData()
  for (const pair of WHO.split('&')) form.append(...(pair.split('=') as [string, string]))
  form.append('metadata', 'owner=中 & "文" %41+')
  form.append('weight', new Blob(['7']), 'a-file')
  const sent = new Request('http://x', { method: 'POST', body: form })
  const headers = { 'content-type': sent.headers.get('content-type') ?? '' }
  expect((await fixture.request(`POST ${INSTANCE}`, await sent.text(), headers)).text).toBe('ok')
  const { text } = await fixture.request(`GET ${INSTANCE}?${WHO}`)
  expect(JSON.parse(text)).toMatchObject({ weight: 1, metadata: { owner: '中 & "文" %41+' } })
})

test.each(['POST', 'PUT', 'DELETE'])('%s with all in the query needs no body', async (method) => {
  await using fixture = new HttpFixture()
  for (const headers of [{}, { 'content-length': '0' }, { 'content-type': 'text/plain' }]) {
    expect((await fixture.request(`${method} ${INSTANCE}?${WHO}`, undefined, headers)).text).toBe(
      'ok',
    )
  }
})

test('the query wins over the form', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?port=81`, WHO)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:81/DEFAULT+')
})

test('Go 1.x sends a heartbeat without URL encoding', async () => {
  await using fixture = new HttpFixture()
  const beat =
    '{"serviceName":"g@@x","ip":"1.1.1.1","port":80,"cluster":"DEFAULT","weight":1,' +
    '"metadata":{"a":"100%","b":"c+d"},"scheduled":false}'
  const form = `beat=${beat}&namespaceId=public&serviceName=g@@x`
  expect(await fixture.text(`PUT ${INSTANCE}/beat`, form)).toMatch(/"code":10200/)
  expect(await fixture.json(`GET ${INSTANCE}?serviceName=g@@x&ip=1.1.1.1&port=80`)).toMatchObject({
    metadata: { a: '100%', b: 'c d' },
  })
})

test('a form may hold raw UTF-8', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}`, `${WHO}&metadata={"名":"é"}`)
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toMatchObject({ metadata: { 名: 'é' } })
})

test('Java sends everything in the query, including unused parameters', async () => {
  await using fixture = new HttpFixture()
  const query = new URLSearchParams({
    app: 'unknown',
    serviceName: 'DEFAULT_GROUP@@x',
    groupName: 'DEFAULT_GROUP',
    namespaceId: 'public',
    clusterName: 'DEFAULT',
    ip: '1.1.1.1',
    port: '80',
    weight: '1.0',
    enable: 'true',
    healthy: 'true',
    ephemeral: 'true',
    metadata: '{"preserved.register.source":"SPRING_CLOUD"}',
    accessToken: 'AUTH_DISABLED',
  })
  expect(await fixture.text(`POST ${INSTANCE}?${query.toString()}`)).toBe('ok')
  expect(
    await fixture.hosts('serviceName=x&udpPort=54321&clientIP=1.1.1.1&healthyOnly=false'),
  ).toBe('1.1.1.1:80/DEFAULT+')
})

test('Node sends grouped names, credentials and full beats in the query', async () => {
  await using fixture = new HttpFixture()
  const name = 'serviceName=DEFAULT_GROUP%40%40x&groupName=DEFAULT_GROUP&namespaceId=public'
  const login = 'username=nacos&password=nacos'
  await fixture.request(
    `POST ${INSTANCE}?${name}&${login}&ip=1.1.1.1&port=80&enable=true&clusterName=`,
  )
  const beat = encodeURIComponent(
    '{"serviceName":"DEFAULT_GROUP@@x","ip":"1.1.1.1","port":80,"weight":1,"ephemeral":true,' +
      '"cluster":"DEFAULT","metadata":{}}',
  )
  expect(await fixture.text(`PUT ${INSTANCE}/beat?${name}&${login}&beat=${beat}`)).toMatch(/10200/)
  const list = await fixture.json(`GET ${INSTANCE}/list?${name}&clusters=DEFAULT&udpPort=&env=`)
  expect(list).toMatchObject({ name: 'DEFAULT_GROUP@@x', clusters: 'DEFAULT' })
})

test('Python sends True, None and 1.0', async () => {
  await using fixture = new HttpFixture()
  const flags = 'enable=True&healthy=True&weight=1.0&clusterName=None&ephemeral=True'
  expect(await fixture.text(`POST ${INSTANCE}?${WHO}&${flags}&metadata=`)).toBe('ok')
  await fixture.request(`PUT ${INSTANCE}/beat?serviceName=x&beat={"ip":"1.1.1.1","port":"80"}`)
  expect(await fixture.hosts('serviceName=x&healthyOnly=False')).toBe('1.1.1.1:80/None+')
})

test('prototype keys are treated as ordinary metadata', async () => {
  await using fixture = new HttpFixture()
  const metadata = '{"__proto__":"x","constructor":"y"}'
  await fixture.request(`POST ${INSTANCE}?__proto__=1`, `${WHO}&metadata=${metadata}&constructor=2`)
  const text = await fixture.text(`GET ${INSTANCE}?${WHO}`)
  expect(text).toContain(`"metadata":${metadata}`)
  const { proto } = Object.prototype as { proto?: unknown }
  expect(proto).toBeUndefined()
})

test('8 KiB of metadata fit into a query, even percent-encoded', async () => {
  await using fixture = new HttpFixture()
  const value = encodeURIComponent(JSON.stringify({ a: '"'.repeat(8_191) }))
  expect(value.length).toBeGreaterThan(16_384)
  expect(await fixture.text(`POST ${INSTANCE}?${WHO}&metadata=${value}`)).toBe('ok')
  const more = encodeURIComponent(JSON.stringify({ a: 'x'.repeat(8_192) }))
  expect(await fixture.text(`POST ${INSTANCE}`, `${WHO}&metadata=${more}`)).toBe(
    "400 Param 'metadata' is illegal, the param length should not exceed 8192 (naming.metadata_bytes_max).\n",
  )
})

test('an error message is truncated to a thousand characters', async () => {
  await using fixture = new HttpFixture()
  const { status, text } = await fixture.request(
    `POST ${INSTANCE}`,
    `serviceName=x&ip=a&port=1&metadata=${'z'.repeat(8_000)}`,
  )
  expect(status).toBe(400)
  expect(text).toHaveLength(1_000)
})

const CONFIGS = '/nacos/v1/cs/configs'
const CONFIG = 'dataId=a&group=G'
const FORM = 'application/x-www-form-urlencoded'
const bytesOf = (content: string): Buffer => Buffer.from(`${CONFIG}&content=${content}`, 'latin1')
const utf16 = (mark: string): Buffer => Buffer.from(`${mark}${CONFIG}&content=中`, 'utf16le')
const multipart = (head: string): Buffer => {
  const part = `--b\r\nContent-Disposition: form-data; name="content"${head}\r\n\r\n\xD6\xD0`
  return Buffer.from(`${part}\r\n--b--\r\n`, 'latin1')
}
const MULTIPART = { 'content-type': 'multipart/form-data; boundary=b' }

test.each<[string, Buffer, Record<string, string>, string | undefined]>([
  ['raw GBK', bytesOf('\xD6\xD0'), { 'content-type': `${FORM};charset=GBK` }, '中'],
  ['escaped Big5', bytesOf('%A4%A4'), { 'content-type': `${FORM};charset="Big5"` }, '中'],
  ['Big5 from Java', bytesOf('%A4%A4'), { 'accept-charset': 'Big5' }, '中'],
  ['Latin-1', bytesOf('\xFC%FC'), { 'content-type': `${FORM};charset=ISO-8859-1` }, 'üü'],
  ['mislabelled UTF-8', bytesOf('%C3%BC'), { 'content-type': `${FORM};charset=latin1` }, 'ü'],
  ['UTF-16 with a mark', utf16('\uFEFF'), {}, '中'],
  ['declared UTF-16', utf16('').swap16(), { 'content-type': `${FORM};charset=utf-16` }, '中'],
  ['a real U+FFFD', bytesOf('%EF%BF%BD'), {}, '\uFFFD'],
  ['a declared part', multipart('\r\nContent-Type: text/plain;charset=gbk'), MULTIPART, '中'],
  ['an undeclared part', multipart(''), MULTIPART, undefined],
  ['undeclared raw GBK', bytesOf('\xD6\xD0'), {}, undefined],
  ['undeclared escaped GBK', bytesOf('%D6%D0'), { 'content-type': FORM }, undefined],
])('a body in %s is stored as written or rejected', async (_what, payload, headers, content) => {
  await using fixture = new HttpFixture()
  const url = `${CONFIGS}?${CONFIG}`
  const response = await fixture.server.inject({ method: 'POST', url, headers, payload })
  const stored = await fixture.request(`GET ${url}`)
  expect([response.statusCode, stored.status === 200 ? stored.text : undefined]).toEqual([
    content === undefined ? 400 : 200,
    content,
  ])
})

test('a heartbeat is accepted although its text is not UTF-8', async () => {
  await using fixture = new HttpFixture()
  const form = 'serviceName=x&beat={"ip":"1.1.1.1","port":80,"metadata":{"a":"5%ab"}}'
  expect(await fixture.text(`PUT ${INSTANCE}/beat`, form)).toMatch(/"code":10200/)
})

test.each([
  ['nodejs-diamond-client/2.6.1', 'Z%C3%BCrich', 'Zürich'],
  ['nodejs-diamond-client/2.6.1', '%B6%A9%B5%A5', '订单'],
  ['1.4.8', '%C3%BC', '眉'],
])('a form that %s labels as GBK: %s is %s', async (version, escaped, text) => {
  await using fixture = new HttpFixture()
  const type = 'application/x-www-form-urlencoded; charset=GBK'
  const config = '/nacos/v1/cs/configs?dataId=a&group=G'
  const headers = { 'content-type': type, 'client-version': version }
  await fixture.request(`POST ${config}`, `content=${escaped}`, headers)
  expect(await fixture.text(`GET ${config}`)).toBe(text)
})

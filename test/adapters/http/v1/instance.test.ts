import { expect, test } from 'vitest'
import { connectionId } from '../../../../src/core/registry/ids.ts'
import { instance, ref } from '../../../core/registry/build.ts'
import { toWrite } from '../../../engine/grants.ts'
import { HttpFixture } from '../fixture.ts'

const INSTANCE = '/nacos/v1/ns/instance'
const BEAT = `${INSTANCE}/beat`
const WHO = 'serviceName=x&ip=1.1.1.1&port=80'
const JAVA = { 'user-agent': 'Nacos-Java-Client:v1.4.8' }
const KNOWN = '{"clientBeatInterval":5000,"code":10200,"lightBeatEnabled":true}'
const UNKNOWN = '{"clientBeatInterval":5000,"code":20404,"lightBeatEnabled":true}'

test('a registered instance is listed', async () => {
  await using fixture = new HttpFixture()
  const answer = await fixture.request(`POST ${INSTANCE}?${WHO}&metadata=a=b`)
  expect(answer).toMatchObject({ status: 200, text: 'ok' })
  expect(answer.headers).toMatchObject({
    'content-type': 'text/plain;charset=UTF-8',
    'content-security-policy': "script-src 'self'",
    'content-length': '2',
  })
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+')
  const list = await fixture.json(`GET ${INSTANCE}/list?serviceName=DEFAULT_GROUP@@x&clusters=`)
  expect(list).toMatchObject({ name: 'DEFAULT_GROUP@@x', clusters: '', cacheMillis: 3_000 })
})

test('an unknown service is listed without hosts, never 404', async () => {
  await using fixture = new HttpFixture()
  const { status, text, headers } = await fixture.request(`GET ${INSTANCE}/list?serviceName=x`)
  expect(status).toBe(200)
  expect(headers['content-type']).toBe('application/json;charset=UTF-8')
  expect(JSON.parse(text)).toMatchObject({ name: 'DEFAULT_GROUP@@x', hosts: [] })
})

test('lastRefTime is wall time, and does not follow a clock that is set back', async () => {
  await using fixture = new HttpFixture()
  const time = async (): Promise<unknown> =>
    (await fixture.json(`GET ${INSTANCE}/list?serviceName=x`))['lastRefTime']
  const first = await time()
  expect(first).toBe(fixture.clock.wall())
  fixture.clock.stepWall(-60_000)
  expect(await time()).toBe(first)
  fixture.clock.pass(70_000)
  expect(await time()).toBe(fixture.clock.wall())
})

test('registering again replaces, with the same instance id', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&weight=5&metadata=a=b`)
  const before = await fixture.json(`GET ${INSTANCE}?${WHO}`)
  expect(before).toEqual({
    service: 'DEFAULT_GROUP@@x',
    ip: '1.1.1.1',
    port: 80,
    clusterName: 'DEFAULT',
    weight: 5,
    healthy: true,
    instanceId: '1.1.1.1#80#DEFAULT#DEFAULT_GROUP@@x',
    metadata: { a: 'b' },
  })
  await fixture.request(`POST ${INSTANCE}?${WHO}`)
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toEqual({
    ...before,
    weight: 1,
    metadata: {},
  })
})

test.each([
  ['POST', '', "400 Param 'serviceName' is required."],
  ['POST', 'serviceName=x', "400 Param 'ip' is required."],
  ['POST', 'serviceName=x&ip=1.1.1.1', "400 Param 'port' is required."],
  ['POST', 'serviceName=x&ip=1.1.1.1&port=x', '400 For input string: "x"'],
  [
    'POST',
    'serviceName=x&ip=1.1.1.300&port=1',
    '400 instance format invalid: Your IP address is spelled incorrectly',
  ],
  [
    'POST',
    `${WHO}&weight=10001`,
    '400 instance format invalid: The weights range from 0.0 to 10000.0',
  ],
  ['POST', `${WHO}&metadata=x`, '400 metadata format incorrect:x'],
  ['PUT', 'serviceName=x', "400 Param 'ip' is required."],
  ['PATCH', WHO, '404 no matched ip found!'],
  ['DELETE', 'serviceName=x', "400 Param 'ip' is required."],
  ['DELETE', WHO, 'ok'],
  ['GET', WHO, '404 no ips found for cluster DEFAULT in service DEFAULT_GROUP@@x'],
  ['GET', 'serviceName=x', "400 Param 'ip' is required."],
])('%s %s is answered with %s', async (method, query, expected) => {
  await using fixture = new HttpFixture()
  expect(await fixture.text(`${method} ${INSTANCE}?${query}`)).toBe(expected)
  expect(fixture.faults).toEqual([])
})

test('GET of one instance reports a miss, and ignores the cluster parameter', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=c`)
  expect(await fixture.text(`GET ${INSTANCE}?${WHO}`)).toBe('404 no matched ip found!')
  expect(await fixture.text(`GET ${INSTANCE}?${WHO}&cluster=c`)).toBe('404 no matched ip found!')
  expect(await fixture.text(`GET ${INSTANCE}?serviceName=x&ip=1.1.1.2&port=80&clusterName=c`)).toBe(
    '404 no matched ip found!',
  )
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}&clusterName=c`)).toMatchObject({ port: 80 })
})

test('PUT finds an instance also when it names the other kind, as Python does', async () => {
  await using fixture = new HttpFixture()
  const db = 'serviceName=db&ip=10.0.0.9&port=5432'
  await fixture.text(`POST ${INSTANCE}?${db}&ephemeral=false&weight=3`)
  expect(await fixture.text(`PUT ${INSTANCE}?${db}&ephemeral=true&enabled=false`)).toBe('ok')
  const { list } = await fixture.json('GET /nacos/v1/ns/catalog/instances?serviceName=db')
  expect(list).toMatchObject([{ ephemeral: false, enabled: false, weight: 3 }])
})

test('PUT by Java or Node rejects an unregistered instance', async () => {
  await using fixture = new HttpFixture()
  for (const agent of ['Nacos-Java-Client:v1.0.0', 'Nacos-Java-Client:v2.5.1']) {
    const put = await fixture.request(`PUT ${INSTANCE}?${WHO}`, undefined, { 'user-agent': agent })
    expect(put).toMatchObject({
      status: 400,
      text: 'service not found, namespace: public, service: DEFAULT_GROUP@@x',
    })
  }
  await fixture.request(`POST ${INSTANCE}?serviceName=x&ip=2.2.2.2&port=80`)
  const put = await fixture.request(`PUT ${INSTANCE}?${WHO}`, undefined, JAVA)
  expect(put.status).toBe(400)
  expect(put.text).toMatch(/^instance not exist: \{"instanceId":"1\.1\.1\.1#80#/)
  expect(
    (await fixture.request(`PUT ${INSTANCE}?serviceName=x&ip=2.2.2.2&port=80`, undefined, JAVA))
      .text,
  ).toBe('ok')
})

test('PUT by other clients registers an unknown instance', async () => {
  await using fixture = new HttpFixture()
  const curl = { 'user-agent': 'curl/8.0' }
  expect((await fixture.request(`PUT ${INSTANCE}?${WHO}&weight=3`, undefined, curl)).text).toBe(
    'ok',
  )
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+')
})

test('PATCH changes the given fields and keeps the rest', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&metadata=a=b&weight=7`)
  expect(await fixture.text(`PATCH ${INSTANCE}?${WHO}&weight=2`)).toBe('ok')
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toMatchObject({
    weight: 2,
    metadata: { a: 'b' },
  })
  await fixture.request(`PATCH ${INSTANCE}`, `${WHO}&metadata=${encodeURIComponent('{"c":"d"}')}`)
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toMatchObject({ metadata: { c: 'd' } })
  await fixture.request(`PATCH ${INSTANCE}?${WHO}&enabled=False`)
  expect(await fixture.hosts('serviceName=x')).toBe('')
})

test('DELETE removes only the instance of the given cluster and kind', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}`)
  await fixture.request(`POST ${INSTANCE}?${WHO}&ephemeral=false`)
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=c`)
  expect(await fixture.text(`DELETE ${INSTANCE}`, WHO)).toBe('ok')
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+ 1.1.1.1:80/c+')
  await fixture.request(`DELETE ${INSTANCE}?${WHO}&ephemeral=False`)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/c+')
  await fixture.request(`DELETE ${INSTANCE}?${WHO}&cluster=other`)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/c+')
})

test('DELETE without a cluster removes an instance that is in exactly one other cluster', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=None`)
  await fixture.request(`DELETE ${INSTANCE}?${WHO}`)
  expect(await fixture.hosts('serviceName=x')).toBe('')
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=a`)
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=b`)
  expect(await fixture.text(`DELETE ${INSTANCE}?${WHO}`)).toBe('ok')
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/a+ 1.1.1.1:80/b+')
})

test('both kinds live in one service, as in Nacos 1.x', async () => {
  await using fixture = new HttpFixture()
  await fixture.request('POST /nacos/v1/ns/service?serviceName=x')
  expect(await fixture.text(`POST ${INSTANCE}?${WHO}`)).toBe('ok')
  expect(
    await fixture.text(`POST ${INSTANCE}?serviceName=x&ip=2.2.2.2&port=1&ephemeral=false`),
  ).toBe('ok')
  fixture.clock.pass(60_000)
  expect(await fixture.hosts('serviceName=x')).toBe('2.2.2.2:1/DEFAULT+')
})

test('a light beat of an unknown instance returns the code to re-register', async () => {
  await using fixture = new HttpFixture()
  expect(await fixture.text(`PUT ${BEAT}?${WHO}`)).toBe(UNKNOWN)
  expect(await fixture.hosts('serviceName=x')).toBe('')
})

test('a full beat of an unknown instance registers it', async () => {
  await using fixture = new HttpFixture()
  const beat = JSON.stringify({
    serviceName: 'x',
    ip: '1.1.1.1',
    port: 80,
    cluster: 'c',
    weight: 2,
    metadata: { 'preserved.heart.beat.interval': 7_000, a: 'b' },
  })
  const form = `serviceName=DEFAULT_GROUP@@x&beat=${encodeURIComponent(beat)}`
  expect(await fixture.json(`PUT ${BEAT}`, form)).toMatchObject({
    clientBeatInterval: 7_000,
    code: 10_200,
  })
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}&clusterName=c`)).toMatchObject({
    weight: 2,
    metadata: { a: 'b', 'preserved.heart.beat.interval': '7000' },
  })
})

test.each([
  ['light', `PUT ${BEAT}?${WHO}`],
  ['light, with blank parameters', `PUT ${BEAT}?${WHO}&beat=&clusterName=&namespaceId=`],
  ['full', `PUT ${BEAT}?serviceName=x&beat=${encodeURIComponent('{"ip":"1.1.1.1","port":80}')}`],
  ['full, by POST', `POST ${BEAT}?serviceName=x&beat={"ip":"1.1.1.1","port":80}`],
  [
    'full, naming another service inside',
    `PUT ${BEAT}?serviceName=x&beat={"serviceName":"y","ip":"1.1.1.1","port":80}`,
  ],
])('a beat (%s) keeps an instance alive and brings it back', async (_kind, beat) => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}`)
  await fixture.request(`POST ${INSTANCE}?serviceName=x&ip=9.9.9.9&port=80&ephemeral=false`)
  for (let i = 0; i < 10; i++) {
    fixture.clock.pass(5_000)
    expect(await fixture.text(beat)).toBe(KNOWN)
  }
  fixture.clock.pass(16_000)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT- 9.9.9.9:80/DEFAULT+')
  expect(await fixture.text(beat)).toBe(KNOWN)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+ 9.9.9.9:80/DEFAULT+')
  fixture.clock.pass(31_000)
  expect(await fixture.hosts('serviceName=x')).toBe('9.9.9.9:80/DEFAULT+')
})

test('a beat without cluster belongs to the only cluster that has the address', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=None`)
  await fixture.request(`PUT ${BEAT}?serviceName=x&beat={"ip":"1.1.1.1","port":80}`)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/None+')
  await fixture.request(`POST ${INSTANCE}?${WHO}&clusterName=b`)
  await fixture.request(`PUT ${BEAT}?serviceName=x&beat={"ip":"1.1.1.1","port":80}`)
  expect(await fixture.hosts('serviceName=x')).toBe(
    '1.1.1.1:80/DEFAULT+ 1.1.1.1:80/None+ 1.1.1.1:80/b+',
  )
})

test('a beat of a persistent instance is harmless', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&ephemeral=false&healthy=false`)
  expect(await fixture.text(`PUT ${BEAT}?${WHO}`)).toBe(KNOWN)
  expect(await fixture.json(`GET ${INSTANCE}?${WHO}`)).toMatchObject({ healthy: false })
})

test('a full beat brings a deregistered instance back', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}`)
  await fixture.request(`DELETE ${INSTANCE}?${WHO}`)
  await fixture.request(`PUT ${BEAT}?serviceName=x&beat={"ip":"1.1.1.1","port":80}`)
  expect(await fixture.hosts('serviceName=x')).toBe('1.1.1.1:80/DEFAULT+')
})

test('a beat response has the interval from the metadata', async () => {
  await using fixture = new HttpFixture()
  await fixture.request(`POST ${INSTANCE}?${WHO}&metadata=preserved.heart.beat.interval=1000`)
  expect(await fixture.json(`PUT ${BEAT}?${WHO}`)).toMatchObject({ clientBeatInterval: 1_000 })
})

test('a client keeps its own interval while a gRPC client shares its address', async () => {
  await using fixture = new HttpFixture()
  const { connections } = fixture.member
  const id = connectionId('c1')
  const shared = instance(1)
  const who = `serviceName=x&ip=${shared.ip}&port=${shared.port}`
  await fixture.request(`POST ${INSTANCE}?${who}&metadata=preserved.heart.beat.interval=1000`)
  connections.open(id, { id, ip: shared.ip, port: 1, agent: '', app: '' })
  await connections.register(toWrite(ref('x')), id, [shared])
  expect(await fixture.json(`PUT ${BEAT}?${who}`)).toMatchObject({ clientBeatInterval: 1_000 })
})

test.each([
  ['serviceName=x', "400 Param 'ip' is required."],
  ['serviceName=x&beat={"ip":"1.1', "400 Param 'beat' is illegal, it should be a JSON object."],
  ['serviceName=x&beat=[]', "400 Param 'beat' is illegal, it should be a JSON object."],
  ['beat={}', "400 Param 'serviceName' is required."],
])('the beat %s is rejected', async (form, expected) => {
  await using fixture = new HttpFixture()
  expect(await fixture.text(`PUT ${BEAT}`, form)).toBe(expected)
})

test('a full service rejects new instances with 413', async () => {
  await using fixture = new HttpFixture()
  for (let i = 1; i <= 100; i++) {
    await fixture.request(`POST ${INSTANCE}?serviceName=x&ip=1.1.1.${i}&port=80`)
  }
  const over = await fixture.request(`POST ${INSTANCE}?serviceName=x&ip=1.1.2.1&port=80`)
  expect(over.status).toBe(413)
  expect(over.text).toMatch(/limit of 100 instances/)
  expect(await fixture.text(`POST ${INSTANCE}?serviceName=x&ip=1.1.1.1&port=80`)).toBe('ok')
})

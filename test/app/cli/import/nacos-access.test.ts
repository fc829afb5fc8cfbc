import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { unpackConfigs } from '../../../../src/adapters/config-archive/unpack.ts'
import { parseImportCommand } from '../../../../src/app/cli/import/usage.ts'
import { NacosHttpSession } from '../../../../src/app/remote/nacos-session.ts'
import { NacosRegistry } from '../../../../src/app/remote/nacos-registry.ts'
import { parseConfigGroup, parseDataId } from '../../../../src/core/config/ids.ts'
import { RemoteNacos } from '../../../../src/adapters/bridge/remote-nacos.ts'
import { parseNamespaceId, PUBLIC_NAMESPACE } from '../../../../src/core/registry/ids.ts'
import { RemoteLoginError } from '../../../../src/core/bridge/login-error.ts'
import { ignore } from '../../../../src/kernel/errors.ts'
import { FakeNacos } from './fake-nacos.ts'
import { ImportTarget, LOGIN } from './import-target.ts'
import { ReplayedNacos } from './replayed-nacos.ts'

test('the import logs in to a Nacos 3 whose v1 routes are switched off', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  nacos.intercept = (url, response) =>
    url.includes('/v1/') && Boolean(response.writeHead(410).end())
  expect(await target.runJson({ url: await nacos.listen() })).toMatchObject({ result: 0 })
})

test.each([true, false])(
  'a bridge tells whether a denial follows a failed login: %s',
  async (fails) => {
    await using nacos = new FakeNacos(3)
    nacos.rejectsLogins = fails
    nacos.intercept = (url, response) =>
      !url.includes('/login') && Boolean(response.writeHead(403).end('guests cannot log in'))
    using registry = new NacosRegistry({ url: await nacos.listen(), ...LOGIN, ca: '' })
    const error = await registry.namespaces().catch((thrown: unknown) => thrown)
    expect(error).toMatchObject({ code: fails ? 'permission_denied' : 'not_found' })
    expect(error instanceof RemoteLoginError).toBe(fails)
  },
)

test('a service that Nacos 3 has removed since it was listed is no error', async () => {
  await using nacos = new FakeNacos(3)
  await using target = await ImportTarget.start()
  let code = 21008
  nacos.intercept = (url, response) =>
    url.includes('/ns/service?') && Boolean(response.writeHead(400).end(JSON.stringify({ code })))
  const url = await nacos.listen()
  expect(await target.runJson({ url })).toMatchObject({ refused: [] })
  using remote = new RemoteNacos({ url, ...LOGIN, ca: '' })
  const read = (): Promise<unknown> => remote.read('/v3/admin/ns/service', { serviceName: 'db' })
  await expect(read()).rejects.toMatchObject({ code: 'not_found' })
  code = 20002
  await expect(read()).rejects.toMatchObject({ code: 'invalid_argument' })
})

test('a bridge learns which service names are invalid in Cairn', async () => {
  await using nacos = new FakeNacos(3)
  const data = { totalCount: 1, pageItems: [{ name: '订单', groupName: 'G', ipCount: 1 }] }
  nacos.intercept = (url, response) =>
    url.includes('ns/service/list') && Boolean(response.end(JSON.stringify({ data })))
  using registry = new NacosRegistry({ url: await nacos.listen(), ...LOGIN, ca: '' })
  const invalid: unknown[] = []
  expect(await registry.services(PUBLIC_NAMESPACE, (ref) => invalid.push(ref))).toEqual([])
  expect(invalid).toEqual([{ namespace: PUBLIC_NAMESPACE, group: 'G', name: '订单' }])
})

test('a bridge sends one config search at a time', async () => {
  await using nacos = new FakeNacos(3)
  let pending = 0
  let most = 0
  nacos.intercept = (url, response) => {
    if (!url.includes('cs/config/list')) return false
    most = Math.max(most, ++pending)
    setImmediate(() => {
      pending--
      response.end('{"data":{"totalCount":1}}')
    })
    return true
  }
  using registry = new NacosRegistry({ url: await nacos.listen(), ...LOGIN, ca: '' })
  const counts = Array.from({ length: 16 }, async (_, n) => {
    using configs = registry.mirrorConfigs(parseNamespaceId(`n${n}`), {
      opened: ignore,
      changed: ignore,
    })
    return await configs.count()
  })
  expect(new Set(await Promise.all(counts))).toEqual(new Set([1]))
  expect(most).toBe(1)
})

test('gRPC can be plain and on its own port while HTTPS ends at a proxy', async () => {
  await using nacos = await ReplayedNacos.start('3.0.3', 'admin')
  const url = nacos.url.replace('http:', 'https:')
  const access = { url, username: '', password: '', ca: '', grpcPort: nacos.grpcPort }
  using remote = new RemoteNacos({ ...access, grpcTls: 'off' })
  const config = { group: parseConfigGroup('G'), dataId: parseDataId('a') }
  expect(await remote.queryConfig(PUBLIC_NAMESPACE, config)).toMatch(/=$/)
})

test("the import's gRPC client logs in at the port of the import's URL", () => {
  expect(new NacosHttpSession('https://nacos.test/nacos').clientUrl).toBe(
    'https://nacos.test:443/nacos',
  )
})

test('an SQL dump gets advice', async () => {
  const dump = Buffer.from(
    `-- MySQL dump 10.13\n${'INSERT INTO `config_info` VALUES (1);\n'.repeat(99)}`,
  )
  for (const file of [dump, dump.subarray(20), gzipSync(dump)]) {
    await expect(unpackConfigs(file)).rejects.toThrow('Start a Nacos on that data')
  }
  await expect(unpackConfigs(Buffer.from('a: 1'))).rejects.toThrow('cannot be unpacked')
  for (const url of ['jdbc:mysql://db:3306/nacos', 'nacos.sql']) {
    expect(parseImportCommand(['nacos'], new Map([['url', url]]), {})).toContain('Start a Nacos')
  }
})

import { describe, expect, test } from 'vitest'
import { NacosRegistry } from '../../../../src/app/remote/nacos-registry.ts'
import { serviceRefOf } from '../../../../src/core/nacos/parse-service.ts'
import type { RemoteInstance } from '../../../../src/core/bridge/remote-instance.ts'
import { ignore } from '../../../../src/kernel/errors.ts'
import { ImportTarget } from './import-target.ts'
import { ReplayedNacos } from './replayed-nacos.ts'

const DB = serviceRefOf('prod', '', 'db')

function bridgeTo({ url, grpcPort }: ReplayedNacos): NacosRegistry {
  return new NacosRegistry({ url, grpcPort, username: 'cairn', password: 'secret', ca: '' })
}

function flagsFor({ url, grpcPort }: ReplayedNacos): Record<string, string> {
  return { url, 'grpc-port': String(grpcPort) }
}

function containing(text: string): unknown {
  return expect.stringContaining(text)
}

describe.each(['2.5.1', '3.0.3'])('with the responses of Nacos %s', (version) => {
  test('an administrator imports everything, and a second run changes nothing', async () => {
    await using nacos = await ReplayedNacos.start(version, 'admin')
    await using target = await ImportTarget.start()
    const flags = { ...flagsFor(nacos), users: 'true' }
    expect(await target.runJson(flags)).toMatchObject({ result: 0, complete: true })
    expect(await target.http.hosts('serviceName=db&namespaceId=prod')).toMatch(
      /DEFAULT.*east.*east.*west.*west/,
    )
    const cipher =
      'GET /nacos/v1/cs/configs?show=all&tenant=prod&group=DEFAULT_GROUP&dataId=cipher-aes-db'
    expect(await target.http.json(cipher)).toMatchObject({
      content: expect.stringMatching(/^[\w+/]{43}=$/) as unknown,
      encryptedDataKey: expect.stringMatching(/^[\w+/]{43}=$/) as unknown,
    })
    expect(await target.http.json('GET /cairn/v1/users')).toMatchObject([
      { name: 'nacos', roles: ['admin'] },
      { name: 'cairn', roles: ['bridge'] },
      { name: '张三', roles: ['开发'] },
      { name: 'lead', roles: ['nacos-admin'] },
    ])
    const again = await target.runJson(flags)
    expect(again).toMatchObject({ result: 0 })
    expect(JSON.stringify(again['imported'])).not.toMatch(/"(?:created|changed)":[1-9]/)
  })

  test('a wrong password is a failed login', async () => {
    await using nacos = await ReplayedNacos.start(version, 'wrongPassword')
    await using target = await ImportTarget.start()
    expect((await target.run(flagsFor(nacos))).result).toMatchObject({
      code: 'permission_denied',
      message: containing('incorrect'),
    })
  })

  test('a user with permissions on a namespace imports it, but not the users', async () => {
    await using nacos = await ReplayedNacos.start(version, 'restricted')
    await using target = await ImportTarget.start()
    const flags = { ...flagsFor(nacos), namespace: 'prod' }
    expect(await target.runJson(flags)).toMatchObject({ result: 0, complete: true })
    expect((await target.run({ ...flags, users: 'true' })).result).toMatchObject({
      code: 'permission_denied',
      message: containing('administrator'),
    })
  })

  test('a bridge sees the true health of a protected service, and a rejected batch', async () => {
    await using nacos = await ReplayedNacos.start(version, 'restricted')
    using registry = bridgeTo(nacos)
    let listed: readonly RemoteInstance[] = []
    using connection = registry.connect(DB.namespace, {
      opened: () => Promise.resolve(),
      lost: ignore,
      denied: () => undefined,
      listed: (_, instances) => void (listed = instances),
    })
    await connection.subscribe(DB)
    expect(listed).toHaveLength(5)
    expect(listed.filter(({ healthy }) => !healthy)).toMatchObject([{ ip: '127.0.0.9' }])
    await expect(connection.announce(DB, listed.slice(0, 1))).rejects.toMatchObject({
      code: 'invalid_argument',
      message: containing('Metadata'),
    })
  })
})

test('Nacos 3 hides its namespaces from a user: the error explains it, and mirroring works', async () => {
  await using nacos = await ReplayedNacos.start('3.0.3', 'restricted')
  await using target = await ImportTarget.start()
  expect((await target.run(flagsFor(nacos))).result).toMatchObject({
    code: 'permission_denied',
    message: containing('--namespace'),
  })
  using registry = bridgeTo(nacos)
  await expect(registry.namespaces()).rejects.toThrow('set namespaces = ')
  using configs = registry.mirrorConfigs(DB.namespace, { opened: ignore, changed: ignore })
  expect(await configs.about()).toEqual({ name: 'prod', description: '' })
  expect(await configs.names()).toHaveLength(2)
})

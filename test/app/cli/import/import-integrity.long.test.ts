import { hashSync } from 'bcryptjs'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { packConfigs } from '../../../../src/adapters/config-archive/pack.ts'
import { NacosRegistry } from '../../../../src/app/remote/nacos-registry.ts'
import { failFast, withStoredContent } from '../../../../src/app/remote/encrypted-configs.ts'
import { parseConfigGroup, parseDataId } from '../../../../src/core/config/ids.ts'
import { healthChangeOf } from '../../../../src/core/health/check-streak.ts'
import { serviceRefOf } from '../../../../src/core/nacos/parse-service.ts'
import { PUBLIC_NAMESPACE } from '../../../../src/core/registry/ids.ts'
import { internalGrant } from '../../../../src/engine/auth/authorizer.ts'
import { CairnError, ignore } from '../../../../src/kernel/errors.ts'
import { md5 } from '../../../../src/kernel/hash.ts'
import type { HttpFixture } from '../../../adapters/http/fixture.ts'
import { FakeNacos, type Host } from './fake-nacos.ts'
import { ImportTarget, LOGIN } from './import-target.ts'

const ENCRYPTED = { content: 'Y2lwaGVy', encryptedDataKey: 'a2V5' }
const SECRET = { ...ENCRYPTED, plainText: 'password=hunter2' }
const CIPHER = { group: parseConfigGroup('G'), dataId: parseDataId('cipher-aes-db') }
const GET_CIPHER = 'GET /nacos/v1/cs/configs?show=all&group=G&dataId=cipher-aes-db'
const DB = 'serviceName=G@@db&namespaceId=dev'

let cairn: ImportTarget
let target: HttpFixture
beforeEach(async () => {
  cairn = await ImportTarget.start()
  target = cairn.http
})
afterEach(() => cairn[Symbol.asyncDispose]())

const run: ImportTarget['run'] = (flags) => cairn.run(flags)
const runJson: ImportTarget['runJson'] = (flags) => cairn.runJson(flags)

function host(port: number, clusterName: string, fields: Partial<Host> = {}): Host {
  const defaults = { ip: '127.0.0.1', weight: 1, healthy: true, enabled: true, ephemeral: false }
  return { ...defaults, port, clusterName, ...fields }
}

function containing(text: string): unknown {
  return expect.stringContaining(text)
}

describe.each([2, 3] as const)('from Nacos %i', (version) => {
  let nacos: FakeNacos
  beforeEach(() => void (nacos = new FakeNacos(version)))
  afterEach(() => nacos[Symbol.asyncDispose]())

  test('imports the instances of every cluster, and services without instances', async () => {
    nacos.contents.services.set('db', [host(1, 'DEFAULT'), host(2, 'east'), host(3, 'west')])
    nacos.contents.services.set('east-only', [host(4, 'east')])
    nacos.contents.services.set('ephemeral', [host(5, 'east', { ephemeral: true })])
    nacos.contents.services.set('empty', [])
    expect(await runJson({ url: await nacos.listen() })).toMatchObject({
      result: 0,
      complete: true,
      totals: [
        { what: 'namespaces', source: 2, imported: 1, skipped: 1, missing: 0 },
        { what: 'configs', source: 0 },
        { what: 'services', source: 4, imported: 4, missing: 0 },
        { what: 'instances', source: 5, imported: 4, skipped: 1, missing: 0 },
      ],
    })
    expect(await target.hosts(DB)).toBe('127.0.0.1:1/DEFAULT+ 127.0.0.1:2/east+ 127.0.0.1:3/west+')
  })

  test('fails if the listings return less than the totals of the source', async () => {
    nacos.contents.configs.set('/G/listed', { content: 'x' }).set('/G/lost', { content: 'x' })
    nacos.contents.services.set('db', [host(1, 'east'), host(404, 'east')]).set('lost', [])
    nacos.contents.users.push({ username: 'lost', password: '' })
    nacos.omits = (entry) => /"lost"|404/.test(JSON.stringify(entry))
    const flags = { url: await nacos.listen(), users: 'true' }
    expect(await runJson(flags)).toMatchObject({
      result: 1,
      complete: false,
      refused: [],
      missing: [
        { what: 'configs', where: 'namespace public', missing: 1 },
        { what: 'services', where: 'namespace dev', missing: 1 },
        { what: 'instances', where: 'service dev/G@@db', missing: 1 },
        { what: 'users', missing: 1 },
      ],
    })
    expect((await run(flags)).output).toContain('The import is incomplete.')
  })

  test('states in its summary that gray releases are not copied', async () => {
    nacos.contents.configs.set('/G/app', { content: 'x' })
    const { output } = await run({ url: await nacos.listen() })
    expect(output).toContain('\nBeta and tagged releases of configs are not imported.\n')
  })

  test('copies an encrypted config as ciphertext', async () => {
    nacos.contents.configs.set('/G/cipher-aes-db', SECRET)
    const url = await nacos.listenWithGrpc(ENCRYPTED)
    expect(await runJson({ url })).toMatchObject({
      result: 0,
      warnings: [expect.stringContaining('get ciphertext')],
    })
    expect(await target.json(GET_CIPHER)).toMatchObject(ENCRYPTED)
  })

  test('a bridge reads an encrypted config as ciphertext', async () => {
    nacos.contents.configs.set('/G/cipher-aes-db', SECRET)
    const url = await nacos.listenWithGrpc(ENCRYPTED)
    using registry = new NacosRegistry({ url, ...LOGIN, ca: '' })
    using configs = registry.mirrorConfigs(PUBLIC_NAMESPACE, { opened: ignore, changed: ignore })
    expect(await configs.read({ namespace: PUBLIC_NAMESPACE, ...CIPHER })).toMatchObject(ENCRYPTED)
  })
})

describe('instances', () => {
  test('an unhealthy instance stays unhealthy until its checks pass', async () => {
    await using nacos = new FakeNacos(2)
    const url = await nacos.listen()
    nacos.contents.services.set('db', [host(1, 'east'), host(2, 'east', { healthy: false })])
    await run({ url })
    // An update must not turn the imported health into an operator's, which checks never change.
    nacos.contents.services.set('db', [host(2, 'east', { healthy: false, weight: 5 })])
    await run({ url })
    expect(await target.hosts(DB)).toBe('127.0.0.1:1/east+ 127.0.0.1:2/east-')
    const service = serviceRefOf('dev', 'G', 'db')
    const found = target.member.naming.find(internalGrant({ action: 'read', service }))
    const verdicts = found?.instances.list.map((i) =>
      healthChangeOf({ passed: 3, failed: 0 }, i, { rise: 3, fall: 3 }),
    )
    expect(verdicts).toEqual([undefined, 'up'])
  })

  test('a repeated import updates the health only in clusters without checks', async () => {
    await using nacos = new FakeNacos(2)
    const url = await nacos.listen()
    const importHealth = async (healthy: boolean): Promise<string> => {
      const hosts = [
        host(1, 'east', { healthy }),
        host(2, 'unchecked', { healthy }),
        host(3, 'east'),
      ]
      nacos.contents.services.set('db', [...hosts, host(4, 'east'), host(5, 'east')])
      await run({ url })
      return target.hosts(DB)
    }
    expect(await importHealth(true)).toContain('127.0.0.1:2/unchecked+')
    const hosts = await importHealth(false)
    expect(hosts).toContain('127.0.0.1:1/east+')
    expect(hosts).toContain('127.0.0.1:2/unchecked-')
    expect(await importHealth(true)).toContain('127.0.0.1:2/unchecked+')
  })

  test('resumes a service whose cluster was written but whose instances were not', async () => {
    await using nacos = new FakeNacos(2)
    const url = await nacos.listen()
    const hosts = nacos.contents.services.get('db') ?? []
    const ephemeralOnly = hosts.filter(({ ephemeral }) => ephemeral)
    nacos.contents.services.set('db', ephemeralOnly)
    await run({ url })
    nacos.contents.services.set('db', hosts)
    const added = ['instance dev/G@@db 10.1.0.1:5432 in c1']
    expect(await runJson({ url })).toMatchObject({ result: 0, complete: true, added })
  })

  test('an instance that Nacos no longer has is reported and kept', async () => {
    await using nacos = new FakeNacos(2)
    const url = await nacos.listen()
    nacos.contents.services.set('db', [host(1, 'east'), host(2, 'east')])
    await run({ url })
    nacos.contents.services.set('db', [host(1, 'east')])
    expect(await runJson({ url })).toMatchObject({ warnings: [containing('127.0.0.1:2 in east')] })
    expect(await target.hosts(DB)).toContain('127.0.0.1:2/east')
  })

  test('ephemeral instances that come and go are no shortfall', async () => {
    await using nacos = new FakeNacos(3)
    const hosts = [1, 2, 3].map((port) => host(port, 'east', { ephemeral: true }))
    nacos.intercept = (url) => {
      const isRestarting = url.includes('instance/list')
      nacos.contents.services.set('db', hosts.slice(isRestarting ? 1 : 0))
      if (isRestarting) nacos.contents.services.set('new', hosts)
      return false
    }
    expect(await runJson({ url: await nacos.listen() })).toMatchObject({ result: 0, missing: [] })
  })
})

describe('encrypted configs', () => {
  const name = { tenant: '', ...CIPHER }
  const decrypted = { content: SECRET.plainText, md5: md5(SECRET.content) }

  test('a config whose ciphertext cannot be read stops the import, unless it is skipped', async () => {
    await using nacos = new FakeNacos(2)
    nacos.contents.configs.set('/G/cipher-aes-db', SECRET).set('/G/cipher-raw', { content: 'x' })
    const url = await nacos.listenWithGrpc({ resultCode: 500, errorCode: 403, message: 'denied' })
    expect(String((await run({ url })).result)).toMatch(/cipher-aes-db: .*gRPC.*\nnothing was/)
    expect(await runJson({ url, 'skip-invalid': 'true' })).toMatchObject({
      result: 1,
      refused: [{ what: 'config /G/cipher-aes-db', why: containing('gRPC') }],
      missing: [{ what: 'configs', missing: 1 }],
    })
    expect(await target.text(GET_CIPHER)).toBe('')
  })

  test('waits for the cache of Nacos, but never takes another version', async () => {
    const versions = [undefined, 'stale', SECRET.content]
    const [late, beta] = await Promise.allSettled([
      withStoredContent(name, decrypted, async () => versions.shift()),
      withStoredContent(name, decrypted, async () => 'beta'),
    ])
    expect(late).toMatchObject({ value: { content: SECRET.content } })
    expect(beta).toMatchObject({ reason: { code: 'conflict' } })
  })

  test('an unreachable gRPC port is tried once and does not count as a lost server', async () => {
    const query = vi.fn<() => Promise<string>>()
    const guarded = failFast(query.mockRejectedValue(new CairnError('timeout', 'no response')))
    for (let i = 0; i < 2; i++) {
      await expect(withStoredContent(name, decrypted, guarded)).rejects.toMatchObject({
        code: 'internal',
      })
    }
    expect(query).toHaveBeenCalledOnce()
  })

  test('--zip warns of plain text, and does not replace an encrypted config', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'cairn-import-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const zip = join(folder, 'export.zip')
    const config = { ...CIPHER, content: SECRET.plainText, app: '', description: '' }
    writeFileSync(zip, await buffer(packConfigs([{ ...config, type: 'text' }], false)))
    expect(await run({ zip })).toEqual({
      result: 0,
      output: containing('warning: config /G/cipher-aes-db is stored without a data key'),
    })
    const form = new URLSearchParams({ ...CIPHER, ...ENCRYPTED }).toString()
    await target.text('POST /nacos/v1/cs/configs', form)
    expect(await runJson({ zip })).toMatchObject({
      result: 1,
      refused: [{ why: containing('--url') }],
    })
    expect(await target.json(GET_CIPHER)).toMatchObject(ENCRYPTED)
  })
})

test('LDAP users get no password, and other default passwords are reported', async () => {
  await using nacos = new FakeNacos(2)
  const password = hashSync('nacos', 4)
  for (const username of ['LDAP_alice', 'LDAP_earlier', 'lazy']) {
    nacos.contents.users.push({ username, password })
  }
  await target.text('POST /cairn/v1/users', `username=LDAP_earlier&hash=${password}`)
  expect(await runJson({ url: await nacos.listen(), users: 'true' })).toMatchObject({
    result: 0,
    warnings: [
      containing('user LDAP_alice has no password'),
      containing('user LDAP_earlier may have the default password'),
      containing('user lazy has the default password'),
    ],
  })
  expect(await target.json('GET /cairn/v1/users?username=LDAP_alice')).toMatchObject([
    { password: false },
  ])
})

test('an import that is interrupted while it reads the source has written nothing', async () => {
  await using nacos = new FakeNacos(2)
  nacos.contents.configs.set('/G/a', { content: 'x' }).set('dev/G/b', { content: 'x' })
  nacos.intercept = (url, response) => {
    const isLast = url.includes('dataId=b')
    if (isLast) response.destroy()
    return isLast
  }
  const outcome = await run({ url: await nacos.listen() })
  expect(outcome).toMatchObject({ result: { code: 'unavailable' }, output: '' })
  expect((await target.request('GET /nacos/v1/cs/configs?group=G&dataId=a')).status).toBe(404)
})

test.each(['signal', 'source dies', 'source dies mid-response', 'target dies'] as const)(
  'an interrupted import reports that it is partial: %s',
  async (fault) => {
    await using nacos = new FakeNacos(2)
    nacos.contents.configs.set('/G/a', { content: 'x' })
    let hasWritten = false
    nacos.intercept = (url, response) => {
      // The import asks for a config's beta release once it has written the config.
      hasWritten ||= url.includes('beta=true')
      if (!hasWritten) return false
      if (fault === 'signal') cairn.signal.resolve(true)
      else if (fault === 'source dies') response.destroy()
      else if (fault === 'source dies mid-response') response.write('{', () => response.destroy())
      else {
        target.server.server.close().closeAllConnections()
        return false
      }
      return true
    }
    expect(await runJson({ url: await nacos.listen() })).toMatchObject({
      result: { code: 'unavailable', message: containing('The import is partial.') },
      complete: false,
      imported: expect.arrayContaining([
        expect.objectContaining({ what: 'namespaces' }),
      ]) as unknown,
    })
  },
)

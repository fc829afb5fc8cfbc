import { buffer } from 'node:stream/consumers'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { packConfigs } from '../../../../src/adapters/config-archive/pack.ts'
import { ImportReport } from '../../../../src/app/cli/import/report.ts'
import { runImport } from '../../../../src/app/cli/import/run.ts'
import { parseImportCommand } from '../../../../src/app/cli/import/usage.ts'
import { parseConfigGroup, parseDataId } from '../../../../src/core/config/ids.ts'
import { HttpFixture } from '../../../adapters/http/fixture.ts'
import { FakeNacos } from './fake-nacos.ts'

const NO_PROGRESS = { add: () => {}, step: () => {}, [Symbol.dispose]: () => {} }
const LOGIN = { username: 'nacos', password: 'secret' }

let fixture: HttpFixture
let url = ''
beforeEach(async () => {
  fixture = new HttpFixture()
  url = await fixture.server.listen({ host: '127.0.0.1', port: 0 })
})
afterEach(() => fixture[Symbol.asyncDispose]())

interface ImportOutput {
  readonly code: number
  readonly imported: readonly Readonly<Record<string, unknown>>[]
  readonly refused: readonly { readonly what: string; readonly why: string }[]
}

async function importNacos(flags: Readonly<Record<string, string>>): Promise<ImportOutput> {
  const options = new Map(Object.entries({ output: 'json', ...flags }))
  const args = parseImportCommand(['nacos'], options, {})
  if (typeof args === 'string') throw new Error(args)
  let printed = ''
  const write = (text: string): void => void (printed += text)
  const signal = Promise.withResolvers<true>()
  const code = await runImport(
    args,
    { url, write, waitForSignal: () => signal.promise },
    NO_PROGRESS,
  )
  return { code, ...(JSON.parse(printed) as Omit<ImportOutput, 'code'>) }
}

function counts(what: string, created: number, changed: number, same: number, refused = 0): object {
  return { what, created, changed, same, refused }
}

const ODD = 'a\u0001\u0002b\r\n中文 😀\n'

describe.each([2, 3] as const)('Nacos %i', (version) => {
  test('is imported completely, and a second import copies only changes', async () => {
    await using nacos = new FakeNacos(version)
    const { configs } = nacos.contents
    const more = { type: 'yaml', appName: 'shop', desc: 'd', configTags: 'b,a', use: null }
    configs.set('/G/odd', { content: ODD, ...more })
    configs.set('/G/plain', { content: 'x', type: null, appName: null })
    configs.set('dev/G/odd', { content: 'other', type: 'unheard-of' })
    configs.set('dev/G/ä', { content: 'x' })
    const flags = { url: await nacos.listen(), ...LOGIN }
    const first = await importNacos({ ...flags, 'skip-invalid': 'true' })
    expect(first).toMatchObject({ code: 1, refused: [{ what: 'config dev/G/ä' }] })
    expect(first.imported).toEqual([
      counts('namespaces', 1, 0, 0),
      counts('configs', 3, 0, 0, 1),
      counts('services', 1, 0, 0),
      counts('clusters', 1, 0, 0),
      counts('instances', 1, 0, 0),
    ])
    const read = await fixture.json('GET /nacos/v1/cs/configs?show=all&dataId=odd&group=G')
    const known = { type: 'yaml', appName: 'shop', desc: 'd', configTags: 'a,b' }
    expect(read).toMatchObject({ content: ODD, ...known })
    const service = await fixture.json('GET /nacos/v1/ns/service?serviceName=G@@db&namespaceId=dev')
    expect(service).toMatchObject({ protectThreshold: 0.4, metadata: { team: 'x' } })
    const about = 'serviceName=G@@db&namespaceId=dev'
    expect(await fixture.json(`GET /nacos/v1/ns/catalog/service?${about}`)).toMatchObject({
      clusters: [{ name: 'c1', healthChecker: { type: 'MYSQL', user: 'u' }, defaultCheckPort: 81 }],
    })
    configs.delete('dev/G/ä')
    configs.set('/G/plain', { content: 'y' })
    expect(await importNacos(flags)).toMatchObject({
      code: 0,
      refused: [],
      imported: [
        counts('namespaces', 0, 0, 1),
        counts('configs', 0, 1, 2),
        counts('services', 0, 0, 1),
        counts('clusters', 0, 0, 1),
        counts('instances', 0, 0, 1),
      ],
      left: [{ service: 'dev/G@@db', instances: 1 }],
    })
  })

  test('has its ephemeral instances named if they are offline or have the weight 0', async () => {
    await using nacos = new FakeNacos(version)
    const usual = { port: 80, clusterName: 'c1', healthy: true, ephemeral: true, metadata: {} }
    nacos.contents.services.set('db', [
      { ...usual, ip: '10.1.0.1', weight: 1, enabled: true },
      { ...usual, ip: '10.1.0.2', weight: 1, enabled: false },
      { ...usual, ip: '10.1.0.3', weight: 0, enabled: true },
      { ...usual, ip: '10.1.0.4', weight: 1, enabled: false, ephemeral: false },
    ])
    const output = await importNacos({ url: await nacos.listen(), ...LOGIN })
    expect(JSON.stringify(output).match(/\S+(?= of dev\/G@@db is offline)/g)).toEqual([
      '10.1.0.2:80',
      '10.1.0.3:80',
    ])
  })

  test('has its users, passwords, roles and permissions imported on request', async () => {
    await using nacos = new FakeNacos(version)
    const flags = { url: await nacos.listen(), users: 'true', ...LOGIN }
    const authKinds = new Set(['users', 'roles', 'permissions'])
    const authCounts = ({ imported }: ImportOutput): unknown => {
      return imported.filter(({ what }) => authKinds.has(String(what)))
    }
    expect(authCounts(await importNacos(flags))).toEqual([
      counts('users', 2, 0, 0),
      counts('roles', 2, 0, 0),
      counts('permissions', 1, 0, 0),
    ])
    expect(authCounts(await importNacos(flags))).toEqual([
      counts('users', 0, 0, 2),
      counts('roles', 0, 0, 2),
      counts('permissions', 0, 0, 1),
    ])
    const login = 'username=shop&password=a-long-one'
    expect(await fixture.json('POST /nacos/v1/auth/login', login)).toMatchObject({
      username: 'shop',
    })
    const costlyHash = `username=x&hash=$2a$14$${'a'.repeat(53)}`
    expect(await fixture.request('POST /cairn/v1/users', costlyHash)).toMatchObject({ status: 400 })
    const users = await fixture.json('GET /cairn/v1/users')
    expect(users).toMatchObject([
      { name: 'nacos', roles: ['admin'] },
      { name: 'shop', roles: ['buyers'] },
    ])
  })
})

test('the text report lists the services that clients will register themselves', () => {
  const report = new ImportReport()
  report.add('services', 'created')
  report.skipEphemeral('dev/G@@orders', 12)
  report.skipEphemeral('dev/G@@db', 1)
  expect(report.format(false)).toContain(`
Ephemeral instances, not imported because their clients register them again:
SERVICE        INSTANCES
dev/G@@db      1
dev/G@@orders  12
`)
})

test('nothing is imported without the required login', async () => {
  await using nacos = new FakeNacos(2)
  const flags = { url: await nacos.listen() }
  const why = `${flags.url} denied the request ("user not found!"); Nacos requires authentication: `
  await expect(importNacos(flags)).rejects.toMatchObject({
    code: 'permission_denied',
    message: expect.stringContaining(why) as string,
  })
})

test('a missing user list API is reported, and everything else is imported', async () => {
  await using nacos = new FakeNacos(2)
  nacos.missingPaths = /auth\/users$/
  const output = await importNacos({ url: await nacos.listen(), ...LOGIN, users: 'true' })
  expect(output.code).toBe(1)
  expect(output.refused).toEqual([
    { what: 'user list', why: 'this Nacos server cannot list users; omit --users' },
  ])
  expect(output.imported).toContainEqual(counts('instances', 1, 0, 0))
})

test('a wrong Nacos password gives advice about Nacos, not about Cairn keys', async () => {
  await using nacos = new FakeNacos(2)
  nacos.rejectsLogins = true
  const flags = { url: await nacos.listen(), username: 'ann', password: 'wrong' }
  const advice = '; check the user name and password in the Nacos console'
  await expect(importNacos(flags)).rejects.toMatchObject({
    code: 'permission_denied',
    message: `cannot log in to ${flags.url}: incorrect user name or password (HTTP 403)${advice}`,
  })
})

test.each([false, true])('imports an archive (Nacos 1 format: %j)', async (isOld) => {
  const config = { group: parseConfigGroup('G'), dataId: parseDataId('a.yaml'), content: ODD }
  const packed = packConfigs([{ ...config, type: 'yaml', app: 'shop', description: '' }], isOld)
  const dir = mkdtempSync(join(tmpdir(), 'cairn-import-'))
  const zip = join(dir, 'x.zip')
  writeFileSync(zip, await buffer(packed))
  expect(await importNacos({ zip, namespace: 'dev' })).toMatchObject({
    code: 0,
    imported: [counts('namespaces', 1, 0, 0), counts('configs', 1, 0, 0)],
  })
  expect((await importNacos({ zip, namespace: 'dev' })).imported).toEqual([
    counts('namespaces', 0, 0, 1),
    counts('configs', 0, 0, 1),
  ])
  const read = '/nacos/v1/cs/configs?show=all&dataId=a.yaml&group=G&tenant=dev'
  expect(await fixture.json(`GET ${read}`)).toMatchObject({ content: ODD, appName: 'shop' })
  rmSync(dir, { recursive: true })
})

test.each([
  ['neither', {}],
  ['both', { url: 'http://a', zip: 'b' }],
  ['no HTTP URL', { url: 'ftp://nacos:8848' }],
  ['no such format', { url: 'http://a', output: 'xml' }],
])('%s is a usage error', (_what, flags) => {
  expect(parseImportCommand(['nacos'], new Map(Object.entries(flags)), {})).toEqual(
    expect.stringMatching(/usage|--/),
  )
})

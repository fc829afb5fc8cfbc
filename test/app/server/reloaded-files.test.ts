import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, test, vi } from 'vitest'
import { createAuthority } from '../../../src/adapters/certificates/authority.ts'
import { readFirstAdmin } from '../../../src/app/server/first-admin.ts'
import { readBridgeFiles } from '../../../src/app/server/bridge-credentials.ts'
import { checkFiles } from '../../../src/app/cli/check-files.ts'
import { ClusterCredentials } from '../../../src/app/server/cluster-credentials.ts'
import { loadWebhooks } from '../../../src/app/server/webhooks.ts'
import { LastGoodFiles, readSecretFile } from '../../../src/app/settings/secret-file.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { newTempDir } from '../../contracts/temp-dir.ts'
import { BAD_RENEWALS, CA, EXPIRED, GOOD, issue, writeFiles } from '../../support/tls-fixture.ts'
import type { Settings } from '../../../src/app/settings/settings.ts'
import { build } from '../../engine/build.ts'
import { inspectStartFiles } from '../../../src/app/server/start-files.ts'

const OTHER_CA = await createAuthority(new Date())
const OF_B = await issue('b')
const CLUSTER = `[cluster]
members = ["a=127.0.0.1", "b=127.0.0.2"]
etcd = ["https://127.0.0.1:1"]
ca = "@/ca"
cert = "@/cert"
key = "@/key"
etcd_user = "cairn"
etcd_password_file = "@/secret"`
const HTTPS = '[http]\ntls_cert = "@/cert"\ntls_key = "@/key"'
const ADMIN = '[access]\nfirst_admin_file = "@/admin"'

/** Writes good files, then `changes`, and reads settings in which `@` is their folder. */
function setUp(toml: string, changes: object = {}) {
  const folder = newTempDir()
  writeFiles(folder, { ...GOOD, ca: CA.cert, secret: 'old-secret\n', ...changes })
  const file = parseToml('cairn.toml', toml.replaceAll('@', folder))
  if ('what' in file) throw new Error(file.what)
  const read = resolveSettings({ file, env: {}, flags: [] }, { name: 'a', cores: 1 })
  expect(read.mistakes).toEqual([])
  return { folder, settings: read.settings, rows: read.rows, log: { event: vi.fn() } }
}

describe('cluster credentials', () => {
  test.each<readonly [string, object, RegExp]>([
    ...BAD_RENEWALS,
    ['an empty CA file', { ca: '' }, /cluster\.ca .* is empty/],
    ['a truncated CA bundle', { ca: CA.cert + OTHER_CA.cert.slice(0, 99) }, /2 is truncated/],
    ['an unrelated CA', { ca: OTHER_CA.cert }, /not signed by a CA in cluster\.ca/],
    ['the certificate of another member', OF_B, /issued to b, but server\.name is a/],
  ])('a reload refuses %s', (_title, bad, cause) => {
    const { folder, settings, log } = setUp(CLUSTER)
    const credentials = new ClusterCredentials(settings, log)
    writeFiles(folder, bad)
    credentials.reload(settings.cluster)
    expect(log.event.mock.calls).toEqual([
      ['error', 'tls_certificate_refused', { message: expect.stringMatching(cause) }],
    ])
    expect(credentials.tls).toEqual({ ...GOOD, ca: CA.cert })
    expect(credentials.refusal).toMatch(cause)
    writeFiles(folder, { ...GOOD, ca: CA.cert })
    credentials.reload(settings.cluster)
    expect(credentials.refusal).toBeUndefined()
  })

  test('an expired certificate warns at startup, and a reload can rotate the CA', async () => {
    const { folder, settings, log } = setUp(CLUSTER, EXPIRED)
    const credentials = new ClusterCredentials(settings, log)
    credentials.reload(settings.cluster)
    const rotated = { ...(await issue('a', 0, OTHER_CA)), ca: CA.cert + OTHER_CA.cert }
    writeFiles(folder, rotated)
    credentials.reload(settings.cluster)
    expect(log.event.mock.calls).toEqual([['warn', 'tls_certificate_invalid', expect.anything()]])
    expect(credentials.tls).toEqual(rotated)
    expect(Object.keys(credentials.expiries)).toEqual(['cluster.cert', 'cluster.ca'])
  })

  test('an emptied etcd password is refused, and a new one is used', () => {
    const { folder, settings, log } = setUp(CLUSTER)
    const credentials = new ClusterCredentials(settings, log)
    const passwords = ['', 'new-secret'].map((secret) => {
      writeFiles(folder, { secret })
      credentials.reload(settings.cluster)
      return credentials.login.password
    })
    expect(passwords).toEqual(['old-secret', 'new-secret'])
    expect(log.event.mock.calls).toEqual([['error', 'etcd_access_refused', expect.anything()]])
  })
})

describe('secret files', () => {
  test.each([
    'ops my secret',
    'ops my secret \n',
    '\nops my secret\n\n',
    '\uFEFFops my secret\r\n',
  ])('%j is read without what surrounds it', (secret) => {
    const path = join(setUp('', { secret }).folder, 'secret')
    expect(readSecretFile(path)).toEqual({ value: 'ops my secret', defect: undefined })
    expect(readFirstAdmin(path)).toEqual({ name: 'ops', password: 'my secret' })
  })

  test.each<[string, (path: string) => void]>([
    ['emptied', (path) => writeFileSync(path, '')],
    ['removed', (path) => rmSync(path)],
    ['saved as UTF-16', (path) => writeFileSync(path, '\uFEFFnew', 'utf16le')],
  ])('bridges and webhooks keep the content of files that are %s', (_title, damage) => {
    const { folder, settings, log } = setUp(`[bridge.old]
url = "https://127.0.0.1:1"
username = "ann"
password_file = "@/secret"
ca = "@/ca"
namespaces = ["dev"]
[notify.team]
url = "http://127.0.0.1:1"
secret_file = "@/secret"`)
    const files = new LastGoodFiles(log)
    const read = () => [
      ...settings.bridge.map((bridge) => readBridgeFiles(bridge, files)),
      ...loadWebhooks(settings, log, files),
    ]
    const before = read()
    expect(before).toMatchObject([
      { password: 'old-secret', ca: CA.cert },
      { secret: 'old-secret' },
    ])
    for (const name of ['secret', 'ca']) damage(join(folder, name))
    expect(read()).toEqual(before)
    expect(log.event.mock.calls).toMatchObject(
      ['bridge.old.password_file', 'bridge.old.ca', 'notify.team.secret_file'].map((setting) => [
        'error',
        'file_refused',
        { setting },
      ]),
    )
    writeFiles(folder, { secret: 'new-secret' })
    expect(read()).toMatchObject([{ password: 'new-secret' }, { secret: 'new-secret' }])
  })

  test('a webhook does not inherit the secret of a removed webhook with its name', () => {
    const { folder, settings, log } = setUp(
      '[notify.team]\nurl = "http://127.0.0.1:1"\nsecret_file = "@/secret"',
    )
    const files = new LastGoodFiles(log)
    loadWebhooks(settings, log, files)
    loadWebhooks({ notify: [] }, log, files)
    rmSync(join(folder, 'secret'))
    expect(loadWebhooks(settings, log, files)).toMatchObject([{ secret: '', isOff: true }])
  })
})

async function inspect(
  settings: Settings,
  text?: string,
): Promise<ReturnType<typeof inspectStartFiles>> {
  using member = (await build()).member
  const next = text === undefined ? { settings, rows: [], warnings: [] } : { kind: 'fail', text }
  return inspectStartFiles(() => next, settings, member)
}

test('a running server reports only what would stop a start, and a lost zones directory', async () => {
  const { settings, folder } = setUp(`${HTTPS}\n${CLUSTER}`, EXPIRED)
  expect(await inspect(settings)).toEqual([])
  expect(await inspect(settings, 'a.toml:1 typo\n')).toMatchObject([{ detail: 'a.toml:1 typo' }])
  expect(
    await inspect(settings, 'a.toml cannot be read: EMFILE: too many open files'),
  ).toBeUndefined()
  const dns = { ...settings.dns, zonesDir: join(folder, 'absent') }
  expect(await inspect({ ...settings, dns })).toMatchObject([{ code: 'zones_unreadable' }])
})

describe('--check-config', () => {
  test.each([
    [HTTPS, { key: '' }, /^cairn\.toml:3:\d+ http\.tls_key \S+ is empty$/],
    [HTTPS, { key: OF_B.key }, /http\.tls_cert .* the key does not match/],
    [CLUSTER, { ca: 'text' }, /^cairn\.toml:4:\d+ cluster\.ca \S+ has no PEM certificate;/],
    [CLUSTER, OF_B, /was issued to b/],
    [CLUSTER, { secret: 'caf\uFFFD' }, /cluster\.etcd_password_file: .* not UTF-8/],
    [ADMIN, { admin: 'ops\n' }, /access\.first_admin_file: expected one line/],
    [ADMIN, { admin: 'ops x\n' }, /access\.first_admin_file: a password must be/],
  ])('names the cause that stops startup (%#)', async (toml, files, cause) => {
    const { settings, rows } = setUp(toml, files)
    expect(checkFiles(settings, rows)).toEqual({
      errors: [expect.stringMatching(cause)],
      warnings: [],
    })
    expect(await inspect(settings)).toMatchObject([{ code: 'start_blocked' }])
  })

  test('accepts good files, and only warns of expired certificates', () => {
    const [good, expired] = [GOOD, EXPIRED].map((files) => {
      const { settings, rows } = setUp(`${HTTPS}\n${CLUSTER}`, files)
      return checkFiles(settings, rows)
    })
    expect(good).toEqual({ errors: [], warnings: [] })
    const warning: unknown = expect.stringContaining('expired at')
    expect(expired).toEqual({ errors: [], warnings: [warning, warning] })
  })
})

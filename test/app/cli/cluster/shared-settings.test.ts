import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { chmodSync, lstatSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { describe, expect, onTestFinished, test } from 'vitest'
import { ZoneFiles } from '../../../../src/adapters/dns/zone-files.ts'
import { installSharedSettings } from '../../../../src/app/cli/cluster/install-shared-settings.ts'
import { findZonesDir } from '../../../../src/app/cli/zones-dir.ts'
import { adviseOnSettings } from '../../../../src/app/cli/cluster/join-advice.ts'
import { readIfPresent } from '../../../../src/app/cluster/member-certificates.ts'
import { zoneTableSettings } from '../../../../src/app/server/dns/settings.ts'
import { SharedSettingsSource } from '../../../../src/app/server/shared-settings.ts'
import { listDirectory, readSettingsFiles } from '../../../../src/app/settings/files.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import {
  unpackBundle,
  packBundle,
  type SharedBundle,
} from '../../../../src/app/settings/shared-bundle.ts'
import { redactBundle } from '../../../../src/app/settings/redacted-bundle.ts'
import { ZoneTable } from '../../../../src/core/dns/compile/zone-table.ts'
import { createTable } from '../../../../src/core/dns/table/memory.ts'

const ZONE = '$TTL 60\n@ SOA ns hostmaster 1 60 60 60 60\n@ NS ns\nns A 10.0.0.1\n'
const EMPTY: SharedBundle = { values: {}, contents: {}, zones: [], omitted: [] }

/** A settings directory. In the text of its files, DIR stands for its path. */
class Host {
  readonly dir = mkdtempSync(join(tmpdir(), 'cairn-shared-'))

  constructor(files: Readonly<Record<string, string>> = {}) {
    onTestFinished(() => rmSync(this.dir, { recursive: true }))
    const main = '[server]\ndata_dir = "DIR/data"\n[dns]\nzones_dir = "DIR/zones"\n'
    const all = { ...files, 'cairn.toml': main + (files['cairn.toml'] ?? '') }
    for (const [name, text] of Object.entries(all)) {
      mkdirSync(dirname(join(this.dir, name)), { recursive: true })
      writeFileSync(join(this.dir, name), text.replaceAll('DIR', this.dir))
    }
  }

  get local() {
    const file = join(this.dir, 'cairn.toml')
    const files = readSettingsFiles(
      { readFile: (path) => readFileSync(path, 'utf8'), listDirectory },
      file,
    )
    const host = { name: 'vm1', cores: 2 }
    const { settings, rows, mistakes } = resolveSettings(
      { ...files, env: {}, flags: [], readFile: readIfPresent },
      host,
    )
    expect([...files.errors, ...mistakes]).toEqual([])
    return { settings, rows, file }
  }

  read(name: string): string {
    return readFileSync(join(this.dir, name), 'utf8')
  }

  /** Returns the shared settings of a server that starts with the current files. */
  async start(): Promise<SharedSettingsSource> {
    const { settings, rows } = this.local
    const table = new ZoneTable(createTable(2 ** 22, 0, 0), zoneTableSettings(settings))
    const telemetry = { event: () => undefined }
    using zones = new ZoneFiles({ directory: settings.dns.zonesDir, table, telemetry })
    await zones.load()
    const dns = { zoneSources: zones.sources }
    return new SharedSettingsSource({ settings, rows, dns, engine: {} as never })
  }

  async copyFrom(source: Host): Promise<string> {
    return installSharedSettings(await (await source.start()).pack(), this.local).join('\n')
  }
}

async function expectMatch(a: Host, b: Host): Promise<void> {
  expect((await b.start()).digests()).toEqual((await a.start()).digests())
}

test('a copy makes settings, secret files and zones match, and a second copy changes nothing', async () => {
  const a = new Host({
    'cairn.toml': `forward = ["10.0.0.2"]\nworkers = 7\nlocalities = ["10.1.0.0/16=bj"]
      [dns.forward_zones]\n"corp.example." = ["10.0.0.3"]
      [notify.team]\nurl = "https://hooks.example/s3cret"\nsecret_file = "DIR/secret"\n`,
    secret: 'hunter2\n',
    'zones/a.test.zone': `${ZONE}$INCLUDE parts/hosts\n`,
    'zones/parts/hosts': 'www A 10.0.0.8\n',
  })
  const b = new Host({ 'conf.d/other.toml': '' })
  const printed = await b.copyFrom(a)
  await expectMatch(a, b)
  const { dns, notify } = b.local.settings
  expect(dns).toMatchObject({ forward: ['10.0.0.2:53'], workers: 1 })
  expect(readFileSync(notify[0]?.secretFile ?? '', 'utf8')).toBe('hunter2\n')
  expect(statSync(notify[0]?.secretFile ?? '').mode & 0o777).toBe(0o600)
  expect(b.read('zones/parts/hosts')).toBe('www A 10.0.0.8\n')
  expect(printed).toContain('dns.forward = ["10.0.0.2:53"]')
  expect(printed).not.toMatch(/s3cret|hunter2/)
  expect(await b.copyFrom(a)).toBe('')
})

test('a copy removes what the source lacks, in every form, and keeps old zone files', async () => {
  const a = new Host({
    'cairn.toml': 'forward_zones = { "x.test." = ["10.0.0.4"] }\n[access]\ntoken_ttl = "2h"\n',
    'zones/a.test.zone': ZONE,
  })
  const b = new Host({
    'cairn.toml': `ttl = "9s" # short\nforward = [\n"10.0.0.9",\n]
      [dns.forward_zones]\n"corp.example." = ["10.0.0.3"]
      [notify.old]\nurl = "https://hooks.example/"\n[log]\nlevel = "warn" # keep\n`,
    'conf.d/x.toml': 'dns.ttl = "8s"\n[access]\nlogin_life = "3h"\n',
    'zones/a.test.zone': `${ZONE}old A 10.0.0.2\n`,
    'zones/b.test.zone': ZONE,
  })
  await b.copyFrom(a)
  await expectMatch(a, b)
  expect(b.local.settings.notify).toEqual([])
  expect(b.read('cairn.toml')).toContain('level = "warn" # keep')
  expect(b.read('zones/a.test.zone.replaced')).toContain('old A')
  expect(b.read('zones/b.test.zone.replaced')).toBe(ZONE)
})

test.each([
  ['forward = ["10.0.0.2", "127.0.0.1:5353"]', '127.0.0.1:5353'],
  ['forward = ["::1"]', '[::1]:53'],
  ['forward_zones = { "consul." = ["127.0.0.2:8600"] }', '127.0.0.2:8600'],
  ['forward_zones = { "127.10.in-addr.arpa." = ["10.127.0.1"] }', undefined],
  ['recursion_allow = ["127.0.0.1/32"]', undefined],
])('a copy of %s warns of the loopback upstream %s', async (setting, upstream) => {
  const printed = await new Host().copyFrom(new Host({ 'cairn.toml': setting }))
  expect(/Warning: .* at (.*)\.\n/.exec(printed)?.[1]).toBe(upstream)
})

test.each([
  ['dns.cookie_secret', 'cookie_secret = ["SECRET"]'],
  ['dns.tsig_keys', 'tsig_keys = { transfer = "SECRET" }'],
  ['notify.team.url', '[notify.team]\nurl = "https://hooks.example/SECRET"'],
])('%s arrives only in a private file, and can be changed and passed on', async (key, text) => {
  const b = new Host()
  const c = new Host()
  for (const secret of ['ab'.repeat(16), 'cd'.repeat(16)]) {
    const a = new Host({ 'cairn.toml': text.replace('SECRET', secret) })
    await b.copyFrom(a)
    expect(b.read('cairn.toml')).not.toContain(secret)
    expect(statSync(join(b.dir, 'data/shared-files', key)).mode & 0o777).toBe(0o600)
    await c.copyFrom(b)
    await expectMatch(a, c)
  }
})

test.each([
  [undefined, 'does not exist'],
  ['hunter2', 'must hold a TOML value'],
  ['"hunter2"', 'not a valid value'],
])("a secret's file with the text %s is an error that does not quote it", (text, expected) => {
  const env = { CAIRN_DNS_COOKIE_SECRET: 'file:/secret' }
  const sources = { file: undefined, env, flags: [], readFile: () => text }
  const [mistake] = resolveSettings(sources, { name: 'a', cores: 1 }).mistakes
  expect(mistake?.what).toContain(expected)
  expect(mistake?.what).not.toContain('hunter2')
})

test('a new drop-in is as private as the main settings file', async () => {
  const b = new Host({ 'conf.d/other.toml': '' })
  chmodSync(join(b.dir, 'cairn.toml'), 0o640)
  await b.copyFrom(new Host({ 'cairn.toml': '[notify.team]\nurl = "https://hooks.example/s"\n' }))
  expect(statSync(join(b.dir, 'conf.d/shared.toml')).mode & 0o777).toBe(0o640)
})

test.each([
  [{}, '/var/lib/cairn/zones'],
  [{ CAIRN_DNS_ZONES_DIR: '/etc/cairn/zones' }, '/etc/cairn/zones'],
])('with the settings %j, the zones of the service are in %s', (zones, expected) => {
  const env = { CAIRN_SERVER_DATA_DIR: '/var/lib/cairn', ...zones }
  const local = resolveSettings({ file: undefined, env, flags: [] }, { name: 'a', cores: 1 })
  expect(findZonesDir({ ...local, file: '/etc/cairn/cairn.toml' })).toBe(expected)
})

test('a zone file that is a link is kept as a link, not as a copy of its target', async () => {
  const b = new Host({ private: 'secret', 'zones/other': '' })
  symlinkSync(join(b.dir, 'private'), join(b.dir, 'zones/a.test.zone'))
  await b.copyFrom(new Host({ 'zones/a.test.zone': ZONE }))
  expect([b.read('zones/a.test.zone'), b.read('private')]).toEqual([ZONE, 'secret'])
  expect(lstatSync(join(b.dir, 'zones/a.test.zone.replaced')).isSymbolicLink()).toBe(true)
})

test('a member that has not loaded its zones yet gives no copy', async () => {
  const deps = { ...new Host().local, dns: { zoneSources: undefined }, engine: {} as never }
  await expect(new SharedSettingsSource(deps).pack()).rejects.toMatchObject({ code: 'unavailable' })
})

test('a change in an included file changes the digest of the zone', async () => {
  const [a, b] = ['1', '2'].map(
    (last) =>
      new Host({ 'zones/a.test.zone': `${ZONE}$INCLUDE x\n`, 'zones/x': `w A 10.0.0.${last}` }),
  )
  expect((await a?.start())?.digests().zones).not.toEqual((await b?.start())?.digests().zones)
})

test('a broken zone and whatever either member lists in cluster.may_differ are not copied', async () => {
  const a = new Host({
    'cairn.toml': 'ttl = "1s"\nforward = ["10.0.0.1"]\n[cluster]\nmay_differ = ["dns.ttl"]\n',
    'zones/a.test.zone': 'nonsense',
  })
  const b = new Host({
    'cairn.toml': 'ttl = "2s"\n[cluster]\nmay_differ = ["dns.forward", "b.test"]\n',
    'zones/a.test.zone': ZONE,
    'zones/b.test.zone': ZONE,
  })
  expect(await b.copyFrom(a)).toMatch(/^Warning: a\.test\. was not copied.*$/)
})

test('a new member reserves a broken zone, until it gets the corrected file', async () => {
  const settings = { 'cairn.toml': '[cluster]\nmay_differ = ["own.test."]\n' }
  const b = new Host({})
  const broken = new Host({ ...settings, 'zones/a.test.zone': 'nonsense' })
  expect(await b.copyFrom(broken)).toContain('SERVFAIL')
  expect(unpackBundle(await (await b.start()).pack()).omitted).toEqual(['a.test.'])
  const corrected = new Host({ 'zones/a.test.zone': ZONE })
  await b.copyFrom(corrected)
  await expectMatch(corrected, b)
})

const zone = (path: string) => ({ zones: [{ zone: 'a.test.', files: { [path]: '' } }] })

test('a copied secret may not name a file of the receiver', async () => {
  const b = new Host({ private: '"https://hooks.example/s"' })
  const packed = await packBundle({
    ...EMPTY,
    values: { 'notify.team.url': `"file:${b.dir}/private"` },
  })
  expect(() => installSharedSettings(packed, b.local)).toThrow('names a file')
  expect(b.local.settings.notify).toEqual([])
})

test.each(['cairn.toml', 'conf.d/x.toml', 'register.env'])(
  'zones in the settings directory cannot bring %s',
  async (name) => {
    const b = new Host({ 'conf.d/zones.toml': 'dns.zones_dir = "DIR"' })
    const packed = await packBundle({ ...EMPTY, ...zone(name) })
    expect(() => installSharedSettings(packed, b.local)).toThrow('could replace settings')
    expect(await b.copyFrom(new Host({ 'zones/a.test.zone': ZONE }))).toContain('written')
  },
)

describe('nothing is written if the copy has', () => {
  test.each<[string, Partial<SharedBundle>, string]>([
    ['a setting that is not shared', { values: { 'backup.keep': '1' } }, 'not a shared setting'],
    ['an unknown setting', { values: { 'dns.future': '1' } }, 'unknown key'],
    ['an invalid value', { values: { 'dns.ttl': '"9h"' } }, 'dns.ttl: must be'],
    ['two settings in one value', { values: { 'dns.ttl': '1\nport = 1' } }, 'cannot be edited'],
    ['a path in place of contents', { values: { 'dns.tsig_keys_file': '"x"' } }, 'not a shared'],
    ['a path as a key', { contents: { '../x': '' } }, 'is not a setting'],
    ['a parent directory', zone('../cairn.toml'), 'outside dns.zones_dir'],
    ['an absolute path', zone('/a.test.zone'), 'outside dns.zones_dir'],
  ])('%s', async (_, part, message) => {
    const b = new Host()
    const before = b.read('cairn.toml')
    const packed = await packBundle({ ...EMPTY, ...zone('a.test.zone'), ...part })
    expect(() => installSharedSettings(packed, b.local)).toThrow(message)
    expect(b.read('cairn.toml')).toBe(before)
    expect(existsSync(join(b.dir, 'zones'))).toBe(false)
  })
})

const sharedOn = (name: string, cores: number, memoryBytes: number) => {
  const sources = { file: undefined, env: {}, flags: [] }
  return resolveSettings(sources, { name, cores, memoryBytes }).rows.filter((row) => row.shared)
}

test('no shared setting has a default that depends on the host', () => {
  expect(sharedOn('a', 1, 2 ** 29)).toEqual(sharedOn('b', 64, 2 ** 36))
})

test('a joining host learns which settings it lacks, and that it needs keepalived', async () => {
  const a = new Host({
    'cairn.toml': 'workers = 7\nport = 53\nttl = "9s"\n[cluster]\nfloating_address = "192.0.2.53"',
    'conf.d/network.toml': '[server]\nname = "a"\nlisten = ["0.0.0.0"]',
  })
  const packed = await (await a.start()).pack()
  const { rows } = new Host({ 'cairn.toml': 'port = 53' }).local
  expect(adviseOnSettings(packed, rows, true).slice(1)).toEqual([
    '  server.listen = ["0.0.0.0"]',
    '  dns.workers = 7',
  ])
  expect(adviseOnSettings(packed, rows, false).at(-1)).toContain('cairn cluster float 192.0.2.53')
  expect(adviseOnSettings(await packBundle(EMPTY), rows, false)).toEqual([])
})

test('a backup includes what may differ, and the files of a broken zone within the directory', async () => {
  const a = new Host({
    'cairn.toml': 'ttl = "1s"\n[cluster]\nmay_differ = ["dns.ttl", "b.test"]\n',
    'zones/a.test.zone': `${ZONE}$INCLUDE x\n$INCLUDE typo\n$INCLUDE ../cairn.toml\n`,
    'zones/x': 'nonsense',
    'zones/b.test.zone': ZONE,
  })
  const source = await a.start()
  const { values, zones, omitted } = unpackBundle(await source.packForBackup())
  expect([values, omitted]).toEqual([{ 'dns.ttl': '"1s"' }, []])
  expect(zones.map(({ files, isBroken }) => [Object.keys(files), isBroken])).toEqual([
    [['a.test.zone', 'x'], true],
    [['b.test.zone'], false],
  ])
  truncateSync(join(a.dir, 'zones/b.test.zone'), 65 * 2 ** 20)
  expect(unpackBundle(await source.packForBackup())).toMatchObject({
    values,
    omitted: ['a.test.', 'b.test.'],
  })
})

test('a bundle of 0.11.0 leaves the values alone that were its defaults', async () => {
  const text =
    'forward_order = "fastest"\nforward_single_labels = true\nforward_private_reverse = true'
  const host = new Host({ 'cairn.toml': `${text}\nttl = "9s"\n` })
  const old = gzipSync(JSON.stringify({ version: 1, ...EMPTY })).toString('base64')
  // A download packs the bundle of a stored backup again.
  for (const packed of [old, await redactBundle(old)]) {
    installSharedSettings(packed, host.local)
    expect(host.read('cairn.toml')).toContain(text)
    expect(host.read('cairn.toml')).not.toContain('9s')
  }
  await host.copyFrom(new Host())
  expect(host.read('cairn.toml')).not.toContain('forward_')
})

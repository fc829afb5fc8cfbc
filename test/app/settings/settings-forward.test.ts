import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { expect, onTestFinished, test } from 'vitest'
import { checkZones } from '../../../src/app/server/dns/check-zones.ts'
import { buildRouting, forwardData } from '../../../src/app/server/dns/forward-settings.ts'
import { hasRotateOption, parseResolvConf } from '../../../src/core/dns/forward/upstream-address.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { formatEffectiveSettings } from '../../../src/app/settings/show.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'

const HOST = { name: 'vm1', cores: 4 }

function read(toml: string, flags: readonly (readonly [string, string])[] = []) {
  const file = parseToml('cairn.toml', toml)
  if ('what' in file) throw new Error(file.what)
  const uses = flags.map(([key, text]) => ({ key, written: `--${key}`, text }))
  return resolveSettings({ file, env: {}, flags: uses }, HOST)
}

const TABLE = `[dns]
forward = ["1.1.1.1", "10.0.0.2:5353", "::1"]
forward_zones = { "Corp.example" = ["10.0.0.3", "10.0.0.4"], "10.in-addr.arpa." = "10.0.0.5" }
`

test('name servers and suffixes, in a table and in flags', () => {
  const zones: readonly (readonly [string, readonly string[]])[] = [
    ['corp.example.', ['10.0.0.3:53', '10.0.0.4:53']],
    ['10.in-addr.arpa.', ['10.0.0.5:53']],
  ]
  const text = 'Corp.example=10.0.0.3 10.0.0.4,10.in-addr.arpa.=10.0.0.5'
  const flags: readonly (readonly [string, string])[] = [
    ['dns.forward', '1.1.1.1,10.0.0.2:5353,::1'],
    ['dns.forward_zones', text],
  ]
  for (const { settings, mistakes } of [read(TABLE), read('', flags)]) {
    expect(mistakes).toEqual([])
    expect(settings.dns.forward).toEqual(['1.1.1.1:53', '10.0.0.2:5353', '[::1]:53'])
    expect([...settings.dns.forwardZones]).toEqual(zones)
  }
})

test('the printed settings are an equivalent settings file', () => {
  const first = read(`${TABLE}resolv_conf = "/etc/resolv.conf"\n`)
  const again = read(formatEffectiveSettings(first.rows))
  expect(again.mistakes).toEqual([])
  expect(again.settings).toEqual(first.settings)
})

test.each([
  ['forward = ["dns.google"]', 'dns.google'],
  ['forward = ["1.1.1.1:99999"]', '99999'],
  ['forward_zones = { "a..b" = "1.1.1.1" }', 'a..b'],
  ['forward_zones = { "a.b" = [] }', 'a.b'],
  ['forward_zones = { "a.b" = "1.1.1.1", "A.B." = "1.1.1.2" }', 'twice'],
  ['forward_zones = "1.1.1.1"', 'name servers'],
  ['resolv_conf = "resolv"', 'resolv'],
  ['resolv_conf = true', 'true'],
  ['recursion_allow = ["10.0.0.0/40"]', '10.0.0.0/40'],
  ['recursion_allow = ["near"]', 'near'],
])('rejects %s', (line, named) => {
  const { mistakes } = read(`[dns]\n${line}\n`)
  expect(mistakes).toHaveLength(1)
  expect(mistakes[0]?.what).toContain(named)
})

test('forwarding is off unless upstream servers are configured', () => {
  expect(buildRouting(read('').settings.dns, undefined).isEnabled).toBe(false)
  const data = forwardData(read(TABLE).settings)
  // The limits are divided among two workers.
  expect(data.cacheBytes).toBe(2 ** 25)
  expect(data.inFlightMax).toBe(1_000)
  expect(data.allow).toContain('127.0.0.0/8')
  expect(data.allow).not.toContain('attached')
  expect(data.loop.label).toMatch(/^[0-9a-f]{24}$/)
  expect(data.loop.label).not.toBe(data.loop.proof)
})

test.each([
  ['', '', [0, 1]],
  ['', 'options ndots:2 rotate', [0, 0]],
  ['', '# options rotate', [0, 1]],
  ['forward = ["10.0.0.2", "10.0.0.3"]', '', [0, 1, 2]],
  ['forward = ["10.0.0.2", "10.0.0.3"]\nforward_order = "fastest"', '', [0, 0, 1]],
  ['forward = ["10.0.0.2", "10.0.0.3"]\nforward_order = "listed"', '', [0, 1, 2]],
])('%j and a resolv.conf with %j give the tiers %j', (toml, options, tiers) => {
  const text = `nameserver 10.0.0.1\nnameserver 10.0.0.2\n${options}\n`
  const file = { servers: parseResolvConf(text), rotates: hasRotateOption(text) }
  const { routes } = buildRouting(read(`[dns]\n${toml}\n`).settings.dns, file)
  expect(routes[0]?.servers.map(({ tier }) => tier)).toEqual(tiers)
})

test.each([
  ['auto', '10.0.0.2 203.0.113.9 10.0.0.1 192.0.2.2 192.0.2.1 192.0.2.3'],
  ['listed', '192.0.2.2 10.0.0.2 192.0.2.1 203.0.113.9 192.0.2.3 10.0.0.1'],
])('the order %s asks %s', (order, expected) => {
  const forward = 'forward = ["192.0.2.2", "10.0.0.2", "192.0.2.1", "203.0.113.9"]'
  const { dns } = read(`[dns]\n${forward}\nforward_order = "${order}"`).settings
  const servers = parseResolvConf('nameserver 192.0.2.3\nnameserver 10.0.0.1\n')
  const [route] = buildRouting(dns, { servers, rotates: false }, ['203.0.113.5/24']).routes
  expect(route?.servers.map(({ address }) => address).join(' ')).toBe(expected)
  expect(route?.servers.map(({ tier }) => tier)).toEqual([0, 1, 2, 3, 4, 5])
})

test('a public server is a fallback even if resolv.conf rotates its servers', () => {
  const servers = parseResolvConf('nameserver 192.0.2.3\nnameserver 10.0.0.1\nnameserver 10.0.0.2')
  const [route] = buildRouting(read('').settings.dns, { servers, rotates: true }).routes
  expect(route?.servers.map(({ address, tier }) => `${tier} ${address}`)).toEqual([
    '0 10.0.0.1',
    '0 10.0.0.2',
    '1 192.0.2.3',
  ])
})

test.each([
  ['forward = ["10.0.0.2", "192.0.2.1"]', []],
  ['forward = ["10.0.0.2", "192.0.2.1"]\nforward_order = "fastest"', ['dns.forward_order']],
  ['forward = ["10.0.0.2", "192.0.2.1"]\nforward_order = "listed"', []],
  ['forward = ["10.0.0.2", "fe80::1%eth0", "100.100.2.136"]\nforward_order = "fastest"', []],
  [
    'forward_zones = { corp = ["fd00::1", "2001:db8::1"] }\nforward_order = "fastest"',
    ['dns.forward_order'],
  ],
  ['forward_zones = { "prod.nacos" = "10.0.0.2", xnacos = "10.0.0.2" }', ['prod.nacos. has no']],
  ['forward_per_client_max = 20', ['SERVFAIL']],
  ['forward = ["10.0.0.2", "10.0.0.3"]\nforward_trusted = ["10.0.0.2"]', ['fail validation']],
  ['forward = ["10.0.0.2:5335"]\nforward_trusted = ["10.0.0.2"]', ['has no effect']],
  ['forward = ["10.0.0.2"]\nforward_trusted = ["10.0.0.2:53"]', []],
  ['forward_in_flight_max = 150\nworkers = 1', []],
  ['forward_in_flight_max = 150\nworkers = 2', ['more than 75']],
])('%j is accepted with the warnings %j', (toml, expected) => {
  const { mistakes, warnings } = read(`[dns]\n${toml}\n`)
  expect(mistakes).toEqual([])
  expect(warnings).toMatchObject(expected.map((text) => ({ what: expect.stringContaining(text) })))
})

test.each([
  ['', 'auto'],
  ['forward_mixed_case = "auto"', 'auto'],
  ['forward_mixed_case = true', true],
  ['forward_mixed_case = false', false],
])('%j gives the workers the case randomization %j', (line, expected) => {
  expect(forwardData(read(`[dns]\n${line}`).settings).randomizesCase).toBe(expected)
})

test.each([
  ['forward = ["10.0.0.1"]', 1],
  ['forward_zones = { "example." = ["10.0.0.1"] }', 1],
  ['forward_zones = { "ad.corp.example." = ["10.0.0.1"] }', 0],
  ['', 0],
])('with %j, a delegation in a zone file gets %i warnings', async (line, count) => {
  const folder = mkdtempSync(`${tmpdir()}/cairn-zones-`)
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const zone = '$TTL 60\n@ SOA a. b. 1 1 1 1 1\n@ NS a.\nAD NS a.\nAD NS b.\n'
  writeFileSync(`${folder}/corp.example.zone`, zone)
  const { warnings } = await checkZones(read(`[dns]\nzones_dir = "${folder}"\n${line}`).settings)
  const warning = expect.stringContaining('corp.example. delegates ad.corp.example.')
  expect(warnings).toEqual(Array<unknown>(count).fill(warning))
})

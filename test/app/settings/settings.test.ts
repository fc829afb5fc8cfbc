import { parse } from 'smol-toml'
import { expect, test } from 'vitest'
import { listSettings } from '../../../src/app/settings/list.ts'
import { integer, textType } from '../../../src/app/settings/value-types.ts'
import { resolveSettings, type Env, type SettingFlag } from '../../../src/app/settings/read.ts'
import {
  formatEffectiveSettings,
  formatSettingsErrors,
  formatSettingsHelp,
} from '../../../src/app/settings/show.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { describeSettings } from '../../../src/app/settings/settings.ts'

const HOST = { name: 'vm1', cores: 4 }
const TABLE = listSettings(HOST)

interface Input {
  readonly toml?: string
  readonly env?: Env
  readonly flags?: readonly (readonly [string, string])[]
}

function read({ toml = '', env = {}, flags = [] }: Input) {
  const file = parseToml('cairn.toml', toml)
  if ('what' in file) throw new Error(file.what)
  const uses: SettingFlag[] = flags.map(([key, text]) => ({ key, written: `--${key}`, text }))
  return resolveSettings({ file, env, flags: uses }, HOST)
}

function errorsFor(input: Input): readonly string[] {
  return formatSettingsErrors(read(input).mistakes).split('\n').slice(0, -1)
}

/** Returns the text as it is read from a file that was saved as Latin-1. */
function latin1(text: string): string {
  return Buffer.from(text, 'latin1').toString()
}

test('the defaults are valid and unchanged', () => {
  const { settings, mistakes } = read({})
  expect(mistakes).toEqual([])
  expect(settings).toMatchObject({
    server: { name: 'vm1', dataDir: './data', listen: ['127.0.0.1', '::1'] },
    http: {
      port: 8848,
      bodyMaxBytes: 10_485_760,
      bodiesBytesMax: 134_217_728,
      answersBytesMax: 268_435_456,
      pipelinedMax: 8,
      connectionsMax: 10_000,
      connectionsPerClientMax: 2_000,
    },
    grpc: {
      port: 9848,
      tlsCert: '',
      tlsKey: '',
      messageBytesMax: 10 * 2 ** 20,
      arrivingBytesMax: 128 * 2 ** 20,
      unreadBytesMax: 256 * 2 ** 20,
      watchesMax: 500_000,
      connectionsMax: 20_000,
      connectionsPerClientMax: 5_000,
      requestsMax: 2_000,
    },
    peer: { port: 7848 },
    dns: { port: 5300, zone: ['nacos.'], workers: 2, ttlSeconds: 0, negativeTtlSeconds: 5 },
    naming: { emptyServiceMs: 60_000, metadataBytesMax: 8_192 },
    log: { level: 'info', format: 'auto' },
  })
  expect(settings.dns.nsid).toBe('vm1')
})

test.each([
  [1, 1],
  [2, 1],
  [3, 2],
  [200, 2],
])('%i cores give %i DNS workers', (cores, workers) => {
  const { settings } = resolveSettings(
    { file: undefined, env: {}, flags: [] },
    { name: 'a', cores },
  )
  expect(settings.dns.workers).toBe(workers)
})

test.each(TABLE)(
  '$key has a description, a variable and a flag',
  ({ key, env, flag, doc, expects }) => {
    expect(key).toMatch(/^[a-z]+\.[a-z_]+$/)
    expect(env).toBe(`CAIRN_${key.replace('.', '_').toUpperCase()}`)
    expect(flag).toBe(key.replaceAll('_', '-'))
    expect(doc).toMatch(/^.{15,95}[.]$/)
    expect(expects).not.toBe('')
  },
)

// No setting is marked `secret` yet, so none is excluded.
test.each(TABLE)('$key is read the same from the file, the environment and a flag', (row) => {
  const [section = '', leaf = ''] = row.key.split('.')
  const text = plain(row.defaultText)
  const places = [
    read({ toml: `[${section}]\n${leaf} = ${row.defaultText}\n` }),
    read({ env: text === '' ? {} : { [row.env]: text } }),
    read({ flags: [[row.key, text]] }),
  ]
  for (const { settings, mistakes } of places) {
    expect(mistakes).toEqual([])
    expect(settings).toEqual(read({}).settings)
  }
  const origins = places.map((place) => place.rows.find(({ key }) => key === row.key)?.origin)
  const inEnv = text === '' ? 'default' : row.env
  expect(origins).toEqual([`cairn.toml:2:${leaf.length + 4}`, inEnv, `--${row.key}`])
})

/** Converts a TOML value to its command-line form. */
function plain(toml: string): string {
  const value: unknown = parse(`value = ${toml}`)['value']
  if (Array.isArray(value)) return value.join(',')
  return typeof value === 'object' ? '' : toml.replaceAll('"', '')
}

test('flags override the environment, which overrides the file', () => {
  const toml = 'dns.ttl = "1s"\ndns.negative_ttl = "2s"\ndns.port = 1'
  const env = { CAIRN_DNS_TTL: '3s', CAIRN_DNS_NEGATIVE_TTL: '4s' }
  const { settings } = read({ toml, env, flags: [['dns.ttl', '5s']] })
  expect(settings.dns).toMatchObject({ port: 1, negativeTtlSeconds: 4, ttlSeconds: 5 })
})

test('the gRPC and peer ports are derived from http.port', () => {
  const { settings } = read({ flags: [['http.port', '18848']] })
  expect([settings.grpc.port, settings.peer.port]).toEqual([19_848, 17_848])
})

test.each([
  ['ttl = 9', 9],
  ['ttl = "9"', 9],
  ['ttl = "9s"', 9],
  ['ttl = "1m30s"', 90],
  ['ttl = "9000ms"', 9],
])('a duration is written %s', (toml, seconds) => {
  expect(read({ toml: `[dns]\n${toml}` }).settings.dns.ttlSeconds).toBe(seconds)
})

test('a duration without a unit is in seconds in variables, flags and tables too', () => {
  const toml = '[dns]\nnamespace_ttl = { staging = 5 }'
  const { settings } = read({
    toml,
    env: { CAIRN_DNS_TTL: '9' },
    flags: [['dns.serve_stale', '60']],
  })
  expect([settings.dns.ttlSeconds, settings.dns.serveStaleMs]).toEqual([9, 60_000])
  expect([...settings.dns.namespaceTtl.values()]).toEqual([5])
})

test('all errors are reported at once, each with its position and a suggestion', () => {
  const toml = `port = 5
[dns]
lisen = "::1"
ttl = 5.5
zone = ["a", "b..", 3]
[dsn]
port = 53
[log]
level = "loud"
[naming]
metadata_bytes_max = "9"
ttl = "4s"`
  const env = { CAIRN_HTTP_PORT: '99999999', CAIRN_DNS_TTTL: '5s', CAIRN_SERVICE_HOST: '10.0.0.1' }
  expect(errorsFor({ toml, env })).toEqual([
    'CAIRN_DNS_TTTL unknown variable, did you mean CAIRN_DNS_TTL?',
    'CAIRN_HTTP_PORT http.port: must be 0…65535, got 99999999',
    'cairn.toml:1:1 port: the key must be inside a [section], did you mean http.port or grpc.port or peer.port?',
    'cairn.toml:3:1 dns.lisen: unknown key, did you mean server.listen?',
    'cairn.toml:4:7 dns.ttl: must be a whole number of seconds, got 5.5',
    'cairn.toml:5:8 dns.zone: expected a DNS name such as nacos., got "b.."; expected a DNS name such as nacos., got 3',
    'cairn.toml:6:2 dsn: unknown section, did you mean dns?',
    'cairn.toml:9:9 log.level: expected debug or info or warn or error, got "loud"',
    'cairn.toml:11:22 naming.metadata_bytes_max: expected a size such as 64MiB, got "9" (add a unit: B, KiB, MiB, GiB)',
    'cairn.toml:12:1 naming.ttl: unknown key, did you mean dns.ttl?',
  ])
})

test.each<[Input, string]>([
  [{ flags: [['dns.ttl', '90m']] }, '--dns.ttl dns.ttl: must be 0s…3600s, got 90m'],
  [
    { flags: [['dns.ttl', '1500ms']] },
    '--dns.ttl dns.ttl: must be a whole number of seconds, got "1500ms"',
  ],
  [{ flags: [['dns.workers', '0']] }, '--dns.workers dns.workers: must be 1…64, got 0'],
  [{ flags: [['dns.workers', '1e1']] }, 'expected an integer 1…64, got "1e1"'],
  [{ toml: 'dns.workers = 1.5' }, 'cairn.toml:1:15 dns.workers: expected an integer 1…64, got 1.5'],
  [{ toml: 'dns.workers = inf' }, 'expected an integer 1…64, got Infinity'],
  [{ toml: 'dns.fail_open = "maybe"' }, 'dns.fail_open: expected true or false, got "maybe"'],
  [{ toml: 'dns = 5' }, 'cairn.toml:1:1 dns: the key must be inside a [section]'],
  [{ toml: '[[dns]]\nport = 5' }, 'cairn.toml:1:3 dns: expected one table, got an array'],
  [{ toml: 'server.listen = []' }, '1 or more entries'],
  [{ toml: 'server.listen = "db.test"' }, 'an IPv4 or IPv6 address, got "db.test"'],
  [{ env: { CAIRN_DNS_ANSWERS: '65' } }, 'expected auto, all or 1…64, got "65"'],
  [{ toml: 'dns.answers = true' }, 'expected auto, all or 1…64, got true'],
  [{ toml: 'dns.reverse_zones = ["example.org"]' }, 'each a reverse zone'.slice(5)],
  [{ env: { CAIRN_DNS_NAMESPACE_ALIASES: 'prod' } }, 'expected label = a namespace id, got "prod"'],
  [{ toml: '[dns.namespace_aliases]\n"a.b" = "x"' }, '"a.b" is not a DNS label'],
  [{ toml: '[dns.namespace_aliases]\na = "x"\nA = "y"' }, '"a" appears twice'],
  [{ toml: '[dns.group_aliases]\na = "x y"' }, '"a": expected a group name, got "x y"'],
  [
    { toml: 'http.port = 5300' },
    'cairn.toml:1:13 http.port: port 5300 is already used by dns.port',
  ],
  [{ flags: [['dns.tcp_connections_per_client_max', '1001']] }, 'must not exceed'],
  [
    { toml: latin1('server.data_dir = "/srv/büro"') },
    'cairn.toml:1:19 server.data_dir: not valid UTF-8; save the file as UTF-8',
  ],
  [{ toml: latin1('[dns.group_aliases]\n"büro" = "x"') }, 'dns.group_aliases: not valid UTF-8'],
  [{ env: { CAIRN_SERVER_NAME: latin1('büro') } }, 'server.name: not valid UTF-8'],
  [{ toml: 'dns.port = 12345678901234567890' }, 'got 12345678901234567890'],
  [{ env: { CAIRN_SERVER_NAME: 'a\nb' } }, 'server.name: expected a name, got "a\\nb"'],
])('rejects %j', (input, what) => {
  const errors = errorsFor(input)
  expect(errors).toHaveLength(1)
  expect(errors[0]).toContain(what)
})

test('a comment in another encoding is accepted, but UTF-16 is reported', () => {
  expect(errorsFor({ toml: latin1('dns.port = 1 # für alle') })).toEqual([])
  const utf16 = new TextDecoder().decode(Buffer.from('\uFEFFdns.port = 1', 'utf16le'))
  const what = 'not valid UTF-8; save the file as UTF-8'
  expect(parseToml('a.toml', utf16)).toEqual({ where: 'a.toml:1:1', what })
})

test('a syntax error is reported with its position', () => {
  expect(parseToml('cairn.toml', '[dns]\nport = = 3')).toMatchObject({ where: 'cairn.toml:2:8' })
})

test('an invalid value is an error even if it is overridden', () => {
  expect(errorsFor({ toml: 'dns.port = -1', flags: [['dns.port', '53']] })).toHaveLength(1)
})

test('lists and tables are read from all sources', () => {
  const { settings } = read({
    toml: '[dns.namespace_aliases]\nPROD = "6f2b"\n',
    env: { CAIRN_DNS_GROUP_ALIASES: 'shop=SHOP_GROUP, x=Y' },
    flags: [
      ['server.listen', '0.0.0.0'],
      ['server.listen', '::,0.0.0.0'],
      ['dns.zone', 'Nacos,svc.local.'],
    ],
  })
  expect(settings.server.listen).toEqual(['0.0.0.0', '::'])
  expect(settings.dns.zone).toEqual(['nacos.', 'svc.local.'])
  expect(settings.dns.namespaceAliases).toEqual(new Map([['prod', '6f2b']]))
  expect(settings.dns.groupAliases).toEqual(
    new Map([
      ['shop', 'SHOP_GROUP'],
      ['x', 'Y'],
    ]),
  )
})

test('cairn settings prints an equivalent settings file', () => {
  const toml = 'dns.ttl = "2m"\ndns.answers = 3\n[dns.namespace_aliases]\nprod = "6f2b"\n'
  const first = read({ toml, env: { CAIRN_HTTP_BODY_MAX: '3KiB' } })
  const printed = formatEffectiveSettings(first.rows)
  expect(printed).toMatch(/^dns\.ttl = "2m" +# cairn\.toml:1:11$/m)
  expect(read({ toml: printed }).settings).toEqual(first.settings)
})

test('a secret is never printed', () => {
  const secret = { key: 'auth.password', formatted: '"hunter2"', isSecret: true, origin: 'CAIRN_X' }
  const printed = formatEffectiveSettings([secret])
  expect(printed).toContain('auth.password = "********"')
  expect(printed).not.toContain('hunter2')
  const listed = { ...TABLE[0], key: 'auth.password', defaultText: '"hunter2"', isSecret: true }
  expect(
    formatSettingsHelp([
      { ...listed, env: '', flag: '', doc: '', expects: '', arity: 'one', short: undefined },
    ]),
  ).not.toContain('hunter2')
})

test('settings are deeply frozen', () => {
  const { settings } = read({})
  expect(Object.isFrozen(settings)).toBe(true)
  expect(Object.isFrozen(settings.dns)).toBe(true)
  expect(Object.isFrozen(settings.server.listen)).toBe(true)
})

test('a number is read as text and as TOML alike', () => {
  const kind = integer(0, 9)
  expect(kind.parse({ form: 'text', text: ' 7 ' })).toEqual({ ok: true, value: 7 })
  expect(kind.parse({ form: 'toml', value: 7 })).toEqual({ ok: true, value: 7 })
  expect(textType('a name', 3).parse({ form: 'toml', value: 'long' }).ok).toBe(false)
})

test('each key is described once', () => {
  const keys: string[] = []
  describeSettings((key, _kind, byDefault) => {
    keys.push(key)
    return byDefault
  }, HOST)
  expect(new Set(keys).size).toBe(keys.length)
})

test.each([
  ['listen = 0.0.0.0', 'listen = "0.0.0.0"'],
  ['listen = [0.0.0.0, ::] # all', 'listen = ["0.0.0.0", "::"]'],
  ['listen = 10.0.0.1, fd00::1\r', 'listen = ["10.0.0.1", "fd00::1"]'],
  ['drain = 1m30s', 'drain = "1m30s"'],
  ['body_max = 10MiB', 'body_max = "10MiB"'],
  ['url = nacos:8848', 'url = "…"'],
  ['url = https://user:secret@nacos', 'url = "…"'],
])('the error for the unquoted value in %j shows the corrected line', (line, corrected) => {
  expect(parseToml('cairn.toml', `[server]\n${line}\n`)).toMatchObject({
    what: `quote the value: ${corrected}`,
  })
})

test('a syntax error does not repeat an unquoted secret', () => {
  const secret = '00112233445566778899aabbccddeeff'
  const error = parseToml('cairn.toml', `[dns]\ncookie_secret = ${secret}\n`)
  expect(error).toHaveProperty('what', expect.not.stringContaining(secret))
})

test.each(['', '_DNS', '_HTTP', '_GRPC', '_SERVER', '_CLUSTER'])(
  'the variables that Kubernetes injects for the Service CAIRN%s are ignored',
  (suffix) => {
    const links = {
      SERVICE_HOST: '10.0.0.1',
      SERVICE_PORT: '53',
      SERVICE_PORT_DNS_TCP: '53',
      PORT: 'udp://10.0.0.1:53',
      PORT_53_UDP: 'udp://10.0.0.1:53',
      PORT_53_UDP_ADDR: '10.0.0.1',
      PORT_53_UDP_PORT: '53',
      PORT_53_UDP_PROTO: 'udp',
    }
    const env = Object.fromEntries(
      Object.entries(links).map(([name, value]) => [`CAIRN${suffix}_${name}`, value]),
    )
    const { mistakes, rows } = read({ env })
    expect(mistakes).toEqual([])
    expect(rows.filter(({ origin }) => origin !== 'default')).toEqual([])
  },
)

test.each([
  ['http.body_max = "1.5 MB"', '"1500KB"'],
  ['http.bodies_max = "512Mi"', '"512MiB"'],
  ['dns.ttl = "1min"', '"1m"'],
  ['dns.fail_open = "No"', 'false'],
  ['http.port = "8849"', '8849'],
  ['log.level = "WARNING"', '"warn"'],
  ['backup.time = "3:17"', '"03:17"'],
  ['backup.time = 03:17:00', '"03:17"'],
  ['backup.time = false', '"off"'],
  ['server.listen = ["localhost", "[::0]"]', '["127.0.0.1", "::1", "::"]'],
  ['http.proxies = ["localhost", "[fd00::]/8"]', '["127.0.0.1", "::1", "fd00::/8"]'],
  ['http.hosts = ["https://A.test:8443/"]', '["a.test"]'],
])('%s means %s', (toml, formatted) => {
  const { mistakes, rows } = read({ toml })
  expect(mistakes).toEqual([])
  expect(rows.find(({ key }) => toml.startsWith(`${key} `))?.formatted).toBe(formatted)
})

test.each(['server.data_dir', 'backup.dir', 'dns.zones_dir', 'dns.resolv_conf', 'cluster.ca'])(
  'a path that starts with ~ in %s causes a warning',
  (key) => {
    const what = `${key}: "~" is not expanded to a home directory; use an absolute path`
    expect(read({ flags: [[key, '~/x']] }).warnings).toEqual([
      { where: `--${key}`, what, isSuspicious: true },
    ])
    expect(read({ flags: [[key, './~/x']] }).warnings).toEqual([])
  },
)

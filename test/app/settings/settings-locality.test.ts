import { expect, test } from 'vitest'
import { resolveSettings, type Env } from '../../../src/app/settings/read.ts'
import { formatEffectiveSettings, formatSettingsErrors } from '../../../src/app/settings/show.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'
import { dnsViewsOf } from '../../../src/app/settings/dns-views.ts'
import { answerPolicy, listNamespacePolicies } from '../../../src/app/server/dns/settings.ts'
import { NamespaceIndex } from '../../../src/core/registry/namespace-keys.ts'

function read(toml: string, env: Env = {}) {
  const file = parseToml('cairn.toml', toml)
  if ('what' in file) throw new Error(file.what)
  return resolveSettings({ file, env, flags: [] }, { name: 'vm1', cores: 4 })
}

const LOCALITIES = [
  ['10.1.0.0/16', 'bj'],
  ['2001:db8::/32', 'sh'],
]

test.each<[string, string, Env]>([
  [
    'as tables',
    'dns.localities = [{ cidr = "10.1.0.0/16", cluster = "bj" }, { cidr = "2001:db8::/32", cluster = "sh" }]',
    {},
  ],
  ['as text', 'dns.localities = ["10.1.0.0/16=bj", "2001:db8::/32 = sh"]', {}],
  ['in the environment', '', { CAIRN_DNS_LOCALITIES: '10.1.0.0/16=bj, 2001:db8::/32=sh' }],
])('localities are written %s', (_, toml, env) => {
  const { settings, rows, mistakes } = read(toml, env)
  expect(mistakes).toEqual([])
  const found = settings.dns.localities.map(({ network, cluster }) => [network.text, cluster])
  expect(found).toEqual(LOCALITIES)
  expect(read(formatEffectiveSettings(rows)).settings.dns.localities).toEqual(
    settings.dns.localities,
  )
})

test.each([
  ['dns.localities = ["10.1.0.0/16"]', 'expected { cidr = "10.1.0.0/16", cluster = "bj" }'],
  ['dns.localities = ["10.1.0.0/33=bj"]', 'an address or a network'],
  ['dns.localities = ["10.1.0.0/16=b j"]', 'expected a cluster, got "b j"'],
  ['dns.localities = [{ cidr = "10.0.0.0/8", cluster = "bj", x = 1 }]', 'expected { cidr'],
  [
    'dns.localities = ["10.1.0.0/16=bj", "10.1.2.3/16=sh"]',
    '10.1.2.3/16 is mapped to two clusters, bj and sh',
  ],
  ['dns.locality_mode = "near"', 'expected off or prefer or spill or only, got "near"'],
  ['dns.ecs_trusted = ["everybody"]', 'an address or a network'],
  ['[dns.namespace_ttl]\n"a*b" = "5s"', '"a*b" is not a namespace'],
  ['[dns.namespace_ttl]\n"" = "5s"\npublic = "6s"', '"public" appears twice'],
  ['[dns.namespace_answers]\na = 65', '"a": expected auto, all or 1…64, got 65'],
  ['[dns.namespace_networks]\nprod = []', '"prod": expected a list'],
  ['[dns.namespace_networks]\nprod = "lan"', '"prod": expected an address or a network'],
  ['[dns.namespace_networks]\nprod = "::1"\nProd = "::1"', '"prod" appears twice (DNS ignores'],
  [
    `[dns.namespace_networks]\n${Array.from({ length: 256 }, (_, i) => `n${i} = "10.0.0.${i}"`).join('\n')}`,
    'supports at most 255 distinct lists',
  ],
  ['log.dns_sample = -1', 'log.dns_sample'],
])('rejects %s', (toml, what) => {
  const errors = formatSettingsErrors(read(toml).mistakes).trimEnd().split('\n')
  expect(errors).toHaveLength(1)
  expect(errors[0]).toContain(what)
})

test('a namespace has a TTL, a number of answers, or both', () => {
  const { settings } = read(
    'dns.ttl = "2s"\n[dns.namespace_ttl]\n"" = "9s"\nProd = "0s"\n' +
      '[dns.namespace_answers]\nProd = "all"\ndev = "auto"\n',
  )
  const index = new NamespaceIndex([{ id: '7f3c', name: 'dev' }], new Map())
  expect(answerPolicy(settings, listNamespacePolicies(settings, index))).toEqual({
    sites: new Set(),
    ttl: 2,
    graceMs: 35_000,
    failOpen: true,
    answers: 0,
    locality: 'prefer',
    namespaces: new Map([
      ['public', { ttl: 9 }],
      ['Prod', { ttl: 0, answers: -1 }],
      ['dev', { answers: 0 }],
      ['7f3c', { answers: 0 }],
    ]),
  })
})

test.each<[string, string, Env]>([
  [
    'as a table',
    '[dns.namespace_networks]\nPROD = ["10.1.0.0/16", "2001:db8::/32"]\ndev = "10.2.0.1"\n' +
      'live = ["2001:db8::/32", "10.1.0.0/16"]',
    {},
  ],
  [
    'in the environment',
    '',
    {
      CAIRN_DNS_NAMESPACE_NETWORKS:
        'prod=10.1.0.0/16 2001:db8::/32, dev=10.2.0.1, live=2001:db8::/32 10.1.0.0/16',
    },
  ],
])('networks of namespaces are written %s', (_, toml, env) => {
  const { settings, rows, mistakes } = read(toml, env)
  expect(mistakes).toEqual([])
  // Namespaces with the same networks share one view.
  const found = dnsViewsOf(settings).map(({ namespaces, networks }) => {
    return [namespaces, networks.map(({ bits }) => bits)]
  })
  expect(found).toEqual([
    [
      ['prod', 'live'],
      [16, 32],
    ],
    [['dev'], [32]],
  ])
  const again = read(formatEffectiveSettings(rows)).settings.dns.namespaceNetworks
  expect(again).toEqual(settings.dns.namespaceNetworks)
})

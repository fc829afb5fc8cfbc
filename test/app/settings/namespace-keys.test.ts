import { expect, test } from 'vitest'
import { findKeyDefects } from '../../../src/app/settings/namespace-keys.ts'
import { resolveSettings } from '../../../src/app/settings/read.ts'
import { parseToml } from '../../../src/app/settings/toml.ts'

const NAMESPACES = [
  { id: 'public', name: 'public' },
  { id: '7f3c', name: '生产 环境', dnsAlias: 'prod' },
  { id: 'Dev', name: 'Development' },
]
const VIEWS = '[dns.namespace_networks]\n'

test.each([
  [`${VIEWS}7f3c = "::1"\ndev = "::2"`, []],
  [`${VIEWS}PROD = "::1"\n"生产 环境" = "::1"`, []],
  [`${VIEWS}d = "::1"\n[dns.namespace_aliases]\nd = "Dev"`, []],
  [`${VIEWS}prdo = "::1"`, ['dns.namespace_networks: "prdo" matches no namespace']],
  [
    `${VIEWS}prod = "::1"\n7f3c = "::2"`,
    ['dns.namespace_networks: "prod" is overruled by "7f3c" for one namespace'],
  ],
  ['[dns.namespace_ttl]\nprod = "5s"\nDevelopment = "1s"', []],
  [
    '[dns.namespace_answers]\ndev = 1',
    ['dns.namespace_answers: "dev" matches no namespace (use the ID Dev)'],
  ],
  [
    '[dns.namespace_aliases]\nd = "Development"',
    ['dns.namespace_aliases: "Development" matches no namespace (use the ID Dev)'],
  ],
  [
    '[notify.ops]\nurl = "http://127.0.0.1/"\nnamespaces = ["生产 环境", "x"]',
    ['notify.ops.namespaces: "x" matches no namespace'],
  ],
  [
    '[bridge.old]\nurl = "http://127.0.0.1:1"\nnamespaces = ["prod", "x"]',
    ['bridge.old.namespaces: "x" matches no namespace'],
  ],
])('%j has the defects %j', (text, expected) => {
  const file = parseToml('cairn.toml', text)
  if ('what' in file) throw new Error(file.what)
  const sources = { file, env: {}, flags: [] }
  const { settings, mistakes } = resolveSettings(sources, { name: 'vm', cores: 1 })
  expect(mistakes).toEqual([])
  const defects = findKeyDefects(settings, NAMESPACES)
  expect(defects.map((defect) => `${defect.setting}: ${defect.text}`)).toEqual(expected)
})

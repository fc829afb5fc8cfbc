import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterEach, describe, expect, test } from 'vitest'
import { ERROR_CODES } from '../../src/kernel/errors.ts'
import {
  checkCommands,
  checkLinks,
  checkManual,
  checkPagePaths,
  codeBlocksOf,
  dependenciesOf,
  documentedCodes,
} from './documents.ts'
import {
  checkCycles,
  checkFolderCycles,
  checkImports,
  checkOrder,
  checkPackages,
} from './imports.ts'
import { strip } from './strip.ts'
import {
  checkClocks,
  checkGlobals,
  checkLimits,
  checkMarkers,
  checkNames,
  checkSleeps,
} from './conventions.ts'
import { checkTrafficReaders } from './traffic-readers.ts'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))

describe('the architecture', () => {
  test.each([
    ['imports of modules and packages follow the layer table', checkImports],
    ['there are no import cycles, including type imports', checkCycles],
    ['the folders of the commands and of the console form no cycle', checkFolderCycles],
    ['kernel, core and engine use no clock, randomness or I/O globals', checkGlobals],
    ['one file decides whether an instance is in service', checkTrafficReaders],
    ['no line is too long', checkLimits],
    ['every file has a specific name', checkNames],
    ['every to-do marker has an issue number', checkMarkers],
    ['no test sleeps', checkSleeps],
    ['no test measures time', checkClocks],
    ['links between documents resolve', checkLinks],
    ['pages named in source, settings and alert rules exist', checkPagePaths],
    ['every command that documents name exists', checkCommands],
    ['operators never have to open src', checkManual],
  ])('%s', (_, check) => {
    expect(check(ROOT)).toEqual([])
  })

  test('layers import in one direction', () => {
    expect(checkOrder()).toEqual([])
    const ring = { 'a/': { imports: ['b/'] }, 'b/': { imports: ['a/'] } }
    expect(checkOrder(ring)).toEqual(['a/ imports b/, which is listed below it'])
  })

  test('installed dependencies match the layer table', () => {
    expect(checkPackages(dependenciesOf(ROOT))).toEqual([])
  })

  test('the Chinese README has the same code blocks and test markers as the English one', () => {
    const blocks = codeBlocksOf(ROOT, 'README.md')
    expect(blocks).toContain('<!-- test:start -->\n```sh\nnpm start\n```')
    expect(codeBlocksOf(ROOT, 'README.zh-CN.md')).toEqual(blocks)
  })

  test('every error code is documented, and every documented code exists', () => {
    expect(documentedCodes(ROOT)).toEqual([...ERROR_CODES])
  })
})

// These tests inject violations into a temporary tree to prove that each check can fail.
describe('an injected violation is reported:', () => {
  let planted = ''
  afterEach(() => rmSync(planted, { recursive: true, force: true }))

  const plant = (files: Readonly<Record<string, string>>): string => {
    planted = mkdtempSync(join(tmpdir(), 'cairn-architecture-'))
    for (const folder of ['src', 'test', 'bench', 'docs']) mkdirSync(join(planted, folder))
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(join(planted, dirname(path)), { recursive: true })
      writeFileSync(join(planted, path), text)
    }
    return planted
  }

  test.each([
    ['src/core/dns/a.ts', 'const isUp = instance.enabled && instance.healthy', 1],
    ['src/engine/a.ts', 'const phase = find(key)?.drain?.phase', 1],
    ['src/engine/a.ts', 'list.filter(({ enabled }) => true)', 1],
    ['src/engine/a.ts', 'const { enabled: isOn, weight } = instance', 1],
    ['src/engine/a.ts', 'naming.drain({ ...instance, enabled: false }) // instance.enabled', 0],
    ['src/core/registry/a.ts', 'const isUp = instance.enabled', 0],
  ])('a reader of the state of an instance, in %s: %s', (path, text, count) => {
    expect(checkTrafficReaders(plant({ [path]: text }))).toHaveLength(count)
  })

  test.each<[string, string, string]>([
    ['src/core/health/a.ts', "import fastify from 'fastify'", 'fastify'],
    ['src/core/health/a.ts', "import { readFile } from 'node:fs'", 'node:fs'],
    [
      'src/core/health/a.ts',
      "import type { Ports } from '../../engine/ports.ts'",
      'engine/ports.ts',
    ],
    ['src/core/health/a.ts', "export * from '../distro/step.ts'", 'src/core/distro/step.ts'],
    [
      'src/core/cluster/a.ts',
      "import {\n  a,\n  b,\n} from '../registry/state.ts'",
      'registry/state',
    ],
    ['src/kernel/a.ts', "import { Map } from 'immutable'", 'immutable'],
    ['src/kernel/hash.ts', "import { connect } from 'node:net'", 'node:net'],
    ['src/kernel/a.ts', "import '../core/health/lease.ts'", 'src/core/health/lease.ts'],
    ['src/engine/a.ts', "const a = await import('../app/start.ts')", 'src/app/start.ts'],
    ['src/engine/a.ts', "type A = import('../adapters/http/a.ts').A", 'src/adapters/http/a.ts'],
    ['src/engine/a.ts', 'const a = await import(name)', 'a computed import'],
    ['src/engine/a.ts', "import { a } from '../kernel/a'", 'without its extension'],
    ['src/adapters/http/a.ts', "import { a } from '../dns/a.ts'", 'src/adapters/dns/a.ts'],
    [
      'src/adapters/http/a.ts',
      "import { Naming } from '../../engine/naming/naming.ts'",
      'naming.ts',
    ],
    ['src/adapters/http/a.ts', "import pino from 'pino'", 'pino'],
    [
      'src/adapters/clock/a.ts',
      "import type { N } from '../../engine/naming/naming.ts'",
      'naming.ts',
    ],
    ['src/adapters/dns/worker.ts', "import type { P } from '../../engine/ports.ts'", 'ports.ts'],
    [
      'src/adapters/dns/a.ts',
      "new Worker(new URL('../http/a.ts', import.meta.url))",
      'src/adapters/http/a.ts',
    ],
    ['src/client/a.ts', "import { a } from '../core/registry/ids.ts'", 'core/registry/ids.ts'],
    ['src/main.ts', "import { a } from './engine/engine.ts'", 'src/engine/engine.ts'],
    ['src/app/a.ts', "import { parse } from 'smol-toml'", 'smol-toml'],
    ['src/shed/a.ts', 'export const a = 1', 'no layer'],
    ['src/adapters/mail/a.ts', 'export const a = 1', 'no layer'],
    ['src/core/stray.ts', 'export const a = 1', 'no layer'],
  ])('%s: %s', (path, text, named) => {
    const faults = checkImports(plant({ [path]: `${text}\n` }))
    expect(faults).toHaveLength(1)
    expect(faults[0]).toContain(path)
    expect(faults[0]).toContain(named)
  })

  test.each<[string, string]>([
    ['src/kernel/persistent-map.ts', "import { Map } from 'immutable'"],
    ['src/kernel/hash.ts', "import { hash } from 'node:crypto'"],
    ['src/core/health/a.ts', "import type { Service } from '../registry/state.ts'"],
    ['src/core/health/a.ts', "// import fastify from 'fastify'"],
    ['src/core/health/a.ts', 'const a = "import fastify from \'fastify\'"'],
    ['src/adapters/http/v3/a.ts', "import type { Naming } from '../../../engine/naming/naming.ts'"],
    ['src/adapters/http/v3/a.ts', "import fastify from 'fastify'"],
    ['src/adapters/dns/a.ts', "new Worker(new URL('./worker.ts', import.meta.url))"],
    ['src/adapters/http/a.ts', "new URL('../../console/index.html', import.meta.url)"],
    ['src/app/settings.ts', "import { parse } from 'smol-toml'"],
    ['src/main.ts', "import { main } from './app/main.ts'"],
  ])('a valid import is accepted: %s: %s', (path, text) => {
    expect(checkImports(plant({ [path]: `${text}\n` }))).toEqual([])
  })

  test('an import cycle, even of types only', () => {
    const root = plant({
      'src/core/dns/a.ts': "import { b } from '../cluster/b.ts'",
      'src/core/cluster/b.ts': "import type { C } from './c.ts'",
      'src/core/cluster/c.ts': "import type { A } from '../dns/a.ts'",
    })
    expect(checkCycles(root)).toEqual([
      'src/core/cluster/b.ts → src/core/cluster/c.ts → src/core/dns/a.ts → src/core/cluster/b.ts',
    ])
  })

  test('a cycle of folders whose files form none', () => {
    const root = plant({
      'src/app/cli/apply/a.ts': "import { b } from '../host/b.ts'",
      'src/app/cli/host/c.ts': "import { d } from '../apply/d.ts'",
    })
    expect(checkFolderCycles(root)).toEqual([
      'src/app/cli/apply → src/app/cli/host → src/app/cli/apply',
    ])
  })

  test('a dependency without a layer, and a listed dependency that is not installed', () => {
    const others = dependenciesOf(ROOT).filter((name) => name !== 'fastify')
    const faults = checkPackages(['lodash', ...others])
    expect(faults).toEqual(['lodash is not assigned to a layer', 'fastify is not installed'])
  })

  test.each([
    'const a = Date.now()',
    'const a = new Date()',
    'setTimeout(run, 1)',
    'const a = Math.random()',
    'const a = process.env',
    'const a = `${performance.now()}`',
    'const a = [globalThis]',
    'const a: Buffer = b',
    'const a = crypto.randomUUID()',
    "const a = /['\"]/.test(b) && fetch('x')",
  ])('%s', (text) => {
    expect(checkGlobals(plant({ 'src/core/dns/a.ts': text }))).toHaveLength(1)
  })

  test("a global's name in a comment, a string or a property is accepted", () => {
    const text = "// Date\nconst a = 'process' + b.fetch + `Date ${c} Date` // process\n"
    expect(checkGlobals(plant({ 'src/core/dns/a.ts': text }))).toEqual([])
    expect(checkGlobals(plant({ 'src/app/a.ts': 'Date.now()' }))).toEqual([])
  })

  test('a line of 101 characters', () => {
    const root = plant({
      'test/wide.ts': `\n${'a'.repeat(101)}\n`,
      'bench/right.ts': `${'a'.repeat(100)}\n`,
    })
    expect(checkLimits(root)).toEqual(['test/wide.ts:2 is longer than 100 characters'])
  })

  test.each([
    'src/kernel/utils.ts',
    'src/kernel/string-helpers.ts',
    'src/common/a.ts',
    'src/core/base.ts',
    'src/app/index.ts',
    'src/app/mixedCase.ts',
    'test/misc.test.ts',
  ])('the name %s', (path) => {
    expect(checkNames(plant({ [path]: '' }))).toHaveLength(1)
  })

  test('the index file of the published client is accepted', () => {
    expect(checkNames(plant({ 'src/client/index.ts': '' }))).toEqual([])
  })

  test('a marker without an issue', () => {
    const marker = ['TO', 'DO'].join('')
    const text = `// ${marker}: later\n// ${marker} #12: later\n`
    expect(checkMarkers(plant({ 'src/kernel/a.ts': text }))).toEqual([
      `src/kernel/a.ts:1 has a ${marker} without an issue number`,
    ])
  })

  test.each([
    "import { setTimeout } from 'node:timers/promises'",
    'await new Promise((r) => setTimeout(r, 100))',
    'await new Promise<void>((resolve) => {\n  setTimeout(resolve, 100)\n})',
    'await sleep(10)',
    'Atomics.wait(a, 0, 0, 100)',
  ])('a test that sleeps: %s', (text) => {
    expect(checkSleeps(plant({ 'test/core/a.test.ts': text })).length).toBeGreaterThan(0)
    expect(checkSleeps(plant({ 'test/e2e/a.test.ts': text }))).toEqual([])
  })

  test.each([
    'const started = performance.now()',
    'while (Date.now() < until);',
    'const { user } = process.threadCpuUsage()',
    'const before = process.hrtime.bigint()',
  ])('a test that measures: %s', (text) => {
    expect(checkClocks(plant({ 'test/e2e/a.test.ts': text }))).toHaveLength(1)
    const virtual = `vi.useFakeTimers()\n${text}`
    expect(checkClocks(plant({ 'test/e2e/a.test.ts': virtual, 'bench/a.ts': text }))).toEqual([])
  })

  test('a broken link, anchor or image', () => {
    const page = [
      '# D, e',
      '## D, e',
      '```sh\n# f\n```',
      '[a](kernel/README.md) [b](https://x.test) [c](#d-e) [c](#d-e-1) [f](#f)',
    ]
    const root = plant({
      'docs/a.md': page.join('\n'),
      'README.zh-CN.md': '[a](docs/a.md#d-e) [b](docs/a.md#d-e-2) <img src="a.png">',
    })
    expect(checkLinks(root)).toEqual([
      'README.zh-CN.md has a broken link: docs/a.md#d-e-2',
      'README.zh-CN.md has a broken link: a.png',
      'docs/a.md has a broken link: kernel/README.md',
      'docs/a.md has a broken link: #f',
    ])
  })

  test('a missing page in source, settings or alert rules', () => {
    const root = plant({
      'docs/a.md': '# Down',
      'src/app/a.ts': "const help = 'See docs/a.md and docs/b.md.'",
      'systemd/cairn.toml': '# See systemd/settings.md.',
      'grafana/alerts/a.yml': 'runbook_url: docs/a.md#down\nrunbook_url: docs/a.md#up',
    })
    expect(checkPagePaths(root)).toEqual([
      'src/app/a.ts refers to a missing page: docs/b.md',
      'systemd/cairn.toml refers to a missing page: systemd/settings.md',
      'grafana/alerts/a.yml refers to a missing page: docs/a.md#up',
    ])
  })

  test('a link from the manual into the source code', () => {
    const root = plant({
      'docs/dns/a.md': '[a](../../src/main.ts) [b](../../src/client/README.md)',
      'docs/internals/a.md': '[a](../../src/main.ts)',
    })
    expect(checkManual(root)).toEqual(['docs/dns/a.md links to source code: src/main.ts'])
  })
})

describe('the scanner', () => {
  test.each([
    ["a('// b') // c", "a('// b')", 'a(      )'],
    ['a /* b\n c */ d', 'a     \n      d', 'a     \n      d'],
    ["a = 'it\\'s' + b", "a = 'it\\'s' + b", 'a =         + b'],
    ['`a ${b + `c ${d}`} e` + f', '`a ${b + `c ${d}`} e` + f', '     b +      d       + f'],
    ["/'/.test(a) / b", "/'/.test(a) / b", '   .test(a) / b'],
    ['a / b / c', 'a / b / c', 'a / b / c'],
    ['return /[/"]/g', 'return /[/"]/g', 'return       g'],
  ])('separates code from comments and literals in %s', (source, code, bare) => {
    const stripped = strip(source)
    expect(stripped.code.trimEnd()).toBe(code)
    expect(stripped.bare.trimEnd()).toBe(bare)
  })
})

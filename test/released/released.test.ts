import { readdirSync, readFileSync } from 'node:fs'
import { parse } from 'smol-toml'
import { afterAll, describe, expect, test } from 'vitest'
import { createMetrics } from '../../src/adapters/telemetry/metrics.ts'
import { readCommand, type CliContext, type Command } from '../../src/app/cli/parse-command.ts'
import { envAndFlagOf } from '../../src/app/settings/list.ts'
import * as index from '../../src/client/index.ts'
import * as undici from '../../src/client/undici.ts'
import { parseName } from '../../src/core/dns/name.ts'
import type { TYPE } from '../../src/core/dns/protocol.ts'
import type { Instance } from '../../src/core/registry/instance.ts'
import type { ServiceRef } from '../../src/core/registry/state.ts'
import { GrpcFixture } from '../adapters/grpc/fixture.ts'
import { HttpFixture } from '../adapters/http/fixture.ts'
import { someSources } from '../adapters/telemetry/sources.ts'
import { at, DnsFixture } from '../core/dns/answer/fixture.ts'
import { ref } from '../core/registry/build.ts'
import { startClustered } from '../engine/clustered.ts'
import { ROUND_TRIPS } from './formats.ts'
import { listBroken, routeOf } from './breaks.ts'
import { LAST_RELEASE, listVersionsWith, readInterfaceLines } from './releases.ts'
import { IS_LONG } from '../support/long.ts'

const HERE = new URL('./', import.meta.url)
const RELEASES = listVersionsWith('cairn.toml')

function run(argv: readonly string[], overrides: Partial<CliContext> = {}): Command {
  return readCommand({
    argv,
    env: {},
    host: { name: 'vm1', cores: 4 },
    baseDir: '',
    build: { version: '0.1.0', node: '26.0.0', platform: 'linux-x64' },
    readFile: () => '',
    listDirectory: () => [],
    ...overrides,
  })
}

const commands = new Map<string, Command>()
afterAll(() => commands.clear())

/** Parses each invocation only once, because every release repeats most of its predecessor's. */
function runOnce(argv: readonly string[], env: CliContext['env'] = {}): Command {
  return commands.getOrInsertComputed(JSON.stringify([argv, env]), () => run(argv, { env }))
}

/** Formats a TOML value for an environment variable or flag. */
function plain(value: unknown): string {
  if (Array.isArray(value)) return value.join(',')
  if (typeof value !== 'object' || value === null) return String(value)
  return Object.entries(value)
    .map((entry) => entry.join('='))
    .join(',')
}

/** The sample has the last release, and the one with the oldest records. */
const TESTED = RELEASES.filter((name) => IS_LONG || name === LAST_RELEASE || name === '0.2.0')

describe.each(TESTED)('the stored data of release %s:', (release) => {
  const read = (file: string): string => readFileSync(new URL(`${release}/${file}`, HERE), 'utf8')
  const linesOf = (file: string): readonly string[] => read(file).trimEnd().split('\n')
  const has = (file: string): boolean => readdirSync(new URL(release, HERE)).includes(file)

  test.runIf(has('sections.toml'))('every key of its bridge and webhook sections', () => {
    expect(run([], { readFile: () => read('sections.toml') })).toMatchObject({ kind: 'serve' })
  })

  test.runIf(has('formats.txt'))('its records and peer messages re-encode unchanged', () => {
    const reencoded = linesOf('formats.txt').map((line) => {
      const [kind = ''] = line.split(' ', 1)
      return `${kind} ${ROUND_TRIPS[kind]?.(line.slice(kind.length + 1))}`
    })
    expect(reencoded).toEqual(linesOf('formats.txt'))
  })

  test('accepts its settings file, also with every default uncommented', () => {
    const packaged = read('cairn.toml')
    for (const text of [packaged, packaged.replaceAll(/^#(?=[a-z_]+ = )/gm, '')]) {
      expect(run([], { readFile: () => text })).toMatchObject({ kind: 'serve' })
    }
  })

  test('accepts each setting as a variable and as a flag', () => {
    const text = read('cairn.toml').replaceAll(/^#(?=[a-z_]+ = )/gm, '')
    const refused: unknown[] = []
    for (const [section, table] of Object.entries(parse(text))) {
      for (const [leaf, value] of Object.entries(table)) {
        const key = `${section}.${leaf}`
        const settingValue = plain(value)
        const { env, flag } = envAndFlagOf(key)
        for (const command of [
          runOnce([], { [env]: settingValue }),
          runOnce([`--${flag}=${settingValue}`]),
        ]) {
          if (command.kind !== 'serve') refused.push([key, command])
        }
      }
    }
    expect(refused).toEqual([])
  })
})

describe(`the interfaces of release ${LAST_RELEASE}:`, () => {
  test('has each export and method of the Node client', () => {
    const missing = readInterfaceLines('client.txt').filter((path) => {
      const found = path
        .split('.')
        .reduce<unknown>((owner, name) => Reflect.get(Object(owner), name), { index, undici })
      return typeof found !== 'function'
    })
    expect(new Set(missing)).toEqual(new Set(listBroken('clientExports')))
  })

  test('accepts each command', () => {
    const refused = readInterfaceLines('commands.txt').filter(
      (line) => runOnce(line.split(' ')).kind === 'fail',
    )
    expect(new Set(refused)).toEqual(new Set(listBroken('commands')))
  })

  test('serves each HTTP route and request', async () => {
    await using fixture = new HttpFixture()
    await fixture.server.ready()
    const routes = new Set(fixture.endpoints)
    const missing = readInterfaceLines('routes.txt').filter((route) => !routes.has(route))
    expect(new Set(missing)).toEqual(new Set(listBroken('routes')))
    const unexpected: string[] = []
    for (const line of readInterfaceLines('requests.txt')) {
      if (missing.includes(routeOf(line))) continue
      const [, route = '', form] = /^(\S+ \S+)(?: (.*))?$/.exec(line) ?? []
      const { status, text } = await fixture.request(route, form)
      const isListed = listBroken('requests').includes(line)
      if (isListed !== (status !== 200)) unexpected.push(`${line}: ${status} ${text}`)
    }
    expect(unexpected).toEqual([])
  })

  test('exposes each metric with its labels', async () => {
    // Only cluster members expose the cluster metrics.
    const { member } = await startClustered()
    const pages = [await someSources(), await someSources({ engine: () => member })].map(
      async (sources) => {
        return (await createMetrics(sources).render()).body
      },
    )
    const lines = (await Promise.all(pages)).join('\n').split('\n')
    const known = new Set(lines.map(seriesOf))
    const missing = readInterfaceLines('metrics.txt').filter((series) => !known.has(series))
    expect(new Set(missing)).toEqual(new Set(listBroken('metrics')))
  })

  test('resolves each DNS name', () => {
    const fixture = new DnsFixture({ table: { reverseZones: [parseName('10.in-addr.arpa.')] } })
    for (const [service, instances] of SERVICES) fixture.put(service, instances)
    const changed = readInterfaceLines('names.txt').filter((line) => {
      const [name = '', type = 'A'] = line.split(' ')
      return line !== `${name} ${type} → ${fixture.lookup(name, type as keyof typeof TYPE)}`
    })
    expect(new Set(changed)).toEqual(new Set(listBroken('dnsNames')))
  })

  test('serves each gRPC request', async () => {
    await using fixture = await GrpcFixture.start()
    const client = await fixture.connect()
    const refused: string[] = []
    for (const line of readInterfaceLines('grpc.txt')) {
      const [type = ''] = line.split(' ', 1)
      const response = await client.request(type, line.slice(type.length + 1))
      if (response.json['resultCode'] !== 200) refused.push(line)
    }
    expect(new Set(refused)).toEqual(new Set(listBroken('grpcRequests')))
  })
})

/** `name{label,label}` of a line with a value. */
function seriesOf(line: string): string {
  const [, name = '', all = ''] = /^([a-z_]+)(?:\{(.*)\})? /.exec(line) ?? []
  const labels = [...all.matchAll(/([a-z_]+)=/g)].map((match) => match[1])
  return labels.length === 0 ? name : `${name}{${labels.join(',')}}`
}

/** The services that `names.txt` queries. */
const SERVICES: readonly (readonly [ServiceRef, readonly Instance[]])[] = [
  [
    ref('orders'),
    [
      at('10.0.0.7', { cluster: 'east', metadata: { protocol: 'http' } }),
      at('fd00::7', { port: 9090 }),
    ],
  ],
  [ref('orders', 'shop'), [at('10.0.0.8')]],
  [ref('orders', 'shop', 'prod'), [at('10.0.0.9')]],
  [ref('a.b', 'shop', 'prod'), [at('10.0.0.10')]],
  [ref('a+b'), [at('10.0.0.11')]],
  [ref('db_main'), [at('10.0.0.12')]],
  [ref('x_ray', 'MY_GROUP'), [at('10.0.0.13')]],
]

import {
  array,
  assert,
  boolean,
  constant,
  constantFrom,
  double,
  ipV4,
  ipV6,
  nat,
  oneof,
  option,
  property,
  record,
  string,
  tuple,
  type Arbitrary,
} from 'fast-check'
import { describe, expect, test } from 'vitest'
import { anyText } from '../../support/any-text.ts'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { millis } from '../../../src/kernel/brand.ts'
import {
  instanceKey,
  parseClusterName,
  parseGroupName,
  parseHost,
  parseInstanceKey,
  parseNamespaceId,
  parsePort,
  parseServiceName,
  parseWeight,
  splitInstanceKey,
  randomNamespaceId,
} from '../../../src/core/registry/ids.ts'
import type { Checker } from '../../../src/core/registry/checkers/checker.ts'
import { parseLeaseTimes } from '../../../src/core/registry/lease-times.ts'
import { encodeNamespace, readNamespace } from '../../../src/core/registry/namespaces.ts'
import {
  encodeInstanceRecord,
  encodeServiceSettings,
  instanceRecordKey,
  INSTANCE_PREFIX,
  readInstanceKey,
  readInstanceRecord,
  readServiceKey,
  readServiceSettings,
  serviceRecordKey,
  SERVICE_PREFIX,
} from '../../../src/core/registry/storage-format.ts'
import type { Drain, Instance } from '../../../src/core/registry/instance.ts'
import { instance as buildInstance } from './build.ts'
import type { ServiceRef } from '../../../src/core/registry/state.ts'

/** Generates text with separator characters and arbitrary Unicode. */
const odd: Arbitrary<string> = oneof(
  string({ unit: constantFrom(...'/%#@25Fab.:-_'.split('')) }),
  anyText({ maxLength: 20 }),
)

/** Generates the values that the parser accepts, because a client may send anything. */
function accepted<T>(parse: (raw: string) => T, raw: Arbitrary<string> = odd): Arbitrary<T> {
  return raw.filter((text) => isAccepted(parse, text)).map(parse)
}

function isAccepted(parse: (raw: string) => unknown, text: string): boolean {
  try {
    parse(text)
    return true
  } catch {
    return false
  }
}

const word = string({ unit: constantFrom(...'abzAZ09_-'.split('')), maxLength: 12 })
const refs: Arbitrary<ServiceRef> = record({
  namespace: accepted(parseNamespaceId, word),
  group: accepted(parseGroupName, word),
  name: accepted(parseServiceName),
})
const hosts = accepted(parseHost, oneof(odd, ipV4(), ipV6()))
const ports = nat(65_535).map((port) => parsePort(`${port}`))
const clusters = accepted(parseClusterName, word)
const kinds = constantFrom('ephemeral', 'persistent')
const timestamps = nat(2 ** 40).map(millis)
/**
 * Generates metadata, including `preserved.*` keys and integer keys that an object would reorder.
 */
const metadata = array(
  tuple(
    oneof(odd, constantFrom('2', '10', '__proto__', 'preserved.ip.delete.timeout')),
    oneof(anyText(), constant('40000'), constant('\ud800')),
  ),
  { maxLength: 6 },
).map((pairs) => new Map(pairs))
const drains: Arbitrary<Drain> = record({
  by: constant('metadata'),
  phase: constantFrom('leaving', 'drained'),
  outAt: timestamps,
  clearAt: timestamps,
})
const instances: Arbitrary<Instance> = record({
  kind: kinds,
  ip: hosts,
  port: ports,
  cluster: clusters,
  weight: double({ min: 0, max: 10_000, noNaN: true }).map(parseWeight),
  enabled: boolean(),
  healthy: boolean(),
  metadata,
  since: timestamps,
  registeredAt: option(timestamps, { nil: undefined }),
  drain: option(drains, { nil: undefined }),
})
  .filter((fields) => isAccepted(() => parseLeaseTimes(fields.metadata), ''))
  .map((fields) => {
    const key = instanceKey(fields.kind, fields.ip, fields.port, fields.cluster)
    return Object.assign(fields, { key, times: parseLeaseTimes(fields.metadata) })
  })

describe('records round-trip:', () => {
  test('every instance, with its key', async () => {
    await assert(
      property(refs, instances, (ref, instance) => {
        const place = readInstanceKey(instanceRecordKey(ref, instance.key))
        expect(place).toMatchObject({ ref, key: instance.key })
        const read = readInstanceRecord(place.key, encodeInstanceRecord(instance))
        expect(read).toEqual(instance)
        expect([...read.metadata]).toEqual([...instance.metadata])
      }),
      { numRuns: 500 },
    )
  })

  test('every service with its settings', async () => {
    const text = anyText()
    const checker: Arbitrary<Checker> = oneof(
      constantFrom<Checker>({ type: 'TCP' }, { type: 'NONE' }),
      record({
        type: constant('HTTP' as const),
        path: text,
        headers: array(tuple(text, text)),
        expected: nat(999),
      }),
      record({ type: constant('MYSQL' as const), user: text, password: text, command: text }),
    )
    const checkPort = option(nat(65_535).map(String).map(parsePort), { nil: undefined })
    const cluster = record({ checker, checkPort, metadata })
    const settings = record({
      protectThreshold: double({ min: 0, max: 1, noNaN: true }),
      metadata,
      selector: anyText(),
      clusters: array(tuple(accepted(parseClusterName), cluster)).map(
        (entries) => new Map(entries),
      ),
    })
    await assert(
      property(refs, settings, (ref, input) => {
        expect(readServiceKey(serviceRecordKey(ref))).toEqual(ref)
        expect(readServiceSettings(encodeServiceSettings(input))).toEqual({
          ...input,
          // JSON has no negative zero.
          protectThreshold: input.protectThreshold + 0,
        })
      }),
    )
  })

  test('every namespace', async () => {
    const infos = record({
      id: refs.map((ref) => ref.namespace),
      name: odd,
      description: odd,
      rules: record({
        configsMax: option(nat(), { nil: undefined }),
        contentBytesMax: option(nat(), { nil: undefined }),
        isStrict: boolean(),
      }),
    })
    await assert(
      property(infos, (info) => {
        expect(readNamespace(info.id, encodeNamespace(info))).toEqual(info)
      }),
    )
  })
})

describe('the keys of records', () => {
  test('are well-formed strings, and unique', async () => {
    await assert(
      property(refs, refs, instances, (a, b, { key }) => {
        expect(instanceRecordKey(a, key).isWellFormed()).toBe(true)
        const isSame = a.namespace === b.namespace && a.group === b.group && a.name === b.name
        expect(serviceRecordKey(a) === serviceRecordKey(b)).toBe(isSame)
        expect(instanceRecordKey(a, key) === instanceRecordKey(b, key)).toBe(isSame)
      }),
    )
  })

  test('share a prefix only for instances of the same service', async () => {
    await assert(
      property(refs, refs, instances, (a, b, { key }) => {
        const beginning = `${INSTANCE_PREFIX}${serviceRecordKey(a).slice(SERVICE_PREFIX.length)}/`
        expect(instanceRecordKey(a, key).startsWith(beginning)).toBe(true)
        const isOther = serviceRecordKey(a) !== serviceRecordKey(b)
        expect(instanceRecordKey(b, key).startsWith(beginning)).toBe(!isOther)
      }),
    )
  })
})

test('the key of an instance has all of its parts', async () => {
  await assert(
    property(kinds, hosts, ports, clusters, (kind, ip, port, cluster) => {
      const key = instanceKey(kind, ip, port, cluster)
      expect(splitInstanceKey(key)).toEqual({ kind, ip, port, cluster })
      expect(parseInstanceKey(key)).toBe(key)
    }),
  )
})

test('random namespace IDs are distinct version 4 UUIDs', () => {
  const rng = new SeededRng(1)
  const ids = Array.from({ length: 10_000 }, () => randomNamespaceId(rng))
  expect(new Set(ids).size).toBe(ids.length)
  for (const id of ids) {
    expect(id).toMatch(/^[\da-f]{8}-[\da-f]{4}-4[\da-f]{3}-[89ab][\da-f]{3}-[\da-f]{12}$/)
    expect(parseNamespaceId(id)).toBe(id)
  }
  // Every digit except the version varies.
  const digits = Array.from({ length: 36 }, (_, at) => new Set(ids.map((id) => id[at])).size)
  expect(digits.filter((size) => size === 1)).toHaveLength(5)
})

test('0.4.0 sees no override of a persistent instance, and ends it for the values it replaces', () => {
  const said = { weight: parseWeight(1), enabled: true }
  const override = { scope: 'instance', by: 'ann', at: millis(1), ends: [], said } as const
  const fields = { kind: 'persistent', weight: parseWeight(5), enabled: false, override } as const
  const stored = buildInstance(1, fields)
  const json = JSON.parse(encodeInstanceRecord(stored)) as object
  expect(json).not.toHaveProperty('override')
  const readWith = (values: object): Instance =>
    readInstanceRecord(stored.key, JSON.stringify({ ...json, ...values }))
  expect(readWith({}).override).toEqual(override)
  expect(readWith({ weight: 2 }).override?.said).toEqual({ enabled: true })
  expect(encodeInstanceRecord(readWith({ weight: 2, enabled: true }))).not.toMatch(/override/i)
})

import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { anyText } from '../../support/any-text.ts'
import { CairnError } from '../../../src/kernel/errors.ts'
import { parseClusterName } from '../../../src/core/registry/ids.ts'
import { metadataJson } from '../../../src/core/nacos/json.ts'
import { parseParams, type RequestParams } from '../../../src/core/nacos/params.ts'
import type { ParamName } from '../../../src/core/nacos/param-names.ts'
import { instanceOfBeat, parseBeat } from '../../../src/core/nacos/parse-beat.ts'
import {
  parseInstance,
  parseInstanceAddress,
  parsePatch,
} from '../../../src/core/nacos/parse-instance.ts'
import { parseMetadata } from '../../../src/core/nacos/parse-metadata.ts'
import {
  parseListQuery,
  parseNewService,
  parseServicePageQuery,
  parseServiceRef,
} from '../../../src/core/nacos/parse-service.ts'
import { runCount } from '../../support/long.ts'

const LIMITS = { keysMax: 64, bytesMax: 8_192 }
const CLUSTER = parseClusterName('')

const PARSERS: readonly ((params: RequestParams) => unknown)[] = [
  parseServiceRef,
  parseListQuery,
  parseServicePageQuery,
  parseInstanceAddress,
  (params) => parseInstance(params, LIMITS),
  (params) => parsePatch(params, LIMITS),
  (params) => parseNewService(params, LIMITS),
  (params) => instanceOfBeat(parseBeat(params, LIMITS), CLUSTER, LIMITS),
]

const NAMES = [
  'serviceName groupName namespaceId ip port weight enabled enable healthy ephemeral clusterName',
  'cluster clusters metadata beat selector protectThreshold pageNo pageSize healthyOnly __proto__',
]
  .join(' ')
  .split(' ')

/** Generates nearly valid values, so that deep parser paths are reached. */
const value = fc.oneof(
  anyText(),
  fc.json(),
  fc.integer().map(String),
  fc.double().map(String),
  fc.ipV4(),
  fc.constantFrom(
    'a@@b',
    '{"ip":"1.1.1.1","port":1}',
    '{"__proto__":{"x":1}}',
    '%',
    '%zz%41',
    'NaN',
  ),
  fc.record({ ip: fc.jsonValue(), port: fc.jsonValue(), metadata: fc.jsonValue() }).map((beat) => {
    return JSON.stringify(beat)
  }),
)

function expectOnlyCairnErrors(params: RequestParams): void {
  for (const parse of PARSERS) {
    try {
      parse(params)
    } catch (error) {
      expect(error).toBeInstanceOf(CairnError)
    }
  }
}

test('parsing parameters from arbitrary text never throws unexpectedly', async () => {
  await fc.assert(
    fc.property(anyText(), fc.string(), (query, form) => {
      expectOnlyCairnErrors(parseParams(query, form))
    }),
  )
})

test('parsers throw only CairnError for arbitrary values', async () => {
  const params = fc.dictionary(fc.constantFrom(...NAMES), value, { noNullPrototype: true })
  await fc.assert(
    fc.property(params, (values) =>
      expectOnlyCairnErrors(new Map(Object.entries(values)) as RequestParams),
    ),
    { numRuns: runCount(2_000, 300) },
  )
})

test('form-encoded values round-trip', async () => {
  const texts = fc.string({ unit: 'grapheme', maxLength: 10 })
  const names = fc.constantFrom<ParamName>('ip', 'metadata', 'beat', 'selector', 'name')
  await fc.assert(
    fc.property(fc.uniqueArray(fc.tuple(names, texts), { selector: ([name]) => name }), (pairs) => {
      const form = new URLSearchParams(pairs).toString()
      const expected = new Map(pairs.map(([name, text]) => [name, text.trim()]))
      expect(parseParams(form, '')).toEqual(expected)
      expect(parseParams('', form)).toEqual(expected)
    }),
  )
})

test('metadata round-trips, including prototype keys', async () => {
  const key = fc.oneof(
    fc.string({ unit: 'grapheme', maxLength: 20 }),
    fc.constantFrom('__proto__', 'constructor', 'prototype', 'hasOwnProperty', '0'),
  )
  const texts = fc.string({ unit: 'grapheme', maxLength: 50 })
  await fc.assert(
    fc.property(fc.uniqueArray(fc.tuple(key, texts), { selector: ([k]) => k }), (pairs) => {
      const json = metadataJson(new Map(pairs))
      const metadata = parseMetadata(json, LIMITS)
      expect(Object.fromEntries(metadata)).toEqual(Object.fromEntries(pairs))
      expect(JSON.parse(json)).toEqual(JSON.parse(metadataJson(metadata)))
    }),
  )
  expect(Object.keys(Object.prototype)).toEqual([])
})

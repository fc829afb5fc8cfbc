import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import { anyText } from '../../support/any-text.ts'
import {
  concatNames,
  formatName,
  isSubdomain,
  lowerName,
  nameKey,
  parentName,
  parseName,
  prefixName,
  ROOT,
  sameName,
} from '../../../src/core/dns/name.ts'
import { splitLabels } from './split-labels.ts'

const label = fc.uint8Array({ minLength: 1, maxLength: 63 })
/** Generates any valid wire-format name, with arbitrary octets and at most 255 octets in total. */
const wireName = fc.array(label, { maxLength: 127 }).map((labels) => {
  const wire: number[] = []
  for (const part of labels) {
    if (wire.length + 1 + part.length < 255) wire.push(part.length, ...part)
  }
  return Uint8Array.from([...wire, 0])
})

function bytes(...parts: (string | number)[]): Uint8Array {
  return Uint8Array.from(
    parts.flatMap((part) =>
      typeof part === 'number' ? [part] : Array.from(part, (c) => c.charCodeAt(0)),
    ),
  )
}

const ORIGIN = parseName('example.test.')

describe('presentation to wire', () => {
  test.each([
    ['.', bytes(0)],
    ['a.', bytes(1, 'a', 0)],
    ['WwW.Example.', bytes(3, 'WwW', 7, 'Example', 0)],
    ['a\\.b.', bytes(3, 'a.b', 0)],
    ['a\\\\.', bytes(2, 'a\\', 0)],
    ['\\000\\255.', bytes(2, 0, 255, 0)],
    ['\\046.', bytes(1, '.', 0)],
    ['é.', bytes(2, 0xc3, 0xa9, 0)],
    ['www', bytes(3, 'www', 7, 'example', 4, 'test', 0)],
    ['@', bytes(7, 'example', 4, 'test', 0)],
    ['\\@', bytes(1, '@', 7, 'example', 4, 'test', 0)],
    ['a\\.', bytes(2, 'a.', 7, 'example', 4, 'test', 0)],
    [`${'x'.repeat(63)}.`, bytes(63, 'x'.repeat(63), 0)],
  ])('parses %s', (text, wire) => {
    expect(parseName(text, ORIGIN)).toEqual(wire)
  })

  test.each([
    ['', 'empty'],
    ['..', 'empty label'],
    ['.a', 'empty label'],
    ['a..b', 'empty label'],
    ['a..', 'empty label'],
    [`${'x'.repeat(64)}.`, 'longer than 63'],
    ['x.'.repeat(128), 'longer than 255'],
    ['x'.repeat(1_000_000), 'longer than 255'],
    [`${'x.'.repeat(121)}x`, 'longer than 255'],
    ['a\\', 'backslash'],
    ['a\\2', 'three digits'],
    ['a\\25x', 'three digits'],
    ['a\\256', 'above 255'],
  ])('rejects %s: %s', (text, why) => {
    expect(() => parseName(text, ORIGIN)).toThrow(why)
  })

  test('parses a name of exactly 255 octets', () => {
    expect(parseName('x.'.repeat(127))).toHaveLength(255)
  })

  test('without an origin a name is relative to the root', () => {
    expect(parseName('nacos.internal')).toEqual(parseName('nacos.internal.'))
  })
})

describe('wire to presentation', () => {
  test('special and unprintable characters are escaped', () => {
    expect(formatName(bytes(9, 'a.;\\()@$"', 3, ' ~', 127, 0))).toBe(
      'a\\.\\;\\\\\\(\\)\\@\\$\\".\\032~\\127.',
    )
  })

  test('a name survives formatting and parsing', async () => {
    await fc.assert(
      fc.property(wireName, (wire) => {
        expect(parseName(formatName(wire))).toEqual(wire)
      }),
      { numRuns: 2000 },
    )
  })

  test('parsing and formatting is idempotent', async () => {
    await fc.assert(
      fc.property(anyText({ maxLength: 70 }), (text) => {
        let wire: Uint8Array
        try {
          wire = parseName(text, ORIGIN)
        } catch {
          return
        }
        const written = formatName(wire)
        expect(formatName(parseName(written))).toBe(written)
      }),
      { numRuns: 2000 },
    )
  })
})

describe('name operations', () => {
  test('case folds ASCII letters only', () => {
    const wire = bytes(4, 'A[Z', 0xc9, 0)
    expect(lowerName(wire)).toEqual(bytes(4, 'a[z', 0xc9, 0))
    expect(nameKey(wire)).toBe('\u0004a[z\u00c9\u0000')
  })

  test('parents lead to the root and end there', () => {
    const chain: string[] = []
    for (let n: Uint8Array | undefined = ORIGIN; n !== undefined; n = parentName(n)) {
      chain.push(formatName(n))
    }
    expect(chain).toEqual(['example.test.', 'test.', '.'])
  })

  test.each([
    ['www.EXAMPLE.test.', 'example.TEST.', true],
    ['example.test.', 'example.test.', true],
    ['example.test.', '.', true],
    ['test.', 'example.test.', false],
    ['badexample.test.', 'example.test.', false],
    // The trailing octets match, but not at a label boundary.
    ['\\007example.test.', 'example.test.', false],
    ['www.example.org.', 'example.test.', false],
  ])('%s within %s: %s', (child, parent, expected) => {
    expect(isSubdomain(parseName(child), parseName(parent))).toBe(expected)
  })

  test('labels split and join', async () => {
    await fc.assert(
      fc.property(wireName, (wire) => {
        const labels = splitLabels(wire)
        expect(prefixName(labels, ROOT)).toEqual(wire)
        expect(sameName(concatNames(wire, ROOT), lowerName(wire))).toBe(true)
      }),
    )
  })

  test('a name that would become too long is rejected', () => {
    const long = parseName('x.'.repeat(122))
    expect(() => concatNames(long, ORIGIN)).toThrow('longer than 255')
    expect(() => prefixName([''], ORIGIN)).toThrow('empty label')
    expect(() => prefixName(['y'.repeat(64)], ORIGIN)).toThrow('longer than 63')
  })
})

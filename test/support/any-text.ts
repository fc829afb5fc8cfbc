import { integer, string, type Arbitrary, type StringConstraints } from 'fast-check'

/** The surrogate range, whose code points are not valid characters. */
const SURROGATES = { from: 0xd800, count: 0x800 }
const LAST = 0x10_ffff

const character = integer({ min: 0, max: LAST - SURROGATES.count }).map(
  (n) => String.fromCodePoint(n < SURROGATES.from ? n : n + SURROGATES.count),
  (text) => {
    const code = typeof text === 'string' ? text.codePointAt(0) : undefined
    if (code === undefined || text !== String.fromCodePoint(code)) throw new Error('no character')
    return code < SURROGATES.from ? code : code - SURROGATES.count
  },
)

/**
 * Generates any Unicode text, like `string({ unit: 'binary' })`. That generator first builds a
 * table of a million characters, which costs 1.4 s of CPU time and 100 MB per test process.
 */
export function anyText(constraints: Omit<StringConstraints, 'unit'> = {}): Arbitrary<string> {
  return string({ ...constraints, unit: character })
}

import { CairnError } from '../../kernel/errors.ts'

/** Maximum total length of the rows in a response, in characters. */
const LENGTH_MAX = 16 * 2 ** 20

/**
 * Encodes the rows of a list, and throws `too_large` as soon as they exceed the limit. A list is
 * never cut, because many callers ask for one huge page and never for a second.
 */
export function encodeRows<T>(items: readonly T[], encode: (item: T) => string): readonly string[] {
  let length = 0
  return items.map((item) => {
    const row = encode(item)
    length += row.length
    if (length <= LENGTH_MAX) return row
    const advice = 'request a smaller page, or narrow the search'
    throw new CairnError('too_large', `the list would exceed ${LENGTH_MAX} characters: ${advice}`)
  })
}

import { expect, test } from 'vitest'
import { CairnError } from '../../../src/kernel/errors.ts'
import { PIECES } from './pieces.ts'
import { READERS } from './readers.ts'

/**
 * Long enough that a quadratic parser takes minutes. Actual costs are measured in `bench/limits`.
 */
const LENGTH = 300_000
/** A generous timeout. A linear parser needs only milliseconds, even on a busy host. */
const HANGS_MS = 60_000

test.each(READERS)(
  '%s is parsed or rejected, whatever its length and content',
  (_name, read) => {
    for (const piece of PIECES) {
      try {
        read(`${piece.repeat(LENGTH / piece.length)}x`)
      } catch (error) {
        expect(error).toBeInstanceOf(CairnError)
      }
    }
  },
  HANGS_MS,
)

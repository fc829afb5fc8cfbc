import { expect, test } from 'vitest'
import { findGrayBase } from '../../../src/core/config/gray-base.ts'
import {
  BETA,
  FORMAL,
  type Config,
  type ConfigHistoryEntry,
} from '../../../src/core/config/state.ts'

// Versions 1, 3 and 5 are formal releases, and 2 and 4 are those of one beta release.
const release = (version: number): unknown => ({ version, md5: `${version}` })
const CONFIG = { formal: release(5), beta: release(4), tagged: new Map() } as unknown as Config
const HISTORY = [5, 4, 3, 2, 1].map((id) => ({
  id,
  channel: id % 2 === 0 ? BETA : FORMAL,
  before: id > 2 ? release(id - 2) : undefined,
  after: release(id),
})) as unknown as ConfigHistoryEntry[]

test.for([
  [5, '1'],
  [3, '1'],
  [2, undefined],
  [0, undefined],
] as const)(
  'with the last %i history entries, an overtaken release has the base %s',
  ([kept, md5]) => {
    const { isOvertaken, base } = findGrayBase(CONFIG, BETA, HISTORY.slice(0, kept))
    expect([isOvertaken, base?.md5]).toEqual([true, md5])
  },
)

import type { Mutant } from '../mutants/list.ts'

const OVERLOAD = 'src/core/health/overload.ts'

/** Injected bugs in the handling of busy instances that the simulation must detect. */
export const OVERLOAD_MUTANTS: readonly Mutant[] = [
  {
    name: 'timeouts remove busy instances',
    seed: 3,
    file: OVERLOAD,
    find: 'return strained.length > 0 &&',
    put: 'return false &&',
  },
  {
    name: 'an instance that has never caught up counts as busy',
    seed: 1,
    file: OVERLOAD,
    find: ' || !isBusy(own)) return false',
    put: ') return false',
  },
  {
    name: 'an instance stays busy for ever',
    seed: 1,
    file: OVERLOAD,
    find: 'now - caughtUpAt < BUSY_MS',
    put: 'now - caughtUpAt < Infinity',
  },
]

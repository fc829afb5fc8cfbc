import type { Mutant } from '../mutants/list.ts'

const COMPARISON = 'src/adapters/etcd/consistency-check.ts'
const WATCH = 'src/adapters/etcd/watch.ts'
const WRITES = 'src/adapters/etcd/writes.ts'

/** Injected bugs in the etcd client that the simulation must detect. */
export const ETCD_MUTANTS: readonly Mutant[] = [
  {
    name: 'a replica that missed changes is not repaired',
    seed: 2,
    file: COMPARISON,
    find: 'return onMismatch()',
    put: 'return',
  },
  {
    name: 'the archive is not compared',
    seed: 15,
    file: COMPARISON,
    find: '++this.#checks % ARCHIVE_EVERY === 0',
    put: '++this.#checks < 0',
  },
  {
    name: 'a replica is not reloaded after compaction',
    seed: 2,
    file: WATCH,
    find: 'this.needsReload = true',
    put: 'this.needsReload = false',
  },
  {
    name: 'a write that a full etcd applied is reported as rejected',
    seed: 1,
    file: WRITES,
    find: 'if (marker !== undefined) return this.#outcomeOf(write, marker)\n    // An earlier',
    put: '// An earlier',
  },
  {
    name: 'an earlier attempt is applied after a conflict was returned',
    seed: 61,
    file: WRITES,
    find: "if (!this.#uncertain.has(write.id)) return 'conflict'",
    put: "if (this.#uncertain.size >= 0) return 'conflict'",
  },
]

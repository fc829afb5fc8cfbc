import type { Mutant } from '../mutants/list.ts'

const DURABLE = 'src/engine/store/store-client.ts'
const BARRIER = 'src/engine/store/read-barrier.ts'

/** Bugs that the linearizability checker must find in the histories of `writes.ts`. */
export const WRITE_MUTANTS: readonly Mutant[] = [
  {
    name: 'a no-op is decided on a stale local replica',
    seed: 2,
    file: DURABLE,
    find: 'if (this.#barrier === undefined) return this.#afterOverdue(context, () => run(write))',
    put: 'return run(write)',
  },
  {
    name: 'the read barrier does not wait for the local replica',
    seed: 32,
    file: BARRIER,
    find: 'if (await this.#deps.waitUntilApplied(await read)) return',
    put: 'if ((await read) >= 0) return',
  },
  {
    name: 'a request joins a read barrier that started before it',
    seed: 9,
    file: BARRIER,
    find: 'this.#nextBatch = undefined\n      return this.#deps.latestRevision()',
    put: 'return this.#deps.latestRevision().finally(() => (this.#nextBatch = undefined))',
  },
]

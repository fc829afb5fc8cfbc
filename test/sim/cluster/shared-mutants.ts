import type { Mutant } from '../mutants/list.ts'

const CONNECTIONS = 'src/engine/naming/connections.ts'
const SUCCESSION = 'src/engine/naming/succession.ts'

/** Bugs that `shared.ts` must find. */
export const SHARED_MUTANTS: readonly Mutant[] = [
  {
    name: "a registration ends without asking the peers' holders",
    seed: 1,
    file: CONNECTIONS,
    find: 'return mayBeShared && !this.succession.onHolderLeaving(ref, key)',
    put: 'return false',
  },
  {
    name: "a heartbeat times out without asking the peers' holders",
    seed: 83,
    file: 'src/engine/health/lease-expiry.ts',
    find: 'if (asked === undefined) return false',
    put: 'return false',
  },
  {
    name: 'a waiting registration is never listed',
    seed: 1,
    file: SUCCESSION,
    find: 'if (usable !== undefined) return usable',
    put: '',
  },
  {
    name: "a peer's outdated values replace those of a connected client",
    seed: 12,
    file: CONNECTIONS,
    find: 'this.succession.withCurrentValues(change)',
    put: 'change',
  },
]

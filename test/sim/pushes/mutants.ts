import type { Mutant } from '../mutants/list.ts'

const SUBSCRIPTIONS = 'src/engine/push/subscriptions.ts'

/** Injected bugs in the pushes of instance lists that the simulation must detect. */
export const PUSH_MUTANTS: readonly Mutant[] = [
  {
    name: 'each push of a round has the current list',
    seed: 1,
    file: SUBSCRIPTIONS,
    find: 'isUsable ? shared :',
    put: 'false ? shared :',
  },
  {
    name: 'an older push follows the response to a query',
    seed: 1,
    file: SUBSCRIPTIONS,
    find: 'instanceof ActiveSubscription) subscription.recordResponse()',
    put: 'instanceof ActiveSubscription) return',
  },
  {
    name: 'an older push follows the response to a new subscription',
    seed: 1,
    file: SUBSCRIPTIONS,
    find: 'this.#outdatedSerial = this.#sentSerial',
    put: 'this.#outdatedSerial = 0',
  },
  {
    name: 'an older push follows the response to a repeated subscription',
    seed: 5,
    file: SUBSCRIPTIONS,
    find: '    this.recordResponse()\n',
    put: '',
  },
  {
    name: 'a round repeats the list of the previous round',
    seed: 1,
    file: SUBSCRIPTIONS,
    find: 'watched.round = this.shareCurrent(watched)',
    put: 'watched.round = watched.shared',
  },
]

import type { Mutant } from '../mutants/list.ts'

const SUBSCRIPTIONS = 'src/engine/push/subscriptions.ts'
const AUTHORIZER = 'src/engine/auth/authorizer.ts'
const LISTENERS = 'src/engine/config/listeners.ts'
const FUZZY = 'src/engine/push/fuzzy-watches.ts'

/** Injected bugs in pushes that the simulation must detect. */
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
  {
    name: 'a change of a role retries no push',
    seed: 1,
    file: AUTHORIZER,
    find: '      deps.deliveries.retryRefused()\n',
    put: '',
  },
  {
    name: 'a new login retries no push',
    seed: 1,
    file: AUTHORIZER,
    find: 'later.isReliedOn = true',
    put: '',
  },
  {
    name: 'a list is pushed without permission',
    seed: 1,
    file: SUBSCRIPTIONS,
    find: '!this.#grant.allowsPush',
    put: 'false',
  },
  {
    name: 'a refused notice is dropped',
    seed: 1,
    file: LISTENERS,
    find: "watched.ref)) return 'refused'",
    put: 'watched.ref)) return false',
  },
  {
    name: 'an old report suppresses the notice of a rollback',
    seed: 3,
    file: LISTENERS,
    find: 'isUntouched = !this.#isOutdated(reader, watched)',
    put: 'isUntouched = true',
  },
  {
    name: 'an acknowledged notice counts as fetched',
    seed: 1,
    file: 'src/engine/push-delivery.ts',
    find: "if (outcome === 'taken') this.review(delivery)",
    put: "if (outcome === 'taken') delivery.lostInRow = 0",
  },
  {
    name: 'refused names are not offered again',
    seed: 1,
    file: FUZZY,
    find: "return 'refused'",
    put: 'return false',
  },
  {
    name: 'an unacknowledged name counts as unsent',
    seed: 1,
    file: FUZZY,
    find: 'state.unconfirmed = changes',
    put: '',
  },
  {
    name: 'a push stays pending after its delivery',
    seed: 1,
    file: 'src/engine/push-delivery.ts',
    find: 'else this.#refused.delete(delivery)',
    put: '',
  },
]

import { millis } from '../../kernel/brand.ts'
import { asObject, asStrings, parseJson } from '../../kernel/json.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { EngineClock } from '../ports.ts'
import type { StoreClient } from '../store/store-client.ts'
import type { RecordStore } from './record-store.ts'

const TOPIC = 'records-served'
const WAIT_MS = 10_000
const POLL_MS = millis(50)
/** The number of changed names for which each member checks that no zone file hides them. */
const NAMES_MAX = 100

interface RecordDeliveryDeps {
  readonly store: RecordStore
  readonly durable: Pick<StoreClient, 'appliedRevision'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  /** Undefined on a standalone server. */
  readonly queries: Pick<ClusterQueries, 'self' | 'others' | 'query' | 'handle'> | undefined
}

/** Finds out whether the other members serve a change. */
export class RecordDelivery {
  readonly #deps: RecordDeliveryDeps

  constructor(deps: RecordDeliveryDeps) {
    this.#deps = deps
    const { store, durable, queries } = deps
    queries?.handle(TOPIC, (text) => {
      const { revision, names } = asObject(parseJson(text))
      const isServed =
        durable.appliedRevision >= Number(revision) &&
        store.isServing &&
        !asStrings(names).some((name) => store.table?.isHidden(name))
      return isServed ? queries.self : ''
    })
  }

  /**
   * Waits until all members serve everything that this member has applied, including `changed`.
   * Returns the members that have not confirmed this in time.
   */
  async wait(changed: readonly string[]): Promise<readonly string[]> {
    const { store, durable, clock, queries } = this.#deps
    if (queries === undefined) return []
    // An imported zone stays behind its file on purpose.
    const names = changed.filter((name) => !store.table?.isHidden(name)).slice(0, NAMES_MAX)
    const text = JSON.stringify({ revision: durable.appliedRevision, names })
    const until = clock.now() + WAIT_MS
    let missing = queries.others
    while (missing.length > 0) {
      const { answers } = await queries.query(TOPIC, text, { to: missing })
      missing = missing.filter((member) => !answers.includes(member))
      if (missing.length === 0 || clock.now() >= until) break
      await new Promise<void>((resolve) => clock.after(POLL_MS, resolve))
    }
    return missing
  }
}

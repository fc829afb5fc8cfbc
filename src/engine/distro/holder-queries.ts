import { asRecordId, recordIdOf } from '../../core/distro/ids.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { InstanceLocation } from '../naming/registrations.ts'
import type { ClusterQueries } from '../cluster/cluster-queries.ts'
import type { DistroDeps } from './record-ages.ts'
import type { DistroRecords } from './records.ts'

const TOPIC = 'holders'
/** Maximum addresses in one query, which then has 170 KB. */
const ADDRESSES_MAX = 10_000

/**
 * Asks the peers whether their connections hold an address, before this member removes its
 * instance. A peer with a usable registration lists it before it answers, so no member has a gap.
 * Without an answer the instance is removed, and the peer restores it when it gets that record.
 */
export class HolderQueries {
  readonly #deps: DistroDeps
  readonly #queries: Pick<ClusterQueries, 'query'>

  constructor(
    deps: DistroDeps,
    queries: Pick<ClusterQueries, 'handle' | 'query'>,
    records: DistroRecords,
    sendRecords: () => void,
  ) {
    this.#deps = deps
    this.#queries = queries
    queries.handle(TOPIC, (text, from) => {
      const { connections, registry } = deps
      const names = text.split(' ', ADDRESSES_MAX).map((name) => asRecordId(Number(name)))
      const replicas = names.flatMap((name) => records.replicas.get(name) ?? [])
      // A member speaks for its own connections and for HTTP clients, whose DELETE it received.
      const ending = replicas.filter(({ holder }) => (holder?.member ?? from) === from)
      registry.commit(
        ending.flatMap(({ ref, key }) => connections.succession.onHolderLeaving(ref, key) ?? []),
      )
      sendRecords()
      return String(replicas.some(({ ref, key }) => connections.hasActiveHolder(ref, key)))
    })
  }

  /** Resolves to true if a peer has an active connection that holds one of the addresses. */
  async ask(locations: readonly InstanceLocation[]): Promise<boolean> {
    const { membership, self } = this.#deps
    const names = locations.slice(0, ADDRESSES_MAX).map(([ref, key]) => recordIdOf(ref, key))
    const to = membership.living.filter((member) => member !== self.member)
    try {
      const { answers } = await this.#queries.query(TOPIC, names.join(' '), { to })
      return answers.includes('true')
    } catch (error) {
      if (error instanceof CairnError && error.code === 'overloaded') return false
      throw error
    }
  }
}

import type { MemberProcess } from '../../core/cluster/ids.ts'
import { millis } from '../../kernel/brand.ts'
import type { EngineClock } from '../ports.ts'
import type { ClusterQueries } from './cluster-queries.ts'
import type { Membership } from './membership.ts'

const TOPIC = 'leaving'
/** The notice is repeated for members that start or reconnect while this one stops. */
const REPEAT_MS = millis(1_000)

interface CheckHandoverDeps {
  readonly clock: Pick<EngineClock, 'every'>
  readonly self: MemberProcess
  readonly membership: Pick<Membership, 'markLeaving'>
  readonly queries: Pick<ClusterQueries, 'others' | 'handle' | 'notify' | 'query'>
}

/** Passes a stopping member's services to the others, which then need not wait for its silence. */
export class CheckHandover implements Disposable {
  readonly #deps: CheckHandoverDeps
  #timer: Disposable | undefined

  constructor(deps: CheckHandoverDeps) {
    this.#deps = deps
    deps.queries.handle(TOPIC, (start, member) => {
      deps.membership.markLeaving({ member, start: Number(start) })
      return ''
    })
  }

  /** Gives up this member's services. Resolves when the peers know, or after a second. */
  async begin(): Promise<void> {
    const { clock, self, membership, queries } = this.#deps
    if (this.#timer !== undefined) return
    membership.markLeaving(self)
    this.#timer = clock.every(REPEAT_MS, () => {
      for (const peer of queries.others) queries.notify(peer, TOPIC, `${self.start}`)
    })
    await queries.query(TOPIC, `${self.start}`)
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }
}

/**
 * Judges a change and writes it in one step, so that two changes cannot both pass on the strength
 * of what the other one removes.
 *
 * 1. The change is judged at once, beside any others. That can be slow, because it may ask upstream
 *    servers and other members.
 * 2. It then waits for its turn in this member's one queue. If another guarded change was written
 *    in the meantime, it is judged again. The queue is not per service, because aliases and host
 *    names let a change of one name break another.
 * 3. In a cluster, its writes are conditional on no other member having written a guarded change
 *    since the judgement (`WriteCondition`). After a conflict, it is judged again.
 *
 * Ephemeral instances are not in the store, so changes of them are ordered only on one member.
 * Writes that bypass the guard need no order: each might as well have come a moment later.
 * An import of many records is judged outside the queue too, so that it holds up no drain.
 */
import { GUARD_KEY } from '../../core/store/member-keys.ts'
import type { RiskReport } from '../../core/risks/risk.ts'
import { hasCode } from '../../kernel/errors.ts'
import type { Action } from '../auth/actions.ts'
import type { Grant } from '../auth/authorizer.ts'
import type { EngineClock } from '../ports.ts'
import { ContentionError, type StoreClient } from '../store/store-client.ts'
import { OutdatedDecisionError, type WriteCondition } from '../store/write-condition.ts'
import { WriteQueues } from '../store/write-queues.ts'

/**
 * How long a change may lose against those of other members. A number of attempts would not do,
 * because the member beside etcd's leader can win until its own queue is empty.
 */
const CONTENTION_MAX_MS = 30_000

/** The result of judging a change: how to write it, or the outcome if nothing is to be written. */
export type Judgement<W extends Action, Outcome> =
  | { readonly write: (grant: Grant<W>) => Promise<Outcome> }
  | { readonly outcome: Outcome }

interface Attempt<W extends Action, Outcome> {
  readonly judgement: Judgement<W, Outcome>
  /** The value of `Guard.#turns` when the judgement began. */
  readonly turns: number
  readonly condition: WriteCondition | undefined
}

interface Deps {
  readonly durable: Pick<StoreClient, 'createCondition'>
  readonly clock: Pick<EngineClock, 'now'>
}

export class Guard {
  readonly #deps: Deps
  readonly #queue = new WriteQueues()
  /** The number of changes that have had their turn in the queue. */
  #turns = 0

  constructor(deps: Deps) {
    this.#deps = deps
  }

  /**
   * `judge` reads this member's state, and throws to refuse the change. If the change depends on
   * stored entries, the caller first waits until this member has them. `write` must use the grant
   * that it is given, and must complete a change of which it has already written a part.
   */
  async run<W extends Action, Outcome>(
    grant: Grant<W>,
    judge: () => Promise<Judgement<W, Outcome>>,
  ): Promise<Outcome> {
    const first = await this.#attempt(judge)
    if ('outcome' in first.judgement) return first.judgement.outcome
    return this.#queue.run(GUARD_KEY, 0, async () => {
      try {
        const isCurrent = first.turns === this.#turns && first.condition?.isBroken !== true
        return await this.#write(grant, judge, isCurrent ? first : undefined)
      } finally {
        this.#turns++
      }
    })
  }

  async #attempt<W extends Action, Outcome>(
    judge: () => Promise<Judgement<W, Outcome>>,
  ): Promise<Attempt<W, Outcome>> {
    const turns = this.#turns
    const condition = this.#deps.durable.createCondition(GUARD_KEY)
    return { turns, condition, judgement: await judge() }
  }

  async #write<W extends Action, Outcome>(
    grant: Grant<W>,
    judge: () => Promise<Judgement<W, Outcome>>,
    current: Attempt<W, Outcome> | undefined,
  ): Promise<Outcome> {
    const { clock } = this.#deps
    const deadline = clock.now() + CONTENTION_MAX_MS
    for (let attempt = current; clock.now() < deadline; attempt = undefined) {
      grant.checkFresh()
      const { judgement, condition } = attempt ?? (await this.#attempt(judge))
      if ('outcome' in judgement) return judgement.outcome
      try {
        return await judgement.write(grant.onCondition(condition))
      } catch (error) {
        if (!(error instanceof OutdatedDecisionError)) throw error
      }
    }
    throw new ContentionError()
  }
}

/**
 * Finds the risks of a change that nothing can refuse, for its warnings. Returns undefined if Cairn
 * is too busy for that, because an undrain or a rollback must work most of all then.
 */
export async function tryAssessing(
  assess: () => Promise<RiskReport>,
): Promise<RiskReport | undefined> {
  try {
    return await assess()
  } catch (error) {
    if (hasCode(error, 'overloaded', 'unavailable')) return undefined
    throw error
  }
}

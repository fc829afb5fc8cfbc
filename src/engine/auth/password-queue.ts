import { CairnError } from '../../kernel/errors.ts'
import type { LoginRank } from './login-throttle.ts'

/** The account, client and priority of a queued password check. */
export interface LoginAttempt {
  readonly account: string
  readonly client: string
  readonly rank: LoginRank
}

interface QueuedCheck {
  readonly account: string
  readonly begin: () => void
  readonly reject: (error: CairnError) => void
}

/**
 * Queues of waiting password checks, in serving order. A check joins its client's queue, or its
 * account's queue if another check for that account is already waiting.
 */
type Queues = Map<string, QueuedCheck[]>

/**
 * Runs password checks one at a time, lowest `LoginRank` first. Queues of equal rank are served
 * round-robin. A check joins its client's queue, unless another check for the same account is
 * waiting. It then joins the account's queue, which is served newest first, so the account's owner
 * does not wait behind an attacker's earlier guesses.
 */
export class PasswordQueue {
  readonly #max: number
  readonly #ranks: Readonly<Record<LoginRank, Queues>> = {
    0: new Map(),
    1: new Map(),
    2: new Map(),
  }
  /** The number of waiting checks per account. */
  readonly #accounts = new Map<string, number>()
  #size = 0
  #isBusy = false

  constructor(max: number) {
    this.#max = max
  }

  /**
   * Runs `check` when its turn comes. Rejects with `overloaded` if the queue is full and no other
   * check can be evicted, or if this check is evicted.
   */
  async run<Outcome>(
    attempt: LoginAttempt,
    check: () => Outcome | Promise<Outcome>,
  ): Promise<Outcome> {
    if (this.#isBusy) await this.#wait(attempt)
    this.#isBusy = true
    try {
      return await check()
    } finally {
      this.#next()
    }
  }

  #wait({ account, client, rank }: LoginAttempt): Promise<void> {
    const others = this.#accounts.get(account) ?? 0
    const name = others === 0 ? `client ${client}` : `account ${account}`
    if (this.#size >= this.#max) this.#evictOne(name, rank)
    return new Promise((begin, reject) => {
      const queues = this.#ranks[rank]
      const entry = { account, begin, reject }
      const queue = queues.get(name)
      if (queue === undefined) queues.set(name, [entry])
      else if (others === 0) queue.push(entry)
      else queue.unshift(entry)
      this.#accounts.set(account, (this.#accounts.get(account) ?? 0) + 1)
      this.#size++
    })
  }

  /**
   * Frees a slot in the full queue by rejecting a waiting check, taken from the longest queue of
   * the lowest priority. Throws `overloaded` if the new check should be rejected instead.
   */
  #evictOne(name: string, rank: LoginRank): void {
    const worst = ([2, 1, 0] as const).find((level) => this.#ranks[level].size > 0) ?? rank
    if (worst < rank) throw overloadedError()
    const queues = this.#ranks[worst]
    // The new check is rejected unless another queue of the same rank is longer.
    const own = worst === rank ? (queues.get(name)?.length ?? 0) + 1 : 0
    let longest: string | undefined
    let length = own
    for (const [key, queue] of queues) {
      if (queue.length > length) [longest, length] = [key, queue.length]
    }
    // Among different passwords for one account, the newest is kept.
    if (longest === undefined && name.startsWith('account ') && own > 1) longest = name
    const queue = queues.get(longest ?? '')
    const last = queue?.pop()
    if (longest === undefined || last === undefined) throw overloadedError()
    if (queue?.length === 0) queues.delete(longest)
    this.#uncount(last)
    last.reject(overloadedError())
  }

  /**
   * Starts the next check without clearing the busy flag, so that a new arrival cannot jump the
   * queue.
   */
  #next(): void {
    const queues = [this.#ranks[0], this.#ranks[1], this.#ranks[2]].find(({ size }) => size > 0)
    const [first] = queues ?? []
    if (queues === undefined || first === undefined) {
      this.#isBusy = false
      return
    }
    const [name, queue] = first
    const next = queue.shift()
    queues.delete(name)
    if (queue.length > 0) queues.set(name, queue)
    if (next !== undefined) this.#uncount(next)
    next?.begin()
  }

  #uncount({ account }: QueuedCheck): void {
    const left = (this.#accounts.get(account) ?? 1) - 1
    if (left === 0) this.#accounts.delete(account)
    else this.#accounts.set(account, left)
    this.#size--
  }
}

function overloadedError(): CairnError {
  return new CairnError('overloaded', 'too many concurrent logins: try again in a few seconds')
}

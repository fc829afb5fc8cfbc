import type { Endpoint } from './endpoint.ts'

/** How long a query is skipped. A new grant takes effect within this time. */
const RETRY_MS = 60_000
/** Maximum number of denials that are remembered. A forgotten denial only repeats a query. */
const DENIALS_MAX = 10_000

/** When each denied query may be sent again, oldest denial first. */
const retryTimes = new Map<string, number>()

/**
 * The optional queries that a server has denied to one account. They are not repeated with every
 * check, because databases log and count each denial.
 */
export class DeniedQueries {
  readonly #account: string

  constructor({ host, port }: Endpoint, user: string) {
    this.#account = `${host} ${port} ${user}\n`
  }

  has(query: string): boolean {
    return (retryTimes.get(this.#account + query) ?? 0) > performance.now()
  }

  add(query: string): void {
    const key = this.#account + query
    retryTimes.delete(key)
    if (retryTimes.size === DENIALS_MAX) retryTimes.delete(retryTimes.keys().next().value ?? '')
    retryTimes.set(key, performance.now() + RETRY_MS)
  }
}

import { CairnError } from '../../kernel/errors.ts'
import type { EtcdChannel } from './channel.ts'

/**
 * The consecutive tests that a member's own etcd must pass before the member returns to it. An etcd
 * that keeps crashing or stalling would otherwise interrupt the member each time.
 */
const PASSES_NEEDED = 5

/** How to reach and to judge one etcd. Both functions reject with a `CairnError` if it is unfit. */
interface EtcdTest<Result> {
  readonly open: () => Promise<EtcdChannel>
  readonly run: (channel: EtcdChannel) => Promise<Result>
}

/** Tests a member's own etcd on a second connection, while the member uses another etcd. */
export class OwnEtcdTester implements Disposable {
  #channel: EtcdChannel | undefined
  #passes = 0
  #isTesting = false

  /**
   * Runs one test, unless one is running. After enough passes on one connection, returns the last
   * result and that connection, which the caller then owns. Otherwise returns undefined.
   */
  async test<Result>({
    open,
    run,
  }: EtcdTest<Result>): Promise<{ channel: EtcdChannel; result: Result } | undefined> {
    if (this.#isTesting) return undefined
    this.#isTesting = true
    try {
      const channel = (this.#channel ??= await open())
      const result = await run(channel)
      if (++this.#passes < PASSES_NEEDED) return undefined
      this.#channel = undefined
      this.#passes = 0
      return { channel, result }
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
      this[Symbol.dispose]()
      return undefined
    } finally {
      this.#isTesting = false
    }
  }

  /** Closes the connection and forgets the passes. A later test begins anew. */
  [Symbol.dispose](): void {
    this.#channel?.[Symbol.dispose]()
    this.#channel = undefined
    this.#passes = 0
  }
}

import { setTimeout as sleep } from 'node:timers/promises'
import type { Application } from './application.ts'

const SECOND = 1_000
/** Time for callers to notice that a provider has left. */
const LEAVE_MS = 5 * SECOND

/** Sends ten requests per second until disposed. */
export class TrafficSource implements Disposable {
  readonly #url: string
  readonly #name: string
  readonly #over = new AbortController()
  #calls = 0
  readonly #failures: string[] = []

  constructor(name: string, url: string) {
    this.#name = name
    this.#url = url
    void this.#run()
  }

  get hasFailed(): boolean {
    return this.#failures.length > 0
  }

  get shown(): string {
    const [first] = this.#failures
    const why = first === undefined ? '' : `, the first at ${first}`
    return `${this.#name}: ${this.#calls} calls, ${this.#failures.length} failed${why}`
  }

  [Symbol.dispose](): void {
    this.#over.abort()
  }

  async #run(): Promise<void> {
    while (!this.#over.signal.aborted) {
      this.#calls += 1
      const failure = await fetch(this.#url).then(
        async (answer) => (answer.ok ? undefined : `${answer.status} ${await answer.text()}`),
        String,
      )
      const at = (performance.now() / SECOND).toFixed(1)
      if (failure !== undefined) this.#failures.push(`${at} s: ${failure.slice(0, 200)}`)
      await sleep(100)
    }
  }
}

/** Deregisters a provider before stopping it. */
export async function leave(provider: Application, at: number): Promise<void> {
  const answer = await fetch(`http://127.0.0.1:${at}/leave`, { method: 'POST' })
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`)
  await sleep(LEAVE_MS)
  provider.stop('SIGTERM')
  await sleep(LEAVE_MS)
}

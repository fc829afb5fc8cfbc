/**
 * Kills a server once for a batch of releases, because a restart costs as much as several of them.
 * The commands begin at different times, so that the kill finds each in another phase.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { CairnRunResult } from '../../support/server.ts'
import type { Site } from '../risks/site.ts'
import type { Release } from './draw-release.ts'

/** Only a large switch has states in between, and only a kill at its first sign can hit them. */
function isLargeSwitch({ features, fate, isGood }: Release): boolean {
  return features.has('large') && fate === 'run' && isGood
}

export class Crash {
  /** The member that gets all commands, and is killed. */
  readonly member: number
  /** The release whose drawn moment is that of the kill. */
  readonly #trigger: Release | undefined
  readonly #longestDelayMs: number
  /** The releases that are still being prepared. */
  readonly #absent: Set<Release>
  readonly #allPresent = Promise.withResolvers<void>()
  readonly #moment = Promise.withResolvers<void>()
  readonly #over: Promise<void>

  constructor(site: Site, batch: readonly Release[]) {
    this.#trigger = batch.find(isLargeSwitch) ?? batch[0]
    this.member = site.pickMember(this.#trigger?.members[0] ?? 0)
    this.#longestDelayMs = Math.max(...batch.map(({ killAfterMs }) => killAfterMs))
    this.#absent = new Set(batch)
    this.#over = Promise.all([this.#allPresent.promise, this.#moment.promise]).then(() =>
      site.crash(this.member),
    )
  }

  /** Runs a command about `killAfterMs` before the kill, and returns when the server is back. */
  async join(
    release: Release,
    moment: Promise<unknown>,
    run: () => Promise<CairnRunResult>,
  ): Promise<CairnRunResult> {
    this.#arrive(release)
    await this.#allPresent.promise
    await sleep(this.#longestDelayMs - release.killAfterMs)
    const result = run()
    if (release === this.#trigger) {
      await Promise.race([moment, result])
      this.#moment.resolve()
    }
    await this.#over
    return await result
  }

  /** Lets the others go on without a release, which may have failed before it joined. */
  leave(release: Release): void {
    this.#arrive(release)
    if (release === this.#trigger) this.#moment.resolve()
  }

  whenOver(): Promise<void> {
    return this.#over
  }

  #arrive(release: Release): void {
    this.#absent.delete(release)
    if (this.#absent.size === 0) this.#allPresent.resolve()
  }
}

import { configPath } from '../../core/config/keys.ts'
import type { ConfigReader, ConfigRef } from '../../core/config/state.ts'
import { truncateClientText } from '../../core/nacos/body.ts'
import type { EngineClock } from '../ports.ts'
import type { ConfigListener, WatchedConfig } from './listener.ts'

/** A client that has not polled for this long has stopped listening, as `--wait` also assumes. */
const KEPT_MS = 10_000
/** The oldest reports make room for new ones beyond this number. */
const REPORTS_MAX = 10_000
/** The unsettled polls that an entry keeps. A stuck client can poll as fast as it is answered. */
const UNSETTLED_MAX = 64

/** What a client said about one config in its last outdated poll. */
export type PollReport = Pick<ConfigListener, 'reader' | 'watched' | 'md5' | 'requestedAt'>

interface Entry {
  readonly path: string
  readonly report: PollReport
  readonly expiresAt: number
  /**
   * For each outdated poll that neither a fetch nor a current poll has followed, the time at which
   * it stops counting, oldest first. A client settles the newest, so one missed fetch expires even
   * while the client keeps polling.
   */
  readonly unsettled: number[]
  /** The number of outdated polls that a fetch has followed, but no current poll yet. */
  fetched: number
}

/**
 * Remembers the HTTP clients whose polls ended at once, because they reported an outdated version.
 * Such a poll never waits, so a client that keeps polling without fetching the change would
 * otherwise look like one that has left.
 *
 * HTTP clients have no identity, so two copies of a program on one host share an entry. A client
 * therefore settles only one outdated poll, and cannot hide a neighbour that is stuck. It does so
 * by fetching the config, which is all that a script without state ever does. If it fetched from
 * another member, its next poll is current, and that settles the outdated one.
 */
export class OutdatedPolls {
  readonly #clock: Pick<EngineClock, 'now'>
  /** The entries by client and config, oldest first. */
  readonly #entries = new Map<string, Entry>()

  constructor(clock: Pick<EngineClock, 'now'>) {
    this.#clock = clock
  }

  /** Records that a poll was told at once that these configs have changed. */
  add(client: ConfigReader, outdated: readonly WatchedConfig[], requestedAt: number): void {
    // An expired entry must not pass its count on to a new one.
    this.#dropExpired()
    if (outdated.length === 0) return
    const reader = { ...client, tag: truncateClientText(client.tag) }
    const expiresAt = this.#clock.now() + KEPT_MS
    for (const { ref, md5: reported } of outdated) {
      const md5 = truncateClientText(reported)
      const report = { reader, watched: { ref, md5 }, md5, requestedAt }
      const path = configPath(ref)
      const key = keyOf(reader, path)
      const { unsettled: earlier = [], fetched = 0 } = this.#entries.get(key) ?? {}
      const unsettled = [...earlier, expiresAt].slice(-UNSETTLED_MAX)
      this.#entries.delete(key)
      this.#entries.set(key, { path, report, unsettled, fetched, expiresAt })
    }
    this.#dropExpired()
  }

  /** Records that a poll had nothing to fetch for a config. */
  settle(reader: ConfigReader, { ref }: WatchedConfig): void {
    if (this.#entries.size === 0) return
    const key = keyOf(reader, configPath(ref))
    const entry = this.#entries.get(key)
    if (entry === undefined) return
    if (entry.fetched > 0) entry.fetched -= 1
    else entry.unsettled.pop()
    if (entry.unsettled.length + entry.fetched === 0) this.#entries.delete(key)
  }

  /** Records that a client has fetched the current version of a config. */
  recordFetch(reader: ConfigReader, ref: ConfigRef): void {
    if (this.#entries.size === 0) return
    const entry = this.#entries.get(keyOf(reader, configPath(ref)))
    if (entry === undefined || entry.unsettled.length === 0) return
    entry.unsettled.pop()
    entry.fetched += 1
  }

  /** Returns the reports about the config at `path`. */
  list(path: string): readonly PollReport[] {
    this.#dropExpired()
    const now = this.#clock.now()
    const isBehind = ({ unsettled }: Entry): boolean => (unsettled.at(-1) ?? now) > now
    const entries = this.#entries.values().filter((entry) => entry.path === path && isBehind(entry))
    return entries.map(({ report }) => report).toArray()
  }

  #dropExpired(): void {
    const now = this.#clock.now()
    for (const [key, { expiresAt }] of this.#entries) {
      if (expiresAt > now && this.#entries.size <= REPORTS_MAX) return
      this.#entries.delete(key)
    }
  }
}

function keyOf({ address, program = '', tag }: ConfigReader, path: string): string {
  return [address, truncateClientText(program), truncateClientText(tag), path].join('\n')
}

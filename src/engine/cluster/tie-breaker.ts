import { PRESENT_PREFIX } from '../../core/store/member-keys.ts'
import type { MemberName, MemberProcess } from '../../core/cluster/ids.ts'
import { DEAD_MS, REPORT_INTERVAL_MS } from '../../core/cluster/timing.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock } from '../ports.ts'
import { INTERNAL_WRITE, type EntryConsumer, type StoreClient } from '../store/store-client.ts'

interface TieBreakerDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly durable: Pick<StoreClient, 'write' | 'size'>
  readonly self: MemberProcess
}

interface Presence {
  readonly member: string
  /** Identifies the member's process. */
  readonly start: number
  readonly isTied: boolean
  /** When this member applied the entry. */
  readonly at: number
}

/**
 * Lets the store decide whether one of two servers is a majority, as it is beside a witness. A
 * quorum alone would not do, because both servers may reach the store. A server that misses its
 * peer therefore keeps rewriting an entry, and so does a peer that sees such a write.
 */
export class TieBreaker implements EntryConsumer<Presence | undefined> {
  readonly prefix: string = PRESENT_PREFIX
  readonly #deps: TieBreakerDeps
  readonly #seen = new Map<string, Presence>()
  #writes = 0
  #nextWriteAt = Number.NEGATIVE_INFINITY

  constructor(deps: TieBreakerDeps) {
    this.#deps = deps
  }

  read({ key, value }: EntryChange, isLive: boolean): Presence | undefined {
    if (!isLive || value === undefined) return undefined
    const [start, , state] = value.split(' ')
    const member = key.slice(this.prefix.length)
    return { member, start: Number(start), isTied: state === 'tied', at: this.#deps.clock.now() }
  }

  apply(entries: readonly (Presence | undefined)[]): void {
    for (const entry of entries) if (entry !== undefined) this.#seen.set(entry.member, entry)
  }

  /** Returns a member's entry, if the member has written it within `DEAD_MS`. */
  presenceOf(member: string): Presence | undefined {
    const presence = this.#seen.get(member)
    return presence && this.#deps.clock.now() - presence.at < DEAD_MS ? presence : undefined
  }

  /** Returns true if this member reaches the store, and none of the silent members does. */
  winsAgainst(silent: readonly MemberName[]): boolean {
    const isPresent = (member: MemberName): boolean => this.presenceOf(member) !== undefined
    return isPresent(this.#deps.self.member) && !silent.some(isPresent)
  }

  /** Rewrites this member's entry if that is due. */
  update(isTied: boolean): void {
    const { clock, durable, self } = this.#deps
    // Authentication writes first. It takes a store with any entry for an old one that may be open.
    if (durable.size === 0) return
    const isAsked = this.#seen
      .keys()
      .some((member) => member !== self.member && this.presenceOf(member)?.isTied === true)
    if (!(isTied || isAsked) || clock.now() < this.#nextWriteAt) return
    void this.#write(isTied)
  }

  async #write(isTied: boolean): Promise<void> {
    const { clock, durable, self } = this.#deps
    const nextWriteAt = clock.now() + REPORT_INTERVAL_MS
    const value = `${self.start} ${++this.#writes} ${isTied ? 'tied' : 'asked'}`
    this.#nextWriteAt = Number.POSITIVE_INFINITY
    try {
      const changes = [{ key: this.prefix + self.member, value }]
      await durable.write(INTERNAL_WRITE, () => ({ changes, outcome: undefined }))
    } catch (error) {
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#nextWriteAt = nextWriteAt
    }
  }
}

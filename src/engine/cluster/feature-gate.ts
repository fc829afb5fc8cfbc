import { FEATURES_PREFIX } from '../../core/store/member-keys.ts'
import { PREVIOUS_LEVEL, type FeatureLevel } from '../../core/registry/features.ts'
import { newFeaturesOf } from '../../core/registry/new-features.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import type { AppliedChange } from '../../core/registry/changes.ts'
import type { EntryChange } from '../../core/store/write.ts'
import { millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { EngineClock, PeerFeatures } from '../ports.ts'
import { INTERNAL_WRITE, type EntryConsumer, type StoreClient } from '../store/store-client.ts'

/** How often the levels of connected members are compared with the stored ones. */
const RECORD_MS = millis(1_000)

interface FeatureGateDeps {
  readonly clock: Pick<EngineClock, 'every'>
  readonly durable: Pick<StoreClient, 'write'>
  readonly features: PeerFeatures
}

/**
 * Rejects writes that an older member would ignore, so that all members return the same answers.
 * Each member stores the feature levels of the members that it is connected to. The level of a
 * member that is down is therefore still known after the others have restarted.
 */
export class FeatureGate implements EntryConsumer<EntryChange>, Disposable {
  readonly prefix: string = FEATURES_PREFIX
  readonly #deps: FeatureGateDeps
  /** The stored levels, by store key. */
  readonly #stored = new Map<string, number>()
  #timer: Disposable | undefined
  #isWriting = false

  constructor(deps: FeatureGateDeps) {
    this.#deps = deps
  }

  /**
   * Starts storing levels. Call it after authentication is initialized, which treats a store with
   * any entry as an upgraded one that may stay open.
   */
  start(): void {
    this.#timer = this.#deps.clock.every(RECORD_MS, () => void this.#record())
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]()
  }

  read(entry: EntryChange): EntryChange {
    return entry
  }

  apply(entries: readonly EntryChange[]): void {
    for (const { key, value } of entries) {
      if (value === undefined) this.#stored.delete(key)
      else this.#stored.set(key, Number(value) || 0)
    }
  }

  /** Throws `conflict`, naming the member, if a change needs a version that a member may lack. */
  check(changes: readonly AppliedChange[]): void {
    for (const change of changes) {
      for (const { description, level } of newFeaturesOf(change)) {
        this.checkOperation(`set ${description}`, level)
      }
    }
  }

  /** Throws `conflict`, naming the operation and the member, if a member may be below the level. */
  checkOperation(operation: string, level: FeatureLevel): void {
    // No member runs anything older than the previous release, or can return with it.
    if (level <= PREVIOUS_LEVEL) return
    const { others } = this.#deps.features
    const obstacles = others.flatMap((name) => this.#obstacle(name, level) ?? [])
    if (obstacles.length === 0) return
    throw new CairnError('conflict', `cannot ${operation}: ${obstacles.join('; ')}`)
  }

  /** Returns true if a member is known to be below the level. One that never joined is not. */
  hasMemberBelow(level: FeatureLevel): boolean {
    const levels = this.#deps.features.others.flatMap((name) => this.#knownLevelsOf(name))
    return levels.some((known) => known < level)
  }

  /** Returns the level that a member has announced, and its stored one if it is not connected. */
  #knownLevelsOf(name: MemberName): readonly FeatureLevel[] {
    const { features } = this.#deps
    const stored = features.isConnected(name) ? undefined : this.#stored.get(this.prefix + name)
    return [features.featureLevelOf(name), stored].filter((level) => level !== undefined)
  }

  #obstacle(name: MemberName, needed: FeatureLevel): string | undefined {
    const levels = this.#knownLevelsOf(name)
    if (levels.length === 0) {
      return `member ${name} is unreachable and may run an older version (start or remove it)`
    }
    if (Math.min(...levels) >= needed) return undefined
    return `member ${name} runs an older version of Cairn (upgrade it first)`
  }

  #outdatedEntries(): readonly EntryChange[] {
    const { features } = this.#deps
    return features.others.flatMap((name) => {
      const key = this.prefix + name
      const level = features.isConnected(name) ? features.featureLevelOf(name) : undefined
      return level === undefined || level === this.#stored.get(key)
        ? []
        : { key, value: `${level}` }
    })
  }

  async #record(): Promise<void> {
    if (this.#isWriting || this.#outdatedEntries().length === 0) return
    this.#isWriting = true
    try {
      await this.#deps.durable.write(INTERNAL_WRITE, () => {
        return { changes: this.#outdatedEntries(), outcome: undefined }
      })
    } catch (error) {
      // Without a quorum, the next interval retries.
      if (!(error instanceof CairnError)) throw error
    } finally {
      this.#isWriting = false
    }
  }
}

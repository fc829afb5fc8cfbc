import { isMirrorCurrent, isMirrorable } from '../../core/bridge/config-mirror-rules.ts'
import { isNormalChurn } from '../../core/bridge/initial-import.ts'
import { configPath } from '../../core/config/keys.ts'
import { FORMAL, type ConfigName, type ConfigRef } from '../../core/config/state.ts'
import type { BridgeName, NamespaceId } from '../../core/registry/ids.ts'
import { CairnError, errorMessage } from '../../kernel/errors.ts'
import { md5 } from '../../kernel/hash.ts'
import { takeOldest } from '../../kernel/evict-oldest.ts'
import { digestNamespace } from '../../core/registry/import-marks.ts'
import { internalGrant, type Grant } from '../auth/authorizer.ts'
import type { WriteConfig } from '../auth/actions.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import type { ConfigStore } from '../config/store.ts'
import type { EngineClock, ConfigMirrorSource, RemoteRegistry } from '../ports.ts'
import { INVALID_NAME, isUnreachable } from './errors.ts'

/** How often the remote config count is polled. Names are listed again if the count has changed. */
const POLL_MS = 10_000
/**
 * The poll interval is at least this multiple of the last poll's duration, so polling takes at most
 * a tenth of the time.
 */
const POLL_FACTOR = 10
/** Delay before mirroring is retried after an error. */
const RETRY_MS = 10_000
/**
 * How often all configs are compared again, in case a push was lost or a local write was rejected.
 */
const RESYNC_MS = 300_000
/** Maximum number of configs in one watch request. */
const WATCH_BATCH_MAX = 500

export interface ConfigMirrorDeps {
  readonly clock: Pick<EngineClock, 'now'>
  readonly configs: Pick<ConfigStore, 'find' | 'list' | 'publish' | 'remove'>
  readonly namespaces: Pick<Namespaces, 'has' | 'create'>
}

export interface ConfigMirrorOptions {
  readonly name: BridgeName
  readonly requestsMax: number
}

/** Mirroring state of one remote config. */
interface MirroredConfig {
  readonly ref: ConfigRef
  /** The last known MD5 digest of the remote content. */
  md5: string
  /** Why the local copy is missing or out of date. Undefined if there is no error. */
  fault: string | undefined
}

/** Mirrors the configs of one namespace from a remote registry, which is their source of truth. */
export class ConfigMirror implements Disposable {
  readonly #namespace: NamespaceId
  readonly #source: ConfigMirrorSource
  readonly #deps: ConfigMirrorDeps
  readonly #options: ConfigMirrorOptions
  readonly #remoteConfigs = new Map<string, MirroredConfig>()
  /** Configs that still need a watch request. */
  readonly #unwatched = new Set<MirroredConfig>()
  /** Configs whose remote content may differ and must be fetched. */
  readonly #toFetch = new Set<MirroredConfig>()
  /**
   * Configs that the remote registry reported as changed, but whose fetched content was the same.
   * Their watch request is postponed until the next poll.
   */
  readonly #unchanged = new Set<MirroredConfig>()
  /**
   * Whether the remote config names have been listed since the connection opened. Each new
   * connection lists them again, because a restarted registry may have lost all configs.
   */
  #isListed = false
  /**
   * The number of remote configs when their names were last listed. Undefined forces a new listing
   * at the next poll.
   */
  #count: number | undefined
  #invalidNames: readonly string[] = []
  #pollAt = 0
  #resyncAt = 0
  #isRunning = false
  #isStopped = false
  #error: string | undefined
  /**
   * Mirrored configs that vanished from the remote listing in such numbers that the remote registry
   * may have lost data. They are kept until that registry reports their deletion.
   */
  #orphans: ReadonlyMap<string, MirroredConfig> = new Map()

  constructor(
    namespace: NamespaceId,
    remote: Pick<RemoteRegistry, 'mirrorConfigs'>,
    deps: ConfigMirrorDeps,
    options: ConfigMirrorOptions,
  ) {
    this.#namespace = namespace
    this.#deps = deps
    this.#options = options
    this.#source = remote.mirrorConfigs(namespace, {
      opened: () => {
        this.#isListed = false
        this.#pollAt = this.#resyncAt = 0
        // Discard changes reported on the old connection; all configs are compared again.
        this.#toFetch.clear()
      },
      changed: (name) => {
        const path = configPath({ namespace, ...name })
        const entry = this.#remoteConfigs.get(path) ?? this.#orphans.get(path)
        if (entry !== undefined) this.#toFetch.add(entry)
      },
    })
  }

  get count(): number {
    return this.#remoteConfigs.size
  }

  /** Returns true if a mirrored config is missing remotely but kept locally. */
  isOrphaned(config: ConfigRef): boolean {
    return this.#orphans.has(configPath(config))
  }

  /** Yields a message for each reason that the mirror is out of sync. */
  *errors(): Iterable<string> {
    if (this.#error !== undefined) yield this.#error
    for (const { ref, fault } of this.#remoteConfigs.values()) {
      if (fault !== undefined) yield `${ref.dataId} in ${ref.group}: ${fault}`
    }
    for (const name of this.#invalidNames) yield `${name}: ${INVALID_NAME}`
    const orphanCount = this.#orphans.size
    if (orphanCount > 0)
      yield `configs missing from the remote registry, kept until you delete them: ${orphanCount}`
  }

  tick(): void {
    const now = this.#deps.clock.now()
    const isDue = this.#error === undefined && this.#toFetch.size + this.#unwatched.size > 0
    if (this.#isRunning || (now < this.#pollAt && !isDue)) return
    this.#isRunning = true
    void this.#sync(now).then((error) => {
      this.#isRunning = false
      this.#error = error
      if (error !== undefined) this.#pollAt = this.#deps.clock.now() + RETRY_MS
    })
  }

  [Symbol.dispose](): void {
    this.#isStopped = true
    this.#source[Symbol.dispose]()
  }

  /** Runs one synchronization round. Resolves with an error message if it fails; never rejects. */
  async #sync(now: number): Promise<string | undefined> {
    try {
      if (now >= this.#pollAt) await this.#poll()
      while (this.#isListed && this.#toFetch.size + this.#unwatched.size > 0 && !this.#isStopped) {
        await this.#watch()
        const batch = takeOldest(this.#toFetch, this.#options.requestsMax)
        await Promise.all(batch.map((entry) => this.#fetch(entry)))
      }
      return undefined
    } catch (error) {
      return errorMessage(error)
    }
  }

  async #poll(): Promise<void> {
    const { clock, namespaces } = this.#deps
    const startedAt = clock.now()
    const isSteady =
      startedAt < this.#resyncAt && this.#orphans.size === 0 && this.#error === undefined
    this.#isListed = true
    // A failed count forces a listing, which reports the real error.
    const count = await this.#source.count().catch(() => NaN)
    if (!isSteady || count !== this.#count) {
      const names = await this.#listNames()
      // Create the namespace only after the listing proves that it is readable remotely.
      if (!namespaces.has(this.#namespace)) await this.#addNamespace()
      if (this.#isListed) this.#compare(names)
      this.#count = count
    }
    // The connection was replaced meanwhile, so these responses are stale.
    if (!this.#isListed) return
    const now = clock.now()
    const toWatch = now >= this.#resyncAt ? this.#remoteConfigs.values() : this.#unchanged
    for (const entry of toWatch) this.#unwatched.add(entry)
    this.#unchanged.clear()
    if (now >= this.#resyncAt) this.#resyncAt = now + RESYNC_MS
    this.#pollAt = now + Math.max(POLL_MS, POLL_FACTOR * (now - startedAt))
  }

  async #listNames(): Promise<readonly ConfigName[]> {
    const invalid: string[] = []
    const names = await this.#source.names((group, dataId) => invalid.push(`${dataId} in ${group}`))
    this.#invalidNames = invalid
    return names.filter(isMirrorable)
  }

  async #addNamespace(): Promise<void> {
    const id = this.#namespace
    const { name, description } = await this.#source.about()
    await this.#deps.namespaces.create(internalGrant({ action: 'admin' }), {
      id,
      name,
      description,
      importDigest: digestNamespace({ name, description }),
    })
  }

  #compare(names: readonly ConfigName[]): void {
    const { configs } = this.#deps
    const refs = names.map((name): ConfigRef => ({ namespace: this.#namespace, ...name }))
    const remote = new Map(refs.map((ref) => [configPath(ref), ref]))
    for (const [path, entry] of this.#remoteConfigs)
      if (!remote.has(path)) this.#untrack(path, entry)
    for (const [path, ref] of remote) if (!this.#remoteConfigs.has(path)) this.#track(path, ref)
    const all = configs.list(internalGrant({ action: 'list_configs', namespace: this.#namespace }))
    // Configs reported as changed are fetched regardless.
    const reported = new Set(Array.from(this.#toFetch, ({ ref }) => configPath(ref)))
    const missing = new Map<string, MirroredConfig>()
    for (const { ref, copiedFrom } of all) {
      const path = configPath(ref)
      if (copiedFrom !== this.#options.name || remote.has(path) || reported.has(path)) continue
      missing.set(path, { ref, md5: '', fault: undefined })
    }
    // If all or many configs are missing, the remote registry may have lost data.
    const isDeletion = remote.size > 0 && isNormalChurn(remote.size, missing.size)
    this.#orphans = isDeletion ? new Map() : missing
    if (isDeletion) for (const entry of missing.values()) this.#toFetch.add(entry)
  }

  /**
   * Starts mirroring a config. An existing mirrored copy is assumed current until a change is
   * reported.
   */
  #track(path: string, ref: ConfigRef): void {
    const local = this.#deps.configs.find(internalGrant({ action: 'read_config', config: ref }))
    const isMirrored = local?.copiedFrom === this.#options.name
    const entry = { ref, md5: (isMirrored && local.formal?.md5) || '', fault: undefined }
    this.#remoteConfigs.set(path, entry)
    if (isMirrored) this.#unwatched.add(entry)
    else this.#toFetch.add(entry)
  }

  #untrack(path: string, entry: MirroredConfig): void {
    this.#remoteConfigs.delete(path)
    for (const set of [this.#unwatched, this.#unchanged]) set.delete(entry)
  }

  async #watch(): Promise<void> {
    while (this.#unwatched.size > 0) {
      const batch = takeOldest(this.#unwatched, WATCH_BATCH_MAX)
      try {
        await this.#source.watch(batch.map(({ ref: config, md5 }) => ({ config, md5 })))
      } catch (error) {
        for (const entry of batch) this.#unwatched.add(entry)
        throw error
      }
    }
  }

  async #fetch(entry: MirroredConfig): Promise<void> {
    try {
      await this.#copy(entry)
      entry.fault = undefined
    } catch (error) {
      if (error instanceof CairnError && !isUnreachable(error)) entry.fault = error.message
      else {
        this.#toFetch.add(entry)
        throw error
      }
    }
  }

  async #copy(entry: MirroredConfig): Promise<void> {
    const { name } = this.#options
    const { configs } = this.#deps
    const grant: Grant<WriteConfig> = internalGrant({ action: 'write_config', config: entry.ref })
    const author = `bridge ${name}`
    const remote = await this.#source.read(entry.ref)
    // Mirroring may have stopped or moved to another member during the request.
    if (this.#isStopped) return
    const local = configs.find(internalGrant({ action: 'read_config', config: entry.ref }))
    if (remote === undefined) {
      if (!this.#isListed) return
      this.#untrack(configPath(entry.ref), entry)
      // A new config may have offset this deletion in the count.
      this.#count = undefined
      if (local?.copiedFrom === name) await configs.remove(grant, FORMAL, author, name)
      return
    }
    const digest = md5(remote.content)
    if (!isMirrorCurrent(local, remote, digest, name)) {
      await configs.publish(grant, { ...remote, copiedFrom: name }, author)
    }
    const hasChanged = digest !== entry.md5
    entry.md5 = digest
    if (this.#remoteConfigs.has(configPath(entry.ref)))
      (hasChanged ? this.#unwatched : this.#unchanged).add(entry)
  }
}

import {
  isEditedConfig,
  markIfUnchanged,
  promotedPublication,
  publishRelease,
  removeRelease,
  withEditedDetails,
  type VersionMeta,
  type ConfigPublication,
  type Promotion,
} from '../../core/config/mutations.ts'
import { nextVersion, NO_VERSION, formatVersionId, type VersionId } from '../../core/config/ids.ts'
import {
  CONFIG_PREFIX,
  historyPrefix,
  configPath,
  contentKey,
  CONFIG_CONTENT_PREFIX,
} from '../../core/config/keys.ts'
import {
  configWrites,
  headEntry,
  promotionWrites,
  readConfigHead,
  readVersion,
  type ConfigHead,
} from '../../core/config/storage-format.ts'
import { findGrayBase } from '../../core/config/gray-base.ts'
import { withVersionNumbers } from '../../core/config/version-numbers.ts'
import type { ConfigCriteria, ResultPage, PageQuery } from '../../core/config/search.ts'
import {
  channelFor,
  FORMAL,
  listedReleaseOf,
  releaseOf,
  versionAfter,
  type Author,
  type ReleaseChannel,
  type Config,
  type ConfigRef,
  type ConfigDetails,
  type ConfigReader,
  type Release,
  type ConfigHistoryEntry,
} from '../../core/config/state.ts'
import type { EntryChange } from '../../core/store/write.ts'
import type { BridgeName, NamespaceId } from '../../core/registry/ids.ts'
import { checkImport } from '../../core/registry/import-marks.ts'
import { utf8Length } from '../../kernel/charsets.ts'
import type { ExportedConfig } from '../../core/config/exported-config.ts'
import { CairnError } from '../../kernel/errors.ts'
import { md5 } from '../../kernel/hash.ts'
import type { Rng } from '../../kernel/rng.ts'
import type { Grant } from '../auth/authorizer.ts'
import { coversConfig } from '../auth/config-access.ts'
import type { Audit } from '../auth/audit.ts'
import {
  configResource,
  type CopyConfigs,
  type ReadOwnAccount,
  type ListNamespaces,
  type ReadConfig,
  type ReadConfigs,
  type RemoveConfigs,
  type BrowseConfigs,
  type WriteConfig,
  type WriteConfigs,
} from '../auth/actions.ts'
import type { ConfigHistory } from './history.ts'
import type { ContentValidator } from './content-validator.ts'
import { ConfigQuota, type Capacity, type ConfigLimits } from './quota.ts'
import type { Namespaces } from '../namespaces/namespaces.ts'
import { ConfigListeners } from './listeners.ts'
import { findConfigs, type ContentMatchListener, type ContentSearchDeps } from './search.ts'
import type { Decision, StoreClient, MaybePromise } from '../store/store-client.ts'
import type { Deliveries } from '../push-delivery.ts'
import type { EngineClock } from '../ports.ts'
import { ScanQueue } from '../time/scan-queue.ts'
import { checkMirroredWrite, type ConfigSources } from './mirror-guard.ts'
import { ContentCache } from './content-cache.ts'

/** Config statistics for metrics. */
interface ConfigCounts {
  readonly configs: number
  /** Total size in bytes of all current config releases. */
  readonly bytes: number
  /** The number of rejected publications, by the limit reached. */
  readonly refused: Readonly<Record<string, number>>
  /** The number of content syntax checks, by outcome. */
  readonly checked: Readonly<Record<string, number>>
  /** The number of pending long polls. */
  readonly waiting: number
  /** Estimated memory used by pending long polls. */
  readonly watchedBytes: number
  readonly cachedBytes: number
  /** The number of config contents loaded from the store. */
  readonly loads: number
}

/** A config release and its content, as served to a client. */
export interface ServedConfig {
  readonly config: Config
  readonly channel: ReleaseChannel
  readonly release: Release
  readonly content: string
}

type WriteGrant = Grant<WriteConfig | WriteConfigs | CopyConfigs | RemoveConfigs>
/** Runs inside a write, and throws if the config is not what the caller expects. */
export type ConfigCheck = (current: Config | undefined) => void
type PublishResult = MaybePromise<'published' | 'stale'>
type PublicationTrial = (
  name: Omit<ConfigRef, 'namespace'>,
  publication: ConfigPublication,
) => Promise<'accepted' | 'stale'>
type RemoveResult = MaybePromise<'removed' | 'not_found'>

/**
 * Callback for config changes. `config` is undefined after a deletion, and `before` is undefined
 * for a new config.
 */
export type ConfigCommitListener = (
  ref: ConfigRef,
  config: Config | undefined,
  before: Config | undefined,
) => void

export interface ConfigStoreDeps {
  readonly durable: StoreClient
  readonly audit: Pick<Audit, 'log' | 'logConfigList'>
  readonly clock: EngineClock
  readonly deliveries: Deliveries
  readonly rng: Rng
  readonly history: Pick<ConfigHistory, 'checkCapacity'>
  readonly validator: ContentValidator
  readonly namespaces: Pick<Namespaces, 'rulesOf'>
  readonly sources: ConfigSources
  readonly limits: ConfigLimits
}

/** Default limit on the total content length in one response, in characters. */
const RESPONSE_LENGTH_MAX = 16 * 2 ** 20

const UNCHANGED = { changes: [], outcome: 'published' } as const

function tooLong(max: number): CairnError {
  return new CairnError(
    'too_large',
    `the response would exceed ${max} characters: request fewer configs`,
  )
}

/**
 * Reads, publishes and removes configs. Metadata is held in memory, contents are cached, and
 * history stays on disk.
 */
export class ConfigStore {
  /** The clients listening for config changes. */
  readonly watches: ConfigListeners
  readonly #deps: ConfigStoreDeps
  readonly #configs = new Map<string, Config>()
  readonly #quota: ConfigQuota
  readonly #cache: ContentCache
  readonly #changeListeners: ConfigCommitListener[] = []
  readonly #searchDeps: ContentSearchDeps
  #lastVersion = NO_VERSION
  /** The most recent `readAll` call, which the next one waits for. */
  #lastRead: Promise<unknown> = Promise.resolve()

  constructor(deps: ConfigStoreDeps) {
    const { durable, clock, deliveries, limits, namespaces } = deps
    this.#deps = deps
    this.#quota = new ConfigQuota(limits, namespaces)
    this.#cache = new ContentCache(limits.cacheBytes, (key) => durable.find(key))
    this.watches = new ConfigListeners({
      clock,
      deliveries,
      bytesMax: limits.watchedBytes,
      find: (ref) => this.#configs.get(configPath(ref)),
    })
    this.#searchDeps = {
      scans: new ScanQueue(clock),
      bytesMax: limits.searchedBytes,
      contentOf: (config) => {
        const release = listedReleaseOf(config)
        return release && this.#cache.peek(contentKey(configPath(config.ref), release.version))
      },
    }
    // Apply contents first, because notified clients fetch them immediately.
    const texts = { read: (change: EntryChange) => change, prefix: CONFIG_CONTENT_PREFIX }
    durable.addConsumer({ ...texts, apply: (changes) => this.#applyContents(changes) })
    durable.addConsumer({
      prefix: CONFIG_PREFIX,
      read: readConfigHead,
      apply: (heads) => this.#applyHeads(heads),
    })
  }

  find(grant: Grant<ReadConfig>): Config | undefined {
    return this.#configs.get(configPath(grant.action.config))
  }

  /** Returns one page of the configs that match the criteria, oldest first. */
  search(
    grant: Grant<ReadConfigs | BrowseConfigs | WriteConfigs | CopyConfigs>,
    criteria: ConfigCriteria,
    query: PageQuery,
    onMatch?: ContentMatchListener,
  ): Promise<ResultPage<Config>> {
    const isVisible = ({ ref }: Config): boolean => coversConfig(grant, ref)
    if (criteria.content !== undefined) this.#deps.audit.logConfigList(grant)
    const scope = { heads: this.#configs.values(), isVisible, onMatch }
    return findConfigs(this.#searchDeps, grant.client, scope, criteria, query)
  }

  /**
   * Returns the formal (non-beta, untagged) release of each config with its content. Rejects with
   * `too_large` if the contents exceed `RESPONSE_LENGTH_MAX` characters in total. Calls run
   * serially, because each holds all its contents in memory.
   */
  async readAll(
    grant: Grant<ReadConfigs | BrowseConfigs | CopyConfigs>,
    configs: readonly Config[],
  ): Promise<readonly ServedConfig[]> {
    // A character has at most three UTF-8 bytes, so more than this can never fit.
    const bytes = configs.reduce((sum, { formal }) => sum + (formal?.bytes ?? 0), 0)
    if (bytes > 3 * RESPONSE_LENGTH_MAX) throw tooLong(RESPONSE_LENGTH_MAX)
    if (configs.length > 0) this.#deps.audit.logConfigList(grant)
    const read = this.#lastRead.then(() => this.#readAll(grant, configs))
    this.#lastRead = read.catch(() => undefined)
    return read
  }

  async #readAll(
    grant: Grant<ReadConfigs | BrowseConfigs | CopyConfigs>,
    configs: readonly Config[],
  ): Promise<readonly ServedConfig[]> {
    const results: ServedConfig[] = []
    let length = 0
    for (const { ref } of configs) {
      const config = this.#configs.get(configPath(ref))
      if (config === undefined || !coversConfig(grant, ref)) continue
      const served = await this.#serve(config, FORMAL, () => undefined)
      if (served === undefined) continue
      length += served.content.length
      if (length > RESPONSE_LENGTH_MAX) throw tooLong(RESPONSE_LENGTH_MAX)
      results.push(served)
    }
    return results
  }

  /**
   * Yields the current formal release of each config, skipping deleted ones. Contents are read one
   * at a time and are not added to the cache.
   */
  async *readEach(
    grant: Grant<BrowseConfigs | CopyConfigs>,
    configs: readonly Config[],
  ): AsyncGenerator<ServedConfig> {
    for (const { ref } of configs) {
      const served = coversConfig(grant, ref)
        ? await this.#readUncached(configPath(ref))
        : undefined
      if (served !== undefined) yield served
    }
  }

  async #readUncached(path: string): Promise<ServedConfig | undefined> {
    const config = this.#configs.get(path)
    if (config?.formal === undefined) return undefined
    const content = await this.#searchDeps.contentOf(config)
    if (content !== undefined) return { config, channel: FORMAL, release: config.formal, content }
    // A concurrent write replaced the release and deleted its text.
    if (this.#configs.get(path) !== config) return this.#readUncached(path)
    throw new CairnError('internal', `the content of ${path} is missing`)
  }

  /**
   * Returns the configs with these IDs, from any namespace. The caller must check the permission
   * for each config.
   */
  findByIds(
    grant: Grant<BrowseConfigs | RemoveConfigs>,
    ids: ReadonlySet<VersionId>,
  ): Promise<readonly Config[]> {
    return this.#searchDeps.scans.filter(grant.client, this.#configs.values(), ({ id }) =>
      ids.has(id),
    )
  }

  /** Yields the configs of the grant's namespace, in no particular order. */
  *list(grant: Grant<ReadConfigs>): Iterable<Config> {
    for (const config of this.#configs.values()) if (coversConfig(grant, config.ref)) yield config
  }

  /** Yields a reference to every config. The caller is responsible for authorization. */
  *refs(): Iterable<ConfigRef> {
    for (const { ref } of this.#configs.values()) yield ref
  }

  /** Returns the release that applies to this client, or undefined if there is none. */
  read(grant: Grant<ReadConfig>, reader: ConfigReader): MaybePromise<ServedConfig | undefined> {
    const config = this.find(grant)
    return config && this.#serve(config, channelFor(config, reader), () => this.read(grant, reader))
  }

  /**
   * Returns a config's formal, beta or tagged release as selected by `channel`, regardless of which
   * client is reading.
   */
  readChannel(
    grant: Grant<ReadConfig>,
    channel: ReleaseChannel,
  ): MaybePromise<ServedConfig | undefined> {
    const config = this.find(grant)
    return config && this.#serve(config, channel, () => this.readChannel(grant, channel))
  }

  /**
   * Publishes a config. Returns `stale` if the current MD5 is not the expected one. `reportedUser`
   * is the author named in the request.
   */
  publish(
    grant: Grant<WriteConfig>,
    publication: ConfigPublication,
    reportedUser: string,
    check?: ConfigCheck,
  ): PublishResult {
    return this.#publish(grant, grant.action.config, publication, reportedUser, check)
  }

  /**
   * Publishes the content of a beta or tagged release as the formal release and removes the former,
   * in one write. Returns the new MD5, `stale` if a release is not the expected one, or
   * `overtaken` if an unforced promotion would revert a later change of the formal release.
   */
  async promote(
    grant: Grant<WriteConfig>,
    promotion: Promotion,
    reportedUser: string,
    check?: ConfigCheck,
  ): Promise<Pick<Release, 'md5'> | 'stale' | 'overtaken' | 'not_found'> {
    await this.sync(grant)
    const read = (): MaybePromise<ServedConfig | undefined> => {
      const config = this.#configs.get(configPath(grant.action.config))
      return config && this.#serve(config, promotion.channel, read)
    }
    const gray = await read()
    if (gray === undefined) return 'not_found'
    if ((promotion.md5 ?? gray.release.md5) !== gray.release.md5) return 'stale'
    const history = promotion.isForced ? undefined : await this.#history(grant.action.config)
    if (history && findGrayBase(gray.config, gray.channel, history).isOvertaken) return 'overtaken'
    const publication = promotedPublication(gray, promotion)
    const outcome = await this.publish(grant, publication, reportedUser, check)
    return outcome === 'stale' ? outcome : { md5: md5(publication.content) }
  }

  /** Publishes a config into the grant's namespace. */
  async publishIn(
    grant: Grant<WriteConfigs | CopyConfigs>,
    name: Omit<ConfigRef, 'namespace'>,
    publication: ConfigPublication,
    reportedUser: string,
  ): Promise<'published' | 'stale'> {
    const ref = { ...name, namespace: grant.action.namespace }
    return this.#publish(grant, ref, publication, reportedUser)
  }

  /**
   * Returns a function that judges a call of `publishIn` without writing. It throws what the
   * publication would throw, if all that it has accepted before had been published. With
   * `keepsValid`, it also refuses to replace valid content with a syntax error.
   */
  startTrial(grant: Grant<WriteConfigs | CopyConfigs>, keepsValid: boolean): PublicationTrial {
    const { validator, sources } = this.#deps
    const quota = this.#quota.copyForTrial()
    return async (name, publication) => {
      const ref = { ...name, namespace: grant.action.namespace }
      const existing = this.#configs.get(configPath(ref))
      const sums = { md5: md5(publication.content), bytes: utf8Length(publication.content) }
      const version = this.#newVersion(grant.authorOf(''), existing, 0)
      const step = publishRelease(existing, ref, publication, sums, version)
      if (step === 'stale') return 'stale'
      quota.checkLength(ref, sums.bytes)
      if (!this.#isKeptCiphertext(ref, publication)) await validator.checkStrict(ref, publication)
      if (checkMirroredWrite(existing, sources, undefined, sums.md5)) return 'accepted'
      const mayBreak = keepsValid && existing?.formal?.md5 !== sums.md5
      const before = mayBreak ? await this.#readUncached(configPath(ref)) : undefined
      if (before?.release.encryptedDataKey === '') {
        const published = { type: before.release.type, content: before.content }
        await validator.checkReplacement(ref, published, publication)
      }
      quota.check(existing, step.config)
      quota.recordChange(ref.namespace, existing, step.config)
      return 'accepted'
    }
  }

  /**
   * Returns true if an import that is not forced leaves a config alone: it has that content
   * already, or something other than an import has last written or deleted it.
   */
  async isKeptByImport(
    grant: Grant<WriteConfigs>,
    { group, dataId, content }: ExportedConfig,
  ): Promise<boolean> {
    const ref = { namespace: grant.action.namespace, group, dataId }
    const existing = this.#configs.get(configPath(ref))
    if (existing === undefined) return (await this.#latestNumber(ref)) > 0
    return isEditedConfig(existing, true) || existing.formal?.md5 === md5(content)
  }

  /** Returns true for encrypted content that is written back unchanged, and so keeps its key. */
  #isKeptCiphertext(ref: ConfigRef, { content }: ConfigPublication): boolean {
    const formal = this.#configs.get(configPath(ref))?.formal
    return formal !== undefined && formal.encryptedDataKey !== '' && formal.md5 === md5(content)
  }

  /**
   * Waits until this server has applied all writes acknowledged in the cluster. Call it before
   * looking up data on which a change depends.
   */
  sync(grant: WriteGrant): MaybePromise<void> {
    return this.#deps.durable.afterSync(grant, () => undefined)
  }

  /**
   * Removes the formal releases of the configs with these ids, in the grant's scope. Other ids are
   * ignored. Removes nothing if the caller may not write one of the configs.
   */
  async removeAll(
    grant: Grant<RemoveConfigs>,
    ids: ReadonlySet<VersionId>,
    reportedUser: string,
  ): Promise<void> {
    await this.sync(grant)
    const { within } = grant.action
    const found = await this.findByIds(grant, ids)
    const items = found.filter(({ ref }) => within === undefined || ref.namespace === within)
    const denied = items.find(({ ref }) => !grant.may({ verb: 'write', ...configResource(ref) }))
    if (denied !== undefined) {
      const message = `no permission to delete config ${denied.id}; nothing was deleted`
      throw new CairnError('permission_denied', message)
    }
    for (const { ref } of items) await this.#remove(grant, ref, FORMAL, reportedUser)
  }

  #publish(
    grant: WriteGrant,
    ref: ConfigRef,
    publication: ConfigPublication,
    reportedUser: string,
    check?: ConfigCheck,
  ): PublishResult {
    const author = grant.authorOf(reportedUser)
    const bytes = utf8Length(publication.content)
    this.#quota.checkLength(ref, bytes)
    const sums = { md5: md5(publication.content), bytes }
    let version: number | undefined
    const decide = (last: number): Decision<'published' | 'stale'> => {
      version = undefined
      const existing = this.#configs.get(configPath(ref))
      check?.(existing)
      const formalMd5 = publication.channel.kind === 'formal' ? sums.md5 : undefined
      if (checkMirroredWrite(existing, this.#deps.sources, publication.copiedFrom, formalMd5))
        return UNCHANGED
      checkImport(publication.importMode, isEditedConfig(existing, last > 0))
      this.#deps.history.checkCapacity()
      const next = this.#newVersion(author, existing, last)
      const step = publishRelease(existing, ref, publication, sums, next)
      if (step === 'stale') return { changes: [], outcome: 'stale' }
      if (publication.importMode !== undefined && formalMd5 !== undefined) {
        const marked = markIfUnchanged(existing, step.config)
        if (marked !== undefined)
          return marked === existing
            ? UNCHANGED
            : { ...UNCHANGED, changes: [headEntry(ref, marked)] }
      }
      version = next.number
      const { content, promotes } = publication
      if (promotes === undefined) {
        this.#quota.check(existing, step.config)
        return { changes: configWrites(step, content), outcome: 'published' }
      }
      const meta = this.#newVersion(author, step.config, last)
      const removal = removeRelease(step.config, promotes.channel, meta)
      if (removal?.config === undefined || removal.version.before?.version !== promotes.version)
        return { changes: [], outcome: 'stale' }
      this.#quota.check(existing, removal.config)
      return { changes: promotionWrites(step, content, removal), outcome: 'published' }
    }
    const outcome = this.#deps.durable.afterSync(grant, (write) => {
      const before = this.#latestNumber(ref)
      const validation = this.#isKeptCiphertext(ref, publication)
        ? undefined
        : this.#deps.validator.validate(ref, publication)
      if (validation === undefined && typeof before === 'number') return write(() => decide(before))
      return Promise.all([before, validation]).then(([last]) => write(() => decide(last)))
    })
    return this.#deps.audit.log(grant, 'config_published', configPath(ref), outcome, (result) => ({
      channel: publication.channel.kind,
      ...(result === 'published' && version !== undefined && { version }),
    }))
  }

  /**
   * Removes a config release. `bridge` is set if the removal is mirrored from a remote registry.
   */
  remove(
    grant: Grant<WriteConfig>,
    channel: ReleaseChannel,
    reportedUser: string,
    bridge?: BridgeName,
    check?: ConfigCheck,
  ): RemoveResult {
    return this.#remove(grant, grant.action.config, channel, reportedUser, { bridge, check })
  }

  #remove(
    grant: WriteGrant,
    ref: ConfigRef,
    channel: ReleaseChannel,
    reportedUser: string,
    { bridge, check }: { bridge?: BridgeName | undefined; check?: ConfigCheck | undefined } = {},
  ): RemoveResult {
    const author = grant.authorOf(reportedUser)
    const path = configPath(ref)
    const decide = (last: number): Decision<'removed' | 'not_found'> => {
      const existing = this.#configs.get(path)
      check?.(existing)
      checkMirroredWrite(existing, this.#deps.sources, bridge)
      const step =
        existing && removeRelease(existing, channel, this.#newVersion(author, existing, last))
      if (step !== undefined) return { changes: configWrites(step), outcome: 'removed' }
      return { changes: [], outcome: 'not_found', absentKey: headEntry(ref, undefined).key }
    }
    const removed = this.#deps.durable.afterSync(grant, (write) => {
      const before = this.#configs.has(path) ? this.#latestNumber(ref) : 0
      if (typeof before === 'number') return write(() => decide(before))
      return before.then((last) => write(() => decide(last)))
    })
    return this.#deps.audit.log(grant, 'config_removed', path, removed)
  }

  /** Updates a config's metadata without notifying clients or creating a history version. */
  updateDetails(
    grant: Grant<WriteConfig>,
    details: Partial<ConfigDetails>,
    check?: (before: ConfigDetails) => void,
  ): MaybePromise<'described' | 'not_found'> {
    const ref = grant.action.config
    const outcome = this.#deps.durable.write<'described' | 'not_found'>(grant, () => {
      const existing = this.#configs.get(configPath(ref))
      checkMirroredWrite(existing, this.#deps.sources, undefined)
      if (existing === undefined) return { changes: [], outcome: 'not_found' }
      check?.(existing)
      const next = withEditedDetails(existing, details)
      this.#quota.check(existing, next)
      return { changes: [headEntry(ref, next)], outcome: 'described' }
    })
    return this.#deps.audit.log(grant, 'config_described', configPath(ref), outcome)
  }

  /** Returns one history version of a config, or undefined if it has none with this id. */
  async version(grant: Grant<ReadConfig>, id: VersionId): Promise<ConfigHistoryEntry | undefined> {
    const key = historyPrefix(configPath(grant.action.config)) + formatVersionId(id)
    const value = await this.#deps.durable.find(key)
    const entries = value === undefined ? [] : [{ key, value }]
    return this.#deps.durable.decodeEntries(entries, readVersion)[0]
  }

  /** Returns a config's history, newest first. Also works for deleted configs. */
  async history(grant: Grant<ReadConfig>): Promise<readonly ConfigHistoryEntry[]> {
    return this.#history(grant.action.config)
  }

  async #history(ref: ConfigRef): Promise<readonly ConfigHistoryEntry[]> {
    const entries = await this.#deps.durable.list(historyPrefix(configPath(ref)))
    return withVersionNumbers(this.#deps.durable.decodeEntries(entries, readVersion)).toReversed()
  }

  /**
   * Returns a config's latest version number, read from the history if the config does not
   * currently exist or has no stored number.
   */
  #latestNumber(ref: ConfigRef): MaybePromise<number> {
    const number = this.#configs.get(configPath(ref))?.number ?? 0
    return number || this.#history(ref).then(([latest]) => latest?.number ?? 0)
  }

  /** Returns the content of a historical release, or undefined if it is no longer stored. */
  contentOf(grant: Grant<ReadConfig>, { version }: Release): MaybePromise<string | undefined> {
    return this.#cache.get(contentKey(configPath(grant.action.config), version))
  }

  /** Registers a callback that runs after each config change is applied locally. */
  onChange(listener: ConfigCommitListener): void {
    this.#changeListeners.push(listener)
  }

  /** Returns a namespace's config limits and its current number of configs. */
  capacity(
    _grant: Grant<ListNamespaces | ReadOwnAccount | ReadConfigs>,
    namespace: NamespaceId,
  ): Capacity {
    return this.#quota.capacityOf(namespace)
  }

  usedNamespaces(_grant: Grant<ReadOwnAccount>): readonly NamespaceId[] {
    return this.#quota.namespaces()
  }

  count(): ConfigCounts {
    const { waiting, bytes: watchedBytes } = this.watches
    const { bytes: cachedBytes, loads } = this.#cache
    const { configs, bytes, refused } = this.#quota
    const { checked } = this.#deps.validator
    return { configs, bytes, refused, checked, cachedBytes, loads, waiting, watchedBytes }
  }

  #serve(
    config: Config,
    channel: ReleaseChannel,
    retry: () => MaybePromise<ServedConfig | undefined>,
  ): MaybePromise<ServedConfig | undefined> {
    const release = releaseOf(config, channel)
    if (release === undefined) return undefined
    const text = this.#cache.get(contentKey(configPath(config.ref), release.version))
    if (typeof text === 'string') return { config, channel, release, content: text }
    return Promise.resolve(text).then((content) => {
      if (content !== undefined) return { config, channel, release, content }
      // The config changed meanwhile, and this release's content was deleted.
      if (this.#configs.get(configPath(config.ref)) !== config) return retry()
      throw new CairnError('internal', `the content of ${configPath(config.ref)} is missing`)
    })
  }

  /**
   * Allocates the ID, number and time of a new config version. `last` is the config's latest
   * version number as read before the write was queued; `existing` may hold a higher one by now.
   */
  #newVersion(author: Author, existing: Config | undefined, last: number): VersionMeta {
    const { clock, rng } = this.#deps
    const at = clock.wall()
    this.#lastVersion = nextVersion(this.#lastVersion, at, rng.u32() % 1_000)
    const number = Math.max(last, existing?.number ?? 0) + 1
    return { id: versionAfter(existing, this.#lastVersion), number, at, author }
  }

  #applyContents(changes: readonly EntryChange[]): void {
    for (const { key, value } of changes) {
      if (value === undefined) this.#cache.delete(key)
      else this.#cache.put(key, value)
    }
  }

  #applyHeads(heads: readonly ConfigHead[]): void {
    for (const { ref, config } of heads) {
      const path = configPath(ref)
      const before = this.#configs.get(path)
      this.#quota.recordChange(ref.namespace, before, config)
      if (config === undefined) this.#configs.delete(path)
      else this.#configs.set(path, config)
      this.watches.notifyChange(ref)
      for (const listener of this.#changeListeners) listener(ref, config, before)
    }
  }
}

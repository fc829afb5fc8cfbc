import type { Millis } from '../../kernel/brand.ts'
import { CairnError } from '../../kernel/errors.ts'
import type { BridgeName } from '../registry/ids.ts'
import type { ImportMode } from '../registry/import-mode.ts'
import { deferDetails, promotedDetails } from './details.ts'
import type { VersionId } from './ids.ts'
import {
  channelToRemove,
  FORMAL,
  releaseOf,
  type Author,
  type BetaRelease,
  type ReleaseChannel,
  type Config,
  type ConfigRef,
  type ConfigDetails,
  type Release,
  type ConfigHistoryEntry,
} from './state.ts'

/** A request to publish a config. Undefined fields keep their current value. */
export interface ConfigPublication {
  readonly channel: ReleaseChannel
  /** Addresses of the clients that receive a beta release. */
  readonly addresses: readonly string[]
  readonly content: string
  /** Empty for a gray release that takes the type of the formal release. */
  readonly type: string
  /**
   * The key for encrypted content. Undefined when importing a config export, which omits keys.
   * Unchanged content keeps its key if the publication has none. See `dataKeyOf`.
   */
  readonly encryptedDataKey: string | undefined
  /** Set if the publication is forced, so that plain text may replace encrypted content. */
  readonly allowsPlainText?: boolean | undefined
  readonly details: Partial<Omit<ConfigDetails, 'app' | 'labels'>>
  readonly app: string | undefined
  readonly labels: readonly string[] | undefined
  /**
   * Set if the details of a gray release apply when it is promoted. Otherwise they are ignored,
   * unless the release creates the config.
   */
  readonly promotesDetails?: boolean
  /** The MD5 that the current release must have (compare-and-swap). Undefined skips the check. */
  readonly expectedMd5: string | undefined
  /** Reason for the change, shown in the config's history. */
  readonly message: string
  /** The bridge that mirrors this config from a remote registry. Absent for a local publish. */
  readonly copiedFrom?: BridgeName
  /** Set if `cairn import nacos` publishes the config. */
  readonly importMode?: ImportMode | undefined
  /**
   * A beta or tagged release that the same write removes. The publication is stale if that release
   * no longer has this version.
   */
  readonly promotes?: { readonly channel: ReleaseChannel; readonly version: VersionId }
}

/** A request to make a beta or tagged release the formal release. */
export interface Promotion extends Pick<
  ConfigPublication,
  'expectedMd5' | 'message' | 'allowsPlainText'
> {
  readonly channel: ReleaseChannel
  /** The MD5 that the promoted release must have. Undefined skips the check. */
  readonly md5: string | undefined
  /** Whether to overwrite a formal release that was published after the gray release began. */
  readonly isForced: boolean
  /** The result of merging the two releases, which is published instead. An empty type is kept. */
  readonly merged?: { readonly content: string; readonly type: string }
}

/** Returns the publication that carries out a promotion. */
export function promotedPublication(
  gray: { readonly config: Config; readonly release: Release; readonly content: string },
  { channel, expectedMd5, message, merged, allowsPlainText }: Promotion,
): ConfigPublication {
  const { type, encryptedDataKey, version } = gray.release
  const content = merged?.content ?? gray.content
  return {
    channel: FORMAL,
    addresses: [],
    content,
    type: merged?.type || type,
    // A data key belongs to one ciphertext, and would make merged plain text pass for encrypted.
    encryptedDataKey: content === gray.content ? encryptedDataKey : '',
    allowsPlainText,
    details: {},
    app: undefined,
    labels: undefined,
    // The check for an overtaken release holds only for the formal release that it saw.
    expectedMd5: expectedMd5 ?? gray.config.formal?.md5 ?? '',
    message: message || gray.release.message,
    promotes: { channel, version },
  }
}

export interface VersionMeta {
  readonly id: VersionId
  readonly number: number
  readonly at: Millis
  readonly author: Author
}

/** The result of changing a config: its new state and the history entry. */
export interface ConfigMutation {
  /** The new state. Undefined if the last release was removed, which deletes the config. */
  readonly config: Config | undefined
  readonly version: ConfigHistoryEntry
}

/**
 * Returns the data key of a new release. A tool that reads ciphertext and writes it back does not
 * know of the key, and no client could decrypt the content without it, so the key is kept. Only a
 * bridge's copy has exactly the key of its original.
 */
function dataKeyOf(input: ConfigPublication, md5: string, before: Release | undefined): string {
  const ownKey = before?.md5 === md5 ? before.encryptedDataKey : ''
  if (input.copiedFrom !== undefined) return input.encryptedDataKey ?? ownKey
  return input.encryptedDataKey || ownKey
}

/**
 * Throws if content without a data key would take the place of encrypted content, because the
 * history and the backups would then keep the secret. `replaced` has the releases that the clients
 * of the new one may have got so far: the same gray release, or the formal release.
 *
 * A bridge is exempt. Its remote registry has already made the change, and a refusal would only
 * leave the copy outdated.
 */
function checkPlainText(
  { dataId }: ConfigRef,
  { allowsPlainText, copiedFrom }: ConfigPublication,
  replaced: readonly (Release | undefined)[],
): void {
  if (allowsPlainText === true || copiedFrom !== undefined) return
  if (!replaced.some((release) => release?.encryptedDataKey)) return
  const problem = `${dataId} is encrypted, and the new content has no data key`
  const remedy =
    'publish it from a client with the encryption plugin; to store plain text, send force=true ' +
    'over HTTP, or delete the config first'
  throw new CairnError('conflict', `${problem}: ${remedy}`, { reason: 'encrypted' })
}

/** Decides a publication. Throws `conflict` if it would replace encrypted content unasked. */
export function publishRelease(
  current: Config | undefined,
  ref: ConfigRef,
  input: ConfigPublication,
  digest: Pick<Release, 'md5' | 'bytes'>,
  meta: VersionMeta,
): (ConfigMutation & { readonly config: Config }) | 'stale' {
  const { channel, expectedMd5, message } = input
  const type = input.type || (current?.formal?.type ?? 'text')
  const before = releaseOf(current, channel)
  const encryptedDataKey = dataKeyOf(input, digest.md5, before)
  if (expectedMd5 !== undefined && expectedMd5 !== (before?.md5 ?? '')) return 'stale'
  if (encryptedDataKey === '') checkPlainText(ref, input, [before, current?.formal])
  const { id, number, at, author } = meta
  const { md5, bytes } = digest
  const wasEncrypted = [before, current?.formal].some(isMeantToBeEncrypted)
  const after: Release = {
    version: id,
    number,
    at,
    by: author.user,
    message,
    md5,
    bytes,
    type,
    encryptedDataKey,
    ...(wasEncrypted && encryptedDataKey === '' && { hasLostEncryption: true }),
    ...(input.importMode !== undefined && { isImported: true }),
    ...pendingDetailsOf(current, input),
  }
  const base = current ?? newConfig(ref, meta)
  const isDescribed = channel.kind === 'formal' || current === undefined
  const described = isDescribed ? withDetails(base, input) : base
  const next = { ...described, number }
  const config = withRelease(next, channel, after, input.addresses)
  const details = before && replacedDetails(base, channel)
  return { config, version: { ...versionOf(config, channel, before, after, meta), details } }
}

/**
 * Returns true if anything other than an import or a bridge has last written a config.
 * `hasHistory` tells a config that was deleted from one that never existed.
 */
export function isEditedConfig(config: Config | undefined, hasHistory: boolean): boolean {
  if (config === undefined) return hasHistory
  if (config.formal === undefined) return false
  return !(config.formal.isImported ?? config.copiedFrom !== undefined)
}

/**
 * Returns `current` with the mark of an import if `published` has the same formal release and
 * attributes, so that the mark needs no new version. Returns undefined if they differ.
 */
export function markIfUnchanged(
  current: Config | undefined,
  published: Config,
): Config | undefined {
  if (current?.formal === undefined || published.formal?.isImported !== true) return undefined
  const [before, after] = [current, published].map((config) => {
    const { md5, type, encryptedDataKey }: Partial<Release> = config.formal ?? {}
    const details = replacedDetails(config, { kind: 'formal' })
    return JSON.stringify([
      md5,
      type,
      encryptedDataKey,
      { ...details, labels: config.labels.toSorted() },
    ])
  })
  if (before !== after) return undefined
  if (current.formal.isImported === true) return current
  return { ...current, formal: { ...current.formal, isImported: true } }
}

/** Returns a config with changed attributes, which no import may revert. */
export function withEditedDetails(config: Config, details: Partial<ConfigDetails>): Config {
  const after = { ...config, ...details }
  if (config.formal === undefined || isEditedConfig(config, true)) return after
  return { ...after, formal: { ...config.formal, isImported: false } }
}

export function removeRelease(
  current: Config,
  requested: ReleaseChannel,
  meta: VersionMeta,
): ConfigMutation | undefined {
  const channel = channelToRemove(current, requested)
  const before = releaseOf(current, channel)
  if (before === undefined) return undefined
  const config = { ...withoutRelease(current, channel), number: meta.number }
  const isEmpty =
    config.formal === undefined && config.beta === undefined && config.tagged.size === 0
  const details = replacedDetails(current, channel)
  const version = { ...versionOf(current, channel, before, undefined, meta), details }
  return { config: isEmpty ? undefined : config, version }
}

function isMeantToBeEncrypted(release: Release | undefined): boolean {
  return (
    release !== undefined && (release.encryptedDataKey !== '' || release.hasLostEncryption === true)
  )
}

function replacedDetails(
  { description, labels, app, use, effect, schema }: Config,
  { kind }: ReleaseChannel,
): ConfigHistoryEntry['details'] {
  return kind === 'formal' ? { description, labels, app, use, effect, schema } : undefined
}

function newConfig(ref: ConfigRef, { id, number, at, author }: VersionMeta): Config {
  return {
    ref,
    id,
    number,
    createdAt: at,
    createdBy: author,
    app: '',
    labels: [],
    description: '',
    use: '',
    effect: '',
    schema: '',
    formal: undefined,
    beta: undefined,
    tagged: new Map(),
  }
}

function withDetails(config: Config, publication: ConfigPublication): Config {
  const { details, promotes, copiedFrom } = publication
  if (promotes !== undefined) {
    const pending = releaseOf(config, promotes.channel)?.pendingDetails
    return { ...config, ...promotedDetails(config, pending), copiedFrom }
  }
  // The first formal release inherits nothing from a gray release that it does not promote.
  const inherited = config.formal === undefined ? { app: '', labels: [] } : config
  const { app = inherited.app, labels = inherited.labels } = publication
  return { ...config, ...details, app, labels, copiedFrom }
}

/** Returns the details that a gray release of an existing config keeps for its promotion. */
function pendingDetailsOf(
  config: Config | undefined,
  publication: ConfigPublication,
): Pick<Release, 'pendingDetails'> {
  const { channel, promotesDetails } = publication
  if (config === undefined || channel.kind === 'formal' || promotesDetails !== true) return {}
  return { pendingDetails: deferDetails(config, withDetails(config, publication)) }
}

function withRelease(
  config: Config,
  channel: ReleaseChannel,
  release: Release,
  addresses: BetaRelease['addresses'],
): Config {
  if (channel.kind === 'formal') return { ...config, formal: release }
  if (channel.kind === 'beta') return { ...config, beta: { ...release, addresses } }
  return { ...config, tagged: new Map(config.tagged).set(channel.tag, release) }
}

function withoutRelease(config: Config, channel: ReleaseChannel): Config {
  if (channel.kind === 'formal') return { ...config, formal: undefined }
  if (channel.kind === 'beta') return { ...config, beta: undefined }
  return { ...config, tagged: new Map([...config.tagged].filter(([tag]) => tag !== channel.tag)) }
}

function versionOf(
  { ref, app }: Config,
  channel: ReleaseChannel,
  before: Release | undefined,
  after: Release | undefined,
  { id, number, at, author }: VersionMeta,
): ConfigHistoryEntry {
  return { id, number, ref, channel, at, author, app, before, after }
}

import { canonicalHost } from '../../kernel/address.ts'
import type { Millis } from '../../kernel/brand.ts'
import type { BridgeName, GroupName, NamespaceId } from '../registry/ids.ts'
import { versionId, type DataId, type VersionId } from './ids.ts'

export interface ConfigRef {
  readonly namespace: NamespaceId
  readonly group: GroupName
  readonly dataId: DataId
}

/** Identifies a config within its namespace. */
export type ConfigName = Omit<ConfigRef, 'namespace'>

/** The user and client address behind a change, where known. */
export interface Author {
  readonly user: string
  readonly address: string
}

/** A published release of a config, without its content, which is stored under the version ID. */
export interface Release {
  readonly version: VersionId
  /** MD5 of the UTF-8 content, as 32 lowercase hex digits. */
  readonly md5: string
  /** Size of the content in UTF-8 bytes. */
  readonly bytes: number
  /** The Nacos content type, such as `text`, `json` or `yaml`. */
  readonly type: string
  readonly encryptedDataKey: string
  readonly at: Millis
  /**
   * Sequence number, within the config's history, of the change that created this release. 0 for
   * releases stored before versions were numbered.
   */
  readonly number: number
  /** The user who published the release, or '' if unknown. */
  readonly by: string
  /** The publisher's reason for the change. */
  readonly message: string
  /** Set on content without a data key that has taken the place of encrypted content. */
  readonly hasLostEncryption?: true
  /**
   * True if `cairn import nacos` has published the release, and false once somebody has changed the
   * config's attributes since. Absent for any other release.
   */
  readonly isImported?: boolean
  /** Set on a beta or tagged release whose promotion also changes the config's details. */
  readonly pendingDetails?: PendingDetails | undefined
}

/**
 * The details that a promotion changes, as in a rollback that is first tried on some clients. Both
 * objects have the same fields.
 */
export interface PendingDetails {
  /** The values when the gray release was published. A field that differs later is left alone. */
  readonly before: Partial<ConfigDetails>
  readonly after: Partial<ConfigDetails>
}

/** A release that only the listed client addresses receive. */
export interface BetaRelease extends Release {
  readonly addresses: readonly string[]
}

/** Descriptive metadata of a config. */
export interface ConfigDetails {
  readonly app: string
  readonly labels: readonly string[]
  readonly description: string
  readonly use: string
  readonly effect: string
  readonly schema: string
}

/** The attributes that only Nacos' APIs set. Archives lack them, as does history before 0.10.0. */
export type ExtraDetails = Pick<ConfigDetails, 'use' | 'effect' | 'schema'>

/**
 * A config's metadata and releases, without content. Always in memory, and has at least one
 * release.
 */
export interface Config extends ConfigDetails {
  readonly ref: ConfigRef
  /** ID of the config's first version, which Nacos calls the config ID. */
  readonly id: VersionId
  readonly createdAt: Millis
  readonly createdBy: Author
  /** Number of the config's latest version. */
  readonly number: number
  /** The default release, for clients that match no beta or tagged release. */
  readonly formal: Release | undefined
  readonly beta: BetaRelease | undefined
  /** Releases by tag, for clients that request the tag or have it as a connection label. */
  readonly tagged: ReadonlyMap<string, Release>
  /** The bridge that this config is mirrored from. Cleared when the config is published locally. */
  readonly copiedFrom?: BridgeName | undefined
}

/** Selects a config's formal, beta or tagged release. */
export type ReleaseChannel =
  | { readonly kind: 'formal' }
  | { readonly kind: 'beta' }
  | { readonly kind: 'tag'; readonly tag: string }

export const FORMAL: ReleaseChannel = { kind: 'formal' }
export const BETA: ReleaseChannel = { kind: 'beta' }

/**
 * Returns the API name of a release channel: `all` for the formal release, `trial` for the beta
 * release, or `tag:NAME` for a tagged release.
 */
export function channelName(channel: ReleaseChannel): string {
  if (channel.kind === 'tag') return `tag:${channel.tag}`
  return channel.kind === 'beta' ? 'trial' : 'all'
}

/** An entry in a config's history, which records one change of a release. */
export interface ConfigHistoryEntry {
  readonly id: VersionId
  /**
   * Sequence number within the config, starting at 1. It continues if the config is deleted and
   * recreated.
   */
  readonly number: number
  readonly ref: ConfigRef
  readonly channel: ReleaseChannel
  readonly at: Millis
  readonly author: Author
  readonly app: string
  /** The release before this change. Undefined if the change created the release. */
  readonly before: Release | undefined
  /** The release after this change. Undefined if the change deleted the release. */
  readonly after: Release | undefined
  /** The attributes that went with `before`, if that is a formal release. Absent before 0.6.0. */
  readonly details?:
    | (Pick<ConfigDetails, 'description' | 'labels' | 'app'> & Partial<ExtraDetails>)
    | undefined
}

/** The client that reads a config. Determines which release it receives. */
export interface ConfigReader {
  readonly address: string
  /**
   * A second address that selects the beta release. Releases up to 0.7.0 knew a gRPC client only by
   * this address unless each request reported one, so stored beta releases and scripts name it.
   */
  readonly socketAddress?: string
  /** The requested tag, or '' for none. */
  readonly tag: string
  /**
   * If true, the client does not fall back to the default (formal) release when no release has the
   * requested tag.
   */
  readonly isTagRequired: boolean
  /** The client's application name, if it is sent with each request. */
  readonly program?: string
  /**
   * Set for `cairn config watch`, which reads only the formal release and may reject it. The MD5
   * that it last fetched, or `ANY_MD5` while it is busy. Only another version ends its poll.
   */
  readonly seenMd5?: string
}

/** The header of a long poll that has `ConfigReader.seenMd5`, in quotes because it can be empty. */
export const SEEN_MD5_HEADER = 'cairn-seen-md5'
export const ANY_MD5 = '*'

export function releaseOf(
  config: Config | undefined,
  channel: ReleaseChannel,
): Release | undefined {
  if (channel.kind === 'tag') return config?.tagged.get(channel.tag)
  return channel.kind === 'beta' ? config?.beta : config?.formal
}

/** Returns the release that stands for a config in a list: the formal one, or else a gray one. */
export function listedReleaseOf({ formal, beta, tagged }: Config): Release | undefined {
  return formal ?? beta ?? tagged.values().next().value
}

/**
 * Returns the ID to use for a config's next version: the proposed `id`, raised if needed above the
 * version IDs of the config's current releases. IDs thus keep increasing even if the clock is set
 * back.
 */
export function versionAfter(config: Config | undefined, id: VersionId): VersionId {
  if (config === undefined) return id
  const { formal, beta, tagged } = config
  const versions = [formal, beta, ...tagged.values()].map((release) => release?.version ?? 0)
  return versionId(Math.max(id, ...versions.map((version) => version + 1)))
}

/**
 * Returns the channel that a delete request means. Nacos 3 reads the request's tag as a gray name,
 * which is `tag_blue` for the tag `blue`. A release whose tag matches exactly takes precedence.
 */
export function channelToRemove(config: Config, channel: ReleaseChannel): ReleaseChannel {
  if (channel.kind !== 'tag' || config.tagged.has(channel.tag)) return channel
  return { kind: 'tag', tag: channel.tag.replace(/^tag_/, '') }
}

/** The canonical spellings of each beta release's addresses, which are stored as published. */
const betaHosts = new WeakMap<readonly string[], ReadonlySet<string>>()

/** Returns true if `addresses` lists the client's address in any spelling. */
export function isBetaClient(addresses: readonly string[], client: string): boolean {
  const hosts = betaHosts.get(addresses) ?? new Set(addresses.map(canonicalHost))
  betaHosts.set(addresses, hosts)
  return hosts.has(canonicalHost(client))
}

/** Selects the release for a client: beta, then tag, then formal, as in Nacos. */
export function channelFor(
  config: Config,
  { address, socketAddress, tag, isTagRequired, seenMd5 }: ConfigReader,
): ReleaseChannel {
  if (seenMd5 !== undefined) return FORMAL
  if (config.beta !== undefined) {
    const { addresses } = config.beta
    if (isBetaClient(addresses, address)) return BETA
    if (socketAddress !== undefined && isBetaClient(addresses, socketAddress)) return BETA
  }
  return tag !== '' && (isTagRequired || config.tagged.has(tag)) ? { kind: 'tag', tag } : FORMAL
}

/** Returns the MD5 that an up-to-date client has, or '' if no release applies to it. */
export function md5For(config: Config | undefined, reader: ConfigReader): string {
  if (config === undefined) return ''
  return releaseOf(config, channelFor(config, reader))?.md5 ?? ''
}

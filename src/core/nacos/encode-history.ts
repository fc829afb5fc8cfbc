import type { Millis } from '../../kernel/brand.ts'
import type { ReleaseChannel, Release, ConfigHistoryEntry } from '../config/state.ts'
import { tenantOf } from './encode-config.ts'

/** A config history entry, with its content if that was requested. */
export interface VersionWithContent {
  readonly version: ConfigHistoryEntry
  readonly content: string | undefined
}

/**
 * Returns the release that Nacos displays for a history entry: the previous one for an update or
 * deletion, otherwise the new one. A rollback republishes this release.
 */
export function displayedRelease({ before, after }: ConfigHistoryEntry): Release | undefined {
  return before ?? after
}

/** Encodes a config history entry for v1 and v2. */
export function historyJson({ version, content }: VersionWithContent): string {
  const { id, ref, at, app } = version
  const release = displayedRelease(version)
  const zoned = zonedTime(at)
  return JSON.stringify({
    id: String(id),
    lastId: -1,
    dataId: ref.dataId,
    group: ref.group,
    tenant: tenantOf(ref.namespace),
    appName: app,
    md5: release?.md5 ?? null,
    content: content ?? null,
    ...changeFields(version),
    ...channelFields(version.channel, release),
    createdTime: zoned,
    lastModifiedTime: zoned,
    encryptedDataKey: release?.encryptedDataKey ?? null,
  })
}

/** Encodes a history entry with the content before and after the change. Missing content is ''. */
export function historyPairJson(
  version: ConfigHistoryEntry,
  before: string,
  after: string,
): string {
  const { id, ref, at, app, channel } = version
  const original = version.before
  const updated = version.after
  const { publishType, grayName } = channelFields(channel, undefined)
  return JSON.stringify({
    id: String(id),
    lastId: -1,
    dataId: ref.dataId,
    group: ref.group,
    tenant: tenantOf(ref.namespace),
    ...changeFields(version),
    opType: operationOf(version),
    publishType,
    grayName,
    appName: app,
    originalMd5: original?.md5 ?? '',
    originalContent: before,
    originalEncryptedDataKey: original?.encryptedDataKey ?? '',
    originalExtInfo: original === undefined ? '' : channelFields(channel, original).extInfo,
    updatedMd5: updated?.md5 ?? '',
    updatedContent: after,
    updatedEncryptedDataKey: updated?.encryptedDataKey ?? '',
    updateExtInfo: updated === undefined ? '' : channelFields(channel, updated).extInfo,
    createdTime: zonedTime(at),
    lastModifiedTime: zonedTime(at),
  })
}

/** Encodes a config history entry for v3. */
export function historyJsonV3({ version, content }: VersionWithContent): string {
  const { id, ref, at, app } = version
  const release = displayedRelease(version)
  const { publishType, grayName, extInfo } = channelFields(version.channel, release)
  const { encryptedDataKey = '' } = release ?? {}
  return JSON.stringify({
    id: String(id),
    namespaceId: ref.namespace,
    groupName: ref.group,
    dataId: ref.dataId,
    md5: release?.md5 ?? null,
    type: release?.type ?? null,
    appName: app,
    createTime: at,
    modifyTime: at,
    ...changeFields(version),
    publishType,
    ...(content === undefined ? {} : { content, encryptedDataKey, grayName, extInfo }),
  })
}

/**
 * Returns the author and operation fields. Nacos pads the operation to ten characters, and clients
 * trim it.
 */
function changeFields(version: ConfigHistoryEntry): Readonly<Record<string, unknown>> {
  const { user, address } = version.author
  return {
    srcIp: address,
    srcUser: user || null,
    opType: operationOf(version).padEnd(10),
  }
}

function operationOf({ before, after }: ConfigHistoryEntry): 'I' | 'U' | 'D' {
  if (before === undefined) return 'I'
  return after === undefined ? 'D' : 'U'
}

function zonedTime(at: Millis): string {
  const time = Temporal.Instant.fromEpochMilliseconds(at).toString({ fractionalSecondDigits: 3 })
  return time.replace('Z', '+00:00')
}

interface ChannelFields {
  readonly publishType: string
  readonly grayName: string
  readonly extInfo: string
}

function channelFields(channel: ReleaseChannel, release: Release | undefined): ChannelFields {
  const extInfo = JSON.stringify({ type: release?.type ?? 'text' })
  if (channel.kind === 'formal') return { publishType: 'formal', grayName: '', extInfo }
  const grayName = channel.kind === 'beta' ? 'beta' : `tag_${channel.tag}`
  return { publishType: 'gray', grayName, extInfo }
}

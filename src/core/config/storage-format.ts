import { CairnError } from '../../kernel/errors.ts'
import { millis } from '../../kernel/brand.ts'
import type { StoreEntry } from '../store/events.ts'
import type { EntryChange } from '../store/write.ts'
import { parseBridgeName, parseNamespaceId } from '../registry/ids.ts'
import { asObject, requireNumber, parseRecordJson, asString, asStrings } from '../../kernel/json.ts'
import { DETAIL_FIELDS } from './details.ts'
import type { ConfigMutation } from './mutations.ts'
import { parseConfigGroup, parseDataId, readVersionId, versionId, formatVersionId } from './ids.ts'
import {
  CONFIG_PREFIX,
  historyPrefix,
  configPath,
  contentKey,
  CONFIG_VERSION_PREFIX,
} from './keys.ts'
import { ageEntry, toAgeIndexEntry } from './retention.ts'
import type {
  Author,
  BetaRelease,
  ReleaseChannel,
  Config,
  ConfigDetails,
  ConfigRef,
  PendingDetails,
  Release,
  ConfigHistoryEntry,
} from './state.ts'

// Storage format of configs. Each config has a head entry (metadata without content), which every
// member keeps in memory. Each version has a history entry, an age index entry and its verbatim
// content, all under `ARCHIVE_PREFIX`. As in all records, fields written by a newer Cairn version
// are preserved.

/** Returns all store writes for a config mutation. `content` is the published content, if any. */
export function configWrites(
  { config, version }: ConfigMutation,
  content?: string,
): readonly EntryChange[] {
  const { ref, id, ...fields } = version
  const path = configPath(ref)
  const changes = [
    headEntry(ref, config),
    { key: historyPrefix(path) + formatVersionId(id), value: JSON.stringify(fields) },
    ageEntry(toAgeIndexEntry(version)),
  ]
  return content === undefined
    ? changes
    : [...changes, { key: contentKey(path, id), value: content }]
}

/**
 * Returns the store writes that publish a release and then remove another release of the config.
 * The head entry is written once, so that no client sees the state between the two mutations.
 */
export function promotionWrites(
  publication: ConfigMutation,
  content: string,
  removal: ConfigMutation,
): readonly EntryChange[] {
  const [, ...versionWrites] = configWrites(publication, content)
  return [...versionWrites, ...configWrites(removal)]
}

/**
 * Returns the store write for a config's head entry, which holds its metadata and releases but no
 * content. An undefined config deletes the entry.
 */
export function headEntry(ref: ConfigRef, config: Config | undefined): EntryChange {
  return { key: CONFIG_PREFIX + configPath(ref), value: config && encodeConfig(config) }
}

/**
 * A decoded store entry that holds a config's current metadata. `config` is undefined if the entry
 * was deleted.
 */
export interface ConfigHead {
  readonly ref: ConfigRef
  readonly config: Config | undefined
}

export function readConfigHead({ key, value }: EntryChange): ConfigHead {
  const ref = readPath(key.slice(CONFIG_PREFIX.length))
  return { ref, config: value === undefined ? undefined : readConfig(ref, value) }
}

function readConfig(ref: ConfigRef, value: string): Config {
  const json = parseRecordJson(value)
  const { id, createdAt, createdBy, formal, beta, tagged } = json
  return {
    ...json,
    ref,
    id: versionId(requireNumber(id)),
    createdAt: millis(requireNumber(createdAt)),
    createdBy: readAuthor(createdBy),
    number: requireNumber(json['number'] ?? 0),
    app: asString(json['app']),
    labels: asStrings(json['labels']),
    description: asString(json['description']),
    use: asString(json['use']),
    effect: asString(json['effect']),
    schema: asString(json['schema']),
    formal: readRelease(formal),
    beta: readBeta(beta),
    tagged: readTagged(tagged),
    copiedFrom: parseBridgeName(asString(json['copiedFrom'])),
  }
}

export function readVersion({ key, value }: Pick<StoreEntry, 'key' | 'value'>): ConfigHistoryEntry {
  const path = key.slice(CONFIG_VERSION_PREFIX.length)
  const end = path.lastIndexOf('/')
  const { number, channel, at, author, app, before, after, details } = parseRecordJson(value)
  const { description, labels, app: oldApp = app, use, effect, schema } = asObject(details)
  const extra = schema !== undefined && {
    use: asString(use),
    effect: asString(effect),
    schema: asString(schema),
  }
  return {
    id: readVersionId(path.slice(end + 1)),
    number: requireNumber(number ?? 0),
    ref: readPath(path.slice(0, end)),
    channel: readChannel(channel),
    at: millis(requireNumber(at)),
    author: readAuthor(author),
    app: asString(app),
    before: readRelease(before),
    after: readRelease(after),
    details:
      details === undefined
        ? undefined
        : {
            description: asString(description),
            labels: asStrings(labels),
            app: asString(oldApp),
            ...extra,
          },
  }
}

/** Serializes a config without its name, which is part of the key. */
function encodeConfig(config: Config): string {
  return JSON.stringify({ ...config, ref: undefined, tagged: [...config.tagged] })
}

function readPath(path: string): ConfigRef {
  const [namespace = '', group = '', dataId = '', ...more] = path.split('/')
  if (more.length > 0) throw new CairnError('invalid_argument', 'invalid config key')
  return {
    namespace: parseNamespaceId(namespace),
    group: parseConfigGroup(group),
    dataId: parseDataId(dataId),
  }
}

function readRelease(value: unknown): Release | undefined {
  if (value === undefined) return undefined
  const json = asObject(value)
  const { version, md5, bytes, type, encryptedDataKey, at, number, by, message } = json
  return {
    ...json,
    version: versionId(requireNumber(version)),
    md5: asString(md5),
    bytes: requireNumber(bytes ?? 0),
    type: asString(type),
    encryptedDataKey: asString(encryptedDataKey),
    at: millis(requireNumber(at)),
    number: requireNumber(number ?? 0),
    by: asString(by),
    message: asString(message),
    ...(json['pendingDetails'] !== undefined && {
      pendingDetails: readPendingDetails(json['pendingDetails']),
    }),
  }
}

function readPendingDetails(value: unknown): PendingDetails {
  const { before, after } = asObject(value)
  return { before: readSomeDetails(before), after: readSomeDetails(after) }
}

function readSomeDetails(value: unknown): Partial<ConfigDetails> {
  const json = asObject(value)
  const fields = DETAIL_FIELDS.filter((field) => field in json)
  return Object.fromEntries(
    fields.map((field) => [field, (field === 'labels' ? asStrings : asString)(json[field])]),
  )
}

function readBeta(value: unknown): BetaRelease | undefined {
  const release = readRelease(value)
  return release && { ...release, addresses: asStrings(asObject(value)['addresses']) }
}

function readTagged(value: unknown): ReadonlyMap<string, Release> {
  const releases = new Map<string, Release>()
  for (const [tag, json] of pairsOf(value)) {
    const release = readRelease(json)
    if (release !== undefined) releases.set(asString(tag), release)
  }
  return releases
}

function readChannel(value: unknown): ReleaseChannel {
  const { kind, tag } = asObject(value)
  if (kind === 'tag') return { kind, tag: asString(tag) }
  return { kind: kind === 'beta' ? 'beta' : 'formal' }
}

function readAuthor(value: unknown): Author {
  const json = asObject(value)
  const { user, address } = json
  return { ...json, user: asString(user), address: asString(address) }
}

function pairsOf(value: unknown): readonly (readonly unknown[])[] {
  return Array.isArray(value) ? value.filter((item) => Array.isArray(item)) : []
}

import type { ConfigAbout, ConfigResponse, ConfigRow, ConfigText } from '../../../api/configs.ts'
import {
  diffAttributes,
  fillDetails,
  NO_DETAILS,
  type AttributeChange,
  type SomeAttributes,
} from '../config-list/attributes.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'

/** A config available for copying from another namespace or an archive. */
type SourceEntry = Pick<
  ConfigRow,
  'group' | 'name' | 'md5' | 'type' | 'description' | 'app' | 'labels'
> &
  Partial<Pick<ConfigRow, 'at' | 'by' | 'isEncrypted' | 'revision'>> & {
    /** The config's key (`group/name`) in the source, if the copy is renamed. */
    readonly originalKey?: string | undefined
  }

/** The full content and metadata of a config in the import source. */
export interface SourceConfig {
  /** Absent in an archive, which cannot change. */
  readonly revision?: string
  readonly about: ConfigResponse['about']
  readonly published: Pick<
    ConfigText,
    'content' | 'type' | 'md5' | 'encryptedDataKey' | 'number'
  > | null
}

/** A namespace or archive from which configs are copied. */
export interface ImportSource {
  readonly name: string
  /**
   * True if the source is an uploaded ZIP file. A ZIP file may hold only some configs, so configs
   * that it lacks are not listed as differences.
   */
  readonly isArchive: boolean
  readonly offers: readonly SourceEntry[]
  /** True if the server truncated the list of configs. */
  readonly isCut: boolean
  /** If set, only the configs with these keys (`group/name`) are imported. */
  readonly only?: ReadonlySet<string> | undefined
  readonly read: (offer: SourceEntry) => Promise<SourceConfig>
  /** Reloads `offers` after they have changed. An archive cannot change. */
  readonly refetch?: () => void
  /** The source namespace, or undefined for an archive. */
  readonly other?: SourceNamespace
}

/**
 * The namespace from which configs are imported, with the data needed to copy configs back into it.
 */
interface SourceNamespace {
  readonly id: string
  readonly mayWrite: boolean
  /** The link to the same comparison from the source namespace's side. */
  readonly href: string
}

/**
 * Returns a source with only the configs in `names`, offered under their new names. `names` is
 * indexed by the original key.
 */
export function renameSource(
  source: Omit<ImportSource, 'other'>,
  names: ReadonlyMap<string, Pick<ConfigRow, 'group' | 'name'>>,
): ImportSource {
  const originals = new Map<string, SourceEntry>()
  const offers = source.offers.flatMap((offer) => {
    const key = configRowKey(offer)
    const name = names.get(key)
    if (name === undefined) return []
    originals.set(configRowKey(name), offer)
    return { ...offer, ...name, originalKey: configRowKey(name) === key ? undefined : key }
  })
  const read: ImportSource['read'] = (offer) =>
    source.read(originals.get(configRowKey(offer)) ?? offer)
  return { ...source, offers, only: new Set(originals.keys()), read }
}

/** A config that differs between this namespace and the import source. */
export interface ImportStep {
  readonly key: string
  readonly group: string
  readonly name: string
  /** The config in the source, or undefined if it exists only locally. */
  readonly offer: SourceEntry | undefined
  /** The local config, or undefined if the import would create it. */
  readonly local: ConfigRow | undefined
}

/** The revisions of a config that the user has compared. Each is '' if that side has none. */
export interface ComparedRevisions {
  readonly source: string
  readonly target: string
}

/** A config to copy, provided that neither side has changed since the user compared them. */
export type CopyOperation = Pick<ImportStep, 'key' | 'group' | 'name' | 'offer'> & {
  readonly compared: ComparedRevisions
}

/**
 * Returns the details that a copy gives to its target. The source's description, application and
 * tags replace the target's. Where the source has none, as in an archive without metadata, the
 * target keeps its own. It also keeps the details that only Nacos' API sets, because no list shows
 * them. A new config gets all details of its source.
 */
export function copiedDetails(source: SomeAttributes, target: SomeAttributes | null): ConfigAbout {
  if (target === null) return fillDetails(NO_DETAILS, source)
  const { description, app, labels } = source
  return fillDetails(fillDetails(NO_DETAILS, target), { description, app, labels })
}

/** Returns how a copy would change the format and the details of an existing config. */
export function attributeChangesOf({ offer, local }: ImportStep): readonly AttributeChange[] {
  if (offer === undefined || local === undefined) return []
  return diffAttributes(local, { ...copiedDetails(offer, local), type: offer.type })
}

export interface ConfigImportPlan {
  /** The differing configs: new ones first, then replacements, then local-only ones. */
  readonly steps: readonly ImportStep[]
  readonly same: number
  /** The keys of the local configs that have a gray release, which a copy leaves alone. */
  readonly gray: ReadonlySet<string>
}

export function planConfigImport(
  { offers, only, isArchive }: ImportSource,
  allLocalRows: readonly ConfigRow[],
): ConfigImportPlan {
  // A copy writes the formal release, and leaves gray releases alone.
  const localRows = allLocalRows.filter(({ isGrayOnly }) => !isGrayOnly)
  const rows = new Map(localRows.map((row) => [configRowKey(row), row]))
  const sourceKeys = new Set(offers.map(configRowKey))
  const selected = offers.filter((offer) => only?.has(configRowKey(offer)) ?? true)
  const steps = selected.map((offer) => stepOf(offer, offer, rows.get(configRowKey(offer))))
  const different = steps.filter(
    (step) => step.local?.md5 !== step.offer?.md5 || attributeChangesOf(step).length > 0,
  )
  const isFullComparison = only === undefined && !isArchive
  const localOnly = isFullComparison
    ? localRows.filter((row) => !sourceKeys.has(configRowKey(row)))
    : []
  return {
    steps: [
      ...different.filter((step) => step.local === undefined),
      ...different.filter((step) => step.local !== undefined),
      ...localOnly.map((row) => stepOf(row, undefined, row)),
    ],
    same: steps.length - different.length,
    gray: new Set(allLocalRows.filter((row) => row.newestGray !== undefined).map(configRowKey)),
  }
}

/**
 * Returns true if the config is encrypted in the import source or in the current namespace. The
 * plaintexts then cannot be compared.
 */
export function isEncryptedStep({ offer, local }: ImportStep): boolean {
  return offer?.isEncrypted === true || local?.isEncrypted === true
}

/**
 * Returns true if copying would replace an encrypted config with content that has no data key. An
 * archive has no data keys, but the same ciphertext keeps the key that it has.
 */
export function losesEncryption({
  offer,
  local,
}: Record<'offer' | 'local', SourceEntry | undefined>): boolean {
  if (offer === undefined || local?.isEncrypted !== true) return false
  return offer.isEncrypted !== true && offer.md5 !== local.md5
}

/**
 * Returns true if the source is a ZIP file with configs named `cipher-*`, the prefix that makes
 * Nacos encrypt a config.
 */
export function hasCipherConfigs({
  isArchive,
  offers,
}: Pick<ImportSource, 'isArchive' | 'offers'>): boolean {
  return isArchive && offers.some(({ name }) => name.startsWith('cipher-'))
}

function stepOf(
  { group, name }: Pick<ConfigRow, 'group' | 'name'>,
  offer: SourceEntry | undefined,
  local: ConfigRow | undefined,
): ImportStep {
  return { key: configRowKey({ group, name }), group, name, offer, local }
}

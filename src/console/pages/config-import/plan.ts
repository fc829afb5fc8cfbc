import type { ConfigResponse, ConfigRow, ConfigText } from '../../../api/configs.ts'
import { configRowKey } from '../config-list/sort-and-filter.ts'

/** A config available for copying from another namespace or an archive. */
type SourceEntry = Pick<ConfigRow, 'group' | 'name' | 'md5'> &
  Partial<Pick<ConfigRow, 'at' | 'by' | 'isEncrypted'>> & {
    /** The config's key (`group/name`) in the source, if the copy is renamed. */
    readonly originalKey?: string | undefined
  }

/** The full content and metadata of a config in the import source. */
interface SourceConfig {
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
  /** Reloads the source namespace's configs after they have changed. */
  readonly refetch: () => void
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

/** A config to copy and the config that it replaces. */
export type CopyOperation = Pick<ImportStep, 'key' | 'group' | 'name' | 'offer'> & {
  readonly local: Pick<SourceEntry, 'md5'> | undefined
}

/**
 * Swaps the source and target of a compared config, so that it is copied from the current namespace
 * to the import source.
 */
export function reverseStep({ key, group, name, offer, local }: ImportStep): CopyOperation {
  return { key, group, name, offer: local, local: offer }
}

export interface ConfigImportPlan {
  /** The differing configs: new ones first, then replacements, then local-only ones. */
  readonly steps: readonly ImportStep[]
  readonly same: number
}

export function planConfigImport(
  { offers, only, isArchive }: ImportSource,
  localRows: readonly ConfigRow[],
): ConfigImportPlan {
  const rows = new Map(localRows.map((row) => [configRowKey(row), row]))
  const sourceKeys = new Set(offers.map(configRowKey))
  const selected = offers.filter((offer) => only?.has(configRowKey(offer)) ?? true)
  const steps = selected.map((offer) => stepOf(offer, offer, rows.get(configRowKey(offer))))
  const different = steps.filter((step) => step.local?.md5 !== step.offer?.md5)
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

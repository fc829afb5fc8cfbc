import type { GroupName } from '../registry/ids.ts'
import type { DataId, VersionId } from './ids.ts'
import type { Config, Release } from './state.ts'

/**
 * Maximum number of configs in an export archive. The size limit follows. Both limits apply to
 * export and import, so every export can be imported.
 */
export const ARCHIVE_CONFIGS_MAX = 10_000
export const ARCHIVE_BYTES_MAX: number = 64 * 2 ** 20

/** A config in export format, with the fields that Nacos' export archives contain. */
export interface ExportedConfig {
  readonly group: GroupName
  readonly dataId: DataId
  readonly content: string
  readonly type: string
  /** If one of these three attributes is undefined, an existing config keeps its own. */
  readonly app: string | undefined
  readonly description: string | undefined
  readonly labels?: readonly string[] | undefined
  /** The key needed to decrypt encrypted content. Nacos' archives do not include it. */
  readonly encryptedDataKey?: string
}

export function toExportedConfig(served: {
  readonly config: Config
  readonly release: Release
  readonly content: string
}): ExportedConfig {
  const { config, release, content } = served
  const { ref, app, description, labels } = config
  const { type, encryptedDataKey } = release
  const { group, dataId } = ref
  return { group, dataId, content, type, app, description, labels, encryptedDataKey }
}

/** The contents of a config export archive. */
export interface ConfigArchiveContents {
  readonly configs: readonly ExportedConfig[]
  /** Names of archive entries that are not configs, and of files that only the metadata has. */
  readonly others: readonly string[]
}

/**
 * What to do with an archive's file that is not UTF-8. A preview skips and lists it. An import
 * without a preview refuses the archive, because nobody would notice that a config is missing.
 */
export type OnOtherCharset = 'skip' | 'refuse'

/** Policy for importing or cloning a config that already exists. */
export type OnExisting = 'abort' | 'skip' | 'overwrite'

/** What Cairn's commands add to an import. Nacos' console sends neither. */
export interface ImportChecks {
  /** A syntax error must not replace valid content, even if the namespace is not strict. */
  readonly keepsValid?: boolean
  /** Imports the other configs if some are invalid. Otherwise nothing is imported. */
  readonly skipsInvalid?: boolean
}

/** A config of an import that could not be published by itself either. */
export interface InvalidConfig extends Pick<ExportedConfig, 'group' | 'dataId'> {
  readonly reason: string
}

/** Names each invalid config on a line, and says that the import was refused. */
export function describeRefusal(
  invalid: readonly Readonly<Record<keyof InvalidConfig, string>>[],
): string {
  const lines = invalid.map(({ group, dataId, reason }) => `${group}/${dataId}: ${reason}`)
  return [...lines, 'nothing was imported'].join('\n')
}

export interface ConfigImportResult {
  /** The configs that were left out on request, because they are invalid. */
  readonly invalid: readonly InvalidConfig[]
  readonly published: number
  /** Under the `abort` policy, the first config that already existed. */
  readonly failed: readonly ExportedConfig[]
  /**
   * Configs that were not imported, because they already existed or because the import was aborted
   * before reaching them.
   */
  readonly skipped: readonly ExportedConfig[]
}

/** Identifies a config to clone and the name of the clone. */
export interface ConfigCloneSpec {
  readonly id: VersionId
  /** Group of the clone. If undefined, the source's group is used. */
  readonly group: GroupName | undefined
  readonly dataId: DataId | undefined
}

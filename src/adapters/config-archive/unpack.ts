import { typeFromExtension } from '../../core/config/content-type.ts'
import { parseConfigGroup, parseDataId } from '../../core/config/ids.ts'
import {
  ARCHIVE_CONFIGS_MAX,
  type ExportedConfig,
  type ConfigArchiveContents,
  type OnOtherCharset,
} from '../../core/config/exported-config.ts'
import { CONTENT_TYPES, parseLabels } from '../../core/nacos/parse-config.ts'
import { CairnError } from '../../kernel/errors.ts'
import { tryParse } from '../../kernel/try-parse.ts'
import { parseMetadataInWorker } from './parse-metadata.ts'
import {
  findRootDirectory,
  isMetadata,
  isDesktopFile,
  MACOS_DIR,
  METADATA_FILE,
  decodeEntryName,
  LEGACY_METADATA_FILE,
  legacyAppKeyOf,
} from './entry-names.ts'
import { ZipArchive } from './unzip.ts'

/**
 * Number of characters allowed in `.metadata.yml` for each file in the ZIP archive; a few hundred
 * are typical. The total limit is `METADATA_BASE` plus this number times the file count.
 */
const METADATA_PER_FILE = 2 ** 10
const METADATA_BASE = 2 ** 16
/** Maximum uncompressed size of one config in a ZIP archive, in bytes. */
const CONFIG_BYTES_MAX = 2 * 2 ** 20
const METADATA_BYTES_MAX = 24 * 2 ** 20

/** The metadata that an archive holds for a config besides its content. */
type ConfigMetadata = Pick<ExportedConfig, 'app' | 'description' | 'type' | 'labels'>
type Ref = Pick<ExportedConfig, 'group' | 'dataId'>

export async function unpackConfigs(
  bytes: Uint8Array,
  onOtherCharset: OnOtherCharset = 'refuse',
): Promise<ConfigArchiveContents> {
  const archive = await ZipArchive.open(bytes)
  const { names } = archive
  const root = findRootDirectory(names)
  const metadataFiles = await archive.read(
    [root + METADATA_FILE, root + LEGACY_METADATA_FILE],
    METADATA_BYTES_MAX,
  )
  const metadata = await readMetadata(metadataFiles.get(root + METADATA_FILE) ?? '', names.length)
  const apps = parseLegacyMetadata(metadataFiles.get(root + LEGACY_METADATA_FILE) ?? '')
  const refs = names.flatMap((entry) => {
    const ref = refOf(entry, root)
    const isConfig = ref !== undefined && (metadata.has(keyOf(ref)) || !isDesktopFile(entry))
    return isConfig ? [{ entry, ref }] : []
  })
  if (refs.length > ARCHIVE_CONFIGS_MAX) {
    const advice = `split the archive into parts of at most ${ARCHIVE_CONFIGS_MAX} configs`
    throw new CairnError('too_large', `the archive has ${refs.length} configs: ${advice}`)
  }
  const contents = await archive.read(
    refs.map(({ entry }) => entry),
    CONFIG_BYTES_MAX,
    onOtherCharset,
  )
  const used = new Set(metadataFiles.keys())
  const configs = refs.flatMap(({ entry, ref }): readonly ExportedConfig[] => {
    const content = contents.get(entry) ?? ''
    // Skip empty configs, which clients treat as nonexistent.
    if (content === '') return []
    used.add(entry)
    const { app, description, type = '', labels } = metadata.get(keyOf(ref)) ?? {}
    const fields = { app: app ?? apps.get(legacyAppKeyOf(ref)), description, labels }
    return [{ ...ref, content, type: typeOf(type, ref.dataId), ...fields }]
  })
  const entries = new Set(names)
  const others = names.filter((entry) => !used.has(entry))
  // macOS adds an entry per file and directory, so report them as one.
  const skipped = others.map((entry) => (entry.startsWith(MACOS_DIR) ? MACOS_DIR : entry))
  const files = new Set(refs.map(({ ref }) => keyOf(ref)))
  const missing = metadata.keys().filter((key) => !files.has(key) && !entries.has(root + key))
  return { configs, others: [...new Set([...skipped, ...missing])] }
}

function keyOf({ group, dataId }: Ref): string {
  return `${group}/${dataId}`
}

/** Returns the group and data ID of an entry, or undefined if the entry is not a config. */
function refOf(entry: string, root: string): Ref | undefined {
  if (!entry.startsWith(root) || isMetadata(entry)) return undefined
  return parseName(decodeEntryName(entry.slice(root.length)))
}

function parseName(name: string): Ref | undefined {
  const [group = '', dataId = '', ...more] = name.split('/')
  if (more.length > 0) return undefined
  return tryParse(() => ({ group: parseConfigGroup(group), dataId: parseDataId(dataId) }))
}

/** Returns the content type declared in the metadata, or else the type implied by the file name. */
function typeOf(declared: string, dataId: string): string {
  const types = [declared, dataId].map(typeFromExtension)
  return types.find((type) => CONTENT_TYPES.includes(type)) ?? 'text'
}

async function readMetadata(
  text: string,
  files: number,
): Promise<ReadonlyMap<string, ConfigMetadata>> {
  if (text === '') return new Map()
  const max = METADATA_BASE + Math.min(files, ARCHIVE_CONFIGS_MAX) * METADATA_PER_FILE
  if (text.length > max) {
    throw new CairnError('too_large', `${METADATA_FILE} has more than ${max} characters`)
  }
  return new Map(
    (await parseMetadataInWorker(text))
      .filter(({ group, dataId }) => group && dataId)
      .map((item) => {
        const { group, dataId, appName, desc, type = '', configTags } = item
        const labels = configTags === undefined ? undefined : parseLabels(configTags)
        return [`${group}/${dataId}`, { app: appName, description: desc, type, labels }]
      }),
  )
}

function parseLegacyMetadata(text: string): ReadonlyMap<string, string> {
  const apps = new Map<string, string>()
  for (const line of text.replace(/^\uFEFF/, '').split(/[\r\n]+/)) {
    const equals = line.indexOf('=')
    if (equals !== -1) apps.set(line.slice(0, equals), line.slice(equals + 1))
  }
  return apps
}

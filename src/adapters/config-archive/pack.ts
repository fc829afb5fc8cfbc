import type { Readable } from 'node:stream'
import { createZipArchive, ZipEntry } from 'node:zlib'
import type { ExportedConfig } from '../../core/config/exported-config.ts'
import {
  encodeEntryName,
  METADATA_FILE,
  LEGACY_METADATA_FILE,
  legacyAppKeyOf,
} from './entry-names.ts'

type Configs = Iterable<ExportedConfig> | AsyncIterable<ExportedConfig>

/**
 * Streams a ZIP archive of configs. `configs` is read only as fast as the stream is consumed.
 * `isLegacy` selects the metadata format of Nacos 1.
 */
export function packConfigs(configs: Configs, isLegacy: boolean = false): Readable {
  return createZipArchive(zipEntries(configs, isLegacy))
}

async function* zipEntries(configs: Configs, old: boolean): AsyncGenerator<ZipEntry> {
  const items: string[] = []
  for await (const config of configs) {
    items.push(old ? formatLegacyMetadata(config) : formatMetadata(config))
    yield entryOf(encodeEntryName(config), config.content)
  }
  const list = items.join('')
  if (old) yield entryOf(LEGACY_METADATA_FILE, list)
  else yield entryOf(METADATA_FILE, list === '' ? 'metadata: []\n' : `metadata:\n${list}`)
}

function entryOf(name: string, text: string): Promise<ZipEntry> {
  return ZipEntry.create(name, Buffer.from(text))
}

/**
 * Formats `.metadata.yml`, using JSON strings, which are valid YAML. Empty `configTags` are omitted
 * because old Nacos releases reject archives with that field.
 */
function formatMetadata({
  app = '',
  dataId,
  description = '',
  group,
  type,
  labels = [],
}: ExportedConfig): string {
  const tags = labels.length === 0 ? {} : { configTags: labels.join(',') }
  const fields = { appName: app, ...tags, dataId, desc: description, group, type }
  const lines = Object.entries(fields).map(([name, text]) => `${name}: ${JSON.stringify(text)}`)
  return `- ${lines.join('\n  ')}\n`
}

function formatLegacyMetadata(config: ExportedConfig): string {
  return config.app ? `${legacyAppKeyOf(config)}=${config.app}\r\n` : ''
}

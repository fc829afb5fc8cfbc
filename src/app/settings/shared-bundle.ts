/** The format in which one cluster member gives another its shared settings and zone files. */
import { promisify } from 'node:util'
import { gunzipSync, gzip } from 'node:zlib'
import { CairnError, errorMessage, invalid } from '../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import { currentKeyOf } from './old-keys.ts'

/** The limit on the total size of the files in a bundle. */
export const BUNDLE_FILES_BYTES_MAX: number = 64 * 2 ** 20
/** The limit on a packed bundle, which must fit in one reply between members. */
const PACKED_LENGTH_MAX = 12 * 2 ** 20
const VERSION = 1

export interface SharedBundle {
  /** The settings that differ from their defaults, in TOML syntax, by key. */
  readonly values: Readonly<Record<string, string>>
  /** The contents of the files that settings name, in base64, by key. */
  readonly contents: Readonly<Record<string, string>>
  readonly zones: readonly BundledZone[]
  /** The settings and zones that the receiver leaves alone, written as in `cluster.may_differ`. */
  readonly omitted: readonly string[]
  /** The sender's other settings, in TOML syntax. The receiver only displays them. */
  readonly unshared?: Readonly<Record<string, string>>
  /** For a new host. Members do not compare schedules, because one member's backups suffice. */
  readonly schedule?: BackupSchedule | undefined
  /** True if a release before 0.12.0 packed the bundle. See `former-defaults.ts`. */
  readonly omitsFormerDefaults?: boolean
}

/** The values of `backup.time` and `backup.keep`. */
export interface BackupSchedule {
  readonly time: string
  readonly keep: number
}

export function parseSchedule(value: unknown): BackupSchedule | undefined {
  const { time, keep } = asObject<BackupSchedule>(value)
  return typeof time === 'string' && typeof keep === 'number' ? { time, keep } : undefined
}

export interface BundledZone {
  readonly zone: string
  /** True if the files have errors. Only a backup includes such a zone. */
  readonly isBroken?: boolean
  /** The contents of the zone's files in base64, by path within `dns.zones_dir`. */
  readonly files: Readonly<Record<string, string>>
}

/** Returns a bundle as compressed text. Throws `too_large`. */
export async function packBundle(bundle: SharedBundle): Promise<string> {
  const json = JSON.stringify({ version: VERSION, omitsFormerDefaults: false, ...bundle })
  const packed = (await promisify(gzip)(json)).toString('base64')
  if (packed.length > PACKED_LENGTH_MAX) throw bundleTooLarge()
  return packed
}

export function bundleTooLarge(): CairnError {
  return new CairnError(
    'too_large',
    'the zone files are too large to copy: list the largest zones in cluster.may_differ on the ' +
      'sending member, reload it, and copy their files yourself',
  )
}

/** Parses the result of `packBundle`. Throws `invalid_argument`. */
export function unpackBundle(packed: string): SharedBundle {
  const json = asObject<SharedBundle & { version: number }>(parseJson(decompress(packed)))
  if (json.version !== VERSION) {
    throw invalid('the copied settings have an unknown format: upgrade this host first')
  }
  const zones = asObjects<BundledZone>(json.zones).map(({ zone, files, isBroken }) => {
    return { zone: asString(zone), files: asTexts(files), isBroken: isBroken === true }
  })
  const outside = zones.flatMap(({ files }) => Object.keys(files)).find((path) => !isInside(path))
  if (outside !== undefined) {
    throw invalid(`the copied file ${JSON.stringify(outside)} is outside dns.zones_dir`)
  }
  const values = withCurrentKeys(asTexts(json.values))
  const contents = asTexts(json.contents)
  const key = Object.keys({ ...values, ...contents }).find((name) => !SETTING_KEY.test(name))
  if (key !== undefined) throw invalid(`${JSON.stringify(key)} is not a setting`)
  return {
    values,
    contents,
    zones,
    omitted: asStrings(json.omitted),
    unshared: withCurrentKeys(asTexts(json.unshared)),
    schedule: parseSchedule(json.schedule),
    omitsFormerDefaults: json.omitsFormerDefaults !== false,
  }
}

const SETTING_KEY = /^[a-z]+(?:\.[a-z\d_-]+){1,2}$/

function decompress(packed: string): string {
  try {
    const maxOutputLength = 2 * BUNDLE_FILES_BYTES_MAX
    return gunzipSync(Buffer.from(packed, 'base64'), { maxOutputLength }).toString()
  } catch (error) {
    throw invalid(`the copied settings are damaged: ${errorMessage(error)}`)
  }
}

function asTexts(value: unknown): Readonly<Record<string, string>> {
  const entries = Object.entries(asObject(value))
  return Object.fromEntries(entries.map(([key, text]) => [key, asString(text)]))
}

/** A backup keeps its bundle for good, and with it the keys of the release that packed it. */
function withCurrentKeys(
  values: Readonly<Record<string, string>>,
): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(values).map(([key, text]) => [currentKeyOf(key), text]))
}

function isInside(path: string): boolean {
  return path.split('/').every((part) => !['', '.', '..'].includes(part) && !part.includes('\0'))
}

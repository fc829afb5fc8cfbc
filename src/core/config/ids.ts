import { CairnError } from '../../kernel/errors.ts'
import type { Brand, Millis } from '../../kernel/brand.ts'
import { DEFAULT_GROUP, illegalCharacters, type GroupName } from '../registry/ids.ts'

export type DataId = Brand<string, 'DataId'>
/**
 * Identifies one version of a config and its content. The value is the creation time in
 * microseconds since 1970, so later versions are larger.
 */
export type VersionId = Brand<number, 'VersionId'>

/** Width to which version IDs are zero-padded in keys, so that keys sort by time. */
const VERSION_DIGITS = 16

const NAME = /^[\w\-.:]+$/

/**
 * Explains why a data ID or a group has illegal characters, and suggests a valid name. Returns
 * undefined if it has none. Nacos' own error, which `parseDataId` throws, names neither.
 */
export function explainIllegalName(kind: 'data ID' | 'group', raw: string): string | undefined {
  if (raw === '' || NAME.test(raw)) return undefined
  const rule = `a ${kind} may contain only ASCII letters, digits and _ - . :`
  // A key such as `web/max_conns` is a path, for which data IDs commonly use dots.
  const segments = raw.split('/').map((segment) => segment.match(/[\w\-.:]+/g)?.join('_') ?? '')
  const suggestion = segments.filter((segment) => segment !== '').join('.')
  const advice = suggestion === '' ? '' : ` (try ${suggestion})`
  return `${JSON.stringify(raw)} is not a valid name: ${rule}${advice}`
}

export function parseDataId(raw: string): DataId {
  return parseName('dataId', raw, 256) as DataId
}

/**
 * Validates a config group name. Unlike for services, an empty name is an error and does not select
 * the default group.
 */
export function parseConfigGroup(raw: string): GroupName {
  return raw === DEFAULT_GROUP ? DEFAULT_GROUP : (parseName('group', raw, 128) as GroupName)
}

/**
 * Returns a new version ID greater than `last`. The ID is the wall-clock time in microseconds, with
 * `random` (0 to 999) as its last three digits, so that cluster members rarely generate the same
 * ID.
 */
export function nextVersion(last: VersionId, wall: Millis, random: number): VersionId {
  return Math.max(last + 1, Math.floor(wall) * 1_000 + random) as VersionId
}

export const NO_VERSION: VersionId = 0 as VersionId

export function versionId(value: number): VersionId {
  return value as VersionId
}

export function formatVersionId(id: VersionId): string {
  return String(id).padStart(VERSION_DIGITS, '0')
}

/** Parses the output of `formatVersionId`. */
export function readVersionId(text: string): VersionId {
  if (/^\d+$/.test(text)) return versionId(Number(text))
  throw new CairnError('invalid_argument', 'invalid config version')
}

function parseName(param: string, raw: string, max: number): string {
  if (raw === '') throw new CairnError('invalid_argument', `invalid ${param} : `)
  if (raw.length > max) {
    const message = `Param '${param}' is illegal, the param length should not exceed ${max}.\n`
    throw new CairnError('invalid_argument', message)
  }
  if (!NAME.test(raw)) throw illegalCharacters(param)
  return raw
}

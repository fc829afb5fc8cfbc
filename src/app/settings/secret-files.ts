// The server runs as a dynamic user, so its settings files must be readable by all. A secret
// setting can instead name a private file that holds its value.
import { errorMessage } from '../../kernel/errors.ts'
import { parseToml } from './toml.ts'
import {
  formatTomlString,
  ok,
  problem,
  unwrapRaw,
  type ParseResult,
  type RawSetting,
} from './value-types.ts'

/** The directory, within the data directory, for the copies of files that settings name. */
export const FILES_DIRECTORY = 'shared-files'
const PREFIX = 'file:'

/** Returns the TOML value that refers to the file at an absolute path. */
export function formatSecretReference(path: string): string {
  return formatTomlString(PREFIX + path)
}

/**
 * Returns the value in the file that `raw` refers to, or `raw` itself if it is no reference. A
 * problem never quotes the file.
 */
export function readSecretReference(
  raw: RawSetting,
  readFile: ((path: string) => string | undefined) | undefined,
): ParseResult<RawSetting> & { readonly missingFile?: string } {
  const reference = unwrapRaw(raw)
  if (typeof reference !== 'string' || !reference.startsWith(`${PREFIX}/`)) return ok(raw)
  const path = reference.slice(PREFIX.length)
  let text: string | undefined
  try {
    text = readFile?.(path)
  } catch (error) {
    return problem(`${path} cannot be read: ${errorMessage(error)}`)
  }
  if (text === undefined) {
    const message = `${path} does not exist; restore it or remove the setting`
    return { ...problem(message), missingFile: path }
  }
  const parsed = parseToml(path, `value = ${text.trim()}`)
  if ('what' in parsed) return problem(`${path} must hold a TOML value, such as a quoted string`)
  return ok({ form: 'toml', value: parsed.tables['value'] })
}

import { readdirSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { errorMessage, systemErrorCode } from '../../kernel/errors.ts'
import { TILDE_WARNING } from './read.ts'
import { parseToml, type SettingsError, type TomlFile } from './toml.ts'

export const DEFAULT_FILE = '/etc/cairn/cairn.toml'

/** The file system operations that loading the settings needs. */
export interface SettingsFileSystem {
  /**
   * Returns a file's contents, or undefined if the file does not exist. Throws if it cannot be
   * read.
   */
  readFile(path: string): string | undefined
  /** Returns the names in a directory, or none if it does not exist. Throws if it is unreadable. */
  listDirectory(path: string): readonly string[]
}

export interface SettingsFiles {
  /** The main settings file. Undefined if it is missing or invalid. */
  readonly file: TomlFile | undefined
  /** The valid files in conf.d, in increasing order of precedence. */
  readonly dropIns: readonly TomlFile[]
  readonly errors: readonly SettingsError[]
}

/**
 * Reads and parses the main settings file and its drop-ins. A missing main file is an error only if
 * its path was specified explicitly.
 */
export function readSettingsFiles(
  fs: SettingsFileSystem,
  explicitPath: string | undefined,
): SettingsFiles {
  const errors: SettingsError[] = []
  const attempt = <T>(where: string, read: () => T): T | undefined => {
    try {
      return read()
    } catch (error) {
      errors.push({ where, what: `cannot be read: ${errorMessage(error)}` })
      return undefined
    }
  }
  const open = (where: string, isRequired: boolean): TomlFile | undefined =>
    attempt(where, () => {
      const text = fs.readFile(where)
      const parsed = text === undefined ? undefined : parseToml(where, text)
      if (parsed !== undefined && 'tables' in parsed) return parsed
      const hint = /(?:^|\/)~/.test(where) ? `: ${TILDE_WARNING}` : ''
      if (isRequired || parsed !== undefined) {
        errors.push(parsed ?? { where, what: `no such file${hint}` })
      }
      return undefined
    })
  const path = explicitPath ?? DEFAULT_FILE
  const file = open(path, explicitPath !== undefined)
  const directory = dropInDirectory(path)
  const paths = directory === undefined ? [] : attempt(directory, () => listDropIns(path, fs))
  return { file, dropIns: (paths ?? []).flatMap((dropIn) => open(dropIn, true) ?? []), errors }
}

/**
 * Returns the conf.d directory beside a settings file. Returns undefined unless the file is named
 * cairn.toml, so that `--config /etc/cairn/test.toml` does not inherit the service's drop-ins.
 */
export function dropInDirectory(file: string): string | undefined {
  return basename(file) === basename(DEFAULT_FILE) ? join(dirname(file), 'conf.d') : undefined
}

/**
 * Returns the paths of a settings file's drop-ins, in increasing order of precedence. Skips hidden
 * files, such as an editor's lock files.
 */
export function listDropIns(
  file: string,
  fs: Pick<SettingsFileSystem, 'listDirectory'> = { listDirectory },
): readonly string[] {
  const directory = dropInDirectory(file)
  if (directory === undefined) return []
  const names = fs.listDirectory(directory).filter((name) => /^[^.].*\.toml$/.test(name))
  return names.toSorted().map((name) => join(directory, name))
}

/** Returns the names in a directory, or none if it does not exist. */
export function listDirectory(path: string): readonly string[] {
  try {
    return readdirSync(path)
  } catch (error) {
    if (systemErrorCode(error) === 'ENOENT') return []
    throw error
  }
}

import { invalid } from '../../kernel/errors.ts'
import { asObject, parseJson } from '../../kernel/json.ts'

/** A file or directory of the settings directory, as stored in a backup. */
export interface BackupFile {
  /** The path relative to the settings directory, with `/` as the separator. */
  readonly path: string
  /** The permission bits. */
  readonly mode: number
  /** The contents in Base64. Undefined for a directory. */
  readonly base64?: string | undefined
  /** The absolute path that the settings directory had. Absent before 0.6.0. */
  readonly root?: string | undefined
}

/** The only file of a scheduled backup or a download: its server's shared settings and zones. */
export const BUNDLE_PATH = '.shared-settings.json.gz'
/** The directory for zone files that are not part of the settings directory. */
export const ZONES_PATH = '.zones'

const PREFIX = '{"path":'

export function isFileLine(line: string): boolean {
  return line.startsWith(PREFIX)
}

export function formatFileLine({ path, mode, base64, root }: BackupFile): string {
  return `${JSON.stringify({ path, mode, base64, root })}\n`
}

/** Parses a file's line. Throws if the path could lead out of the directory that receives it. */
export function parseFileLine(line: string): BackupFile {
  const { path, mode, base64, root } = asObject(parseJson(line))
  const hasContents = base64 === undefined || typeof base64 === 'string'
  if (typeof path !== 'string' || !isRelativePath(path) || !hasContents || !isMode(mode)) {
    throw invalid(`invalid settings file in the backup: ${JSON.stringify(line.slice(0, 60))}`)
  }
  return { path, mode, base64, root: typeof root === 'string' ? root : undefined }
}

function isRelativePath(path: string): boolean {
  return !path.includes('\0') && path.split('/').every((part) => !['', '.', '..'].includes(part))
}

function isMode(mode: unknown): mode is number {
  return typeof mode === 'number' && Number.isInteger(mode) && mode >= 0 && mode <= 0o777
}

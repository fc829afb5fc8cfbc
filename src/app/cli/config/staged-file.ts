import {
  closeSync,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdtempSync,
  openSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  writeSync,
  type Stats,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { CairnError, invalid, systemErrorCode } from '../../../kernel/errors.ts'
import { withFileErrors } from './files.ts'

/** The errors of a mount point, an unwritable directory, and a file of another owner. */
const RENAME_ERRORS: ReadonlySet<string> = new Set(['EBUSY', 'EXDEV', 'EROFS', 'EACCES', 'EPERM'])

/** The next content of a file, in a temporary file that disposal removes. */
export interface StagedFile extends Disposable {
  readonly path: string
  /** Gives the file its new content. Only a rename is atomic. */
  commit(): 'renamed' | 'overwritten'
}

/**
 * Prepares to replace a file's content, keeping its mode and owner. A symbolic link is followed.
 * Returns undefined if the file already has this content.
 */
export function stageFile(file: string, content: string): StagedFile | undefined {
  const bytes = Buffer.from(content)
  return withFileErrors(file, () => {
    const existing = statSync(file, { throwIfNoEntry: false })
    if (existing?.isFile() === false) throw invalid(`${file}: not a regular file`)
    if (existing?.size === bytes.length && readFileSync(file).equals(bytes)) return undefined
    const target = followLinks(file)
    if (!existsSync(dirname(target))) {
      throw new CairnError('not_found', `${file}: the directory ${dirname(target)} does not exist`)
    }
    const succeeds = (step: () => void): boolean => {
      try {
        step()
        return true
      } catch (error) {
        if (existing === undefined || !RENAME_ERRORS.has(systemErrorCode(error))) throw error
        return false
      }
    }
    // The name is hidden and has no extension, so that patterns such as `*.conf` do not match it.
    const sibling = join(dirname(target), `.cairn-${process.pid}`)
    const isSibling = succeeds(() => writeLike(sibling, bytes, existing))
    const temporary = isSibling ? sibling : mkdtempSync(join(tmpdir(), 'cairn-'))
    const path = isSibling ? sibling : join(temporary, basename(target))
    if (!isSibling) writeFileSync(path, bytes)
    return {
      path,
      commit: () =>
        withFileErrors(file, () => {
          if (isSibling && succeeds(() => renameSync(sibling, target))) return 'renamed'
          overwrite(target, bytes)
          return 'overwritten'
        }),
      [Symbol.dispose]: () => rmSync(temporary, { force: true, recursive: true }),
    }
  })
}

/** Resolves symbolic links, also if the final target does not exist yet. */
function followLinks(path: string): string {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path
  return followLinks(resolve(realpathSync(dirname(path)), readlinkSync(path)))
}

/** Creates a file with the mode and owner of `model`, and flushes it to disk. */
function writeLike(path: string, bytes: Uint8Array, model: Stats | undefined): void {
  // In a container, a killed predecessor had the same process ID.
  rmSync(path, { force: true })
  const fd = openSync(path, 'wx', model === undefined ? 0o666 : 0o600)
  try {
    writeFileSync(fd, bytes)
    if (model !== undefined) {
      const { uid, gid } = fstatSync(fd)
      if (uid !== model.uid || gid !== model.gid) fchownSync(fd, model.uid, model.gid)
      fchmodSync(fd, model.mode & 0o7777)
    }
    fsyncSync(fd)
  } catch (error) {
    rmSync(path, { force: true })
    throw error
  } finally {
    closeSync(fd)
  }
}

/** Writes a file in place. The file grows first, so that a full disk leaves the old content. */
function overwrite(path: string, bytes: Uint8Array): void {
  const fd = openSync(path, 'r+')
  try {
    const { size } = fstatSync(fd)
    const writeRange = (start: number, end: number): void => {
      for (let at = start; at < end;) at += writeSync(fd, bytes, at, end - at, at)
    }
    try {
      writeRange(size, bytes.length)
    } catch (error) {
      ftruncateSync(fd, size)
      throw error
    }
    writeRange(0, Math.min(size, bytes.length))
    ftruncateSync(fd, bytes.length)
    fsyncSync(fd)
  } finally {
    closeSync(fd)
  }
}

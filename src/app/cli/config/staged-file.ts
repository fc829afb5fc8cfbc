import { randomUUID } from 'node:crypto'
import {
  closeSync,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
  writeSync,
  type Stats,
} from 'node:fs'
import { open } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, dirname, join, resolve } from 'node:path'
import { CairnError, invalid, systemErrorCode } from '../../../kernel/errors.ts'
import { toFileError, withFileErrors } from './files.ts'

/** The errors of a mount point, an unwritable directory, and a file of another owner. */
const RENAME_ERRORS: ReadonlySet<string> = new Set(['EBUSY', 'EXDEV', 'EROFS', 'EACCES', 'EPERM'])

export const STAGING_PREFIX = '.cairn-'
const NEIGHBOURS_MAX = 1_000

/** The next content of a file, in a temporary file that disposal removes. */
export interface StagedFile extends Disposable {
  /** Returns the path of the new content, from which relative includes also work. */
  prepareCheck(): string
  /** Writes the new content to disk without blocking. Otherwise `commit` does that itself. */
  flush(): Promise<void>
  /** Gives the file its new content. Only a rename is atomic. */
  commit(): 'renamed' | 'overwritten'
}

interface StageOptions {
  /** Files of one directory that are staged at the same time need different slots. */
  readonly slot?: number
  /**
   * Decides the permissions of a file that does not exist yet, in place of the umask. Creates the
   * empty file `path`, which will be renamed to `realPath`, and returns its descriptor.
   */
  readonly create?: (path: string, realPath: string) => number
}

/**
 * Prepares to replace a file's content, keeping its mode and owner. A symbolic link is followed.
 * Returns undefined if the file already has this content.
 */
export function stageFile(
  file: string,
  content: string,
  { slot = 0, create = (path) => openSync(path, 'wx') }: StageOptions = {},
): StagedFile | undefined {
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
    // Some programs take the syntax from the file's name, so only its directory is hidden.
    const hidden = join(dirname(target), `${STAGING_PREFIX}${process.pid}${slot ? `-${slot}` : ''}`)
    // The real path is repeated below it, so that `..` can lead to links too. The random name keeps
    // other users, such as a web server for the target's directory, from following those links.
    const directory = realpathSync.native(dirname(target))
    const inner = join(randomUUID(), directory, basename(file))
    const writeStaged = (path: string): void => {
      if (existing !== undefined) return writeLike(path, bytes, existing)
      return writeAndClose(create(path, join(directory, basename(target))), bytes)
    }
    const isSibling = succeeds(() => writeInNewDirectory(hidden, inner, writeStaged))
    const temporary = isSibling ? hidden : mkdtempSync(join(tmpdir(), 'cairn-'))
    const path = join(temporary, inner)
    if (!isSibling) {
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, bytes, { mode: 0o600 })
    }
    let needsFlush = isSibling
    return {
      async flush() {
        try {
          await using handle = await open(path, 'r')
          await handle.sync()
        } catch (error) {
          throw toFileError(file, error)
        }
        needsFlush = false
      },
      prepareCheck() {
        linkNeighbours(directory, path)
        return path
      },
      commit: () =>
        withFileErrors(file, () => {
          if (needsFlush) flushFile(path)
          if (isSibling && succeeds(() => renameSync(path, target))) return 'renamed'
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

/** Links the other entries of `directory` beside `staged`, and repeats that for their parents. */
function linkNeighbours(directory: string, staged: string): void {
  const isOther = (name: string): boolean =>
    name !== basename(staged) && !name.startsWith(STAGING_PREFIX)
  try {
    for (const name of readdirSync(directory).filter(isOther).slice(0, NEIGHBOURS_MAX)) {
      symlinkSync(join(directory, name), join(dirname(staged), name))
    }
  } catch {
    // A directory may be unreadable, and some file systems have no links. A check that needs a link
    // then reports the missing file.
  }
  if (directory !== dirname(directory)) linkNeighbours(dirname(directory), dirname(staged))
}

/** Creates `root`, which other users may enter but not list, and the file `inner` below it. */
function writeInNewDirectory(root: string, inner: string, write: (path: string) => void): void {
  const remove = (): void => rmSync(root, { force: true, recursive: true })
  // In a container, a killed predecessor had the same process ID.
  remove()
  mkdirSync(root, 0o711)
  try {
    mkdirSync(join(root, dirname(inner)), { mode: 0o755, recursive: true })
    write(join(root, inner))
  } catch (error) {
    remove()
    throw error
  }
}

/** Creates a file with the mode and owner of `model`. */
function writeLike(path: string, bytes: Uint8Array, model: Stats): void {
  const fd = openSync(path, 'wx', 0o600)
  try {
    writeFileSync(fd, bytes)
    const { uid, gid } = fstatSync(fd)
    if (uid !== model.uid || gid !== model.gid) fchownSync(fd, model.uid, model.gid)
    fchmodSync(fd, model.mode & 0o7777)
  } finally {
    closeSync(fd)
  }
}

function writeAndClose(fd: number, bytes: Uint8Array): void {
  try {
    writeFileSync(fd, bytes)
  } finally {
    closeSync(fd)
  }
}

function flushFile(path: string): void {
  const fd = openSync(path, 'r')
  try {
    fsyncSync(fd)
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

import {
  chmodSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
  type Stats,
} from 'node:fs'
import { dirname, join, relative, resolve } from 'node:path'
import { asOwner } from '../files/server-user.ts'
import { readFileSync } from '../files/owner-fs.ts'
import { isFileLine, type BackupFile } from '../../core/store/backup-files.ts'
import { CairnError } from '../../kernel/errors.ts'
import { BackupVerifier } from './backup-verifier.ts'
import { frameBackup } from './stream-backup.ts'
import type { BackupChunks } from './encryption.ts'

/** Limits of a settings directory. They stop a backup of, for example, a whole home directory. */
const FILES_MAX = 10_000
const BYTES_MAX = 64 * 1024 * 1024
const INCLUDE = /^\$INCLUDE[ \t]+(?:"([^"\n]*)"|([^\s;]+))/gim

export interface SettingsDirectory {
  /** Each directory precedes its contents. */
  readonly files: readonly BackupFile[]
  /** The paths that are excluded, or are neither files, links to files nor directories. */
  readonly skipped: readonly string[]
}

/** Reads a directory tree without the `excluded` paths. A link to a file is read as that file. */
export function readSettingsDirectory(
  root: string,
  excluded: readonly string[],
): SettingsDirectory {
  const excludedIds = new Set(excluded.map((path) => fileId(statIfPresent(path))))
  const files: BackupFile[] = []
  const skipped: string[] = []
  let bytes = 0
  const visit = (directory: string): void => {
    for (const name of asOwner(join(root, directory), (alias) => readdirSync(alias)).toSorted()) {
      const path = join(directory, name)
      const absolute = join(root, directory, name)
      const stats = statIfPresent(absolute)
      const isSupported = stats?.isFile() === true || lstatSync(absolute).isDirectory()
      // Each backup would otherwise contain all earlier ones.
      const isBackup = name.endsWith('.backup')
      if (stats === undefined || !isSupported || isBackup || excludedIds.has(fileId(stats))) {
        skipped.push(absolute)
        continue
      }
      bytes += stats.isFile() ? stats.size : 0
      checkLimits(root, files.length, bytes)
      const base64 = stats.isFile() ? readFileSync(absolute, 'base64') : undefined
      files.push({ path, mode: stats.mode & 0o777, base64 })
      if (base64 === undefined) visit(path)
    }
  }
  visit('')
  return { files, skipped }
}

/**
 * Reads the zone files of a directory, and the files below it that they include. The directory may
 * also hold the keys of another name server, so nothing else is read. Each directory precedes its
 * contents.
 */
export function readZoneFiles(
  root: string,
  isZoneFile: (name: string) => boolean,
): readonly BackupFile[] {
  const files = new Map<string, BackupFile>()
  const paths = new Set(
    asOwner(root, (alias) => readdirSync(alias))
      .filter(isZoneFile)
      .toSorted(),
  )
  let bytes = 0
  for (const path of paths) {
    const stats = statIfPresent(join(root, path))
    if (stats?.isFile() !== true) continue
    bytes += stats.size
    checkLimits(root, files.size, bytes)
    const base64 = readFileSync(join(root, path), 'base64')
    for (let parent = dirname(path); parent !== '.'; parent = dirname(parent))
      files.set(parent, { path: parent, mode: 0o755 })
    files.set(path, { path, mode: stats.mode & 0o777, base64 })
    for (const [, quoted, plain] of Buffer.from(base64, 'base64').toString().matchAll(INCLUDE)) {
      const included = relative(root, resolve(root, quoted ?? plain ?? ''))
      if (!included.startsWith('../')) paths.add(included)
    }
  }
  return [...files.values()].toSorted((a, b) => (a.path < b.path ? -1 : 1))
}

function checkLimits(root: string, count: number, bytes: number): void {
  if (count < FILES_MAX && bytes <= BYTES_MAX) return
  const limits = `${FILES_MAX} files or ${BYTES_MAX / 2 ** 20} MiB`
  throw new CairnError('too_large', `cannot include ${root}: it has more than ${limits}`)
}

function statIfPresent(path: string): Stats | undefined {
  return statSync(path, { throwIfNoEntry: false })
}

function fileId(stats: Stats | undefined): string {
  return stats === undefined ? '' : `${stats.dev} ${stats.ino}`
}

/** Yields the text of a backup, with `files` in the place of its own. */
export function withFiles(
  text: BackupChunks,
  files: readonly BackupFile[],
): AsyncGenerator<string, void> {
  return frameBackup(readEntryPages(text), files)
}

async function* readEntryPages(text: BackupChunks): AsyncGenerator<string, void> {
  const verifier = new BackupVerifier('the data')
  for await (const chunk of text) {
    const lines = verifier.push(chunk).filter((line) => !isFileLine(line))
    if (lines.length > 0) yield `${lines.join('\n')}\n`
  }
  verifier.end()
}

/**
 * Creates the directory `target` with the given files, or nothing if one cannot be written. Throws
 * if `target` exists. Only new files and directories are created, so no link is ever followed.
 */
export function extractFiles(files: readonly BackupFile[], target: string): void {
  const root = resolve(target)
  if (lstatSync(root, { throwIfNoEntry: false }) !== undefined) {
    throw new CairnError('conflict', `${target} already exists; choose a new directory`)
  }
  if (statIfPresent(dirname(root)) === undefined) {
    throw new CairnError('not_found', `${dirname(target)} does not exist`)
  }
  asOwner(root, (alias) => createTree(files, alias))
}

function createTree(files: readonly BackupFile[], root: string): void {
  const staging = mkdtempSync(`${root}.part-`)
  try {
    for (const { path, base64 } of files) {
      if (base64 === undefined) mkdirSync(join(staging, path), { mode: 0o700 })
      else writeFileSync(join(staging, path), base64, { encoding: 'base64', flag: 'wx' })
    }
    // Contents first, because a directory may become read-only.
    for (const { path, mode } of files.toReversed()) chmodSync(join(staging, path), mode)
    renameSync(staging, root)
  } finally {
    rmSync(staging, { recursive: true, force: true })
  }
}

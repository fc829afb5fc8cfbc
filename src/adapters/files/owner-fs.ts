// The functions of node:fs that commands need in the server's directories. See server-user.ts.
import * as fs from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { assert } from '../../kernel/assert.ts'
import { systemErrorCode } from '../../kernel/errors.ts'
import { asOwner, assume, findServerPath } from './server-user.ts'

/** Opens a file for reading, and returns its descriptor. */
export function openToRead(path: string): number {
  return openDirectly(path) ?? asOwner(path, (alias) => fs.openSync(alias, 'r'))
}

/**
 * Opens a plain file at the top of a server's directory, where no link can be on the way. Earlier
 * releases left root's backups there, and every command reads the operator key, even while other
 * threads work as root. Returns undefined for any other path.
 */
function openDirectly(path: string): number | undefined {
  const found = findServerPath(path)
  if (found?.rest.length !== 1) return undefined
  using _ = assume(undefined)
  try {
    const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = fs.constants
    const file = fs.openSync(join(found.base, ...found.rest), O_RDONLY | O_NOFOLLOW | O_NONBLOCK)
    if (fs.fstatSync(file).nlink === 1) return file
    fs.closeSync(file)
  } catch (error) {
    if (systemErrorCode(error) !== 'ELOOP') throw error
  }
  return undefined
}

export function readFileSync(path: string | 0, encoding: BufferEncoding): string {
  if (path === 0) return fs.readFileSync(path, encoding)
  using stack = new DisposableStack()
  return fs.readFileSync(stack.adopt(openToRead(path), fs.closeSync), encoding)
}

/** Removes a file or a link. */
export function rmSync(path: string, options?: { readonly force: true }): void {
  asOwner(dirname(path), (directory) => fs.rmSync(join(directory, basename(path)), options))
}

export function renameSync(from: string, to: string): void {
  inOneDirectory(from, to, fs.renameSync)
}

export function linkSync(from: string, to: string): void {
  inOneDirectory(from, to, fs.linkSync)
}

/** Copies a file to a new name in its directory. */
export function copyFileSync(from: string, to: string): void {
  inOneDirectory(from, to, fs.copyFileSync)
}

function inOneDirectory(from: string, to: string, action: typeof renameSync): void {
  assert(dirname(from) === dirname(to), 'both names are in one directory')
  asOwner(dirname(from), (alias) => action(join(alias, basename(from)), join(alias, basename(to))))
}

// A compromised server can put links anywhere in its directories, at any time. A command that runs
// as root therefore works there with the server's identity, and the kernel decides what a link may
// reach. The identity belongs to the whole process, so calls may nest but must not overlap.
import { closeSync, constants, existsSync, lstatSync, openSync, readlinkSync } from 'node:fs'
import type { Stats } from 'node:fs'
import { basename, dirname, join, resolve, sep } from 'node:path'
import { invalid, systemErrorCode } from '../../kernel/errors.ts'

export interface SystemUser {
  readonly uid: number
  readonly gid: number
}

/** A path, split where the server's user begins to control it. */
interface ServerPath {
  readonly user: SystemUser
  /** A directory that the user cannot replace. */
  readonly base: string
  readonly rest: readonly string[]
}

interface PathStep {
  readonly path: string
  readonly stats: Stats
  readonly rest: readonly string[]
}

const NO_GROUP = 65_534
/** Linux's limit on the links in one path. */
const LINKS_MAX = 40

let command: { readonly dataDir: string; readonly root: Identity } | undefined

interface Identity extends SystemUser {
  readonly groups: readonly number[]
}

/** Makes root act as the owner of `dataDir` in that owner's directories, until disposed. */
export function actAsOwnerOf(dataDir: string): Disposable {
  if (process.geteuid?.() === 0) command = { dataDir: resolve(dataDir), root: currentIdentity() }
  return { [Symbol.dispose]: () => void (command = undefined) }
}

/** Returns undefined if the process can use `path` with its own identity. */
export function findServerPath(path: string): ServerPath | undefined {
  if (command === undefined) return undefined
  using _ = assume(undefined)
  // Not cached, because systemd gives the directory to the user when it first starts a unit.
  const user = findOwner(command.dataDir)
  if (user === undefined) return undefined
  for (const { path: step, stats, rest } of walk(path)) {
    if (stats.uid !== user.uid || stats.isFile()) continue
    return stats.isDirectory()
      ? { user, base: step, rest }
      : { user, base: dirname(step), rest: [basename(step), ...rest] }
  }
  return undefined
}

/** Returns the owner of the directory, of a link to it or of its nearest ancestor, unless root. */
function findOwner(directory: string): SystemUser | undefined {
  let last: Stats | undefined
  for (const { stats } of walk(directory)) {
    last = stats
    if (stats.isSymbolicLink() && stats.uid !== 0) break
  }
  if (last === undefined || last.uid === 0) return undefined
  // `chown cairn DIR` leaves the group root, to which the user does not belong.
  return { uid: last.uid, gid: last.gid === 0 ? NO_GROUP : last.gid }
}

/** Yields each existing file that the kernel passes when it resolves `path`. */
function* walk(path: string): Generator<PathStep, void> {
  const rest = resolve(path).split(sep)
  let directory: string = sep
  let links = 0
  for (let name = rest.shift(); name !== undefined; name = rest.shift()) {
    const step = join(directory, name)
    const stats = lstatSync(step, { throwIfNoEntry: false })
    if (stats === undefined) return
    yield { path: step, stats, rest }
    if (stats.isSymbolicLink()) {
      if (++links > LINKS_MAX) throw invalid(`${path} has too many symbolic links`)
      const target = readlinkSync(step)
      if (target.startsWith(sep)) directory = sep
      rest.unshift(...target.split(sep))
    } else directory = step
  }
}

/** Takes the identity of `user`, or the command's own, until the result is disposed. */
export function assume(user: SystemUser | undefined): Disposable | undefined {
  if (command === undefined || (user?.uid ?? 0) === process.geteuid?.()) return undefined
  const previous = currentIdentity()
  setIdentity(user === undefined ? command.root : { ...user, groups: [] })
  return { [Symbol.dispose]: () => setIdentity(previous) }
}

function currentIdentity(): Identity {
  const groups = process.getgroups?.() ?? []
  return { uid: process.geteuid?.() ?? 0, gid: process.getegid?.() ?? 0, groups }
}

function setIdentity({ uid, gid, groups }: Identity): void {
  process.seteuid?.(0)
  process.setgroups?.(groups)
  process.setegid?.(gid)
  process.seteuid?.(uid)
}

/** Calls `action` with the identity that may use `path`, and with a name by which it reaches it. */
export function asOwner<T>(path: string, action: (alias: string) => T): T {
  using stack = new DisposableStack()
  const alias = enter(path, stack)
  try {
    return action(alias)
  } catch (error) {
    throw explain(error, alias, path)
  }
}

/** Like `asOwner`, and keeps the identity until the result of `action` has settled. */
export async function asOwnerAsync<T>(
  path: string,
  action: (alias: string) => Promise<T>,
): Promise<T> {
  using stack = new DisposableStack()
  const alias = enter(path, stack)
  try {
    return await action(alias)
  } catch (error) {
    throw explain(error, alias, path)
  }
}

function enter(path: string, stack: DisposableStack): string {
  stack.use(assume(undefined))
  const found = findServerPath(path)
  if (found === undefined) return path
  // systemd keeps the data below /var/lib/private, which only root can pass.
  const flags = constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW
  const opened = `/proc/self/fd/${stack.adopt(openSync(found.base, flags), closeSync)}`
  const base = existsSync(opened) ? opened : found.base
  stack.use(assume(found.user))
  return [base, ...found.rest].join(sep)
}

/** Puts the real path into the message of `error`, and says why root was denied access. */
export function explain(error: unknown, alias: string, path: string): unknown {
  const uid = process.geteuid?.()
  if (command === undefined || uid === 0 || !(error instanceof Error)) return error
  error.message = error.message.replaceAll(alias, () => path)
  const reason = `; root acts as the server's user (${uid}) there, so check owners and links`
  const isDenied = ['EACCES', 'EPERM'].includes(systemErrorCode(error))
  if (isDenied && !error.message.endsWith(reason)) error.message += reason
  return error
}

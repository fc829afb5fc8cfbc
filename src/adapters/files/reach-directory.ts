import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { statSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { CairnError } from '../../kernel/errors.ts'
import { assume, explain, findServerPath, type SystemUser } from './server-user.ts'

/** Mounts $1 in /run until the input ends, so that even a killed command leaves no mount. */
const MOUNT_SCRIPT = `trap '' INT TERM HUP PIPE
point=$(mktemp -d /run/cairn-data.XXXXXX) || exit
if mount --bind "$1" "$point"; then printf %s "$point"; exec >&-; read -r _; umount -l "$point"; fi
rmdir "$point"`

/**
 * Like `asOwnerAsync`, for SQLite, which resolves every path from the root directory. If the owner
 * cannot get there, as with systemd's DynamicUser=, the directory is mounted elsewhere meanwhile.
 */
export async function inDirectoryAsOwner<T>(
  path: string,
  action: (alias: string) => Promise<T>,
): Promise<T> {
  const found = findServerPath(path)
  if (found === undefined) return action(path)
  const { user, base, rest } = found
  await using stack = new AsyncDisposableStack()
  const alias = join(canReach(user, base) ? base : await mount(base, stack), ...rest)
  stack.use(assume(user))
  try {
    return await action(alias)
  } catch (error) {
    throw explain(error, alias, path)
  }
}

function canReach(user: SystemUser, directory: string): boolean {
  using _ = assume(user)
  try {
    return statSync(directory).isDirectory()
  } catch {
    return false
  }
}

async function mount(directory: string, stack: AsyncDisposableStack): Promise<string> {
  const keeper = spawn('/bin/sh', ['-c', MOUNT_SCRIPT, 'sh', directory], { detached: true })
  const closed = once(keeper, 'close')
  const errors = text(keeper.stderr)
  stack.defer(async () => {
    keeper.stdin.destroy()
    await closed
  })
  const point = await text(keeper.stdout)
  if (point !== '') return point
  const problem = `the owner of ${directory} cannot reach it, and mounting it elsewhere failed`
  throw new CairnError('permission_denied', `${problem}: ${(await errors).trim()}`)
}

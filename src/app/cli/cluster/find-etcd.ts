import { existsSync } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'
import type { ClusterHost } from './cluster-host.ts'
import { hasUnits } from './units.ts'

/** The directories that cairn-etcd.service searches. sudo may omit the second from PATH. */
const UNIT_DIRECTORIES = ['/usr/bin', '/usr/local/bin']

/** Returns the path of the etcd that this member runs, or undefined if none is installed. */
export function findEtcd(host: Pick<ClusterHost, 'home'>): string | undefined {
  const own = (process.env['PATH'] ?? '').split(delimiter)
  const directories = hasUnits(host) ? [...UNIT_DIRECTORIES, ...own] : [...own, ...UNIT_DIRECTORIES]
  return directories
    .filter(isAbsolute)
    .map((dir) => join(dir, 'etcd'))
    .find((path) => existsSync(path))
}

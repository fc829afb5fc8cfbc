import { existsSync } from 'node:fs'
import { delimiter, isAbsolute, join } from 'node:path'

/** The directories that cairn-etcd.service searches. sudo may omit the second from PATH. */
const UNIT_DIRECTORIES = ['/usr/bin', '/usr/local/bin']

/** Returns the path of the etcd program, or undefined if it is not installed. */
export function findEtcd(): string | undefined {
  const directories = [...(process.env['PATH'] ?? '').split(delimiter), ...UNIT_DIRECTORIES]
  return directories
    .filter(isAbsolute)
    .map((dir) => join(dir, 'etcd'))
    .find((path) => existsSync(path))
}

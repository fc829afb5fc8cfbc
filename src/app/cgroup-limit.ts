import { join } from 'node:path'
import { readTextOrEmpty } from './read-text.ts'

/**
 * Returns the lowest memory limit of the process's cgroup and its parents in bytes, or Infinity if
 * there is none. `process.constrainedMemory` ignores the parents, such as a systemd slice. `root`
 * is the directory that contains `proc` and `sys`.
 */
export function readCgroupLimit(root = '/'): number {
  const lines = readTextOrEmpty(join(root, 'proc/self/cgroup'))
  const v1 = /^\d+:(?:\w+,)*memory(?:,\w+)*:(.*)$/m.exec(lines)?.[1]
  const [mount, files, path = ''] =
    v1 === undefined
      ? ['sys/fs/cgroup', ['memory.max', 'memory.high'], /^0::(.*)$/m.exec(lines)?.[1]]
      : ['sys/fs/cgroup/memory', ['memory.limit_in_bytes'], v1]
  const names = path.split('/').filter((name) => name !== '')
  let limit = Infinity
  // In a container, the mount itself is the cgroup, and the path may not exist below it.
  for (let depth = 0; depth <= names.length; depth++) {
    for (const file of files) {
      // The text `max` and a missing file both mean that there is no limit.
      const bytes = Number(readTextOrEmpty(join(root, mount, ...names.slice(0, depth), file)))
      if (bytes > 0) limit = Math.min(limit, bytes)
    }
  }
  return limit
}

import { readFileSync } from 'node:fs'

/** Returns whether `npm test` runs only a sample of a file's cases, and the long suite all. */
export function isSampled(path: string): boolean {
  return / from '.*\/long\.ts'$/m.test(readFileSync(path, 'utf8'))
}

/** Returns whether a test file starts a cluster of real servers. */
export function startsCluster(path: string): boolean {
  return (
    path.includes('/test/e2e/cluster/') ||
    / from '.*\/(test-cluster|failover\/lab)\.ts'$/m.test(readFileSync(path, 'utf8'))
  )
}

import { isVersionBefore } from '../../../kernel/version.ts'
import type { DeployJob } from './rollout.ts'

/** Returns a warning for each host whose update would install an older version, or ''. */
export function describeDowngrades(jobs: readonly DeployJob[]): string {
  const downgrades = jobs.filter(
    ({ action, version, facts: { installed = '' } }) =>
      action === 'update' && isVersionBefore(version, installed.replace(/[^\d.].*/, '')),
  )
  return downgrades
    .map(
      ({ host, version, facts }) =>
        `Warning: this is a downgrade of ${host} from ${facts.installed} to ${version}.\n`,
    )
    .join('')
}

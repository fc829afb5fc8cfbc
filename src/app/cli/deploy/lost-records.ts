import { isVersionBefore } from '../../../kernel/version.ts'
import type { DeployJob } from './rollout.ts'

/** Returns true for a version that keeps stored DNS records but does not serve them. */
const lacksRecords = (version: string): boolean => isVersionBefore(version, '0.9.0')

/** Returns a warning if a rollback would stop stored DNS records from being served, or ''. */
export async function describeLostRecords(jobs: readonly DeployJob[]): Promise<string> {
  const job = jobs.find(({ action, facts: { installed = '', before = '' } }) => {
    return action === 'back' && lacksRecords(before) && !lacksRecords(installed)
  })
  if (job === undefined) return ''
  const hasRecords = await job.machine.hasRecords()
  if (hasRecords === false) return ''
  const which = hasRecords ? 'the stored DNS records' : 'stored DNS records, if there are any'
  return (
    `Warning: the previous version does not serve ${which}. It keeps them for the next upgrade. ` +
    'To move them to zone files first, see cairn help record export.\n'
  )
}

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
    `Warning: the previous version does not serve ${which}. It keeps them for an upgrade. ` +
    'To move them to zone files first, see cairn help record export.\n'
  )
}

/** Returns a warning if a rollback would stop keys for dynamic updates from working, or ''. */
export async function describeLostKeys(jobs: readonly DeployJob[]): Promise<string> {
  const job = jobs.find(
    ({ action, facts: { installed = '', before = '' } }) =>
      action === 'back' &&
      isVersionBefore(before, '0.10.0') &&
      !isVersionBefore(installed, '0.10.0'),
  )
  if (job === undefined) return ''
  const keys = await job.machine.listZoneKeys()
  const names = keys?.flatMap(({ name, minVersion }) => (minVersion ? String(name) : []))
  if (names?.length === 0) return ''
  const which = names
    ? `the zone keys ${names.join(', ')}`
    : 'zone keys of other algorithms or lengths than its own, if there are any'
  return `Warning: the previous version does not use ${which}. It keeps them for an upgrade.\n`
}

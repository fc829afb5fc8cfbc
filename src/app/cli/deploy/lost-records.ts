import { isVersionBefore } from '../../../kernel/version.ts'
import type { DeployJob } from './rollout.ts'
import { listNames } from '../../../core/problems/list-names.ts'

/** Returns a job that goes back from this version or a later one to an earlier one. */
function findRollbackPast(version: string, jobs: readonly DeployJob[]): DeployJob | undefined {
  return jobs.find(
    ({ action, facts: { installed = '', before = '' } }) =>
      action === 'back' && isVersionBefore(before, version) && !isVersionBefore(installed, version),
  )
}

/** Returns a warning if a rollback would stop stored DNS records from being served, or ''. */
export async function describeLostRecords(jobs: readonly DeployJob[]): Promise<string> {
  const job = findRollbackPast('0.9.0', jobs)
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
  const job = findRollbackPast('0.10.0', jobs)
  if (job === undefined) return ''
  const keys = await job.machine.listZoneKeys()
  const names = keys?.flatMap(({ name, minVersion }) => (minVersion ? String(name) : []))
  if (names?.length === 0) return ''
  const which = names
    ? `the zone keys ${names.join(', ')}`
    : 'zone keys of other algorithms or lengths than its own, if there are any'
  return `Warning: the previous version does not use ${which}. It keeps them for an upgrade.\n`
}

/** Returns a warning if a rollback would stop names from following their services, or ''. */
export async function describeLostAliases(jobs: readonly DeployJob[]): Promise<string> {
  const job = findRollbackPast('0.10.0', jobs)
  const names = job === undefined ? [] : await job.machine.listAliases()
  if (names?.length === 0) return ''
  const which = names ? `of ${listNames(names)}` : 'that may exist'
  return (
    `Warning: the previous version does not follow the ALIAS records ${which}, and serves only ` +
    "those names' static addresses. It keeps the records for an upgrade.\n"
  )
}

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

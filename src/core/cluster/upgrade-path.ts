import { isVersionBefore } from '../../kernel/version.ts'

/** The oldest release that may share a cluster with this one. */
export const PREVIOUS_RELEASE = '0.12.0'

export interface RunningMember {
  readonly name: string
  readonly version: string
}

/** Returns why this release must not start beside the running members, or undefined if it may. */
export function findUpgradeObstacle(members: readonly RunningMember[]): string | undefined {
  const tooOld = members.filter(({ version }) => isVersionBefore(version, PREVIOUS_RELEASE))
  if (tooOld.length === 0) return undefined
  const facts = tooOld.map(({ name, version }) => `member ${name} runs ${version}`).join(' and ')
  return (
    `${facts}, but this release shares a cluster only with ${PREVIOUS_RELEASE} or later: ` +
    `upgrade every member to ${PREVIOUS_RELEASE} first, ` +
    'or stop all members and upgrade them together'
  )
}

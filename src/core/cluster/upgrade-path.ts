/** The oldest release that may share a cluster with this one, as major and minor version. */
const PREVIOUS_RELEASE = [0, 9] as const

export interface RunningMember {
  readonly name: string
  readonly version: string
}

/** Returns why this release must not start beside the running members, or undefined if it may. */
export function findUpgradeObstacle(members: readonly RunningMember[]): string | undefined {
  const tooOld = members.filter(({ version }) => isTooOld(version))
  if (tooOld.length === 0) return undefined
  const facts = tooOld.map(({ name, version }) => `member ${name} runs ${version}`).join(' and ')
  const previous = `${PREVIOUS_RELEASE.join('.')}.0`
  return (
    `${facts}, but this release shares a cluster only with ${previous} or later: ` +
    `upgrade every member to ${previous} first, or stop all members and upgrade them together`
  )
}

function isTooOld(version: string): boolean {
  const [, major = NaN, minor = NaN] = /^(\d+)\.(\d+)\./.exec(version)?.map(Number) ?? []
  return (major - PREVIOUS_RELEASE[0] || minor - PREVIOUS_RELEASE[1]) < 0
}

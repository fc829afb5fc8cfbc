import { RESOLVED_STUBS } from '../../../adapters/dns/local-addresses.ts'
import type { RemoteHostInfo, BoundSocket } from './host-facts.ts'

/**
 * Free disk space that a target host needs for the uploaded archive and its unpacked contents,
 * while the old installation is still present.
 */
const NEEDED_MB = 500
/**
 * Free space needed in the data directory, either for a new server's data or for the copy of the
 * data that is made before an update.
 */
const DATA_MB = 50
/**
 * The largest tolerated clock skew in seconds. Certificates are valid only from their time of
 * issue.
 */
const CLOCK_SKEW_MAX_S = 300
/** The oldest glibc 2.x minor version on which the pinned Node starts. */
const GLIBC_MINOR_MIN = 28
const SUPPORTED_ARCHS = new Set(['x86_64', 'aarch64'])

export interface DeployGoal {
  /** The version and build being deployed. */
  readonly version: string
  readonly isBack: boolean
  /** True if the hosts are to form a cluster, which needs etcd. */
  readonly isCluster: boolean
  /** The deploying host's clock in seconds since the Unix epoch. */
  readonly now: number
  /** The CPU architectures for which a Node binary is available. */
  readonly machines: readonly string[]
  /** The sockets that a newly installed server will bind. */
  readonly sockets: readonly BoundSocket[]
}

export type DeployAction = 'install' | 'update' | 'back' | 'nothing'

/** `fleet` has all hosts of the deployment. */
export function actionFor(
  info: RemoteHostInfo,
  { version, isBack }: Pick<DeployGoal, 'version' | 'isBack'>,
  fleet: readonly RemoteHostInfo[] = [info],
): DeployAction {
  if (isBack) return fleet.some((other) => isRollbackTarget(info, other)) ? 'nothing' : 'back'
  if (info.installed === undefined) return 'install'
  return info.installed === version && info.isActive ? 'nothing' : 'update'
}

/** Returns true if `info` runs the version to which `other` returns, or has returned. */
function isRollbackTarget({ installed }: RemoteHostInfo, other: RemoteHostInfo): boolean {
  if (installed === undefined) return false
  if (other.isRolledBack) return installed === other.installed
  return installed === other.before && installed !== other.installed
}

function rollbackProblems(
  info: RemoteHostInfo,
  fleet: readonly RemoteHostInfo[],
): readonly string[] {
  const others = fleet.filter((other) => isRollbackTarget(info, other))
  // One host was upgraded, and the other was downgraded by a deployment, which leaves no mark.
  if (others.some((other) => other.installed !== info.installed && isRollbackTarget(other, info)))
    return ['the hosts would exchange their versions; name only the hosts to roll back']
  if (others.length > 0) return []
  return info.before === undefined ? ['the host has no previous version to roll back to'] : []
}

/**
 * Runs the preflight checks for one host and returns every problem that would make the deployment
 * fail.
 */
export function preflightProblems(
  info: RemoteHostInfo,
  goal: DeployGoal,
  fleet: readonly RemoteHostInfo[] = [info],
): readonly string[] {
  const { system, machine, glibc, clock, freeMb, dataMb } = info
  const problems: string[] = []
  const minutesBehind = Math.round((goal.now - clock) / 60)
  if (!info.hasSystemd) problems.push('the host does not run systemd')
  problems.push(...packageProblems(info))
  if (goal.isBack) return [...problems, ...rollbackProblems(info, fleet)]
  if (!SUPPORTED_ARCHS.has(machine)) problems.push(`unsupported CPU architecture ${machine}`)
  else if (!goal.machines.includes(machine)) {
    problems.push(
      `the CPU architecture is ${machine}: pass a Node.js binary for it with --node FILE`,
    )
  }
  if (glibc < GLIBC_MINOR_MIN)
    problems.push(`${system} is too old: Node needs glibc 2.${GLIBC_MINOR_MIN}`)
  if (!info.hasTar) problems.push('tar is not installed; to install it: dnf install tar')
  if (goal.isCluster && !info.hasEtcd && !info.hasApt) {
    problems.push('etcd is not installed; copy it from its release archive to /usr/local/bin')
  }
  if (freeMb < NEEDED_MB)
    problems.push(`${freeMb} MB free in /usr, but ${NEEDED_MB} MB are required`)
  if (dataMb < DATA_MB && dataMb !== freeMb)
    problems.push(`${dataMb} MB free in /var/lib, but ${DATA_MB} MB are required`)
  if (Math.abs(goal.now - clock) > CLOCK_SKEW_MAX_S) {
    const direction = minutesBehind > 0 ? 'behind' : 'ahead of'
    problems.push(
      `the host's clock is ${Math.abs(minutesBehind)} minutes ${direction} the local clock`,
    )
  }
  if (info.installed === undefined) problems.push(...portConflicts(info.sockets, goal.sockets))
  return problems
}

function packageProblems({
  debianPackage,
  rpmPackage,
  isMember,
}: RemoteHostInfo): readonly string[] {
  const name = debianPackage ?? rpmPackage
  if (name === undefined) return []
  const [kind, tool] = debianPackage === undefined ? ['an RPM', 'dnf'] : ['a Debian package', 'apt']
  // This advice is printed for every host, and removing the package stops DNS and etcd.
  if (isMember) {
    return [
      `Cairn is installed as ${kind}: update it with ${tool}, one member at a time, ` +
        'and change the cluster with `cairn cluster` on the members',
    ]
  }
  return [
    `Cairn is installed as ${kind}: update it with ${tool}, ` +
      `or first run \`${tool} remove ${name}\`, which stops Cairn but keeps settings and data`,
  ]
}

function portConflicts(
  bound: readonly BoundSocket[],
  needed: readonly BoundSocket[],
): readonly string[] {
  const conflicts = needed.filter((socket) => bound.some((other) => overlaps(socket, other)))
  return [...new Set(conflicts.map(({ port }) => port))].map(
    (port) => `port ${port} is already in use; choose another port with --settings FILE`,
  )
}

function overlaps(socket: BoundSocket, other: BoundSocket): boolean {
  if (socket.kind !== other.kind || socket.port !== other.port) return false
  // A wildcard listen address leaves these addresses to systemd-resolved.
  if (RESOLVED_STUBS.has(other.address)) return socket.address === other.address
  const isAny = [socket.address, other.address].some((address) =>
    ['0.0.0.0', '::'].includes(address),
  )
  return isAny || socket.address === other.address
}

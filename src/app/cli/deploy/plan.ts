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
/** The versions that ignore conf.d, and would start without their addresses or their cluster. */
const BEFORE_DROP_INS = /^0\.[0-2]\./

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

export function actionFor(
  info: RemoteHostInfo,
  { version, isBack }: Pick<DeployGoal, 'version' | 'isBack'>,
): DeployAction {
  if (isBack) return 'back'
  if (info.installed === undefined) return 'install'
  return info.installed === version && info.isActive ? 'nothing' : 'update'
}

/**
 * Runs the preflight checks for one host and returns every problem that would make the deployment
 * fail.
 */
export function preflightProblems(info: RemoteHostInfo, goal: DeployGoal): readonly string[] {
  const { system, machine, glibc, clock, freeMb, dataMb } = info
  const problems: string[] = []
  const minutesBehind = Math.round((goal.now - clock) / 60)
  if (!info.hasSystemd) problems.push('the host does not run systemd')
  problems.push(...packageProblems(info))
  if (goal.isBack) {
    if (info.before === undefined) problems.push('the host has no previous version to roll back to')
    else if (info.hasDropIns && BEFORE_DROP_INS.test(info.before)) {
      problems.push(
        'the previous version does not read /etc/cairn/conf.d; ' +
          'move those settings into cairn.toml and delete the drop-in files',
      )
    }
    return problems
  }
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

function packageProblems({ debianPackage, rpmPackage }: RemoteHostInfo): readonly string[] {
  const name = debianPackage ?? rpmPackage
  if (name === undefined) return []
  const [kind, tool] = debianPackage === undefined ? ['an RPM', 'dnf'] : ['a Debian package', 'apt']
  return [
    `Cairn is installed as ${kind}: update it with ${tool}, ` +
      `or first run \`${tool} remove ${name}\`, which keeps settings and data`,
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

import { execFile, spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { HAS_MARIADB } from '../databases/mariadb.ts'
import { HAS_POSTGRES } from '../databases/postgres.ts'
import { HAS_REDIS } from '../databases/redis.ts'
import { HAS_SENTINEL } from '../databases/sentinel.ts'
import { UNSHARE } from '../network.ts'
import type { DatabaseName } from './pairs.ts'
import type { WriteCounts } from './writer.ts'

const PROGRAM = fileURLToPath(new URL('scenarios.ts', import.meta.url))
const NAMESPACES = UNSHARE.slice(1)
/** Creates the interface `void`, which discards the packets that are routed to it. */
const NETWORK = `ip link set lo up
ip link add void type veth peer name void-peer
ip link set void up arp off
ip link set void-peer up
echo 1 >/proc/sys/net/ipv4/conf/void/route_localnet`
const FILES = `mount -t tmpfs lab "$TMPDIR"
mount -t tmpfs lab /dev/shm
touch "$TMPDIR/resolv.conf"
echo 'hosts: files dns' >"$TMPDIR/nsswitch.conf"
mount --bind "$TMPDIR/resolv.conf" /etc/resolv.conf
mount --bind "$TMPDIR/nsswitch.conf" /etc/nsswitch.conf`

export type StepName =
  /** Writes for 5 s to a second service that has no role route. */
  | 'control'
  /** Kills the primary, whose port then refuses connections, and promotes the replica. */
  | 'crash'
  /** The same, but connections to the old primary time out. */
  | 'hostLoss'
  /** Kills the primary and the service's owner with its etcd, and promotes the replica. */
  | 'crashWithOwner'
  /** Starts the old primary as a replica, and any killed member. */
  | 'rejoin'
  /** Drains the primary, exchanges the roles and ends the drain. */
  | 'switchover'
  | 'switchoverWithoutDrain'
  /** Starts the old primary as a primary. This and all later steps wait for the alert. */
  | 'returnAsPrimary'
  | 'restartCairn'
  | 'killOwner'
  /** Drops all packets to the new primary. */
  | 'isolatePrimary'
  | 'reconnectPrimary'

export interface LabPlan {
  readonly database: DatabaseName
  readonly isCluster: boolean
  readonly steps: readonly StepName[]
}

export interface StepResult extends WriteCounts {
  readonly step: StepName
  /** Lookups that returned the server that is not the rightful primary at the end of the step. */
  readonly otherAnswers: number
  /** Time from the start of the promotion to the first lookup that returned the new primary. */
  readonly delayMs?: number
}

export const DATABASES: readonly DatabaseName[] = ['postgres', 'mariadb', 'redis']

/** Returns whether the database is installed and this process may create the namespaces. */
export function canRunLab(database: DatabaseName): boolean {
  const installed = {
    postgres: HAS_POSTGRES,
    mariadb: HAS_MARIADB,
    redis: HAS_REDIS && HAS_SENTINEL,
  }
  const args = [...NAMESPACES, 'sh', '-ec', NETWORK]
  return installed[database] && process.getuid?.() === 0 && spawnSync('unshare', args).status === 0
}

/**
 * Runs Cairn, a primary, its replica and a client in new network, mount and PID namespaces. The
 * client writes to `db.nacos` during all steps. A step throws if its final state is not reached.
 */
export async function runLab(plan: LabPlan): Promise<readonly StepResult[]> {
  const directory = mkdtempSync(join(tmpdir(), 'cairn-lab-'))
  const program = [process.execPath, PROGRAM, JSON.stringify(plan), join(directory, 'resolv.conf')]
  const args = [...NAMESPACES, 'sh', '-ec', `${NETWORK}\n${FILES}\nexec "$@"`, 'sh', ...program]
  try {
    const env = { ...process.env, TMPDIR: directory }
    const { stdout } = await promisify(execFile)('unshare', args, { env })
    return JSON.parse(stdout) as readonly StepResult[]
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
}

import { readFileSync } from 'node:fs'
import { SystemClock } from '../../adapters/clock/system-clock.ts'
import { StoredSockets } from '../../adapters/dns/stored-sockets.ts'
import { openLibc } from '../../adapters/libc/libc.ts'
import { passedDescriptors } from '../../adapters/systemd/descriptor-store.ts'
import { openNotifySocket, type Notify } from '../../adapters/systemd/notify-socket.ts'
import { ServiceStatus } from '../../adapters/systemd/service-status.ts'
import type { Log } from '../../adapters/telemetry/log.ts'
import { errorMessage } from '../../kernel/errors.ts'
import { currentCluster } from '../cluster/member-list.ts'
import type { Settings } from '../settings/settings.ts'

/**
 * Time after which a cluster member that is still starting closes its stored DNS sockets. Resolvers
 * then switch to another member immediately, instead of after a timeout. It is glibc's timeout, and
 * longer than the wait of a member that has a replica but cannot reach etcd.
 */
const MEMBER_START_MS = 5_000

/** The connection to the systemd that runs this server. */
export interface Systemd {
  /** The value of `NOTIFY_SOCKET`. */
  readonly notifySocket: string
  readonly status: ServiceStatus
  readonly sockets: StoredSockets
}

export interface SystemdOptions {
  readonly settings: Settings
  readonly log: Pick<Log, 'event'>
  readonly isStorageOpen: () => boolean
  readonly isResponsive: () => boolean
}

/** Connects to systemd. Returns undefined if the server does not run in a `Type=notify` unit. */
export function connectSystemd(options: SystemdOptions): Systemd | undefined {
  const { settings, log, isStorageOpen, isResponsive } = options
  const { NOTIFY_SOCKET: notifySocket = '', WATCHDOG_USEC: watchdogUsec } = process.env
  const notify = notifySocket === '' ? undefined : openLoggedNotify(notifySocket, log)
  if (notify === undefined) return undefined
  const status = new ServiceStatus({ notify, clock: new SystemClock(), watchdogUsec, isResponsive })
  const sockets = new StoredSockets(passedDescriptors(process.env, process.pid), notify)
  checkReceiveBuffer(settings.dns.receiveBufferBytes, log)
  const onSlowStart = (): void => {
    if (canResolversSwitch(settings, sockets)) sockets.retain(() => false)
    // A new member waits for a quorum, and `systemctl start` must return before the operator can
    // start the other members.
    if (!isStorageOpen()) status.ready('Waiting for etcd')
  }
  if (settings.cluster.etcd.length > 0) setTimeout(onSlowStart, MEMBER_START_MS).unref()
  return { notifySocket, status, sockets }
}

/**
 * Returns false if resolvers may know no other member: in a cluster of one, and during the restart
 * that sets up the floating address.
 */
export function canResolversSwitch(settings: Settings, sockets: StoredSockets): boolean {
  const { members, floatingAddress } = currentCluster(settings)
  return members.length !== 1 && (floatingAddress === '' || sockets.hasAddress(floatingAddress))
}

/** Opens the notification socket. Logs the first failure to open it or to send a message. */
function openLoggedNotify(path: string, log: Pick<Log, 'event'>): Notify | undefined {
  let hasFailed = false
  const report = (message: string): void => {
    if (!hasFailed) log.event('warn', 'systemd_notify_failed', { message })
    hasFailed = true
  }
  try {
    const notify = openNotifySocket(openLibc(), path)
    return (state, fd) => {
      const code = notify(state, fd)
      if (code !== undefined) report(`${path}: ${code}`)
      return code
    }
  } catch (error) {
    report(errorMessage(error))
    return undefined
  }
}

/** Logs a warning if the kernel limits the buffer in which queries wait during a restart. */
function checkReceiveBuffer(configured: number, log: Pick<Log, 'event'>): void {
  let limit: number
  try {
    limit = Number(readFileSync('/proc/sys/net/core/rmem_max', 'utf8'))
  } catch {
    // Older kernels do not show the limit in containers.
    return
  }
  if (limit < configured) log.event('warn', 'dns_receive_buffer_limited', { configured, limit })
}

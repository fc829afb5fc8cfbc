import { SYS, type Libc } from '../../libc/libc.ts'
import { SystemError } from './socket.ts'

/** The lowest real-time scheduling priority (sched(7)). */
const PRIORITY = 1

/**
 * Gives this thread real-time round-robin priority over all normal threads on its core. The kernel
 * still reserves some CPU time for normal threads (kernel.sched_rt_runtime_us). Throws a
 * `SystemError` if the process has neither CAP_SYS_NICE nor a sufficient RLIMIT_RTPRIO.
 */
export function setRealtimePriority(libc: Libc): void {
  const parameter = libc.allocate(8)
  parameter.view.setInt32(0, PRIORITY, true)
  const policy = SYS.SCHED_RR | SYS.SCHED_RESET_ON_FORK
  if (libc.functions.sched_setscheduler(0, policy, parameter.address) !== 0) {
    throw new SystemError('sched_setscheduler', libc.errno())
  }
}

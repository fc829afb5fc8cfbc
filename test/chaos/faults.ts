// Carries out a schedule.
import { setTimeout as sleep } from 'node:timers/promises'
import { SimRandom } from '../sim/random.ts'
import { eventually } from '../support/eventually.ts'
import type { CheckedHosts } from './checked-hosts.ts'
import type { Run } from './history.ts'
import type { Host } from './host.ts'
import { describeFault, log } from './report.ts'
import { rescueCluster } from './rescue.ts'
import type { Fault, FaultKind } from './schedule.ts'

/** How often ended programs are started again, as systemd would. */
const RESTART_MS = 1_000
const TIME_SLICE_MS = 15

/** Begins and ends the faults at their times, and records them. */
export class FaultInjector {
  readonly #run: Run
  readonly #hosts: readonly Host[]
  readonly #checked: CheckedHosts
  /** The last fault of each kind. */
  readonly #last = new Map<FaultKind, Promise<void>>()

  constructor(run: Run, hosts: readonly Host[], checked: CheckedHosts) {
    this.#run = run
    this.#hosts = hosts
    this.#checked = checked
    for (const host of hosts) {
      host.member.onExit = (program) => {
        if (program === 'server') run.history.crashes.push({ member: host.name, time: run.now() })
      }
      setInterval(() => host.supervise(), RESTART_MS)
    }
  }

  /** Resolves when the last fault has ended. */
  async injectAll(): Promise<void> {
    const begun: Promise<void>[] = []
    await Promise.all(
      this.#run.history.schedule.faults.map(async (fault) => {
        await sleep(Math.max(0, fault.start - this.#run.now()))
        // These take as long as they need, and two at once would destroy all copies of the data.
        const kind = fault.kind === 'database-slow' ? 'failover' : fault.kind
        const isExclusive = kind === 'replace' || kind === 'failover'
        const previous = isExclusive ? this.#last.get(kind) : undefined
        // A rescue overlaps only the starvation that lasts from the start of a run.
        const awaited =
          kind === 'rescue'
            ? begun
            : [previous, this.#last.get('rescue')].filter((each) => each !== undefined)
        const ended = Promise.all(awaited).then(() => this.#inject(fault))
        if (fault.start > 0) begun.push(ended)
        this.#last.set(kind, ended)
        await ended
      }),
    )
  }

  async #inject(fault: Fault): Promise<void> {
    const start = this.#run.now()
    const victims = this.#hosts.filter(({ name }) => fault.members.includes(name))
    const duration = sleep(fault.end - fault.start)
    log(start, describeFault(fault))
    this.#setActive(fault, true)
    if (fault.kind === 'starve') {
      for (const host of victims) void this.#starve(host, fault, fault.cpuPercent)
    }
    if (fault.kind === 'stalls') for (const host of victims) void this.#stall(host, fault)
    try {
      const isActive = (): boolean => this.#run.now() < start + fault.end - fault.start
      if (fault.kind === 'database-slow') await this.#checked.slowDatabaseDown(isActive)
      if (fault.kind === 'rescue') await rescueCluster(this.#run, victims, fault)
      await (fault.kind === 'failover' ? this.#checked.failOver(duration) : duration)
      if (fault.kind === 'replace') for (const host of victims) await this.#replace(host, fault)
    } catch (error) {
      const message = `${fault.kind} failed: ${String(error)}`
      this.#run.history.failures.push({ time: this.#run.now(), message })
    }
    this.#run.history.faults.push({ ...fault, start, end: this.#run.now() })
    this.#setActive(fault, false)
  }

  #setActive(fault: Fault, isActive: boolean): void {
    if (isActive) this.#run.activeFaults.add(fault)
    else this.#run.activeFaults.delete(fault)
    const active = [...this.#run.activeFaults]
    for (const host of this.#hosts) host.apply(active)
  }

  /**
   * Lets the host's programs run in short time slices, with a rare wait of seconds, as on an
   * overloaded host. Signals take no CPU time from other programs, and leave no cgroup behind.
   */
  async #starve(host: Host, fault: Fault, cpuPercent: number): Promise<void> {
    const random = new SimRandom(this.#run.history.schedule.seed).fork(host.name + fault.start)
    const meanWaitMs = Math.round(TIME_SLICE_MS * (100 / cpuPercent - 1))
    while (this.#run.activeFaults.has(fault)) {
      host.isDescheduled = true
      host.suspendOrResume()
      const isLong = random.coin(meanWaitMs / 10_000)
      await sleep(isLong ? random.between(1_000, 4_000) : random.between(0, 2 * meanWaitMs))
      host.isDescheduled = false
      host.suspendOrResume()
      await sleep(TIME_SLICE_MS)
    }
  }

  async #stall(host: Host, fault: Fault & { readonly kind: 'stalls' }): Promise<void> {
    while (this.#run.activeFaults.has(fault)) {
      for (const isStalled of [true, false]) {
        host.isStalled = isStalled
        host.suspendOrResume()
        await sleep(isStalled ? fault.stallMs : fault.calmMs)
      }
    }
  }

  /** Follows "Replace a member" in the manual, and repeats the commands that other faults fail. */
  async #replace({ member }: Host, fault: Fault): Promise<void> {
    const sponsor = this.#hosts.find((host) => host.member !== member)?.member ?? member
    await eventually(async () => {
      member.erase()
      // The removal fails if an earlier attempt has succeeded.
      await sponsor.run('cluster', 'remove', member.name).catch(() => undefined)
      await member.join(sponsor)
    })
    this.#setActive(fault, false)
    await member.waitUntilReady()
  }
}

// Carries out a schedule. Each host's state is derived from all active faults, so they can overlap.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { globSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { SimRandom } from '../sim/random.ts'
import { eventually } from '../support/eventually.ts'
import { Member, type Program } from '../support/members.ts'
import { sh, type Network } from '../support/network.ts'
import type { CheckedHosts } from './checked-hosts.ts'
import type { Run } from './history.ts'
import { describeFault, log } from './report.ts'
import type { Fault, FaultKind } from './schedule.ts'
import { DATABASE_HOSTS, MEMBERS, STANDBY, WEB_HOSTS, type MemberName } from './site.ts'

export const LIBFAKETIME: string | undefined = globSync('/usr/lib/*/faketime/libfaketimeMT.so.1')[0]
/** How often ended programs are started again, as systemd would. */
const RESTART_MS = 1_000
const TIME_SLICE_MS = 15

/** A member's host, with a network interface, a disk and a clock that can fail. */
export class Host {
  readonly name: MemberName
  readonly member: Member
  /** True while a starved host waits for its next time slice. */
  isDescheduled = false
  #faults: readonly Fault[] = []
  readonly #network: Network
  readonly #clockFile: string
  /** The strace processes that delay syncs, by the ID of the traced process. */
  readonly #tracers = new Map<number, ChildProcess>()

  constructor(name: MemberName, network: Network, directory: string, hasFakeClock: boolean) {
    this.name = name
    this.#network = network
    this.#clockFile = join(directory, 'clock')
    sh(
      `mkdir -p '${directory}/data'; mount -t tmpfs -o size=400m,mode=700 disk '${directory}/data'`,
    )
    const fakeClock = {
      LD_PRELOAD: LIBFAKETIME ?? '',
      FAKETIME_TIMESTAMP_FILE: this.#clockFile,
      FAKETIME_CACHE_DURATION: '1',
      FAKETIME_DONT_FAKE_MONOTONIC: '1',
      FAKETIME_FORCE_MONOTONIC_FIX: '0',
    }
    const address = MEMBERS[name]
    const wrapper = network.addHost(name, address)
    const flags = ['--dns.rrl-exempt=10.0.0.0/24']
    const env = hasFakeClock ? fakeClock : {}
    this.member = new Member({ name, address, directory, wrapper, flags, env })
    this.#setClock()
  }

  /** Puts the host into the state that the active faults of the whole site require. */
  apply(active: readonly Fault[]): void {
    this.#faults = active.filter(({ members }) => members.includes(this.name))
    this.#setFirewall(active)
    this.#setClock()
    this.supervise()
  }

  /** Kills, starts and slows down the programs, and takes any disk space that they have freed. */
  supervise(): void {
    const filler = join(this.member.dataDirectory, 'filler')
    if (this.#find('full-disk') === undefined) rmSync(filler, { force: true })
    else spawnSync('dd', ['if=/dev/zero', `of=${filler}`, 'bs=1M', 'oflag=append', 'conv=notrunc'])
    for (const program of this.member.programs) {
      const isOff = this.#hits(program, 'kill') || this.#find('restart-all', 'replace')
      if (isOff) void this.member.stop([program])
      else this.member.start([program])
      this.#setSyncDelay(this.member.pidOf(program))
    }
    this.suspendOrResume()
  }

  suspendOrResume(): void {
    for (const program of this.member.programs) {
      const isStopped = this.isDescheduled || this.#hits(program, 'pause') || this.#find('freeze')
      this.member.signal(program, isStopped ? 'SIGSTOP' : 'SIGCONT')
    }
  }

  /** Kills the programs and removes the disk. A second call does nothing. */
  destroy(): void {
    const { programs, dataDirectory } = this.member
    if (programs.length === 0) return
    this.member.programs = []
    void this.member.stop(programs)
    sh(`umount --lazy '${dataDirectory}'`)
  }

  #find<K extends FaultKind>(...kinds: readonly K[]): (Fault & { kind: K }) | undefined {
    return this.#faults.find((fault): fault is Fault & { kind: K } =>
      kinds.includes(fault.kind as K),
    )
  }

  #hits(program: Program, kind: 'kill' | 'pause'): boolean {
    return this.#find(kind)?.programs.includes(program) ?? false
  }

  #setFirewall(active: readonly Fault[]): void {
    const from = active.flatMap((fault) => (fault.kind === 'hosts-off' ? fault.hosts : []))
    const to: string[] = []
    for (const fault of this.#faults) {
      const direction = 'direction' in fault ? fault.direction : 'both'
      if (direction !== 'out') from.push(...unreachableIn(fault))
      if (direction !== 'in') to.push(...unreachableIn(fault))
    }
    this.#network.drop(this.name, from, to)
  }

  #setClock(): void {
    const seconds = this.#find('clock')?.stepSeconds ?? 0
    writeFileSync(`${this.#clockFile}.new`, `${seconds < 0 ? '' : '+'}${seconds}\n`)
    renameSync(`${this.#clockFile}.new`, this.#clockFile)
  }

  #setSyncDelay(pid: number | undefined): void {
    const syncMs = this.#find('slow-disk')?.syncMs
    if (syncMs === undefined) {
      for (const tracer of this.#tracers.values()) tracer.kill()
      this.#tracers.clear()
    } else if (pid !== undefined && !this.#tracers.has(pid)) {
      const delay = `--inject=fsync,fdatasync:delay_enter=${syncMs}ms`
      const args = ['-f', '--trace=fsync,fdatasync', delay, `--attach=${pid}`]
      this.#tracers.set(pid, spawn('strace', args, { stdio: 'ignore' }))
    }
  }
}

/** Returns the networks from which a fault separates its members. */
function unreachableIn(fault: Fault): readonly string[] {
  if (fault.kind === 'freeze') return ['0.0.0.0/0']
  if (fault.kind === 'split') return Object.values(MEMBERS)
  if (fault.kind === 'cut') return fault.peers.map((peer) => MEMBERS[peer])
  return fault.kind === 'hosts-cut' ? [...WEB_HOSTS, STANDBY, ...DATABASE_HOSTS] : []
}

/** Begins and ends the faults at their times, and records them. */
export class FaultInjector {
  readonly #run: Run
  readonly #hosts: readonly Host[]
  readonly #checked: CheckedHosts
  readonly #active = new Set<Fault>()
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
    await Promise.all(
      this.#run.history.schedule.faults.map(async (fault) => {
        await sleep(Math.max(0, fault.start - this.#run.now()))
        // These take as long as they need, and two at once would destroy all copies of the data.
        const isExclusive = fault.kind === 'replace' || fault.kind === 'failover'
        const previous = isExclusive ? this.#last.get(fault.kind) : undefined
        const ended = Promise.resolve(previous).then(() => this.#inject(fault))
        this.#last.set(fault.kind, ended)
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
    try {
      await (fault.kind === 'failover' ? this.#checked.failOver(duration) : duration)
      if (fault.kind === 'replace') for (const host of victims) await this.#replace(host, fault)
    } catch (error) {
      const message = `${fault.kind} failed: ${String(error)}`
      this.#run.history.failures.push({ time: this.#run.now(), message })
    }
    this.#setActive(fault, false)
    this.#run.history.faults.push({ ...fault, start, end: this.#run.now() })
  }

  #setActive(fault: Fault, isActive: boolean): void {
    if (isActive) this.#active.add(fault)
    else this.#active.delete(fault)
    const active = [...this.#active]
    for (const host of this.#hosts) host.apply(active)
    this.#checked.failing = active.flatMap((each) => (each.kind === 'hosts-fail' ? each.hosts : []))
  }

  /**
   * Lets the host's programs run in short time slices, with a rare wait of seconds, as on an
   * overloaded host. Signals take no CPU time from other programs, and leave no cgroup behind.
   */
  async #starve(host: Host, fault: Fault, cpuPercent: number): Promise<void> {
    const random = new SimRandom(this.#run.history.schedule.seed).fork(host.name + fault.start)
    const meanWaitMs = Math.round(TIME_SLICE_MS * (100 / cpuPercent - 1))
    while (this.#active.has(fault)) {
      host.isDescheduled = true
      host.suspendOrResume()
      const isLong = random.coin(meanWaitMs / 10_000)
      await sleep(isLong ? random.between(1_000, 4_000) : random.between(0, 2 * meanWaitMs))
      host.isDescheduled = false
      host.suspendOrResume()
      await sleep(TIME_SLICE_MS)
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

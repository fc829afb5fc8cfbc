// Each host's state is derived from all active faults, so they can overlap.
import { spawn, spawnSync, type ChildProcess } from 'node:child_process'
import { existsSync, globSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { KEY_NAME, KEY_SECRET } from '../e2e/dns/knot.ts'
import { Member, type Program } from '../support/members.ts'
import { sh, type Firewall, type Network } from '../support/network.ts'
import type { Run } from './history.ts'
import type { Fault, FaultKind } from './schedule.ts'
import * as site from './site.ts'
import { formatCall } from './system-calls.ts'

export const LIBFAKETIME: string | undefined = globSync('/usr/lib/*/faketime/libfaketimeMT.so.1')[0]
const ETCD_CLIENT_PORT = '2379'
/** Node raises its limit to the hard limit, which the servers inherit from this process. */
const readDescriptorLimit = (): string | undefined =>
  /open files +(\d+)/.exec(readFileSync('/proc/self/limits', 'utf8'))?.[1]

/** A member's host, with a network interface, a disk and a clock that can fail. */
export class Host {
  readonly name: site.MemberName
  readonly member: Member
  /** True while a starved host waits for its next time slice. */
  isDescheduled = false
  /** True during each pause of a server that keeps stalling. */
  isStalled = false
  #faults: readonly Fault[] = []
  #stopped: readonly Program[] = []
  readonly #network: Network
  readonly #clockFile: string
  readonly #run: Run
  readonly #logFile: string
  /** The strace process of each program, which delays or fails its calls. */
  readonly #tracers = new Map<Program, ChildProcess>()
  /** The values that `#change` has last applied. */
  readonly #applied = new Map<string, string>()

  /** `main` is the entry point of another release. */
  constructor(name: site.MemberName, run: Run, network: Network, directory: string, main?: string) {
    this.#run = run
    this.#logFile = join(directory, 'server.log')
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
    const address = site.addressOf(run.site, site.MEMBERS[name])
    const floatingAddress = site.addressOf(run.site, site.FLOATING_ADDRESS)
    const kinds = new Set(run.history.schedule.faults.map(({ kind }) => kind))
    this.member = new Member({
      name,
      address,
      directory,
      main,
      // Linux shares the cores by session, so a busy program then does not starve the other hosts.
      wrapper: ['setsid', ...network.addHost(name, address)],
      flags: ['--dns.rrl-exempt=10.0.0.0/24,fd00::/64', '--access.unlock-records'],
      env: kinds.has('clock') ? fakeClock : {},
      dnsSettings:
        (site.uses(run.site, 'forwarding') ? formatForwarding(run.site) : '') +
        (kinds.has('rescue') ? formatSecondary(run.site) : ''),
      isWitness: name === site.WITNESS,
      needsCredentials: site.uses(run.site, 'auth'),
      floatingAddress: site.uses(run.site, 'floating') ? floatingAddress : undefined,
    })
    this.#setNetwork([])
    this.#setClock()
  }

  /** Puts the host into the state that the active faults of the whole site require. */
  apply(active: readonly Fault[]): void {
    this.#faults = active.filter(({ members }) => members.includes(this.name))
    this.#setNetwork(active)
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
      if (isOff || this.#stopped.includes(program)) void this.member.stop([program])
      else this.member.start([program])
      this.#setTracer(program)
    }
    this.#setDescriptorLimit()
    this.suspendOrResume()
  }

  /** Kills `programs` until the next call, and lets the others run. */
  async keepStopped(programs: readonly Program[]): Promise<void> {
    this.#stopped = programs
    await this.member.stop(programs)
    this.supervise()
  }

  suspendOrResume(): void {
    for (const program of this.member.programs) {
      const isWaiting = this.isDescheduled || (this.isStalled && program === 'server')
      const isStopped = isWaiting || this.#hits(program, 'pause') || this.#find('freeze')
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

  /** Returns how long the server's main thread has waited for a core, or 0 if that is unknown. */
  readCpuWaitMs(): number {
    const file = `/proc/${this.member.pidOf('server')}/schedstat`
    return existsSync(file) ? Number(readFileSync(file, 'utf8').split(' ')[1]) / 1e6 : 0
  }

  /** Returns the log entries about threads that have died. */
  readThreadDeaths(): readonly { readonly time: string; readonly message: string }[] {
    const lines = existsSync(this.#logFile) ? readFileSync(this.#logFile, 'utf8').split('\n') : []
    return lines
      .filter((line) => /"event":"\w+_died"/.test(line))
      .map((line) => JSON.parse(line) as { time: string; message: string })
  }

  /** Calls `apply` if `value` has changed, because every command stalls the clients. */
  #change(subject: string, value: unknown, apply: () => void): void {
    if (this.#applied.get(subject) === JSON.stringify(value)) return
    this.#applied.set(subject, JSON.stringify(value))
    apply()
  }

  #find<K extends FaultKind>(...kinds: readonly K[]): (Fault & { kind: K }) | undefined {
    return this.#faults.find((fault): fault is Fault & { kind: K } =>
      kinds.includes(fault.kind as K),
    )
  }

  #hits(program: Program, kind: 'kill' | 'pause'): boolean {
    return this.#find(kind)?.programs.includes(program) ?? false
  }

  #setNetwork(active: readonly Fault[]): void {
    const addressOf = (host: string): string => site.addressOf(this.#run.site, host)
    const off = active.flatMap((each) =>
      each.kind === 'hosts-off' || each.kind === 'hosts-gone' ? each.hosts : [],
    )
    const firewall: Record<keyof Firewall, string[]> = {
      dropFrom: off.map(addressOf),
      dropTo: [],
      reject: [],
      reset: [],
      dropLarge: [],
      dropSome: [],
      dropPorts: this.#find('no-store') ? [ETCD_CLIENT_PORT] : [],
    }
    const routes: string[] = []
    for (const fault of this.#faults) {
      const addresses = unreachableIn(fault).map(addressOf)
      const direction = 'direction' in fault ? fault.direction : 'both'
      if ('route' in fault) routes.push(...addresses.map((each) => `${fault.route} ${each}`))
      else if (fault.kind === 'reject' || fault.kind === 'hosts-reject')
        firewall[fault.manner].push(...addresses)
      else if (fault.kind === 'mtu') firewall.dropLarge.push(...addresses)
      else if (fault.kind === 'loss') firewall.dropSome.push(...addresses)
      else {
        if (direction !== 'out') firewall.dropFrom.push(...addresses)
        if (direction !== 'in') firewall.dropTo.push(...addresses)
      }
    }
    const lacksPorts = this.#find('no-ports') !== undefined
    this.#change('firewall', firewall, () => this.#network.setFirewall(this.name, firewall))
    this.#change('routes', routes, () => this.#network.setRoutes(this.name, routes))
    this.#change('ports', lacksPorts, () => this.#network.reservePorts(this.name, lacksPorts))
  }

  #setClock(): void {
    const seconds = this.#find('clock')?.stepSeconds ?? 0
    writeFileSync(`${this.#clockFile}.new`, `${seconds < 0 ? '' : '+'}${seconds}\n`)
    renameSync(`${this.#clockFile}.new`, this.#clockFile)
  }

  #setDescriptorLimit(): void {
    const pid = this.member.pidOf('server')
    const limitedPid = this.#find('no-descriptors') && pid
    this.#change('descriptors', limitedPid, () => {
      // Node holds the lowest descriptors. `poll` would fail with a limit below its own count.
      const limit = limitedPid === undefined ? readDescriptorLimit() : 8
      if (pid !== undefined) spawnSync('prlimit', [`--pid=${pid}`, `--nofile=${limit}:`])
    })
  }

  #setTracer(program: Program): void {
    const pid = this.member.pidOf(program)
    const syncMs = this.#find('slow-disk')?.syncMs
    const failure = program === 'server' ? this.#find('call') : undefined
    const injections = [
      ...(syncMs === undefined ? [] : [`fsync,fdatasync:delay_enter=${syncMs}ms`]),
      ...(failure === undefined ? [] : [`${failure.call}:error=${failure.error}`]),
    ]
    const calls = injections.map((each) => each.split(':')[0]).join()
    const rules = [`--trace=${calls}`, ...injections.map((each) => `--inject=${each}`)]
    const args = ['-fqq', '--summary-only', `--attach=${pid}`, ...rules]
    const running = this.#tracers.get(program)
    // A process can have only one tracer, so a later call starts the next.
    if (running !== undefined && running.spawnargs.slice(1).join() !== args.join()) running.kill()
    if (running !== undefined || pid === undefined || injections.length === 0) return
    const tracer = spawn('strace', args, { stdio: ['ignore', 'ignore', 'pipe'] })
    this.#tracers.set(program, tracer)
    let summary = ''
    tracer.stderr.setEncoding('utf8').on('data', (chunk: string) => (summary += chunk))
    tracer.once('close', () => {
      this.#tracers.delete(program)
      if (failure !== undefined && summary.includes(` ${failure.call}\n`))
        this.#run.history.failedCalls.push(formatCall(failure))
    })
  }
}

/** Records each second in which a server waited for a core for more than half of the time. */
export async function recordOverloads(run: Run, hosts: readonly Host[]): Promise<void> {
  while (!run.isOver) {
    const start = run.now()
    const before = hosts.map((host) => host.readCpuWaitMs())
    await sleep(1_000)
    const waits = hosts.map((host, i) => host.readCpuWaitMs() - (before[i] ?? 0))
    const end = run.now()
    if (Math.max(...waits) > (end - start) / 2) run.history.overloads.push({ start, end })
  }
}

/** Returns the hosts from which a fault separates its members. */
function unreachableIn(fault: Fault): readonly string[] {
  if (fault.kind === 'freeze') return ['all']
  if (fault.kind === 'split') return Object.values(site.MEMBERS)
  if ('peers' in fault) return fault.peers.map((peer) => site.MEMBERS[peer])
  if ('servers' in fault) return fault.servers
  return fault.kind.startsWith('hosts-') ? site.CHECKED_HOSTS : []
}

/** Returns the lines of `[dns]` that let the secondary transfer zones. */
function formatSecondary(drawn: site.Site): string {
  const secondary = `${site.addressOf(drawn, site.SECONDARY)} ${KEY_NAME}`
  return `secondaries = ["${secondary}"]\ntsig_keys = { ${KEY_NAME} = "${KEY_SECRET}" }\n`
}

function formatForwarding(drawn: site.Site): string {
  const list = (domain: string): string =>
    JSON.stringify(site.UPSTREAMS[domain]?.map((server) => site.addressOf(drawn, server)))
  const zones = `{ "${site.FORWARDED_DOMAIN}." = ${list(site.FORWARDED_DOMAIN)} }`
  return `forward = ${list(site.OUTSIDE_DOMAIN)}\nforward_zones = ${zones}\n`
}

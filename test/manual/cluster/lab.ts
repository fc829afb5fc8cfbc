import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { makeClusterCertificates } from '../../support/cluster-certificates.ts'
import { eventually, TestServer } from '../../support/server.ts'

/** The address of the clients. Members are in the same subnet. */
export const CLIENTS = '10.0.0.100'

export interface LabMember {
  readonly name: string
  readonly address: string
}

interface Host extends LabMember {
  /** The process that holds the network namespace. */
  readonly netns: ChildProcess
  readonly dir: string
  server: TestServer | undefined
  /** The member's etcd process, if each member has its own. */
  etcd: ChildProcess | undefined
}

/**
 * A cluster of real members, each in its own network namespace behind one bridge. Must run inside a
 * network namespace (`unshare -n`), which acts as the client network.
 */
export class Lab implements AsyncDisposable {
  readonly members: readonly LabMember[]
  readonly #hosts = new Map<string, Host>()
  readonly #dir = mkdtempSync(join(tmpdir(), 'cairn-lab-'))
  /** The shared etcd in the client network. Undefined if each member has its own. */
  readonly #etcd: ChildProcess | undefined
  readonly #flags: readonly string[]

  constructor(names: readonly string[], flags: readonly string[] = [], hasEtcdEach = false) {
    this.#flags = flags
    this.members = names.map((name, i) => ({ name, address: `10.0.0.${i + 1}` }))
    sh(`ip link set lo up; ip link add br0 type bridge; ip link set br0 up
      ip addr add ${CLIENTS}/24 dev br0`)
    makeClusterCertificates(this.#dir, names)
    if (!hasEtcdEach) this.#etcd = this.#startSharedEtcd()
    for (const member of this.members) this.#hosts.set(member.name, this.#addHost(member))
    if (hasEtcdEach) for (const { name } of this.members) this.startEtcd(name)
    // Members exit with this process, so stop the helper processes as well.
    process.once('exit', () => this.#killRest())
    for (const signal of ['SIGTERM', 'SIGINT'] as const) process.once(signal, () => process.exit(1))
  }

  /** Starts a member on its existing data directory and resolves when it responds. */
  async start(name: string): Promise<TestServer> {
    const host = this.#host(name)
    const wrapper = ['nsenter', '-t', String(host.netns.pid), '-n']
    const flags = [...this.#flagsOf(host), ...this.#flags]
    host.server = await TestServer.start({ wrapper, flags }, host.dir)
    return host.server
  }

  async kill(name: string): Promise<void> {
    await this.#host(name).server?.stop('SIGKILL')
  }

  /** Starts the etcd of a member on its existing data directory. */
  startEtcd(name: string): void {
    const host = this.#host(name)
    const own = `http://${host.address}`
    const all = this.members.map((member) => `${member.name}=http://${member.address}:2380`)
    const args = [
      `--name=${name}`,
      '--log-level=error',
      `--data-dir=${join(host.dir, 'etcd')}`,
      `--listen-client-urls=${own}:2379`,
      `--advertise-client-urls=${own}:2379`,
      `--listen-peer-urls=${own}:2380`,
      `--initial-advertise-peer-urls=${own}:2380`,
      `--initial-cluster=${all.join(',')}`,
    ]
    const inside = ['-t', String(host.netns.pid), '-n', 'etcd']
    host.etcd = spawn('nsenter', [...inside, ...args], { stdio: 'ignore' })
  }

  async killEtcd(name: string): Promise<void> {
    const { etcd } = this.#host(name)
    if (etcd === undefined || etcd.exitCode !== null || etcd.signalCode !== null) return
    const ended = once(etcd, 'exit')
    etcd.kill('SIGKILL')
    await ended
  }

  /** Suspends a member with SIGSTOP. If `isMachine` is true, also suspends its etcd. */
  freeze(name: string, isMachine: boolean): void {
    const { server, etcd } = this.#host(name)
    server?.signal('SIGSTOP')
    if (isMachine) etcd?.kill('SIGSTOP')
  }

  thaw(name: string): void {
    const { server, etcd } = this.#host(name)
    etcd?.kill('SIGCONT')
    server?.signal('SIGCONT')
  }

  serverOf(name: string): TestServer | undefined {
    return this.#host(name).server
  }

  /** Drops all packets from one member to another. Either side may be `clients`. */
  cut(from: string, to: string): void {
    const address = this.#hosts.get(from)?.address ?? CLIENTS
    const rule = `ip saddr ${address} drop`
    if (to === 'clients') nft(process.pid, rule)
    else nft(this.#host(to).netns.pid, rule)
  }

  heal(): void {
    for (const { netns } of this.#hosts.values()) inside(netns.pid, 'nft flush ruleset')
    sh('nft flush ruleset')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { server } of this.#hosts.values()) await server?.[Symbol.asyncDispose]()
    this.#killRest()
    await eventually(() => rmSync(this.#dir, { recursive: true, force: true }))
  }

  #startSharedEtcd(): ChildProcess {
    const urls = `http://${CLIENTS}:2379`
    return spawn(
      'etcd',
      [`--listen-client-urls=${urls}`, `--advertise-client-urls=${urls}`, '--log-level=error'],
      { stdio: 'ignore', cwd: this.#dir },
    )
  }

  #killRest(): void {
    for (const { netns, etcd } of this.#hosts.values()) {
      etcd?.kill('SIGKILL')
      netns.kill('SIGKILL')
    }
    this.#etcd?.kill('SIGKILL')
  }

  #addHost({ name, address }: LabMember): Host {
    const netns = spawn('unshare', ['-n', 'sleep', 'infinity'], { stdio: 'ignore' })
    // The namespace exists once `sleep` is running in it.
    sh(`until [ "$(cat /proc/${netns.pid}/comm)" = sleep ]; do sleep 0.01; done
      ip link add to-${name} type veth peer name eth0 netns ${netns.pid}
      ip link set to-${name} master br0 up`)
    inside(netns.pid, `ip link set lo up; ip addr add ${address}/24 dev eth0; ip link set eth0 up`)
    const dir = join(this.#dir, name)
    mkdirSync(dir)
    return { name, address, netns, dir, server: undefined, etcd: undefined }
  }

  #flagsOf({ name, address }: LabMember): readonly string[] {
    const members = this.members.map((member) => `${member.name}=${member.address}`)
    const etcd = this.#etcd ? [CLIENTS] : this.members.map((member) => member.address)
    return [
      `--server.name=${name}`,
      `--listen=${address}`,
      '--access.open',
      '--http.port=8848',
      '--dns.port=5300',
      '--dns.rrl-exempt=10.0.0.0/8',
      `--cluster.members=${members.join(',')}`,
      `--cluster.etcd=${etcd.map((host) => `http://${host}:2379`).join(',')}`,
      `--cluster.ca=${join(this.#dir, 'ca.crt')}`,
      `--cluster.cert=${join(this.#dir, `${name}.crt`)}`,
      `--cluster.key=${join(this.#dir, `${name}.key`)}`,
    ]
  }

  #host(name: string): Host {
    const host = this.#hosts.get(name)
    if (host === undefined) throw new Error(`no member ${name}`)
    return host
  }
}

const INSIDE = 'CAIRN_LAB'

/**
 * Re-executes this program in a new network namespace. Returns false if it is already running in
 * that namespace.
 */
export function enterLab(): boolean {
  if (process.env[INSIDE] !== undefined) return false
  const args = ['unshare', '-n', process.execPath, ...process.execArgv, ...process.argv.slice(1)]
  process.execve?.('/usr/bin/unshare', args, { ...process.env, [INSIDE]: '1' })
  return true
}

function nft(pid: number | undefined, rule: string): void {
  const chain = 'type filter hook input priority 0;'
  inside(
    pid,
    `nft "add table ip lab; add chain ip lab in { ${chain} }; add rule ip lab in ${rule}"`,
  )
}

function inside(pid: number | undefined, script: string): string {
  const args = ['-t', String(pid), '-n', 'sh', '-euc', script]
  return execFileSync('nsenter', args, { encoding: 'utf8' })
}

function sh(script: string): void {
  execFileSync('sh', ['-euc', script])
}

import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { ClusterResponse } from '../../src/api/cluster.ts'
import { withBrackets } from './network.ts'
import { eventually, makeDirectory, runCairn, spawnCairn } from './server.ts'

export type Program = 'server' | 'etcd'

export interface MemberOptions {
  readonly name: string
  readonly address: string
  /** Receives the settings, the logs, and the data directory `data`. */
  readonly directory: string
  /** The command that runs its arguments on the member's host. */
  readonly wrapper?: readonly string[]
  /** The server's flags. */
  readonly flags?: readonly string[]
  /** The server's additional environment. */
  readonly env?: Readonly<Record<string, string>>
  /** Further lines for the section `[dns]` of the settings. */
  readonly dnsSettings?: string
  /** The sections that follow `[server]` in the settings, in place of `[dns]` with port 53. */
  readonly settings?: string
  /** The entry point of another release. */
  readonly main?: string | undefined
  readonly isWitness?: boolean
  readonly needsCredentials?: boolean
  /** With this address, keepalived runs from the server's first start until this process ends. */
  readonly floatingAddress?: string | undefined
}

/**
 * A server on an address of its own. It is standalone until `formCluster` gives it an etcd. Unless
 * `settings` names other ports, use it only in a private network namespace.
 */
export class Member {
  readonly name: string
  readonly address: string
  readonly url: string
  readonly dataDirectory: string
  /** The programs that `start` runs. */
  programs: readonly Program[] = ['server']
  /** The `cairn` command of a build, which later starts and commands use in place of `main`. */
  command: string | undefined
  /** Called when a program ends without `stop`. */
  onExit: ((program: Program) => void) | undefined
  readonly #options: MemberOptions
  readonly #settingsFile: string
  readonly #running = new Map<Program, ChildProcess>()
  #needsKeepalived: boolean

  constructor(options: MemberOptions) {
    this.#options = options
    this.#needsKeepalived = options.floatingAddress !== undefined
    this.name = options.name
    this.address = options.address
    this.url = `http://${withBrackets(options.address)}:8848`
    this.dataDirectory = join(options.directory, 'data')
    this.#settingsFile = join(options.directory, 'cairn.toml')
    mkdirSync(this.dataDirectory, { recursive: true })
    this.erase()
  }

  /** Deletes the data and resets the settings, as on a new host. */
  erase(): void {
    for (const name of readdirSync(this.dataDirectory)) {
      rmSync(join(this.dataDirectory, name), { recursive: true })
    }
    rmSync(this.#etcdFile, { force: true })
    const server = `data_dir = "${this.dataDirectory}"\nlisten = "${this.address}"`
    const { dnsSettings = '', settings = `[dns]\nport = 53\n${dnsSettings}` } = this.#options
    writeFileSync(this.#settingsFile, `[server]\n${server}\n${settings}`)
    this.programs = ['server']
  }

  /** Starts the programs that are not running, without waiting for them. */
  start(programs: readonly Program[] = this.programs): void {
    for (const program of programs.filter((each) => !this.#running.has(each))) {
      const child = this.#spawn(program)
      this.#running.set(program, child)
      if (program === 'server' && this.#needsKeepalived) {
        this.#needsKeepalived = false
        this.#spawn('keepalived')
      }
      child.once('exit', () => {
        if (this.#running.get(program) !== child) return
        this.#running.delete(program)
        this.onExit?.(program)
      })
    }
  }

  async stop(
    programs: readonly Program[] = this.programs,
    signal: NodeJS.Signals = 'SIGKILL',
  ): Promise<void> {
    const children = programs.flatMap((program) => this.#running.get(program) ?? [])
    for (const program of programs) this.#running.delete(program)
    for (const child of children) child.kill(signal)
    await Promise.all(children.map((child) => once(child, 'exit')))
  }

  /** Returns the process ID, or undefined if the program is not running. */
  pidOf(program: Program): number | undefined {
    return this.#running.get(program)?.pid
  }

  signal(program: Program, signal: NodeJS.Signals): void {
    this.#running.get(program)?.kill(signal)
  }

  /** Runs a `cairn` command on the member's host and returns its output. Throws if it fails. */
  async run(...args: readonly string[]): Promise<string> {
    const { wrapper = [], directory: folder, main } = this.#options
    const options = { wrapper, folder, main, command: this.command }
    const result = await runCairn([...args, '-c', this.#settingsFile], options)
    if (result.code === 0) return result.stdout
    throw new Error(`${this.name}: cairn ${args.join(' ')}: ${result.stdout}${result.stderr}`)
  }

  /** Makes this host the first member of a cluster. */
  async init(): Promise<void> {
    const { floatingAddress } = this.#options
    await this.run('cluster', 'init', `${this.name}=${withBrackets(this.address)}`)
    if (floatingAddress !== undefined) await this.run('cluster', 'float', floatingAddress)
    this.programs = ['server', 'etcd']
  }

  /** Makes this host a member through `sponsor`. The member votes once it has been started. */
  async join(sponsor: Member, ...joinFlags: readonly string[]): Promise<void> {
    const { isWitness = false } = this.#options
    const flags = isWitness ? ['--witness'] : []
    const printed = await sponsor.run('cluster', 'token', ...flags, this.name)
    const [, token = ''] = /--token (\S+)/.exec(printed) ?? []
    await this.run('cluster', 'join', withBrackets(sponsor.address), '--token', token, ...joinFlags)
    this.programs = isWitness ? ['etcd'] : ['server', 'etcd']
  }

  /** Waits until the server is ready, and the cluster has no problem that names `member`. */
  async waitUntilReady(member: string = this.name): Promise<void> {
    const get = async (path: string): Promise<string> => {
      const headers = this.#options.needsCredentials
        ? { authorization: `Bearer ${this.#readOperatorKey()}` }
        : {}
      const response = await fetch(this.url + path, { headers, signal: AbortSignal.timeout(5_000) })
      if (!response.ok) throw new Error(`${this.name}: ${path}: ${await response.text()}`)
      return await response.text()
    }
    await eventually(async () => {
      await sleep(200)
      await get('/readyz')
      const text = await get('/cairn/v1/cluster')
      const { health } = JSON.parse(text) as ClusterResponse
      const problem = health.problems.find(
        ({ area, code, members }) =>
          area !== 'server' && code !== 'versions_differ' && members.includes(member),
      )
      if (problem !== undefined) throw new Error(problem.message)
    })
  }

  #readOperatorKey(): string {
    return readFileSync(join(this.dataDirectory, 'operator-key'), 'utf8').trim()
  }

  get #etcdFile(): string {
    return join(this.#options.directory, 'etcd.yaml')
  }

  #spawn(program: Program | 'keepalived'): ChildProcess {
    const { wrapper = [], flags = [], env = {}, directory: folder, main } = this.#options
    const log = openSync(join(folder, `${program}.log`), 'a')
    const [file, ...args] = [...wrapper, 'etcd', '--config-file', this.#etcdFile]
    const access = this.#options.needsCredentials ? [] : ['--access.allow-unauthenticated']
    const command =
      program === 'server' ? [...access, ...flags] : ['cluster', program, join(folder, program)]
    const options = { wrapper, env: program === 'server' ? env : {}, folder, log, main }
    const child =
      program === 'etcd'
        ? spawn(file, args, { stdio: ['ignore', log, log] })
        : spawnCairn([...command, '-c', this.#settingsFile], { ...options, command: this.command })
    closeSync(log)
    return child
  }
}

/** Returns members on 127.0.2.1 and the following addresses, with temporary directories. */
export function loopbackMembers(
  names: readonly string[],
  flags: readonly string[] = [],
): readonly Member[] {
  const parent = makeDirectory()
  process.once('exit', () => rmSync(parent, { recursive: true, force: true, maxRetries: 3 }))
  return names.map((name, i) => {
    return new Member({ name, address: `127.0.2.${i + 1}`, directory: join(parent, name), flags })
  })
}

/** Forms a cluster with the commands of the manual, and starts it. One member stays standalone. */
export async function formCluster([first, ...others]: readonly Member[]): Promise<void> {
  if (first === undefined) return
  if (others.length > 0) await first.init()
  first.start()
  await first.waitUntilReady()
  for (const member of others) {
    await member.join(first)
    member.start()
    await (member.programs.includes('server') ? member : first).waitUntilReady(member.name)
  }
}

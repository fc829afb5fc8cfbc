// A Cairn server with its default settings, and hosts that use it as their name server. Each host
// is a network namespace. All processes end with the trial's own namespaces.
import assert from 'node:assert/strict'
import { spawn, type ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { enterNamespaces, Network, sh } from '../../support/network.ts'
import { eventually, makeDirectory, runCairn } from '../../support/server.ts'
import { buildPrograms } from './programs.ts'

export const CAIRN_ADDRESS = '10.0.0.1'
export const CAIRN_URL: string = `http://${CAIRN_ADDRESS}:8848`
const CALLERS_ADDRESS = '10.0.0.2'
/** The last part of the address of the first host that `addHost` returns. */
const FIRST_HOST = 11
const SERVER_FLAGS = ['--server.listen=0.0.0.0', '--dns.port=53', '--access.allow-unauthenticated']
/** The exit code of a command that the server has rejected after a stall, as on a busy host. */
const TRY_AGAIN = 75
const ATTEMPTS_MAX = 3

export interface Host {
  readonly address: string
  /** The command that runs its arguments on this host. */
  readonly enter: readonly string[]
}

/** The outcome of one request. */
export interface Reply {
  readonly caller: string
  /** The DNS name that was called. */
  readonly name: string
  /** The address of the instance that has answered, or else the error. */
  readonly result: string
  /** When the caller reported it, as a time of `performance.now()`. */
  readonly at: number
}

export function hasFailed({ result }: Reply): boolean {
  return !/^[\d.]+$/.test(result)
}

export class Site {
  /** Has the logs of all programs, and is kept if the trial fails. */
  readonly folder: string = makeDirectory()
  /** The `cairn` command under test. */
  readonly command: string
  readonly #network = new Network(CAIRN_ADDRESS)
  readonly callersHost: Host = this.#createHost(CALLERS_ADDRESS)
  readonly #replies = new Map<string, Reply[]>()
  #nextHost = FIRST_HOST

  private constructor(command: string) {
    this.command = resolve(command)
  }

  /** Builds the programs, restarts this one in namespaces of its own, and starts Cairn there. */
  static async start(command: string): Promise<Site> {
    if (process.pid !== 1) buildPrograms()
    enterNamespaces()
    const site = new Site(command)
    site.#replaceSystemFile('resolv.conf', `nameserver ${CAIRN_ADDRESS}\n`)
    site.#replaceSystemFile('hosts', `127.0.0.1 localhost ${hostname()}\n`)
    const server = [site.command, 'server', ...SERVER_FLAGS]
    site.launch('cairn', server, { CAIRN_CONFIG: '/dev/null' }).stdout?.resume()
    await site.cairn('cairn health --wait 60')
    return site
  }

  addHost(): Host {
    return this.#createHost(`10.0.0.${this.#nextHost++}`)
  }

  /** Unplugs a host, or plugs it in again. */
  setLink({ address }: Host, state: 'up' | 'down'): void {
    sh(`ip link set to-${address} ${state}`)
  }

  /** Runs a command line of the manual, and returns its output. Throws unless it exits with 0. */
  async cairn(line: string, folder: string = this.folder): Promise<string> {
    const options = { command: this.command, folder, env: { CAIRN_SERVER: CAIRN_URL } }
    for (let attempt = 1; ; attempt++) {
      const { code, stdout, stderr } = await runCairn(line.split(' ').slice(1), options)
      if (code === TRY_AGAIN && attempt < ATTEMPTS_MAX) continue
      assert.equal(code, 0, `${line}\n${stdout}${stderr}`)
      return stdout + stderr
    }
  }

  /** Makes a working directory for commands, and saves a file in it. Returns the directory. */
  saveFile(directory: string, path: string, text: string): string {
    const folder = join(this.folder, directory)
    mkdirSync(join(folder, path, '..'), { recursive: true })
    writeFileSync(join(folder, path), text)
    return folder
  }

  /** Starts a program, whose errors go to the file `LABEL.log`. It gets no proxy variables. */
  launch(label: string, command: readonly string[], env: NodeJS.ProcessEnv = {}): ChildProcess {
    const [file = '', ...args] = command
    const { PATH, JAVA_HOME } = process.env
    const home = { HOME: this.folder, JAVA_TOOL_OPTIONS: `-Duser.home=${this.folder}` }
    return spawn(file, args, {
      cwd: this.folder,
      env: { PATH, JAVA_HOME, ...home, ...env },
      stdio: ['ignore', 'pipe', openSync(join(this.folder, `${label}.log`), 'a')],
    })
  }

  /** Starts a server on a host, and waits until it accepts connections on port 8080. */
  async startInstance({ address, enter }: Host, command: readonly string[]): Promise<ChildProcess> {
    const instance = this.launch(address, [...enter, ...command], { ADDRESS: address })
    instance.stdout?.resume()
    await eventually(async () => {
      const socket = connect(8080, address)
      await once(socket, 'connect')
      socket.destroy()
    })
    return instance
  }

  /** Starts a program, and records the replies that it prints. */
  startCaller(caller: string, command: readonly string[]): ChildProcess {
    const child = this.launch(caller, command)
    assert.ok(child.stdout)
    createInterface({ input: child.stdout }).on('line', (line) => {
      const [, name, result] = /^([\w-]+\.nacos) (.*)/.exec(line) ?? []
      if (name === undefined || result === undefined) return
      this.#replies.getOrInsert(name, []).push({ caller, name, result, at: performance.now() })
    })
    return child
  }

  /** Returns the replies for a DNS name, oldest first. */
  repliesOf(name: string, since: number = 0): readonly Reply[] {
    return (this.#replies.get(name) ?? []).filter(({ at }) => at >= since)
  }

  /** Waits until each of the callers has had a further request to a name answered. */
  async waitForCallers(name: string, callers: readonly { readonly name: string }[]): Promise<void> {
    const since = performance.now()
    for (const caller of callers) {
      await eventually(() => {
        const last = this.#replies.get(name)?.findLast((reply) => reply.caller === caller.name)
        const isAnswered = last !== undefined && last.at > since && !hasFailed(last)
        assert.ok(isAnswered, `${caller.name} does not reach ${name}: ${last?.result}`)
      })
    }
  }

  /** Ends the trial with `process.exitCode`. */
  end(): never {
    if (process.exitCode === undefined) rmSync(this.folder, { recursive: true, maxRetries: 5 })
    else console.error(`The files are in ${this.folder}.`)
    return process.exit()
  }

  #createHost(address: string): Host {
    return { address, enter: this.#network.addHost(address, address) }
  }

  /** Hides a file of /etc behind another, only for the processes of this trial. */
  #replaceSystemFile(name: string, text: string): void {
    writeFileSync(join(this.folder, name), text)
    sh(`mount --bind '${join(this.folder, name)}' /etc/${name}`)
  }
}

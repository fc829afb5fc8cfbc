import assert from 'node:assert/strict'
import { execFileSync, spawn, type ChildProcess } from 'node:child_process'
import { existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { fileURLToPath } from 'node:url'
import { crc32 } from 'node:zlib'
import { makeCertificate, type CertificateFiles } from '../../support/certificate.ts'
import { eventually, makeDirectory } from '../../support/server.ts'
import { CACHE, type ClientProgram, type Packages } from './clients/list.ts'
import { isTransientFailure } from './transient-failures.ts'

const ATTEMPTS_MAX = 12
/** The interval at which clients repeat a login that has timed out. */
const RETRY_MS = 5_000
const HERE = fileURLToPath(new URL('clients', import.meta.url))
export const NAMESPACE: string = 'dev'
/** The tag of the clients that support connection labels. It selects a tagged release, if any. */
export const TAG: string = 'canary'

/** The certificate and key that clients and server use if `TLS=1` is set. */
const TLS = process.env['TLS'] === '1' ? ownCertificate() : undefined
export const TLS_FLAGS: readonly string[] =
  TLS === undefined ? [] : [`--grpc.tls_cert=${TLS.cert}`, `--grpc.tls_key=${TLS.key}`]
const JAVA_TLS =
  '-Dnacos.remote.client.rpc.tls.enable=true -Dnacos.remote.client.rpc.tls.trustAll=true'
/**
 * Without the optimizing compiler, a JVM starts with less CPU time. With two cores, Java 3.0's
 * config client would not repeat a login that has timed out.
 */
const JAVA_OPTIONS = '-XX:TieredStopAtLevel=1 -XX:ActiveProcessorCount=4'

function ownCertificate(): CertificateFiles {
  const folder = makeDirectory()
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  return makeCertificate(folder)
}

/** A client process that implements the line protocol described in the README. */
export class ClientProcess implements Disposable {
  readonly program: ClientProgram
  readonly #child: ChildProcess
  readonly #answers: string[] = []
  /** The commands that have succeeded at least once. */
  readonly #succeeded = new Set<string>()
  /** The client's temporary directory, removed on disposal. */
  readonly folder: string = makeDirectory()
  /** The time at which the client reported each event. */
  readonly events: Map<string, number> = new Map()
  /** What each callback last got: the MD5 of a config, or the sorted addresses of a service. */
  readonly latest: Map<string, string> = new Map()

  /** Starts the client. `login` is the user name and password. */
  constructor(
    program: ClientProgram,
    server: string,
    login: readonly string[] = [],
    speaksTls: boolean = TLS !== undefined,
  ) {
    this.program = program
    const tls = speaksTls ? TLS : undefined
    const [file = '', ...args] = program.run(HERE)
    // Use a separate process group, because some clients spawn children.
    this.#child = spawn(file, [...args, server, NAMESPACE, ...login], {
      cwd: this.folder,
      detached: true,
      env: {
        ...process.env,
        HOME: this.folder,
        JAVA_TOOL_OPTIONS: `${JAVA_OPTIONS} -Duser.home=${this.folder} ${tls === undefined ? '' : JAVA_TLS}`,
        CLIENT_CERT: tls?.cert,
        CLIENT_KEY: tls?.key,
        nacos_app_conn_labels: program.hasLabels === true ? `Vipserver-Tag=${TAG}` : undefined,
      },
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    // A write to a client that has exited fails as a missing response.
    this.#child.stdin?.on('error', () => undefined)
    const { stdout } = this.#child
    if (stdout !== null) createInterface({ input: stdout }).on('line', (line) => this.#onLine(line))
  }

  /** Waits until the client reports the event and returns the time of the report. */
  async waitForEvent(event: string, withinMs = 60_000): Promise<number> {
    return eventually(() => {
      const at = this.events.get(event)
      if (at === undefined) throw new Error(`${event} was not received`)
      return at
    }, withinMs)
  }

  /** Returns the client's next response. The first one is `ready`. */
  async answer(): Promise<string> {
    return eventually(() => {
      const [answer] = this.#answers.splice(0, 1)
      if (answer === undefined) throw new Error('no response')
      return answer
    }, 60_000)
  }

  request(...args: readonly string[]): Promise<string> {
    this.#child.stdin?.write(`${args.join(' ')}\n`)
    return this.answer()
  }

  /** Like `request`, but repeats a command that fails because the host is busy. */
  async requestWithRetries(...args: readonly string[]): Promise<string> {
    const [command = ''] = args
    // Naming and configs log in separately, and only a write proves a login.
    const isNaming = ['subscribe', 'register', 'deregister'].includes(command)
    const hasLoggedIn = this.#succeeded.has(isNaming ? 'register' : 'publish')
    for (let attempt = 1; ; attempt++) {
      const startedAt = performance.now()
      const answer = await this.request(...args)
      if (answer === 'true') this.#succeeded.add(command)
      const isTransient = isTransientFailure(answer, performance.now() - startedAt, hasLoggedIn)
      if (!isTransient || attempt === ATTEMPTS_MAX) return answer
      console.error(`repeating ${args.join(' ')} after: ${answer}`)
      await sleep(RETRY_MS)
    }
  }

  /** Sends a command, and throws unless the client reports success. */
  async run(...args: readonly string[]): Promise<void> {
    const answer = await this.requestWithRetries(...args)
    assert.ok(answer === 'true', `${args.join(' ')}: ${answer}`)
  }

  #onLine(line: string): void {
    const [, what, addresses] = /^received (.*?)(?: at (.*))?$/.exec(line) ?? []
    if (what === undefined) return void this.#answers.push(line)
    this.events.set(what, performance.now())
    const [name = '', md5 = ''] = what.split(' ')
    this.latest.set(name, addresses?.split(',').toSorted().join() ?? md5)
  }

  [Symbol.dispose](): void {
    const { pid, exitCode } = this.#child
    // Some clients exit by themselves if their password is wrong.
    if (pid !== undefined && exitCode === null) process.kill(-pid, 'SIGKILL')
    // The client may still be writing files.
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}

/** Fetches packages unless an earlier call has completed. Throws if the download fails. */
export function fetchPackages({ prepare, needs }: Packages): void {
  const [file, ...args] = prepare
  // A failed download can leave part of `needs` behind.
  const marker = `${CACHE}fetched-${crc32(prepare.join(' '))}`
  if (file === undefined || (existsSync(needs) && existsSync(marker))) return
  mkdirSync(CACHE, { recursive: true })
  rmSync(marker, { force: true })
  // Maven prints its errors to standard output, where the tables go.
  execFileSync(file, args, { cwd: HERE, stdio: ['ignore', process.stderr, 'inherit'] })
  writeFileSync(marker, '')
}

/**
 * Returns the programs whose name contains one of the words, or all if there are no words. Throws
 * if a word selects nothing.
 */
export function selectByName<Program extends { readonly name: string }>(
  programs: readonly Program[],
  words: readonly string[] = process.argv.slice(2),
): readonly Program[] {
  const unknown = words.find((word) => !programs.some(({ name }) => name.includes(word)))
  if (unknown !== undefined) throw new Error(`no client's name contains ${unknown}`)
  return programs.filter(
    ({ name }) => words.length === 0 || words.some((word) => name.includes(word)),
  )
}

/** Sets the exit code to 1, prints the error's stack, and returns the text for a table cell. */
export function recordFailure(error: unknown): string {
  process.exitCode = 1
  console.error(error)
  return `FAILED: ${String(error).replaceAll(/\s+/g, ' ')}`
}

export function printRow(cells: readonly string[]): void {
  console.log(`| ${cells.join(' | ')} |`)
}

/**
 * Judges `cairn apply --safe --wait` from outside. It runs the real command against real HTTP
 * servers, while a client looks the service up and sends requests. It checks both directions:
 *
 * - A bad release fails, and moves no request.
 * - A good release succeeds, and sends no request to a dead server, a standby or a fallback.
 */
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { forEachConcurrent } from '../../../src/app/remote/for-each-concurrent.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { sendRequest } from '../../support/send-request.ts'
import {
  eventually,
  makeDirectory,
  runCairn,
  type CairnRunResult,
  type TestServer,
} from '../../support/server.ts'
import { Backends } from './backends.ts'
import {
  describeRelease,
  formatFile,
  listNames,
  listServing,
  metadataOf,
  type Backend,
  type Release,
  type Version,
} from './draw-release.ts'

const CONCURRENCY = 8
const ATTEMPTS_MAX = 5
const REQUEST_PAUSE_MS = 40
const SLOW_START_MS = 1_500
/** Three checks fail in this time, unless the interval is long. */
const LONG_STOP_MS = 3_500
/** A bad release waits this long, in which Cairn also finds out that an instance is dead. */
const BAD_TIMEOUT_SECONDS = 4
const GOOD_TIMEOUT_SECONDS = 60
/** How long the client goes on after the command. */
const AFTERMATH_MS = 400

export interface Site {
  /** The client asks each of these servers in turn. */
  readonly servers: readonly TestServer[]
  /** The servers that get the commands. By default, all do. */
  readonly commanded?: readonly TestServer[]
  /** The `cairn` command of another build. */
  readonly command?: string | undefined
}

/** Runs the releases, several at a time, and returns a line for each fault. */
export async function judgeReleases(site: Site, releases: readonly Release[]): Promise<string[]> {
  const port = await freeHttpPort()
  // Each running command adds a listener that kills it when this process exits.
  const listenersMax = process.getMaxListeners()
  process.setMaxListeners(listenersMax + CONCURRENCY)
  using _ = { [Symbol.dispose]: () => process.setMaxListeners(listenersMax) }
  const faults: string[] = []
  await forEachConcurrent(releases, CONCURRENCY, async (release) => {
    using run = new ReleaseRun(site, release, port)
    const found = await run.judge().catch((error: unknown) => [String(error)])
    faults.push(...found.map((fault) => `${describeRelease(release)}: ${fault}`))
  })
  return faults
}

interface Request {
  /** Undefined if the name had no address. */
  readonly host: string | undefined
  readonly isServed: boolean
}

class ReleaseRun implements Disposable {
  readonly #site: Site
  readonly #release: Release
  readonly #backends: Backends
  readonly #resolvers: readonly DnsClient[]
  readonly #url: string
  readonly #folder = makeDirectory()

  constructor(site: Site, release: Release, port: number) {
    const { servers, commanded = servers } = site
    this.#site = site
    this.#release = release
    this.#backends = new Backends(port)
    this.#resolvers = servers.map(({ dns }) => new DnsClient(dns))
    this.#url = commanded[release.seed % commanded.length]?.url ?? ''
  }

  async judge(): Promise<readonly string[]> {
    const { before, after, stopped, areLongStopped, fate, isGood } = this.#release
    await this.#deployHistory()
    const added = after.backends.filter((backend) => !before.backends.includes(backend))
    await this.#start(added.filter((backend) => !stopped.includes(backend)))
    for (const { host } of stopped) this.#backends.stop(host)
    if (areLongStopped) await sleep(LONG_STOP_MS)

    const end = new AbortController()
    const traffic = this.#sendRequests(end.signal)
    const start = fate === 'start slowly' && sleep(SLOW_START_MS).then(() => this.#start(stopped))
    const timeout = isGood ? GOOD_TIMEOUT_SECONDS : BAD_TIMEOUT_SECONDS
    const { code, stderr } = await this.#apply(after, '--safe', `--timeout=${timeout}`)
    await sleep(AFTERMATH_MS)
    end.abort()
    const [requests] = await Promise.all([traffic, start])

    const isExpected = isGood ? code === 0 : code === 1 || code === 3
    if (!isExpected)
      return [`the ${isGood ? 'good' : 'bad'} release exited with ${code}. ${stderr}`]
    await this.#waitForAnswers(isGood ? after : before)
    return [...new Set(requests.flatMap((request) => this.#findFault(request) ?? []))]
  }

  [Symbol.dispose](): void {
    this.#backends[Symbol.dispose]()
    for (const resolver of this.#resolvers) resolver[Symbol.dispose]()
    rmSync(this.#folder, { recursive: true, force: true })
  }

  #findFault({ host, isServed }: Request): string | undefined {
    const { before, after, isGood } = this.#release
    if (host === undefined) return 'a lookup got no address'
    // A server that died while it had traffic fails requests, whatever the command does.
    if (hostsOf(listServing(before)).includes(host)) return undefined
    if (!isGood) return `the bad release moved a request to ${host}`
    if (!hostsOf(listServing(after)).includes(host)) return `a request strayed to ${host}`
    return isServed ? undefined : `a request went to ${host}, which was down`
  }

  async #deployHistory(): Promise<void> {
    const { history, before } = this.#release
    await this.#start(before.backends)
    for (const version of history) {
      const { code, stderr } = await this.#apply(version)
      if (code !== 0) throw new Error(`a deployment exited with ${code}. ${stderr}`)
    }
    for (const backend of before.backends)
      if (backend.kind === 'self-registered') await this.#register(backend)
    await this.#waitForAnswers(before)
    const listed = before.backends.filter(({ kind }) => kind !== 'self-registered')
    await eventually(() => {
      const unchecked = hostsOf(listed).find((host) => !this.#backends.checkCounts.has(host))
      if (unchecked !== undefined) throw new Error(`${unchecked} got no check`)
    })
  }

  /** Registers an ephemeral instance that is checked, and needs no heartbeat for an hour. */
  async #register(backend: Backend): Promise<void> {
    const metadata = {
      ...metadataOf(backend),
      'health.check': 'true',
      'preserved.heart.beat.timeout': '3600000',
      'preserved.ip.delete.timeout': '3600000',
    }
    const query = new URLSearchParams({
      serviceName: `shop${this.#release.seed}`,
      ip: backend.host,
      port: String(this.#backends.port),
      metadata: JSON.stringify(metadata),
    })
    const url = `${this.#url}/nacos/v1/ns/instance?${query.toString()}`
    const response = await sendRequest(url, { method: 'POST' })
    if (!response.ok) throw new Error(`a registration failed: ${await response.text()}`)
  }

  async #start(backends: readonly Backend[]): Promise<void> {
    for (const { host, paths } of backends) await this.#backends.start(host, paths)
  }

  /** Like a pipeline, repeats a command that a stalled server has told to try again. */
  async #apply(version: Version, ...flags: readonly string[]): Promise<CairnRunResult> {
    const file = formatFile(this.#release, version, this.#backends.port)
    writeFileSync(join(this.#folder, 'shop.toml'), file)
    const owner = `--owner=pipeline${this.#release.seed}`
    const words = ['apply', 'shop.toml', owner, '--prune', '--wait', '--server', this.#url]
    const options = { folder: this.#folder, command: this.#site.command }
    for (let attempt = 1; ; attempt++) {
      const result = await runCairn([...words, ...flags], options)
      if (result.code !== EXIT.TRY_AGAIN || attempt === ATTEMPTS_MAX) return result
    }
  }

  /** Waits until every name has all running servers of a version, on every member. */
  async #waitForAnswers(version: Version): Promise<void> {
    const meant = hostsOf(listServing(version))
    const running = meant.filter((host) => this.#backends.isRunning(host))
    await eventually(async () => {
      for (const resolver of this.#resolvers) {
        for (const name of listNames(this.#release)) {
          const hosts = await resolver.addresses(`_all.${name}`)
          const isRight =
            running.every((host) => hosts.includes(host)) &&
            hosts.every((host) => meant.includes(host))
          if (!isRight) throw new Error(`${name} has ${hosts.join()}, not ${running.join()}`)
        }
      }
    })
  }

  async #sendRequests(signal: AbortSignal): Promise<readonly Request[]> {
    const requests: Request[] = []
    for (let turn = 0; !signal.aborted; turn++) {
      const resolver = this.#resolvers[turn % this.#resolvers.length]
      for (const name of listNames(this.#release)) {
        const [host] = (await resolver?.addresses(name)) ?? []
        requests.push({ host, isServed: host !== undefined && (await this.#request(host)) })
      }
      await sleep(REQUEST_PAUSE_MS)
    }
    return requests
  }

  #request(host: string): Promise<boolean> {
    const request = get({ host, port: this.#backends.port, agent: false }, (it) => it.resume())
    return once(request, 'response').then(
      () => true,
      () => false,
    )
  }
}

function hostsOf(backends: readonly Backend[]): readonly string[] {
  return backends.map(({ host }) => host)
}

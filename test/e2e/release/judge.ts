/**
 * Judges a plain `cairn apply` from outside. It runs the real command against real HTTP servers,
 * while a DNS client and a Nacos subscriber note where they would send requests. It checks both
 * directions:
 *
 * - A bad release fails within its timeout, and moves no request. An export and all answers are
 *   then as they were before. The same goes for a release that is killed before its switch.
 * - A good release succeeds without a needless wait, and sends no request to a dead server, a
 *   standby or a fallback. If it is killed, a repeat completes it.
 * - A release that has waited does not undo a newer one, even if that one has written nothing.
 * - A release in two commits has the same verdict as in one.
 * - A name that fails open has an address at every moment of its release.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { forEachConcurrent } from '../../../src/app/remote/for-each-concurrent.ts'
import { freeHttpPort } from '../../support/free-port.ts'
import { eventually, type CairnRunResult } from '../../support/server.ts'
import { Relay } from '../risks/relay.ts'
import type { Site } from '../risks/site.ts'
import { Backends } from './backends.ts'
import { Clients, isUsable, type Choice } from './clients.ts'
import { Crash } from './crash.ts'
import { Deployment } from './deployment.ts'
import {
  describeRelease,
  hostsOf,
  listServing,
  MEANWHILE,
  type Backend,
  type Release,
  type Version,
} from './draw-release.ts'
import { CHECK_TIMEOUT_MS } from './service-file.ts'

const CONCURRENCY = 8
const SLOW_START_MS = 1_500
/** Three checks fail in this time, unless the interval is long. */
const LONG_STOP_MS = 3_500
/** A bad release waits this long, in which Cairn also finds out that an instance is dead. */
const BAD_TIMEOUT_SECONDS = 4
const GOOD_TIMEOUT_SECONDS = 60
/** For a good release that may use up its timeout. */
const PARTIAL_TIMEOUT_SECONDS = 15
/** What a busy host may add to the time that a command is allowed. */
const SLACK_MS = 12_000
/** A release needs three checks of an instance that works. The scheduled ones follow the switch. */
const CHECKS_MAX = 8
/** Under the long interval, an instance gets at most so many checks without a release. */
const SCHEDULED_CHECKS = 3
/** A release that lived on after its kill would switch in this time, once its instances work. */
const LATE_SWITCH_MS = 4_000
/** How long the clients go on after the command. */
const AFTERMATH_MS = 400
/** The time in which all members and the subscriber must have the result of a release. */
const SETTLE_MS = 30_000

export interface JudgeOptions {
  /** Added to each command, because the previous release promises nothing without flags. */
  readonly flags?: readonly string[] | undefined
  readonly onJudged?: (release: Release, faults: readonly string[]) => void
}

/** Runs the releases, several at a time, and returns a line for each fault. */
export async function judgeReleases(
  site: Site,
  releases: readonly Release[],
  { flags = [], onJudged }: JudgeOptions = {},
): Promise<string[]> {
  const port = await freeHttpPort()
  const faults: string[] = []
  const judge = async (release: Release, crash?: Crash): Promise<void> => {
    await using run = new ReleaseRun(site, release, { port, flags, crash })
    const found = await run.judge()
    onJudged?.(release, found)
    faults.push(...found.map((fault) => `${describeRelease(release)}: ${fault}`))
  }
  const crashing = releases.filter(({ disturbance }) => disturbance === 'server killed')
  const others = releases.filter((release) => !crashing.includes(release))
  await forEachConcurrent(others, CONCURRENCY, (release) => judge(release))
  for (let first = 0; first < crashing.length; first += CONCURRENCY) {
    const batch = crashing.slice(first, first + CONCURRENCY)
    const crash = new Crash(site, batch)
    await Promise.all(batch.map((release) => judge(release, crash)))
  }
  return faults
}

interface RunOptions {
  /** The port of all backends. */
  readonly port: number
  readonly flags: readonly string[]
  readonly crash: Crash | undefined
}

interface TimedResult extends CairnRunResult {
  /** The time that the command was allowed, if it took longer. */
  readonly lateMs?: number
}

/** All that a failed release must leave as it was. */
interface Snapshot {
  readonly exported: string
  readonly answers: readonly (readonly string[])[]
  readonly nacosList: readonly string[]
}

class ReleaseRun implements AsyncDisposable {
  readonly #site: Site
  readonly #release: Release
  readonly #crash: Crash | undefined
  readonly #backends: Backends
  readonly #deployment: Deployment
  readonly #clients: Clients
  /** The member that gets the judged command. */
  readonly #member: number
  /** Resolves when the DNS client first gets an address that it did not get before. */
  readonly #switched = Promise.withResolvers<void>()

  constructor(site: Site, release: Release, { port, flags, crash }: RunOptions) {
    this.#site = site
    this.#release = release
    this.#crash = crash
    this.#backends = new Backends(port)
    this.#deployment = new Deployment(site, release, this.#backends, flags)
    this.#clients = new Clients(site, release, this.#backends)
    this.#member = crash?.member ?? site.pickMember(release.members[0])
  }

  async judge(): Promise<readonly string[]> {
    const faults: string[] = []
    try {
      await this.#deployment.deployHistory()
      await this.#waitForAnswers(this.#release.before)
      await this.#waitForUnroutedList()
      if (this.#release.change === 'replace all while failing open') await this.#failOpen()
      await this.#runRelease(await this.#takeSnapshot())
      await sleep(AFTERMATH_MS)
    } catch (error) {
      faults.push(error instanceof Error ? error.message : String(error))
    } finally {
      this.#crash?.leave(this.#release)
    }
    const strays = this.#clients.choices.flatMap((choice) => this.#findFault(choice) ?? [])
    return [...faults, ...strays.slice(0, 3)]
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#clients[Symbol.asyncDispose]()
    await this.#crash?.whenOver()
    await this.#deployment.remove()
    this.#backends[Symbol.dispose]()
  }

  async #failOpen(): Promise<void> {
    await this.#deployment.breakChecks()
    await this.#waitForAnswers(this.#release.before)
  }

  async #runRelease(snapshot: Snapshot): Promise<void> {
    const { before, disturbance, areLongStopped } = this.#release
    await this.#deployment.prepareIncoming()
    if (areLongStopped) await sleep(LONG_STOP_MS)
    const served = hostsOf(listServing(before))
    await this.#clients.start(({ client, host = '' }) => {
      if (client === 'DNS' && !served.includes(host)) this.#switched.resolve()
    })
    if (MEANWHILE.includes(disturbance)) return await this.#runBesideOthers()
    if (disturbance === 'two commits') return await this.#runInTwoCommits()
    if (disturbance === 'command killed' || disturbance === 'server killed')
      return await this.#runKilled(snapshot)
    return await this.#runToEnd(snapshot, disturbance === 'repeated at once')
  }

  /** Runs one command, or the same one twice at once. */
  async #runToEnd(snapshot: Snapshot, isTwice: boolean): Promise<void> {
    const { after, isGood, features, members } = this.#release
    using relay = await Relay.start(this.#site.server(this.#member).http)
    const urls = [relay.url, ...(isTwice ? [this.#urlOf(members[1])] : [])]
    const commands = Promise.all(urls.map((url) => this.#applyInTime(url)))
    if (this.#deployment.hasLateInstances) {
      await Promise.race([relay.whenSent(1), commands])
      await sleep(SLOW_START_MS)
      await this.#deployment.startLateInstances()
    }
    const results = await commands
    if (!isGood) {
      // The previous release exits with 1 if its time is up.
      const codes = this.#site.isOtherBuild ? [EXIT.RISK, EXIT.FAILED] : [EXIT.RISK]
      for (const result of results) expectCode('the bad release', result, ...codes)
      return await this.#expectUnchanged(snapshot)
    }
    // A twin that finds a large switch half done cannot tell who has made it, and gives up.
    const mayLose = isTwice && features.has('large') && results.some(({ code }) => code === 0)
    for (const result of results)
      if (!mayLose || result.code !== EXIT.RISK) expectCode('the good release', result, 0)
    this.#expectFewChecks(urls.length)
    await this.#waitForAnswers(after)
  }

  /** The first commit moves no traffic, so it fails only with `--wait`, for a dead instance. */
  async #runInTwoCommits(): Promise<void> {
    const { halfway, stopped, features } = this.#release
    const isAwaited = features.has('awaited commit')
    const mustFail = isAwaited && stopped.length > 0
    const timeout = !isAwaited ? 0 : mustFail ? BAD_TIMEOUT_SECONDS : GOOD_TIMEOUT_SECONDS
    const argv = [...this.#deployment.toCommand(halfway, timeout), ...(isAwaited ? ['--wait'] : [])]
    const result = await this.#site.run(argv, this.#urlOf(this.#release.members[1]))
    expectCode('the first commit', result, mustFail ? EXIT.FAILED : 0)
    if (mustFail && !stopped.some(({ host }) => result.stderr.includes(`${host}:`)))
      throw new Error(`the first commit names no dead instance. ${result.stderr}`)
    await this.#waitForAnswers(halfway)
    await this.#runToEnd(await this.#takeSnapshot(), false)
  }

  async #runKilled(snapshot: Snapshot): Promise<void> {
    const { after, isGood, features } = this.#release
    const { code, stderr } = await this.#applyAndKill()
    const isHeldUp = !isGood || this.#deployment.hasLateInstances
    if (isHeldUp) {
      if (code === 0) throw new Error(`the release succeeded without its instances. ${stderr}`)
      await this.#expectUnchanged(snapshot)
      if (!isGood) return
      await this.#deployment.startLateInstances()
      await sleep(LATE_SWITCH_MS)
    }
    const exported = await this.#deployment.export()
    if (isHeldUp && exported !== snapshot.exported) throw new Error('the killed release went on')
    expectCode(
      'the repeat of a killed release',
      await this.#applyInTime(this.#urlOf(this.#member)),
      0,
    )
    await this.#waitForAnswers(after)
    const whole = [await this.#deployment.export(), ...(code === 0 ? [] : [snapshot.exported])]
    // Only a large switch takes several writes.
    if (!whole.includes(exported) && !(features.has('large') && code !== 0))
      throw new Error(`the killed release (exit code ${code}) left this export: ${exported}`)
  }

  async #applyAndKill(): Promise<CairnRunResult> {
    const { after, killAfterMs } = this.#release
    const argv = this.#deployment.toCommand(after, this.#timeoutSeconds)
    using relay = await Relay.start(this.#site.server(this.#member).http)
    const delay = relay.whenSent(1).then(() => sleep(killAfterMs))
    const moment = Promise.race([delay, this.#switched.promise])
    if (this.#crash === undefined) return await this.#site.runAndKill(argv, relay.url, moment)
    return await this.#crash.join(this.#release, moment, () => this.#site.runOnce(argv, relay.url))
  }

  /** Runs other commands while the release waits, and then lets its instances pass. */
  async #runBesideOthers(): Promise<void> {
    const { after, newer, incoming, disturbance } = this.#release
    // The instances fail instead of being down, so that their checks show the release waiting.
    for (const { host } of incoming) this.#backends.behave(host, () => 'fail')
    await this.#deployment.startLateInstances()
    this.#backends.checkCounts.clear()
    const waiting = this.#applyInTime(this.#urlOf(this.#member))
    await eventually(() => {
      if (Math.max(...this.#countChecks(incoming)) <= SCHEDULED_CHECKS)
        throw new Error('the release does not try its instances')
    }, SETTLE_MS)
    const results = await this.#runOthers()
    const exported = await this.#deployment.export()
    for (const { host } of incoming) this.#backends.behave(host, () => 'pass')
    const subject = `the waiting release (${disturbance})`
    expectCode(subject, await waiting, newer === undefined ? 0 : EXIT.RISK)
    for (const result of results) expectCode('the newer command', result, 0)
    await this.#waitForAnswers(newer ?? after)
    if (newer !== undefined && (await this.#deployment.export()) !== exported)
      throw new Error(`${subject} has changed the service`)
  }

  /** Applies the newer version, or runs the bystanders. In a cluster, any member may get them. */
  async #runOthers(): Promise<readonly CairnRunResult[]> {
    const { newer, members } = this.#release
    await this.#deployment.start(newer?.backends ?? [])
    const commands =
      newer === undefined
        ? this.#deployment.listBystanders()
        : [this.#deployment.toCommand(newer, GOOD_TIMEOUT_SECONDS)]
    return await Promise.all(commands.map((argv) => this.#site.run(argv, this.#urlOf(members[1]))))
  }

  /** A change that waits for nothing must succeed even with no time at all. */
  get #timeoutSeconds(): number {
    const { isGood, mayWait } = this.#release
    if (!mayWait) return 0
    if (startsInPart(this.#release)) return PARTIAL_TIMEOUT_SECONDS
    return isGood ? GOOD_TIMEOUT_SECONDS : BAD_TIMEOUT_SECONDS
  }

  async #applyInTime(url: string): Promise<TimedResult> {
    const { after, isGood } = this.#release
    const timeoutMs = this.#timeoutSeconds * 1_000
    // A good release that is still waiting near its timeout waits in vain.
    const mayTimeOut = !isGood || startsInPart(this.#release)
    const allowedMs = SLACK_MS + (mayTimeOut ? timeoutMs + CHECK_TIMEOUT_MS : timeoutMs / 2)
    const limit = AbortSignal.timeout(allowedMs)
    const argv = this.#deployment.toCommand(after, this.#timeoutSeconds)
    const result = await this.#site.run(argv, url)
    return limit.aborted ? { ...result, lateMs: allowedMs } : result
  }

  /** Counts checks instead of seconds, because a busy host delays both alike. */
  #expectFewChecks(commands: number): void {
    const { before, incoming, fate, disturbance } = this.#release
    // Between two commits, the scheduled checks run for as long as the judge takes.
    if (disturbance === 'two commits') return
    const added = incoming.filter((backend) => !before.backends.includes(backend))
    const counts = this.#countChecks(added)
    if (fate === 'run' && counts.some((count) => count > CHECKS_MAX * commands))
      throw new Error(`the release waited for ${Math.max(...counts)} checks of a working instance`)
  }

  #countChecks(backends: readonly Backend[]): readonly number[] {
    return backends.map(({ host }) => this.#backends.checkCounts.get(host) ?? 0)
  }

  #urlOf(draw: number): string {
    return this.#site.server(this.#site.pickMember(draw)).url
  }

  #findFault({ client, host, wasRunning }: Choice): string | undefined {
    const { before, after, halfway, newer, isGood, disturbance, features } = this.#release
    if (host === undefined) return `the ${client} client got no address`
    const isUnrouted = client === 'Nacos' && features.has('no Nacos routing')
    const isIn = (version: Version): boolean =>
      hostsOf(isUnrouted ? version.backends : listServing(version)).includes(host)
    // A server that died while it had traffic fails requests, whatever the command does.
    if (isIn(before)) return undefined
    if (disturbance === 'two commits' && isIn(halfway) && wasRunning) return undefined
    if (!isGood) return `the bad release moved the ${client} client to ${host}`
    if (!isIn(newer ?? after)) return `the ${client} client strayed to ${host}`
    return wasRunning ? undefined : `the ${client} client went to ${host}, which was down`
  }

  /** Leaves out the registered servers that the judge stops, whose health changes anyway. */
  async #takeSnapshot(): Promise<Snapshot> {
    const { before, stopped } = this.#release
    const dying = hostsOf(stopped.filter((backend) => before.backends.includes(backend)))
    const answers = await this.#clients.listAnswers()
    const listed = this.#clients.list.filter(({ ip }) => !dying.includes(ip))
    return {
      exported: await this.#deployment.export(),
      answers: answers.map((hosts) => hosts.filter((host) => !dying.includes(host))),
      nacosList: listed.map((it) => `${it.ip} ${isUsable(it) ? 'usable' : 'idle'}`).toSorted(),
    }
  }

  async #expectUnchanged(before: Snapshot): Promise<void> {
    await sleep(AFTERMATH_MS)
    const after = await this.#takeSnapshot()
    const changes = (['exported', 'answers', 'nacosList'] as const)
      .filter((key) => !isDeepStrictEqual(before[key], after[key]))
      .map((key) => `${key} ${describeDifference(String(before[key]), String(after[key]))}`)
    if (changes.length > 0) throw new Error(`the failed release changed: ${changes.join('; ')}`)
  }

  /** Without routing, the subscriber also gets the idle instances, and may hear of them later. */
  async #waitForUnroutedList(): Promise<void> {
    const { before, features } = this.#release
    if (!features.has('no Nacos routing')) return
    await eventually(() => {
      const health = new Map(this.#clients.list.map(({ ip, healthy }) => [ip, healthy]))
      const wrong = hostsOf(before.backends).filter(
        (host) => health.get(host) !== this.#backends.isRunning(host),
      )
      if (wrong.length > 0) throw new Error(`the subscriber is wrong about ${wrong.join()}`)
    }, SETTLE_MS)
  }

  /** Waits until each member and the subscriber have all running servers of a version. */
  async #waitForAnswers(version: Version): Promise<void> {
    const isRouted = !this.#release.features.has('no Nacos routing')
    const serving = hostsOf(listServing(version))
    const expectHosts = (client: string, hosts: readonly string[], meant = serving): void => {
      const missing = serving.filter((it) => this.#backends.isRunning(it) && !hosts.includes(it))
      const extra = hosts.filter((host) => !meant.includes(host))
      // An answer has at most 64 addresses.
      if (extra.length > 0 || (missing.length > 0 && hosts.length < 64))
        throw new Error(`${client} lacks [${missing.join()}], and must not have [${extra.join()}]`)
    }
    await eventually(async () => {
      for (const hosts of await this.#clients.listAnswers()) expectHosts('DNS', hosts)
      const usable = this.#clients.list.filter(isUsable).map(({ ip }) => ip)
      expectHosts('the subscriber', usable, isRouted ? serving : hostsOf(version.backends))
    }, SETTLE_MS)
  }
}

/**
 * Returns true if the release selects a colour that is starting, apart from one dead instance.
 * Cairn cannot know that this one will never start, so it switches only at the timeout.
 */
function startsInPart({ change, fate, features }: Release): boolean {
  return change === 'revert' && fate === 'start slowly' && features.has('dead neighbour')
}

function expectCode(subject: string, result: TimedResult, ...right: readonly number[]): void {
  const { code, stderr, lateMs } = result
  if (lateMs !== undefined)
    throw new Error(`${subject} took over ${lateMs} ms. ${stderr.slice(-600)}`)
  if (code === null || !right.includes(code))
    throw new Error(`${subject} exited with ${code}. ${stderr.slice(-600)}`)
}

function describeDifference(before: string, after: string): string {
  const [earlier, later] = [new Set(before.split(/[\n,]/)), new Set(after.split(/[\n,]/))]
  const [lost, gained] = [earlier.difference(later), later.difference(earlier)].map((parts) =>
    [...parts].slice(0, 6).join(),
  )
  return `lost [${lost}] and gained [${gained}]`
}

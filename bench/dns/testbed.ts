import { join } from 'node:path'

import { readRss, serverCores, processTree } from '../process.ts'
import { Certificate } from './certificate.ts'
import type { DnsLoad } from './load-types.ts'
import type { NativeTools } from './native.ts'
import type { NativeLoad } from './load-types.ts'
import { buildPackets, INSTANCES, isStream, type Mix, questionsOf } from './packets.ts'
import { writeChanges, writePackets } from './packets-file.ts'
import { startUpstream } from './peers.ts'
import { type Cell, hasChurn, OPEN_WINDOW, type DnsBenchPlan, WARMUP_SECONDS } from './plan.ts'
import { canServe, isEcho, startCache, startDns, type SubjectName } from './subjects.ts'
import type { DnsSubject, DnsServerSetup } from './subject-types.ts'

/**
 * A paused server of one testbed. Caches are separate servers, so that forwarding adds no cost to
 * the other mixes.
 */

export interface RunningSubject {
  readonly name: SubjectName
  readonly at: DnsSubject
  /** RSS in MB with all names loaded. */
  readonly rss: number
}

export interface Size {
  readonly names: number
  readonly workers: number
}

export async function openTestbed(
  plan: DnsBenchPlan,
  size: Size,
  native?: NativeTools,
): Promise<Testbed> {
  await using stack = new AsyncDisposableStack()
  const { mixes, subjects } = plan
  const certificate = mixes.includes('dot') ? stack.use(await Certificate.make()) : undefined
  const stage = {
    ...size,
    instances: plan.instances ?? (size.names < MANY_NAMES ? INSTANCES : 1),
    cores: serverCores(size.workers),
    hasStatic: mixes.includes('static'),
    withCounters: plan.isVerified,
    isInside: plan.isInside,
    ...(certificate && { certificate }),
    ...(native && { native }),
  }
  const servers: RunningSubject[] = []
  const caches: RunningSubject[] = []
  const add = (to: RunningSubject[], name: SubjectName, at: DnsSubject): void => {
    stack.use(at.subject)
    at.subject.pause()
    const family = processTree(at.subject.pid)
    to.push({ name, at, rss: family.reduce((sum, pid) => sum + readRss(pid), 0) })
  }
  const isServing = (name: SubjectName): boolean =>
    mixes.some((mix) => mix !== 'cache' && canServe(name, mix))
  for (const name of subjects.filter((one) => isServing(one))) {
    add(servers, name, await startDns(name, stage))
  }
  if (mixes.includes('cache')) {
    const upstream = await startUpstream(size.names)
    stack.use(upstream.subject)
    for (const name of subjects.filter((one) => canServe(one, 'cache'))) {
      add(caches, name, await startCache(name, stage, upstream.dnsPort))
    }
  }
  return new Testbed({ plan, stage, servers, caches }, stack.move())
}

/** From this many names on, each has a single instance. */
const MANY_NAMES = 400_000

interface TestbedDeps {
  readonly plan: DnsBenchPlan
  readonly stage: DnsServerSetup
  readonly servers: readonly RunningSubject[]
  readonly caches: readonly RunningSubject[]
}

export class Testbed implements AsyncDisposable {
  readonly stage: DnsServerSetup
  readonly servers: readonly RunningSubject[]
  readonly #deps: TestbedDeps
  readonly #stack: AsyncDisposableStack
  readonly #files = new Set<string>()
  #runs = 0

  constructor(deps: TestbedDeps, stack: AsyncDisposableStack) {
    this.stage = deps.stage
    this.servers = deps.servers
    this.#deps = deps
    this.#stack = stack
  }

  contendersOf(mix: Mix): readonly RunningSubject[] {
    const { servers, caches } = this.#deps
    return mix === 'cache' ? caches : servers.filter(({ name }) => canServe(name, mix))
  }

  /** @param rate of an open loop; absent: a closed one. */
  loadOf(contender: RunningSubject, cell: Cell, rate?: number): DnsLoad {
    const { plan } = this.#deps
    const { names, instances, cores, native } = this.stage
    const { httpPort, subject } = contender.at
    const { mix, flight } = cell
    // Caches have an empty registry.
    const canChurn = typeof cell.churn === 'number' && cell.churn > 0 && mix !== 'cache'
    const perSecond = plan.isInside ? 0 : Number(cell.churn)
    const churn = canChurn && httpPort !== undefined && rate ? { httpPort, perSecond } : undefined
    return {
      ...this.#targetOf(contender.at, mix),
      pid: subject.pid,
      cores,
      mix,
      names,
      instances,
      seconds: plan.seconds,
      warmupSeconds: WARMUP_SECONDS,
      ...this.#windowOf(mix, rate),
      isSpread: flight === 'spread',
      isApart: cell.place === 'apart',
      ...(rate === undefined ? {} : { rate }),
      ...(churn === undefined ? {} : { churn }),
      ...(native === undefined || isStream(mix)
        ? {}
        : { native: this.#filesFor(native, contender, { mix, isChanging: churn !== undefined }) }),
    }
  }

  #windowOf(mix: Mix, rate?: number): { sockets: number; window: number } {
    const { sockets, window: closed } = this.#deps.plan
    const window = rate === undefined ? closed : OPEN_WINDOW
    return isStream(mix) ? { sockets: 20, window: 25 } : { sockets, window }
  }

  /**
   * Returns the generator's input files. Packets are written once; changes are written per run so
   * that none repeats.
   */
  #filesFor(
    { directory, blast }: NativeTools,
    { name }: RunningSubject,
    { mix, isChanging }: { mix: Mix; isChanging: boolean },
  ): NativeLoad {
    const { names, instances } = this.stage
    // Where weights change, an answer may hold fewer records: that is how DNS expresses weights.
    const least = isEcho(name) ? 'echo' : hasChurn(this.#deps.plan) ? 'one' : 'all'
    const packets = join(directory, `${mix}-${names}-${least}`)
    if (!this.#files.has(packets)) {
      const questions = questionsOf(mix, names, instances).map((question) =>
        Object.assign(question, leastOf(least, question.answers)),
      )
      writePackets(packets, buildPackets(questions))
      this.#files.add(packets)
    }
    if (!isChanging) return { blast, packets }
    const changes = join(directory, 'changes')
    writeChanges(changes, names, ++this.#runs)
    return { blast, packets, changes }
  }

  #targetOf(at: DnsSubject, mix: Mix): { port: number; certificate?: string } {
    if (mix !== 'dot') return { port: at.dnsPort }
    const { certificate } = this.stage
    if (at.dotPort === undefined || certificate === undefined) throw new Error('no DNS over TLS')
    return { port: at.dotPort, certificate: certificate.certificate }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync()
  }
}

function leastOf(least: string, answers: number): { answers: number; rcode?: number } {
  if (least === 'echo') return { answers: 0, rcode: 0 }
  return { answers: least === 'one' ? Math.min(1, answers) : answers }
}

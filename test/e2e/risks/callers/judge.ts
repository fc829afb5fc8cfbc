/**
 * Judges the guard by what callers get from services with real servers and running checks.
 *
 * Each round has its own three services (`layout.ts`), and makes a few changes to them
 * (`steps.ts`). Between the changes, servers die, recover, or keep working while their check fails.
 * Some die just before a change, so that Cairn still takes them for healthy.
 *
 * The judge runs each command without a flag. If the guard refuses, the judge accepts all risks,
 * and so learns what the change does. `verdict.ts` then says whether the guard was right.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { CallersResponse } from '../../../../src/api/callers.ts'
import type { ServiceResponse } from '../../../../src/api/services.ts'
import { EXIT } from '../../../../src/app/cli/exit-codes.ts'
import { forEachConcurrent } from '../../../../src/app/remote/for-each-concurrent.ts'
import { freeHttpPort } from '../../../support/free-port.ts'
import { runBesideOthers } from '../../../support/in-process.ts'
import { NacosApi } from '../../../support/nacos-api.ts'
import {
  eventually,
  runCairn,
  type CairnRunResult,
  type TestServer,
} from '../../../support/server.ts'
import { Relay } from '../relay.ts'
import { Callers } from './callers.ts'
import { Layout, type Instance, type Service } from './layout.ts'
import { Servers } from './servers.ts'
import { MOVES, openingsOf, type Ports, type Step } from './steps.ts'
import {
  hasReasonToWait,
  listHarms,
  mayHarmLater,
  movesTraffic,
  type Change,
  type Harm,
  type Observation,
} from './verdict.ts'

export const CHANGES_PER_ROUND = 8
/** A round mostly waits for the next check. */
const CONCURRENCY = 8
/** The time that a release gets for its trials, which a bad one uses up. */
const RELEASE_TIMEOUT_SECONDS = 3

export interface Findings {
  readonly faults: string[]
  /** How often each verb, each loss and each exception has occurred. */
  readonly counts: Map<string, number>
}

/** Runs a round for each seed. With `command`, that build runs the commands. */
export async function judgeCallers(
  server: TestServer,
  seeds: readonly number[],
  command?: string,
): Promise<Findings> {
  const ports = { web: await freeHttpPort(), wiki: await freeHttpPort(), db: await freeHttpPort() }
  const findings: Findings = { faults: [], counts: new Map() }
  await forEachConcurrent(seeds, CONCURRENCY, async (seed) => {
    await using round = new Round(seed, { server, ports, command, findings })
    await round.run()
  })
  return findings
}

interface Setting {
  readonly server: TestServer
  readonly ports: Ports
  readonly command: string | undefined
  readonly findings: Findings
}

/** The results of one command. `strict` is that of an earlier run with `--safe`, if there was one. */
interface Results {
  readonly strict: CairnRunResult | undefined
  readonly plain: CairnRunResult
}

class Round implements AsyncDisposable {
  readonly #setting: Setting
  readonly #layout: Layout
  readonly #servers: Servers
  readonly #callers: Callers
  readonly #api: NacosApi
  /** All that has happened so far, for the report of a fault. */
  readonly #story: string[] = []

  constructor(seed: number, setting: Setting) {
    const { server, ports } = setting
    this.#setting = setting
    this.#layout = new Layout(seed)
    this.#servers = new Servers(server.url, this.#layout, ports)
    this.#callers = new Callers(server, this.#layout)
    this.#api = new NacosApi(server.url)
  }

  async run(): Promise<void> {
    const layout = this.#layout
    const openings = [...openingsOf(layout.seed)]
    try {
      await this.#deploy()
      for (let made = 0; made < CHANGES_PER_ROUND;) {
        const opening = openings.shift()
        // Nothing else happens during the openings, so that each finds the state that it is about.
        if (opening === undefined) await this.#disturb()
        const step = (opening ?? layout.pick(MOVES))(layout, this.#setting.ports)
        if (step === undefined) continue
        await this.#judge(step, opening === undefined ? this.#drawVictims(step) : [])
        await this.#stopDrainedApplications(step)
        made++
      }
    } catch (error) {
      this.#fail(String(error))
    }
  }

  /** Removes all instances, whose checks would otherwise slow down the rest of a long run. */
  async [Symbol.asyncDispose](): Promise<void> {
    const layout = this.#layout
    for (const instance of layout.instances)
      if (instance.isEphemeral) await this.#servers.stopApplication(instance)
    for (const service of layout.services) {
      const query = `serviceName=${layout.nameOf(service)}&owner=${layout.nameOf('git')}`
      const path = `/cairn/v1/service/definition?${query}&acceptAll=true`
      // A stalled server may give up halfway, and asks for a repeat.
      await eventually(() => this.#api.call('DELETE', path))
    }
    this.#callers[Symbol.dispose]()
    this.#servers[Symbol.dispose]()
  }

  /** Starts the services, and waits until Cairn has recorded the lookups of their callers. */
  async #deploy(): Promise<void> {
    const layout = this.#layout
    this.#story.push(describeLayout(layout))
    for (const instance of layout.instances) {
      if (instance.isEphemeral) await this.#servers.startApplication(instance)
      else await this.#servers.put(instance, 'passing')
    }
    expectSuccess(await this.#runCommand([...this.#toApply(30), '--accept-all']))
    await this.#observe()
    const asked = this.#callers.all.filter(({ kind }) => ['main name', 'extra name'].includes(kind))
    await eventually(async () => {
      const responses = layout.services.map((it) =>
        this.#get<CallersResponse>('service/callers', it),
      )
      const names = (await Promise.all(responses)).flatMap((it) => it.names)
      if (names.filter(({ lastAskedAt }) => lastAskedAt !== null).length !== asked.length)
        throw new Error(`the recorded lookups are ${JSON.stringify(names)}`)
    })
  }

  /** Now and then, changes the condition of one server, or of all that a service has. */
  async #disturb(): Promise<void> {
    const { pick, instances } = this.#layout
    const service = pick(['web', 'wiki'])
    const all = instances.filter((it) => it.service === service)
    const condition = pick(['passing', 'passing', 'failing', 'failing', 'dead'] as const)
    const one = all.length === 0 ? [] : [pick(all)]
    for (const instance of pick([[], [], [], one, all])) {
      this.#story.push(`${describe(instance)} is ${condition}`)
      if (!instance.isRegistered) await this.#servers.startApplication(instance)
      await this.#servers.put(instance, condition)
    }
  }

  /** Now and then, returns the servers of one job that could receive the traffic of a step. */
  #drawVictims({ services, leaving }: Step): readonly Instance[] {
    const { pick, instances } = this.#layout
    const receivers = instances.filter(
      (it) =>
        it.service !== 'db' &&
        services.includes(it.service) &&
        it.condition === 'passing' &&
        !leaving.includes(it),
    )
    if (receivers.length === 0 || pick([true, false])) return []
    const victim = pick(receivers)
    return pick([[victim], receivers.filter(({ job }) => job === victim.job), receivers])
  }

  /** A drained application is usually stopped next, and then deregisters. */
  async #stopDrainedApplications({ verb, leaving }: Step): Promise<void> {
    if (verb !== 'instance drain' && verb !== 'host drain') return
    for (const instance of leaving) {
      if (!instance.isEphemeral || this.#layout.pick([true, false, false])) continue
      this.#story.push(`${describe(instance)} deregisters`)
      await this.#servers.stopApplication(instance)
    }
  }

  async #judge(step: Step, victims: readonly Instance[]): Promise<void> {
    const { successor } = step
    const before = await this.#observe()
    step.record()
    if (successor !== undefined) await this.#servers.put(successor, successor.condition)
    // A release that takes no working server from any caller must wait for nothing.
    const timeout = movesTraffic(step, before) ? RELEASE_TIMEOUT_SECONDS : 0
    const argv = step.verb === 'apply' ? this.#toApply(timeout) : step.argv
    this.#story.push(...victims.map((it) => `${describe(it)} dies unnoticed`), describeStep(step))

    const isStrict = this.#layout.pick([true, false, false])
    const first = await this.#runAfterDeaths(isStrict ? [...argv, '--safe'] : argv, victims)
    const strict = isStrict ? first : undefined
    const plain = isStrict && first.code !== 0 ? await this.#runCommand(argv) : first
    if (plain.code !== 0 && victims.length === 0) {
      const answers = await this.#callers.ask()
      if (!isDeepStrictEqual([...answers], [...before.answers]))
        this.#fail('the refused command has changed an answer')
    }
    const last =
      plain.code === EXIT.RISK ? await this.#runCommand([...argv, '--accept-all']) : plain
    // No flag lets a command promote a canary that cannot answer.
    if (step.verb === 'promote' && last.code === EXIT.FAILED && !this.#hasLiveCanary(before)) return
    expectSuccess(last)
    this.#compare({ step, before, victims, after: await this.#observe() }, { strict, plain })
  }

  #hasLiveCanary({ answers }: Observation): boolean {
    const layout = this.#layout
    const canary = layout.instances.find(({ job }) => job === 'canary')
    const name = `${layout.nameOf('v2')}.nacos`
    const isAnswered = answers.entries().some(([it, hosts]) => it.name === name && hosts.length > 0)
    return canary?.condition === 'passing' && isAnswered && layout.live === 'blue'
  }

  #compare(change: Change, { strict, plain }: Results): void {
    const { step, victims } = change
    const harms = listHarms(change)
    const certain = harms.filter(({ isCertain }) => isCertain)
    const mayRefuse = harms.some(isRefusing) || hasReasonToWait(change) || mayHarmLater(change)
    const fail = (problem: string, subjects: readonly Harm[], text = ''): void =>
      this.#fail(
        `${problem} [${subjects.map((it) => describeHarm(it, change)).join('; ')}] ${text}`,
      )

    if (plain.code === 0 && certain.some(isRefusing))
      fail('let through', certain.filter(isRefusing))
    if (plain.code !== 0 && !mayRefuse) fail('refused in vain', harms, plain.stderr)
    if (strict?.code === 0 && certain.length > 0) fail('--safe let through', certain)
    // Other changes have further risks, such as a deleted name, which the judge of names knows.
    const takesOut = step.leaving.length > 0 && !['apply', 'service delete'].includes(step.verb)
    if (strict !== undefined && strict.code !== 0 && takesOut && harms.length === 0)
      fail('--safe refused in vain', harms, strict.stderr)

    const { counts } = this.#setting.findings
    const events = certain.map(
      ({ caller, loss, exception }) => exception ?? `${caller.kind}: ${loss}`,
    )
    if (victims.length > 0)
      events.push(certain.some(isRefusing) ? 'dead receiver' : 'harmless death')
    for (const event of new Set([step.verb, ...events]))
      counts.set(event, (counts.get(event) ?? 0) + 1)
  }

  /** Waits until Cairn's checks have caught up with the servers, and then lets each caller ask. */
  async #observe(): Promise<Observation> {
    const { services, instances } = this.#layout
    const [web] = await Promise.all(services.map((it) => eventually(() => this.#readSettled(it))))
    for (const instance of instances) instance.hasPassed ||= instance.condition === 'passing'
    return {
      answers: await this.#callers.ask(),
      conditions: new Map(instances.map((it) => [it, it.condition])),
      share: Number(web?.metadata['dns.split']?.split(':')[1]),
    }
  }

  async #readSettled(service: Service): Promise<ServiceResponse> {
    const response = await this.#get<ServiceResponse>('service', service)
    for (const instance of this.#layout.instancesOf(service)) {
      if (!instance.isRegistered) continue
      const listed = response.instances.find(({ ip }) => ip === instance.host)
      const isHealthy = listed !== undefined && listed.failure === undefined
      const lacksRole = service === 'db' && listed?.state === 'well' && listed.role !== instance.job
      if (isHealthy !== (instance.condition === 'passing') || lacksRole)
        throw new Error(`${describe(instance)} stays ${JSON.stringify(listed)}`)
    }
    return response
  }

  async #get<Response>(path: string, service: Service): Promise<Response> {
    const query = `serviceName=${this.#layout.nameOf(service)}`
    return JSON.parse(await this.#api.call('GET', `/cairn/v1/${path}?${query}`)) as Response
  }

  /** Writes the service file, and returns the command that applies it. */
  #toApply(timeoutSeconds: number): readonly string[] {
    const { server, ports } = this.#setting
    const owner = this.#layout.nameOf('git')
    const path = join(server.folder, `${owner}.toml`)
    writeFileSync(path, this.#layout.formatFile(ports))
    return ['apply', path, `--owner=${owner}`, '--prune', `--timeout=${timeoutSeconds}`]
  }

  /**
   * Stops the victims' servers when the command connects, and only then lets its requests through.
   * A command may take so long to start that a scheduled check would notice an earlier death.
   */
  async #runAfterDeaths(
    argv: readonly string[],
    victims: readonly Instance[],
  ): Promise<CairnRunResult> {
    if (victims.length === 0) return await this.#runCommand(argv)
    const gate = Promise.withResolvers<void>()
    using relay = await Relay.start(this.#setting.server.http, gate.promise)
    const result = this.#runCommand(argv, relay.url)
    await Promise.race([relay.whenConnected(), result])
    for (const victim of victims) await this.#servers.put(victim, 'dead')
    gate.resolve()
    return await result
  }

  /** Like a pipeline, repeats a command that a stalled server has told to try again. */
  #runCommand(argv: readonly string[], url = this.#setting.server.url): Promise<CairnRunResult> {
    const { command } = this.#setting
    const words = [...argv, '--server', url]
    return eventually(async () => {
      const result = await (command === undefined
        ? runBesideOthers(words)
        : runCairn(words, { command }))
      if (result.code === EXIT.TRY_AGAIN) throw new Error(result.stderr)
      return result
    })
  }

  #fail(problem: string): void {
    const { seed } = this.#layout
    this.#setting.findings.faults.push(`seed ${seed}: ${problem} after: ${this.#story.join(' | ')}`)
  }
}

function isRefusing({ exception }: Harm): boolean {
  return exception === undefined
}

function expectSuccess({ code, stderr }: CairnRunResult): void {
  if (code !== 0) throw new Error(`the command exited with ${code}: ${stderr}`)
}

function describe({ job, host }: Instance): string {
  return `${job} ${host}`
}

function describeLayout({ instances, share, askedNames, subscribedCluster }: Layout): string {
  const parts = instances.map(
    (it) => `${describe(it)} ${it.cluster} ${it.protocol}${it.isEphemeral ? ' ephemeral' : ''}`,
  )
  const callers = `lookups of [${askedNames.join()}], subscriber of ${subscribedCluster ?? 'nothing'}`
  return `${parts.join(', ')}, canary at ${share}%, ${callers}`
}

function describeStep({ verb, argv, leaving, successor }: Step): string {
  if (verb !== 'apply') return `cairn ${argv.join(' ')}`
  const added = successor === undefined ? '' : `, with ${successor.host} (${successor.condition})`
  return `cairn apply without ${leaving.map(describe).join(' and ')}${added}`
}

function describeHarm({ caller, loss, exception }: Harm, { before, after }: Change): string {
  const [had, has] = [before, after].map(({ answers }) => answers.get(caller)?.join() || 'nothing')
  const excuse = exception === undefined ? '' : `, excused as ${exception}`
  return `${caller.kind} ${caller.name} lost its ${loss} (${had}, then ${has})${excuse}`
}

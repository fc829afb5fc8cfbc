/**
 * Judges the guard under commands that run at the same time, through one member or several.
 * `draw-race.ts` says which exit codes and answers are right, so two harmful changes must not both
 * pass, and two harmless ones must.
 *
 * Races run in batches, whose other races are the harmless changes of a busy site. In every fourth
 * batch, a command is killed. In another fourth, the server of one command is.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { EXIT } from '../../../src/app/cli/exit-codes.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { sendRequest } from '../../support/send-request.ts'
import { eventually, type CairnRunResult } from '../../support/server.ts'
import {
  answersOf,
  drawRace,
  listRightAnswers,
  type Answers,
  type Outcome,
  type Race,
  type Step,
} from './draw-race.ts'
import { Relay } from './relay.ts'
import type { Site } from './site.ts'

const BATCH = 4
const VICTIMS = ['nobody', 'command', 'nobody', 'server'] as const
/** The time in which every member must have the result of a race. */
const SETTLE_MS = 20_000

type Victim = (typeof VICTIMS)[number]

export interface RaceResults {
  readonly faults: readonly string[]
  readonly outcomes: Readonly<Record<Outcome, number>>
}

/** Runs the races of `count` seeds, beginning with `first`. */
export async function judgeRaces(site: Site, first: number, count: number): Promise<RaceResults> {
  const runs = Array.from({ length: count }, (_, i) => new RaceRun(site, first + i))
  const faults: string[] = []
  const passed: RaceRun[] = []
  for (let index = 0; index * BATCH < count; index++) {
    const batch = runs.slice(index * BATCH, (index + 1) * BATCH)
    const victim = VICTIMS[index % VICTIMS.length] ?? 'nobody'
    await Promise.all(batch.map((run) => run.prepare()))
    await Promise.all(batch.map((run, i) => run.race(victim, i === 0)))
    for (const run of batch) {
      const fault = await run.findFault()
      if (fault === undefined) passed.push(run)
      else faults.push(fault)
    }
  }
  // A killed command's request may have been written late, and a restart may have lost a write.
  for (const run of passed) faults.push(...[(await run.findFault()) ?? []].flat())
  const outcomes = { made: 0, refused: 0, unknown: 0 }
  for (const outcome of runs.flatMap((run) => run.outcomes)) outcomes[outcome]++
  return { faults, outcomes }
}

class RaceRun {
  readonly #site: Site
  readonly #race: Race
  /** True to add `--safe`, without which the previous release refuses nothing. */
  readonly #isStrict: boolean
  #victim: Victim = 'nobody'
  #results: readonly CairnRunResult[] = []

  constructor(site: Site, seed: number) {
    this.#site = site
    this.#race = drawRace(seed)
    this.#isStrict = site.isOtherBuild
  }

  get outcomes(): readonly Outcome[] {
    return this.#results.map(({ code }) => {
      if (code === 0) return 'made'
      return code === EXIT.RISK ? 'refused' : 'unknown'
    })
  }

  async prepare(): Promise<void> {
    const { names, start, spareHost } = this.#race
    for (const { host, version } of start.instances) await this.#add(names.main, host, version)
    await this.#add(names.spare, spareHost, '1')
    await this.#put('record', { name: names.alias, type: 'CNAME', values: names.main })
    await eventually(() => this.#expectAnswers([answersOf(this.#race, start)]))
  }

  /** Runs the commands. If the race `isTrigger`, its first command decides when the victim dies. */
  async race(victim: Victim, isTrigger: boolean): Promise<void> {
    const site = this.#site
    const { steps, killAfterMs } = this.#race
    this.#victim = victim
    using stack = new DisposableStack()
    const gate = Promise.withResolvers<void>()
    const members = steps.map(({ member }) => site.pickMember(member))
    const relays: Relay[] = []
    for (const member of members)
      relays.push(stack.use(await Relay.start(site.server(member).http, gate.promise)))
    const moment = Promise.resolve(relays[0]?.whenSent(1)).then(() => sleep(killAfterMs))

    const commands = steps.map((step, i) => {
      const [argv, url] = [this.#toArgv(step), relays[i]?.url ?? '']
      if (victim === 'command' && isTrigger && i === 0) return site.runAndKill(argv, url, moment)
      return victim === 'server' ? site.runOnce(argv, url) : site.run(argv, url)
    })
    await Promise.all(relays.map((relay, i) => Promise.race([relay.whenConnected(), commands[i]])))
    gate.resolve()
    if (victim === 'server' && isTrigger) {
      await Promise.race([moment, commands[0]])
      await site.crash(members[0] ?? 0)
    }
    this.#results = await Promise.all(commands)
  }

  async findFault(): Promise<string | undefined> {
    const hasFailed = this.#results.some(({ code }) => ![0, EXIT.RISK, null].includes(code))
    if (hasFailed && this.#victim !== 'server') return this.#describe('a command failed')
    const right = listRightAnswers(this.#race, this.outcomes, this.#isStrict)
    if (right.length === 0) {
      const isRefused = this.outcomes.includes('refused')
      return this.#describe(isRefused ? 'no order has these refusals' : 'no command was refused')
    }
    return await eventually(() => this.#expectAnswers(right), SETTLE_MS).then(
      () => undefined,
      (error: unknown) => this.#describe(String(error)),
    )
  }

  #describe(problem: string): string {
    const { seed, steps } = this.#race
    const commands = steps.map(({ argv, member }, i) => {
      const { code, stderr = '' } = this.#results[i] ?? {}
      const place = `member ${this.#site.pickMember(member)}`
      return `${argv.join(' ')} (${place}) exited with ${code} ${JSON.stringify(stderr)}`
    })
    return `race ${seed}, ${this.#victim} killed: ${problem}: ${commands.join('; ')}`
  }

  #toArgv({ argv, file }: Step): readonly string[] {
    // The previous release has `--timeout` only together with `--wait`.
    const flags = this.#isStrict ? ['--safe', ...(file === undefined ? [] : ['--wait'])] : []
    if (file === undefined) return [...argv, ...flags]
    const path = join(this.#site.folder, `race${this.#race.seed}.toml`)
    writeFileSync(path, file)
    return [...argv, path, ...flags]
  }

  #add(name: string, ip: string, version: string): Promise<void> {
    const serviceName = name.replace('.nacos', '')
    return this.#put('instance', { serviceName, ip, port: '0', metadata: `v=${version}` })
  }

  async #put(path: string, form: Record<string, string>): Promise<void> {
    const query = new URLSearchParams(form).toString()
    const url = `${this.#site.server(0).url}/cairn/v1/${path}?${query}`
    const response = await sendRequest(url, { method: 'PUT' })
    const text = await response.text()
    if (!response.ok) throw new Error(`PUT /${path} failed: ${text}`)
  }

  /** Throws unless all members give the same answers, and these are among the right ones. */
  async #expectAnswers(right: readonly Answers[]): Promise<void> {
    const all = await Promise.all(this.#site.servers.map(({ dns }) => this.#lookUp(dns)))
    if (right.some((answers) => all.every((it) => isDeepStrictEqual(it, answers)))) return
    throw new Error(`the answers are ${JSON.stringify(all)}, not one of ${JSON.stringify(right)}`)
  }

  async #lookUp(port: number): Promise<Answers> {
    using dns = new DnsClient(port)
    const { names } = this.#race
    const listAll = async (name: string): Promise<readonly string[]> =>
      (await dns.addresses(`_all.${name}`)).toSorted()
    const [alias] = (await dns.query(names.alias, 'CNAME')).answers ?? []
    return {
      main: await listAll(names.main),
      spare: await listAll(names.spare),
      alias: alias?.type === 'CNAME' ? await listAll(alias.data) : [],
    }
  }
}

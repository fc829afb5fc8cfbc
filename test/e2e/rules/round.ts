/**
 * A round is a chain of random steps on two new services, one ephemeral and one persistent, which
 * share some of their hosts. After each step, every output must come to agree with the model.
 *
 * The round's seed determines all steps, so a round can be repeated alone. Each round leaves out
 * some kinds of step. The others then follow each other more often, and a fault in one kind does
 * not hide those in the rest.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { SeededRng } from '../../../src/kernel/rng.ts'
import { DnsClient } from '../../support/dns-client.ts'
import { eventually, type TestServer } from '../../support/server.ts'
import { Api } from './api.ts'
import { Model, type Place } from './model.ts'
import * as outputs from './outputs.ts'
import { STEPS, type Step } from './steps.ts'

const USERS: readonly string[] = ['ann', 'bob']
/** Both users pass this label, whose drains belong to neither of them. */
const LABEL = 'pipeline'
/** The chances that a round has a kind of step. Each round draws one of them. */
const KIND_CHANCES = [0.4, 0.6, 0.9]
/** A bridge sends a service only twice a second, so faster polling would just cost CPU time. */
const EXPORT_PAUSE_MS = 80

/** The servers on which rounds are played. */
export interface RuleSite {
  /** The servers that run and have a quorum. */
  readonly servers: readonly TestServer[]
  /** The registry to which a bridge exports all services. */
  readonly remote?: TestServer
  /** The API key of each of `USERS`. */
  readonly keys: ReadonlyMap<string, string>
  readonly isPreviousRelease: boolean
  readonly stepsPerRound: number
  /** The time that the outputs get to follow a step. Only a round that fails waits so long. */
  readonly patienceMs: number
  /** Returns what happens to the servers in a round, in order. The round draws the moments. */
  listEvents(seed: number): readonly ((round: Round) => Promise<void>)[]
  /** Brings back the servers that a failed round has left out of service. */
  recover?(): Promise<void>
}

export interface Actor {
  readonly user: string
  readonly label: string | undefined
  /** The owner of the drains that the actor makes. */
  readonly owner: string
  readonly text: string
}

/** Plays rounds with consecutive seeds. Returns the steps and the fault of each that has failed. */
export async function playRounds(
  site: RuleSite,
  firstSeed: number,
  steps: number,
): Promise<readonly string[]> {
  const faults: string[] = []
  for (let i = 0; i * site.stepsPerRound < steps; i++) {
    const round = new Round(site, firstSeed + i)
    try {
      await round.play()
    } catch (error) {
      faults.push([`TESTS_SEED=${firstSeed + i}`, ...round.log, String(error)].join('\n  '))
      await site.recover?.()
    }
    await round.stopApplications()
  }
  return faults
}

export class Round {
  readonly model: Model
  readonly log: string[] = []
  readonly #site: RuleSite
  readonly #seed: number
  readonly #rng: SeededRng

  constructor(site: RuleSite, seed: number) {
    this.#site = site
    this.#seed = seed
    this.#rng = new SeededRng(seed)
    // With two instances per service, a drain more often meets the last one.
    const size = this.happens(0.5) ? 2 : 3
    const places = listPlaces(seed).filter((_, i) => i % 3 < size)
    this.model = new Model(places)
  }

  get isPreviousRelease(): boolean {
    return this.#site.isPreviousRelease
  }

  async play(): Promise<void> {
    const { stepsPerRound } = this.#site
    const chance = this.pick(KIND_CHANCES)
    const kinds = Object.keys(STEPS).filter((kind) => kind === 'start' || this.happens(chance))
    const events = this.#site.listEvents(this.#seed)
    // Each event has its own part of the round, so that they keep their order.
    const partLength = Math.floor(stepsPerRound / Math.max(1, events.length))
    const moments = events.map((_, i) => i * partLength + (this.#rng.u32() % partLength))
    await this.#startApplications()
    for (let i = 0; i < stepsPerRound; i++) {
      const before = this.model.copy()
      const event = events[moments.indexOf(i)]
      await (event === undefined ? this.#takeStep(kinds) : event(this))
      await this.#expectOutputs(before)
    }
  }

  async stopApplications(): Promise<void> {
    for (const place of this.model.registrations.keys()) await this.api().deregister(place)
  }

  /** Returns the API of a random server, for a user or for an application. */
  api(user?: string): Api {
    return new Api(this.pick(this.#site.servers).url, this.#site.keys.get(user ?? ''))
  }

  drawActor(): Actor {
    const user = this.pick(USERS)
    const label = this.happens(0.3) ? LABEL : undefined
    return { user, label, owner: label ?? user, text: label ? `${user} as ${label}` : user }
  }

  happens(chance: number): boolean {
    return this.#rng.f64() < chance
  }

  pick<T>(items: readonly T[]): T {
    return items[this.#rng.u32() % items.length] as T
  }

  note(line: string): void {
    this.log.push(line)
  }

  /** Waits until the servers agree with the model, whatever they return while they catch up. */
  async awaitOutputs(): Promise<void> {
    await this.#expectOutputs(new Model(this.model.places))
  }

  /** Throws if a server gives its callers an instance that rules hold out in all these states. */
  async expectHeldOut(server: TestServer, states: readonly Model[]): Promise<void> {
    const [leak] = (await this.#read(server, states)).leaks
    if (leak !== undefined) throw new Error(leak)
  }

  async #startApplications(): Promise<void> {
    const before = this.model.copy()
    for (const place of this.model.places) {
      await this.api().register(place)
      this.model.start(place, true)
    }
    await this.#expectOutputs(before)
  }

  /** Takes a step of the round's kinds. If none of those is possible, an application restarts. */
  async #takeStep(kinds: readonly string[]): Promise<void> {
    const untried = [...kinds]
    while (untried.length > 0) {
      const [kind = ''] = untried.splice(this.#rng.u32() % untried.length, 1)
      if (await (STEPS[kind] as Step)(this)) return
    }
    await STEPS['restart']?.(this)
  }

  /**
   * Waits until all outputs agree with the model. They may lag, but not even for a moment may a
   * caller get an instance that a rule holds out both before and after the step.
   */
  async #expectOutputs(before: Model): Promise<void> {
    for (const server of this.#site.servers) {
      const leak = await eventually(async () => {
        const { readings, leaks } = await this.#read(server, [before, this.model])
        if (leaks.length === 0) expectRight(readings)
        return leaks[0]
      }, this.#site.patienceMs)
      if (leak !== undefined) throw new Error(leak)
    }
    if (this.#site.remote !== undefined) await this.#expectExports(new Api(this.#site.remote.url))
  }

  async #expectExports(remote: Api): Promise<void> {
    for (const service of this.model.services) {
      await eventually(async () => {
        const reading = await outputs.readExport(remote, this.model, service)
        if (!outputs.isRight(reading)) await sleep(EXPORT_PAUSE_MS)
        expectRight([reading])
      }, this.#site.patienceMs)
    }
  }

  async #read(
    server: TestServer,
    states: readonly Model[],
  ): Promise<{ readings: outputs.Reading[]; leaks: string[] }> {
    using dns = new DnsClient(server.dns)
    const api = new Api(server.url)
    const readings: outputs.Reading[] = []
    const leaks: string[] = []
    for (const service of this.model.services) {
      const answers = await outputs.readAnswers(api, dns, this.model, service)
      readings.push(...answers, await outputs.readStatus(api, this.model, service))
      const heldOut = this.model.places.filter(
        (place) => place.service === service && states.every((state) => state.isHeldOut(place)),
      )
      for (const { ip } of heldOut) {
        const leaking = answers.filter(({ actual }) => actual.includes(ip))
        leaks.push(...leaking.map(({ output }) => `${output} has ${ip}, which a rule holds out`))
      }
    }
    return { readings, leaks }
  }
}

function expectRight(readings: readonly outputs.Reading[]): void {
  const wrong = readings.filter((reading) => !outputs.isRight(reading))
  if (wrong.length > 0) throw new Error(wrong.map(outputs.describeReading).join('\n  '))
}

/** Rounds share their servers, so each has services and loopback addresses of its own. */
function listPlaces(seed: number): readonly Place[] {
  const network = `127.${10 + ((seed >> 8) % 200)}.${seed % 256}`
  const web = { service: `web-${seed}`, isEphemeral: true }
  const store = { service: `store-${seed}`, isEphemeral: false }
  return [
    { ...web, ip: `${network}.1`, cluster: 'east', version: 'v1' },
    { ...web, ip: `${network}.2`, cluster: 'east', version: 'v2' },
    { ...web, ip: `${network}.3`, cluster: 'west', version: 'v1' },
    { ...store, ip: `${network}.2`, cluster: 'east', version: 'v1' },
    { ...store, ip: `${network}.4`, cluster: 'west', version: 'v2' },
    { ...store, ip: `${network}.3`, cluster: 'west', version: 'v1' },
  ]
}

/** Creates `USERS`, and returns their keys. */
export async function addUsers(server: TestServer): Promise<ReadonlyMap<string, string>> {
  const keys = new Map<string, string>()
  for (const user of USERS) keys.set(user, await new Api(server.url).addUser(user))
  return keys
}

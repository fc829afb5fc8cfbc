// The program that `runLab` starts in its namespaces. It runs the steps of a plan and prints one
// line of JSON with their results.

import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../eventually.ts'
import type { LabPlan, StepName, StepResult } from './lab.ts'
import { NameServers } from './name-servers.ts'
import { HOSTS, PORT, startPair, type DatabaseNode, type DatabasePair } from './pairs.ts'
import { countWrites, Writer } from './writer.ts'

/** Numbers of write attempts that span two and three check intervals. */
const TWO_INTERVALS = 20
const THREE_INTERVALS = 30
const CONTROL_ATTEMPTS = 50

/** The addresses whose packets are dropped. */
const unreachable = new Set<string>()

type StepOutcome = Partial<Pick<StepResult, 'delayMs'>>

class Scenarios {
  readonly #pair: DatabasePair
  readonly #servers: NameServers
  readonly #writer: Writer
  #primary: DatabaseNode
  #other: DatabaseNode

  constructor(pair: DatabasePair, servers: NameServers) {
    this.#pair = pair
    this.#servers = servers
    ;[this.#primary, this.#other] = pair.nodes
    this.#writer = new Writer('db.nacos', (host) => pair.write(host))
  }

  async setUp(): Promise<void> {
    await this.#declare('db', { 'dns.route': 'role=primary' })
    await this.#waitUntilStable()
  }

  async run(step: StepName): Promise<StepResult> {
    if (step === 'control') return await this.#control()
    const startedAt = Date.now()
    const outcome = await this.#steps[step]()
    await this.#writer.settle()
    const attempts = this.#writer.since(startedAt)
    const toOther = attempts.filter(({ addresses }) => addresses.includes(this.#other.host))
    return { step, ...countWrites(attempts), otherAnswers: toOther.length, ...outcome }
  }

  readonly #steps: Record<Exclude<StepName, 'control'>, () => Promise<StepOutcome>> = {
    crash: () => this.#failOver(() => this.#primary.kill()),
    hostLoss: () =>
      this.#failOver(async () => {
        setReachable(this.#primary.host, false)
        await this.#primary.kill()
      }),
    crashWithOwner: () =>
      this.#failOver(async () => {
        await this.#primary.kill()
        await this.#servers.killOwner('db')
      }),
    rejoin: async () => {
      setReachable(this.#other.host, true)
      await Promise.all([this.#other.rejoin(), this.#servers.startStopped()])
      await this.#waitUntilStable()
      return {}
    },
    switchover: async () => {
      const instance = { serviceName: 'db', ip: this.#primary.host, port: `${PORT}` }
      await this.#servers.request('POST', '/cairn/v1/instance/drain', instance)
      await eventually(async () => {
        const attempts = await this.#writer.next(1)
        if (attempts.some(({ outcome }) => outcome !== 'unresolved')) throw new Error('not drained')
      })
      await this.#writer.settle()
      const outcome = await this.#switchOver()
      await this.#servers.request('DELETE', '/cairn/v1/instance/drain', instance)
      return outcome
    },
    switchoverWithoutDrain: () => this.#switchOver(),
    returnAsPrimary: () =>
      this.#observeSuperseded(async () => {
        setReachable(this.#other.host, true)
        await this.#other.restart()
      }),
    restartCairn: () => this.#observeSuperseded(() => this.#servers.restart()),
    killOwner: () => this.#observeSuperseded(() => this.#servers.killOwner('db')),
    isolatePrimary: () => this.#observeSuperseded(() => setReachable(this.#primary.host, false)),
    reconnectPrimary: () => this.#observeSuperseded(() => setReachable(this.#primary.host, true)),
  }

  async #declare(serviceName: string, metadata: Readonly<Record<string, string>>): Promise<void> {
    const service = { serviceName, metadata: JSON.stringify(metadata) }
    await this.#servers.request('POST', '/nacos/v1/ns/service', service)
    const check = JSON.stringify(this.#pair.check)
    await this.#servers.request('PUT', '/cairn/v1/service/check', { serviceName, check })
    for (const ip of HOSTS) {
      const instance = { serviceName, ip, port: `${PORT}`, ephemeral: 'false' }
      await this.#servers.request('POST', '/nacos/v1/ns/instance', instance)
    }
  }

  /** Writes to a service with the same instances and check, but without the role route. */
  async #control(): Promise<StepResult> {
    await this.#declare('control', {})
    using writer = new Writer('control.nacos', (host) => this.#pair.write(host))
    await writer.waitForWrite(this.#primary.host)
    const attempts = await writer.next(CONTROL_ATTEMPTS)
    for (const ip of HOSTS) {
      const instance = { serviceName: 'control', ip, port: `${PORT}`, ephemeral: 'false' }
      await this.#servers.request('DELETE', '/nacos/v1/ns/instance', instance)
    }
    const toOther = attempts.filter(({ addresses }) => addresses.includes(this.#other.host))
    return { step: 'control', ...countWrites(attempts), otherAnswers: toOther.length }
  }

  async #waitUntilStable(): Promise<void> {
    await this.#servers.waitForOwner('db')
    await this.#servers.waitForRole('db', this.#other.host, 'replica')
    await this.#writer.waitForWrite(this.#primary.host)
  }

  async #failOver(fail: () => Promise<void>): Promise<StepOutcome> {
    await waitForRandomPhase()
    await fail()
    return await this.#followPromotion(await this.#other.promote())
  }

  async #switchOver(): Promise<StepOutcome> {
    await waitForRandomPhase()
    const outcome = await this.#followPromotion(await this.#primary.switchOver())
    await this.#waitUntilStable()
    return outcome
  }

  async #followPromotion(promotedAt: number): Promise<StepOutcome> {
    ;[this.#primary, this.#other] = [this.#other, this.#primary]
    const resolvedAt = await this.#writer.waitForWrite(this.#primary.host, promotedAt)
    return { delayMs: resolvedAt - promotedAt }
  }

  /**
   * Causes an event, waits until all members report the old primary as superseded and the new one
   * as primary (unless it is isolated), and lets the writer continue for a while.
   */
  async #observeSuperseded(cause: () => Promise<void> | void): Promise<StepOutcome> {
    await cause()
    const role = unreachable.has(this.#primary.host) ? undefined : 'primary'
    // The roles from before the event have expired after three check intervals.
    await this.#writer.next(THREE_INTERVALS)
    await this.#servers.waitForRole('db', this.#primary.host, role)
    await this.#servers.waitForSupersededAlert()
    if (role === 'primary') await this.#writer.waitForWrite(this.#primary.host)
    await this.#writer.next(TWO_INTERVALS)
    return {}
  }
}

/** Waits for a random part of the check interval, so that rounds are not in step with checks. */
function waitForRandomPhase(): Promise<void> {
  return sleep(Math.random() * 1_000)
}

/** Drops all packets to a loopback address without an error, or delivers them again. */
function setReachable(host: string, isReachable: boolean): void {
  if (isReachable && !unreachable.delete(host)) return
  if (!isReachable) unreachable.add(host)
  const route = [`${host}/32`, 'dev', 'void', 'table', 'local']
  execFileSync('ip', ['route', isReachable ? 'del' : 'add', ...route])
}

async function main(plan: LabPlan, resolvConf: string): Promise<readonly StepResult[]> {
  const [pair, servers] = await Promise.all([
    startPair(plan.database),
    NameServers.start(plan.isCluster, resolvConf),
  ])
  const scenarios = new Scenarios(pair, servers)
  await scenarios.setUp()
  const results: StepResult[] = []
  for (const step of plan.steps) results.push(await scenarios.run(step))
  return results
}

// This process is the init of its PID namespace, so its exit ends every server of the lab.
process.stdin.resume().once('end', () => process.exit(1))
const [plan = '', resolvConf = ''] = process.argv.slice(2)
const results = await main(JSON.parse(plan) as LabPlan, resolvConf)
process.stdout.write(`${JSON.stringify(results)}\n`, () => process.exit(0))

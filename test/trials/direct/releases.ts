// `releases.ts CAIRN [ROUNDS [WORD…]] [--no-age-limit]`, as root: follows docs/services/release.md
// while real callers with their default settings call the instances directly. No request may fail.
// Each WORD selects scenarios by name. See README.md.
//
// The scenarios mostly wait, so they run side by side, each with a service and hosts of its own.
// Each stops an instance gracefully at the moment that the guide's command returns.
import assert from 'node:assert/strict'
import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { printRow, recordFailure, selectByName } from '../nacos/client.ts'
import * as programs from './programs.ts'
import { RegisterUnit } from './register-unit.ts'
import { CAIRN_ADDRESS, hasFailed, Site, type Host } from './site.ts'

const GUIDE = readFileSync(new URL('../../../docs/services/release.md', import.meta.url), 'utf8')
/** Two requests a second from each caller to each service leave a small host enough CPU time. */
const PAUSE_MS = 500
/** How long a restarted application, or a host in maintenance, accepts no connection. */
const DOWNTIME_MS = 3_000
/** A request that takes longer has waited for a host that was gone. */
const REQUEST_MAX_MS = 10_000

const SPRING = programs.springCaller(`${CAIRN_ADDRESS}:8848`)
const DNS_CALLERS = [
  programs.javaCaller(),
  programs.REQUESTS,
  programs.HTTPX,
  programs.FETCH,
  programs.GO_HTTP,
]
const ALL_CALLERS = [...DNS_CALLERS, SPRING]

interface Scenario {
  /** Also the name of the service. */
  readonly name: string
  readonly callers: readonly programs.Caller[]
  /** True if `cairn-register@` registers the instances, instead of a central file. */
  readonly usesUnits?: true
  readonly playRound: (service: Service) => Promise<void>
}

const SCENARIOS: readonly Scenario[] = [
  { name: 'replace', callers: ALL_CALLERS, playRound: replaceInstances },
  // Lookups and Java subscribers each call for the grace. Here, neither can stand in for the other.
  { name: 'replace-dns', callers: DNS_CALLERS, playRound: replaceInstances },
  { name: 'replace-spring', callers: [SPRING], playRound: replaceInstances },
  { name: 'in-place', callers: ALL_CALLERS, playRound: releaseInPlace },
  { name: 'canary', callers: ALL_CALLERS, playRound: rollBackCanary },
  { name: 'host', callers: ALL_CALLERS, playRound: maintainHost },
  { name: 'one-unit', callers: ALL_CALLERS, usesUnits: true, playRound: restartOneUnit },
  { name: 'two-units', callers: ALL_CALLERS, usesUnits: true, playRound: restartBothUnits },
]

async function replaceInstances(service: Service): Promise<void> {
  const { serving: old, spare: next } = service
  for (const host of next) await service.start(host)
  await service.apply(next)
  await Promise.all(old.map((host) => service.stop(host)))
  service.serving = next
  service.spare = old
}

/** Does what the playbook does. The trial `rolling-release` runs it with Ansible. */
async function releaseInPlace(service: Service): Promise<void> {
  for (const host of service.serving) {
    await service.follow('Release in place', 'cairn host drain', host)
    await service.restart(host)
    await service.follow('Release in place', 'cairn host undrain', host)
  }
}

async function rollBackCanary(service: Service): Promise<void> {
  const [canary] = service.spare
  await service.start(canary)
  await service.apply(service.serving, canary)
  await service.waitForRequest(canary)
  await service.follow('Try a canary', 'cairn canary rollback')
  await service.stop(canary)
  await service.apply(service.serving)
}

/** Takes the hosts in turn, and unplugs each, so that a late request gets no answer at all. */
async function maintainHost(service: Service): Promise<void> {
  const host = service.takeTurn()
  await service.follow('Maintain a host', 'cairn host drain', host)
  await service.stop(host)
  site.setLink(host, 'down')
  await sleep(REQUEST_MAX_MS)
  site.setLink(host, 'up')
  await service.start(host)
  await service.follow('Maintain a host', 'cairn host undrain', host)
}

async function restartOneUnit(service: Service): Promise<void> {
  await service.restartWithUnit(service.takeTurn())
}

async function restartBothUnits(service: Service): Promise<void> {
  await Promise.all(service.serving.map((host) => service.restartWithUnit(host)))
}

/** Returns the first command in a section of the guide that starts with these words. */
function readCommand(heading: string, words: string): string {
  const section = GUIDE.split(/^## /m).find((text) => text.startsWith(heading)) ?? ''
  const [, command] = new RegExp(`(?:^|command: )(${words}.*)`, 'm').exec(section) ?? []
  assert.ok(command !== undefined, `"${heading}" has no command ${words}`)
  return command
}

/** The service of one scenario. What its commands print goes to the file `NAME.log`. */
class Service {
  readonly scenario: Scenario
  readonly dnsName: string
  /** The hosts that are in traffic between two rounds. */
  serving: readonly [Host, Host] = [site.addHost(), site.addHost()]
  /** The hosts that run nothing between two rounds. */
  spare: readonly [Host, Host] = [site.addHost(), site.addHost()]
  readonly #running = new Map<Host, ChildProcess>()
  #stops = 0

  constructor(scenario: Scenario) {
    this.scenario = scenario
    this.dnsName = `${scenario.name}.nacos`
  }

  async setUp(): Promise<void> {
    for (const host of this.serving) await this.start(host)
    if (this.scenario.usesUnits !== true) return this.apply(this.serving)
    for (const host of this.serving) await this.#unitOf(host).start()
  }

  /** Plays the rounds, and prints the scenario's row. Throws if a request has failed. */
  async play(rounds: number): Promise<void> {
    const { name, callers, playRound } = this.scenario
    const startedAt = performance.now()
    for (let round = 1; round <= rounds; round++) {
      // A stop proves something only if the instance has had callers.
      for (const host of this.serving) await this.waitForRequest(host)
      this.#log(`round ${round}`)
      await playRound(this)
    }
    await sleep(DOWNTIME_MS)
    await site.waitForCallers(this.dnsName, callers)

    const replies = site.repliesOf(this.dnsName, startedAt)
    const failures = replies.filter(hasFailed)
    for (const { at, caller, result } of failures) this.#log(`${caller} ${result}`, at)
    const byCaller = Map.groupBy(failures, ({ caller }) => caller)
    const failed = [...byCaller].map(([caller, { length }]) => `${caller} ${length}`).join(', ')
    const slowestMs = Math.max(...callers.map((caller) => this.#findSlowest(caller, startedAt)))
    const roundSeconds = Math.round((performance.now() - startedAt) / rounds / 1_000)
    const figures = [`${roundSeconds} s`, `${this.#stops}`, `${replies.length}`]
    printRow([name, ...figures, `${Math.round(slowestMs)} ms`, failed || '0'])
    assert.ok(failures.length === 0, `${name}: requests have failed`)
    assert.ok(slowestMs < REQUEST_MAX_MS, `${name}: a request has hung`)
  }

  async start(host: Host): Promise<void> {
    const server = [`${programs.PROGRAMS}/bin/server`, host.address, ...serverOptions]
    this.#running.set(host, await site.startInstance(host, server))
  }

  async stop(host: Host): Promise<void> {
    const instance = this.#running.get(host)
    assert.ok(instance?.kill('SIGTERM') === true, `nothing runs on ${host.address}`)
    this.#log(`stopping ${host.address}`)
    this.#stops++
    await once(instance, 'exit')
  }

  async restart(host: Host): Promise<void> {
    await this.stop(host)
    await sleep(DOWNTIME_MS)
    await this.start(host)
  }

  /** Does what `systemctl restart` does to an application that the unit is bound to. */
  async restartWithUnit(host: Host): Promise<void> {
    const unit = this.#unitOf(host)
    this.#log(await unit.stop())
    await this.restart(host)
    this.#log(await unit.start())
  }

  /** Returns each of the serving hosts in turn. */
  takeTurn(): Host {
    const [first, second] = this.serving
    this.serving = [second, first]
    return first
  }

  /** Saves the service file, and runs the pipeline's command. */
  async apply(hosts: readonly Host[], canary?: Host): Promise<void> {
    const instances = hosts.map(({ address }) => `"${address}:8080"`)
    if (canary !== undefined) {
      instances.push(`{ address = "${canary.address}:8080", metadata = { version = "v2" } }`)
    }
    const split = canary === undefined ? '' : 'split = { "version=v2" = 10 }\n'
    const file = this.#formatFile(instances) + split
    site.saveFile(this.scenario.name, 'services/orders.toml', file)
    await this.follow('Replace the instances', 'cairn apply')
  }

  /** Runs a command of the guide, with this scenario's service, owner and host. */
  async follow(heading: string, words: string, host?: Host): Promise<void> {
    const { name } = this.scenario
    const line = readCommand(heading, words)
      .replace(/\b(?:orders|git)\b/, name)
      .replace(/\{\{ address \}\}|10\.0\.0\.11/, host?.address ?? '')
    this.#log(line)
    this.#log(await site.cairn(line, join(site.folder, name)))
  }

  /** Waits until a host has answered a further request. */
  async waitForRequest({ address }: Host): Promise<void> {
    const since = performance.now()
    while (!site.repliesOf(this.dnsName, since).some(({ result }) => result === address)) {
      // Without a limit on their age, all connections may stay with the other host.
      if (performance.now() - since > 60_000) return this.#log(`nobody calls ${address}`)
      await sleep(PAUSE_MS)
    }
  }

  /** Returns the duration of a caller's slowest request, from the gaps between its replies. */
  #findSlowest({ name }: programs.Caller, since: number): number {
    const replies = site.repliesOf(this.dnsName, since).filter(({ caller }) => caller === name)
    const gaps = replies.map(({ at }, i) => at - (replies[i - 1]?.at ?? since))
    return Math.max(...gaps) - PAUSE_MS
  }

  #unitOf(host: Host): RegisterUnit {
    return new RegisterUnit(site, host, this.#formatFile(['":8080"']))
  }

  #formatFile(instances: readonly string[]): string {
    return `[service.${this.scenario.name}]
instances = [${instances.join(', ')}]
check = { type = "http", path = "/healthz" }
`
  }

  #log(text: string, at: number = performance.now()): void {
    const line = `${(at / 1_000).toFixed(3)} ${text.trim()}\n`
    appendFileSync(join(site.folder, `${this.scenario.name}.log`), line)
  }
}

const { values, positionals } = parseArgs({
  options: { 'no-age-limit': { type: 'boolean', default: false } },
  allowPositionals: true,
})
const [command, rounds = '10', ...words] = positionals
assert.ok(command !== undefined, 'usage: releases.ts CAIRN [ROUNDS [WORD…]] [--no-age-limit]')
const serverOptions = values['no-age-limit'] ? ['unlimited'] : []
const scenarios = selectByName(SCENARIOS, words)
const site = await Site.start(command)
const services = scenarios.map((scenario) => new Service(scenario))
for (const service of services) await service.setUp()

for (const caller of ALL_CALLERS) {
  const called = services.filter(({ scenario }) => scenario.callers.includes(caller))
  const names = called.map(({ dnsName }) => dnsName)
  const args = ['1', `${PAUSE_MS}`, ...names]
  site.startCaller(caller.name, [...site.callersHost.enter, ...caller.command, ...args])
  for (const name of names) await site.waitForCallers(name, [caller])
}

printRow(['Scenario', 'Round', 'Stops', 'Requests', 'Slowest', 'Failed'])
await Promise.all(services.map((service) => service.play(Number(rounds)).catch(recordFailure)))
site.end()

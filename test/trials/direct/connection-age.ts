// `connection-age.ts CAIRN [WORD…]`, as root: runs the recipes of docs/callers.md that limit the age
// of a server's connections. Each WORD selects recipes by name. See README.md.
//
// Each recipe gets a service with two instances, which both keep running, so that nothing but the
// recipe can move a caller. The service moves from the first instance to the second, gives the
// first a canary's share, and rolls that back. Callers have twice the age to follow each change.
import assert from 'node:assert/strict'
import { setTimeout as sleep } from 'node:timers/promises'
import { printRow, recordFailure, selectByName } from '../nacos/client.ts'
import * as programs from './programs.ts'
import { hasFailed, Site, type Reply } from './site.ts'

const { CLASS_PATH, JAVA, PROGRAMS, PYTHON } = programs

/** The callers of one protocol, and the age at which its recipes end a connection. */
interface Protocol {
  readonly callers: readonly programs.Caller[]
  /** The number of pools that each caller keeps for each service. */
  readonly clients: number
  readonly ageMs: number
  /** How long a canary's share is measured: long enough for about 200 new connections. */
  readonly sampleMs: number
}

interface Recipe {
  /** Also the name of the service. */
  readonly name: string
  readonly protocol: Protocol
  readonly command: (address: string) => readonly string[]
}

const HTTP: Protocol = {
  callers: [
    programs.REQUESTS,
    programs.HTTPX,
    programs.FETCH,
    programs.NODE_HTTP,
    programs.GO_HTTP,
    programs.javaCaller(programs.NO_ADDRESS_CACHE),
  ],
  clients: 2,
  ageMs: 5_000,
  sampleMs: 100_000,
}
const GRPC: Protocol = {
  callers: [programs.GO_GRPC, programs.GRPCIO],
  clients: 30,
  ageMs: 30_000,
  sampleMs: 100_000,
}
/** Shorter than the time after which any of the servers closes an idle connection. */
const PAUSE_MS = 1_000
const CANARY_PERCENT = 30
/** Four standard deviations of the share of 200 connections. */
const TOLERANCE_PERCENT = 13

const UVICORN = ['-m', 'uvicorn', '--app-dir', PROGRAMS, '--no-access-log', '--port=8080']
const GUNICORN = ['-m', 'gunicorn', '--chdir', PROGRAMS, '--config', `${PROGRAMS}/wsgi.py`]
const RECIPES: readonly Recipe[] = [
  httpRecipe('go', (address) => [`${PROGRAMS}/bin/server`, address]),
  httpRecipe('node', (address) => [process.execPath, `${PROGRAMS}/server.mjs`, address]),
  httpRecipe('uvicorn', (address) => [
    ...PYTHON,
    ...UVICORN,
    '--host',
    address,
    'asgi:limited_app',
  ]),
  httpRecipe('gunicorn', (address) => [...PYTHON, ...GUNICORN, `-b${address}:8080`, 'wsgi:app']),
  httpRecipe('tomcat', (ip) => [...JAVA, ...CLASS_PATH, `${PROGRAMS}/TomcatServer.java`, ip]),
  httpRecipe('nginx', () => ['/usr/sbin/nginx', '-c', `${PROGRAMS}/nginx.conf`]),
  { name: 'grpc', protocol: GRPC, command: (ip) => [`${PROGRAMS}/bin/grpc-server`, ip] },
]
/** A server without a recipe. Its callers must stay, or else the trial would prove nothing. */
const CONTROL = httpRecipe('control', (ip) => [`${PROGRAMS}/bin/server`, ip, 'unlimited'])

function httpRecipe(name: string, command: Recipe['command']): Recipe {
  return { name, protocol: HTTP, command }
}

/** The service of one recipe. */
class Service {
  readonly recipe: Recipe
  readonly dnsName: string
  readonly #first = site.addHost()
  readonly #second = site.addHost()

  constructor(recipe: Recipe) {
    this.recipe = recipe
    this.dnsName = `${recipe.name}.nacos`
  }

  async start(): Promise<void> {
    for (const host of [this.#first, this.#second]) {
      await site.startInstance(host, this.recipe.command(host.address))
    }
    await this.#apply(`instances = ["${this.#first.address}:8080"]`, '--wait')
  }

  /** Makes the three changes, and returns the cells of the service's row. */
  async tryRecipe(): Promise<readonly string[]> {
    const replacedInMs = await this.#replace()
    this.#assertInTime('the new instance', replacedInMs)
    const percent = await this.#measureCanary()
    const isShared = Math.abs(percent - CANARY_PERCENT) <= TOLERANCE_PERCENT
    assert.ok(isShared, `the canary got ${percent}% of the requests`)
    await site.cairn(`cairn canary rollback ${this.recipe.name}`)
    const rolledBackInMs = await this.#measureLeaving()
    this.#assertInTime('the rollback', rolledBackInMs)
    const replies = site.repliesOf(this.dnsName)
    assert.deepEqual(replies.filter(hasFailed), [])
    return [seconds(replacedInMs), `${percent}%`, seconds(rolledBackInMs), `${replies.length}`]
  }

  async tryControl(): Promise<readonly string[]> {
    const stayedMs = await this.#replace()
    assert.ok(stayedMs > 2 * HTTP.ageMs, 'the callers have moved without a recipe')
    return [`not in ${seconds(stayedMs)}`, '', '', `${site.repliesOf(this.dnsName).length}`]
  }

  async #replace(): Promise<number> {
    await this.#apply(`instances = ["${this.#second.address}:8080"]`)
    return this.#measureLeaving()
  }

  /** Makes the first instance a canary, and returns its percentage of the later requests. */
  async #measureCanary(): Promise<number> {
    const { ageMs, sampleMs } = this.recipe.protocol
    const canary = `{ address = "${this.#first.address}:8080", metadata = { version = "v2" } }`
    await this.#apply(`instances = ["${this.#second.address}:8080", ${canary}]
      split = { "version=v2" = ${CANARY_PERCENT} }`)
    const since = performance.now() + 2 * ageMs
    await sleep(2 * ageMs + sampleMs)
    const replies = site.repliesOf(this.dnsName, since)
    return Math.round((100 * this.#ofFirst(replies).length) / replies.length)
  }

  /** Watches for three ages, and returns how long the first instance still got requests. */
  async #measureLeaving(): Promise<number> {
    const changedAt = performance.now()
    await sleep(3 * this.recipe.protocol.ageMs)
    await site.waitForCallers(this.dnsName, this.recipe.protocol.callers)
    const last = this.#ofFirst(site.repliesOf(this.dnsName, changedAt)).at(-1)
    return (last?.at ?? changedAt) - changedAt
  }

  #ofFirst(replies: readonly Reply[]): readonly Reply[] {
    return replies.filter(({ result }) => result === this.#first.address)
  }

  #assertInTime(change: string, delayMs: number): void {
    const isInTime = delayMs <= 2 * this.recipe.protocol.ageMs
    assert.ok(isInTime, `a caller had not followed ${change} after ${seconds(delayMs)}`)
  }

  async #apply(keys: string, ...flags: readonly string[]): Promise<void> {
    const { name } = this.recipe
    const folder = site.saveFile(name, 'service.toml', `[service.${name}]\n${keys}\n`)
    await site.cairn(['cairn apply service.toml --owner', name, ...flags].join(' '), folder)
  }
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`
}

const [command, ...words] = process.argv.slice(2)
assert.ok(command !== undefined, 'usage: connection-age.ts CAIRN [WORD…]')
const recipes = [...selectByName(RECIPES, words), CONTROL]
const site = await Site.start(command)
const services = recipes.map((recipe) => new Service(recipe))
for (const service of services) await service.start()

const byProtocol = Map.groupBy(services, ({ recipe }) => recipe.protocol)
for (const [{ callers, clients }, called] of byProtocol) {
  const args = [`${clients}`, `${PAUSE_MS}`, ...called.map(({ dnsName }) => dnsName)]
  for (const caller of callers) {
    site.startCaller(caller.name, [...site.callersHost.enter, ...caller.command, ...args])
  }
  for (const { dnsName } of called) await site.waitForCallers(dnsName, callers)
}

printRow([
  'Recipe',
  'Follows a new instance',
  `Canary of ${CANARY_PERCENT}%`,
  'Rollback',
  'Requests',
])
await Promise.all(
  services.map(async (service) => {
    const cells = service.recipe === CONTROL ? service.tryControl() : service.tryRecipe()
    printRow([service.recipe.name, ...(await cells.catch((error) => [recordFailure(error)]))])
  }),
)
site.end()

// The operator's actions and the failures. All callers go through each scene together.
import { execFileSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { printRow, recordFailure } from '../nacos/client.ts'
import { DELAY_MS, type CallingProgram } from './list.ts'
import { fetchText, FIRST, SECOND, type CallerSite } from './site.ts'

/** For a share that weights decide. The tolerance is four standard deviations at 25:75. */
const WEIGHTED = { requests: 2_000, tolerance: 4 }
const EVEN = { requests: 200, tolerance: 15 }
const EXCLUSIVE = { requests: 200, tolerance: 0 }
/** The time within which Cairn closes a silent connection. */
const SILENCE_MS = 30_000
/** The time within which Cairn knows the roles of databases. */
const ROLES_MS = 5_000
const OUTAGE_MS = 60_000
/** After failed polls, Java 1.x waits up to a minute before it polls and subscribes again. */
const RECOVERY_MS = 60_000

/** Plays the scenes, and prints a row for each with the second provider's share of the requests. */
export class Scenes {
  readonly #site: CallerSite
  readonly #callers: readonly CallingProgram[]

  constructor(site: CallerSite, callers: readonly CallingProgram[]) {
    this.#site = site
    this.#callers = callers
  }

  /** The excluded provider alternates, so a caller that keeps its old list fails the next scene. */
  async play(): Promise<void> {
    const site = this.#site
    printRow(['Scene', ...this.#callers.map(({ name }) => name)])
    await site.operate(`instance set SERVICE ${SECOND}:PORT --metadata track=canary`)
    await site.operate('service set SERVICE nacos_routing=false split=track=canary:0')
    await this.#expectShare('Canary at 0%, opted out', ({ usesNacos }) => (usesNacos ? 50 : 0))
    await site.operate('service set SERVICE nacos_routing= split=track=canary:10')
    await this.#expectShare('Canary at 10%', ({ ignoresWeights }) => (ignoresWeights ? 50 : 10))
    await site.operate('canary rollback SERVICE')
    await this.#expectUnused('Canary at 0%', SECOND)
    await site.operate('service set SERVICE split= --accept-all')
    await site.operate(`instance set SERVICE ${FIRST}:PORT --standby true`)
    await this.#expectUnused('First is a standby', FIRST)
    await site.operate(`instance set SERVICE ${FIRST}:PORT --standby false`)
    await site.operate(`instance drain SERVICE ${SECOND}:PORT`)
    await this.#expectUnused('Second is drained', SECOND)
    await site.operate(`instance undrain SERVICE ${SECOND}:PORT`)
    await this.#playFailover()
    await site.operate(`instance set SERVICE ${SECOND}:PORT --weight 3`)
    await this.#expectShare('Weights 1:3', ({ ignoresWeights }) => (ignoresWeights ? 50 : 75))
    await this.#playOutage()
    await site.waitForBothProviders()
    site.signalProviders(FIRST, 'SIGSTOP')
    await sleep(SILENCE_MS)
    await this.#expectShare('First is frozen', () => 100)
    await this.#playHostDrains()
  }

  async #playFailover(): Promise<void> {
    const site = this.#site
    const primary = await site.startDatabase(SECOND)
    const replica = await site.startDatabase(FIRST, '--replicaof', SECOND, '6379')
    await site.operate('service set SERVICE check=redis,port=6379')
    await site.operate('service set SERVICE route=role=primary')
    await sleep(ROLES_MS)
    await this.#expectUnused('Second is the primary', FIRST)
    primary.stop('SIGKILL')
    execFileSync('redis-cli', ['-h', FIRST, 'replicaof', 'no', 'one'])
    await sleep(ROLES_MS)
    await this.#expectUnused('Failover to the first', SECOND)
    await site.operate('service set SERVICE route= check= --accept-all')
    replica.stop('SIGKILL')
  }

  /** Go and Python ignore an empty list. Dubbo and proxies have their own rules for that. */
  async #playHostDrains(): Promise<void> {
    for (const ip of [FIRST, SECOND])
      await this.#site.operate(`host drain ${ip} --allow-empty --accept-all`)
    await sleep(DELAY_MS)
    await this.#printScene('Both hosts are drained', async (caller) => {
      if (!caller.usesNacos || caller.name.startsWith('Dubbo')) return 'not checked'
      const reached = await this.#site.call(caller).catch(() => undefined)
      if (reached !== undefined) throw new Error(`${caller.name} still calls ${reached}`)
      return 'no call'
    })
  }

  async #playOutage(): Promise<void> {
    await this.#site.killServer()
    const over = new AbortController()
    const row = this.#printScene('A minute without Cairn', async (caller) => {
      let requests = 0
      const errors: unknown[] = []
      for (; !over.signal.aborted; requests++) {
        await this.#site.call(caller).catch((error: unknown) => errors.push(error))
        await sleep(200)
      }
      const result = `${errors.length} of ${requests} failed`
      const isExpected = caller.needsCairn ? errors.length > 0 : errors.length === 0
      if (!isExpected) throw new Error(result, { cause: errors[0] })
      return result
    })
    await sleep(OUTAGE_MS)
    await this.#site.restartServer()
    await sleep(RECOVERY_MS)
    over.abort()
    await row
  }

  /** Checks that a provider gets no request, and that its HTTP port gets no connection. */
  async #expectUnused(scene: string, ip: string): Promise<void> {
    const count = async (): Promise<number> =>
      Number(await fetchText(`http://${ip}:8080/connections`))
    const before = sleep(DELAY_MS).then(count)
    await this.#expectShare(scene, () => (ip === SECOND ? 0 : 100))
    // The second count includes its own connection.
    const opened = (await count()) - (await before) - 1
    if (opened !== 0) recordFailure(new Error(`${scene}: ${opened} connections to ${ip}`))
  }

  #expectShare(scene: string, percentOf: (caller: CallingProgram) => number): Promise<void> {
    return this.#printScene(scene, async (caller) => {
      const expected = percentOf(caller)
      const { requests, tolerance } =
        { 0: EXCLUSIVE, 50: EVEN, 100: EXCLUSIVE }[expected] ?? WEIGHTED
      await sleep(caller.delayMs ?? DELAY_MS)
      let hits = 0
      for (let i = 0; i < requests; i++) if ((await this.#site.call(caller)) === SECOND) hits++
      const percent = (hits * 100) / requests
      const isDiluted = caller.dilutesWeights === true && tolerance > 0
      const bounds = isDiluted ? [expected, 50] : [expected]
      const wanted = `${bounds.join('% to ')}%`
      if (percent < Math.min(...bounds) - tolerance || percent > Math.max(...bounds) + tolerance)
        throw new Error(`${percent}%, not ${wanted}`)
      return isDiluted ? `${percent}% (may be ${wanted})` : `${percent}%`
    })
  }

  async #printScene(
    scene: string,
    check: (caller: CallingProgram) => Promise<string>,
  ): Promise<void> {
    const cells = this.#callers.map((caller) => check(caller).catch(recordFailure))
    printRow([scene, ...(await Promise.all(cells))])
  }
}

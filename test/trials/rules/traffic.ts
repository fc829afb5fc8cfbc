// The callers of the upgrade's services, and a watch on what each member returns.
import assert from 'node:assert/strict'
import { mkdtempSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { eventually } from '../../support/server.ts'
import { fetchText } from '../callers/site.ts'
import { Application, APPLICATION_TIMEOUT_MS } from '../nacos/applications/application.ts'
import { java, type Packages } from '../nacos/clients/list.ts'
import type { Member } from './members.ts'
import { ORDERS, PORT, STOCK, type Provider } from './provider.ts'

export const JAVA_CLIENT: Packages = java('3.2.1')
const JAVA_CALLER = join(import.meta.dirname, '../nacos/applications/Caller.java')
const FIRST_CALLER_PORT = 7_000
const PAUSE_MS = 100

export class Traffic {
  readonly faults: Set<string> = new Set()
  /** What the trial is doing, for the descriptions of faults. */
  phase = 'start'
  readonly #members: readonly Member[]
  readonly #providers: readonly Provider[]
  readonly #callers: Application[] = []
  readonly #loops: Promise<void>[] = []
  #isOver = false

  /** `providers` may grow later. The first provider of each service is never taken out. */
  constructor(members: readonly Member[], providers: readonly Provider[]) {
    this.#members = members
    this.#providers = providers
  }

  /** Starts for each service a Java caller that knows all members, and a DNS caller per member. */
  async start(folder: string): Promise<void> {
    const servers = this.#members.map(({ url }) => new URL(url).host).join(',')
    for (const [i, service] of [ORDERS, STOCK].entries()) {
      const port = String(FIRST_CALLER_PORT + i)
      const program = ['java', '-cp', `${JAVA_CLIENT.needs}/*`, JAVA_CALLER]
      const command = [...program, servers, '', '', port, service, 'unused']
      this.#callers.push(new Application(command, mkdtempSync(join(folder, 'caller-'))))
      const callJava = async (): Promise<void> =>
        assert.match(await fetchText(`http://127.0.0.1:${port}/ask`), /^127\./)
      await eventually(callJava, APPLICATION_TIMEOUT_MS)
      this.#repeat(`the Java caller of ${service}`, callJava)
      for (const member of this.#members) {
        this.#repeatAt(member, `${service}.nacos`, () => this.#callThroughDns(member, service))
        this.#repeatAt(member, `the answers for ${service}`, () => this.#watch(member, service))
      }
    }
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await Promise.all(this.#loops)
    for (const caller of this.#callers) caller.stop('SIGKILL')
  }

  async #callThroughDns(member: Member, service: string): Promise<void> {
    const [ip] = await member.resolver.resolve4(`${service}.nacos`)
    assert.equal(await fetchText(`http://${ip}:${PORT}/`), ip)
  }

  /** Random requests may miss an instance that is back for a moment, so this reads whole lists. */
  async #watch(member: Member, service: string): Promise<void> {
    const own = this.#providers.filter((provider) => provider.service === service)
    const outBefore = own.map(({ out }) => out)
    const [inDns, inNacos] = await Promise.all([member.lookUp(service), member.list(service)])
    const steady = own[0]?.ip ?? ''
    assert.ok(inDns.includes(steady) && inNacos.includes(steady), `${steady} is missing`)
    for (const [i, { ip, out, words }] of own.entries()) {
      if (out === undefined || out !== outBefore[i]) continue
      if (inDns.includes(ip) || (inNacos.includes(ip) && !out.isOnlyDns))
        this.#report(`${words} is returned despite ${out.reason}`, ` (first by ${member.name})`)
    }
  }

  /** Prints a fault, unless it has been seen before. */
  #report(fault: string, detail: string = ''): void {
    if (!this.faults.has(fault)) console.log(`FAULT in "${this.phase}": ${fault}${detail}`)
    this.faults.add(fault)
  }

  /** Repeats a request while the member is ready. */
  #repeatAt(member: Member, name: string, request: () => Promise<void>): void {
    this.#repeat(`${name} at member ${member.name}`, async () => {
      const { ready } = member
      if (ready === undefined) return
      await request().catch((error: unknown) => {
        // The member may have begun to stop during the request.
        if (member.ready === ready) throw error
      })
    })
  }

  #repeat(name: string, request: () => Promise<void>): void {
    const loop = async (): Promise<void> => {
      while (!this.#isOver) {
        await request().catch((error: unknown) => this.#report(`${name}: ${String(error)}`))
        await sleep(PAUSE_MS)
      }
    }
    this.#loops.push(loop())
  }
}

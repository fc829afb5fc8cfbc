import { expect, onTestFinished, vi } from 'vitest'
import { setClient } from '../../../../src/adapters/dns/client-address.ts'
import type {
  ExchangeEvents,
  UpstreamExchange,
} from '../../../../src/adapters/dns/forward/exchange.ts'
import {
  copyResult,
  type FirstAttempts,
} from '../../../../src/adapters/dns/forward/first-attempts.ts'
import {
  WorkerForwarding,
  type ResolvedQuestion,
} from '../../../../src/adapters/dns/forward/forwarding.ts'
import type { ForwardEvent } from '../../../../src/adapters/dns/forward/worker-messages.ts'
import { QueryHandler } from '../../../../src/adapters/dns/query-handler.ts'
import { buildRouting, forwardData } from '../../../../src/app/server/dns/forward-settings.ts'
import { summarizeForwarding } from '../../../../src/app/server/dns/forward-status.ts'
import { resolveSettings } from '../../../../src/app/settings/read.ts'
import type { Settings } from '../../../../src/app/settings/settings.ts'
import { findUpstreamFaults } from '../../../../src/core/problems/server-faults.ts'
import { Responder } from '../../../../src/core/dns/answer/responder.ts'
import { COUNTER_SLOTS } from '../../../../src/core/dns/counters.ts'
import type { OutgoingQuery } from '../../../../src/core/dns/forward/resolution.ts'
import { TableReadGuard } from '../../../../src/core/dns/table/memory.ts'
import { SeededRng } from '../../../../src/kernel/rng.ts'
import { SimulatedSockets } from './simulated-sockets.ts'
import { DnsFixture, query, type TestQueryOptions } from '../../../core/dns/answer/fixture.ts'
import { readMessage } from '../../../core/dns/answer/message-reader.ts'
import { answerTo, nameIn, type AnswerParts } from '../../../core/dns/forward/upstream-message.ts'

export const FIRST = '192.0.2.1'
export const SECOND = '192.0.2.2'
export const VPN = '192.0.2.3'
export const REFUSED: AnswerParts = { flags: 0x8185 }
export const NXDOMAIN: AnswerParts = { flags: 0x8183, authorities: ['. 900 SOA a. b. 900'] }

/**
 * An upstream that answers with its own address. It ignores names with the label `dead`, and takes
 * 3 s for those with `slow`.
 */
export interface SimulatedUpstream {
  delayMs: number
  loss: number
  hasRoute: boolean
  /** Returns a response in place of the usual one. */
  respond: (name: string, query: OutgoingQuery) => AnswerParts | 'silence' | undefined
}

export interface Lookup {
  /** The last record's data, or the response code. */
  readonly result: string
  readonly ms: number
}

type QueryType = Parameters<typeof query>[1]
type DnsSettings = Partial<Settings['dns']>
type Retry = (results: readonly ResolvedQuestion[]) => void

/**
 * One DNS worker with the default settings, on a simulated clock and network. Like the batched
 * engine, it makes the first attempts itself.
 */
export class SimulatedSite {
  readonly first: SimulatedUpstream = createUpstream(10)
  readonly second: SimulatedUpstream = createUpstream(40)
  readonly vpn: SimulatedUpstream = createUpstream(10)
  readonly dns: DnsFixture = new DnsFixture({ bytes: 1 << 20 })
  readonly forwarding: WorkerForwarding
  readonly events: ForwardEvent[] = []
  /** The names of all upstream queries. */
  readonly sent: string[] = []
  readonly sockets: Set<UpstreamExchange> = new Set()
  /** The text with which a looping server would answer a probe. */
  readonly loopProof: string
  readonly #handler: QueryHandler
  readonly #rng = new SeededRng(1)
  readonly #attempts: FirstAttempts<Retry>
  #expiry: NodeJS.Timeout | undefined
  #serial = 0

  constructor(overrides: DnsSettings = {}) {
    if (!vi.isFakeTimers())
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance', 'Date'] })
    const settings = settingsWith(overrides)
    const data = { ...forwardData(settings), routing: buildRouting(settings.dns, undefined) }
    this.loopProof = data.loop.proof
    const forwarding = (this.forwarding = new WorkerForwarding({
      defer: (work) => queueMicrotask(work),
      data,
      hashKeys: [1, 2],
      slots: new Float64Array(COUNTER_SLOTS),
      isAuthoritative: () => false,
      rng: this.#rng,
      send: (outgoing, events) => this.send(outgoing, events),
      report: (event) => this.events.push(event),
    }))
    const sockets = new SimulatedSockets(
      (outgoing, events) => this.send(outgoing, events),
      (fd) => this.#attempts.receive(fd, performance.now()),
    )
    this.#attempts = forwarding.openFirstAttempts<Retry>(sockets, {
      answerFetched: (retry, results) => retry(results.map(copyResult)),
      toCallback: (retry) => (result) => retry(result === undefined ? [] : [result]),
    })
    const { memory, output } = this.dns
    this.#handler = new QueryHandler({
      proto: 0,
      responder: new Responder(
        memory,
        this.dns.settings,
        this.#rng,
        output,
        forwarding.forwardedNames,
      ),
      reader: new TableReadGuard(memory, 0),
      counters: { count: () => {}, countBatch: () => {}, add: () => {} },
      forwarding: {
        prepare: (...all) => forwarding.prepare(...all),
        refresh: () => forwarding.refresh(),
        get isPending() {
          return forwarding.isPending
        },
        postpone: (client, results, retry) => {
          const isFirst = results.length === 0
          if (isFirst && this.#attempts.add(retry, client, performance.now())) this.#planExpiry()
          else forwarding.postpone(client, results, retry)
        },
      },
    })
    forwarding.setListenAddresses({ addresses: [], port: 53 })
    onTestFinished(() => {
      forwarding.close()
      vi.useRealTimers()
      expect(this.events.filter(({ kind }) => kind === 'bug')).toEqual([])
      expect(this.sockets.size).toBe(0)
    })
  }

  /** Returns a site that has learned the round-trip times on a good day. */
  static async start(overrides: DnsSettings = {}): Promise<SimulatedSite> {
    const site = new SimulatedSite(overrides)
    await settle(site.stream(10, 4))
    return site
  }

  reload(overrides: DnsSettings): void {
    this.forwarding.setRouting(buildRouting(settingsWith(overrides).dns, undefined))
  }

  /** Sends a query. A `#` in the name becomes a new number. */
  ask(
    name = 'h#.example.com',
    client = '127.0.0.1',
    type: QueryType = 'A',
    how: TestQueryOptions = {},
  ): Promise<Lookup> {
    const started = Date.now()
    return new Promise((resolve) => {
      this.#handler.answer({
        message: query(name.replace('#', String(this.#serial++)), type, how),
        started: 0,
        begin: (target) => {
          setClient(target, client)
          return 0
        },
        end: (length) => {
          const { rcode, answers } = readMessage(this.dns.output.slice(0, length))
          resolve({ result: answers.at(-1)?.data ?? `rcode ${rcode}`, ms: Date.now() - started })
        },
      })
    })
  }

  async resolve(name?: string, type?: QueryType): Promise<string> {
    return (await settle(this.ask(name, undefined, type))).result
  }

  stream(perSecond: number, seconds: number, name?: string, client?: string): Promise<Lookup[]> {
    const later = (_: unknown, i: number): Promise<Lookup> =>
      new Promise((resolve) => {
        setTimeout(() => resolve(this.ask(name, client)), (i * 1_000) / perSecond)
      })
    return Promise.all(Array.from({ length: perSecond * seconds }, later))
  }

  send(outgoing: OutgoingQuery, { onPacket, onError }: ExchangeEvents): UpstreamExchange {
    const { address } = outgoing.upstream
    const upstream = address === FIRST ? this.first : address === VPN ? this.vpn : this.second
    const name = nameIn(outgoing.packet).toLowerCase()
    this.sent.push(name)
    const parts = upstream.respond(name, outgoing) ?? { answers: [`${name} 60 A ${address}`] }
    const isLost = name.includes('.dead.') || this.#rng.u32() / 2 ** 32 < upstream.loss
    const delayMs = name.includes('.slow.') ? 3_000 : upstream.delayMs
    let timer: NodeJS.Timeout | undefined
    if (!upstream.hasRoute) timer = setTimeout(onError, 0)
    else if (!isLost && parts !== 'silence')
      timer = setTimeout(() => onPacket(answerTo(outgoing.packet, parts)), delayMs)
    const socket = {
      close: (): void => {
        if (this.sockets.delete(socket)) clearTimeout(timer)
      },
    }
    this.sockets.add(socket)
    return socket
  }

  #planExpiry(): void {
    clearTimeout(this.#expiry)
    if (this.#attempts.isIdle) return
    const expire = (): void => {
      this.#attempts.expire(performance.now())
      this.#planExpiry()
    }
    this.#expiry = setTimeout(expire, Math.ceil(this.#attempts.dueAt - performance.now()))
  }
}

/** Returns what `cairn status` reports for a server with these workers. */
export function problemsOf(...workers: readonly SimulatedSite[]): readonly string[] {
  const states = workers.flatMap(({ forwarding }) => forwarding.state)
  const faults = findUpstreamFaults(summarizeForwarding(states, []))
  return faults.map(({ code, subject, detail }) => `${code} ${subject}: ${detail}`)
}

/** Advances the clock until `work` is done. */
export async function settle<T>(work: Promise<T>): Promise<T> {
  const done = work.then(() => true)
  for (let step = 0; step < 1_000; step++) {
    await vi.advanceTimersByTimeAsync(50)
    if (await Promise.race([done, Promise.resolve(false)])) return work
  }
  throw new Error('a query got no response')
}

function createUpstream(delayMs: number): SimulatedUpstream {
  return { delayMs, loss: 0, hasRoute: true, respond: () => undefined }
}

function settingsWith(overrides: DnsSettings): Settings {
  const { settings } = resolveSettings(
    { file: undefined, env: {}, flags: [] },
    { name: 'a', cores: 1 },
  )
  const routes = { forward: [`${FIRST}:53`], forwardZones: new Map([['corp.', [`${VPN}:53`]]]) }
  return { ...settings, dns: { ...settings.dns, ...routes, ...overrides } }
}

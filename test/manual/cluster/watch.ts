import { DnsClient, rcodeOf } from '../../support/dns-client.ts'
import { drawFrom, type ClientLedger } from './client.ts'
import { compare, type ListViolation } from './compare.ts'
import { requestMember } from './http-client.ts'
import type { LabMember } from './lab.ts'
import { QUESTIONS, readAnswer, readList, type ListedInstances } from './instance-list.ts'

/** The advertised EDNS UDP size, large enough for a list of 20 instances. */
const UDP_SIZE = 1_232
/** The time that a member may take to catch up after a restart or partition. */
const RECOVERY_MS = 10_000

export interface ObservedViolation {
  readonly at: number
  readonly member: string
  readonly what: ListViolation['what'] | 'denied'
  readonly where: 'list' | 'DNS'
  /** The state of the member at the time: healthy for 10 s, recovering, or partitioned. */
  readonly state: MemberState
  readonly instance: string
  /** The protocol of the client that registered the instance. */
  readonly kind: ListViolation['kind']
}

export type MemberState = 'whole' | 'back' | 'cut' | 'down'

export interface WatchStats {
  /** The number of instance lists compared. `questions` counts DNS queries. */
  lists: number
  questions: number
  /** The number of DNS answers that had to contain all live instances. */
  complete: number
  unanswered: number
  servfail: number
  readonly faults: ObservedViolation[]
}

/**
 * Continuously compares the responses of members with the acknowledgements that clients received.
 */
export class ConsistencyChecker {
  readonly seen: WatchStats = {
    lists: 0,
    questions: 0,
    complete: 0,
    unanswered: 0,
    servfail: 0,
    faults: [],
  }
  readonly #members: readonly LabMember[]
  readonly #ledgers = new Map<string, ClientLedger[]>()
  readonly #states = new Map<string, { state: MemberState; since: number }>()
  readonly #dns = new Map<string, DnsClient>()
  #isOver = false

  constructor(members: readonly LabMember[], ledgers: readonly ClientLedger[]) {
    this.#members = members
    for (const ledger of ledgers) {
      const existing = this.#ledgers.get(ledger.service)
      if (existing === undefined) this.#ledgers.set(ledger.service, [ledger])
      else existing.push(ledger)
    }
    for (const { name, address } of members) {
      this.set(name, 'whole')
      this.#dns.set(name, new DnsClient(5_300, address))
    }
  }

  set(member: string, state: MemberState): void {
    this.#states.set(member, { state, since: performance.now() })
  }

  stateOf(member: string): MemberState {
    const existing = this.#states.get(member)
    if (existing?.state !== 'back') return existing?.state ?? 'down'
    return performance.now() - existing.since < RECOVERY_MS ? 'back' : 'whole'
  }

  /** Starts polling all instance lists of all members and sending `rate` DNS queries per second. */
  start(rate: number): void {
    for (const member of this.#members) void this.#compare(member)
    const perTick = Math.max(1, Math.round(rate / 100))
    const services = [...this.#ledgers.keys()]
    let next = 0
    const timer = setInterval(() => {
      if (this.#isOver) return clearInterval(timer)
      for (let i = 0; i < perTick; i++) {
        const member = this.#members[next % this.#members.length]
        const service = services[next++ % services.length]
        if (member !== undefined && service !== undefined) void this.#query(member, service)
      }
    }, 10)
  }

  stop(): void {
    this.#isOver = true
    for (const client of this.#dns.values()) client[Symbol.dispose]()
  }

  async #compare(member: LabMember): Promise<void> {
    while (!this.#isOver) {
      for (const [service, ledgers] of this.#ledgers) {
        if (this.#isOver) return
        const sentAt = performance.now()
        const path = `/nacos/v1/ns/instance/list?serviceName=${service}`
        const text =
          this.stateOf(member.name) === 'down'
            ? undefined
            : await requestMember(member.address, 'GET', path)
        if (text === undefined) await new Promise((resolve) => setTimeout(resolve, 50))
        else {
          this.seen.lists++
          this.#check(member.name, 'list', ledgers, readList(text), sentAt)
        }
      }
    }
  }

  #check(
    member: string,
    where: ObservedViolation['where'],
    ledgers: readonly ClientLedger[],
    listed: ListedInstances,
    sentAt: number,
  ): void {
    const existing = this.#states.get(member)
    const cutSince = existing?.state === 'cut' ? existing.since : Infinity
    const times = { sentAt, receivedAt: performance.now(), cutSince }
    for (const wrong of compare(ledgers, listed, times)) this.#add(member, where, wrong)
  }

  async #query({ name }: LabMember, service: string): Promise<void> {
    const dns = this.#dns.get(name)
    if (dns === undefined || this.stateOf(name) === 'down') return
    this.seen.questions++
    const question = drawFrom(QUESTIONS)
    const { selector, type } = question
    const sentAt = performance.now()
    try {
      const answer = await dns.query(`${selector}${service}.nacos`, type, 1_000, UDP_SIZE)
      const rcode = rcodeOf(answer)
      const listed = readAnswer(answer, question)
      if (listed?.isComplete) this.seen.complete++
      if (listed) this.#check(name, 'DNS', this.#ledgers.get(service) ?? [], listed, sentAt)
      else if (rcode === 'SERVFAIL') this.seen.servfail++
      else this.#add(name, 'DNS', { what: 'denied', instance: service, kind: 'nobody' })
    } catch {
      this.seen.unanswered++
    }
  }

  #add(
    member: string,
    where: ObservedViolation['where'],
    wrong: Pick<ObservedViolation, 'what' | 'instance' | 'kind'>,
  ): void {
    const at = Math.round(performance.now())
    this.seen.faults.push({ at, member, where, state: this.stateOf(member), ...wrong })
  }
}

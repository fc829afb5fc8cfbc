import { millis } from '../../kernel/brand.ts'
import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { checkTimeoutMs } from '../../core/health/check.ts'
import { readFinding, type Finding, type Opinion } from '../../core/health/opinions.ts'
import { instanceRecordKey, readInstanceKey } from '../../core/registry/storage-format.ts'
import type { EnginePorts } from '../ports.ts'
import { GAP_KINDS, type CheckGap, type CheckGaps } from './check-gaps.ts'
import type { CheckTargets, ProbeTarget } from './check-targets.ts'
import type { CutOffDetector } from './cut-off-detector.ts'
import { afterRunning, ROUND_TRIP_MS } from './running-timer.ts'

const TOPIC = 'second-opinions'
/** How long requests and findings are collected before they are sent together. */
const BATCH_MS = millis(10)
/** Maximum number of requests, of findings and of gaps in one message. */
const BATCH_MAX = 100
export const NO_OPINION: Finding = { outcome: 'untried', error: 'busy' }

/** The part of `ClusterQueries` that carries one-way messages. */
export interface OpinionQueries {
  readonly self: MemberName
  readonly others: readonly MemberName[]
  handle(topic: string, handler: (text: string, from: MemberName) => undefined): void
  notify(to: MemberName, topic: string, text: string): void
}

interface Deps extends Pick<EnginePorts, 'clock'> {
  readonly queries: OpinionQueries
  readonly targets: Pick<CheckTargets, 'find'>
  readonly cutOff: Pick<CutOffDetector, 'report' | 'mergeReport'>
  readonly gaps: Pick<CheckGaps, 'receive'>
  /** Returns the members whose opinions are awaited, because they are neither dead nor stopping. */
  readonly awaited: () => readonly MemberName[]
  /** Runs a check for a peer, and passes its finding to `reply`. */
  readonly repeat: (target: ProbeTarget) => void
}

/** A check without a response, which waits for the opinions of the peers. */
interface Question {
  readonly opinions: Map<MemberName, Opinion>
  readonly timer: Disposable
  readonly onDone: (opinions: readonly Opinion[]) => void
}

interface DatedOpinion {
  readonly opinion: Opinion & { readonly member: MemberName }
  readonly at: number
}

/** What a peer will be sent. Instances are identified by their record keys. */
interface Outbox {
  readonly requests: string[]
  readonly findings: (Finding & { readonly path: string })[]
}

/**
 * Lets the other members repeat checks, and repeats theirs. Requests and findings are one-way
 * messages, so a slow check delays no other. A request names only the instance: each member uses
 * its own copy of the check's settings. A finding answers all open questions about its instance.
 */
export class SecondOpinions implements Disposable {
  readonly #deps: Deps
  readonly #questions = new Map<ProbeTarget, Set<Question>>()
  /** The members that wait for this member's next finding. */
  readonly #askers = new WeakMap<ProbeTarget, Set<MemberName>>()
  /** Each peer's latest finding about a target, with the time of its arrival. */
  readonly #latest = new WeakMap<ProbeTarget, Map<MemberName, DatedOpinion>>()
  readonly #outboxes = new Map<MemberName, Outbox>()
  #timer: Disposable | undefined
  #isDisposed = false

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries.handle(TOPIC, (text, from) => this.#receive(text, from))
  }

  /**
   * Asks the peers to repeat a check. Calls `onDone` with the opinions, this member's first, once a
   * peer's check has passed, the awaited peers have replied, or the timeout has passed again.
   *
   * A finding counts if it has arrived since the check `startedAt`. So a check that confirms a
   * timeout need not wait for the peers: they have repeated the previous one in the meantime.
   */
  ask(
    target: ProbeTarget,
    { outcome, error }: Finding,
    startedAt: number,
    onDone: Question['onDone'],
  ): void {
    const { clock, queries } = this.#deps
    const isAlone = this.#deps.awaited().every((member) => member === queries.self)
    const waitMs = isAlone ? 0 : checkTimeoutMs(target.check) + ROUND_TRIP_MS
    const question: Question = {
      opinions: new Map([[queries.self, { member: queries.self, outcome, error }]]),
      timer: afterRunning(clock, waitMs, () => this.#close(target, question)),
      onDone,
    }
    this.#questions.getOrInsertComputed(target, () => new Set()).add(question)
    this.request([target])
    for (const { opinion, at } of this.#latest.get(target)?.values() ?? []) {
      if (at > startedAt) this.#addOpinion(target, question, opinion)
    }
  }

  /** Sends all peers this member's `NetworkReport`, and asks them to check the targets. */
  request(targets: readonly ProbeTarget[]): void {
    const paths = targets.map(({ ref, key }) => instanceRecordKey(ref, key))
    for (const peer of this.#deps.queries.others) this.#outboxOf(peer).requests.push(...paths)
  }

  /** Sends a finding to the members that have asked for it, if any. */
  reply(target: ProbeTarget, { outcome, error }: Finding): void {
    const askers = this.#askers.get(target)
    if (askers === undefined) return
    this.#askers.delete(target)
    const path = instanceRecordKey(target.ref, target.key)
    for (const peer of askers) this.#outboxOf(peer).findings.push({ path, outcome, error })
  }

  /** Tells the peers what this member cannot check. */
  share(own: readonly CheckGap[]): void {
    const { queries } = this.#deps
    const gaps = own.slice(0, BATCH_MAX).map(({ kind, target: { ref, key }, error }) => {
      return { kind, path: instanceRecordKey(ref, key), error }
    })
    for (const peer of queries.others) queries.notify(peer, TOPIC, JSON.stringify({ gaps }))
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true
    this.#timer?.[Symbol.dispose]()
    for (const { timer } of this.#questions.values().flatMap((all) => all)) timer[Symbol.dispose]()
  }

  #receive(text: string, from: MemberName): undefined {
    if (this.#isDisposed) return
    const { requests, findings, gaps, silentMs, isKeeping } = asObject(parseJson(text))
    if (gaps !== undefined) this.#deps.gaps.receive(from, this.#readGaps(gaps, from))
    this.#deps.cutOff.mergeReport({
      silentMs: typeof silentMs === 'number' ? silentMs : Infinity,
      isKeeping: isKeeping === true,
    })
    for (const finding of asObjects(findings)) {
      const target = this.#find(asString(finding['path']))
      if (target !== undefined) this.#onFinding(target, from, readFinding(finding))
    }
    for (const path of asStrings(requests)) {
      const target = this.#find(path)
      if (target === undefined) this.#outboxOf(from).findings.push({ path, ...NO_OPINION })
      else {
        this.#askers.getOrInsertComputed(target, () => new Set()).add(from)
        this.#deps.repeat(target)
      }
    }
  }

  #readGaps(json: unknown, member: MemberName): readonly CheckGap[] {
    return asObjects(json).flatMap((gap) => {
      const kind = GAP_KINDS.find((name) => name === gap['kind'])
      const target = this.#find(asString(gap['path']))
      return kind && target ? { kind, member, target, error: asString(gap['error']) } : []
    })
  }

  #find(path: string): ProbeTarget | undefined {
    const { ref, key } = readInstanceKey(path)
    return this.#deps.targets.find(ref, key)
  }

  #onFinding(target: ProbeTarget, member: MemberName, finding: Finding): void {
    const opinion = { member, ...finding }
    const open = Array.from(this.#questions.get(target) ?? [])
    if (finding.outcome !== 'passed' && open.length > 1) {
      // One check of the peer must not stand for a whole streak, so the peer runs another.
      this.#outboxOf(member).requests.push(instanceRecordKey(target.ref, target.key))
    } else if (finding.outcome !== 'untried') {
      const latest = this.#latest.getOrInsertComputed(target, () => new Map())
      latest.set(member, { opinion, at: this.#deps.clock.now() })
    }
    for (const question of open) this.#addOpinion(target, question, opinion)
  }

  #addOpinion(target: ProbeTarget, question: Question, opinion: DatedOpinion['opinion']): void {
    if (this.#questions.get(target)?.has(question) !== true) return
    question.opinions.set(opinion.member, opinion)
    const isComplete = this.#deps.awaited().every((name) => question.opinions.has(name))
    if (isComplete || opinion.outcome === 'passed') this.#close(target, question)
  }

  #close(target: ProbeTarget, question: Question): void {
    const open = this.#questions.get(target)
    open?.delete(question)
    if (open?.size === 0) this.#questions.delete(target)
    question.timer[Symbol.dispose]()
    question.onDone([...question.opinions.values()])
  }

  #outboxOf(peer: MemberName): Outbox {
    this.#timer ??= this.#deps.clock.after(BATCH_MS, () => this.#flush())
    return this.#outboxes.getOrInsertComputed(peer, () => ({ requests: [], findings: [] }))
  }

  #flush(): void {
    const { queries, cutOff } = this.#deps
    const outboxes = [...this.#outboxes]
    this.#outboxes.clear()
    this.#timer = undefined
    for (const [peer, outbox] of outboxes) {
      do {
        const requests = outbox.requests.splice(0, BATCH_MAX)
        const findings = outbox.findings.splice(0, BATCH_MAX)
        queries.notify(peer, TOPIC, JSON.stringify({ ...cutOff.report, requests, findings }))
      } while (outbox.requests.length + outbox.findings.length > 0)
    }
  }
}

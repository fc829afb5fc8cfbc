// Judges the callers' samples. The judge is told what has changed, but knows no chore.
import { openSync, readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { logStep } from '../cluster/set-up.ts'

export const CALLERS = {
  orders: ['spring', 'nacos1', 'nginx', 'haproxy', 'plain'],
  config: ['spring', 'nacos1', 'file'],
  zone: ['stub', 'secondary'],
  upstream: ['forwarded'],
} as const
export type Topic = keyof typeof CALLERS
export type CallerOf<T extends Topic> = (typeof CALLERS)[T][number]
export type ChoreClient = CallerOf<Topic>

export interface Sample {
  readonly topic: string
  readonly caller: string
  readonly sentAt: number
  readonly endedAt: number
  readonly isFailed: boolean
  /** The responding instance, the config's content, the resolved address, or the error. */
  readonly value: string
}

/** The slowest caller is Nacos 1.x, whose long poll takes 30 s to notice a lost member. */
const FOLLOW_MS = 45_000
/** The manual gives denied Java clients a minute. */
const RECOVERY_MS = 60_000
/** A request ends after this time at the latest. */
const REQUEST_MS = 10_000

/** A time in which a rule applies to some callers. Disposal ends the period. */
class Period implements Disposable {
  readonly #callers: readonly string[]
  readonly #from: number
  #until = Infinity

  constructor(callers: readonly ChoreClient[], from: number = Date.now()) {
    this.#callers = callers
    this.#from = from
  }

  overlaps({ caller, sentAt, endedAt }: Pick<Sample, 'caller' | 'sentAt' | 'endedAt'>): boolean {
    return this.#callers.includes(caller) && endedAt >= this.#from && sentAt < this.#until
  }

  contains({ caller, sentAt, endedAt }: Sample): boolean {
    return this.#callers.includes(caller) && sentAt >= this.#from && endedAt < this.#until
  }

  [Symbol.dispose](): void {
    this.#until = Math.min(this.#until, Date.now())
  }
}

interface Ban {
  readonly topic: Topic
  readonly period: Period
  readonly isWrong: (value: string) => boolean
}

export class Judge {
  readonly #file: number
  readonly #excuses: Period[] = []
  readonly #bans: Ban[] = []
  #unfinishedLine = ''
  /** The samples and findings since the last verdict. */
  #samples: Sample[] = []
  #findings: string[] = []

  /** `path` receives the output of traffic.ts. */
  constructor(path: string) {
    this.#file = openSync(path, 'a+')
  }

  report(finding: string): void {
    logStep(`! ${finding}`)
    this.#findings.push(finding)
  }

  /** Lets callers fail and fall behind until the result is disposed. */
  excuse(callers: readonly ChoreClient[]): Disposable {
    const period = new Period(callers)
    this.#excuses.push(period)
    return period
  }

  /** Forbids requests to an instance after `delayMs`, until the result is disposed. */
  ban(instance: string, callers: readonly ChoreClient[], delayMs = 0): Disposable {
    const period = new Period(callers, Date.now() + delayMs)
    this.#bans.push({ topic: 'orders', period, isWrong: (value) => value === instance })
    return period
  }

  /** Waits until each caller that has no excuse gets a value. Returns the callers that did. */
  async expect(
    topic: Topic,
    value: string,
    callers?: readonly ChoreClient[],
  ): Promise<ChoreClient[]> {
    const now = { sentAt: Date.now(), endedAt: Date.now() }
    const judged = (callers ?? CALLERS[topic]).filter((caller) => {
      return !this.#isExcused({ caller, topic, ...now })
    })
    const late = await this.#awaitSamples(topic, judged, FOLLOW_MS, (seen) => seen.value === value)
    for (const caller of late) this.report(`${caller} does not follow ${topic} to ${value}`)
    return judged.filter((caller) => !late.includes(caller))
  }

  /** Runs `change`. Each caller must then get `value`, and keep it until the next change. */
  async follow(
    topic: Exclude<Topic, 'orders'>,
    value: string,
    change: () => unknown,
  ): Promise<void> {
    for (const ban of this.#bans) if (ban.topic === topic) ban.period[Symbol.dispose]()
    await change()
    const arrivals = CALLERS[topic].map(async (caller) => {
      const period = new Period(await this.expect(topic, value, [caller]))
      this.#bans.push({ topic, period, isWrong: (seen) => seen !== value })
    })
    await Promise.all(arrivals)
  }

  /** Waits until a request of each kind has succeeded for each of the callers. */
  async expectRecovery(callers: readonly ChoreClient[]): Promise<void> {
    const waits = Object.entries(CALLERS).map(async ([topic, all]) => {
      const judged = all.filter((caller) => callers.includes(caller))
      const late = await this.#awaitSamples(topic, judged, RECOVERY_MS, (seen) => !seen.isFailed)
      for (const caller of late) this.report(`${caller} gets no response for ${topic}`)
    })
    await Promise.all(waits)
  }

  /** Returns the findings since the last verdict, and the number of requests that were judged. */
  async giveVerdict(): Promise<{ findings: readonly string[]; requests: number }> {
    await Promise.all([this.expectRecovery(Object.values(CALLERS).flat()), sleep(REQUEST_MS)])
    this.#read()
    const judged = this.#samples.filter((seen) => !this.#isExcused(seen))
    for (const [fault, samples] of Map.groupBy(judged, (sample) => this.#findFault(sample))) {
      if (fault === undefined) continue
      const first = new Date(samples[0]?.sentAt ?? 0).toISOString()
      this.report(`${fault} (${samples.length} times, first at ${first})`)
    }
    const findings = this.#findings
    this.#findings = []
    this.#samples = []
    return { findings, requests: judged.length }
  }

  #isExcused(sample: Omit<Sample, 'value' | 'isFailed'>): boolean {
    return this.#excuses.some((period) => period.overlaps(sample))
  }

  #findFault(sample: Sample): string | undefined {
    const { caller, topic, value } = sample
    if (sample.isFailed) return `${caller} fails for ${topic} with ${value}`
    const isBanned = this.#bans.some((ban) => {
      return ban.topic === topic && ban.isWrong(value) && ban.period.contains(sample)
    })
    return isBanned ? `${caller} wrongly gets ${value} for ${topic}` : undefined
  }

  /** Waits for a new matching sample of each caller, and returns the callers that have none. */
  async #awaitSamples(
    topic: string,
    callers: readonly ChoreClient[],
    timeoutMs: number,
    matches: (sample: Sample) => boolean,
  ): Promise<readonly ChoreClient[]> {
    const since = Date.now()
    for (;;) {
      this.#read()
      const found = this.#samples.filter((sample) => {
        return sample.topic === topic && sample.sentAt >= since && matches(sample)
      })
      const late = callers.filter((caller) => !found.some((sample) => sample.caller === caller))
      if (late.length === 0 || Date.now() > since + timeoutMs) return late
      await sleep(250)
    }
  }

  #read(): void {
    const lines = (this.#unfinishedLine + readFileSync(this.#file, 'utf8')).split('\n')
    this.#unfinishedLine = lines.pop() ?? ''
    for (const line of lines) this.#samples.push(JSON.parse(line) as Sample)
  }
}

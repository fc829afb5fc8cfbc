import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * The outcome of a write. `refused` means that it was certainly not applied, and `unknown` that it
 * may have been.
 */
type Outcome = 'made' | 'refused' | 'unknown'

interface Attempt {
  readonly content: string
  /** The expected previous content of the compare-and-set. */
  readonly before: string
  readonly beganAt: number
  endedAt: number
  outcome: Outcome
}

const TIMEOUT_MS = 8_000
const md5 = (text: string): string => createHash('md5').update(text).digest('hex')

export async function publish(
  host: string,
  dataId: string,
  content: string,
  before = '',
): Promise<{ readonly outcome: Outcome; readonly text: string }> {
  try {
    const response = await fetch(`http://${host}:8848/nacos/v1/cs/configs`, {
      method: 'POST',
      headers: before === '' ? {} : { casMd5: md5(before) },
      body: new URLSearchParams({ dataId, group: 'g', content }),
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    const text = await response.text()
    if (response.status === 200 && text === 'true') return { outcome: 'made', text }
    const isSure = response.status === 200 || response.status === 503 || response.status < 500
    return { outcome: isSure ? 'refused' : 'unknown', text: `${response.status} ${text}` }
  } catch (error) {
    return { outcome: 'unknown', text: String(error) }
  }
}

export async function read(host: string, dataId: string): Promise<string | undefined> {
  try {
    const url = `http://${host}:8848/nacos/v1/cs/configs?dataId=${dataId}&group=g`
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) })
    return response.ok ? await response.text() : undefined
  } catch {
    return undefined
  }
}

/**
 * A config that many clients change by compare-and-set, used to check linearizability. Each content
 * is unique and has one predecessor, so the successful writes form a chain that gives their order.
 */
export class Register {
  readonly dataId: string
  readonly #attempts = new Map<string, Attempt>()
  /** The contents read from each member, in the order observed. */
  readonly #seen = new Map<string, string[]>()
  #last = 0

  constructor(dataId: string) {
    this.dataId = dataId
  }

  get counts(): Readonly<Record<Outcome, number>> {
    const counts = { made: 0, refused: 0, unknown: 0 }
    for (const { outcome } of this.#attempts.values()) counts[outcome]++
    return counts
  }

  /** Reads the config from a member and updates it there by compare-and-set. */
  async change(host: string): Promise<Outcome> {
    const before = await read(host, this.dataId)
    if (before === undefined) return 'refused'
    const content = `${this.dataId}-${++this.#last}`
    const beganAt = performance.now()
    const attempt: Attempt = { content, before, beganAt, endedAt: Infinity, outcome: 'unknown' }
    this.#attempts.set(content, attempt)
    attempt.outcome = (await publish(host, this.dataId, content, before)).outcome
    if (attempt.outcome !== 'unknown') attempt.endedAt = performance.now()
    return attempt.outcome
  }

  /** Polls a member and records each new content until `isOver` returns true. */
  async watch(host: string, isOver: () => boolean): Promise<void> {
    const seen: string[] = []
    this.#seen.set(host, seen)
    while (!isOver()) {
      const content = await read(host, this.dataId)
      if (content !== undefined && seen.at(-1) !== content) seen.push(content)
      await sleep(20)
    }
  }

  /** Returns the linearizability violations, given the final content. */
  findViolations(last: string): readonly string[] {
    const chain: Attempt[] = []
    for (
      let attempt = this.#attempts.get(last);
      attempt;
      attempt = this.#attempts.get(attempt.before)
    )
      chain.unshift(attempt)
    const positions = new Map(chain.map(({ content }, i) => [content, i + 1]))
    const violations: string[] = []
    for (const { content, outcome } of this.#attempts.values()) {
      if (outcome === 'made' && !positions.has(content)) violations.push(`lost: ${content}`)
      if (outcome === 'refused' && positions.has(content))
        violations.push(`rejected but applied: ${content}`)
    }
    let latest = 0
    for (const { content, beganAt, endedAt } of chain) {
      if (endedAt < latest) violations.push(`out of order: ${content}`)
      latest = Math.max(latest, beganAt)
    }
    for (const [host, seen] of this.#seen) {
      const order = seen.map((content) => positions.get(content) ?? 0)
      const back = order.findIndex((position, i) => position < (order[i - 1] ?? 0))
      if (back > 0) violations.push(`${host} went back from ${seen[back - 1]} to ${seen[back]}`)
    }
    return violations
  }
}

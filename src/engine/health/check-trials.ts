import { checkTimeoutMs, type HealthCheck } from '../../core/health/check.ts'
import {
  needsOpinions,
  readFinding,
  weighOpinions,
  type Finding,
} from '../../core/health/opinions.ts'
import { loadChecker } from '../../core/registry/checkers/stored-checker.ts'
import {
  parseHost,
  parseInstanceKey,
  parsePort,
  type InstanceKey,
} from '../../core/registry/ids.ts'
import type { ServiceRef } from '../../core/registry/state.ts'
import {
  instanceRecordKey,
  readInstanceKey,
  readServiceKey,
  serviceRecordKey,
} from '../../core/registry/storage-format.ts'
import type { MemberName } from '../../core/cluster/ids.ts'
import { millis, type Millis } from '../../kernel/brand.ts'
import { hasCode } from '../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings, parseJson } from '../../kernel/json.ts'
import type { EngineClock } from '../ports.ts'
import type { ProbeDriver } from './probe-driver.ts'
import { NO_OPINION } from './second-opinions.ts'

const TRIAL_TOPIC = 'check-trials'
const HURRY_TOPIC = 'hurry-checks'
const VOUCH_TOPIC = 'vouch-for-instances'
const DISTRUST_TOPIC = 'distrust-instances'
/** The checks of one call that run at once. `ProbeDriver.test` limits those of all calls. */
const CONCURRENT_MAX = 50
/** A call starts no check after this time, so that the next call can put the others first. */
const START_WITHIN_MS = 1_000
/** A peer gets less time, because the caller waits for it after its own checks. */
const PEER_START_WITHIN_MS = 300
/** The time for a peer's query and reply to travel, and for it to load a driver. */
const PEER_SLACK_MS = 500
/** The pause before a check that met a limit is tried again. */
const RETRY_MS = millis(50)
/** The checks of one call that the peers repeat. */
const OPINIONS_MAX = 100
/** The instances in one message of `hurry`, `vouch` or `distrust`. */
const LISTED_MAX = 1_000

/** The part of `ClusterQueries` that trials use. */
interface TrialQueries {
  readonly others: readonly MemberName[]
  handle(topic: string, handler: (text: string) => string | Promise<string> | undefined): void
  notify(to: MemberName, topic: string, text: string): void
  query(
    topic: string,
    text: string,
    options?: { readonly timeoutMs: Millis },
  ): Promise<{ readonly answers: readonly string[] }>
}

interface Deps {
  readonly probes: Pick<ProbeDriver, 'test' | 'hurry' | 'vouch' | 'distrust'>
  readonly clock: Pick<EngineClock, 'now' | 'after'>
  readonly queries: TrialQueries | undefined
}

/** Returns true if a check did not run only because of a limit, so that a later one may. */
function isPostponed({ outcome, error }: Finding): boolean {
  return outcome === 'untried' && (error === 'busy' || error === 'too_many_on_host')
}

interface FailedInstance {
  readonly ref: ServiceRef
  readonly key: InstanceKey
  readonly error: string
}

/** Gets fresh evidence for a rollout, and for instances that return to traffic. */
export class CheckTrials {
  readonly #deps: Deps

  constructor(deps: Deps) {
    this.#deps = deps
    deps.queries?.handle(TRIAL_TOPIC, (text) => this.#replyToTrial(text))
    deps.queries?.handle(DISTRUST_TOPIC, (text) => {
      for (const { record, error } of asObjects(parseJson(text))) {
        const { ref, key } = readInstanceKey(asString(record))
        deps.probes.distrust(ref, key, asString(error))
      }
      return ''
    })
    for (const [topic, verb] of [
      [HURRY_TOPIC, 'hurry'],
      [VOUCH_TOPIC, 'vouch'],
    ] as const) {
      deps.queries?.handle(topic, (text) => {
        const { service, keys } = asObject(parseJson(text))
        const ref = readServiceKey(asString(service))
        for (const key of asStrings(keys)) deps.probes[verb](ref, parseInstanceKey(key))
        return undefined
      })
    }
  }

  /**
   * Runs checks now, and reports each finding as soon as it is final. A check that could not start
   * in time gets none. No health changes, so the checks need not be saved. As with a scheduled
   * check, the other members repeat one that got no response, because only this member's path to
   * the instance may be broken.
   */
  async run(
    checks: readonly HealthCheck[],
    onFinding: (index: number, finding: Finding) => void,
  ): Promise<void> {
    const unreached: (readonly [index: number, check: HealthCheck, own: Finding])[] = []
    await this.#runHere(checks, START_WITHIN_MS, (index, check, finding) => {
      const asksPeers = this.#deps.queries && needsOpinions(finding)
      if (asksPeers && unreached.length < OPINIONS_MAX) unreached.push([index, check, finding])
      else onFinding(index, finding)
    })
    const opinions = await this.#askPeers(unreached.map(([, check]) => check))
    for (const [index, check, own] of unreached)
      onFinding(index, weighOpinions(own, opinions.get(check) ?? []))
  }

  /** Makes the members that decide the health of some instances run their saved checks now. */
  hurry(ref: ServiceRef, keys: readonly InstanceKey[]): void {
    for (const key of keys) this.#deps.probes.hurry(ref, key)
    this.#notifyPeers(HURRY_TOPIC, ref, keys)
  }

  /** Tells those members that some instances have passed the check that is about to be saved. */
  vouch(ref: ServiceRef, keys: readonly InstanceKey[]): void {
    for (const key of keys) this.#deps.probes.vouch(ref, key)
    this.#notifyPeers(VOUCH_TOPIC, ref, keys)
  }

  /** Makes instances without traffic unhealthy, and waits until the other members have done so. */
  async distrust(failures: readonly FailedInstance[]): Promise<void> {
    const { probes, queries } = this.#deps
    for (const { ref, key, error } of failures) probes.distrust(ref, key, error)
    if (queries === undefined || failures.length === 0) return
    const listed = failures
      .slice(0, LISTED_MAX)
      .map(({ ref, key, error }) => ({ record: instanceRecordKey(ref, key), error }))
    try {
      await queries.query(DISTRUST_TOPIC, JSON.stringify(listed))
    } catch (error) {
      // An undrain must work under load too. The owner's own checks then find the failure.
      if (!hasCode(error, 'overloaded')) throw error
    }
  }

  #notifyPeers(topic: string, ref: ServiceRef, keys: readonly InstanceKey[]): void {
    const { queries } = this.#deps
    if (keys.length === 0) return
    const text = JSON.stringify({ service: serviceRecordKey(ref), keys: keys.slice(0, LISTED_MAX) })
    for (const peer of queries?.others ?? []) queries?.notify(peer, topic, text)
  }

  /** Leaves out the checks that could not start within `startWithinMs`. */
  async #runHere(
    checks: readonly HealthCheck[],
    startWithinMs: number,
    onFinding: (index: number, check: HealthCheck, finding: Finding) => void,
  ): Promise<void> {
    const { probes, clock } = this.#deps
    const deadline = clock.now() + startWithinMs
    const queue = checks.entries()
    const work = async (): Promise<void> => {
      for (const [index, check] of queue) {
        while (clock.now() < deadline) {
          const { outcome, error } = await probes.test(check)
          if (!isPostponed({ outcome, error })) {
            onFinding(index, check, { outcome, error })
            break
          }
          await new Promise<void>((resolve) => void clock.after(RETRY_MS, resolve))
        }
      }
    }
    await Promise.all(checks.slice(0, CONCURRENT_MAX).map(work))
  }

  async #askPeers(checks: readonly HealthCheck[]): Promise<Map<HealthCheck, readonly Finding[]>> {
    const { queries } = this.#deps
    if (queries === undefined || checks.length === 0) return new Map()
    // Most instances share one checker, which can hold large certificates.
    const checkers = [...new Set(checks.map(({ checker }) => checker))]
    const targets = checks.map(({ checker, ip, port, reportsRole }) => {
      return { checker: checkers.indexOf(checker), ip, port, reportsRole }
    })
    const longestMs = Math.max(...checks.map(checkTimeoutMs))
    const timeoutMs = millis(PEER_START_WITHIN_MS + longestMs + PEER_SLACK_MS)
    try {
      const text = JSON.stringify({ checkers, targets })
      const { answers } = await queries.query(TRIAL_TOPIC, text, { timeoutMs })
      const replies = answers.map((answer) => asObjects(parseJson(answer)).map(readFinding))
      return new Map(checks.map((check, i) => [check, replies.flatMap((all) => all[i] ?? [])]))
    } catch (error) {
      if (hasCode(error, 'overloaded')) return new Map()
      throw error
    }
  }

  async #replyToTrial(text: string): Promise<string> {
    const query = asObject(parseJson(text))
    const checkers = asObjects(query['checkers']).map(loadChecker)
    const targets = asObjects(query['targets']).slice(0, OPINIONS_MAX)
    const checks = targets.flatMap(({ checker: index, ip, port, reportsRole }): HealthCheck[] => {
      const checker = checkers[Number(index)]
      if (checker === undefined || checker.type === 'NONE') return []
      const address = { ip: parseHost(asString(ip)), port: parsePort(String(port)) }
      return [{ checker, ...address, reportsRole: reportsRole === true }]
    })
    // The findings are matched by their position.
    if (checks.length < targets.length) return '[]'
    const findings = checks.map(() => NO_OPINION)
    await this.#runHere(
      checks,
      PEER_START_WITHIN_MS,
      (index, _, found) => (findings[index] = found),
    )
    return JSON.stringify(findings)
  }
}

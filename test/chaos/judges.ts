// Pure functions from a history to findings. They know the manual's promises, and no rule of Cairn.
import { checkLinearizability, isRead, type Violation } from '../support/linearizability.ts'
import { Disturbances, PROPAGATION_MS } from './disturbances.ts'
import { expectationsOf, type Expectation } from './expectations.ts'
import { TIMEOUT_MS, type Answer, type History, type RecordedOperation } from './history.ts'
import type { Period } from './schedule.ts'
import {
  CHECKED_SERVICES,
  serversOf,
  UNKNOWN_SERVICE,
  uses,
  WEB_HOSTS,
  type MemberName,
} from './site.ts'

/** How long an answer may be wrong while nothing says so. Members notice a failure within 10 s. */
const SILENCE_MS = 15_000
const JOB_CODES = /^(dns_failing|requests_failing|forwarding_failing|forwarding_down)$/
/** How long a majority may acknowledge no write. */
const WRITE_OUTAGE_MS = 25_000
/** In a cluster, an address may be missing this briefly when one of its clients leaves. */
const HANDOVER_MS = 1_000
const SEARCH_STATES_MAX = 200_000

export interface Finding extends Period {
  /** The README describes each judge. */
  readonly judge:
    | 'linearizable'
    | 'lost'
    | 'undone'
    | 'stale'
    | 'missing'
    | 'dead'
    | 'silent'
    | 'available'
    | 'alarm'
  /** A service, a register or `counter`. */
  readonly subject: string
  readonly member?: MemberName
  readonly message: string
  /** The offending part of the history. */
  readonly details: readonly string[]
}

/** Consecutive wrong answers of one member about one thing. */
interface WrongPeriod extends Finding {
  readonly member: MemberName
}

interface Verdict extends Period {
  readonly isWrong: boolean
  /** Whether the manual allows a wrong answer, because of a fault. */
  readonly isExcused: boolean
  readonly text: string
}

export function judge(history: History): readonly Finding[] {
  const disturbances = new Disturbances(history)
  const series = [...judgeAnswers(history, disturbances), ...judgeCounter(history, disturbances)]
  return [
    ...judgeWrites(history),
    ...judgeReadOrder(history),
    ...series.flatMap((each) => wrongPeriods(each, ({ isExcused }) => !isExcused)),
    ...series.flatMap((each) => wrongPeriods(each)).flatMap((each) => judgeSilence(history, each)),
    ...judgeAvailability(history, disturbances),
    ...judgeFailingJobs(history),
    ...judgeAlarms(history, disturbances),
  ].sort((a, b) => a.start - b.start)
}

function judgeWrites({ operations }: History): readonly Finding[] {
  const sorted = operations.toSorted((a, b) => a.start - b.start)
  return [...Map.groupBy(sorted, ({ key }) => key)].flatMap(([key, all]) => judgeRegister(key, all))
}

/** Returns a finding for the weakest rule that the register breaks. */
function judgeRegister(subject: string, all: readonly RecordedOperation[]): readonly Finding[] {
  const abandonedUntil = (time: number): readonly RecordedOperation[] =>
    all.map((each) => ({ ...each, isAbandoned: each.result === 'unknown' && each.start <= time }))
  const violation = check(abandonedUntil(Infinity))
  if (violation === undefined) return []
  const finding = (judge: Finding['judge'], message: string, { start, end }: Period): Finding => {
    const shown = all.filter((each) => each.start <= end).filter(isNews)
    return { judge, subject, message, start, end, details: shown.slice(-12).map(formatOperation) }
  }
  if (violation.verdict === 'inconclusive') {
    return [finding('linearizable', 'the search gave up', all.at(-1) ?? { start: 0, end: 0 })]
  }
  if (check(all) !== undefined) {
    return check(all.filter((each) => !isRead(each))) === undefined
      ? [
          finding(
            'lost',
            'a read lacks an acknowledged write, or shows a refused one',
            findCulprit(all),
          ),
        ]
      : [finding('linearizable', 'no order of the writes explains their results', findCulprit(all))]
  }
  const late = all.find(({ result, start }) => result === 'unknown' && check(abandonedUntil(start)))
  const { member = 'a', start = 0 } = late ?? {}
  const { end } = findCulprit(abandonedUntil(start))
  const message = `the write of ${formatTime(start)} was given up, and then undid a later one`
  return [{ ...finding('undone', message, { start, end }), member }]
}

function check(operations: readonly RecordedOperation[]): Violation | undefined {
  return checkLinearizability(operations, SEARCH_STATES_MAX)[0]
}

/** Returns the first operation to end whose result cannot be explained. */
function findCulprit(operations: readonly RecordedOperation[]): Period {
  const ends = operations.toSorted((a, b) => a.end - b.end)
  const knownAt = (time: number): readonly RecordedOperation[] =>
    operations.flatMap((each): RecordedOperation[] => {
      if (each.end <= time) return [each]
      return each.start > time || isRead(each) ? [] : [{ ...each, result: 'unknown' }]
    })
  return ends.find(({ end }) => check(knownAt(end)) !== undefined) ?? { start: 0, end: Infinity }
}

/** Returns false for a read that repeats the one before it. */
function isNews(
  operation: RecordedOperation,
  i: number,
  all: readonly RecordedOperation[],
): boolean {
  const before = all[i - 1]
  return !before || !isRead(operation) || !isRead(before) || before.value !== operation.value
}

function formatOperation(operation: RecordedOperation): string {
  const { member, condition, value, result } = operation
  if (isRead(operation)) return `${formatPeriod(operation)} ${member}: read ${value ?? 'nothing'}`
  const action = value === undefined ? 'delete' : `put ${value}`
  const expected = typeof condition === 'string' ? 'it exists' : (condition.value ?? 'absent')
  const guard = condition === 'always' ? '' : ` if ${expected}`
  return `${formatPeriod(operation)} ${member}: ${action}${guard}: ${result}`
}

/** A member's reads never go back to an older acknowledged value. */
function judgeReadOrder({ counterReads, counterWrites }: History): readonly Finding[] {
  const acknowledged = new Set(counterWrites.map(({ value }) => value))
  const reads = counterReads.filter(({ value }) => acknowledged.has(value))
  return [...Map.groupBy(reads, ({ member }) => member)].flatMap(([member, own]) =>
    own.flatMap(({ time, value }, i): Finding[] => {
      const before = own[i - 1]?.value ?? 0
      if (value >= before) return []
      const message = `went back from ${before} to ${value}`
      const period = { start: time, end: time }
      return [{ judge: 'stale', subject: 'counter', member, message, ...period, details: [] }]
    }),
  )
}

/** One member's answers about one thing, in order, and the finding that a wrong answer makes. */
interface Series {
  readonly finding: Omit<WrongPeriod, keyof Period | 'details'>
  readonly verdicts: readonly Verdict[]
  /** Wrong answers for less than this time are allowed. */
  readonly toleranceMs: number
}

function judgeCounter(history: History, disturbances: Disturbances): readonly Series[] {
  const message = 'returned a config that had been overwritten'
  return [...Map.groupBy(history.counterReads, ({ member }) => member)].map(([member, reads]) => {
    const verdicts = reads.map(({ time, value }): Verdict => {
      const next = history.counterWrites.find((write) => write.value > value)?.time ?? Infinity
      const isWrong = time > next + PROPAGATION_MS
      const isExcused =
        disturbances.isIsolated(member, time) ||
        time < disturbances.deadline(member, next, PROPAGATION_MS)
      const text = `${value}, overwritten at ${formatTime(next)}`
      return { start: time, end: time, isWrong, isExcused, text }
    })
    const finding = { judge: 'stale', subject: 'counter', member, message } as const
    return { finding, verdicts, toleranceMs: 0 }
  })
}

function judgeAnswers(history: History, disturbances: Disturbances): readonly Series[] {
  const { site } = history.schedule
  const answers = Map.groupBy(
    history.answers.toSorted((a, b) => a.start - b.start),
    ({ member, service }) => `${member} ${service}`,
  )
  return expectationsOf(history, disturbances).flatMap((expectation) => {
    const { service, address, state, start, end, graceMs, isTimeout, reason } = expectation
    const holders = history.registrations.filter(
      (each) => each.service === service && each.address === address && each.start < end,
    )
    const isShared = holders.some(({ stop = Infinity }) => start < stop && stop < end)
    return serversOf(site).flatMap((member) => {
      const deadline = disturbances.deadline(member, start, graceMs)
      const all = (answers.get(`${member} ${service}`) ?? []).filter(
        (answer) => answer.start > start && answer.end < end && answer.addresses !== undefined,
      )
      const noticedAt = findNotice(all, expectation, disturbances)
      const from = Math.min(noticedAt, isTimeout ? deadline : start + graceMs)
      const due = all.filter((answer) => answer.start > from)
      const isExcused = (time: number): boolean =>
        (time < deadline && (time < noticedAt || disturbances.isAway(member, time))) ||
        disturbances.isIsolated(member, time) ||
        (expectation.needsCheck === true && disturbances.wasBlind(time, graceMs))
      const since = `since ${formatTime(start)}, ${reason}`
      const isPresent = state === 'present'
      const message = `${isPresent ? 'omitted' : 'returned'} ${address}; ${since}`
      const finding = {
        judge: isPresent ? 'missing' : 'dead',
        subject: service,
        member,
        message,
      } as const
      const toleranceMs = isPresent && isShared && site.layout !== 'one' ? HANDOVER_MS : 0
      // DNS and the lists are separate series, because either may be wrong alone.
      return [...Map.groupBy(due, ({ via }) => via === 'list').values()].map((series): Series => {
        const verdicts = series.map((answer) => ({
          start: answer.start,
          end: answer.end,
          isWrong: contradicts(answer, expectation),
          isExcused: isExcused(answer.start),
          text: formatAnswer(answer),
        }))
        return { finding, verdicts, toleranceMs }
      })
    })
  })
}

/**
 * Returns when a member first showed a change of a web host. The grace period ends then, because
 * no later check can have another result. Returns Infinity if the member showed no change.
 */
function findNotice(
  answers: readonly Answer[],
  expectation: Expectation,
  disturbances: Disturbances,
): number {
  const { address, needsCheck, start } = expectation
  if (needsCheck !== true || !WEB_HOSTS.includes(address)) return Infinity
  const reliable = answers.filter(({ member, start: time }) => {
    return !disturbances.isIsolated(member, time) && !disturbances.isAway(member, time)
  })
  // Before the run, no host has passed a check.
  const wrongAt =
    start === 0 ? 0 : (reliable.find((each) => contradicts(each, expectation))?.end ?? Infinity)
  const right = reliable.find((each) => each.start > wrongAt && !contradicts(each, expectation))
  return (right?.end ?? Infinity) + PROPAGATION_MS
}

function formatAnswer({ via, addresses = [], unhealthy = [] }: Answer): string {
  const all = [...addresses, ...unhealthy.map((address) => `${address} (unhealthy)`)]
  return `${via}: ${all.toSorted().join(', ') || 'no address'}`
}

function contradicts({ addresses = [], unhealthy = [] }: Answer, expected: Expectation): boolean {
  if (expected.state === 'removed') return unhealthy.includes(expected.address)
  return addresses.includes(expected.address) !== (expected.state === 'present')
}

function wrongPeriods(
  { finding, verdicts, toleranceMs }: Series,
  counts: (verdict: Verdict) => boolean = () => true,
): readonly WrongPeriod[] {
  const groups: Verdict[][] = [[]]
  for (const verdict of verdicts) {
    // A member that has not answered for a while was not wrong in that time.
    const isGap = verdict.start - (groups.at(-1)?.at(-1)?.end ?? Infinity) > PROPAGATION_MS
    const isWrong = verdict.isWrong && counts(verdict)
    if (isGap || (!isWrong && groups.at(-1)?.length !== 0)) groups.push([])
    if (isWrong) groups.at(-1)?.push(verdict)
  }
  return groups.flatMap((group) => {
    const first = group[0]
    const last = group.at(-1)
    if (!first || !last || last.start - first.start < toleranceMs) return []
    const details = [...new Set([first, last])].map(
      (each) => `${formatTime(each.start)} ${each.text}`,
    )
    const { judge, subject, member, message } = finding
    return { judge, subject, member, message, start: first.start, end: last.end, details }
  })
}

/** While a member is wrong, it is not ready, or a problem names the member or the service. */
function judgeSilence({ statuses }: History, wrong: WrongPeriod): readonly Finding[] {
  const { member, subject, details } = wrong
  const admissions = statuses.filter((status) => {
    if (status.time < wrong.start || status.time > wrong.end) return false
    const subjects = new Set(status.problems.flatMap((problem) => problem.subjects))
    const isOwn = status.member === member
    return subjects.has(member) || (isOwn && (!status.isReady || subjects.has(subject)))
  })
  const times = [wrong.start, ...admissions.map(({ time }) => time), wrong.end]
  const message = `${wrong.message}, and no status said so`
  return gapsIn(times, SILENCE_MS).map(({ start, end }) => {
    return { judge: 'silent', subject, member, message, start, end, details }
  })
}

/** Once a server's own fault has failed requests for a while, its status names a job or fails. */
function judgeFailingJobs({ faults, answers, statuses }: History): readonly Finding[] {
  const own = faults.filter(({ kind }) => ['call', 'no-descriptors', 'no-ports'].includes(kind))
  return own.flatMap(({ members: [member = 'a'], start, end }) => {
    // An unknown name also gets SERVFAIL after a start, which the judge `available` bounds.
    const during = answers.filter(
      (each) =>
        each.member === member &&
        each.service !== UNKNOWN_SERVICE &&
        each.start >= start &&
        each.start < end,
    )
    const series = Map.groupBy(during, ({ service, via }) => `${service} ${via}`)
    const silent = statuses.filter(({ member: asked, time, hasFailed, problems }) => {
      const isAdmitted = hasFailed === true || problems.some(({ code }) => JOB_CODES.test(code))
      return asked === member && time > start + SILENCE_MS && time < end && !isAdmitted
    })
    return [...series].flatMap(([subject, all]): readonly Finding[] => {
      const missed = silent.find(({ time }) => {
        const recent = all.filter((each) => each.start > time - SILENCE_MS && each.start <= time)
        return recent.length > 0 && recent.every(({ addresses }) => addresses === undefined)
      })
      if (missed === undefined) return []
      const message = 'did not answer, and its status named no failing job'
      return [{ judge: 'silent', subject, member, message, start, end: missed.time, details: [] }]
    })
  })
}

/** Once all is settled, every member is ready, and lists only problems that the site implies. */
function judgeAlarms(history: History, disturbances: Disturbances): readonly Finding[] {
  const { statuses, schedule, faults, crashes } = history
  const kills = faults.filter(({ kind }) => ['kill', 'restart-all', 'rescue'].includes(kind))
  const isImplied: Readonly<Record<string, boolean>> = {
    versions_differ: uses(schedule.site, 'previous'),
    crash_loop: serversOf(schedule.site).some((name) => {
      const own = kills.filter(({ members }) => members.includes(name))
      return own.length + crashes.filter(({ member }) => member === name).length >= 3
    }),
  }
  return [...Map.groupBy(statuses, ({ member }) => member)].flatMap(([member, own]) => {
    const verdicts = own.map(({ time, isReady, hasFailed, problems }): Verdict => {
      const alarms = problems.flatMap(({ code, message, subjects: [name = ''] }) => {
        if (code === 'member_unfit' && disturbances.mayBeUnfit(time)) return []
        if (message !== undefined) return isImplied[code] ? [] : `${code}: ${message}`
        // The clients of the other services keep crashing.
        return CHECKED_SERVICES.includes(name) ? `${code}: ${name}` : []
      })
      if (!isReady && !hasFailed) alarms.push('not ready')
      const isWrong = alarms.length > 0 && disturbances.isSettled(time)
      return { start: time, end: time, isWrong, isExcused: false, text: alarms.join('; ') }
    })
    const message = 'reported a problem without a fault'
    const finding = { judge: 'alarm', subject: 'status', member, message } as const
    return wrongPeriods({ finding, verdicts, toleranceMs: 0 })
  })
}

/** A fault fails only the answers that it must, a majority accepts writes, and nothing crashes. */
function judgeAvailability(history: History, disturbances: Disturbances): readonly Finding[] {
  const series = Map.groupBy(history.answers, ({ member, service }) => `${member} ${service}`)
  const refusals = [...series.values()].flatMap((answers) => {
    const { member = 'a', service: subject = '' } = answers[0] ?? {}
    const verdicts = answers.map(({ start, end, via, addresses }) => {
      const isWrong =
        addresses === undefined && !disturbances.mayFail(member, subject, { start, end })
      return { start, end, isWrong, isExcused: false, text: `${via}: no answer` }
    })
    const finding = { judge: 'available', subject, member, message: 'did not answer' } as const
    return wrongPeriods({ finding, verdicts, toleranceMs: PROPAGATION_MS })
  })
  const overviews = [...Map.groupBy(history.statuses, ({ member }) => member)].flatMap(
    ([member, own]) => {
      const verdicts = own.map(({ time, hasFailed = false }) => {
        const asked = { start: time - TIMEOUT_MS, end: time }
        const isWrong = hasFailed && !disturbances.mayFail(member, 'http', asked)
        return { ...asked, isWrong, isExcused: false, text: 'no overview' }
      })
      const finding = { judge: 'available', subject: 'status', member, message: 'failed' } as const
      return wrongPeriods({ finding, verdicts, toleranceMs: PROPAGATION_MS })
    },
  )
  const end = history.answers.at(-1)?.start ?? 0
  const writeTimes = [0, ...history.counterWrites.map(({ time }) => time), end]
  const outages = gapsIn(writeTimes, WRITE_OUTAGE_MS).filter(
    (gap) => disturbances.writeDeadline(gap.start, WRITE_OUTAGE_MS) < gap.end,
  )
  const crashes = history.crashes.filter(({ member, time }) => !disturbances.mayCrash(member, time))
  return [
    ...refusals,
    ...overviews,
    ...outages.map((gap) => unavailable('counter', 'no write succeeded', gap.start, gap.end)),
    ...crashes.map(({ member, time }) => unavailable(member, 'the server crashed', time)),
    ...history.failures.map(({ time, message }) => unavailable('recovery', message, time)),
  ]
}

function unavailable(subject: string, message: string, start: number, end = start): Finding {
  return { judge: 'available', subject, message, start, end, details: [] }
}

/** Returns the periods between consecutive times that are longer than `ms`. */
function gapsIn(times: readonly number[], ms: number): readonly Period[] {
  const periods = times.map((end, i) => ({ start: times[i - 1] ?? end, end }))
  return periods.filter(({ start, end }) => end - start > ms)
}

export function formatTime(ms: number): string {
  return `${(ms / 1_000).toFixed(2)} s`
}

export function formatPeriod({ start, end }: Period): string {
  return `${(start / 1_000).toFixed(2)} to ${formatTime(end)}`
}

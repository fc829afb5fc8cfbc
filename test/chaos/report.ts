import { isRead } from '../support/linearizability.ts'
import { Disturbances, PROPAGATION_MS } from './disturbances.ts'
import type { History } from './history.ts'
import { formatPeriod, formatTime, type Finding } from './judges.ts'
import { FAULT_KINDS, type Fault, type Schedule } from './schedule.ts'
import { SITE_WORDS, wordsOf } from './site.ts'
import { CALL_FAILURES, formatCall } from './system-calls.ts'

/** TCP retransmits for up to two minutes, so a fault can have effects for that long. */
const AFTERMATH_MS = 120_000
/** How many findings of one group are printed with their history, and how many at all. */
const DETAILED_MAX = 1
const LISTED_MAX = 5

interface ExplainedFinding extends Finding {
  readonly before: readonly Fault[]
}

export function log(time: number, text: string): void {
  console.log(`${formatTime(time).padStart(10)}  ${text}`)
}

export function describeFault({ kind, members, start, end, ...details }: Fault): string {
  const values = Object.entries(details).map(([name, value]) => ` ${name}=${String(value)}`)
  const seconds = Math.round((end - start) / 1_000)
  return `${[kind, ...members].join(' ')} for ${seconds} s${values.join('')}`
}

export function describeRun({ seed, site }: Schedule): string {
  return `Seed ${seed} (${wordsOf(site).join()})`
}

/** What a summary keeps of one run. */
export interface Coverage {
  readonly verdict: string
  /** The words of the site, the kinds of faults, and the calls that failed. */
  readonly words: ReadonlySet<string>
}

export function coverageOf(history: History, findings: readonly Finding[]): Coverage {
  const { schedule, faults, failedCalls } = history
  const judges = [...new Set(findings.map(({ judge }) => judge))].join() || 'no finding'
  const words = new Set([
    ...wordsOf(schedule.site),
    ...faults.map(({ kind }) => kind),
    ...failedCalls,
  ])
  return { verdict: `${describeRun(schedule)}: ${judges}; ${describeLoad(history)}`, words }
}

/** Lists the verdicts of the runs, and how many runs had each feature, fault and failed call. */
export function formatCoverage(runs: readonly Coverage[]): string {
  const count = (word: string): number => runs.filter(({ words }) => words.has(word)).length
  const groups = { Sites: SITE_WORDS, Faults: FAULT_KINDS, Calls: CALL_FAILURES.map(formatCall) }
  const lines = Object.entries<readonly string[]>(groups).flatMap(([title, words]) => {
    const covered = words.filter((word) => count(word) > 0).map((word) => `${word} ${count(word)}`)
    const missed = words.filter((word) => count(word) === 0)
    return [
      `${title}: ${covered.join(', ') || 'none'}`,
      `  not covered: ${missed.join(', ') || 'none'}`,
    ]
  })
  return [...runs.map(({ verdict }) => verdict), '', ...lines].join('\n')
}

/** Groups the findings that have the same judge and the same last fault. */
export function formatReport(history: History, findings: readonly Finding[]): string {
  const faults = history.faults.toSorted((a, b) => a.start - b.start)
  const explained = findings.map((finding): ExplainedFinding => {
    const before = faults.filter(({ start, end }) => {
      return start <= Math.max(finding.start, finding.end) && end > finding.start - AFTERMATH_MS
    })
    const isOverloaded = history.overloads.some(({ start, end }) => {
      return start <= finding.start && finding.start <= end + PROPAGATION_MS
    })
    const message = finding.message + (isOverloaded ? ' (the machine was overloaded)' : '')
    return { ...finding, message, before }
  })
  const groups = Map.groupBy(explained, ({ judge, start }) => {
    return `${judge} ${faults.findLastIndex((fault) => fault.start <= start)}`
  })
  const sections = [...groups.values()].flatMap(formatGroup)
  const verdict = `${findings.length} findings`
  return [...sections, '', summarize(history), `${describeRun(history.schedule)}: ${verdict}`].join(
    '\n',
  )
}

function formatGroup(group: readonly ExplainedFinding[]): readonly string[] {
  const { judge = '', before = [] } = group[0] ?? {}
  return [
    '',
    judge.toUpperCase(),
    ...before.map((fault) => `  fault at ${formatTime(fault.start)}: ${describeFault(fault)}`),
    ...group.slice(0, LISTED_MAX).flatMap((each, i) => formatFinding(each, i < DETAILED_MAX)),
    ...(group.length > LISTED_MAX ? [`  and ${group.length - LISTED_MAX} more`] : []),
  ]
}

function formatFinding(finding: Finding, isDetailed: boolean): readonly string[] {
  const { member, subject, message, details } = finding
  const where = member === undefined ? subject : `${subject} on ${member}`
  const lines = isDetailed ? details.map((line) => `      ${line}`) : []
  return [`  ${formatPeriod(finding)}: ${where}: ${message}`, ...lines]
}

function summarize(history: History): string {
  const { faults, operations, registrations, answers } = history
  const writes = operations.filter((operation) => !isRead(operation))
  const unknown = writes.filter(({ result }) => result === 'unknown').length
  return [
    `${faults.length} faults`,
    `${writes.length} writes (${unknown} given up)`,
    `${operations.length - writes.length} reads`,
    `${registrations.length} registrations`,
    `${answers.filter(({ addresses }) => addresses !== undefined).length} answers`,
    describeLoad(history),
  ].join(', ')
}

/** Shows whether the machine was fit to judge the run, because every stall excuses the members. */
function describeLoad(history: History): string {
  const { stalls, statuses, overloads } = history
  const disturbances = new Disturbances(history)
  const settled = statuses.filter(({ time }) => disturbances.isSettled(time)).length
  const [stalled, starved] = [stalls, overloads].map((periods) =>
    formatTime(periods.reduce((sum, { start, end }) => sum + end - start, 0)),
  )
  return `${settled} settled statuses, clients stalled for ${stalled}, overloaded for ${starved}`
}

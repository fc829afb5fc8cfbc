import { isRead } from '../support/linearizability.ts'
import type { History } from './history.ts'
import { formatPeriod, formatTime, type Finding } from './judges.ts'
import type { Fault } from './schedule.ts'

/** TCP retransmits for up to two minutes, so a fault can have effects for that long. */
const AFTERMATH_MS = 120_000
/** How many findings of one group are printed with their history, and how many at all. */
const [DETAILED_MAX, LISTED_MAX] = [1, 5]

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

/** Groups the findings that have the same judge and the same last fault. */
export function formatReport(history: History, findings: readonly Finding[]): string {
  const faults = history.faults.toSorted((a, b) => a.start - b.start)
  const explained = findings.map((finding): ExplainedFinding => {
    const before = faults.filter(({ start, end }) => {
      return start <= Math.max(finding.start, finding.end) && end > finding.start - AFTERMATH_MS
    })
    return { ...finding, before }
  })
  const groups = Map.groupBy(explained, ({ judge, start }) => {
    return `${judge} ${faults.findLastIndex((fault) => fault.start <= start)}`
  })
  const sections = [...groups.values()].flatMap(formatGroup)
  const verdict = `${findings.length} findings`
  return [...sections, '', summarize(history), `Seed ${history.schedule.seed}: ${verdict}`].join(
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

function summarize({ faults, operations, registrations, answers, stalls }: History): string {
  const writes = operations.filter((operation) => !isRead(operation))
  const unknown = writes.filter(({ result }) => result === 'unknown').length
  const stalledMs = stalls.reduce((sum, { start, end }) => sum + end - start, 0)
  return [
    `${faults.length} faults`,
    `${writes.length} writes (${unknown} given up)`,
    `${operations.length - writes.length} reads`,
    `${registrations.length} registrations`,
    `${answers.filter(({ addresses }) => addresses !== undefined).length} answers`,
    `clients stalled for ${formatTime(stalledMs)}`,
  ].join(', ')
}

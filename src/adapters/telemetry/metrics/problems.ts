/**
 * Exports the problems that `cairn status` lists. Each area has a metric with one series for each
 * member, subject or service that a problem affects. A further metric describes the alerts of those
 * problems that have no rule of their own, so that Prometheus needs only one rule for each area.
 */
import type { ClusterAssessment } from '../../../core/problems/health.ts'
import { ALERT_SEVERITIES, type GeneralAlert } from '../../../core/problems/kinds/problem-kind.ts'
import { areaOf, PROBLEM_KINDS, type ProblemArea } from '../../../core/problems/problem-codes.ts'
import type { Problem } from '../../../core/problems/problems.ts'
import type { MetricCollectors, MetricRow } from './collectors.ts'
import {
  HIDDEN,
  namespaceLabel,
  serviceLabels,
  type Scrape,
  type ServiceLabels,
} from './services.ts'

/** The number of settings or zones that one problem contributes to the labels. */
const SUBJECTS_MAX = 10
const NO_SERVICE: ServiceLabels = ['', '', '']
const UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3_600 }

export interface ProblemSources {
  readonly assessment: ClusterAssessment
  /** Says which names the reader may see. Without it, the problems of services are left out. */
  readonly scrape: Scrape | undefined
}

/** One thing that a problem affects. The labels that do not apply to its area are absent. */
interface Affected {
  readonly problem: Problem
  readonly subject: string
  readonly member?: string
  readonly service?: ServiceLabels
  /** The service with the name of its namespace, for a sentence. */
  readonly serviceText?: string
}

export function declareProblemMetrics({ gauge }: MetricCollectors<ProblemSources>): void {
  gauge(
    'cairn_cluster_problems',
    '1 for each problem of the cluster that cairn status lists, and 0 for the other kinds.',
    (sources) => {
      if (sources.assessment.isStandalone) return []
      const found = listAffected(sources, 'cluster')
      return [
        ...found.map(({ problem, member = '', subject }): MetricRow => {
          return [problem.code, member, subject, 1]
        }),
        ...absentCodes('cluster', found).map((code): MetricRow => [code, '', '', 0]),
      ]
    },
    'problem',
    'member',
    'subject',
  )
  gauge(
    'cairn_server_problems',
    '1 for each problem of this server that cairn status lists, and 0 for the other kinds.',
    (sources) => {
      const found = listAffected(sources, 'server')
      return [
        ...found.map(({ problem, subject }): MetricRow => [problem.code, subject, 1]),
        ...absentCodes('server', found).map((code): MetricRow => [code, '', 0]),
      ]
    },
    'problem',
    'subject',
  )
  gauge(
    'cairn_service_problems',
    '1 for each service that a problem in cairn status affects.',
    (sources) =>
      withoutRepeats(
        listAffected(sources, 'service').map(({ problem, subject, service = NO_SERVICE }) => {
          const [namespace, group, name] = service
          return [problem.code, subject, namespace, group, name, 1]
        }),
      ),
    'problem',
    'subject',
    'namespace',
    'group',
    'service',
  )
  gauge(
    'cairn_problem_delay_seconds',
    'How long each present problem without a rule of its own must last to raise its alert.',
    (sources) => {
      const areas = ['cluster', 'server', 'service'] as const
      return withoutRepeats(areas.flatMap((area) => listAffected(sources, area)).flatMap(alertRows))
    },
    'problem',
    // Sites often give their scrape targets labels such as `area`, which would replace these.
    'problem_area',
    'severity',
    'problem_scope',
    'summary',
    'member',
    'subject',
    'namespace',
    'group',
    'service',
  )
}

function listAffected(sources: ProblemSources, area: ProblemArea): readonly Affected[] {
  const { assessment, scrape } = sources
  const problems = assessment.health.problems.filter((problem) => problem.area === area)
  if (area === 'cluster') return problems.flatMap(affectedMembers)
  if (area === 'service') {
    return scrape === undefined ? [] : problems.flatMap((each) => affectedServices(each, scrape))
  }
  return problems
    .filter(({ members }) => members.includes(assessment.self))
    .map((problem) => ({ problem, subject: problem.subjects[0] ?? '' }))
}

function affectedMembers(problem: Problem): readonly Affected[] {
  const subjects = orBlank(problem.subjects.slice(0, SUBJECTS_MAX))
  return orBlank(problem.members).flatMap((member) =>
    subjects.map((subject) => ({ problem, member, subject })),
  )
}

function affectedServices(problem: Problem, scrape: Scrape): readonly Affected[] {
  return (problem.services ?? []).map((ref) => {
    const service = serviceLabels(scrape, ref)
    const [, , name] = service
    return {
      problem,
      subject: scrape.mayName(ref) ? problem.subjects.join(', ') : HIDDEN,
      service,
      serviceText: `${name} in ${namespaceLabel(scrape, ref.namespace)}`,
    }
  })
}

function absentCodes(area: ProblemArea, found: readonly Affected[]): readonly string[] {
  const present = new Set<string>(found.map(({ problem }) => problem.code))
  return Object.keys(PROBLEM_KINDS).filter((code) => areaOf(code) === area && !present.has(code))
}

/**
 * Returns the series of a problem's general alert, if it has one. The series has only the labels
 * that the summary names, so that two alerts never say the same. Only Prometheus knows the labels
 * `job` and `instance`, so their placeholders stay in the summary.
 */
function alertRows(affected: Affected): readonly MetricRow[] {
  const { problem, member = '', subject, service = NO_SERVICE, serviceText = '' } = affected
  const { alert } = PROBLEM_KINDS[problem.code]
  if (typeof alert === 'string') return []
  const names = (label: string): boolean => alert.summary.includes(`{${label}}`)
  const texts: Readonly<Record<string, string>> = { member, subject, service: serviceText }
  const labels = [
    problem.code,
    problem.area,
    ALERT_SEVERITIES[problem.severity],
    names('instance') ? 'server' : 'job',
    alert.summary.replaceAll(/\{(\w+)\}/g, (all, label: string) => texts[label] ?? all),
    names('member') ? member : '',
    names('subject') ? subject : '',
    ...(names('service') ? service : NO_SERVICE),
  ]
  return [[...labels, delaySeconds(alert)]]
}

function delaySeconds(alert: GeneralAlert): number {
  return Number.parseInt(alert.for, 10) * (UNIT_SECONDS[alert.for.slice(-1)] ?? 1)
}

/** Hidden services share their labels, and the values of a repeated series would be added up. */
function withoutRepeats(rows: readonly MetricRow[]): Iterable<MetricRow> {
  return new Map(rows.map((row) => [JSON.stringify(row), row])).values()
}

function orBlank(labels: readonly string[]): readonly string[] {
  return labels.length === 0 ? [''] : labels
}

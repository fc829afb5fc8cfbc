/** Writes the Prometheus rules of the alerts that the rows of problems declare. */
import { areaOf, PROBLEM_KINDS, type ProblemArea } from '../src/core/problems/problem-codes.ts'
import type { GeneratedAlert, ProblemSeverity } from '../src/core/problems/kinds/problem-kind.ts'

const MARKER = '# npm run generate writes the remaining rules from src/core/problems/kinds.\n'

/** The labels of each area's metric that a summary may name, beside `job`. */
const LABELS: Readonly<Record<ProblemArea, readonly string[]>> = {
  cluster: ['member', 'subject'],
  server: ['instance', 'subject'],
  service: ['service', 'subject'],
}

/** Names a service together with the name of its namespace. */
const SERVICE = `{{ $labels.service }} in
            {{ with printf "cairn_namespace_info{job=%q,namespace=%q}" $labels.job $labels.namespace | query }}
            {{- . | first | label "namespace_name" }}{{ else }}{{ $labels.namespace }}{{ end }}`

export const ALERT_SEVERITIES: Readonly<Record<ProblemSeverity, string>> = {
  error: 'critical',
  warning: 'warning',
}

export interface ProblemAlert extends GeneratedAlert {
  readonly code: string
  readonly severity: string
}

export const PROBLEM_ALERTS: readonly ProblemAlert[] = Object.entries(PROBLEM_KINDS).flatMap(
  ([code, { alert, severity }]) => {
    if (typeof alert === 'string') return []
    if (typeof severity !== 'string') throw new Error(`${code} needs a handwritten rule`)
    return [{ ...alert, code, severity: ALERT_SEVERITIES[severity] }]
  },
)

export function alertNameOf(alert: GeneratedAlert | string): string {
  return typeof alert === 'string' ? alert : alert.name
}

/** Returns the file of alert rules with its generated part brought up to date. */
export function withProblemAlerts(rules: string): string {
  const [handwritten, generated] = rules.split(MARKER)
  if (generated === undefined) throw new Error(`the alert rules lack the line ${MARKER}`)
  return handwritten + MARKER + PROBLEM_ALERTS.map(renderRule).join('')
}

function renderRule(alert: ProblemAlert): string {
  const { code, name, severity } = alert
  const area = areaOf(code)
  const labels = ['job', ...LABELS[area].filter((label) => alert.summary.includes(`{${label}}`))]
  const summary = alert.summary.replaceAll(/\{(\w+)\}/g, (_, label: string) => {
    if (!labels.includes(label)) throw new Error(`the metric of ${code} has no label ${label}`)
    return label === 'service' ? SERVICE : `{{ $labels.${label} }}`
  })
  const by = labels.join(', ').replace('service', 'namespace, group, service')
  // The metric of services has no series for an absent problem.
  const threshold = area === 'service' ? '' : ' > 0'
  return `      - alert: ${name}
        expr: max by (${by}) (cairn_${area}_problems{problem="${code}"})${threshold}
        for: ${alert.for}
        labels: { severity: ${severity} }
        annotations:
          summary: >-
            ${summary}
          runbook_url: docs/operations/alerts.md#${name.toLowerCase()}
`
}

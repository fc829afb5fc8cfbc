import { REASON_ALERTS } from '../../src/core/routing/reason-alerts.ts'
import { globSync, readFileSync } from 'node:fs'
import { describe, expect, test } from 'vitest'
import { CHINESE_PROBLEMS } from '../../src/console/pages/cluster/chinese-problems.ts'
import {
  ALERT_SEVERITIES,
  type ProblemSeverity,
} from '../../src/core/problems/kinds/problem-kind.ts'
import { PROBLEM_KINDS, type ProblemCode } from '../../src/core/problems/problem-codes.ts'

const read = (path: string): string =>
  readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
const reference = read('docs/reference/problems.md')
const runbook = read('docs/operations/alerts.md').toLowerCase()
const rules = read('grafana/alerts/cairn.rules.yml').toLowerCase()

/** What an alert's expression must contain, if it reads the problem's fact without its code. */
const EXPRESSIONS: Readonly<Record<string, string>> = {
  member_cannot_write: 'cairn:cut_off',
  member_outdated: 'disk_full',
  registry_full: 'cairn_dns_table_full',
  entries_unreadable: 'cairn_storage_unreadable_entries',
  credentials_expired: 'cairn_refused_total',
  tls_clients_refused: 'cairn_refused_total',
  peer_lost: 'cairn_peer_connections',
  zone_broken: 'cairn_zone_errors',
  metrics_key_refused: 'up{job="cairn"} == 0',
  bridge_disconnected: 'cairn_bridge_cut_seconds',
  bridge_incomplete: 'cairn_bridge_missing_services',
  webhook_failing: 'cairn_notify_messages_total',
}

const BY_TOLERANCE = "'{{ if ge $value 1.0 }}warning{{ else }}critical{{ end }}'"
/** The severities of the alerts that do not simply follow from the row of their problem. */
const SEVERITIES: Readonly<Record<string, string>> = {
  member_down: BY_TOLERANCE,
  etcd_down: BY_TOLERANCE,
  // While this problem is an error, `CairnServiceDown` fires instead.
  host_down: 'warning',
  // Prometheus cannot tell a refused key from a dead server.
  metrics_key_refused: 'critical',
}

function severityOfRule(name: string): string | undefined {
  return new RegExp(`alert: ${name.toLowerCase()}\n[^]*?severity: ('.+'|\\w+)`).exec(rules)?.[1]
}

/** Accepts the name of a rule, or the code of a problem without a rule of its own. */
function severityOf(alert: string): string | undefined {
  if (!(alert in PROBLEM_KINDS)) return severityOfRule(alert)
  return ALERT_SEVERITIES[PROBLEM_KINDS[alert as ProblemCode].severity as ProblemSeverity]
}

/** The source of the files that report problems. */
const detections = globSync('src/{core,engine,app/server}/**/*.ts', {
  cwd: new URL('../..', import.meta.url),
})
  .map(read)
  .filter((source) => /\b(?:createProblem|serverFault)\(/.test(source))
  .join('\n')

// The type `ProblemKind` requires the other columns of a row.
describe.each(Object.entries(PROBLEM_KINDS))('%s', (code, { effect, alert, severity }) => {
  test('has a detection', () => {
    // The code is an argument or a branch of a conditional. A comparison does not count.
    const use = new RegExp(String.raw`(?:createProblem\(|serverFault\(|\s[?:])\s*'${code}'`)
    expect(use.test(detections)).toBe(true)
  })

  test('has its effect and its Chinese texts', () => {
    expect(effect).toMatch(/^[A-Z].+\.$/)
    const [message, chineseEffect, advice] = CHINESE_PROBLEMS[code] ?? []
    for (const text of [message, chineseEffect, advice]) expect(text).toMatch(/\p{Script=Han}/u)
  })

  test('has a runbook entry', () => {
    const entry = typeof alert === 'string' ? alert.toLowerCase() : code
    expect(runbook).toMatch(new RegExp(`## ${entry}\n\n[^#]`))
  })

  // `alerts.test.ts` runs the general rules with each of the other problems.
  if (typeof alert !== 'string') return
  const name = alert.toLowerCase()

  test('has an alert rule', () => {
    const [, expression] = new RegExp(`alert: ${name}\n([^]*?)labels:`).exec(rules) ?? []
    expect(expression).toContain(EXPRESSIONS[code] ?? code)
  })

  test('is as urgent as its alert', () => {
    const derived = typeof severity === 'string' ? ALERT_SEVERITIES[severity] : 'a stated rule'
    expect(severityOfRule(name)).toBe(SEVERITIES[code] ?? derived)
  })
})

test('each reason of a name that needs a person is as urgent as its alert', () => {
  const needs = Object.values(REASON_ALERTS).filter((row) => row !== undefined)
  expect(needs.map(({ alert }) => `${alert} ${severityOf(alert)}`)).toEqual(
    needs.map(({ alert, severity }) => `${alert} ${ALERT_SEVERITIES[severity]}`),
  )
})

test('every alert has a problem or a stated exception', () => {
  const alerts = [...rules.matchAll(/alert: (\w+)/g)].map(([, name = '']) => name)
  const listed = new Set(reference.toLowerCase().match(/(?<=[#`])cairn\w+/g))
  expect(alerts.length).toBeGreaterThan(50)
  expect(alerts.filter((name) => !listed.has(name))).toEqual([])
})

test('the alert of a name has the sentence of each reason for an outage', () => {
  const [, source = ''] = read('src/core/routing/status-reasons.ts').split(
    /\/\/ (?:down|stopped)\n/,
  )
  const reasons = [...source.toLowerCase().matchAll(/(\w+):\s+['"](.+)['"],/g)]
  expect(reasons.length).toBeGreaterThan(10)
  for (const [, code, text] of reasons) expect(rules).toContain(`"${code}" }} ${text}\n`)
})

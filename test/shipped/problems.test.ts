import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { CHINESE_PROBLEMS } from '../../src/console/pages/cluster/chinese-problems.ts'
import { PROBLEM_EFFECTS } from '../../src/core/cluster/problem-codes.ts'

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
  peer_lost: 'cairn_peer_connections',
  certificate_expiring: 'certificate_expir(ing|ed)',
  certificate_expired: 'certificate_expir(ing|ed)',
  zone_broken: 'cairn_zone_errors',
  metrics_key_refused: 'up{job="cairn"} == 0',
  bridge_disconnected: 'cairn_bridge_cut_seconds',
  bridge_incomplete: 'cairn_bridge_missing_services',
  webhook_failing: 'cairn_notify_messages_total',
}

// The type `Problem` requires the English message, advice and command.
test.each(Object.entries(PROBLEM_EFFECTS))(
  '%s has its texts, an alert and a runbook entry',
  (code, effect) => {
    expect(effect).toMatch(/^[A-Z].+\.$/)
    const [message, chineseEffect, advice] = CHINESE_PROBLEMS[code] ?? []
    for (const text of [message, chineseEffect, advice]) expect(text).toMatch(/\p{Script=Han}/u)
    const [, alert] = new RegExp(`\\[\`${code}\`\\]\\(\\S+alerts.md#(\\w+)`).exec(reference) ?? []
    expect(alert, 'the link in docs/reference/problems.md').toBeDefined()
    const [, expression] = new RegExp(`alert: ${alert}\n([^]*?)labels:`).exec(rules) ?? []
    expect(expression).toContain(EXPRESSIONS[code] ?? code)
    expect(runbook).toMatch(new RegExp(`## ${alert}\n\n[^#]`))
  },
)

test('every alert has a problem or a stated exception', () => {
  const alerts = [...rules.matchAll(/alert: (\w+)/g)].map(([, name = '']) => name)
  const listed = new Set(reference.toLowerCase().match(/(?<=[#`])cairn\w+/g))
  expect(alerts.length).toBeGreaterThan(60)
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

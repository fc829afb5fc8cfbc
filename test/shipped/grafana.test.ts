import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Registry } from 'prom-client'
import { expect, test, vi } from 'vitest'
import { DASHBOARDS, textOf } from '../../grafana/build.ts'
import { exprOf } from '../../grafana/dashboard.ts'
import { createMetrics } from '../../src/adapters/telemetry/metrics.ts'
import { IS_LONG } from '../support/long.ts'
import { someSources } from '../adapters/telemetry/sources.ts'
import { readSources } from '../architecture/tree.ts'

const GRAFANA = new URL('../../grafana/', import.meta.url)
const ALERTS = new URL('alerts/cairn.rules.yml', GRAFANA)
const RUNBOOK = 'docs/operations/alerts.md'

const panels = DASHBOARDS.flatMap(({ sections }) => sections.flatMap((section) => section.panels))
const exprs = panels.flatMap(({ queries }) => queries.map(exprOf))
const alerts = readFileSync(ALERTS, 'utf8')

function readDocument(path: string): string {
  return readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
}

/** Returns every exposed metric with the series names that its type generates. */
async function exposed(): Promise<ReadonlyMap<string, readonly string[]>> {
  const { body } = await createMetrics(someSources()).render()
  const types = body.matchAll(/^# TYPE (\S+) (\S+)$/gm)
  return new Map(
    [...types].map(([, name = '', type = '']) => {
      const added = type === 'histogram' ? ['_bucket', '_sum', '_count'] : []
      if (type === 'summary') added.push('', '_sum', '_count')
      return [name, added.length === 0 ? [name] : added.map((suffix) => name + suffix)]
    }),
  )
}

function metricsIn(text: string): readonly string[] {
  const names = text.matchAll(/\b(?:cairn|process|nodejs)_[a-z_]+/g)
  return [...new Set([...names].map(([name]) => name))]
}

test('every metric used by a dashboard or an alert exists', async () => {
  const known = new Set([...(await exposed()).values()].flat())
  const used = [...exprs, alerts].flatMap(metricsIn)
  expect(used.filter((name) => !known.has(name))).toEqual([])
})

test('the metrics reference has the type, labels and help text of every metric', async () => {
  // The exposition format shows label names only for metrics that have samples.
  using register = vi.spyOn(Registry.prototype, 'registerMetric')
  const { body } = await createMetrics(someSources()).render()
  const labels = new Map<unknown, unknown>(
    register.mock.calls.map(([metric]) => [
      Reflect.get(metric, 'name'),
      Reflect.get(metric, 'labelNames'),
    ]),
  )
  const declared = body.matchAll(/^# HELP (cairn_\w+) (.+)\n# TYPE \S+ (\w+)$/gm)
  const expected = [...declared].map(([, name, help, type]) => {
    const names = String(labels.get(name)).replaceAll(',', ', ')
    return `| \`${name}\` | ${type} | ${names} | ${help} |`
  })
  const page = readDocument('docs/reference/metrics.md')
  const rows = page.match(/^\| `cairn_\w+` \| (?:counter|gauge|histogram|summary) .*$/gm) ?? []
  expect(rows.toSorted()).toEqual(expected.toSorted())
  const all = new Set((await exposed()).keys())
  expect(metricsIn(page).filter((name) => name.startsWith('cairn_') && !all.has(name))).toEqual([])
})

test('the log event reference lists exactly the warning and error log events', () => {
  const logged = readSources('.', ['src']).flatMap(({ text }) => {
    const events = text.matchAll(/'(?:warn|error)'(?: : 'debug')?, '([a-z]+_[a-z_]+)'/g)
    return [...events].map(([, name = '']) => name)
  })
  const page = readDocument('docs/reference/log-events.md')
  const rows = page.matchAll(/^\| `([a-z_]+)` \| (?:warn|error)/gm)
  const named = [...rows].map(([, name = '']) => name)
  expect(named.toSorted()).toEqual([...new Set(logged)].toSorted())
})

test.each(DASHBOARDS)('$uid can be provisioned as it is', (dashboard) => {
  const text = textOf(dashboard)
  expect(text).not.toContain('__inputs')
  const parsed: unknown = JSON.parse(text)
  expect(parsed).toMatchObject({ uid: dashboard.uid, schemaVersion: 36 })
  const ids = [...text.matchAll(/^ {6}"id": (\d+),$/gm)].map(([, id]) => id)
  expect(new Set(ids).size).toBe(ids.length)
})

test.each(panels)(
  'the panel "$title" has a description, a unit and a valid width',
  ({ description, unit, width }) => {
    expect(description).toMatch(/^.{25,140}\.$/)
    expect(unit).not.toBe('')
    expect(24 % width).toBe(0)
  },
)

test.each(panels)('no axis of "$title" mixes rates and levels', ({ unit, queries }) => {
  const axes = new Map<string, boolean>()
  for (const query of queries) {
    const axis = query.unit ?? unit
    const isRate = /^(?!.*histogram_quantile).*\brate\(/.test(query.expr)
    expect(axes.get(axis) ?? isRate, query.legend).toBe(isRate)
    axes.set(axis, isRate)
  }
  expect(axes.size).toBeLessThanOrEqual(2)
})

test('panels do not overlap', () => {
  for (const dashboard of DASHBOARDS) {
    const taken = new Set<string>()
    const places = [...textOf(dashboard).matchAll(/"gridPos": (\{[^}]+\})/g)]
    expect(places.length).toBeGreaterThan(dashboard.sections.length)
    for (const [, place = ''] of places) {
      const at = (key: string): number => Number(new RegExp(`"${key}": (\\d+)`).exec(place)?.[1])
      expect(at('x') + at('w')).toBeLessThanOrEqual(24)
      for (let i = 0; i < at('w') * at('h'); i++) {
        const cell = `${at('x') + (i % at('w'))}:${at('y') + Math.floor(i / at('w'))}`
        expect(taken.has(cell), `${dashboard.uid} ${cell}`).toBe(false)
        taken.add(cell)
      }
    }
  }
})

test('every alert has a severity and links to its section of the runbook', () => {
  const names = [...alerts.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name)
  const headings = [...readDocument(RUNBOOK).matchAll(/^## (\w+)$/gm)].map(([, name]) => name)
  expect(headings).toEqual(names)
  expect([...alerts.matchAll(/severity: (critical|warning|info)\b/g)]).toHaveLength(names.length)
  for (const name of names) {
    expect(alerts).toContain(`runbook_url: ${RUNBOOK}#${name.toLowerCase()}\n`)
  }
})

/**
 * Alerts whose released rules link to `grafana/README.md`. Operators keep those rules installed, so
 * never remove a name from this list.
 */
const LINKED_TO_README: readonly string[] = [
  'CairnDown',
  'CairnDnsServfail',
  'CairnDnsSlow',
  'CairnDnsWorkerSilent',
  'CairnDnsTableFull',
  'CairnRegistrationsRefused',
  'CairnDnsPublishLate',
  'CairnDnsSendFails',
  'CairnDnsTcpRefused',
  'CairnFailOpen',
  'CairnManyUnhealthy',
  'CairnChecksCutOff',
  'CairnClientsCutOff',
  'CairnBridgeCut',
  'CairnBridgeMissing',
  'CairnZoneBroken',
  'CairnNameCollision',
  'CairnNoMajority',
  'CairnRaftLag',
  'CairnMemberDead',
  'CairnMembersSplit',
  'CairnPeerLost',
  'CairnPeerMessagesDropped',
  'CairnPeerCertificateEnds',
  'CairnCertificateExpiring',
  'CairnDiskFull',
  'CairnEntriesUnreadable',
  'CairnBackupFailed',
  'CairnOpen',
  'CairnClientsRefused',
  'CairnKeysEnd',
  'CairnConfigsFull',
  'CairnConfigHistoryShort',
  'CairnMessagesFail',
  'CairnHttpErrors',
  'CairnEventLoopBlocked',
  'CairnStalls',
  'CairnLogDropping',
]

test.each(LINKED_TO_README)('the link of an installed %s rule leads to the runbook', (name) => {
  const [, section] = readDocument('grafana/README.md').split(`\n### ${name}\n`)
  expect(section?.split('\n#')[0]).toContain(`](../${RUNBOOK}#${name.toLowerCase()})`)
  expect(readDocument(RUNBOOK)).toContain(`\n## ${name}\n`)
})

/** Runs the documented commands that install the alert rules and pipes the result into `reader`. */
function installedAlerts(reader: string) {
  const page = readDocument('docs/operations/monitoring.md')
  const [, commands = 'false'] = /^(base=.*\nsed .*?) \| sudo tee/m.exec(page) ?? []
  const repository = new URL('..', GRAFANA)
  return spawnSync('sh', ['-c', `${commands} | ${reader}`], { cwd: repository, encoding: 'utf8' })
}

test('an installed alert links to its runbook section by an absolute URL', () => {
  const links = [...installedAlerts('cat').stdout.matchAll(/^ +runbook_url: (\S+)$/gm)].map(
    ([, url]) => url,
  )
  const names = [...alerts.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name)
  const runbook = `https://git.example.com/infra/cairn/blob/main/${RUNBOOK}`
  expect(links).toEqual(names.map((name) => `${runbook}#${name.toLowerCase()}`))
})

/** Provided by the Debian package prometheus. */
const PROMTOOL = 'promtool'
const hasPromtool = spawnSync(PROMTOOL, ['--version']).error === undefined

function promtool(...args: readonly string[]) {
  const { status, stdout, stderr } = spawnSync(PROMTOOL, args, { encoding: 'utf8' })
  return { status, output: stdout + stderr }
}

const NOTICE = '(skipped without promtool: apt-get install prometheus)'

test.skipIf(!hasPromtool)(`the queries of all panels are PromQL ${NOTICE}`, () => {
  const rules = exprs.map((expr, i) => ({
    record: `panel:query:${i}`,
    expr: expr.replaceAll('$__rate_interval', '5m'),
  }))
  const folder = mkdtempSync(join(tmpdir(), 'cairn-grafana-'))
  try {
    // JSON is YAML.
    const file = join(folder, 'panels.yml')
    writeFileSync(file, JSON.stringify({ groups: [{ name: 'panels', rules }] }))
    const { status, output } = promtool('check', 'rules', file)
    expect(output).toContain(`SUCCESS: ${exprs.length} rules found`)
    expect(status).toBe(0)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test.skipIf(!IS_LONG || !hasPromtool)(`the alerts are valid and pass their tests ${NOTICE}`, () => {
  expect(promtool('check', 'rules', ALERTS.pathname)).toMatchObject({ status: 0 })
  const cases = new URL('alerts/cairn.test.yml', GRAFANA)
  expect(promtool('test', 'rules', cases.pathname)).toMatchObject({ status: 0 })
})

test.skipIf(!hasPromtool)(`the alerts are valid as they are installed ${NOTICE}`, () => {
  expect(installedAlerts(`${PROMTOOL} check rules /dev/stdin`)).toMatchObject({ status: 0 })
})

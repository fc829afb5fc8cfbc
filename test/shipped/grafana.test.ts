import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Registry } from 'prom-client'
import { expect, test, vi } from 'vitest'
import { DASHBOARDS, textOf } from '../../grafana/build.ts'
import { panelsOf, renderDashboard } from '../../grafana/dashboard.ts'
import { OVERVIEW } from '../../grafana/overview.ts'
import { createMetrics } from '../../src/adapters/telemetry/metrics.ts'
import { expandVariables } from '../support/board-metrics.ts'
import { PROBLEM_KINDS } from '../../src/core/problems/problem-codes.ts'
import { someSources } from '../adapters/telemetry/sources.ts'
import { readSources } from '../architecture/tree.ts'

const GRAFANA = new URL('../../grafana/', import.meta.url)
const ALERTS = new URL('alerts/cairn.rules.yml', GRAFANA)
const RUNBOOK = 'docs/operations/alerts.md'

const panels = DASHBOARDS.flatMap(panelsOf)
const exprs = panels.flatMap(({ targets }) => targets.map(({ expr }) => expr))
const alerts = readFileSync(ALERTS, 'utf8')

function readDocument(path: string): string {
  return readFileSync(new URL(`../../${path}`, import.meta.url), 'utf8')
}

/** Returns every exposed metric with the series names that its type generates. */
async function exposed(): Promise<ReadonlyMap<string, readonly string[]>> {
  const { body } = await createMetrics(await someSources()).render()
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
  const { body } = await createMetrics(await someSources()).render()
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
  expect(parsed).toMatchObject({ uid: dashboard.uid, schemaVersion: 39 })
  const ids = [...text.matchAll(/"id": (\d+),$/gm)].map(([, id]) => id)
  expect(new Set(ids).size).toBe(ids.length)
})

test.each(panels)('the panel "$title" has a description', ({ description }) => {
  expect(description).toMatch(/^.{25,140}\.$/)
})

test('the overview fits on one screen', () => {
  const places = renderDashboard(OVERVIEW).panels.map(({ gridPos }) => gridPos)
  expect(places.length).toBeLessThanOrEqual(13)
  expect(Math.max(...places.map((place) => (place?.y ?? NaN) + (place?.h ?? NaN)))).toBeLessThan(24)
})

test('the links of panels lead to a dashboard and keep the time range and the variables', () => {
  const urls = DASHBOARDS.flatMap((each) => textOf(each).match(/(?<="url": ")[^"]+/g) ?? [])
  const known = DASHBOARDS.map(({ uid }) => `/d/${uid}?\${__url_time_range}&\${__all_variables}`)
  expect(known).toEqual(expect.arrayContaining(urls))
  expect(urls).not.toEqual([])
})

test('no query adds up what every member reports', () => {
  const shared = /\bsum(?: by \((?!instance)[^)]*\))? \(*cairn_(?!grpc|subs|config_polls|dns_tcp)/
  expect(exprs.filter((expr) => shared.test(expr.replaceAll('sum(', 'sum (')))).toEqual([])
})

test.each(DASHBOARDS)('the panels of $uid fill its grid without overlapping', (dashboard) => {
  const cells = renderDashboard(dashboard).panels.flatMap(({ gridPos }) => {
    const { x = NaN, y = NaN, w = 0, h = 0 } = gridPos ?? {}
    expect(x + w).toBeLessThanOrEqual(24)
    return Array.from({ length: w * h }, (_, i) => 24 * (y + Math.floor(i / w)) + x + (i % w))
  })
  expect(cells.toSorted((a, b) => a - b)).toEqual([...cells.keys()])
})

test('the runbook has a section for each alert or problem that links to it, and no other', () => {
  const names = [...alerts.matchAll(/- alert: (\w+)/g)].map(([, name = '']) => name)
  const specific = names.filter((name) => !name.endsWith('Problem'))
  const general = Object.entries(PROBLEM_KINDS).filter(([, { alert }]) => typeof alert !== 'string')
  const headings = [...readDocument(RUNBOOK).matchAll(/^### (\w+)$/gm)].map(([, name = '']) => name)
  expect(headings.toSorted()).toEqual([...specific, ...general.map(([code]) => code)].toSorted())
  for (const name of specific) {
    expect(alerts).toContain(`runbook_url: ${RUNBOOK}#${name.toLowerCase()}\n`)
  }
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
    expr: expandVariables(expr),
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

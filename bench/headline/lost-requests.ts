import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync } from 'node:fs'
import { cpus } from 'node:os'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { UNSHARE } from '../../test/support/network.ts'
import { COREDNS } from '../../test/support/recipe.ts'
import { showProgress, type Comparison } from './comparison.ts'
import { LANGUAGES, prepareCaller } from './lost-requests/languages.ts'
import { CHECKS, FAULTS, LAYOUTS } from './lost-requests/plan.ts'
import type { LabPlan, LabReport, Layout, Route } from './lost-requests/plan.ts'
import type { Scenario, ServerPlan } from './lost-requests/plan.ts'

const LAB = `${import.meta.dirname}/lost-requests/lab.ts`
const ROUTE_NAMES: Readonly<Record<Route, string>> = {
  direct: 'direct',
  dnsmasq: 'through dnsmasq',
  coredns: 'through CoreDNS',
}
/** No TCP check notices a hang, so the loss would depend only on how long the hang lasts. */
const SCENARIOS: readonly Scenario[] = FAULTS.flatMap((fault) =>
  CHECKS.flatMap((check) => LAYOUTS.map((layout) => ({ fault, check, layout }))),
).filter(({ fault, check }) => fault !== 'Hang' || check !== 'tcp')

function lossRow({ fault, check, layout }: Scenario, route: Route, language: string): string {
  return `${fault}, ${check.toUpperCase()} check, ${layout}, ${ROUTE_NAMES[route]}: ${language}`
}

function shareRow(layout: Layout, route: Route, language: string): string {
  return `Busiest instance, ${layout}, ${ROUTE_NAMES[route]}: ${language}`
}

/** The part's title counts as the beginning of each row, so that `--only` can select them all. */
function isWanted({ options }: Comparison, row: string): boolean {
  return options.only.test(`Lost requests: ${row}`)
}

/** Lists the rows of a route and a language that `--only` selects. */
function listRows(comparison: Comparison, route: Route, language: string): readonly string[] {
  return [
    ...SCENARIOS.map((scenario) => lossRow(scenario, route, language)),
    ...LAYOUTS.map((layout) => shareRow(layout, route, language)),
  ].filter((row) => isWanted(comparison, row))
}

/**
 * Counts the requests that real clients lose when one of a service's three instances fails. Each
 * route gets a lab of its own. `lost-requests/lab.ts` describes the method.
 */
export async function compareLostRequests(comparison: Comparison): Promise<void> {
  const { routes, faults } = comparison.options
  const languages = LANGUAGES.filter(({ name }) =>
    routes.some((route) => listRows(comparison, route, name).length > 0),
  )
  if (languages.length === 0) return
  if (!canMakeNamespaces()) {
    comparison.note('This part is left out, because it needs root, `ip` and network namespaces.')
    return
  }
  const callers: Record<string, readonly string[]> = {}
  for (const language of languages) {
    const command = await prepareCaller(comparison, language)
    if (command !== undefined) callers[language.name] = command
  }
  for (const route of routes) {
    const plan = planLab(comparison, route, callers)
    if (plan !== undefined) recordReport(comparison, plan, await runLab(plan))
  }
  comparison.note(
    `Failed requests per fault at ten new connections a second: the mean and the range of ${faults}.`,
  )
}

function canMakeNamespaces(): boolean {
  const script = 'ip link add br0 type bridge && ip link add v0 type veth peer name v1'
  return spawnSync('unshare', [...UNSHARE.slice(1), 'sh', '-c', script]).status === 0
}

/** Returns undefined if a route has no selected row, or if its forwarder is missing. */
function planLab(
  comparison: Comparison,
  route: Route,
  callers: LabPlan['callers'],
): LabPlan | undefined {
  const { folder, faults, isTiny } = comparison.options
  const isSelected = (rowOf: (language: string) => string): boolean =>
    Object.keys(callers).some((language) => isWanted(comparison, rowOf(language)))
  const scenarios = SCENARIOS.filter(
    (scenario) =>
      isSelected((language) => lossRow(scenario, route, language)) &&
      (scenario.fault !== 'Lost host' || comparison.findPeer('The loss of a host', 'nft')),
  )
  const layouts = LAYOUTS.filter(
    (layout) =>
      scenarios.some((scenario) => scenario.layout === layout) ||
      isSelected((language) => shareRow(layout, route, language)),
  )
  if (layouts.length === 0) return undefined
  const forwarder = findForwarder(comparison, route)
  if (forwarder === undefined) return undefined
  const servers = listServers(comparison)
  const ownFolder = mkdtempSync(`${folder}/lab-`)
  return {
    folder: ownFolder,
    route,
    forwarder,
    servers,
    callers,
    layouts,
    scenarios,
    faults,
    isTiny,
  }
}

function findForwarder(comparison: Comparison, route: Route): string | undefined {
  if (route === 'dnsmasq') return comparison.findPeer('dnsmasq', 'dnsmasq')
  return route === 'coredns' ? comparison.findPeer('CoreDNS', COREDNS) : ''
}

function listServers(comparison: Comparison): readonly ServerPlan[] {
  const servers = Array.from(comparison.options.builds, ([name, program]): ServerPlan => {
    return { name, kind: 'cairn', program }
  })
  const consul = comparison.findPeer('Consul', 'consul')
  return consul ? [...servers, { name: 'Consul', kind: 'consul', program: consul }] : servers
}

/** Runs the lab on all cores. It ends with this process, even if that is killed. */
async function runLab(plan: LabPlan): Promise<LabReport> {
  const onAllCores = ['taskset', '-c', `0-${cpus().length - 1}`]
  const program = [process.execPath, ...process.execArgv, LAB, JSON.stringify(plan)]
  const lab = spawn('setpriv', ['--pdeathsig=KILL', ...onAllCores, ...program], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  createInterface(lab.stderr).on('line', (line) => {
    showProgress(`Lost requests, ${ROUTE_NAMES[plan.route]}: ${line}`)
  })
  const [output] = await Promise.all([text(lab.stdout), once(lab, 'close')])
  if (lab.exitCode !== 0) throw new Error(`the lab ended with ${lab.exitCode ?? lab.signalCode}`)
  return JSON.parse(output) as LabReport
}

/** Records the samples in the order of the table, instead of the random order of the faults. */
function recordReport(comparison: Comparison, plan: LabPlan, report: LabReport): void {
  const { route, scenarios, layouts, servers } = plan
  const samples = [
    ...report.losses.map(({ requests, server, language, ...scenario }) => {
      return { server, row: lossRow(scenario, route, language), value: requests, isCount: true }
    }),
    ...report.shares.map(({ percent, server, language, layout }) => {
      return { server, row: shareRow(layout, route, language), value: percent, isCount: false }
    }),
  ]
  const languages = Object.keys(plan.callers)
  const rows = [
    ...scenarios.flatMap((scenario) => languages.map((each) => lossRow(scenario, route, each))),
    ...layouts.flatMap((layout) => languages.map((each) => shareRow(layout, route, each))),
  ]
  for (const row of rows.filter((each) => isWanted(comparison, each))) {
    for (const { name } of servers) {
      const failure = report.failures[name]
      if (failure !== undefined) comparison.fail(name, [row], failure)
      for (const sample of samples.filter((each) => each.row === row && each.server === name))
        comparison.record({ name }, { ...sample, unit: sample.isCount ? '' : '%' })
    }
  }
  for (const note of report.notes) comparison.note(note)
}

import { createMetrics } from '../../src/adapters/telemetry/metrics.ts'
import { standaloneRaftView } from '../../src/core/cluster/raft-status.ts'
import { assessCluster } from '../../src/core/problems/health.ts'
import { ALERT_SEVERITIES, type GeneralAlert } from '../../src/core/problems/kinds/problem-kind.ts'
import { areaOf, PROBLEM_KINDS, type ProblemCode } from '../../src/core/problems/problem-codes.ts'
import type { Problem } from '../../src/core/problems/problems.ts'
import { someSources } from '../adapters/telemetry/sources.ts'
import { ref } from '../core/registry/build.ts'
import type { AlertCase } from './alert-cases.ts'

const SOURCES = await someSources()
const PAY = ref('pay')
export const PAY_LABELS: string = `namespace="${PAY.namespace}",group="${PAY.group}",service="pay"`
/** The labels behind each placeholder of a summary, and the text that replaces the placeholder. */
const SAMPLES = [
  { placeholder: '{job}', labels: 'job="cairn"', text: 'cairn' },
  { placeholder: '{instance}', labels: 'instance="a"', text: 'a' },
  { placeholder: '{member}', labels: 'member="c"', text: 'c' },
  { placeholder: '{subject}', labels: 'subject="$1"', text: '$1' },
  { placeholder: '{service}', labels: PAY_LABELS, text: 'pay in public' },
]
const AREA_ALERTS = {
  cluster: 'CairnClusterProblem',
  server: 'CairnServerProblem',
  service: 'CairnServiceProblem',
}

/** Returns the selectors and values that the member `c` exports for a problem that affects it. */
async function exportedSeries(
  code: ProblemCode,
  { isStandalone = false, subject = '$1' } = {},
): Promise<readonly (readonly [selector: string, value: string])[]> {
  const { severity } = PROBLEM_KINDS[code]
  const problem: Problem = {
    code,
    area: areaOf(code),
    severity: typeof severity === 'string' ? severity : 'warning',
    members: ['c'],
    subjects: [subject],
    services: [PAY],
    message: '',
    effect: '',
    advice: '',
    command: '',
  }
  const raft = standaloneRaftView('c')
  const health = { ...assessCluster({ now: 0, raft, servers: [] }), problems: [problem] }
  const clusterHealth = () => ({ self: 'c', isStandalone, raft, health, floatingAddresses: [] })
  const { body } = await createMetrics({ ...SOURCES, clusterHealth }).render('all')
  const samples = body.matchAll(/^(cairn_\w*problem\w+\{.*\}) ([1-9]\d*)$/gm)
  return Array.from(samples, ([, selector = '', value = '']) => [selector, value])
}

/** Returns a problem's series for the minutes of a pattern, in which `1` stands for "present". */
export async function present(
  code: ProblemCode,
  pattern = '1',
  options: Parameters<typeof exportedSeries>[1] = {},
): Promise<readonly string[]> {
  return (await exportedSeries(code, options)).map(([selector, value]) => {
    return `${selector} ${pattern.replaceAll(/(?<![x\d])1(?!\d)/g, value)}`
  })
}

/** A case for each problem without a rule of its own, so that a new problem needs no case. */
export const PROBLEM_ALERT_CASES: AlertCase[] = []
for (const [code, { alert, severity }] of Object.entries(PROBLEM_KINDS)) {
  if (typeof alert === 'string') continue
  if (typeof severity !== 'string') throw new Error(`${code} needs a rule of its own`)
  PROBLEM_ALERT_CASES.push(await toCase(code as ProblemCode, alert, ALERT_SEVERITIES[severity]))
}

/** The alert fires as soon as its delay is over, and not if the problem began a minute later. */
async function toCase(
  code: ProblemCode,
  alert: GeneralAlert,
  severity: string,
): Promise<AlertCase> {
  const unitSeconds = alert.for.endsWith('h') ? 3_600 : alert.for.endsWith('m') ? 60 : 1
  const minute = Math.ceil((Number.parseInt(alert.for, 10) * unitSeconds) / 60)
  const named = SAMPLES.filter(({ placeholder }) => alert.summary.includes(placeholder))
  const own = `severity="${severity}",problem="${code}",problem_area="${areaOf(code)}"`
  return {
    alert: AREA_ALERTS[areaOf(code)],
    entry: code,
    firing: await present(code),
    quiet: await present(code, `_ 1x${minute}`),
    summary: named.reduce(
      (rest, { placeholder, text }) => rest.replaceAll(placeholder, () => text),
      alert.summary,
    ),
    labels: [own, ...named.map(({ labels }) => labels)].join(),
    minute,
  }
}

/**
 * The first part of `apply --wait`, which waits until the files' services work.
 *
 * - Each instance that the command has added to traffic must become healthy.
 * - Each name must return a healthy instance, apart from the cases in `judgeName`.
 * - An instance that was added with a share of 0% gets its first check, and may fail it.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { ServicePlanJson } from '../../../api/definitions.ts'
import type { InstanceJson, NameStatusJson, ServiceResponse } from '../../../api/services.ts'
import { describeFailure } from '../../../core/registry/check-failures.ts'
import { NAME_PREFIX } from '../../../core/registry/routing.ts'
import { groupedName } from '../../../core/registry/state.ts'
import type { StatusReason } from '../../../core/routing/status-reasons.ts'
import { callRoute } from '../../remote/api-client.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'
import { countOf, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { ProgressWithText } from '../progress.ts'
import { describeStatus } from '../services/status-text.ts'
import { nameInPlan } from './held-out.ts'

const POLL_MS = 250
const CONCURRENCY = 8
/** From this many services of a namespace on, its list is cheaper than a request for each. */
const LISTED_MIN = 50
/** The reasons of a name that selects no instance. */
const WITHOUT_INSTANCES: ReadonlySet<StatusReason> = new Set(['no_instances', 'no_match'])
/** The reasons of a name whose instances have never been healthy. */
const NEVER_WORKED: ReadonlySet<StatusReason> = new Set(['never_healthy', 'starting', 'no_address'])

/** What keeps one service from being done. Each entry is a line for the user. */
interface Findings {
  /** These fail the command at its timeout. */
  readonly failingNames: readonly string[]
  readonly failingInstances: readonly string[]
  /** These are worth waiting for, but fail nothing. */
  readonly unchecked: readonly string[]
  readonly warnings: readonly string[]
}

/** Returns the exit code, after listing the names and instances that are not up at the timeout. */
export async function waitUntilUp(
  plans: readonly ServicePlanJson[],
  { leftMs, timeoutSeconds }: Readonly<Record<'leftMs' | 'timeoutSeconds', number>>,
  context: ClientCommandContext,
  progress?: ProgressWithText,
): Promise<number> {
  const { url, writeStderr } = context
  const deadline = performance.now() + leftMs
  const waiting = new Map<ServicePlanJson, Findings>()
  for (let open = await omitListedAsUp(url, plans); ; open = [...waiting.keys()]) {
    await forEachConcurrent(open, CONCURRENCY, async (plan) => {
      const findings = examine(plan, await fetchService(url, plan))
      if (listAwaited(findings).length > 0) {
        waiting.set(plan, findings)
        return
      }
      waiting.delete(plan)
      warn(context, ...findings.warnings)
    })
    if (waiting.size === 0) return 0
    if (performance.now() >= deadline) break
    const left = Math.ceil((deadline - performance.now()) / 1_000)
    const [problem] = [...waiting.values()].flatMap(listAwaited)
    progress?.show(
      `${left} s left, ${plans.length - waiting.size} of ${plans.length} up; ${problem}`,
    )
    await sleep(POLL_MS)
  }
  progress?.[Symbol.dispose]()
  const all = [...waiting.values()]
  for (const { warnings, unchecked } of all) warn(context, ...warnings, ...unchecked)
  const names = all.flatMap(({ failingNames }) => failingNames)
  const instances = all.flatMap(({ failingInstances }) => failingInstances)
  if (names.length + instances.length === 0) return 0
  for (const line of [...names, ...instances]) writeStderr(`${sanitizeForTerminal(line)}\n`)
  const [count, noun] =
    names.length > 0 ? [names.length, 'name'] : [instances.length, 'new instance']
  const subject = `${countOf(count, noun)} ${count === 1 ? 'is' : 'are'}`
  const summary = `the files are applied, but ${subject} not up after ${timeoutSeconds} s`
  writeStderr(`cairn: ${summary}; for details, run: cairn why NAME\n`)
  return EXIT.FAILED
}

function listAwaited({ failingNames, failingInstances, unchecked }: Findings): readonly string[] {
  return [...failingNames, ...failingInstances, ...unchecked]
}

/** Asks for the instances only if the plan has added some. */
function fetchService(url: string, plan: ServicePlanJson): Promise<ServiceResponse> {
  const query = { namespaceId: plan.namespace, serviceName: plan.service }
  const hasAdded = (plan.addedToTraffic ?? plan.addedAtZeroShare) !== undefined
  return callRoute(url, 'GET /service', hasAdded ? query : { ...query, limit: 1 })
}

/**
 * Leaves out the unchanged services that the list of their namespace shows as up. The list lacks
 * the conflicts of extra names, so a service that has such names stays.
 */
async function omitListedAsUp(
  url: ClientCommandContext['url'],
  plans: readonly ServicePlanJson[],
): Promise<readonly ServicePlanJson[]> {
  const unsure = new Set(plans)
  const unchanged = plans.filter(({ changed }) => !changed)
  for (const [namespaceId, members] of Map.groupBy(unchanged, ({ namespace }) => namespace)) {
    if (members.length < LISTED_MIN) continue
    const list = await callRoute(url, 'GET /services', { namespaceId })
    const plain = list.services.filter((it) => isUp(it.status) && !it.statuses && !it.pending)
    const upNames = new Set(plain.map(groupedName))
    for (const member of members) if (upNames.has(member.service)) unsure.delete(member)
  }
  return [...unsure]
}

function examine(plan: ServicePlanJson, service: ServiceResponse): Findings {
  const problems = (service.statuses ?? [service.status]).flatMap((name) => {
    const line = describeProblem(service, name)
    return line === undefined ? [] : { line, verdict: judgeName(plan, name) }
  })
  const linesOf = (wanted: Verdict): readonly string[] =>
    problems.flatMap(({ line, verdict }) => (verdict === wanted ? line : []))
  const describe = (instance: InstanceJson): string => describeInstance(instance, service)
  const failing = listUnhealthy(service, plan.addedToTraffic)
  const onTrial = listUnhealthy(service, plan.addedAtZeroShare)
  return {
    failingNames: linesOf('wait'),
    failingInstances: failing.map(describe),
    unchecked: onTrial.filter((instance) => !hasResult(instance)).map(describe),
    warnings: [
      ...linesOf('warn').map((line) => `${line}; this command has not changed it`),
      ...onTrial.filter(hasResult).map((instance) => `${describe(instance)}; its share is 0%`),
      ...describeLeftPending(service, failing.length + onTrial.length),
    ],
  }
}

/**
 * Reports the instances that an earlier command has added in vain. Failing for them would block
 * every later change, and a release that would give them traffic waits for them anyway.
 */
function describeLeftPending(
  { dns, pending = 0 }: ServiceResponse,
  named: number,
): readonly string[] {
  if (pending <= named) return []
  return [`${dns} has ${countOf(pending - named, 'instance')} that no check has found healthy yet`]
}

function hasResult({ failure }: InstanceJson): boolean {
  return failure?.error !== undefined
}

type Verdict = 'wait' | 'warn' | 'ignore'

/**
 * Decides what to do about a name that is not up. The cases are, in this order:
 *
 * 1. The name is for a version with a share of 0%, which need not run.
 * 2. It has no instances, as before a first deployment. Only the command that changes it waits, so
 *    that it does not fail every later run of a pipeline.
 * 3. The command has changed its service, or its instances have never worked.
 * 4. It has worked before, so its outage is somebody else's problem.
 */
function judgeName(plan: ServicePlanJson, name: NameStatusJson): Verdict {
  const { extraName, reasons } = name
  if (isUp(name)) return plan.changed ? 'wait' : 'warn'
  if (plan.zeroShareNames?.includes(extraName ?? '') === true) return 'ignore'
  if (reasons.some((reason) => WITHOUT_INSTANCES.has(reason))) {
    const isChanged = extraName
      ? plan.changes.some((change) => change.name === `names.${extraName}`)
      : plan.changed
    return isChanged ? 'wait' : 'warn'
  }
  return plan.changed || reasons.some((reason) => NEVER_WORKED.has(reason)) ? 'wait' : 'warn'
}

/** Returns undefined if a name returns healthy instances of its service. */
function describeProblem(service: ServiceResponse, name: NameStatusJson): string | undefined {
  const label = name.extraName ?? ''
  const subject = `${label === '' ? '' : `${label} of `}${service.dns}`
  // An extra name that another service holds does not return this service's instances.
  const error = service.invalidMetadata?.find(
    ({ key, isWarning }) => key === NAME_PREFIX + label && isWarning !== true,
  )
  if (error !== undefined) return `${subject}: ${error.message}`
  return isUp(name) ? undefined : `${subject} is ${describeStatus(name)}`
}

function isUp({ status }: NameStatusJson): boolean {
  return status === 'ok' || status === 'degraded'
}

function listUnhealthy(
  { instances }: ServiceResponse,
  names: readonly string[] = [],
): readonly InstanceJson[] {
  const wanted = new Set(names)
  return instances.filter(
    (it) => it.state === 'unhealthy' && !it.isEphemeral && wanted.has(nameInPlan(it)),
  )
}

function describeInstance(instance: InstanceJson, { dns }: ServiceResponse): string {
  const error = instance.failure?.error
  const state =
    error === undefined
      ? 'has not been checked yet'
      : `fails its check: ${describeFailure(error) ?? error}`
  return `${nameInPlan(instance)} of ${dns} ${state}`
}

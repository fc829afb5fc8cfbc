import type { StatusReason } from '../../../core/routing/status-reasons.ts'
import type { NameStatusJson, ServiceResponse } from '../../../api/services.ts'
import { warn } from '../changes.ts'
import { setTimeout as sleep } from 'node:timers/promises'
import { NAME_PREFIX } from '../../../core/registry/routing.ts'
import { groupedName, type ServiceRef } from '../../../core/registry/state.ts'
import { callRoute } from '../../remote/api-client.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { EXIT } from '../exit-codes.ts'
import { sanitizeForTerminal } from '../format-output.ts'
import type { ProgressWithText } from '../progress.ts'
import { describeStatus } from '../services/status-text.ts'
import { forEachConcurrent } from '../../remote/for-each-concurrent.ts'

const POLL_MS = 250
const CONCURRENCY = 8
/** From this many services of a namespace on, its list is cheaper than a request for each. */
const LISTED_MIN = 50
/** The reasons of a name that has not had a healthy instance yet. */
const NEVER_WORKED: ReadonlySet<StatusReason> = new Set([
  'never_healthy',
  'starting',
  'no_instances',
  'no_match',
  'no_address',
])

interface AppliedService {
  readonly ref: ServiceRef
  readonly isChanged: boolean
}

/**
 * Waits until DNS returns a healthy instance for every name of the services. Returns the exit code,
 * after listing the names that are not up at the timeout. The outage of a service that the command
 * has not changed, and that has worked before, is somebody else's problem and only causes a
 * warning.
 */
export async function waitUntilUp(
  services: readonly AppliedService[],
  { leftMs, timeoutSeconds }: Readonly<Record<'leftMs' | 'timeoutSeconds', number>>,
  context: ClientCommandContext,
  progress?: ProgressWithText,
): Promise<number> {
  const { url, writeStderr } = context
  const deadline = performance.now() + leftMs
  const unsure = await omitListedAsUp(url, services)
  const waiting = new Map(unsure.map((it): [AppliedService, readonly string[]] => [it, []]))
  for (;;) {
    await forEachConcurrent([...waiting.keys()], CONCURRENCY, async (applied) => {
      const { ref, isChanged } = applied
      const query = { namespaceId: ref.namespace, serviceName: groupedName(ref), limit: '1' }
      const service = await callRoute(url, 'GET /service', query)
      const problems = listProblems(service)
      const isAwaited = problems.length > 0 && (isChanged || !hasWorked(service))
      if (isAwaited) {
        waiting.set(applied, problems)
        return
      }
      waiting.delete(applied)
      warn(context, ...problems.map((problem) => `${problem}; this command has not changed it`))
    })
    if (waiting.size === 0) return 0
    if (performance.now() >= deadline) break
    const left = Math.ceil((deadline - performance.now()) / 1_000)
    const [problem] = [...waiting.values()].flat()
    const count = `${services.length - waiting.size} of ${services.length} up`
    progress?.show(`${left} s left, ${count}; ${problem}`)
    await sleep(POLL_MS)
  }
  progress?.[Symbol.dispose]()
  const lines = [...waiting.values()].flat().map((line) => `${sanitizeForTerminal(line)}\n`)
  const count = lines.length === 1 ? '1 name is' : `${lines.length} names are`
  const summary = `the files are applied, but ${count} not up after ${timeoutSeconds} s`
  writeStderr(`${lines.join('')}cairn: ${summary}; for details, run: cairn why NAME\n`)
  return EXIT.FAILED
}

/**
 * Leaves out the unchanged services that the list of their namespace shows as up. The list lacks
 * the conflicts of extra names, so a service that has such names stays.
 */
async function omitListedAsUp(
  url: ClientCommandContext['url'],
  services: readonly AppliedService[],
): Promise<readonly AppliedService[]> {
  const unsure = new Set(services)
  const unchanged = services.filter(({ isChanged }) => !isChanged)
  for (const [namespaceId, members] of Map.groupBy(unchanged, ({ ref }) => ref.namespace)) {
    if (members.length < LISTED_MIN) continue
    const list = await callRoute(url, 'GET /services', { namespaceId })
    const plain = list.services.filter(({ status, statuses }) => isUp(status) && !statuses)
    const upNames = new Set(plain.map(groupedName))
    for (const member of members) if (upNames.has(groupedName(member.ref))) unsure.delete(member)
  }
  return [...unsure]
}

function isUp({ status }: NameStatusJson): boolean {
  return status === 'ok' || status === 'degraded'
}

function hasWorked({ status, statuses = [status] }: ServiceResponse): boolean {
  return !statuses.some(({ reasons }) => reasons.some((reason) => NEVER_WORKED.has(reason)))
}

/** Returns a line for each name of a service that is not up. */
function listProblems(service: ServiceResponse): readonly string[] {
  const invalid = (service.invalidMetadata ?? []).filter(({ isWarning }) => isWarning !== true)
  return (service.statuses ?? [service.status]).flatMap((name) => {
    const label = name.extraName ?? ''
    const subject = `${label === '' ? '' : `${label} of `}${service.dns}`
    // An extra name that another service holds does not return this service's instances.
    const error = invalid.find(({ key }) => key === NAME_PREFIX + label)
    if (error !== undefined) return `${subject}: ${error.message}`
    return isUp(name) ? [] : `${subject} is ${describeStatus(name)}`
  })
}

/**
 * The last part of every `--wait` that takes traffic away: waits until the server says that the
 * instances are free. The command computes no time, so a repeated one waits for what is left.
 *
 * The first response fixes the addresses, so that other people's later changes cannot prolong the
 * wait. The command then keeps asking for those, because a time can grow after a stall, and shrink
 * if somebody lowers the grace.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FreeSubjectJson, FreeTimeJson, FreeTimesResponse } from '../../../api/callers.ts'
import { listNames } from '../../../core/problems/list-names.ts'
import { DEFAULT_GRACE_MS } from '../../../core/routing/answer-policy.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, errorMessage, hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import type { InstanceParams, ParamsOf, ServiceParams } from '../../../api/sent-params.ts'
import { withoutDefaultGroup } from '../../../kernel/default-group.ts'

const SUBJECTS_PER_REQUEST = 1_000
const POLL_MS = 5_000
/** Enough for the server to give up on a silent member, and for the command to try another. */
const REQUEST_TIMEOUT_MS = 15_000
/** How long a bridge gets to take an instance out of its other registry, and how often to look. */
const BRIDGE = { waitMs: 5_000, pollMs: 500 } as const

const HOLDERS: Readonly<Record<FreeTimeJson['waitsFor'], string>> = {
  caches: 'DNS caches',
  proxies: 'proxies',
  callers: 'callers that keep an address, as the JVM and Spring Cloud do',
  last_instance: "proxies that keep a name's last instance, as HAProxy does",
}
const GRACE_ADVICE = 'if you have none, set grace=0 for the service, or dns.grace for all\n'

type Context = Pick<ClientCommandContext, 'url' | 'writeStderr'>

export interface FreeWait {
  readonly subjects: readonly FreeSubjectJson[]
  /** Also waits for the services that this owner has removed. */
  readonly owner?: string | undefined
  /** True if the command has asked for the addresses to leave, so that none may be in traffic. */
  readonly mustLeave?: boolean
  /** A time of `performance.now()`. If the wait would end later, it is given up at once. */
  readonly deadline?: number
  /**
   * The time for DNS caches, if the response to the change has one. With it, the command can wait
   * even if the server cannot tell when the instances are free.
   */
  readonly clearInMs?: number | undefined
}

export interface FreeOutcome {
  /** True if any instance was still to be waited for. */
  readonly hasWaited: boolean
  /** The time that is left if the wait was given up, and otherwise 0. */
  readonly leftMs: number
  readonly silentMembers: readonly string[]
  /** The instances that have returned to traffic, are needed again, or that a registry offers. */
  readonly inUse: readonly FreeTimeJson[]
}

export async function waitUntilFree(context: Context, wait: FreeWait): Promise<FreeOutcome> {
  const { subjects, owner = '', deadline = Infinity } = wait
  let response: FreeTimesResponse
  try {
    response = await askFreeTimes(context.url, subjects, { owner })
  } catch (error) {
    if (wait.clearInMs === undefined) throw error
    return waitForWorstCase(context, error, wait.clearInMs, deadline)
  }
  const served = wait.mustLeave === true ? response.instances.filter((one) => one.isServed) : []
  if (served.length > 0) {
    const names = listNames(served.map(describeInstance))
    throw new CairnError('conflict', `${names} still gets traffic; do not stop it`)
  }
  let awaited = response.instances.filter((one) => one.freeInMs + one.offeredBy.length > 0)
  const hasWaited = awaited.length > 0
  const wasOut = new Set(awaited.filter(({ isServed }) => !isServed).map(describeInstance))
  let announced: FreeTimeJson['waitsFor'] | undefined
  for (let bridgeDeadline: number | undefined; ;) {
    const { silentMembers } = response
    const back = awaited.filter((one) => one.isServed && wasOut.has(describeInstance(one)))
    if (back.length > 0) return { hasWaited, leftMs: 0, silentMembers, inUse: back }
    // A successor may fail for a moment. What counts is its state when the old one would stop.
    const needed = awaited.filter((one) => one.isNeeded && one.freeInMs === 0)
    if (needed.length > 0) return { hasWaited, leftMs: 0, silentMembers, inUse: needed }
    awaited = awaited.filter((one) => one.freeInMs + one.offeredBy.length > 0)
    const last = awaited.toSorted((a, b) => a.freeInMs - b.freeInMs).at(-1)
    if (last === undefined) return { hasWaited, leftMs: 0, silentMembers, inUse: [] }
    const { freeInMs, waitsFor } = last
    if (freeInMs === 0) {
      bridgeDeadline ??= Math.min(deadline, performance.now() + BRIDGE.waitMs)
      if (performance.now() >= bridgeDeadline)
        return { hasWaited, leftMs: 0, silentMembers, inUse: awaited }
    } else if (performance.now() + freeInMs > deadline) {
      return { hasWaited, leftMs: freeInMs, silentMembers, inUse: [] }
    } else if (waitsFor !== announced) announce(context, freeInMs, (announced = waitsFor))
    const sleepMs = Math.min(freeInMs || BRIDGE.pollMs, POLL_MS)
    await sleep(sleepMs)
    response = await askAgain(context.url, { instances: awaited, silentMembers }, sleepMs)
    awaited = [...response.instances]
  }
}

/**
 * Waits for a command that has no other check of its result. Returns true if there was anything to
 * wait for. Throws `conflict` if an instance is still in use.
 */
export async function waitAfterChange(
  context: ClientCommandContext,
  subject: FreeSubjectJson,
  { mustLeave = false }: Pick<FreeWait, 'mustLeave'> = {},
): Promise<boolean> {
  const wait = { subjects: [subject], mustLeave }
  const outcome = await waitUntilFree(context, wait).catch((error: unknown) => {
    if (!hasCode(error, 'not_found')) throw error
    const advice = 'keep the instances running for their TTL plus 37 s'
    throw new CairnError('conflict', `the server is too old for this --wait; ${advice}`)
  })
  warnOfSilentMembers(context, outcome)
  checkUnused(outcome)
  return outcome.hasWaited
}

/** Throws `conflict` if a wait has ended with an instance that must not be stopped. */
export function checkUnused({ inUse }: FreeOutcome): void {
  if (inUse.length === 0) return
  const names = listNames(inUse.map(describeInstance))
  const advice = `do not stop ${inUse.length === 1 ? 'it' : 'them'}`
  if (inUse.some(({ isServed }) => isServed))
    throw new CairnError('conflict', `traffic has returned to ${names}; ${advice}`)
  if (inUse.some(({ isNeeded }) => isNeeded)) {
    const problem = `no instance that took over from ${names} is healthy any more`
    throw new CairnError('conflict', `${problem}; ${advice}, and undo the change`)
  }
  const bridges = listNames([...new Set(inUse.flatMap(({ offeredBy }) => offeredBy))])
  const problem = `the registry of the bridge ${bridges} still offers ${names} to its clients`
  throw new CairnError('conflict', `${problem}; take it offline there, and repeat the command`)
}

export function warnOfSilentMembers(
  context: ClientCommandContext,
  { silentMembers }: FreeOutcome,
): void {
  for (const name of silentMembers)
    warn(context, `member ${name} did not confirm the change; it is unreachable or older`)
}

/** DNS cannot close a connection, but a graceful stop lets the requests on it finish. */
export function adviseGracefulStop({ writeStderr }: Context, subject: string): void {
  writeStderr(`stop ${subject} gracefully, because callers may still have open connections\n`)
}

/** Returns the parameters of an instance or a service as a subject. */
export function toSubject({
  namespaceId,
  groupName,
  serviceName,
  ip,
  port,
}: ServiceParams & Partial<InstanceParams>): FreeSubjectJson {
  return { namespaceId, groupName, serviceName, ip, port }
}

export async function askFreeTimes(
  url: string,
  subjects: readonly FreeSubjectJson[],
  options: Omit<ParamsOf<'POST /instances/free'>, 'services'> = {},
): Promise<FreeTimesResponse> {
  const count = Math.max(1, Math.ceil(subjects.length / SUBJECTS_PER_REQUEST))
  const requests = Array.from({ length: count }, (_, page) => {
    const start = page * SUBJECTS_PER_REQUEST
    const services = JSON.stringify(subjects.slice(start, start + SUBJECTS_PER_REQUEST))
    const signal = AbortSignal.timeout(REQUEST_TIMEOUT_MS)
    return callRoute(url, 'POST /instances/free', { ...options, services }, signal)
  })
  const responses = await Promise.all(requests)
  return {
    instances: responses.flatMap(({ instances }) => instances),
    silentMembers: [...new Set(responses.flatMap(({ silentMembers }) => silentMembers))],
  }
}

/** If the server does not respond, as during its restart, its last response stays valid. */
async function askAgain(
  url: string,
  previous: FreeTimesResponse,
  sleptMs: number,
): Promise<FreeTimesResponse> {
  const previousAt = performance.now() - sleptMs
  const subjects = previous.instances.map(({ namespace, service, ip, port }) => {
    return { namespaceId: namespace, serviceName: service, ip, port }
  })
  try {
    return await askFreeTimes(url, subjects)
  } catch {
    const passedMs = Math.floor(performance.now() - previousAt)
    const instances = previous.instances.map((one) => {
      return { ...one, freeInMs: Math.max(0, one.freeInMs - passedMs) }
    })
    return { ...previous, instances }
  }
}

/**
 * Waits for the default grace, because the server has failed, or is one of 0.12.0 and lacks the
 * route. Waiting in vain is better than stopping an instance that is in use.
 */
async function waitForWorstCase(
  { writeStderr }: Context,
  error: unknown,
  clearInMs: number,
  deadline: number,
): Promise<FreeOutcome> {
  const waitMs = clearInMs + DEFAULT_GRACE_MS
  const outcome = { hasWaited: true, leftMs: 0, silentMembers: [], inUse: [] }
  if (performance.now() + waitMs > deadline) return { ...outcome, leftMs: waitMs }
  const cause = hasCode(error, 'not_found') ? 'it is older than this command' : errorMessage(error)
  const seconds = Math.ceil(waitMs / 1_000)
  writeStderr(
    `waiting ${seconds} s, because the server cannot tell who has the instances: ${cause}\n`,
  )
  await sleep(waitMs)
  return outcome
}

function announce({ writeStderr }: Context, ms: number, holder: FreeTimeJson['waitsFor']): void {
  writeStderr(`waiting ${Math.ceil(ms / 1_000)} s for ${HOLDERS[holder]}\n`)
  if (isGrace(holder)) writeStderr(GRACE_ADVICE)
}

export function isGrace(holder: FreeTimeJson['waitsFor']): boolean {
  return holder === 'callers' || holder === 'last_instance'
}

function describeInstance({ service, ip, port }: FreeTimeJson): string {
  return `${withoutDefaultGroup(service)} ${formatAddress(ip, port)}`
}

import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { DEFAULT_GRACE_MS, PROXY_DELAY_MS } from '../../../core/routing/answer-policy.ts'
import { errorMessage, hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { readServiceFiles } from '../apply/read-files.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { localAddressFor } from '../services/local-address.ts'
import {
  askFreeTimes,
  checkUnused,
  isGrace,
  toSubject,
  waitUntilFree,
} from '../services/free-wait.ts'
import {
  describeInstance,
  ignoreNotFound,
  listInstances,
  ownerOf,
  withSavedInstances,
  type UnitInstance,
} from './instances.ts'
import { isTransient, withTimeout } from './timeout.ts'
import type { UnitArgs } from './usage.ts'

/**
 * The time for the application of another host to restart, once that host's grace is over. A JVM
 * often needs half a minute, and stopping meanwhile would leave the callers nothing.
 */
const RESTART_MS = 60_000
/**
 * Measured from the start of the process, and below the unit's `TimeoutStopSec` of 145 s. It has
 * room for the grace and the restart of a host which stops at the same time, and for its own grace.
 */
const STOP_DEADLINE_MS = 13_000 + RESTART_MS + 2 * DEFAULT_GRACE_MS
/** Enough for a member to notice that it has lost its quorum, and for another to take over. */
const FAILOVER_TIMEOUT_MS = 10_000
/**
 * The wait for a replacement while no other host is in its grace, from the start of the process.
 * The other instances may then be dead, so it is only enough for caches, proxies and a quick
 * restart.
 */
const REPLACEMENT_WAIT_MS = 10_000 + PROXY_DELAY_MS
/** The longest wait for another host's grace, after which the unit's own still fits. */
const OTHER_GRACE_MAX_MS = DEFAULT_GRACE_MS + 3_000
const REPLACEMENT_POLL_MS = 250
const SYSTEMCTL_TIMEOUT_MS = 2_000

/** A drain that the unit has to wait for, because another instance takes over. */
interface Handover {
  readonly instance: UnitInstance
  /** When DNS caches have let go of the instance, as a time of `performance.now()`. */
  readonly clearAt: number
}

/**
 * Runs `cairn unit stop`. Always returns 0, because the application stops whether or not the drain
 * succeeded.
 */
export async function stopUnit(args: UnitArgs, context: ClientCommandContext): Promise<number> {
  const { write, writeStderr } = context
  // systemd also runs this command after a failed registration, while the application runs.
  if (args.env['SERVICE_RESULT'] === 'exit-code') return 0
  const handovers = await drainWhenReplaced(args, context).catch((error: unknown) => {
    writeStderr(`cairn: ${args.unit} stops without a drain: ${errorMessage(error)}\n`)
    return []
  })
  // Waiting after a crash would only delay the application's restart.
  if (handovers.length === 0 || hasExited(args.unit)) return 0
  const clearAt = Math.max(...handovers.map((handover) => handover.clearAt))
  try {
    const outcome = await waitUntilFree(
      { url: context.url, writeStderr: write },
      {
        subjects: handovers.map(({ instance }) => toSubject(instance)),
        deadline: STOP_DEADLINE_MS,
        clearInMs: Math.max(0, clearAt - performance.now()),
      },
    )
    checkUnused(outcome)
    if (outcome.leftMs > 0) await waitUntilDeadline(args, context, outcome.leftMs)
  } catch (error) {
    writeStderr(`cairn: ${args.unit} stops while it is in use: ${errorMessage(error)}\n`)
  }
  return 0
}

/** Waits as long as systemd allows, which is less than the `leftMs` that the instances need. */
async function waitUntilDeadline(
  { unit }: UnitArgs,
  { write, writeStderr }: ClientCommandContext,
  leftMs: number,
): Promise<void> {
  const waitMs = Math.max(0, STOP_DEADLINE_MS - performance.now())
  const excess = Math.ceil((leftMs - waitMs) / 1_000)
  const problem = `callers may use ${unit} for ${excess} s after it stops`
  writeStderr(`cairn: ${problem}; lower the service's ttl or grace by that much\n`)
  write(`waiting ${Math.ceil(waitMs / 1_000)} s for callers\n`)
  await sleep(waitMs)
}

/**
 * Returns until when to wait for a replacement, as a time of `performance.now()`. A host that has
 * stopped just before this one restarts only after its own grace.
 */
async function findReplacementDeadline(
  instances: readonly UnitInstance[],
  { url }: ClientCommandContext,
): Promise<number> {
  const services = instances.map(({ namespaceId, serviceName }) => ({ namespaceId, serviceName }))
  const others = await askFreeTimes(url, services, { anyCause: true }).catch(() => undefined)
  const graceEnds = (others?.instances ?? [])
    .filter(({ waitsFor }) => isGrace(waitsFor))
    .map(({ freeInMs }) => performance.now() + freeInMs)
  if (graceEnds.length === 0) return REPLACEMENT_WAIT_MS
  return Math.min(Math.max(...graceEnds), OTHER_GRACE_MAX_MS) + RESTART_MS
}

/**
 * Drains the unit's instances, and returns the drains that it has to wait for.
 * Each is drained once its replacement is back. In a rolling restart, the next host stops before
 * the previous host has ended its drain. The application keeps serving during the wait.
 */
async function drainWhenReplaced(
  args: UnitArgs,
  context: ClientCommandContext,
): Promise<readonly Handover[]> {
  const timeoutMs = context.servers && FAILOVER_TIMEOUT_MS
  const localAddress = await withTimeout(localAddressFor(context), timeoutMs)
  const { services } = await readServiceFiles([args.file], () => Promise.resolve(localAddress))
  const owner = ownerOf(localAddress, args.unit)
  const waiting = new Set(withSavedInstances(listInstances(services), args))
  const handovers: Handover[] = []
  let deadline: number | undefined
  for (;;) {
    const mayWait = performance.now() < (deadline ?? Infinity)
    for (const instance of waiting) {
      const result = await withTimeout(
        drain(instance, { owner, mayWait }, args, context),
        timeoutMs,
      ).catch((error: unknown) => {
        // A server that has responded before, or has only been paused, will probably be back.
        const mayReturn =
          hasCode(error, 'late', 'overloaded') || (deadline !== undefined && isTransient(error))
        if (!mayReturn || !mayWait) throw error
        return 'replacement_expected' as const
      })
      if (result === 'replacement_expected') continue
      waiting.delete(instance)
      if (result !== 'no_handover') handovers.push(result)
    }
    if (waiting.size === 0) return handovers
    if (deadline === undefined) {
      context.write('waiting for another instance that can take over\n')
      deadline = await findReplacementDeadline([...waiting], context)
    }
    await sleep(REPLACEMENT_POLL_MS)
  }
}

/**
 * Drains an instance if the server finds that another one takes over. Returns
 * `replacement_expected` if the unit should try again, and `no_handover` if waiting helps nobody.
 */
async function drain(
  instance: UnitInstance,
  { owner, mayWait }: { readonly owner: string; readonly mayWait: boolean },
  { unit }: UnitArgs,
  { url, write }: ClientCommandContext,
): Promise<Handover | 'replacement_expected' | 'no_handover'> {
  const form = { ...instance, owner, nacos: true, ownUnit: true }
  const name = describeInstance(instance)
  const request = callRoute(url, 'POST /instance/drain', { ...form, ifReplaced: true })
  const response = await request.catch(ignoreNotFound)
  if (response === undefined) return 'no_handover'
  if (response.replacement === undefined) {
    write(`${name} is drained\n`)
    return { instance, clearAt: performance.now() + (response.clearInMs ?? 0) }
  }
  const isExpected = response.replacement === 'expected'
  if (isExpected && mayWait && !hasExited(unit)) return 'replacement_expected'
  // Without a check, only the drain keeps a stopped instance out of DNS once another starts.
  if (isRestarting(unit) || (await isChecked(instance, url)))
    write(`${name} is not drained, because no other instance can take over\n`)
  else if (await callRoute(url, 'POST /instance/drain', form).catch(ignoreNotFound))
    write(`${name} is drained\n`)
  return 'no_handover'
}

/** Returns true if a health check will notice that the instance has stopped. */
async function isChecked(instance: UnitInstance, url: string): Promise<boolean> {
  try {
    return (await callRoute(url, 'GET /instance/checks', instance)).checker !== 'NONE'
  } catch (error) {
    if (hasCode(error, 'not_found', 'permission_denied')) return false
    throw error
  }
}

/** Returns true if systemd reports that the application no longer runs. */
function hasExited(unit: string): boolean {
  const state = systemctl(['show', '--property=ActiveState', '--value'], unit)
  return state !== undefined && !['active', 'reloading', 'refreshing'].includes(state)
}

/** Returns true if systemd will start the application again as soon as it has stopped. */
function isRestarting(unit: string): boolean {
  return /\srestart\s/.test(systemctl(['list-jobs', '--no-legend', '--full'], unit) ?? '')
}

/** Returns the output of a `systemctl` command about a unit, or undefined if the command fails. */
function systemctl(args: readonly string[], unit: string): string | undefined {
  const options = { encoding: 'utf8', timeout: SYSTEMCTL_TIMEOUT_MS } as const
  const { status, stdout } = spawnSync('systemctl', [...args, '--', `${unit}.service`], options)
  return status === 0 ? stdout.trim() : undefined
}

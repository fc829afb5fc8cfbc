import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { PROXY_DELAY_MS } from '../../../core/routing/answer-policy.ts'
import { errorMessage, hasCode } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { readServiceFiles } from '../apply/read-files.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { localAddressFor } from '../services/local-address.ts'
import { askForProxies } from '../services/proxy-wait.ts'
import {
  describeInstance,
  ignoreNotFound,
  listInstances,
  ownerOf,
  withSavedInstances,
  type UnitInstance,
} from './instances.ts'
import { withTimeout } from './timeout.ts'
import type { UnitArgs } from './usage.ts'

/** Measured from the start of the process, and below the unit's `TimeoutStopSec` of 30 s. */
const STOP_DEADLINE_MS = 28_000
/** Enough for a member to notice that it has lost its quorum, and for another to take over. */
const FAILOVER_TIMEOUT_MS = 10_000
/**
 * Measured from the start of the process. Enough for another host to wait for caches and proxies,
 * restart and pass a check. With the default TTL, the unit's own drain then still fits into
 * `STOP_DEADLINE_MS`.
 */
const REPLACEMENT_DEADLINE_MS = 10_000 + PROXY_DELAY_MS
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
  const clearInMs = (await findStopTime(handovers, context)) - performance.now()
  if (clearInMs <= 0) return 0
  const waitMs = Math.max(0, Math.min(clearInMs, STOP_DEADLINE_MS - performance.now()))
  if (waitMs < clearInMs) {
    const excess = Math.ceil((clearInMs - waitMs) / 1_000)
    const problem = `DNS clients may use ${args.unit} for ${excess} s after it stops`
    writeStderr(`cairn: ${problem}; lower the service's ttl by that much\n`)
  }
  write(`waiting ${Math.ceil(waitMs / 1_000)} s for DNS caches and proxies\n`)
  await sleep(waitMs)
  return 0
}

/**
 * Returns the time at which no cache or proxy has any of the instances. Proxies count even if the
 * caches are clear, because an earlier drain may have left them only a moment ago.
 */
async function findStopTime(
  handovers: readonly Handover[],
  { url }: ClientCommandContext,
): Promise<number> {
  const services = handovers.map(({ instance }) => ({ ...instance }))
  // Waiting longer for the answer would take more time than waiting for the proxies.
  const asked = withTimeout(askForProxies(url, services), PROXY_DELAY_MS)
  const { mayHaveProxies } = await asked.catch(() => ({ mayHaveProxies: true }))
  const cachesClearAt = Math.max(...handovers.map(({ clearAt }) => clearAt))
  return cachesClearAt + (mayHaveProxies ? PROXY_DELAY_MS : 0)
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
  for (let hasWaited = false; ; hasWaited = true) {
    for (const instance of waiting) {
      const result = await withTimeout(drain(instance, owner, args, context), timeoutMs)
      if (result === 'replacement_expected') continue
      waiting.delete(instance)
      if (result !== 'no_handover') handovers.push(result)
    }
    if (waiting.size === 0) return handovers
    if (!hasWaited) context.write('waiting for another instance that can take over\n')
    await sleep(REPLACEMENT_POLL_MS)
  }
}

/**
 * Drains an instance if the server finds that another one takes over. Returns
 * `replacement_expected` if the unit should try again, and `no_handover` if waiting helps nobody.
 */
async function drain(
  instance: UnitInstance,
  owner: string,
  { unit }: UnitArgs,
  { url, write }: ClientCommandContext,
): Promise<Handover | 'replacement_expected' | 'no_handover'> {
  const form = { ...instance, owner, nacos: 'true', ownUnit: 'true' }
  const name = describeInstance(instance)
  const request = callRoute(url, 'POST /instance/drain', { ...form, ifReplaced: 'true' })
  const response = await request.catch(ignoreNotFound)
  if (response === undefined) return 'no_handover'
  if (response.replacement === undefined) {
    write(`${name} is drained\n`)
    return { instance, clearAt: performance.now() + (response.clearInMs ?? 0) }
  }
  const isExpected = response.replacement === 'expected'
  if (isExpected && performance.now() < REPLACEMENT_DEADLINE_MS && !hasExited(unit))
    return 'replacement_expected'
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

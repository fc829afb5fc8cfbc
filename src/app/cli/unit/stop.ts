import { spawnSync } from 'node:child_process'
import { setTimeout as sleep } from 'node:timers/promises'
import { errorMessage } from '../../../kernel/errors.ts'
import { callRoute } from '../../remote/api-client.ts'
import { readServiceFiles } from '../apply/read-files.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { localAddressFor } from '../services/local-address.ts'
import {
  describeInstance,
  ignoreNotFound,
  listInstances,
  ownerOf,
  withSavedInstances,
} from './instances.ts'
import { findReplacement, isChecked } from './last-instance.ts'
import { withTimeout } from './timeout.ts'
import type { UnitArgs } from './usage.ts'

/** Measured from the start of the process, and below the unit's `TimeoutStopSec` of 30 s. */
const STOP_DEADLINE_MS = 28_000
/** Enough for a member to notice that it has lost its quorum, and for another to take over. */
const FAILOVER_TIMEOUT_MS = 10_000
/** Measured from the start of the process. Enough for another host to restart and pass a check. */
const REPLACEMENT_DEADLINE_MS = 10_000
const REPLACEMENT_POLL_MS = 250
const SYSTEMCTL_TIMEOUT_MS = 2_000

/**
 * Runs `cairn unit stop`. Always returns 0, because the application stops whether or not the drain
 * succeeded.
 */
export async function stopUnit(args: UnitArgs, context: ClientCommandContext): Promise<number> {
  const { write, writeStderr } = context
  // systemd also runs this command after a failed registration, while the application runs.
  if (args.env['SERVICE_RESULT'] === 'exit-code') return 0
  const clearInMs = await drainWhenReplaced(args, context).catch((error: unknown) => {
    writeStderr(`cairn: ${args.unit} stops without a drain: ${errorMessage(error)}\n`)
    return 0
  })
  // Waiting after a crash would only delay the application's restart.
  if (clearInMs === 0 || hasExited(args.unit)) return 0
  const waitMs = Math.max(0, Math.min(clearInMs, STOP_DEADLINE_MS - performance.now()))
  if (waitMs < clearInMs) {
    const excess = Math.ceil((clearInMs - waitMs) / 1_000)
    const problem = `DNS clients may use ${args.unit} for ${excess} s after it stops`
    writeStderr(`cairn: ${problem}; set the service's ttl to 20 s or less\n`)
  }
  write(`waiting ${Math.ceil(waitMs / 1_000)} s for DNS caches to expire\n`)
  await sleep(waitMs)
  return 0
}

/**
 * Drains once the instances' replacements are back. In a rolling restart, the next host stops
 * before the previous host has ended its drain. The application keeps serving during the wait.
 */
async function drainWhenReplaced(args: UnitArgs, context: ClientCommandContext): Promise<number> {
  const timeoutMs = context.servers && FAILOVER_TIMEOUT_MS
  const mayWait = (): boolean =>
    performance.now() < REPLACEMENT_DEADLINE_MS && !hasExited(args.unit)
  for (let hasWaited = false; ; hasWaited = true) {
    const clearInMs = await withTimeout(drain(args, context, mayWait), timeoutMs)
    if (clearInMs !== undefined) return clearInMs
    if (!hasWaited) context.write('waiting for another instance that can take over\n')
    await sleep(REPLACEMENT_POLL_MS)
  }
}

/**
 * Drains the unit's instances, and returns the time until no DNS cache can hold any of them.
 * Returns undefined, and drains nothing, if a replacement is expected and `mayWait` returns true.
 */
async function drain(
  args: UnitArgs,
  context: ClientCommandContext,
  mayWait: () => boolean,
): Promise<number | undefined> {
  const { url, write } = context
  const localAddress = await localAddressFor(context)
  const owner = ownerOf(localAddress, args.unit)
  const { services } = await readServiceFiles([args.file], () => Promise.resolve(localAddress))
  let longestMs = 0
  const instances = withSavedInstances(listInstances(services), args)
  const replacements = await Promise.all(
    instances.map((instance) => findReplacement(instance, instances, url)),
  )
  if (replacements.includes('expected') && mayWait()) return undefined
  for (const [index, instance] of instances.entries()) {
    const isLast = replacements[index] !== 'available'
    // Without a check, only the drain keeps a stopped instance out of DNS once another starts.
    if (isLast && (isRestarting(args.unit) || (await isChecked(instance, url)))) {
      write(
        `${describeInstance(instance)} is not drained, because no other instance can take over\n`,
      )
      continue
    }
    const form = { ...instance, owner }
    const response = await callRoute(url, 'POST /instance/drain', form).catch(ignoreNotFound)
    if (response === undefined) continue
    write(`${describeInstance(instance)} is drained\n`)
    if (isLast) continue
    longestMs = Math.max(longestMs, response.clearInMs ?? 0)
  }
  return longestMs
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

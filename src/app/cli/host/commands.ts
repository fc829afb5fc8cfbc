import { setTimeout as sleep } from 'node:timers/promises'
import type {
  HostInstanceJson,
  HostListResponse,
  HostResponse,
  HostAddressJson,
} from '../../../api/hosts.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings } from '../../../kernel/json.ts'
import { getCairnApi } from '../../remote/api-client.ts'
import { ChangeReport, countOf, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { describeCommandFailure } from '../exit-codes.ts'
import { forEachConcurrent } from '../for-each-concurrent.ts'
import { formatObject, formatRows, sanitizeForTerminal } from '../format-output.ts'
import { fetchNamespaceLabels } from '../namespace/lookup.ts'
import { confirmOutages } from '../services/impact.ts'
import { describeState } from '../services/instance-state.ts'
import type { HostArgs } from './usage.ts'
import {
  type HostInstance,
  hasOtherDrain,
  isHostDrained,
  isOnline,
  sendHostDrain,
  sendHostUndrain,
} from './drain-requests.ts'
import type { Me, VisibleNamespace } from '../../../api/administration.ts'
import { isOn } from '../flags.ts'

/** The most rows that the server lists. */
const LIMIT = '10000'
const CONCURRENCY = 4

/** Runs `cairn host`, and returns the exit code. */
export function runHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  return { list, show, drain: drainHost, undrain: undrainHost }[args.verb](args, context)
}

async function list(
  { positionals: [search = ''], output }: HostArgs,
  context: ClientCommandContext,
): Promise<number> {
  const { count, hosts } = asObject<HostListResponse>(
    await getCairnApi(context.url, 'hosts', { search, limit: LIMIT }),
  )
  const { compare } = new Intl.Collator('en', { numeric: true })
  const rows = asObjects<HostListResponse['hosts'][number]>(hosts).map((host) => {
    const [healthy, unhealthy] = [Number(host.well), Number(host.unhealthy)]
    // JSON and YAML keep their released meaning, in which a host's drain counts as disabled.
    const offDrained = output === 'table' ? Number(host.offDrained ?? 0) : 0
    const drained = Number(host.draining) + offDrained
    const idle = output === 'table' && drained > 0 ? 'drained' : 'stopped'
    const [ifUp, ifOut] = unhealthy > 0 ? ['degraded', 'down'] : ['ok', idle]
    const status = healthy > 0 ? ifUp : ifOut
    return {
      host: asString(host.ip),
      status,
      healthy,
      unhealthy,
      drained,
      disabled: Number(host.off) - offDrained,
    }
  })
  context.write(
    formatRows(
      rows.toSorted((a, b) => compare(a.host, b.host)),
      output,
    ),
  )
  if (rows.length === 0 && output === 'table') context.writeStderr('no hosts found\n')
  if (rows.length < Number(count))
    warn(context, `showing ${rows.length} of ${Number(count)} hosts; add part of an address`)
  return 0
}

async function show(args: HostArgs, { url, write }: ClientCommandContext): Promise<number> {
  const { instances, kept } = await fetchHost(args, url)
  const labelOf = await fetchNamespaceLabels(url)
  const rows = [...instances, ...kept].map((instance) => ({
    service: asString(instance.name),
    status: kept.includes(instance) ? 'drained, not registered' : describeState(instance),
    port: Number(instance.port),
    role: asString(instance.role),
    cluster: asString(instance.cluster),
    group: asString(instance.group),
    namespace: labelOf(asString(instance.namespace)),
    note: namesAtRiskOf(instance).length > 0 ? 'only healthy host' : '',
  }))
  write(
    args.output === 'table'
      ? formatRows(rows, 'table')
      : formatObject({ host: args.positionals[0], instances, kept }, args.output),
  )
  return 0
}

async function drainHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  const { url } = context
  const { instances: all } = await fetchHost(args, url)
  await confirmOutages(args, context, all.flatMap(namesAtRiskOf))
  const report = new ChangeReport(args, context)
  let clearInMs = 0
  const targets = all.filter((one) => isOnline(one) || isHostDrained(one) || one.isDrained === true)
  const exitCode = await changeEach(targets, context, async (instance) => {
    const outcome = await sendHostDrain(url, instance, isOn(args.flags, 'keep'))
    clearInMs = Math.max(clearInMs, Number(outcome.clearInMs ?? 0))
    if (outcome.changed === true) report.add(`drained ${nameOf(instance)}`)
    if (instance.copiedFrom !== undefined)
      warn(context, `${nameOf(instance)} is imported, so Nacos clients keep using it`)
  })
  report.finish()
  const isWhole = await checkCoverage(context)
  const subject = isWhole ? 'the host' : 'that part of the host'
  if (exitCode !== 0) return exitCode
  if (isOn(args.flags, 'wait')) {
    await waitForCaches(args, context, clearInMs)
    context.writeStderr(`${subject} has expired from DNS caches\n`)
  } else if (clearInMs > 0)
    context.writeStderr(`${subject} expires from DNS caches in ${Math.ceil(clearInMs / 1_000)} s\n`)
  return 0
}

/** Returns true if the caller sees every instance. Otherwise, warns of what it does see. */
async function checkCoverage(context: ClientCommandContext): Promise<boolean> {
  const { isAdmin, namespaces } = asObject<Me>(await getCairnApi(context.url, 'me'))
  if (isAdmin === true) return true
  const ids = asObjects<VisibleNamespace>(namespaces).map(({ id }) => asString(id) || 'public')
  warn(context, `this covers only what you may read in ${ids.join(', ')}; the host may have more`)
  return false
}

/** Waits for the drains of a host. Throws if an instance has returned to DNS meanwhile. */
async function waitForCaches(
  args: HostArgs,
  context: ClientCommandContext,
  clearInMs: number,
): Promise<void> {
  await sleep(clearInMs)
  const back = (await fetchHost(args, context.url, true)).instances.find(
    (instance) => instance.drain === null && isOnline(instance),
  )
  if (back !== undefined)
    throw new CairnError('conflict', `${nameOf(back)} is not drained; DNS may return it`)
}

async function undrainHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  const { url } = context
  const { instances: all, kept } = await fetchHost(args, url)
  const report = new ChangeReport(args, context)
  const targets = [...all.filter(isHostDrained), ...kept]
  // Without a quorum, the list itself may lack an address.
  let mayBeKept = asObject<Me>(await getCairnApi(url, 'me')).canSave === false
  const exitCode = await changeEach(targets, context, async (instance) => {
    if ((await sendHostUndrain(url, instance)).mayBeKept === true) mayBeKept = true
    report.add(
      `${hasOtherDrain(instance) ? 'ended the host drain of' : 'undrained'} ${nameOf(instance)}`,
    )
  })
  for (const instance of (await fetchHost(args, url, true)).instances) {
    if (isHostDrained(instance)) continue
    if (hasOtherDrain(instance) || instance.isDrained === true) {
      warn(context, `${nameOf(instance)} has a drain of its own; see cairn instance undrain`)
    } else if (!isOnline(instance)) {
      warn(context, `${nameOf(instance)} stays disabled; see cairn instance set --enabled true`)
    }
  }
  report.finish()
  if (mayBeKept) {
    const risk = 'a drain with --keep may remain, because the server cannot reach a quorum'
    warn(context, `${risk}; repeat this command when the quorum is back`)
  }
  await checkCoverage(context)
  return exitCode
}

/** Changes every instance, even if some fail. Returns the exit code of the first failure, or 0. */
async function changeEach(
  instances: readonly HostInstance[],
  { writeStderr }: ClientCommandContext,
  change: (instance: HostInstance) => Promise<void>,
): Promise<number> {
  let exitCode = 0
  await forEachConcurrent(instances, CONCURRENCY, async (instance) => {
    await change(instance).catch((error: unknown) => {
      writeStderr(`cairn: ${sanitizeForTerminal(`${nameOf(instance)}: ${errorMessage(error)}`)}\n`)
      exitCode ||= describeCommandFailure(error).exitCode
    })
  })
  return exitCode
}

async function fetchHost(
  { positionals: [ip = ''] }: HostArgs,
  url: string,
  mayBeEmpty = false,
): Promise<Readonly<Record<'instances' | 'kept', readonly HostInstance[]>>> {
  const response = asObject<HostResponse>(await getCairnApi(url, 'host', { ip, limit: LIMIT }))
  const [instances, count] = [
    asObjects<HostInstanceJson>(response.instances),
    Number(response.count),
  ]
  const kept = asObjects<HostAddressJson>(response.kept)
  if (count + kept.length === 0 && !mayBeEmpty) throw notFoundError('host', ip)
  if (count === instances.length) return { instances, kept }
  throw new CairnError(
    'too_large',
    `host ${ip} has ${countOf(count, 'instance')}; the limit is ${LIMIT}`,
  )
}

function nameOf({ name, ip, port, namespace }: HostInstance): string {
  const place = namespace === 'public' ? '' : ` in namespace ${asString(namespace)}`
  return `${asString(name)} ${formatAddress(asString(ip), Number(port))}${place}`
}

/** A server of 0.4.0 tells only whether another host has a healthy instance. */
function namesAtRiskOf({ namesAtRisk, isLast, state, name }: HostInstance): readonly string[] {
  return asStrings(namesAtRisk ?? (isLast === true && state === 'well' ? [name] : []))
}

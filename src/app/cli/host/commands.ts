/** A host drain has the same label and mark as in the console, so that either can end it. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { HostInstanceJson, HostListResponse, HostResponse } from '../../../api/hosts.ts'
import type { DrainResponse } from '../../../api/services.ts'
import { formatAddress } from '../../../kernel/address.ts'
import { CairnError, errorMessage } from '../../../kernel/errors.ts'
import { asObject, asObjects, asString, asStrings, type Unvalidated } from '../../../kernel/json.ts'
import { callCairnApi, callNacosApi, getCairnApi, type Form } from '../../remote/api-client.ts'
import { ChangeReport, countOf, notFoundError, warn } from '../changes.ts'
import type { ClientCommandContext } from '../command-types.ts'
import { describeCommandFailure } from '../exit-codes.ts'
import { forEachConcurrent } from '../for-each-concurrent.ts'
import { formatObject, formatRows, sanitizeForTerminal } from '../format-output.ts'
import { fetchNamespaceLabels } from '../namespace/lookup.ts'
import { confirmOutages } from '../services/impact.ts'
import { describeState, removeMetadata } from '../services/instance-state.ts'
import type { HostArgs } from './usage.ts'

/** The label of the drains, and the metadata key of an instance that cannot keep that label. */
const LABEL = 'host-drain'
const MARK = JSON.stringify({ [LABEL]: 'true' })
/** The most rows that the server lists. */
const LIMIT = '10000'
const CONCURRENCY = 4

type HostInstance = Unvalidated<HostInstanceJson>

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
    const [ifUp, ifOut] = unhealthy > 0 ? ['degraded', 'down'] : ['ok', 'stopped']
    const status = healthy > 0 ? ifUp : ifOut
    return {
      host: asString(host.ip),
      status,
      healthy,
      unhealthy,
      drained: Number(host.draining),
      disabled: Number(host.off),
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
  const instances = await fetchInstances(args, url)
  const labelOf = await fetchNamespaceLabels(url)
  const rows = instances.map((instance) => ({
    service: asString(instance.name),
    status: describeState(instance),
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
      : formatObject({ host: args.positionals[0], instances }, args.output),
  )
  return 0
}

async function drainHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  const { url } = context
  const all = await fetchInstances(args, url)
  await confirmOutages(args, context, all.flatMap(namesAtRiskOf))
  const report = new ChangeReport(args, context)
  let clearInMs = 0
  const targets = all.filter((instance) => isOnline(instance) || isHostDrained(instance))
  const exitCode = await changeEach(targets, context, async (instance, params) => {
    const isLocal = instance.copiedFrom === undefined
    // The label comes first, so that an interrupted drain can be ended too.
    const drain = hasOtherDrain(instance)
      ? {}
      : asObject<DrainResponse>(
          await callCairnApi(url, 'POST', 'instance/drain', { ...params, owner: LABEL }),
        )
    clearInMs = Math.max(clearInMs, Number(drain.clearInMs ?? remainingMsOf(instance)))
    const keeps =
      args.flags.get('keep') === 'true' &&
      isLocal &&
      instance.isEphemeral === true &&
      !instance.isKeptOffline
    const form = {
      ...params,
      enabled: 'false',
      ...((keeps || hasOtherDrain(instance)) && { metadata: MARK }),
    }
    const disables = isLocal && isOnline(instance)
    if (keeps) await callCairnApi(url, 'POST', 'instance/override', { ...form, scope: 'address' })
    else if (disables) await callNacosApi(url, 'PUT', 'admin/ns/instance/partial', form)
    if (keeps || disables || drain.changed === true) report.add(`drained ${nameOf(instance)}`)
    if (!isLocal) warn(context, `${nameOf(instance)} is imported, so Nacos clients keep using it`)
  })
  report.finish()
  if (exitCode !== 0) return exitCode
  if (args.flags.get('wait') === 'true') await waitForCaches(args, context, clearInMs)
  else if (clearInMs > 0)
    context.writeStderr(`the host expires from DNS caches in ${Math.ceil(clearInMs / 1_000)} s\n`)
  return 0
}

/** Waits for the drains of a host. Throws if an instance has returned to DNS meanwhile. */
async function waitForCaches(
  args: HostArgs,
  context: ClientCommandContext,
  clearInMs: number,
): Promise<void> {
  await sleep(clearInMs)
  const back = (await fetchInstances(args, context.url, true)).find(
    (instance) => instance.drain === null && isOnline(instance),
  )
  if (back !== undefined)
    throw new CairnError('conflict', `${nameOf(back)} is not drained; DNS may return it`)
  context.writeStderr('the host has expired from DNS caches\n')
}

async function undrainHost(args: HostArgs, context: ClientCommandContext): Promise<number> {
  const { url } = context
  const all = await fetchInstances(args, url)
  const report = new ChangeReport(args, context)
  const exitCode = await changeEach(
    all.filter(isHostDrained),
    context,
    async (instance, params) => {
      if (instance.copiedFrom === undefined) {
        // Only a different value removes the mark from the override of the address.
        const unmark = instance.hasHostDrainKey === true && { metadata: `${LABEL}=false` }
        await callNacosApi(url, 'PUT', 'admin/ns/instance/partial', {
          ...params,
          ...unmark,
          enabled: 'true',
        })
      }
      await callCairnApi(url, 'DELETE', 'instance/drain', { ...params, owner: LABEL })
      if (instance.hasHostDrainKey === true) await removeMetadata(url, params, [LABEL])
      report.add(`${hasOtherDrain(instance) ? 'enabled' : 'undrained'} ${nameOf(instance)}`)
    },
  )
  for (const instance of all) {
    if (hasOtherDrain(instance)) {
      warn(context, `${nameOf(instance)} has a drain of its own; see cairn instance undrain`)
    } else if (!isHostDrained(instance) && !isOnline(instance)) {
      warn(context, `${nameOf(instance)} stays disabled; see cairn instance set --enabled true`)
    }
  }
  report.finish()
  return exitCode
}

/** Changes every instance, even if some fail. Returns the exit code of the first failure, or 0. */
async function changeEach(
  instances: readonly HostInstance[],
  { writeStderr }: ClientCommandContext,
  change: (instance: HostInstance, params: Form) => Promise<void>,
): Promise<number> {
  let exitCode = 0
  await forEachConcurrent(instances, CONCURRENCY, async (instance) => {
    const params = {
      namespaceId: asString(instance.namespace),
      groupName: asString(instance.group),
      serviceName: asString(instance.name),
      ip: asString(instance.ip),
      port: String(instance.port),
      clusterName: asString(instance.cluster),
      ephemeral: String(instance.isEphemeral),
    }
    await change(instance, params).catch((error: unknown) => {
      writeStderr(`cairn: ${sanitizeForTerminal(`${nameOf(instance)}: ${errorMessage(error)}`)}\n`)
      exitCode ||= describeCommandFailure(error).exitCode
    })
  })
  return exitCode
}

async function fetchInstances(
  { positionals: [ip = ''] }: HostArgs,
  url: string,
  mayBeEmpty = false,
): Promise<readonly HostInstance[]> {
  const response = asObject<HostResponse>(await getCairnApi(url, 'host', { ip, limit: LIMIT }))
  const [instances, count] = [
    asObjects<HostInstanceJson>(response.instances),
    Number(response.count),
  ]
  if (count === 0 && !mayBeEmpty) throw notFoundError('host', ip)
  if (count === instances.length) return instances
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

function remainingMsOf({ drain }: HostInstance): number {
  return Date.parse(asString(asObject(drain)['clearAt'])) - Date.now() || 0
}

function isOnline({ reason }: HostInstance): boolean {
  return reason !== 'switched_off'
}

function isHostDrained({ drain, hasHostDrainKey }: HostInstance): boolean {
  return asObject(drain)['owner'] === LABEL || hasHostDrainKey === true
}

function hasOtherDrain({ drain }: HostInstance): boolean {
  return drain !== null && asObject(drain)['owner'] !== LABEL
}

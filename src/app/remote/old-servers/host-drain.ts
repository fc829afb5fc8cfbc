/** Servers before 0.7.0 need requests for each instance of a host. */
import type { HostAddressJson, HostDrainResponse, HostInstanceJson } from '../../../api/hosts.ts'
import { HOST_MARK } from '../../../core/registry/drain-marks.ts'
import { callNacosApi, callRoute, type Form } from '../api-client.ts'
import { forEachConcurrent } from '../for-each-concurrent.ts'
import { MissingRouteError } from '../foreign-response.ts'
import {
  hasOtherDrain,
  isHostDrained,
  isOnline,
  type Host,
  type HostOutcome,
} from '../host-instances.ts'
import { removeMetadata } from '../instance-metadata.ts'

const CONCURRENCY = 4

type Outcome = Partial<HostDrainResponse>
/** An instance, or an address that is kept drained and has none. */
type Target = HostAddressJson & Partial<HostInstanceJson>

export function drainEach(url: string, { instances }: Host, keeps: boolean): Promise<HostOutcome> {
  const targets = instances.filter(
    (one) => isOnline(one) || isHostDrained(one) || one.isDrained === true,
  )
  return changeEach(targets, (instance) => sendHostDrain(url, instance, keeps))
}

export function undrainEach(url: string, { instances, kept }: Host): Promise<HostOutcome> {
  return changeEach([...instances.filter(isHostDrained), ...kept], async (instance) => ({
    ...(await sendHostUndrain(url, instance)),
    changed: true,
  }))
}

/** Changes every instance, even if some fail. */
async function changeEach<Row extends Target>(
  targets: readonly Row[],
  change: (instance: Row) => Promise<Outcome>,
): Promise<HostOutcome> {
  const instances: (Target & Outcome & { readonly error?: unknown })[] = []
  await forEachConcurrent(targets, CONCURRENCY, async (instance) => {
    instances.push({
      ...(await change(instance).catch((error: unknown) => ({ error }))),
      ...instance,
    })
  })
  return {
    instances,
    clearInMs: Math.max(0, ...instances.map(({ clearInMs }) => clearInMs ?? 0)),
    mayBeKept: instances.some(({ mayBeKept }) => mayBeKept) || undefined,
    isMixed: true,
  }
}

async function sendHostDrain(
  url: string,
  instance: HostInstanceJson,
  keeps: boolean,
): Promise<Outcome> {
  try {
    const form = { ...paramsOf(instance), keep: String(keeps) }
    return await callRoute(url, 'POST /host/drain', form)
  } catch (error) {
    if (!(error instanceof MissingRouteError)) throw error
    return drainOnOldServer(url, instance, keeps)
  }
}

async function sendHostUndrain(url: string, instance: Target): Promise<Outcome> {
  try {
    return await callRoute(url, 'DELETE /host/drain', paramsOf(instance))
  } catch (error) {
    if (!(error instanceof MissingRouteError)) throw error
    await undrainOnOldServer(url, instance)
    return {}
  }
}

/** A server of 0.5.0 needs a request for each step. */
async function drainOnOldServer(
  url: string,
  instance: HostInstanceJson,
  keeps: boolean,
): Promise<Outcome> {
  const params = paramsOf(instance)
  // The label comes first, so that an interrupted drain can be ended too.
  const drain = await callRoute(url, 'POST /instance/drain', { ...params, owner: HOST_MARK })
  const addsRule = keeps && instance.isEphemeral && !instance.isKeptOffline
  if (instance.copiedFrom !== undefined || !(addsRule || isOnline(instance))) return drain
  const mark = (addsRule || hasOtherDrain(instance)) && {
    metadata: JSON.stringify({ [HOST_MARK]: 'true' }),
  }
  const form = { ...params, ...mark, enabled: 'false' }
  if (addsRule) await callRoute(url, 'POST /instance/override', { ...form, scope: 'address' })
  else await callNacosApi(url, 'PUT', 'admin/ns/instance/partial', form)
  return { ...drain, changed: true }
}

async function undrainOnOldServer(url: string, instance: Target): Promise<void> {
  const params = paramsOf(instance)
  if (instance.copiedFrom === undefined) {
    // Only a different value removes the mark from the override of the address.
    const unmark = instance.hasHostDrainKey === true && { metadata: `${HOST_MARK}=false` }
    await callNacosApi(url, 'PUT', 'admin/ns/instance/partial', {
      ...params,
      ...unmark,
      enabled: 'true',
    })
  }
  await callRoute(url, 'DELETE /instance/drain', { ...params, owner: HOST_MARK })
  if (instance.hasHostDrainKey === true) await removeMetadata(url, params, [HOST_MARK])
}

function paramsOf(instance: Target): Form {
  return {
    namespaceId: instance.namespace,
    groupName: instance.group,
    serviceName: instance.name,
    ip: instance.ip,
    port: String(instance.port),
    clusterName: instance.cluster,
    ephemeral: String(instance.isEphemeral),
  }
}

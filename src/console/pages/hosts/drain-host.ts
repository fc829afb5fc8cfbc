import type { HostInstanceJson } from '../../../api/hosts.ts'
import { apiSend } from '../../api/client.ts'
import { runBulkJob } from '../../shell/bulk-job.tsx'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toastOnError } from '../../shell/error-toast.ts'
import { toast } from '../../shell/toast.tsx'
import { instanceParamsOf, type ServiceIdParams } from '../service-detail/instance-params.ts'
import {
  INSTANCE_API,
  sendInstanceAction,
  sendKeepOffline,
} from '../service-detail/instance-requests.ts'
import { listOf } from '../service-list/texts.ts'
import { hostTexts } from './texts.ts'

/**
 * The label of the drains that a host drain starts. Returning the host to service ends only these,
 * so an instance that was drained or taken offline for another reason stays out of traffic.
 */
const DRAIN_OWNER = 'host-drain'
/**
 * Marks an instance that already had a drain when a host drain took it offline. That drain stays
 * untouched, so that its owner can still end it.
 */
const MARK = JSON.stringify({ 'host-drain': 'true' })

type Instances = readonly HostInstanceJson[]

export function isOnline({ reason }: HostInstanceJson): boolean {
  return reason !== 'switched_off'
}

export function isHostDrained({ drain, hasHostDrainKey }: HostInstanceJson): boolean {
  return drain?.owner === DRAIN_OWNER || hasHostDrainKey === true
}

function hasOtherDrain({ drain }: HostInstanceJson): boolean {
  return drain !== null && drain.owner !== DRAIN_OWNER
}

/** Describes what draining the `targets` of a host does, and what it puts at risk. */
export function describeDrain(targets: Instances): string {
  const texts = hostTexts()
  const warn = (describe: (names: string) => string, matches: Instances): string =>
    matches.length === 0 ? '' : describe(namesOf(matches))
  const last = targets.filter(({ namesAtRisk = [] }) => namesAtRisk.length > 0)
  const primaries = targets.filter(({ role }) => role === 'primary')
  return sentences(
    warn(texts.drainsLast, last),
    warn(texts.drainsPrimary, primaries),
    texts.drainText(targets.length),
  )
}

/** Drains instances from DNS and takes them offline. Rejects if none could be changed. */
export async function drainHost(
  targets: Instances,
  keepsOffline: boolean,
  refetch: () => void,
): Promise<void> {
  const texts = hostTexts()
  const { done, failure } = await run(texts.draining, targets, async (id, instance) => {
    if (hasOtherDrain(instance)) {
      const params = { ...instanceParamsOf(id, instance), enabled: false, metadata: MARK }
      await apiSend('PUT', `${INSTANCE_API}/partial`, params)
    } else {
      // The label comes first, so that an interrupted drain can be ended too.
      await sendInstanceAction(id, instance, 'drain', DRAIN_OWNER)
      await sendInstanceAction(id, instance, 'off')
    }
    const mayRestart = instance.isEphemeral && instance.copiedFrom === undefined
    if ((keepsOffline || instance.isKeptOffline) && mayRestart) await sendKeepOffline(id, instance)
  })
  refetch()
  if (done.length === 0) throw new Error(failure)
  toast(sentences(texts.drained(done.length), failure), () => void restore(done, refetch, 0))
}

/** Ends the host drain of a host's instances. */
export async function restoreHost(all: Instances, refetch: () => void): Promise<void> {
  const offline = all.filter((instance) => !isHostDrained(instance) && !isOnline(instance))
  await restore(all.filter(isHostDrained), refetch, offline.length)
}

/** Brings instances online after confirmation. An instance loses its label when it restarts. */
export async function confirmAndBringOnline(
  offline: Instances,
  refetch: () => void,
): Promise<void> {
  const texts = hostTexts()
  const [title, text] = [texts.onlineTitle(offline.length), texts.onlineText(namesOf(offline))]
  if (!(await confirmDialog({ title, text, confirmText: texts.online }))) return
  const { done, failure } = await run(texts.restoring, offline, (id, instance) =>
    sendInstanceAction(id, instance, 'on'),
  )
  refetch()
  toast(sentences(texts.areOnline(done.length), failure))
}

async function restore(targets: Instances, refetch: () => void, offline: number): Promise<void> {
  const texts = hostTexts()
  const { done, failure } = await run(texts.restoring, targets, async (id, instance) => {
    // Only its remote registry can take an imported instance offline, so only its drain ends.
    if (instance.copiedFrom === undefined) await sendInstanceAction(id, instance, 'on')
    await sendInstanceAction(id, instance, 'undrain', DRAIN_OWNER)
    if (instance.hasHostDrainKey || hasOtherDrain(instance)) await removeMark(id, instance)
  })
  refetch()
  const draining = done.filter(hasOtherDrain).length
  const text = sentences(
    texts.restored(done.length - draining),
    failure,
    draining > 0 ? texts.stillDrained(draining) : '',
    offline > 0 ? texts.stillOffline(offline) : '',
  )
  const undo = (): void => void toastOnError(drainHost(done, false, refetch))
  toast(text, done.length === 0 ? undefined : undo)
}

async function removeMark(id: ServiceIdParams, instance: HostInstanceJson): Promise<void> {
  const { ip, port, cluster: clusterName, isEphemeral: ephemeral } = instance
  if (instance.isKeptOffline) {
    // Only a different value removes the mark from the override of the address.
    const params = { ...instanceParamsOf(id, instance), metadata: 'host-drain=false' }
    await apiSend('PUT', `${INSTANCE_API}/partial`, params)
  }
  const instances = JSON.stringify([{ ip, port, clusterName, ephemeral }])
  await apiSend('DELETE', `${INSTANCE_API}/metadata/batch`, { ...id, instances, metadata: MARK })
}

async function run(
  progress: string,
  targets: Instances,
  change: (serviceId: ServiceIdParams, instance: HostInstanceJson) => Promise<unknown>,
): Promise<{ readonly done: Instances; readonly failure: string }> {
  const { done, error = '' } = await runBulkJob(progress, targets, async (instance) => {
    const { namespace: namespaceId, group: groupName, name: serviceName } = instance
    await change({ namespaceId, groupName, serviceName }, instance)
  })
  const rest = targets.length - done.length
  return { done, failure: rest === 0 ? '' : sentences(hostTexts().failed(rest), error) }
}

function namesOf(instances: Instances): string {
  return listOf([...new Set(instances.map(({ name }) => name))])
}

function sentences(...parts: readonly string[]): string {
  return parts.filter(Boolean).join(' ')
}

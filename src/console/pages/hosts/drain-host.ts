import type {
  HostInstanceJson,
  HostAddressJson,
  HostDrainResponse,
  HostResponse,
} from '../../../api/hosts.ts'
import { apiSend } from '../../api/client.ts'
import { runBulkJob } from '../../shell/bulk-job.tsx'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toastOnError } from '../../shell/error-toast.ts'
import { toast } from '../../shell/toast.tsx'
import { instanceParamsOf, type ServiceIdParams } from '../service-detail/instance-params.ts'
import { sendInstanceAction } from '../service-detail/instance-requests.ts'
import { listOf } from '../service-list/texts.ts'
import { hostTexts } from './texts.ts'

/**
 * The label of the drains that a host drain starts. Returning the host to service ends only these,
 * so an instance that was drained or taken offline for another reason stays out of traffic.
 */
const DRAIN_OWNER = 'host-drain'
const HOST_DRAIN_API = 'cairn/v1/host/drain'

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
    await apiSend('POST', HOST_DRAIN_API, { ...instanceParamsOf(id, instance), keep: keepsOffline })
  })
  refetch()
  if (done.length === 0) throw new Error(failure)
  const imported = done.filter(({ copiedFrom }) => copiedFrom !== undefined).length
  const note = imported > 0 ? texts.stillImported(imported) : ''
  toast(sentences(texts.drained(done.length), note, failure), () => void restore(done, refetch, 0))
}

/** Ends the host drain of a host's instances. */
export async function restoreHost(
  { instances: all, kept }: HostResponse,
  refetch: () => void,
): Promise<void> {
  const offline = all.filter((instance) => !isHostDrained(instance) && !isOnline(instance))
  await restore(all.filter(isHostDrained), refetch, offline.length, kept)
}

/** Brings instances online after confirmation. */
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

async function restore(
  targets: Instances,
  refetch: () => void,
  offline: number,
  kept: readonly HostAddressJson[] = [],
): Promise<void> {
  const texts = hostTexts()
  let mayBeKept = false
  const { done: ended, failure } = await run(
    texts.restoring,
    [...targets, ...kept],
    async (id, instance) => {
      const params = instanceParamsOf(id, instance)
      const response = await apiSend<HostDrainResponse>('DELETE', HOST_DRAIN_API, params)
      mayBeKept ||= response.mayBeKept === true
    },
  )
  const done = targets.filter((target) => ended.includes(target))
  refetch()
  const draining = done.filter(hasOtherDrain).length
  const text = sentences(
    texts.restored(ended.length - draining),
    failure,
    mayBeKept ? texts.mayBeKept : '',
    draining > 0 ? texts.stillDrained(draining) : '',
    offline > 0 ? texts.stillOffline(offline) : '',
  )
  const undo = (): void =>
    void toastOnError(
      drainHost(
        done,
        done.some(({ isKeptOffline }) => isKeptOffline),
        refetch,
      ),
    )
  toast(text, done.length === 0 ? undefined : undo)
}

async function run<Target extends HostAddressJson>(
  progress: string,
  targets: readonly Target[],
  change: (serviceId: ServiceIdParams, instance: Target) => Promise<unknown>,
): Promise<{ readonly done: readonly Target[]; readonly failure: string }> {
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

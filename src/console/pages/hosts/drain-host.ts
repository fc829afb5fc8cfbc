import type { HostInstanceJson } from '../../../api/hosts.ts'
import { runBulkJob } from '../../shell/bulk-job.tsx'
import { confirmDialog } from '../../shell/confirm-dialog.tsx'
import { toast } from '../../shell/toast.tsx'
import { sendInstanceAction, type InstanceAction } from '../service-detail/instance-requests.ts'
import { listOf } from '../service-list/texts.ts'
import { hostTexts } from './texts.ts'

/**
 * The label of the drains that a host drain starts. Returning the host to service ends only these,
 * so an instance that was drained or taken offline for another reason stays out of traffic.
 */
const DRAIN_OWNER = 'host-drain'

type Instances = readonly HostInstanceJson[]

export function isOnline({ reason }: HostInstanceJson): boolean {
  return reason !== 'switched_off'
}

export function isHostDrained({ drain }: HostInstanceJson): boolean {
  return drain?.owner === DRAIN_OWNER
}

/** Drains a host's instances from DNS and takes them offline, after confirmation. */
export async function confirmAndDrainHost(
  host: string,
  all: Instances,
  refetch: () => void,
): Promise<void> {
  const texts = hostTexts()
  const targets = all.filter(isOnline)
  const warn = (describe: (names: string) => string, matches: Instances): string =>
    matches.length === 0 ? '' : describe(listOf([...new Set(matches.map(({ name }) => name))]))
  const last = targets.filter(({ isLast, state }) => isLast && state === 'well')
  const primaries = targets.filter(({ role }) => role === 'primary')
  const text = sentences(
    warn(texts.drainsLast, last),
    warn(texts.drainsPrimary, primaries),
    texts.drainText(targets.length),
  )
  const title = texts.drainTitle(host)
  if (await confirmDialog({ title, text, confirmText: texts.drain })) await drain(targets, refetch)
}

/** Ends the host drain of a host's instances. */
export async function restoreHost(all: Instances, refetch: () => void): Promise<void> {
  const others = all.filter((instance) => !isHostDrained(instance))
  const keptOut = others.filter((instance) => instance.drain !== null || !isOnline(instance))
  await restore(all.filter(isHostDrained), refetch, keptOut.length)
}

async function drain(targets: Instances, refetch: () => void): Promise<void> {
  const texts = hostTexts()
  // The label comes first, so that an interrupted drain can be ended too.
  const { done, failure } = await run(texts.draining, targets, ['drain', 'off'])
  refetch()
  const undo = done.length === 0 ? undefined : () => void restore(done, refetch, 0)
  toast(sentences(texts.drained(done.length), failure), undo)
}

async function restore(targets: Instances, refetch: () => void, keptOut: number): Promise<void> {
  const texts = hostTexts()
  const { done, failure } = await run(texts.restoring, targets, ['on', 'undrain'])
  refetch()
  // An undo brings these instances online, but does not end their earlier drains.
  const draining = done.filter((target) => target.drain !== null && !isHostDrained(target)).length
  const text = sentences(
    texts.restored(done.length - draining),
    failure,
    keptOut + draining > 0 ? texts.keptOut(keptOut + draining) : '',
  )
  toast(text, done.length === 0 ? undefined : () => void drain(done, refetch))
}

async function run(
  progress: string,
  targets: Instances,
  actions: readonly InstanceAction[],
): Promise<{ readonly done: Instances; readonly failure: string }> {
  const { done, error = '' } = await runBulkJob(progress, targets, async (instance) => {
    const { namespace: namespaceId, group: groupName, name: serviceName } = instance
    for (const action of actions) {
      // Only its remote registry can take an imported instance offline, so only its drain ends.
      if (action === 'on' && instance.copiedFrom !== undefined) continue
      await sendInstanceAction(
        { namespaceId, groupName, serviceName },
        instance,
        action,
        DRAIN_OWNER,
      )
    }
  })
  const rest = targets.length - done.length
  return { done, failure: rest === 0 ? '' : sentences(hostTexts().failed(rest), error) }
}

function sentences(...parts: readonly string[]): string {
  return parts.filter(Boolean).join(' ')
}

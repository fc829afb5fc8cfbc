import type { InstanceJson, ServiceSummaryJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { runBulkJob } from '../../components/bulk-job.tsx'
import { confirmDialog } from '../../components/confirm-dialog.tsx'
import { toast } from '../../foundation/toast.tsx'
import {
  INVERSE_ACTION,
  sendInstanceAction,
  isActionApplicable,
  type InstanceAction,
  isDisabled,
} from '../service-detail/instance-requests.ts'
import { serviceTexts } from '../service-detail/texts.tsx'
import type { ServiceIdParams } from '../service-detail/instance-params.ts'
import { bulkTexts } from './texts.ts'
import { describeRisks } from '../../components/risks.ts'
import { previewChange } from '../service-detail/preview-change.ts'

/** `undrain` ends the drains. If there are none, it brings the offline instances online. */
export type BulkAction = Exclude<InstanceAction, 'on'>

interface Target {
  readonly serviceId: ServiceIdParams
  readonly instance: InstanceJson
}

/** Applies an action to all instances of several services and offers an undo. */
export async function applyBulkAction(
  rows: readonly ServiceSummaryJson[],
  action: BulkAction,
): Promise<void> {
  // Capture the namespace, because the user may switch while the requests run.
  const nsId = namespaceId.value
  const affected = rows.filter(({ well }) => well > 0)
  const isRisky = (action === 'drain' || action === 'off') && affected.length > 0
  if (isRisky && !(await confirmAction(nsId, affected, action))) return
  let targets: readonly Target[] = []
  const lookup = Promise.all(rows.map((row) => targetsOf(nsId, row)))
  if (!(await toastOnError(lookup.then((lists) => (targets = lists.flat()))))) return
  const select = (step: InstanceAction): readonly Target[] =>
    targets.filter(({ instance }) => isActionApplicable(instance, step))
  if (action !== 'undrain') return run(select(action), action)
  const step = select(action).length > 0 ? action : 'on'
  const { length } = targets.filter(
    ({ instance }) => instance.isHostDrained ?? (step !== 'on' && isDisabled(instance)),
  )
  await run(select(step), step, length === 0 ? '' : ` ${bulkTexts().stillOut(length)}`)
}

async function confirmAction(
  nsId: string,
  affected: readonly ServiceSummaryJson[],
  action: BulkAction,
): Promise<boolean> {
  const { lastHealthy: title, lastHealthyDetail } = serviceTexts()
  const text = `${bulkTexts().affected(affected.map(({ name }) => name))} ${lastHealthyDetail}`
  const previews = await Promise.all(
    affected.map(({ group, name }) =>
      previewChange({ namespaceId: nsId, groupName: group, serviceName: name, all: true }),
    ),
  )
  const warnings = describeRisks({
    risks: previews.flatMap(({ risks = [] }) => risks),
    unlistedRisks: previews.reduce((sum, { unlistedRisks = 0 }) => sum + unlistedRisks, 0),
    hasFailed: previews.some(({ hasFailed }) => hasFailed),
  })
  return confirmDialog({ title, text, warnings, confirmText: bulkTexts().actions[action] })
}

async function targetsOf(
  nsId: string,
  { group, name }: ServiceSummaryJson,
): Promise<readonly Target[]> {
  const serviceId = { namespaceId: nsId, groupName: group, serviceName: name }
  const { instances } = await callRoute('GET /service', { ...serviceId })
  return instances.map((instance) => ({ serviceId, instance }))
}

async function run(targets: readonly Target[], action: InstanceAction, note = ''): Promise<void> {
  const texts = bulkTexts()
  if (targets.length === 0) {
    toast(texts.nothingToDo + note)
    return
  }
  const { done, error } = await runBulkJob(
    texts.inProgress[action],
    targets,
    ({ serviceId, instance }) => {
      return sendInstanceAction(serviceId, instance, action)
    },
  )
  const summary = texts.done[action](done.length) + note
  const rest = targets.length - done.length
  const text = rest === 0 ? summary : `${summary} ${texts.unchanged(rest)} ${error ?? ''}`
  toast(text, done.length === 0 ? undefined : () => void run(done, INVERSE_ACTION[action]))
}

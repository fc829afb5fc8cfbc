import type { InstanceJson, ServiceSummaryJson } from '../../../api/services.ts'
import { callRoute } from '../../api/client.ts'
import { namespaceId } from '../../foundation/router.ts'
import { toastOnError } from '../../components/error-toast.ts'
import { confirmPreview, runGuardedJob } from '../../components/guard.ts'
import { toast, toastFailure } from '../../foundation/toast.tsx'
import {
  INVERSE_ACTION,
  sendInstanceAction,
  isActionApplicable,
  type InstanceAction,
  isDisabled,
} from '../service-detail/instance-requests.ts'
import type { ServiceIdParams } from '../service-detail/instance-params.ts'
import { bulkTexts } from './texts.ts'
import { mergeReports, riskQuestion, type RiskPreview } from '../../components/risks.ts'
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
  const preview = action === 'undrain' ? {} : await previewWithdrawal(nsId, rows)
  const question = riskQuestion(preview, bulkTexts().actions[action])
  if (!(await toastOnError(confirmPreview(preview, question)))) return
  let targets: readonly Target[] = []
  const lookup = Promise.all(rows.map((row) => targetsOf(nsId, row)))
  if (!(await toastOnError(lookup.then((lists) => (targets = lists.flat()))))) return
  const select = (step: InstanceAction): readonly Target[] =>
    targets.filter(({ instance }) => isActionApplicable(instance, step))
  if (action !== 'undrain') return run(select(action), action, preview)
  const step = select(action).length > 0 ? action : 'on'
  const { length } = targets.filter(
    ({ instance }) => instance.isHostDrained ?? (step !== 'on' && isDisabled(instance)),
  )
  await run(select(step), step, preview, length === 0 ? '' : ` ${bulkTexts().stillOut(length)}`)
}

/** Returns the server's preview of taking all instances of some services out of traffic. */
async function previewWithdrawal(
  nsId: string,
  rows: readonly ServiceSummaryJson[],
): Promise<RiskPreview> {
  const previews = rows.map(({ group, name }) =>
    previewChange({ namespaceId: nsId, groupName: group, serviceName: name, all: true }),
  )
  return mergeReports(await Promise.all(previews))
}

async function targetsOf(
  nsId: string,
  { group, name }: ServiceSummaryJson,
): Promise<readonly Target[]> {
  const serviceId = { namespaceId: nsId, groupName: group, serviceName: name }
  const { instances } = await callRoute('GET /service', { ...serviceId })
  return instances.map((instance) => ({ serviceId, instance }))
}

async function run(
  targets: readonly Target[],
  action: InstanceAction,
  confirmed: RiskPreview = {},
  note = '',
): Promise<void> {
  const texts = bulkTexts()
  if (targets.length === 0) {
    toast(texts.nothingToDo + note)
    return
  }
  const { done, error } = await runGuardedJob(
    texts.inProgress[action],
    targets,
    ({ serviceId, instance }, guard) => sendInstanceAction(serviceId, instance, action, guard),
    confirmed,
  )
  const summary = texts.done[action](done.length) + note
  const rest = targets.length - done.length
  const text = rest === 0 ? summary : `${summary} ${texts.unchanged(rest)} ${error ?? ''}`
  const report = error === undefined ? toast : toastFailure
  report(text, done.length === 0 ? undefined : () => void run(done, INVERSE_ACTION[action]))
}
